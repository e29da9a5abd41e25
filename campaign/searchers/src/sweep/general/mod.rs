//! Each fault at each step. It assumes nothing about a system, and costs a large application hours.

mod absences;
mod convoys;
mod maintenance;
pub(super) mod operators;
mod order;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use stormglass_simulator::internal::execution::{Observed, RunSpec};
use stormglass_simulator::internal::steps::{Action, Actor, Listing, Step, StepFault, Way};

use self::maintenance::Maintenance;
use self::order::{Tactic, Turns, distance, in_order};
use super::faults::{Breaker, DOWN, fitting};
use super::lists::{Listed, sampled};
use super::procedures::{congestions, procedures};
use super::roles::Roles;
use super::script::{Script, crash_within};
use super::trial::Trial;
use super::waves::{Planned, Targets};
use crate::System;

/// Number of the timeouts that a late message exceeds, each in a run of its own. The longest ones count, since most of
/// the short ones are ticks.
const TIMEOUTS: usize = 2;

#[derive(Default)]
pub(super) struct General {
    /// The steps of each operator.
    pub(super) operators: Vec<(Trial, Listed)>,
    /// The keys of the steps without faults.
    known: BTreeSet<u64>,
    /// The new steps of recoveries, each with the first run that has shown it. A retry has the key of the broken step.
    recoveries: Vec<(Trial, Step)>,
    recovered: BTreeSet<u64>,
}

/// The faults of a step. A power failure before a message differs from a kill only for the peer, which a silence tests.
pub(super) fn faults_of(step: &Step) -> impl Iterator<Item = StepFault> {
    let is_message = matches!(step.action, Action::Sends(_));
    // The log of a kill is easier to read.
    let (harsh, others): (Vec<_>, Vec<_>) =
        fitting(step).partition(|it| it.way == Way::PowerFailure);
    others.into_iter().chain(harsh.into_iter().filter(move |_| !is_message))
}

/// The runs that break a step.
fn choices(breaker: &Breaker<'_>) -> Vec<(Tactic, (StepFault, Script))> {
    let (Breaker { step, awaiting, .. }, mut runs) = (breaker, Vec::new());
    let beside = |fault| {
        let notes = breaker.beside_notes(fault).into_iter().map(|run| (Tactic::BesideNote, run));
        notes.chain(breaker.beside_requests(fault).into_iter().map(|(other, run)| {
            (if Some(other) == *awaiting { Tactic::BesideCopy } else { Tactic::BesideOther }, run)
        }))
    };
    let with_repetition = |[once, again]: [Tactic; 2], fault| {
        let repeated = breaker.repeated(fault).map(|run| (again, run));
        [(once, (fault, Script::default()))].into_iter().chain(repeated)
    };
    for fault in faults_of(step) {
        match fault.way {
            Way::Error if step.action == Action::Calls => {
                runs.extend(with_repetition(
                    [Tactic::FailedCall, Tactic::RepeatedFailedCall],
                    fault,
                ));
            }
            Way::Error => {
                runs.extend(with_repetition([Tactic::Reset, Tactic::RepeatedReset], fault))
            }
            Way::Close(_) => runs.push((Tactic::Close, (fault, Script::default()))),
            Way::Victim => runs
                .extend(with_repetition([Tactic::FailedCall, Tactic::RepeatedFailedCall], fault)),
            Way::Delay(_) => {
                for lasts in breaker.beyond_timeouts(breaker.longest_delay()).take(TIMEOUTS) {
                    let tactics = [Tactic::Delay, Tactic::RepeatedDelay];
                    runs.extend(with_repetition(tactics, StepFault { lasts, ..fault }));
                }
                runs.extend(beside(fault));
                runs.extend(cancellations(breaker, fault));
            }
            Way::Hold(_) | Way::HoldBefore { .. } | Way::HoldAtCaller(_) => {
                runs.extend(beside(fault))
            }
            Way::Pause => {
                let lasts = breaker
                    .beyond_timeouts(breaker.room())
                    .next()
                    .filter(|_| step.actor == Actor::Server);
                runs.extend(lasts.map(|lasts| {
                    (Tactic::Pause, (StepFault { lasts, ..fault }, Script::default()))
                }));
            }
            Way::Silence => runs.push((Tactic::Silence, (fault, Script::default()))),
            Way::Stop if awaiting.is_none() => {}
            Way::Stop | Way::KillWorker | Way::Kill | Way::PowerFailure | Way::CrashAfter => {
                runs.push((Tactic::Restart, (fault, Script::default())));
            }
        }
    }
    runs.into_iter()
        .map(|(tactic, (fault, script))| (tactic, (breaker.with_length(fault), script)))
        .collect()
}

/// The runs in which callers give up while a message between two servers is late: the client alone, and a backlog of requests.
fn cancellations(breaker: &Breaker<'_>, delay: StepFault) -> Vec<(Tactic, (StepFault, Script))> {
    let Breaker { system, lists, step, awaiting } = breaker;
    let is_with_client = |it: &Step| {
        it.actor == Actor::Client
            && (it.id.node == step.id.node || Way::Delay(it.id.node) == delay.way)
    };
    let Some(own) = awaiting.filter(|it| !lists[*it as usize + 1].steps.iter().any(is_with_client))
    else {
        return Vec::new();
    };
    let of_client = breaker.beyond_patience();
    let of_any = of_client.or_else(|| breaker.beyond_timeouts(breaker.longest_delay()).next());
    let late = |lasts| StepFault { lasts, ..delay };
    let cancel = of_client.map(|lasts| (Tactic::Cancel, (late(lasts), Script::default())));
    let backlog =
        of_any.map(|lasts| (Tactic::Backlog, (late(lasts), Script::backlog(system, own, lasts))));
    cancel.into_iter().chain(backlog).collect()
}

/// The run in which a store loses its power during a slow sync. It shows answers that do not wait for the sync.
fn interrupted_sync(
    system: &System,
    own: &Listed,
    step: &Step,
) -> Option<(Tactic, (StepFault, Script))> {
    system.crash(step.id.node, step.at, DOWN)?;
    step.faults().find_map(|fault| {
        let Way::Hold(lasts) = fault.way else { return None };
        let crash = Some(crash_within(lasts, own.took().unwrap_or(lasts)));
        Some((
            Tactic::Durability,
            (StepFault { lasts, ..fault }, Script { crash, ..Script::default() }),
        ))
    })
}

/// True for a step that the idle system makes without the request, too.
fn is_housekeeping(system: &System, step: &Step, own: Option<&Listed>, idle: &Listed) -> bool {
    let is_late = system.is_late(step.at);
    let passes = |of: &Listed| {
        let is_like = |it: &&Step| it.id.key == step.id.key && system.is_late(it.at) == is_late;
        of.steps.iter().filter(is_like).count()
    };
    match own {
        None => is_late,
        Some(own) if own.awaits(step) => false,
        Some(own) if is_late => passes(own) <= passes(idle),
        Some(_) => passes(idle) > 0,
    }
}

impl General {
    /// The runs with one fault, in the order of their [tactics](Tactic), with or without the [procedures].
    pub(super) fn first_faults(
        &mut self,
        system: &System,
        lists: &[Listed],
        has_procedures: bool,
        targets: &mut Targets,
    ) -> Vec<Planned> {
        let thinned = |it: &Listed| Listed { steps: sampled(&it.steps, system), ..*it };
        let lists = Vec::from_iter(lists.iter().map(thinned));
        self.known.extend(lists.iter().flat_map(|it| &it.steps).map(|it| it.id.key));
        let [early, late] =
            if has_procedures { procedures(system, targets) } else { Default::default() };
        // The requests come before the idle system.
        let requests = (0..system.types()).map(Some).chain([None]);
        let roles = Roles::of(system, lists.iter().flat_map(|it| &it.steps));
        let is_store = roles.is_store;
        let (mut steps, turns) = (Vec::new(), &mut Turns::default());
        for request in requests {
            steps.extend(first_faults_of((system, is_store), &lists, request, turns, targets));
        }
        let convoys = lists.get(1).and_then(|it| convoys::runs(system, it, targets));
        let mut shapes = vec![convoys.unwrap_or_default(), congestions(system, targets)];
        if is_store {
            shapes.extend(absences::runs(system, &roles, targets));
            let maintenance = Maintenance::new(system, &lists, &self.operators);
            shapes.push(maintenance.series(targets));
            shapes.extend(
                [false, true].map(|has_blackout| maintenance.overlaps(has_blackout, targets)),
            );
        }
        let ranked = |runs: Vec<Planned>| (0..).map(|nth| (Tactic::Shape, nth)).zip(runs);
        steps.extend(shapes.into_iter().flat_map(ranked));
        for (trial, listed) in &self.operators {
            steps.extend(operators::runs(system, &lists, (trial, listed), turns, targets));
        }
        let steps = in_order(steps, system.workload.is_self_contained);
        early.into_iter().chain(steps).chain(late).collect()
    }

    /// Takes the steps that follow a first fault, and keeps the new ones.
    pub(super) fn observe(&mut self, Planned { trial, .. }: &Planned, observed: &mut Observed) {
        let Some(fault) = trial.faults.first() else { return };
        let is_retry = |step: &Step| fault.way == Way::Error && step.id.key == fault.step.key;
        observed.steps.retain(|step| {
            (!self.known.contains(&step.id.key) || is_retry(step))
                && self.recovered.insert(step.id.key)
        });
        self.recoveries.extend(observed.steps.iter().map(|step| (trial.clone(), step.clone())));
    }

    pub(super) fn second_faults(&mut self, system: &System, targets: &mut Targets) -> Vec<Planned> {
        let mut runs = Vec::new();
        for (first, step) in std::mem::take(&mut self.recoveries) {
            let target = targets.add(&step.name);
            for second in faults_of(&step).filter(|it| it.way == Way::Error || it.way.is_crash()) {
                let trial =
                    Trial { faults: [&first.faults[..], &[second]].concat(), ..first.clone() };
                runs.push(Planned { spec: trial.spec(system), trial, target: target.clone() });
            }
        }
        runs.sort_by_key(|it| it.spec.faults.last().is_some_and(|it| it.way.is_crash()));
        runs
    }
}

/// The runs that break the steps of one list, with their ranks.
fn first_faults_of(
    (system, is_store): (&System, bool),
    lists: &[Listed],
    request: Option<u32>,
    turns: &mut Turns,
    targets: &mut Targets,
) -> Vec<((Tactic, usize), Planned)> {
    let own = &lists[request.map_or(0, |it| it as usize + 1)];
    let (mut silenced, mut runs) = (BTreeSet::new(), Vec::new());
    for (nth, step) in own.steps.iter().enumerate() {
        if is_housekeeping(system, step, request.map(|_| own), &lists[0]) {
            continue;
        }
        let awaiting = request.filter(|_| own.awaits(step));
        let mut choices = choices(&Breaker { system, lists, step, awaiting });
        // The moment matters little for so long a fault.
        choices.retain(|(tactic, (fault, _))| {
            let receiver = if let Way::Delay(to) = fault.way { Some(to) } else { None };
            !matches!(tactic, Tactic::Silence | Tactic::Backlog)
                || silenced.insert((step.id.node, receiver))
        });
        choices.extend(interrupted_sync(system, own, step).filter(|_| is_store));
        let target = targets.add(&step.name);
        runs.extend(choices.into_iter().map(|(tactic, (fault, script))| {
            // A recovery has many steps, so only their first passes count. After a silence, a second fault could
            // double the back-off.
            let listing = (script == Script::default() && fault.way != Way::Silence)
                .then_some(Listing { first: 1, ..Listing::default() });
            let trial = Trial { request, faults: vec![fault], script, ..Trial::default() };
            let spec = RunSpec { listing, ..trial.spec(system) };
            let rank = match tactic {
                Tactic::Restart if is_store && step.action.is_on_file() => {
                    turns.next(Tactic::Durability, step)
                }
                Tactic::Durability | Tactic::Backlog => turns.next(tactic, step),
                _ => (tactic, distance(tactic, &own.steps, nth)),
            };
            (rank, Planned { trial, spec, target: target.clone() })
        }));
    }
    runs
}
