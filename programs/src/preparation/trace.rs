//! The system calls of a preparation or a start that fails.

use std::collections::VecDeque;

use stormglass_machine::Time;

use super::Unprepared;

/// Number of lines that are kept of the beginning, and of the end.
const KEPT: usize = 50_000;

/// Empty unless the scenario shows calls.
#[derive(Default)]
pub(super) struct Trace {
    first: Vec<String>,
    omitted: u64,
    last: VecDeque<String>,
}

impl Trace {
    /// Adds the calls of a step.
    pub(super) fn add(&mut self, now: Time, host: &str, calls: &str) {
        for call in calls.lines() {
            let line = format!("{:.6} {host} {call}", now.since(Time::ZERO).as_secs_f64());
            if self.first.len() < KEPT {
                self.first.push(line);
                continue;
            }
            if self.last.len() == KEPT {
                self.last.pop_front();
                self.omitted += 1;
            }
            self.last.push_back(line);
        }
    }

    /// Adds the calls to an error.
    pub(super) fn add_to(&self, error: impl Into<Unprepared>) -> Unprepared {
        let gap = (self.omitted > 0).then(|| format!("({} calls are left out)", self.omitted));
        let calls = self.first.iter().chain(&gap).chain(&self.last).cloned().collect();
        Unprepared { calls, ..error.into() }
    }
}
