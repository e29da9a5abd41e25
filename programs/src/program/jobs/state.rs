//! The jobs of a node, with their states and their ends.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use stormglass_kernel::ProcessId;
use stormglass_machine::{RequestId, Time};

/// A command for a request.
#[derive(Clone, Copy, Debug)]
pub struct Job {
    /// Its end is the answer to this request.
    pub request: RequestId,
    /// A position among the [inner commands](crate::Executable::inner_command).
    pub command: usize,
    /// The state that the driver wants it to have.
    pub wanted: Wanted,
    /// The node syncs its files after it.
    pub is_durable: bool,
}

/// The wanted state of a [`Job`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wanted {
    /// It does not start yet.
    Waiting,
    /// It runs.
    Running,
    /// It is killed with its descendants. This predicate tells the reason.
    Killed(&'static str),
}

/// The end of a [`Job`]. The texts are predicates of a sentence about the command.
#[derive(Debug)]
pub enum JobEnd {
    /// It has exited with status 0.
    Succeeded,
    /// It has ended otherwise, by itself.
    Failed(String),
    /// The driver or a fault has ended it.
    Interrupted(&'static str),
}

#[derive(Clone, Copy)]
pub(super) enum State {
    StartsAt(Time),
    Running(ProcessId),
    /// Its processes have ended with the first one of the node.
    Lost,
}

pub(super) type Answer<A> = fn(JobEnd) -> A;

/// The jobs of a node.
pub(crate) struct Jobs<A> {
    pub(super) listed: RefCell<Vec<Job>>,
    pub(super) answer: Cell<Option<Answer<A>>>,
    /// The next input is the request of a job.
    pub(crate) has_request: Cell<bool>,
    pub(super) states: BTreeMap<RequestId, State>,
    /// The time at which the node must make a step for them.
    pub(crate) deadline: Option<Time>,
}

impl<A> Jobs<A> {
    pub(crate) fn new() -> Self {
        let (listed, answer, has_request, states, deadline) = Default::default();
        Jobs { listed, answer, has_request, states, deadline }
    }

    #[inline]
    pub(crate) fn are_listed(&mut self) -> bool {
        !self.listed.get_mut().is_empty()
    }

    /// Notes that all processes of the node have ended.
    pub(crate) fn interrupt(&mut self) {
        self.states.values_mut().for_each(|state| *state = State::Lost);
    }
}
