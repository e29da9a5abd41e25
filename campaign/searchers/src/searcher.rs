//! The interface of a search.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use stormglass_simulator::internal::execution::{End, Observed, RunSpec};
use stormglass_simulator::internal::steps::{Repetition, StepFault, Way};

use crate::System;

/// Creates a searcher, unless it has nothing to do for a system.
pub type NewSearcher = fn(&System) -> Option<Box<dyn Searcher>>;

/// A search whose runs follow from the results of its earlier runs, and from nothing else.
///
/// So its state is never stored: a campaign that continues gives it the same results again.
pub trait Searcher: Send {
    /// The next wave of runs, the most promising first. The results of all earlier waves are in. An empty wave ends the search.
    fn propose(&mut self) -> Vec<Proposal>;

    /// Takes the result of the run at a position of the latest wave. The results come in that order, but a part of a campaign
    /// makes only some runs. A run `has_failed` if the campaign reports it, or has it in its baseline.
    ///
    /// The result is stored afterwards, so a searcher should remove the steps that it does not need.
    fn observe(&mut self, _position: usize, _observed: &mut Observed, _has_failed: bool) {}

    /// The part of the system that it knows so far.
    fn coverage(&self) -> Coverage {
        Coverage::default()
    }

    /// The [cost](Observed::cost) that its runs may have before the seeds get their share.
    fn head_start(&self) -> u64 {
        0
    }

    /// The cost of its runs, in percent of the cost of the seeds.
    fn share(&self) -> u64 {
        100
    }

    /// The limit of its runs in a campaign that allows so many swept runs.
    fn most_runs(&self, of_sweep: u64) -> u64 {
        of_sweep
    }
}

/// A run that a searcher wants.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Proposal {
    /// Its description.
    pub spec: RunSpec,
    /// The subject of its last fault. A run without one only explores, and each part of a campaign makes it.
    pub target: Option<Target>,
    /// The type of the request that it tests.
    pub request: Option<u32>,
    /// It follows from the result of a run with a target, so only the part that has made that run proposes it.
    pub is_follow_up: bool,
    /// The search is complete without it. It checks an assumption of the sweep, or goes beyond it.
    pub is_sample: bool,
}

impl Proposal {
    /// A run that each part proposes, and that the search needs.
    pub fn new(spec: RunSpec, target: Option<Target>) -> Proposal {
        Proposal { spec, target, request: None, is_follow_up: false, is_sample: false }
    }

    /// A run that each part proposes, and without which the search is complete.
    pub(crate) fn sample(spec: RunSpec, target: Option<Target>) -> Proposal {
        Proposal { is_sample: true, ..Proposal::new(spec, target) }
    }

    /// The pass of a reduced sweep to which it belongs.
    pub(crate) fn pass(&self) -> Option<Pass> {
        self.target.as_ref()?.pass
    }

    /// Its expected time, in tenths of a run without faults.
    pub fn weight(&self) -> u64 {
        let of_fault = |it: &StepFault| match it.repetition {
            Some(Repetition { times, .. }) => 3 * u64::from(times),
            None => RESTART * u64::from(it.way.is_crash() || it.way == Way::Stop),
        };
        match self.spec.end {
            End::Reaction => 2,
            _ if self.spec.schedule().is_some_and(|it| it.is_brief) => WHOLE / 2,
            _ => WHOLE + self.spec.faults.iter().map(of_fault).sum::<u64>(),
        }
    }
}

/// The [weight](Proposal::weight) of a whole run, and the further one of a restart.
pub(crate) const WHOLE: u64 = 10;
pub(crate) const RESTART: u64 = 15;

/// A step or a procedure that gets faults.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Target {
    /// Tells it from the other targets of its searcher.
    pub number: usize,
    /// Its name for people, such as `db receives COMMIT`.
    pub name: String,
    /// The place of its run in the table of a reduced sweep.
    pub cell: Option<Cell>,
    /// The pass of its run in such a sweep.
    #[serde(default)]
    pub pass: Option<Pass>,
}

/// A part of a reduced sweep. The passes follow each other in this order, so that a short campaign makes the best runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Pass {
    /// Each commit, write and outside call of the application fails. The last one of each step also loses its answer.
    Effects,
    /// Requests overlap, or a user leaves the course of a flow.
    Races,
    /// Kills, outages, other statements, and the work that the idle system has, too.
    Rest,
}

impl Pass {
    /// All of them, in their order.
    pub const ALL: [Pass; 3] = [Pass::Effects, Pass::Races, Pass::Rest];
}

/// The place of a run in the table of effects and faults.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Cell {
    /// The name of the type of request.
    pub flow: String,
    /// The number of the client's message, and its route or else its first words. Background work has none.
    pub message: Option<(u32, String)>,
    /// The broken work.
    pub row: Row,
    /// The fault.
    pub hazard: Hazard,
}

/// A part of the work for a message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Row {
    /// A commit, a write, an outside call or a change of a file.
    Effect {
        /// Only a first use has it, or has this fault there.
        is_of_first_use: bool,
        /// Its position in the list of steps.
        position: usize,
        /// Its first words and its tables.
        name: String,
    },
    /// The statements that make nothing durable.
    Statements,
    /// The message itself, and its answer.
    Answer,
}

/// A kind of fault, as an application sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Hazard {
    /// The work fails.
    Error,
    /// It is done, but its answer is lost.
    LostAnswer,
    /// The application is killed or stopped, or loses its power.
    Kill,
    /// The work is stalled beside another request.
    Race,
    /// Its server restarts, is silent, or answers late.
    Outage,
}

/// The part of a system that a searcher knows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coverage {
    /// Number of the types of requests.
    pub requests: u64,
    /// Number of the runs without faults that have not listed all their steps, for example since they have failed.
    pub unlisted: u64,
    /// The [weight](Proposal::weight) of the runs that it will probably propose later.
    pub weight_to_come: u64,
    /// Number of the kinds of steps that only seeds have reached.
    pub discovered: u64,
    /// Number of the steps at which samples hold a thread.
    pub held: u64,
    /// Number of the stress tests that have a result.
    #[serde(default)]
    pub stress_tests: u64,
    /// Number of the runs of the sweep of cancellations that have a result.
    #[serde(default)]
    pub with_cancellations: u64,
    /// The places at which threads can be switched.
    #[serde(default)]
    pub places: Places,
    /// The types of requests whose sweep is reduced.
    pub claims: Vec<Claim>,
    /// The places at which it has given up, as names of the counters of [gaps](stormglass_simulator::GapKind).
    #[serde(default)]
    pub gaps: BTreeSet<String>,
}

/// The places at which threads can be switched.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Places {
    /// Number of those that runs without preemptions have passed.
    pub passed: u64,
    /// Number of those that have had a run of their own.
    pub tried: u64,
    /// The same two numbers for the places that touch shared memory, and for lines.
    pub shared: [u64; 2],
}

/// The effects of a type of request, and the faults that they get.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// The position of the type.
    pub request: u32,
    /// Its name.
    pub name: String,
    /// Number of its commits in SQL databases.
    pub commits: u64,
    /// Number of its statements whose inner commits get no faults.
    #[serde(default)]
    pub unfaulted: u64,
    /// Number of its writes to other stores, such as Redis.
    pub writes: u64,
    /// Number of its calls to the outside world.
    pub calls: u64,
    /// Number of the files that it changes.
    pub files: u64,
    /// Number of its first steps that an earlier type has, too. Their effects and runs count only there.
    pub shared: u64,
    /// Number of the runs with a lost connection.
    pub resets: u64,
    /// Number of those with another error, as of a disk or a provider.
    pub errors: u64,
    /// Number of those with a crash of the application.
    pub crashes: u64,
    /// Number of those with a second request.
    pub races: u64,
    /// Most runs that may follow from the results of the latest wave.
    pub to_come: u64,
}
