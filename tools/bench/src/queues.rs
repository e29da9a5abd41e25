//! Cost of the event queues.

use serde::Serialize;
use stormglass_bench::{Delays, Hold, STRUCTURES};

use crate::choice::Choice;
use crate::{cpu, rounds};

/// Numbers of balls in flight.
const IN_FLIGHT: [usize; 5] = [5, 50, 500, 5_000, 50_000];

/// Balls caught and thrown per round.
const THROWS: u64 = 500_000;

/// Figures of a row.
#[derive(Clone, Debug, Serialize)]
pub struct Queue {
    /// Name of the row.
    pub name: String,
    /// Distribution of the delays.
    pub delays: &'static str,
    /// Number of balls in flight.
    pub in_flight: usize,
    /// CPU time to take out a ball, draw its delay and put it in again, for each event queue.
    pub ns: [f64; STRUCTURES.len()],
}

/// A row that is being measured.
struct Running {
    name: String,
    delays: Delays,
    in_flight: usize,
    holds: [Box<dyn Hold>; STRUCTURES.len()],
    ns_in_rounds: [Vec<f64>; STRUCTURES.len()],
}

impl Running {
    fn start(delays: Delays, in_flight: usize) -> Self {
        let holds = STRUCTURES.each_ref().map(|structure| {
            let mut hold = (structure.hold)(delays, in_flight);
            hold.throw(THROWS.max(4 * in_flight as u64));
            hold
        });
        let (name, ns_in_rounds) = (name(delays, in_flight), [const { Vec::new() }; 4]);
        Running { name, delays, in_flight, holds, ns_in_rounds }
    }

    fn take_time(&mut self) {
        let digests = self.holds.iter_mut().zip(&mut self.ns_in_rounds).map(|(hold, rounds)| {
            let (time, digest) = cpu::time(|| hold.throw(THROWS));
            rounds.push(time.as_nanos() as f64 / THROWS as f64);
            digest
        });
        let digests: Vec<_> = digests.collect();
        assert!(
            digests.iter().all(|digest| *digest == digests[0]),
            "the event queues have different orders"
        );
    }

    fn end(self) -> Queue {
        Queue {
            name: self.name,
            delays: self.delays.name(),
            in_flight: self.in_flight,
            ns: self.ns_in_rounds.each_ref().map(|rounds| rounds::median(rounds)),
        }
    }
}

fn name(delays: Delays, in_flight: usize) -> String {
    format!("event queue, {}, {in_flight} in flight", delays.name())
}

fn all() -> impl Iterator<Item = (Delays, usize)> {
    Delays::ALL.into_iter().flat_map(|delays| IN_FLIGHT.map(|in_flight| (delays, in_flight)))
}

/// Names of all rows.
pub fn names() -> impl Iterator<Item = String> {
    all().map(|(delays, in_flight)| name(delays, in_flight))
}

/// Measures all event queues, round by round.
pub fn measure(choice: &Choice) -> Vec<Queue> {
    let selected = all().filter(|(delays, in_flight)| choice.takes(&name(*delays, *in_flight)));
    let mut running: Vec<_> =
        selected.map(|(delays, in_flight)| Running::start(delays, in_flight)).collect();
    for round in 1..=choice.rounds {
        if !running.is_empty() {
            choice.progress.say(|| format!("event queues: round {round} of {}", choice.rounds));
        }
        running.iter_mut().for_each(Running::take_time);
    }
    running.into_iter().map(Running::end).collect()
}
