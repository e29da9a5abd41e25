//! Cost of an event.

use std::time::Duration;

use serde::Serialize;

use crate::arguments::Arguments;
use crate::workloads::{ROWS, Row, Work, Workload, floor};
use crate::{cpu, instructions, rounds, valgrind};

/// Figures of a row.
#[derive(Clone, Debug, Serialize)]
pub struct Event {
    /// Name of the row.
    pub name: &'static str,
    /// Number of seeds per round.
    pub seeds: u64,
    pub events_per_seed: f64,
    pub simulated_s_per_seed: f64,
    /// CPU time.
    pub ns_per_event: f64,
    pub million_events_per_cpu_s: f64,
    pub seeds_per_cpu_s: f64,
    pub simulated_s_per_cpu_s: f64,
    /// Operations of clients, if the row has clients.
    pub operations_per_cpu_s: Option<f64>,
    /// Allocations in a world that has run these seeds before.
    pub allocations_per_event: f64,
    /// Instructions, if valgrind is installed.
    pub instructions_per_event: Option<f64>,
    /// CPU time divided by that of the floor in the same round.
    pub times_the_floor: f64,
}

/// A row that is being measured.
struct Running {
    row: &'static Row,
    workload: Box<dyn Workload>,
    work: Work,
    allocations: u64,
    ns_in_rounds: Vec<f64>,
}

impl Running {
    /// Runs the seeds once to warm up, then again to count allocations.
    fn start(row: &'static Row) -> Self {
        let mut workload = (row.make)();
        let work = workload.run(0..row.seeds);
        let mut again = Work::default();
        let info = allocation_counter::measure(|| again = workload.run(0..row.seeds));
        assert_eq!(again, work, "{}: the same seeds do other work the second time", row.name);
        let (allocations, ns_in_rounds) = (info.count_total, Vec::new());
        Running { row, workload, work, allocations, ns_in_rounds }
    }

    fn take_time(&mut self) {
        let (time, work) = cpu::time(|| self.workload.run(0..self.row.seeds));
        self.ns_in_rounds.push(time.as_nanos() as f64 / work.events as f64);
    }

    fn end(self, floor: &[f64], instructions: Option<f64>) -> Event {
        let Running { row, work, allocations, ns_in_rounds, .. } = self;
        let (seeds, events) = (row.seeds as f64, work.events as f64);
        let ns_per_event = rounds::median(&ns_in_rounds);
        let cpu_s = Duration::from_nanos((ns_per_event * events) as u64).as_secs_f64();
        Event {
            name: row.name,
            seeds: row.seeds,
            events_per_seed: events / seeds,
            simulated_s_per_seed: work.simulated.as_secs_f64() / seeds,
            ns_per_event,
            million_events_per_cpu_s: 1e3 / ns_per_event,
            seeds_per_cpu_s: seeds / cpu_s,
            simulated_s_per_cpu_s: work.simulated.as_secs_f64() / cpu_s,
            operations_per_cpu_s: (work.operations > 0).then(|| work.operations as f64 / cpu_s),
            allocations_per_event: allocations as f64 / events,
            instructions_per_event: instructions,
            times_the_floor: rounds::ratio(&ns_in_rounds, floor),
        }
    }
}

/// Measures the selected rows, and the floor for comparison.
pub fn measure(arguments: &Arguments) -> Result<Vec<Event>, String> {
    let mut wanted: Vec<_> = ROWS.iter().filter(|row| arguments.takes(row.name)).collect();
    if wanted.is_empty() {
        return Ok(Vec::new());
    }
    if wanted[0].name != floor::NAME {
        wanted.insert(0, crate::workloads::row(floor::NAME));
    }
    let mut running = Vec::new();
    for row in wanted {
        crate::progress(&format!("events: {}: warm-up", row.name));
        running.push(Running::start(row));
    }
    for round in 1..=arguments.rounds() {
        crate::progress(&format!("events: round {round} of {}", arguments.rounds()));
        running.iter_mut().for_each(Running::take_time);
    }
    let floor = running[0].ns_in_rounds.clone();
    let counts = !arguments.quick && valgrind::is_installed();
    let mut events = Vec::new();
    for one in running {
        let mut instructions = None;
        if counts {
            crate::progress(&format!("events: {}: instructions", one.row.name));
            instructions = Some(instructions::per_event(one.row)?);
        }
        events.push(one.end(&floor, instructions));
    }
    Ok(events)
}
