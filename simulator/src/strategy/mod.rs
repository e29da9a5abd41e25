//! The search of programs, whose seeds are expensive. Not a stable API.
//!
//! A [`Strategy`] follows from the description of a scenario, and replays may depend on it. A [`Profile`] is learned from
//! a run without faults. Only seeds read it, and they turn it into ordinary deviations.
//!
//! | module | job |
//! |---|---|
//! | `seed_plan` | maps a seed to its [`SeedPlan`]; begin here |
//! | `guide` | completes the faults of a seed by the profile |
//! | `few` | draws the faults of a seed that has one or two |
//! | `idle` | times the requests of a seed that aims them at the timeouts of idle servers |
//! | `added` | the dates and the faults that a seed has on top of those of its kind |
//! | [`places`] | chooses the places of programs that get a fault |
//! | `times`, `timing` | the times of outages and requests; the lengths of the phases |
//! | `profile`, `limits` | the facts of the fault-free run; the faults that single nodes may have |
//! | `baseline` | makes the fault-free run, and returns its result to the campaign |
//! | [`effort`] | the counters that show how hard a campaign has tried |

mod added;
mod baseline;
pub mod effort;
mod few;
pub(crate) mod guide;
mod holds;
mod idle;
mod limits;
mod named_data;
pub mod places;
mod profile;
mod seed_plan;
pub(crate) mod times;
pub(crate) mod timing;

use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::time::Duration;

use stormglass_machine::{FaultSwitch, NodeId, Rng};

pub use self::added::Occasion;
pub use self::baseline::{Baseline, Learner};
pub use self::limits::{Bound, Limits, NodeFaults, Outage};
pub use self::named_data::{NamedData, matches_pattern};
pub use self::profile::{Observations, Profile};
pub use self::seed_plan::{Class, PlacePlan, SeedKind, SeedPlan};
pub use self::times::{MILLISECOND, leaves_room, time_in, whole_millis};
pub use self::timing::LONGEST_EXTENSION;
use crate::{Deviation, Settings};

/// The rules by which the seeds of a scenario choose their faults.
#[derive(Clone, Debug, Default)]
pub struct Strategy {
    /// Seeds use a [`Profile`].
    pub learns: bool,
    /// Some seeds [try places](SeedKind::Places).
    pub tries_places: bool,
    /// Buggify points are its main faults, and a run may have few calls. So each random seed has them.
    pub is_dense: bool,
    /// The requests that searchers can choose, if faults can hit single steps of the scenario.
    pub workload: Option<Workload>,
    /// The test has aims of its own, which all seeds follow.
    pub has_aims: bool,
    /// The faults of single nodes.
    pub limits: Limits,
    /// The fault families of the nodes' operating system.
    pub families: Vec<(FaultSwitch, Theme)>,
    /// The part of the recovery phase that back-offs and retransmissions may use up.
    pub slack: Duration,
    /// The part of the warm-up in which nodes only get older. A node that restarts does not need it.
    pub age: Duration,
    /// A seed may lengthen its fault phase.
    pub extends: bool,
    /// Requests of the fault phase may move towards the faults.
    pub moves_requests: bool,
    /// Some seeds [aim requests](SeedKind::Idle) at timeouts.
    pub aims_requests: bool,
    /// Last requests may begin right after the faults, and a run ends as soon as they have passed.
    pub is_prompt: bool,
    /// The user has set the number of seeds per start.
    pub has_chosen_sharing: bool,
    /// The properties that a correct system may violate if it gets too little time after the faults.
    pub properties_of_recovery: Vec<&'static str>,
    /// The properties whose violations are no [wrong data](Damage::WrongData).
    pub damages: Vec<(&'static str, Damage)>,
    /// The test lists known defects, and its seeds continue after them.
    pub lists_defects: bool,
    /// The clients whose requests are faults, such as deploys.
    pub platform: Range<u32>,
    /// Reads the text that a log has for a fault of the nodes' operating system.
    pub read_site: Option<fn(&str) -> Option<SiteKind>>,
    /// Turns the text of a hold into that of a thread which only gives way there.
    pub switch_of_hold: Option<fn(&str) -> Option<String>>,
}

/// Leaves out the functions, whose addresses differ between processes.
impl Hash for Strategy {
    fn hash<H: Hasher>(&self, into: &mut H) {
        let Strategy {
            learns,
            tries_places,
            is_dense,
            workload,
            has_aims,
            limits,
            families,
            slack,
            age,
            extends,
            moves_requests,
            aims_requests,
            is_prompt,
            has_chosen_sharing,
            properties_of_recovery,
            damages,
            lists_defects,
            platform,
            read_site: _,
            switch_of_hold: _,
        } = self;
        (learns, tries_places, workload, has_aims, limits, families, slack, age, extends)
            .hash(into);
        (moves_requests, aims_requests, is_prompt, has_chosen_sharing, is_dense).hash(into);
        (properties_of_recovery, damages, lists_defects, platform).hash(into);
    }
}

/// The requests that a [schedule](crate::execution::Schedule) can have.
#[derive(Clone, Debug, Default, Hash)]
pub struct Workload {
    /// The types of requests, those that change data first.
    pub requests: Vec<String>,
    /// A run needs the requests that its seed draws, since no types describe them.
    pub is_drawn: bool,
    /// The nodes that get a sweep of schedules, such as executables that work by themselves, and end.
    pub jobs: Vec<NodeId>,
    /// Its clients can [give up](crate::execution::Schedule::cancelled_kind) within their calls.
    pub cancels_calls: bool,
    /// Number of the clients. Each has one request in flight.
    pub clients: u32,
    /// Number of the requests that all clients can have in flight.
    pub senders: u32,
    /// The time after which a client gives a request up.
    pub timeout: Duration,
    /// The [families](Strategy::families) that fill the buffers of sockets, each with its position and its name.
    pub congestions: Vec<(u32, String)>,
    /// The positions of the families that keep a change of a file in the page cache until its own sync.
    pub late_write_backs: Vec<u32>,
    /// The positions of the families that tear a change of a file, or let later ones overtake it.
    pub reorderings: Vec<u32>,
    /// The positions of the families that let a node react late, so that its events meet.
    pub delays: Vec<u32>,
    /// The positions of the families that stop a node in good order.
    pub stops: Vec<u32>,
    /// The longest [stall](crate::execution::Holds::AtSyncs) of a disk, if the scenario allows any.
    pub longest_stall: Option<Duration>,
    /// Number of the keys, if requests are transactions. Only those can be [rivals](crate::execution::Ask::Rival).
    pub keys_of_transactions: Option<u64>,
    /// Each request makes the data that it needs, as a flow does.
    pub is_self_contained: bool,
    /// The clients that make no last requests, since another client sends the same ones to the same server.
    pub redundant_clients: Range<u32>,
    /// The names of the faults that a request begins, such as a deploy.
    pub procedures: Vec<String>,
    /// The commands that seeds run at random moments. As procedures, they have the positions after all others.
    pub operators: Vec<Operator>,
    /// The ways in which requests of several steps can leave their usual course.
    pub variations: Vec<crate::execution::Variation>,
    /// The data whose steps get no faults, and that no check compares.
    pub ignored: NamedData,
    /// The keys that expire, as those of a cache do. The errors of their writes come last.
    pub expiring: NamedData,
}

impl Workload {
    /// True if two requests can be in flight.
    pub fn has_second_client(&self) -> bool {
        self.clients > 1
    }
}

/// A command that seeds run at random moments.
#[derive(Clone, Debug, Hash)]
pub struct Operator {
    /// Its name for people.
    pub name: String,
    /// The node in which searchers start it.
    pub node: NodeId,
    /// It stops or starts its server.
    pub affects_server: bool,
    /// Most starts in a seed.
    pub times: u32,
    /// The test sets no limit, so a searcher may start it more often.
    pub may_repeat: bool,
}

/// The faults of the nodes' operating system that a campaign tells from all others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SiteKind {
    /// A node is stopped gracefully, or one of its workers is killed.
    Stop,
    /// A connection is reset.
    Reset,
    /// A connection stays silent for ever.
    Forgotten,
    /// No fault, but a random choice of the workload.
    Choice,
    /// A thread is held or gives way, at the place with this key.
    Preemption(u64),
    /// An async task lets others run first. The passes with this key count its polls.
    TaskOrder(u64),
    /// It changes only timing, or the state that a crash leaves.
    Noise,
}

/// The damage that a violation shows, the worst first.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize,
)]
pub enum Damage {
    /// Data is wrong or lost.
    WrongData,
    /// The system stays stuck.
    Stuck,
    /// A program or the test reports an error.
    Error,
}

impl Damage {
    /// All kinds, the worst first.
    pub const ALL: [Damage; 3] = [Damage::WrongData, Damage::Stuck, Damage::Error];

    /// Its name as a severity, in manifests and reports.
    pub fn name(self) -> &'static str {
        match self {
            Damage::WrongData => "data",
            Damage::Stuck => "stuck",
            Damage::Error => "transient",
        }
    }
}

/// The use that a seed with few faults makes of a fault family.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Theme {
    /// It ends a connection, a few times in a run.
    Reset,
    /// It changes the order of threads or the portions of data. All such families occur together, and often.
    Order,
    /// It takes effect at a crash, and comes with one.
    Crash,
    /// It occurs alone, a few times in a run.
    Single,
    /// So many programs fail by it that it would hide their other failures. The first seeds do without it.
    Masking,
    /// Some of the seeds that may crash nodes have it on top of their other faults, a few times.
    Added,
    /// It stands for a part of the network, which half of all seeds have. In those, it occurs at each call.
    Constant,
}

impl Strategy {
    /// The kind of a deviation, if it has one.
    pub fn site_kind(&self, deviation: &Deviation) -> Option<SiteKind> {
        let Deviation::Site(fault) = deviation else { return None };
        self.read_site?(&fault.site)
    }

    /// False for the workload and the configuration of a run.
    pub fn is_fault(&self, deviation: &Deviation) -> bool {
        use Deviation::{Knob, KnownFailure, Nodes, Request};
        match deviation {
            Request { client, .. } => self.platform.contains(client),
            Nodes { .. } | Knob(_) | KnownFailure(_) => false,
            _ => self.site_kind(deviation) != Some(SiteKind::Choice),
        }
    }

    /// The highest probabilities of families in a seed, in a million. A storm in which servers only restart, or lose
    /// each connection, is expensive and shows little.
    pub(crate) fn ceilings(
        &self,
        seed: u64,
        profile: &Profile,
    ) -> impl Iterator<Item = (FaultSwitch, u32)> {
        let allows_masking = self.plan(seed).allows_masking_faults;
        let times = 2 << Rng::new(seed, "ceilings", 0).below(4);
        self.families.iter().zip(&profile.calls).filter_map(move |(&(family, theme), calls)| {
            let times: u64 = match theme {
                Theme::Masking if !allows_masking => return Some((family, 0)),
                Theme::Masking | Theme::Single => times,
                Theme::Reset => times * 8,
                Theme::Order | Theme::Crash | Theme::Added | Theme::Constant => return None,
            };
            Some((family, (times * 1_000_000).checked_div(*calls)?.max(1) as u32))
        })
    }

    /// Further families for the seeds that are no storms. If no node talks or writes, outages show little,
    /// and most bugs are races of threads.
    pub(crate) fn background(&self, profile: &Profile) -> impl Iterator<Item = FaultSwitch> {
        let only_computes = profile.pairs.is_empty() && profile.writers.is_empty();
        self.families.iter().filter(move |it| only_computes && it.1 == Theme::Order).map(|it| it.0)
    }

    /// The longest outage from `at` on, if the faults end at `end`. An exponential back-off, like that of TCP, may wait
    /// as long again as the outage has lasted.
    pub fn room(&self, at: Duration, end: Duration) -> Duration {
        let left = end.saturating_sub(at);
        left.min((left + self.slack) / 2)
    }

    /// The part of the fault phase whose [room](Strategy::room) an outage fills.
    pub fn span_of_outage(&self, lasts: Duration) -> Duration {
        lasts.max((lasts * 2).saturating_sub(self.slack))
    }

    /// The time by which a run may lengthen its fault phase.
    pub fn longest_extension(
        &self,
        settings: &Settings,
        warm_up: Duration,
        profile: &Profile,
    ) -> Duration {
        affordable_extension(settings, warm_up, profile) * u32::from(self.extends)
    }
}

/// The longest extension of the fault phase with which a run stays far below its bound of events.
pub fn affordable_extension(settings: &Settings, warm_up: Duration, profile: &Profile) -> Duration {
    let phases = settings.max_events / 16 / profile.events.max(1);
    let phase = settings.storm - warm_up;
    Duration::from_secs(phase.as_secs().saturating_mul(phases)).min(LONGEST_EXTENSION)
}
