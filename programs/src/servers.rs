//! The parts of a scenario that do not depend on the types of its requests.

use std::sync::OnceLock;
use std::time::Duration;

use stormglass_kernel::internal::Families;
use stormglass_machine::{NodeId, Time};
use stormglass_simulator::internal::strategy::{Baseline, Limits, Profile, Strategy};

use crate::Aim;
use crate::boot::Common;
use crate::groups::Group;
use crate::preparation::{Measurements, Prepared, Unprepared};
use crate::published::Kept;

/// The options of programs that depend on no type of the scenario.
#[derive(Default)]
pub(crate) struct Servers {
    pub(crate) groups: Vec<Group>,
    pub(crate) common: Common,
    /// The result of the first call of `prepare` since the last change of an option.
    pub(crate) prepared: OnceLock<Result<Prepared, Unprepared>>,
    pub(crate) inherited: OnceLock<Option<Measurements>>,
    pub(crate) planes: &'static [&'static str],
    /// The shortest warm-up.
    pub(crate) warm_up: Duration,
    /// The time that passes between that and the faults.
    pub(crate) age: Duration,
    pub(crate) waits_out_outages: bool,
    pub(crate) start_date: Option<Time>,
    pub(crate) grace: Option<Duration>,
    pub(crate) aims: Vec<Aim>,
    pub(crate) spares_places: bool,
    pub(crate) published: Vec<Kept>,
    pub(crate) patience: Option<Duration>,
    /// The shortest recovery phase in which the checker can judge a run.
    pub(crate) least_recovery: Duration,
    pub(crate) avoids_snapshots: bool,
    pub(crate) seeds_per_start: Option<u32>,
    /// Set if the first node runs the body of a test.
    pub(crate) directed: Option<Directed>,
    /// The outline of that test, encoded for workers.
    pub(crate) outline: Option<String>,
    pub(crate) wishes: Wishes,
    pub(crate) derived: Derived,
}

/// The user's options for the search.
#[derive(Default)]
pub(crate) struct Wishes {
    pub(crate) learns: Option<bool>,
    pub(crate) limits: Limits,
    pub(crate) extends: bool,
    pub(crate) is_dense: bool,
    /// The nodes that get a sweep of schedules, although the seeds learn no plan.
    pub(crate) swept_jobs: Vec<NodeId>,
}

/// The values that follow from the options, each computed at its first use.
#[derive(Default)]
pub(crate) struct Derived {
    pub(crate) families: OnceLock<Families>,
    pub(crate) has_executables: OnceLock<bool>,
    pub(crate) is_tapped: OnceLock<bool>,
    pub(crate) strategy: OnceLock<Strategy>,
    pub(crate) profile: OnceLock<Profile>,
    pub(crate) baseline: OnceLock<Option<Baseline>>,
}

/// The facts of a test that its scenario needs while it runs.
#[derive(Clone, Copy)]
pub(crate) struct Directed {
    /// The body hangs only after so many events, whatever time has passed.
    pub(crate) least_events: u64,
    /// The number of seeds that fit into the usual time of a test, if the user has named none.
    pub(crate) affordable_seeds: Option<u64>,
    /// The run is made for the outline of a test, so it notes the threads of its nodes.
    pub(crate) is_outline: bool,
}
