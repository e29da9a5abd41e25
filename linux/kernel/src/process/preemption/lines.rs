//! Preemption at the lines of interpreted code.
//!
//! The thread must release the lock of its interpreter before it waits, and may block or be preempted while it does
//! that. So the preemption is reported at once, and its wait follows.

use stormglass_machine::Time;
use stormglass_machine::internal::mix;

use super::places::FIRST_INSTRUCTION;
use super::{Preemption, PreemptionPoint};
use crate::internal::Reason;
use crate::{Kernel, ThreadId};

/// This bit lifts the key of a line above those of calls. It lacks the bit that the key of each instruction has.
const LINE: u64 = 2 * FIRST_INSTRUCTION;

/// A seed preempts at one in so many lines. With all, a large program would use up its preemptions at its start.
const RARITIES: [u64; 6] = [1, 1, 2, 4, 16, 64];

/// The wait of a preemption at a line that has begun.
#[derive(Clone, Copy, Debug)]
pub struct WaitAtLine {
    /// The end of a hold.
    until: Option<Time>,
}

impl PreemptionPoint {
    /// The place of the line with this hash.
    pub fn line(hash: u64) -> PreemptionPoint {
        PreemptionPoint((hash | LINE) & !FIRST_INSTRUCTION)
    }

    /// True for a line of interpreted code.
    pub fn is_line(self) -> bool {
        self == PreemptionPoint::line(self.0)
    }
}

impl Kernel {
    /// False if the passes of a line do not count in this run.
    #[doc(hidden)]
    pub fn counts_line(&self, place: PreemptionPoint) -> bool {
        let Some(plan) = &self.preemptions.plan else { return false };
        plan.in_code.is_none_or(|odds| {
            let one_in = RARITIES[(mix(odds.seed) % RARITIES.len() as u64) as usize];
            mix(odds.seed.wrapping_add(place.0)).is_multiple_of(one_in)
        })
    }

    /// Like [`preempt`](Kernel::preempt), but the thread runs again until it [waits](Kernel::wait_at_line).
    #[doc(hidden)]
    pub fn preempt_at_line(&mut self, preemption: Preemption) -> WaitAtLine {
        self.preempt(preemption, Vec::new());
        let until = self.threads[preemption.thread].waits.and_then(|(_, until)| until);
        self.threads.resume(preemption.thread);
        WaitAtLine { until }
    }

    /// Lets the running thread wait for the rest of its preemption.
    #[doc(hidden)]
    pub fn wait_at_line(&mut self, thread: ThreadId, wait: WaitAtLine) {
        let until = wait.until.filter(|until| *until > self.time());
        self.threads.wait(thread, Reason::Preempted, until);
    }
}
