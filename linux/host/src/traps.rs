//! Passes the system calls and the faults of a thread to the kernel.

use crate::End;
use crate::Processes;
use crate::memory::frees_memory;
use crate::processes::Next;
use crate::processor::code::SYSTEM_CALL;
use crate::processor::instructions::{self, CLOCK_CALL};
use crate::processor::{frames, steps};
use crate::protocol::{ARCHITECTURE, NUMBER, PC, RESULT, SP, Trap};
use crate::thread::Thread;
use libc::{SIGILL, SIGSEGV, SIGTRAP};
use std::mem::swap;
use stormglass_kernel::calls::{Outcome, Sysno};

/// Every so many readings of the vDSO's clocks, one is a system call. So time passes for a thread that polls.
const READINGS: u64 = 100;
/// A thread that does not stop has its memory checked after so many calls.
const UNCHECKED_CALLS: u64 = 16;

impl Processes {
    pub(crate) fn begin_call(&mut self, thread: &mut Thread, trap: Trap) -> Result<(), End> {
        if trap.architecture != ARCHITECTURE {
            return Err(self.refusal("int 0x80".to_owned()));
        }
        thread.is_in_call = true;
        let space = &mut *thread.space.borrow_mut();
        self.calls += 1;
        if self.calls.is_multiple_of(UNCHECKED_CALLS)
            || frees_memory(thread.registers.general[NUMBER])
        {
            self.check_limits(space)?;
        }
        space.count_call(&thread.registers);
        let clocks = &mut space.stub.message().clocks;
        if clocks.readings == 0 {
            clocks.readings = READINGS - 1;
        }
        if let Some(trace) = &mut self.trace {
            trace.begin(thread.id, &thread.registers, space);
        }
        Ok(())
    }

    pub(crate) fn refusal(&self, call: String) -> End {
        End::Refused { call, executable: self.executable() }
    }

    /// Makes one attempt of the system call of a thread.
    pub(crate) fn call(&mut self, thread: &mut Thread) -> Result<Next, End> {
        let (number, arguments) = (thread.registers.general[NUMBER], thread.registers.arguments());
        let tid = self.kernel.tid(thread.id);
        let earlier = self.kernel.pending_actions().len();
        let outcome = {
            let space = &mut *thread.space.borrow_mut();
            space.stack_pointer = thread.registers.general[SP];
            space.caller = thread.registers.general[PC];
            self.kernel.call(thread.id, number, &arguments, space)
        };
        if let Some(process) = self.kernel.opened_maps() {
            self.list_regions(thread, process);
        }
        if self.inquiry.is_some() {
            self.note_callers(thread, earlier);
        }
        thread.is_in_call = outcome == Outcome::Waits;
        let next = match &outcome {
            Outcome::Returned(value) => {
                thread.registers.general[RESULT] = *value as u64;
                if number == Sysno::setrlimit as u64 || number == Sysno::prlimit64 as u64 {
                    thread.space.borrow_mut().grow_stack(self.kernel.stack_limit());
                }
                Next::Runs
            }
            Outcome::Restarts => {
                thread.registers.general[PC] -= size_of_val(&SYSTEM_CALL) as u64;
                Next::Runs
            }
            Outcome::Waits => {
                thread.readings = 0;
                swap(&mut thread.space.borrow_mut().fetched, &mut thread.fetched);
                // Another thread may change the word of a futex.
                if number == Sysno::futex.id() as u64 {
                    thread.fetched.forget(arguments[0]);
                }
                Next::Stops
            }
            Outcome::Native(name) => self.native(thread, *name, arguments)?,
            _ => Next::Stops,
        };
        if let Some(trace) = &mut self.trace {
            let result = thread.registers.general[RESULT] as i64;
            trace.conclude((thread.id, tid), &outcome, result, &mut *thread.space.borrow_mut());
        }
        match outcome {
            Outcome::Refused(call) => Err(self.refusal(call)),
            _ => Ok(next),
        }
    }

    /// Emulates the instruction that has trapped, or passes its signal to the program.
    pub(crate) fn fault(&mut self, thread: &mut Thread, mut trap: Trap) -> Next {
        let space = thread.space.clone();
        let space = &mut *space.borrow_mut();
        if trap.signal == SIGTRAP && space.undo_jump(&mut thread.registers) {
            return Next::Runs;
        }
        if trap.signal == SIGILL || (trap.signal, trap.code) == (SIGSEGV, libc::SI_KERNEL) {
            let instruction = instructions::decode(space, thread.registers.general[PC]);
            // The kernel pauses a thread that polls a clock. The instruction then traps again.
            if instructions::reads_clock(&instruction)
                && (self.account_for_call(thread, Some(CLOCK_CALL)) == Next::Stops
                    || self.kernel.call(thread.id, CLOCK_CALL.id() as u64, &[0; 6], space)
                        == Outcome::Waits)
            {
                return Next::Stops;
            }
            if instructions::emulate(
                &instruction,
                &mut thread.registers,
                &mut self.counter,
                &mut self.kernel,
            ) {
                let Some(step) = steps::own_step(&thread.registers) else { return Next::Runs };
                trap = step;
            }
        }
        if let Some(trace) = &mut self.trace {
            let place = space.describe(thread.registers.general[PC]);
            trace.fault(self.kernel.tid(thread.id), &trap, &place);
        }
        thread.exception = frames::exception(&trap);
        self.kernel.raise_fault(thread.id, trap.signal, trap.code, trap.address);
        Next::Runs
    }
}
