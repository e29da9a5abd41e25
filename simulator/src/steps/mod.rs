//! The steps of programs: their identities, their meanings, and faults at them.
//!
//! A *step* is one action of a program that a fault can hit: it sends or receives a message, changes a file, or makes a
//! call that can fail. A run is deterministic up to its first fault, so a [`StepId`] from one run names the same step in
//! each run with the same beginning.

mod meaning;
mod tracker;

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

pub use self::meaning::{Change, Meaning, Operation, Protocol, Status};
pub use self::tracker::{NOTICE, Tracker, Visit};

/// The identity of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct StepId {
    /// The node that makes it.
    pub node: NodeId,
    /// The digest of its action with its [operation](Operation::key). It is equal for equal steps of all nodes of a group.
    pub key: u64,
    /// Number of the node's earlier steps with this key, since the warm-up.
    pub nth: u32,
}

/// A step that a run has listed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Step {
    /// Its identity.
    pub id: StepId,
    /// The digest of its action alone, which all statements of one kind share.
    pub place: u64,
    /// Its name for people, such as `db receives COMMIT`.
    pub name: String,
    /// The end of that name, such as `COMMIT`.
    pub object: String,
    /// Its time.
    pub at: Duration,
    /// The role of its node.
    pub actor: Actor,
    /// Its action.
    pub action: Action,
    /// The number of the clients' message for which it works, such as a request of HTTP.
    pub request: Option<u32>,
    /// The meaning of its message or of its change.
    pub meaning: Meaning,
    /// The longest timeout that its node has begun together with its message.
    pub timeout: Option<Duration>,
    /// The kind of each fault that fits it.
    pub ways: Vec<Way>,
}

/// The role of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Actor {
    /// It is a part of the tested system.
    #[default]
    Server,
    /// It sends the requests of the test.
    Client,
    /// It stands for all providers outside of the system.
    Outside,
}

/// The action of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    /// It sends a message.
    Sends(Passage),
    /// It receives one.
    Receives(Passage),
    /// It writes bytes to a file, whose path is in the [writes](Meaning::writes) of its meaning.
    WritesFile,
    /// It syncs such a file, or changes its name or its length.
    ChangesFile,
    /// It removes such a file.
    RemovesFile,
    /// It makes a call that can fail or be slow.
    Calls,
}

/// The way of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Passage {
    /// The other node.
    pub peer: NodeId,
    /// The number of its connection. A datagram has none.
    pub connection: Option<u32>,
    /// It comes from the port of a service.
    pub is_reply: bool,
    /// Number of the earlier messages in its direction of the connection.
    pub position: u32,
}

impl Action {
    /// The way of its message, if it has one.
    pub fn passage(self) -> Option<Passage> {
        if let Action::Sends(it) | Action::Receives(it) = self { Some(it) } else { None }
    }

    /// True if it concerns a file.
    pub fn is_on_file(self) -> bool {
        matches!(self, Action::WritesFile | Action::ChangesFile | Action::RemovesFile)
    }
}

/// The kinds of faults at steps, by their costs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Way {
    /// A call fails, or a connection is reset.
    Error,
    /// The connection is closed in good order, after so many percent of an answer.
    Close(u8),
    /// A database refuses a statement, since its transaction is the victim of a deadlock.
    Victim,
    /// The messages to this node are late.
    Delay(NodeId),
    /// A thread waits in a call for so long, while the others of its node run.
    Hold(Duration),
    /// A thread is held before the system call with this number, after so many such calls of its node.
    HoldBefore {
        /// The number of the call.
        call: u32,
        /// Number of its earlier passes.
        nth: u32,
    },
    /// A thread is held at a caller. Only a [schedule](crate::execution::Holds::AtCaller) can have this fault.
    #[serde(alias = "HoldInCode")]
    HoldAtCaller(Caller),
    /// The node stands still after the step.
    Pause,
    /// The node is cut off for a long time.
    Silence,
    /// The node is stopped gracefully.
    Stop,
    /// The worker that has read a message is killed.
    KillWorker,
    /// The node is killed just before the step.
    Kill,
    /// The power fails before the step, or while its change is in the page cache. No peer learns of that.
    PowerFailure,
    /// The node is killed just after the step, or loses its power then if it has written a file.
    CrashAfter,
}

/// One use of a place at which a thread can be held.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Caller {
    /// The key of the place.
    pub place: u64,
    /// The kind of the place.
    #[serde(default)]
    pub kind: PlaceKind,
    /// A digest of the thread's stack and of its latest calls, which tells the uses of the place apart.
    #[serde(default)]
    pub context: u64,
}

/// The action before which a thread is held.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum PlaceKind {
    /// It takes or releases a lock, or uses an atomic variable.
    #[default]
    Lock,
    /// It reads a clock.
    Clock,
    /// It makes a system call that can concern a file.
    Call,
}

impl Way {
    /// True if the step only waits.
    pub fn is_stall(self) -> bool {
        matches!(self, Way::Delay(_) | Way::Hold(_)) || self.is_preemption()
    }

    /// True for a hold whose moment the kernel finds by counting passes.
    pub fn is_preemption(self) -> bool {
        matches!(self, Way::HoldBefore { .. })
    }

    /// True if processes end at once.
    pub fn is_crash(self) -> bool {
        matches!(self, Way::KillWorker | Way::Kill | Way::PowerFailure | Way::CrashAfter)
    }
}

/// A fault at a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct StepFault {
    /// The step.
    pub step: StepId,
    /// The time of that step. A snapshot for the run is taken just before it.
    pub at: Duration,
    /// The kind of the fault.
    pub way: Way,
    /// Its position among the faults of this kind that fit the step.
    pub variant: usize,
    /// Its duration.
    pub lasts: Duration,
    /// It also hits later steps of the same kind.
    pub repetition: Option<Repetition>,
}

/// The repetitions of a [`StepFault`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Repetition {
    /// Most faults, with the first one.
    pub times: u32,
    /// The time after the first one in which they occur.
    pub within: Duration,
    /// Each step at this [place](Step::place) is of the same kind, whatever its key.
    pub place: Option<u64>,
}

impl Step {
    /// The faults that fit it. They have no lengths yet.
    pub fn faults(&self) -> impl Iterator<Item = StepFault> {
        self.ways.iter().enumerate().map(|(position, &way)| StepFault {
            step: self.id,
            at: self.at,
            way,
            variant: self.ways[..position].iter().filter(|it| **it == way).count(),
            lasts: Duration::ZERO,
            repetition: None,
        })
    }
}

impl StepFault {
    /// The time before which a run is the same without it.
    pub(crate) fn beginning(&self) -> Duration {
        if self.way == Way::Stop { self.at.saturating_sub(NOTICE) } else { self.at }
    }
}

/// The steps that a run lists. A run with faults at steps lists only those after the last of these faults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Listing {
    /// The list begins when the clients have begun so many requests.
    pub after_requests: u32,
    /// Of the steps with one key, so many of the first ones are listed.
    pub first: u32,
    /// The last one is listed, too.
    pub last: bool,
    /// The steps after this time count by themselves, so that late work displaces no step of a request.
    pub late_from: Option<Duration>,
    /// It includes the system calls before which a thread can be held. The nodes must count their calls for that.
    pub holds: bool,
    /// It includes the [callers](Caller) of locks, clocks and calls on files. Each pass of a lock or a clock then costs a trap.
    pub code: bool,
    /// It has only the *reaction* to the last fault: the steps up to the next answer that a client gets, within this time.
    pub reaction: Option<Duration>,
}
