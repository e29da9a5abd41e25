//! The sweep: runs each type of request alone, and breaks each of its steps once with each fault that fits.
//!
//! Most bugs of applications need one or two requests and one fault. Random seeds find them among hundreds of other
//! deviations, which an expensive system cannot shrink in time. The sweep tries the small runs in order instead.
//!
//! A *step* is one pass of a [place](super::places). A run is deterministic up to its first fault, so the number of a
//! step in the run without that fault names it. All swept runs have the random numbers of seed 0, and share their start.
//!
//! | module | job |
//! |---|---|
//! | `queue` | turns the steps that runs have listed into further runs, the cheapest first; begin here |
//! | `order` | the order of the runs with one fault |
//! | `procedures` | the faults that hit no single step, such as a deploy or a special date |
//! | `requests` | the requests of a run |
//! | `sharing` | the beginnings that runs share, for snapshots |
//! | `tracker` | counts the steps while a run is under way, and tells the programs which one to break |

mod order;
mod procedures;
mod queue;
mod requests;
mod sharing;
mod tracker;

use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use self::procedures::Procedure;
pub use self::queue::{Completeness, Sweep, Turn};
pub use self::tracker::{NOTICE, Tracker, Visit};

/// The seed of all swept runs, and of their logs.
pub const SEED: u64 = 0;

/// The workload that a sweep can use.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Workload {
    /// The types of requests, those that change data first. A system without clients has none.
    pub requests: Vec<String>,
    /// Two requests can be in flight.
    pub has_second_client: bool,
    /// Each request makes the data that it needs, as a flow does.
    pub is_self_contained: bool,
    /// The clients that make no last requests, since another client sends the same ones to the same server.
    pub redundant_clients: Range<u32>,
    /// The names of the faults that a request begins, such as a deploy. Each gets a run of its own.
    pub procedures: Vec<String>,
}

impl Workload {
    /// The workload of so many clients.
    pub fn new(requests: Vec<String>, clients: usize) -> Workload {
        Workload { requests, has_second_client: clients > 1, ..Workload::default() }
    }
}

/// One run of a sweep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SweptRun {
    /// The type of its request. Without a type, the run shows the background work of the idle system.
    request: Option<u32>,
    /// Number of the types of which one request comes before it, so that the system has data.
    earlier: u32,
    /// Without a fault, the run only lists its steps.
    fault: Option<Break>,
    sequel: Sequel,
    /// The fault without a step that follows its requests.
    #[serde(default)]
    procedure: Option<Procedure>,
    /// The time by which its fault phase is longer.
    extension: Duration,
    /// The usual end of the fault phase, if the run goes on only to list late work.
    #[serde(default)]
    late_from: Option<Duration>,
}

impl SweptRun {
    /// True if a sweep of only these types of requests needs it. Without any type, that is a sweep of the idle system.
    pub fn concerns(&self, types: &[u32]) -> bool {
        self.fault.is_none() || self.request.map_or(types.is_empty(), |it| types.contains(&it))
    }

    /// The kind of its first fault at a step.
    pub fn way(&self) -> Option<Way> {
        Some(self.fault?.way)
    }

    /// True if it has no fault, and only lists its steps.
    fn only_lists(&self) -> bool {
        self.fault.is_none() && self.procedure.is_none()
    }

    /// True if nodes must count their system calls, since it lists or holds some.
    fn counts_calls(&self) -> bool {
        self.only_lists() || self.fault.is_some_and(|it| matches!(it.way, Way::HoldBefore { .. }))
    }
}

/// A fault at a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Break {
    /// Number of the steps before it, since the request or the previous fault.
    step: u32,
    at: Duration,
    node: NodeId,
    /// The kind of the fault.
    pub way: Way,
    /// Its position among the faults of this kind that fit the step.
    pub nth: usize,
    /// Its duration.
    pub lasts: Duration,
}

/// The kinds of faults, by their costs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Way {
    /// A call fails, or a connection is reset.
    Error,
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
    /// The node is cut off for a long time.
    Silence,
    /// The node is stopped gracefully.
    Stop,
    /// The node is killed, or loses its power.
    Crash,
}

/// The events that follow the first fault of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Sequel {
    Nothing,
    /// A second client sends a request of this type, while the first request is held.
    Request(u32),
    /// A second client sends the held step of a flow again.
    DoubleClick,
    /// The request and its fault are repeated.
    Repetition {
        times: u32,
        interval: Duration,
        /// No other step of the request has this place, so the fault may hit it in any context.
        is_only_pass: bool,
    },
    /// A second fault.
    Fault(Break),
}

/// A step that a run has listed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Step {
    number: u32,
    /// See [`Pass`](super::places::Pass).
    place: u64,
    key: u64,
    name: String,
    at: Duration,
    node: NodeId,
    /// It is a call that can fail, and no message or change of a file.
    is_call: bool,
    /// It changes a file.
    is_change: bool,
    /// It closely follows a change of a file. A fault there can leave half of a request's work on a disk.
    follows_change: bool,
    /// The kind of each fault that fits it.
    ways: Vec<Way>,
}

/// The observations of a swept run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Swept {
    /// The steps after its request has begun. If it has a fault, those after that fault.
    steps: Vec<Step>,
    /// The times at which its request has begun and ended.
    request: Option<(Duration, Duration)>,
    /// Number of the faults that have occurred.
    faults: u32,
    /// Its request has ended within the fault phase, and the list has all steps.
    is_whole: bool,
    /// The names of its counters that describe the [scope](crate::internal::CounterKind::Scope) of the verdict.
    #[serde(default)]
    pub scope: Vec<String>,
}
