//! The notes on the actions of threads.

use std::collections::BTreeSet;
use std::path::PathBuf;

use stormglass_decoders::stacks::Caller;

use crate::ThreadId;
use crate::process::ProcessId;
use crate::process::preemption::PreemptionPoint;
use crate::process::thread::Woken;

/// Most stacks between two starts of a node. Each takes some milliseconds.
const MOST_STACKS: u32 = 96;

/// The stack of a thread, from the innermost frame on.
#[derive(Debug, Default)]
pub struct Stack {
    /// The real files of its machine code, each with an address in it.
    pub code: Vec<(PathBuf, u64)>,
    /// Its frames of an interpreter.
    pub lines: Vec<Caller>,
    /// The file and the address of the function in which the thread has started.
    pub start: Option<(PathBuf, u64)>,
}

/// An action of a thread. Calls have their numbers.
#[derive(Debug)]
pub enum Deed {
    /// It is preempted. The simulation describes that.
    Stops,
    /// It continues after its preemption.
    Continues,
    /// It passes an instruction with a breakpoint.
    Passes(PreemptionPoint),
    /// It begins a call.
    Calls(u64),
    /// It begins a call, and waits in it.
    Waits(u64),
    /// It has waited in a call, and runs again.
    Wakes(u64, Woken),
    /// It ends, and its process goes on.
    Ends,
    /// Its process ends while it runs.
    EndsProcess,
    /// Further passes have no notes.
    Omitted,
}

/// A [`Deed`] with its thread.
#[derive(Debug)]
pub struct Note {
    /// The id of the thread.
    pub thread: i32,
    /// Its name.
    pub name: String,
    /// Its action.
    pub deed: Deed,
    /// Its stack at that moment, if that is known.
    pub stack: Stack,
}

#[derive(Default)]
pub(crate) struct ThreadNotes {
    pub(super) notes: Vec<Note>,
    /// The threads that are preempted, and the processes in which any has been.
    pub(super) preempted: BTreeSet<ThreadId>,
    pub(super) processes: BTreeSet<ProcessId>,
    /// Number of passes since the last preemption.
    pub(super) passes: u32,
    stacks: u32,
    /// The thread of the last pass in this step.
    pub(super) running: Option<ThreadId>,
    /// The thread whose call has not returned, if that is the last note.
    pub(super) calling: Option<ThreadId>,
    /// The thread whose stack the next [`add_stack`](crate::Kernel::add_stack) has, and true if its preemption is due.
    pub(super) unwound: Option<(ThreadId, bool)>,
    /// The stack of the thread whose preemption is due.
    pub(super) due: Stack,
}

impl ThreadNotes {
    pub(super) fn ask_for_stack(&mut self, thread: ThreadId, is_due: bool) {
        self.stacks = self.stacks.saturating_add(1);
        self.unwound = (self.stacks <= MOST_STACKS).then_some((thread, is_due));
    }
}
