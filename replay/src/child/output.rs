//! Assigns the lines that a child prints to the steps that it reports.

use crate::child::events::Reported;
use crate::trace::printed::Printed;

/// The lines of a child. Those of a check belong to the step before it, and those of a machine's creation to its start.
#[derive(Default)]
pub(super) struct Output {
    printed: Printed,
    /// Number of steps so far.
    inputs: u64,
    /// The run has begun. Earlier lines are those of the test's setup.
    has_begun: bool,
    /// The lines since the latest step has begun or returned.
    pending: Vec<String>,
}

impl Output {
    pub(super) fn add(&mut self, line: String) {
        self.pending.extend(self.has_begun.then_some(line));
    }

    pub(super) fn follow(&mut self, event: Reported<'_>) {
        self.has_begun = true;
        match event {
            Reported::Input { kind, .. } => {
                self.assign(self.inputs + u64::from(kind == "Start"));
                self.inputs += 1;
            }
            Reported::Stepped => self.assign(self.inputs),
            Reported::Other => {}
        }
    }

    fn assign(&mut self, input: u64) {
        self.pending.drain(..).for_each(|line| self.printed.add(input.max(1), &line));
    }

    /// The last words of a child that has died.
    pub(super) fn last_line(&self) -> Option<String> {
        self.pending.last().cloned()
    }

    pub(super) fn finish(mut self) -> Printed {
        self.assign(self.inputs);
        self.printed
    }
}
