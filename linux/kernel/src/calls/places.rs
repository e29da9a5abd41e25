//! The system calls at which a thread can be preempted.

use super::Sysno;
use super::row::CallRow;
use crate::internal::preemption::{Preemption, PreemptionPoint};
use crate::{Kernel, ThreadId};

impl Kernel {
    /// [Passes](Kernel::pass) the place before a call, or that after it. Its callers differ in the two calls before it,
    /// and in `stack`, which is 0 if the stack is not the same in each run.
    #[doc(hidden)]
    #[inline]
    pub fn pass_call(
        &mut self,
        thread: ThreadId,
        call: u64,
        is_after: bool,
        stack: u64,
    ) -> Option<Preemption> {
        if !self.may_preempt_at_calls()
            || !Sysno::new(call as usize).is_some_and(|name| CallRow::of(name).is_place())
        {
            return None;
        }
        let last_calls = self.threads[thread].last_calls;
        if is_after {
            self.threads[thread].last_calls = last_calls << 16 | call as u32;
        }
        let place =
            if is_after { PreemptionPoint::after(call) } else { PreemptionPoint::before(call) };
        let due = self.pass_from(thread, place, stack << 32 | u64::from(last_calls));
        self.note_pass(thread, place, due.is_some());
        due
    }
}
