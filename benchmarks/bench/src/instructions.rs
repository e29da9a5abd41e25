//! Counts instructions. The program runs itself under valgrind, once with few seeds and once with
//! more; the difference is the cost of the additional seeds, without that of the start.

use std::ffi::OsStr;

use crate::valgrind;
use crate::workloads::{Row, row};

/// Hidden subcommand that does the work of a row once. Its arguments are the row's name and the
/// number of seeds.
pub const RUN_ONCE: &str = "run-once";

/// Does the work of a row once, and prints the number of events.
pub fn run_once(name: &str, seeds: u64) {
    println!("{}", (row(name).make)().run(0..seeds).events);
}

/// Instructions per event.
pub fn per_event(row: &Row) -> Result<f64, String> {
    let (few_events, few) = count(row.name, row.counted[0])?;
    let (more_events, more) = count(row.name, row.counted[1])?;
    Ok((more - few) as f64 / (more_events - few_events) as f64)
}

/// Numbers of events and instructions in a process that runs so many seeds of a row.
fn count(name: &str, seeds: u64) -> Result<(u64, u64), String> {
    let program = std::env::current_exe()
        .map_err(|error| format!("the path of this program is unknown: {error}"))?;
    let seeds = seeds.to_string();
    let line = [program.as_os_str(), OsStr::new(RUN_ONCE), OsStr::new(name), OsStr::new(&seeds)];
    let (output, instructions) = valgrind::run(line).map_err(|error| format!("{name}: {error}"))?;
    let events = String::from_utf8_lossy(&output).trim().parse();
    let events =
        events.map_err(|error| format!("{name} did not print its number of events: {error}"))?;
    Ok((events, instructions))
}
