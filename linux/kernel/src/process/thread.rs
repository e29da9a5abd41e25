//! The state of one thread.

use super::ProcessId;
use super::endings::LastOutput;
use super::pace::Pace;
use super::preemption::Priority;
use super::reasons::Reason;
use crate::Errno;
use crate::descriptors::ObjectId;
use std::time::Duration;
use stormglass_machine::Time;

/// The reason for which a thread runs again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Woken {
    /// What it waited for has happened.
    Ready,
    /// Its time has come first.
    TimedOut,
}

/// The mask of the processors that programs see. There are several, so that they use threads.
pub(crate) const PROCESSORS: u8 = 0b11;

/// The name of a thread: at most 15 bytes of a text, and zeros.
pub(crate) fn name_of(text: &[u8]) -> [u8; 16] {
    std::array::from_fn(|place| text.get(place).copied().filter(|_| place < 15).unwrap_or(0))
}

/// The state of a call between its attempts.
#[derive(Clone, Copy, Default)]
pub(crate) struct Progress {
    /// The end of its timeout.
    pub(crate) until: Option<Time>,
    /// Number of bytes or messages that it has transferred.
    pub(crate) done: usize,
    /// Number of its stages that are over.
    pub(crate) stage: u8,
    /// The descriptor at which it waits, and its object. That stays open for the call.
    pub(crate) held: Option<(i32, ObjectId)>,
    /// It has waited for more than a decision on its faults.
    pub(crate) has_waited: bool,
    /// That decision, until the call has used it.
    pub(crate) answer: Option<Answer>,
    /// It fails with `EINTR` in place of its next wait.
    pub(crate) is_interrupted: bool,
}

/// The decision on the faults of a call.
#[derive(Clone, Copy)]
pub(crate) enum Answer {
    Proceeds,
    Fails(Errno),
    /// A write leaves out so many percent of its bytes.
    Short(u8),
    /// The value of a random choice.
    Chosen(u64),
    /// A write stands still after so many of its bytes.
    Pauses {
        after: u32,
        microseconds: u32,
    },
}

#[derive(Default)]
pub(crate) struct Thread {
    pub(crate) process: ProcessId,
    pub(crate) tid: i32,
    pub(crate) name: [u8; 16],
    pub(crate) has_ended: bool,
    pub(crate) output: Option<Box<LastOutput>>,

    /// The reason and the end of its wait.
    pub(crate) waits: Option<(Reason, Option<Time>)>,
    pub(super) has_timed_out: bool,
    /// A signal has ended its last wait.
    pub(crate) was_interrupted: bool,
    /// The wakes of a futex that end its wait.
    pub(crate) bitset: u32,

    /// The progress of the call in which it waits.
    pub(crate) progress: Option<Progress>,
    /// The number and the first argument of that call.
    pub(crate) call: (u64, u64),
    /// The result of a call that is complete, and returns when the thread runs again.
    pub(crate) postponed: Option<i64>,
    pub(crate) pace: Pace,
    /// Its processor time.
    pub(crate) used: Duration,
    /// The numbers of its last two calls at which it could be preempted, in 16 bits each.
    pub(crate) last_calls: u32,
    /// It was created while threads could be preempted, and has passed no place since.
    pub(crate) is_new: bool,
    /// It belongs to the simulation, and not to the program.
    pub(crate) is_helper: bool,
    pub(crate) priority: Priority,
    /// Its last preemption was at an instruction or a line.
    pub(crate) was_preempted_in_code: bool,

    /// The blocked signals.
    pub(crate) mask: u64,
    /// The mask from before a call that has its own, such as `ppoll(2)`.
    pub(crate) saved_mask: Option<u64>,
    pub(crate) alternate_stack: AlternateStack,

    /// The address of `set_tid_address(2)`, or 0.
    pub(crate) clear_tid: u64,
    /// The address of `set_robust_list(2)`, or 0.
    pub(crate) robust_list: u64,
    pub(crate) scheduling: Scheduling,
}

/// Settings that read back, and do not change the order of threads.
#[derive(Clone, Copy, Default)]
pub(crate) struct Scheduling {
    /// The mask of the [`PROCESSORS`] that the thread has given up.
    pub(crate) avoided: u8,
    pub(crate) nice: i32,
    pub(crate) policy: i32,
    pub(crate) io_priority: i32,
}

impl Thread {
    pub(super) fn new(process: ProcessId, name: [u8; 16]) -> Thread {
        Thread { process, name, ..Thread::default() }
    }

    /// A new thread that inherits from this one.
    pub(super) fn child(&self, process: ProcessId) -> Thread {
        Thread { mask: self.mask, scheduling: self.scheduling, ..Thread::new(process, self.name) }
    }

    /// Forgets all addresses of the old program.
    pub(super) fn begin_program(&mut self, tid: i32, name: [u8; 16]) {
        *self = Thread {
            tid,
            name,
            used: self.used,
            priority: self.priority,
            ..self.child(self.process)
        };
    }

    /// True if it is in a wait that a signal can end.
    pub(crate) fn is_interruptible(&self) -> bool {
        self.progress.is_some() && self.waits.is_some_and(|(on, _)| !matches!(on, Reason::Disk(_)))
    }
}

/// The stack of `sigaltstack(2)`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct AlternateStack {
    /// Its lowest address.
    pub address: u64,
    /// Size in bytes. 0 if the thread has no such stack.
    pub size: u64,
}

impl AlternateStack {
    /// True if a thread with this stack pointer runs on this stack.
    pub fn contains(&self, pointer: u64) -> bool {
        pointer > self.address && pointer - self.address <= self.size
    }
}
