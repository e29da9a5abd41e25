//! Lets time pass in a computation that reads a clock.
//!
//! No count of instructions is cheap and the same in each run, but the count of clock readings is. A thread that reads clocks
//! many times without another system call is taken to compute between them, so each further reading takes time. That ends a
//! loop which doubles its work until it can measure it. The vDSO advances its own clocks, and the kernel follows at the next trap.

use std::time::Duration;

use stormglass_kernel::Kernel;
use stormglass_kernel::calls::Sysno;

use crate::processes::Next;
use crate::processor::instructions::CLOCK_CALL;
use crate::protocol::{FREE_READINGS, READING, Trap, Unlocks};
use crate::thread::Thread;
use crate::{End, Processes};

/// The counter of a node's processors. It counts nanoseconds, and no two readings are equal.
#[derive(Default)]
pub(crate) struct Counter(u64);

impl Counter {
    pub(crate) fn read(&mut self, kernel: &mut Kernel) -> u64 {
        let [monotonic, _] = kernel.clocks();
        self.0 = (monotonic.as_nanos() as u64).max(self.0 + 1);
        self.0
    }
}

impl Processes {
    /// Runs the code of a thread until its next trap. `None` if it waits in a loop.
    pub(crate) fn execute(&mut self, thread: &mut Thread) -> Result<Option<Trap>, End> {
        thread.space.borrow_mut().stub.message().clocks.streak = thread.streak;
        let unlocks = Unlocks { left: thread.turns.left, function: thread.space.borrow().unlock };
        thread.space.borrow_mut().stub.message().unlocks = unlocks;
        let trap = self.run_code(thread)?;
        thread.turns.left = thread.space.borrow_mut().stub.message().unlocks.left;
        let streak = thread.space.borrow_mut().stub.message().clocks.streak;
        self.extend_streak(thread, streak);
        Ok(trap)
    }

    fn extend_streak(&mut self, thread: &mut Thread, streak: u64) {
        let paid = std::mem::replace(&mut thread.streak, streak).max(FREE_READINGS);
        if streak > paid {
            self.kernel
                .compute(thread.id, Duration::from_nanos((streak - paid).saturating_mul(READING)));
        }
    }

    /// Continues or ends the streak of a thread that begins a call. The thread may have to pause first.
    pub(crate) fn account_for_call(&mut self, thread: &mut Thread, name: Option<Sysno>) -> Next {
        use Sysno::{
            brk, clock_gettime, getcpu, getitimer, getrusage, gettimeofday, madvise, mmap,
            mprotect, mremap, munmap, timer_gettime, times,
        };
        thread.turns.restart();
        let has_computed = thread.streak > FREE_READINGS;
        match name {
            Some(name)
                if name == CLOCK_CALL
                    || matches!(
                        name,
                        clock_gettime
                            | gettimeofday
                            | times
                            | getrusage
                            | getitimer
                            | timer_gettime
                    ) =>
            {
                self.extend_streak(thread, thread.streak + 1)
            }
            // These belong to the computation.
            Some(getcpu | brk | mmap | munmap | mremap | mprotect | madvise) => {}
            _ => thread.streak = 0,
        }
        match self.kernel.has_ended(thread.id)
            || has_computed && self.kernel.pause_computation(thread.id)
        {
            true => Next::Stops,
            false => Next::Runs,
        }
    }
}
