//! Lets time pass in a computation that reads a clock.
//!
//! No count of instructions is cheap and the same in each run, but the count of clock readings is. A thread that reads clocks
//! many times without another system call is taken to compute between them, so each further reading takes time. That ends a
//! loop which doubles its work until it can measure it. The vDSO advances its own clocks, and the kernel follows at the next trap.
//!
//! If [work takes time](stormglass_kernel::Kernel::time_work), no reading is free.

use std::time::Duration;

use stormglass_kernel::calls::Sysno;

use crate::processes::Next;
use crate::processor::instructions::CLOCK_CALL;
use crate::protocol::{FREE_READINGS, READING, Trap, Unlocks};
use crate::thread::Thread;
use crate::{End, Processes};

/// If work takes time, a thread that reads clocks so often without a wait probably polls until a deadline.
const LONG_POLL: u64 = 10_000;
/// The nanoseconds that each further reading then takes in addition.
const LATE_READING: u64 = 8_009;

impl Processes {
    /// Runs the code of a thread until its next trap. `None` if it waits in a loop.
    pub(crate) fn execute(&mut self, thread: &mut Thread) -> Result<Option<Trap>, End> {
        let counts_loops = thread.space.borrow().counts_loops();
        if counts_loops { self.run_slice(thread) } else { self.run_to_trap(thread) }
    }

    /// Like [`execute`](Self::execute), but the breakpoint of a loop is a trap like any other.
    pub(crate) fn run_to_trap(&mut self, thread: &mut Thread) -> Result<Option<Trap>, End> {
        // The vDSO always grants its free readings, so a thread that has none begins after them.
        let skipped = FREE_READINGS - self.free_readings();
        thread.space.borrow_mut().stub.message().clocks.streak = thread.streak + skipped;
        let unlocks = Unlocks { left: thread.turns.left, function: thread.space.borrow().unlock };
        thread.space.borrow_mut().stub.message().unlocks = unlocks;
        let trap = self.run_code(thread)?;
        thread.turns.left = thread.space.borrow_mut().stub.message().unlocks.left;
        let streak = thread.space.borrow_mut().stub.message().clocks.streak;
        self.extend_streak(thread, streak.saturating_sub(skipped));
        Ok(trap)
    }

    fn free_readings(&self) -> u64 {
        if self.kernel.times_work() { 0 } else { FREE_READINGS }
    }

    fn extend_streak(&mut self, thread: &mut Thread, streak: u64) {
        let paid = std::mem::replace(&mut thread.streak, streak).max(self.free_readings());
        if streak > paid {
            thread.readings += streak - paid;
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
        let has_computed = thread.streak > self.free_readings();
        let allocates = matches!(name, Some(brk | mmap | munmap | mremap | mprotect | madvise));
        if self.kernel.times_work() && self.time_work(thread, name, allocates) == Next::Stops {
            return Next::Stops;
        }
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
            _ if allocates || name == Some(getcpu) => {}
            _ => thread.streak = 0,
        }
        match self.kernel.has_ended(thread.id)
            || has_computed && self.kernel.pause_computation(thread.id)
        {
            true => Next::Stops,
            false => Next::Runs,
        }
    }

    /// The part of [`account_for_call`](Self::account_for_call) for a node whose work takes time.
    fn time_work(&mut self, thread: &mut Thread, name: Option<Sysno>, allocates: bool) -> Next {
        if let Some(name) = name.filter(|_| thread.is_in_call) {
            let arguments = thread.registers.arguments();
            thread.space.borrow_mut().count_loops_after(name, arguments, self.find_loops);
        }
        if let Some(late @ 1..) = thread.readings.checked_sub(LONG_POLL) {
            thread.readings = LONG_POLL;
            self.kernel.compute(thread.id, Duration::from_nanos(late.saturating_mul(LATE_READING)));
        }
        if allocates {
            return self.count_allocation(thread);
        }
        thread.slices.restart(name);
        Next::Runs
    }
}
