//! The orders for a server, and the state of the node that follows them.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use stormglass_kernel::ProcessId;
use stormglass_kernel::files::Layout;
use stormglass_machine::{NodeId, RequestId, Time};

use crate::running::End;

/// The state that a driver wants a node to have.
#[derive(Clone, Copy, Debug, Default)]
pub struct Orders {
    /// That of its first process.
    pub server: Server,
    /// The node repeats it in that state, for as long as it is ordered.
    pub task: Option<Task>,
    /// The request of the task has no timeout, so the node answers it even after an exit for good.
    pub is_awaited: bool,
}

/// The wanted state of the first process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Server {
    /// It runs.
    #[default]
    Runs,
    /// It runs, but may exit for good.
    MayExit,
    /// It gets `SIGTERM`, is killed after this time, and stays down.
    Stops(Duration),
    /// It is killed, and stays down. The files return to their prepared state, or become a [given disk](crate::Program::give_disk).
    LosesDisk,
    /// It is stopped for good, so that a replacement can start. The task waits.
    Drains {
        /// Time until its stop signal.
        signal: Duration,
        /// Time until the kill.
        kill: Duration,
    },
    /// It starts as in the warm-up. The task succeeds when the node is ready.
    Replaces(Replacement),
}

/// A command for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Task {
    /// Each result is an answer to this request.
    pub request: RequestId,
    /// A position among the [inner commands](crate::Executable::inner_command). Without one, the task succeeds at once.
    pub command: Option<usize>,
    /// Time after which the command is killed.
    pub limit: Duration,
    /// Stories have the standard error of the command, even if it succeeds.
    pub is_logged: bool,
}

/// The result of a [`Task`].
#[derive(Debug)]
pub enum TaskResult<'r> {
    /// The request has not become a task.
    Skipped,
    /// The command has exited with status 0, after this output.
    Succeeded(&'r [u8]),
    /// The predicate of a sentence about the command.
    Failed(String),
}

pub(super) type Answer<A> = fn(TaskResult<'_>) -> A;

/// The orders of a node, and its progress.
pub(crate) struct Operated<A> {
    pub(crate) orders: Cell<Option<(Orders, Answer<A>)>>,
    /// The first process runs, or is about to start.
    pub(crate) serves: bool,
    pub(super) task: Option<Task>,
    /// The task for which the node has started with a new disk.
    pub(super) new_disk: Option<Task>,
    pub(crate) command: Option<ProcessId>,
    /// The end of the command's time, or of the pause after it.
    pub(crate) deadline: Option<Time>,
    pub(super) pause: Duration,
    pub(super) output: Vec<u8>,
    /// The order with which the node has started, if it replaces another.
    pub(crate) replacement: Option<Replacement>,
    pub(crate) given_disk: Cell<Option<Disk>>,
    pub(crate) withdrawn: RefCell<Option<Vec<NodeId>>>,
}

impl<A> Operated<A> {
    pub(crate) fn new(serves: bool) -> Self {
        let (orders, task, command, deadline, pause, output) = Default::default();
        let (new_disk, replacement, given_disk, withdrawn) = Default::default();
        Operated {
            orders,
            serves,
            task,
            new_disk,
            command,
            deadline,
            pause,
            output,
            replacement,
            given_disk,
            withdrawn,
        }
    }

    #[inline]
    pub(crate) fn has_orders(&self) -> bool {
        self.orders.get().is_some()
    }

    pub(super) fn orders(&self) -> Orders {
        self.orders.get().map(|(orders, _)| orders).unwrap_or_default()
    }

    pub(crate) fn may_exit(&self) -> bool {
        self.orders().server == Server::MayExit
    }

    /// True if this end of the first process is allowed, and it shall not start again.
    pub(crate) fn lets_exit(&mut self, end: &End) -> bool {
        let exits = self.may_exit() && end.is_orderly();
        self.serves &= !exits;
        exits
    }
}

/// The order for a start in a deploy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Replacement {
    /// Time until its first process begins.
    pub delay: Duration,
    /// It loses the files outside of its volumes.
    pub is_recreated: bool,
    /// A command that runs once is repeated until it succeeds.
    pub retries: bool,
    /// The time that is left until it must be ready.
    pub left: Duration,
}

/// A copy of the files of a node.
#[derive(Clone, Debug)]
pub struct Disk(pub(crate) Layout);
