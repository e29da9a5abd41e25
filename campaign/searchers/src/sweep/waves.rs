//! The waves of a sweep. Each needs the results of those before it.

use stormglass_simulator::internal::execution::{Observed, RunSpec, Schedule};

use super::general::{General, operators};
use super::lists::Listed;
use super::reduced::{Reduction, drop_needless};
use super::trial::{Trial, spec_of};
use crate::{Coverage, Depth, Pass, Proposal, Searcher, System, Target};

/// The cost of about fifteen seconds, in which the sweep finds most bugs of clients.
const HEAD_START: u64 = 300_000;
/// The same for flows. One of their seeds costs as much as twenty swept runs, and its failure takes minutes to shrink.
const HEAD_START_OF_FLOWS: u64 = 100 * HEAD_START;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Wave {
    /// One run without faults for the idle system, and one for each type of request. They list the steps.
    Lists,
    /// The same for a later use of each type, if the sweep is reduced. Otherwise for each operator.
    LaterLists,
    /// The faults at its effects, and the probes at all other statements.
    Effects,
    /// The kills, and the whole runs for new reactions.
    FollowUps,
    /// Each fault at each step. After a reduced sweep, these are samples.
    Steps,
    /// A second error or crash at each new step of a recovery, and at the retry of a step that has failed.
    Recoveries,
}

/// The waves in their order.
const WAVES: [Wave; 6] =
    [Wave::Lists, Wave::LaterLists, Wave::Effects, Wave::FollowUps, Wave::Steps, Wave::Recoveries];

/// A run of the sweep.
#[derive(Clone)]
pub(super) struct Planned {
    pub(super) trial: Trial,
    pub(super) spec: RunSpec,
    pub(super) target: Option<Target>,
}

impl Planned {
    pub(super) fn in_pass(mut self, pass: Pass) -> Planned {
        self.target.iter_mut().for_each(|target| target.pass = Some(pass));
        self
    }

    /// A run whose faults hit no single step.
    pub(super) fn of_schedule(schedule: Schedule, target: Option<Target>) -> Planned {
        Planned { trial: Trial::default(), spec: spec_of(schedule), target }
    }
}

/// Numbers the targets of a sweep.
#[derive(Default)]
pub(super) struct Targets(usize);

impl Targets {
    pub(super) fn add(&mut self, name: &str) -> Option<Target> {
        self.0 += 1;
        Some(Target { number: self.0, name: name.to_owned(), cell: None, pass: None })
    }
}

/// The knowledge from the runs that a sweep has made.
struct Sweep {
    system: System,
    /// The latest wave, with its runs.
    wave: Option<Wave>,
    runs: Vec<Planned>,
    /// The steps of the idle system, and then those of the first use of each type of request.
    lists: Vec<Listed>,
    reduction: Option<Reduction>,
    general: General,
    targets: Targets,
}

pub(crate) fn searcher(system: &System) -> Option<Box<dyn Searcher>> {
    system.strategy.learns.then_some(())?;
    let (wave, runs, reduction, general, targets) = Default::default();
    let (system, lists) = (system.clone(), vec![Listed::default(); system.types() as usize + 1]);
    Some(Box::new(Sweep { system, wave, runs, lists, reduction, general, targets }))
}

impl Sweep {
    /// Number of the operators whose runs without faults have not listed all their steps.
    fn unlisted_operators(&self) -> u64 {
        let workload = &self.system.workload;
        let are_due =
            self.wave > Some(Wave::LaterLists) && self.reduction.is_none() && !workload.is_drawn;
        let listed = self.general.operators.iter().filter(|it| it.1.is_whole).count();
        if are_due { (workload.operators.len() - listed) as u64 } else { 0 }
    }

    fn plan(&mut self, wave: Wave) -> Vec<Planned> {
        let Sweep { system, lists, reduction, general, targets, .. } = self;
        let listing = |trial: Trial| Planned { spec: trial.listing(system), trial, target: None };
        if wave == Wave::LaterLists && system.depth != Depth::Unreduced {
            *reduction = Reduction::of(system, lists);
        }
        match (wave, reduction) {
            (Wave::Lists, _) => {
                let requests = [None].into_iter().chain((0..system.types()).map(Some));
                requests
                    .map(|request| listing(Trial { request, is_alone: true, ..Trial::default() }))
                    .collect()
            }
            (Wave::LaterLists, Some(_)) => {
                Reduction::later_uses(system, lists).into_iter().map(listing).collect()
            }
            (Wave::Effects, Some(it)) => it.plan(system, lists, targets),
            (Wave::FollowUps, Some(it)) => it.take_follow_ups(),
            (Wave::LaterLists, None) => operators::trials(system).map(listing).collect(),
            (Wave::Effects | Wave::FollowUps, None) => Vec::new(),
            (_, Some(_)) if system.depth == Depth::Reduced => Vec::new(),
            (Wave::Steps, it) => general.first_faults(system, lists, it.is_none(), targets),
            (Wave::Recoveries, _) => general.second_faults(system, targets),
        }
    }
}

impl Searcher for Sweep {
    fn propose(&mut self) -> Vec<Proposal> {
        self.runs.clear();
        while self.runs.is_empty()
            && let Some(wave) = WAVES.into_iter().find(|it| Some(*it) > self.wave)
        {
            (self.wave, self.runs) = (Some(wave), self.plan(wave));
        }
        let proposal = |Planned { trial, spec, target }: &Planned| Proposal {
            request: trial.request,
            is_follow_up: matches!(self.wave, Some(Wave::FollowUps | Wave::Recoveries)),
            is_sample: self.reduction.is_some() && self.wave >= Some(Wave::Steps),
            ..Proposal::new(spec.clone(), target.clone())
        };
        self.runs.iter().map(proposal).collect()
    }

    fn observe(&mut self, position: usize, observed: &mut Observed, has_failed: bool) {
        let (run @ Planned { trial, spec, .. }, system) = (&self.runs[position], &self.system);
        match (self.wave, &mut self.reduction) {
            (Some(Wave::Effects), Some(it)) => it.observe(position, observed, has_failed),
            _ if has_failed => observed.steps.clear(),
            (Some(Wave::Lists | Wave::LaterLists), reduction) => {
                observed
                    .steps
                    .retain(|it| trial.operator.is_none() || it.at >= system.after_requests());
                drop_needless(&mut observed.steps, system);
                let listed = Listed::of(system, (trial, spec), observed);
                match reduction.as_mut().zip(trial.request) {
                    Some((it, request)) => it.add_later_use(request, (trial.clone(), listed)),
                    None if trial.operator.is_some() => {
                        self.general.operators.push((trial.clone(), listed))
                    }
                    None => self.lists[position] = listed,
                }
                return;
            }
            _ => self.general.observe(run, observed),
        }
        observed.requests.clear();
    }

    fn coverage(&self) -> Coverage {
        let unlisted =
            self.lists.iter().filter(|it| !it.is_whole).count() as u64 + self.unlisted_operators();
        let of_reduction = self.reduction.as_ref().map(Reduction::coverage).unwrap_or_default();
        Coverage { requests: self.system.types().into(), unlisted, ..of_reduction }
    }

    fn head_start(&self) -> u64 {
        match self.system.workload.is_self_contained {
            true if self.wave < Some(Wave::Steps) => u64::MAX,
            true => HEAD_START_OF_FLOWS,
            false => HEAD_START,
        }
    }
}
