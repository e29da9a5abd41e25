//! All figures.

use serde::Serialize;

use crate::arguments::Arguments;
use crate::events::{self, Event};
use crate::idle::{self, Idle};
use crate::recording::{self, Recording};
use crate::threads::{self, Threads};
use crate::workloads::ROWS;

/// All figures.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// Processor and number of cores.
    pub computer: String,
    /// Number of rounds.
    pub rounds: u32,
    /// Cost of an event.
    pub events: Vec<Event>,
    /// Memory of an idle node.
    pub idle: Option<Idle>,
    /// Speed-up by a second thread.
    pub threads: Vec<Threads>,
    /// Cost of recording real nodes.
    pub recording: Option<Recording>,
}

/// Names of the rows of all tables.
pub fn names() -> Vec<String> {
    let mut names: Vec<_> = ROWS.iter().map(|row| row.name.to_owned()).collect();
    names.push(idle::NAME.to_owned());
    names.extend(threads::names().map(str::to_owned));
    names.push(recording::NAME.to_owned());
    names
}

impl Report {
    /// Measures all selected rows.
    pub fn measure(arguments: &Arguments) -> Result<Report, String> {
        if !names().iter().any(|name| arguments.takes(name)) {
            return Err(format!(
                "no row has a name with {:?}; --list prints all names",
                arguments.only
            ));
        }
        Ok(Report {
            computer: computer(),
            rounds: arguments.rounds(),
            events: events::measure(arguments)?,
            idle: idle::measure(arguments),
            threads: threads::measure(arguments)?,
            recording: recording::measure(arguments)?,
        })
    }
}

/// The model of the processor, if the operating system reports it, and the number of cores.
fn computer() -> String {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let processors = std::fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let model = processors.lines().find_map(|line| {
        let (key, model) = line.split_once(':')?;
        (key.trim() == "model name").then(|| model.trim().to_owned())
    });
    let model = model.unwrap_or_else(|| std::env::consts::ARCH.to_owned());
    format!("{model}, {cores} cores")
}
