//! The requests that a searcher has chosen for a run, without the types of the scenario.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{FaultSwitch, NodeId};

use crate::faults::RequestOf;
use crate::steps::Caller;
use crate::strategy::Strategy;
use crate::strategy::places::Harm;
use crate::strategy::times::{MILLISECOND, fit_outages};
use crate::{
    Asked, Clog, Crash, Cut, Deviation, Pause, Scenario, Settings, Signature, Tuned, World,
};

/// The workload and the surroundings of a run whose seed draws no faults by itself.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
pub struct Schedule {
    /// The requests of the fault phase, in place of those of the seed. The last requests and the final checks stay.
    pub asks: Option<Vec<Ask>>,
    /// The only [type](Example::kind) that the last requests have, if they need no others.
    pub last_kind: Option<u32>,
    /// The time by which the fault phase is longer.
    pub extension: Duration,
    /// A special date of the start.
    pub date: Option<Tuned>,
    /// The positions of the [families](Strategy::families) that occur at each of their calls.
    pub constant_families: Vec<u32>,
    /// The faults at fixed times.
    pub episodes: Vec<Episode>,
    /// The positions of the families that occur at random calls, each with its probability in a million.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub random_families: Vec<(u32, u32)>,
    /// The holds of threads, each with its node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub holds: Vec<(NodeId, Holds)>,
    /// Threads are also held in the extension. Otherwise all holds end within the usual fault phase.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub extends_holds: bool,
    /// Clients give up within most calls of one kind of request. The kinds count from 0, in the order of their first calls.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancelled_kind: Option<u32>,
    /// The last requests follow the faults at once, if they all have an [early form](crate::internal::LastRequests::early).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_brief: bool,
    /// Each setting of the scenario has its first value, and not the value that the seed draws.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_usual_settings: bool,
    /// The failures after which the run continues, beside the known failures of its campaign.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub known: Vec<Signature>,
}

/// The work for one message of a client, or else the background work of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Job {
    /// With the number of the earlier messages of the same request.
    Request(u32),
    /// Work that no client awaits.
    Background(NodeId),
}

/// The places at which a [`Schedule`] holds the threads of a node.
#[derive(Clone, Copy, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum Holds {
    /// Slow motion: the nth pass of a caller has the chance `1 / (n * one_in)`.
    AtRareCalls {
        /// One in so many callers has a hold at its first pass.
        one_in: u32,
        /// Only the calls that can open, change or sync files have holds.
        only_files: bool,
    },
    /// One thread is held, on the first of the nodes with this hold that passes its caller.
    AtCaller(PlannedHold),
    /// New threads and processes begin late.
    AtStarts {
        /// One in so many of them does.
        one_in: u32,
    },
    /// The disk stalls: each sync waits for the end of a time, while the other threads go on.
    AtSyncs {
        /// The beginning of that time.
        at: Duration,
        /// Its length.
        lasts: Duration,
    },
    /// No thread is held. The run lists the [places](super::Observed::places) at which one could be.
    Surveyed,
    /// Threads are preempted at one of these places.
    AtPlace(Preemptions),
    /// New threads get random priorities.
    ByPriorities,
}

/// A hold of a [`Schedule`] at one caller. The planned holds of a schedule have the order of their times, and do not overlap.
#[derive(Clone, Copy, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct PlannedHold {
    /// The place, and the way in which a thread reaches it.
    pub caller: Caller,
    /// The earliest time of the pass.
    pub from: Duration,
    /// The time from which no pass is held.
    pub until: Duration,
    /// The length of the hold.
    pub milliseconds: u32,
    /// The fault that then hits the node of the thread.
    pub fault: Option<FaultAfterHold>,
}

/// A fault that follows the beginning of a [`PlannedHold`].
#[derive(Clone, Copy, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct FaultAfterHold {
    /// Its kind.
    pub harm: Harm,
    /// The time from the beginning of the hold.
    pub delay: Duration,
    /// Its duration.
    pub lasts: Duration,
}

/// The preemptions of a [`Schedule`] at one place. Passes at which no other thread could act do not count.
#[derive(Clone, Copy, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct Preemptions {
    /// The key of the place.
    pub place: u64,
    /// The number of the only thread that is preempted.
    pub thread: Option<u32>,
    /// One in so many passes is preempted.
    pub one_in: u32,
    /// Most preemptions.
    pub times: u32,
    /// The length of a hold. Several holds have random lengths up to that. With 0, the threads give way.
    pub milliseconds: u32,
}

/// A fault of a [`Schedule`].
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum Episode {
    /// Links hold their packets.
    Clog(Clog),
    /// Links lose their packets.
    Cut(Cut),
    /// Nodes crash.
    Crash(Crash),
    /// A node stands still.
    Pause(Pause),
}

impl Episode {
    pub(crate) fn deviation(&self) -> Deviation {
        match self.clone() {
            Episode::Clog(it) => Deviation::Clog(it),
            Episode::Cut(it) => Deviation::Cut(it),
            Episode::Crash(it) => Deviation::Crash(it),
            Episode::Pause(it) => Deviation::Pause(it),
        }
    }

    fn of(deviation: Deviation) -> Option<Episode> {
        match deviation {
            Deviation::Clog(it) => Some(Episode::Clog(it)),
            Deviation::Cut(it) => Some(Episode::Cut(it)),
            Deviation::Crash(it) => Some(Episode::Crash(it)),
            Deviation::Pause(it) => Some(Episode::Pause(it)),
            _ => None,
        }
    }

    /// True if a scenario and its nodes allow this fault.
    pub fn is_allowed(&self, settings: &Settings, strategy: &Strategy) -> bool {
        let deviation = self.deviation();
        settings.faults.has_family_of(&deviation) && strategy.limits.allows(&deviation)
    }
}

/// A request of a [`Schedule`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Ask {
    /// A client sends an example.
    Request(Example),
    /// A client sends a random request of the type of an example. Each such request needs its own round, for its numbers.
    /// The client is one of the [senders](crate::strategy::Workload::senders).
    Fresh(Example),
    /// A client sends the [note](Variation::notes) with these positions about an example. Its [`Occasion`] decides the node.
    Varied(Example, [u32; 2]),
    /// A client sends a random transaction on the two keys of a round. The kind is its position in that round.
    Rival(Example),
    /// One of the [procedures](crate::strategy::Workload::procedures) begins at a time.
    Procedure(u32, Duration),
}

/// One of the [requests](crate::strategy::Workload::requests) of a workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Example {
    /// The position of its type.
    pub kind: u32,
    /// The requests of a round fit each other, and each round has new values.
    pub round: u32,
    /// The client that sends it.
    pub client: u32,
    /// Its time.
    pub at: Duration,
}

/// A way in which a request of several steps leaves its usual course, as when its user gives up.
#[derive(Clone, Debug, Hash)]
pub struct Variation {
    /// The [type](Example::kind) of the request.
    pub kind: u32,
    /// Its name for people.
    pub name: String,
    /// The runs that it needs.
    pub occasion: Occasion,
    /// The texts that tell a client what to do. Only the scenario understands them.
    pub notes: Vec<String>,
}

/// The runs of a [`Variation`]. A second client sends its last note just after the fault, if there is one.
///
/// Notes go to the node of the first client, except for [`EachStall`](Occasion::EachStall).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Occasion {
    /// The note replaces the request, in a run without faults.
    Alone,
    /// A write of this step is stalled.
    Stall(Stage),
    /// A statement of this step is stalled, even if it only reads.
    Wait(Stage),
    /// Each statement of this step is stalled in a run of its own, also a read or the beginning of a transaction.
    /// Outside calls count as statements. Of many statements, a sample with the first and the last one is stalled.
    EachStatement(Stage),
    /// The sweep stalls any step of the request for a race. The note goes to the second client's own node.
    EachStall,
    /// An effect fails in a [brief](Schedule::is_brief) run. The note ends the request after its current step.
    EachEffect,
    /// This step fails between two effects.
    Failure(Stage),
    /// A transaction is stalled between two equal writes.
    EqualWrites,
    /// The first note prepares the system. The second one follows after this time, and has its writes stalled.
    Prepared(Duration),
}

/// The place of a step among those of its request. Reads may be repeated, so only the other steps count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Stage {
    /// Number of the earlier steps that may write.
    pub writes: usize,
    /// It may write.
    pub is_write: bool,
}

impl Ask {
    /// Its time.
    pub fn at(&self) -> Duration {
        match *self {
            Ask::Request(it) | Ask::Fresh(it) | Ask::Rival(it) | Ask::Varied(it, _) => it.at,
            Ask::Procedure(_, at) => at,
        }
    }
}

impl Schedule {
    /// Shortens its episodes as a seed would, if the faults end at `end`. Returns the earliest end that they allow.
    pub fn fit_episodes(&mut self, strategy: &Strategy, end: Duration) -> Duration {
        let mut plan = Vec::from_iter(self.episodes.iter().map(Episode::deviation));
        let needed = fit_outages(&mut plan, strategy, end);
        self.episodes = plan.into_iter().filter_map(Episode::of).collect();
        needed
    }

    /// Changes the requests that the seed has drawn.
    pub(crate) fn apply<S: Scenario>(
        &self,
        scenario: &S,
        settings: &Settings,
        asked: &mut Vec<Asked<RequestOf<S>>>,
    ) {
        let workload = scenario.hooks().strategy().and_then(|it| it.workload.as_ref());
        let redundant = workload.map_or(0..0, |it| it.redundant_clients.clone());
        if self.asks.is_some() {
            asked.retain(|it| it.at > settings.storm && !redundant.contains(&it.client));
        }
        asked.iter_mut().filter(|it| it.at > settings.storm).for_each(|it| it.at += self.extension);
        let Some(last) = scenario.hooks().last_requests() else { return };
        if let Some(kind) = self.last_kind {
            asked.retain(|it| last.type_of(&it.request).is_none_or(|own| own == kind));
        }
        if self.is_brief {
            hasten(asked, settings.storm + self.extension, |request| last.early(request));
        }
        let request = |ask: &Ask, earlier: &[Asked<_>]| match *ask {
            Ask::Request(example) => last.example(example),
            Ask::Fresh(example) => last.fresh(example, earlier),
            Ask::Varied(example, [variation, note]) => {
                let Variation { occasion, notes, .. } =
                    workload?.variations.get(variation as usize)?;
                let asked = match occasion {
                    Occasion::EachStall => last.example(example)?,
                    _ => Asked {
                        client: example.client,
                        ..last.example(Example { client: 0, ..example })?
                    },
                };
                let request = last.vary(&asked.request, notes.get(note as usize)?)?;
                Some(Asked { request, ..asked })
            }
            Ask::Rival(example) => last.rival(example),
            Ask::Procedure(nth, at) => last.procedure(nth, at),
        };
        let first = asked.len();
        for ask in self.asks.iter().flatten() {
            asked.extend(request(ask, &asked[first..]));
        }
    }

    /// The families that occur, each with its probability in a million.
    pub(crate) fn odds(&self, strategy: &Strategy) -> impl Iterator<Item = (FaultSwitch, u32)> {
        let constant = self.constant_families.iter().map(|it| (*it, 1_000_000));
        let all = constant.chain(self.random_families.iter().copied());
        all.filter_map(|(nth, odds)| Some((strategy.families.get(nth as usize)?.0, odds)))
    }

    /// True if both have the same effect up to and including a time of the fault phase.
    pub(super) fn agrees_with(&self, other: &Schedule, until: Duration) -> bool {
        let so_far = |it: &Schedule| {
            let all = it.asks.as_ref()?.iter().copied();
            Some(Vec::from_iter(all.filter(|it| it.at() <= until)))
        };
        let mut episodes = self.episodes.iter().chain(&other.episodes);
        (&self.date, &self.constant_families, so_far(self))
            == (&other.date, &other.constant_families, so_far(other))
            && (&self.random_families, &self.holds) == (&other.random_families, &other.holds)
            && (self.cancelled_kind, self.extends_holds)
                == (other.cancelled_kind, other.extends_holds)
            && (self.has_usual_settings, &self.known) == (other.has_usual_settings, &other.known)
            && episodes.all(|it| it.deviation().at() > Some(until))
    }
}

/// Moves the requests that follow the `end` of the faults up to that end, unless one of them has no `early` form.
fn hasten<Q>(asked: &mut [Asked<Q>], end: Duration, early: impl Fn(&Q) -> Option<Q>) {
    let last = Vec::from_iter(asked.iter_mut().filter(|it| it.at > end));
    let forms: Option<Vec<Q>> = last.iter().map(|it| early(&it.request)).collect();
    let Some((forms, first)) = forms.zip(last.iter().map(|it| it.at).min()) else { return };
    for (asked, form) in last.into_iter().zip(forms) {
        (asked.at, asked.request) = (end + MILLISECOND + (asked.at - first), form);
    }
}

#[doc(hidden)]
impl<S: Scenario> World<'_, S> {
    /// The [types](Example::kind) of the requests in the fault phase of a list.
    pub fn types_of_requests(&self, list: &[Deviation]) -> Vec<u32> {
        let end = Deviation::end_of_faults(list, &self.settings);
        let type_of = |deviation: &Deviation| match deviation {
            Deviation::Request { at, request, .. } if *at <= end => {
                self.scenario.hooks().last_requests()?.type_of(&self.cluster.requests[request])
            }
            _ => None,
        };
        list.iter().filter_map(type_of).collect()
    }
}
