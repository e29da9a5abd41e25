//! A thread of an executable.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use stormglass_kernel::ThreadId;
use stormglass_kernel::internal::preemption::Access;

use crate::interpreters::tracing::Tracing;
use crate::memory::{Fetched, Space};
use crate::protocol::{ARGUMENTS, Registers};
use crate::turns::{Slices, Turns};

impl Registers {
    /// The arguments of a system call.
    pub(crate) fn arguments(&self) -> [u64; 6] {
        let ([a, b, c, d, e, f], all) = (ARGUMENTS, &self.general);
        [all[a], all[b], all[c], all[d], all[e], all[f]]
    }
}

/// A saved set of registers. The threads of a process take turns on its one real thread.
pub(crate) struct Thread {
    pub(crate) id: ThreadId,
    /// The real process dies with the last thread that has it. After `vfork`, two processes share one.
    pub(crate) space: Rc<RefCell<Space>>,
    pub(crate) registers: Box<Registers>,
    /// The registers are those of a system call that has not returned.
    pub(crate) is_in_call: bool,
    /// The arguments of that call in memory, while it waits.
    pub(crate) fetched: Fetched,
    /// The description of the fault whose signal is pending.
    pub(crate) exception: [u64; 3],
    /// Time for which it has waited in a loop, since its last trap.
    pub(crate) spun: Duration,
    /// Number of instructions of that loop.
    pub(crate) loop_length: usize,
    /// Number of its clock readings since its last other system call.
    pub(crate) streak: u64,
    /// Number of its clock readings since its last wait, without those that have paid for a long poll.
    pub(crate) readings: u64,
    /// Number of the turns of all threads of its node, when it ran last.
    pub(crate) latest_turn: u64,
    pub(crate) turns: Turns,
    pub(crate) slices: Slices,
    /// The address of the breakpoint that it has passed, until it runs that instruction.
    pub(crate) breakpoint: Option<u64>,
    pub(crate) tracing: Tracing,
    /// The argument of the call that it may make before its next trap, in a survey.
    pub(crate) argument: Option<Watch>,
}

impl Thread {
    pub(crate) fn new(
        id: ThreadId,
        space: Rc<RefCell<Space>>,
        registers: Box<Registers>,
    ) -> Thread {
        let (is_in_call, fetched, exception, spun) = Default::default();
        Thread {
            id,
            space,
            registers,
            is_in_call,
            fetched,
            exception,
            spun,
            loop_length: 0,
            streak: 0,
            readings: 0,
            latest_turn: 0,
            turns: Turns::FIRST,
            slices: Slices::FIRST,
            breakpoint: None,
            tracing: Tracing::default(),
            argument: None,
        }
    }
}

/// An address that a thread may use next, with its value before that.
#[derive(Clone, Copy)]
pub(crate) struct Watch {
    pub(crate) address: u64,
    pub(crate) access: Access,
    /// The address counts as used even if its value stays the same.
    pub(crate) is_read: bool,
}
