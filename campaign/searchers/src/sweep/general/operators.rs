//! The runs that break the work of an operator on the disks, such as a compaction or a checkpoint.
//!
//! An interrupted operator often leaves files that only harm its next start. So it runs again after each crash or error.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_simulator::internal::execution::Schedule;
use stormglass_simulator::internal::steps::{Actor, Step, Way};
use stormglass_simulator::internal::strategy::whole_millis;

use super::faults_of;
use super::order::{Tactic, Turns};
use crate::System;
use crate::sweep::faults::{Breaker, DOWN};
use crate::sweep::lists::{Listed, samples};
use crate::sweep::procedures::followed_by;
use crate::sweep::trial::{Sequel, Trial};
use crate::sweep::waves::{Planned, Targets};

/// Of the equal calls of an operator, so many fail. A checkpoint syncs many files whose names differ only in their numbers.
const FAILING_PASSES: u32 = 32;

/// One run without faults for each operator. Requests come first, so that it has data.
pub(in crate::sweep) fn trials(system: &System) -> impl Iterator<Item = Trial> {
    let all = 0..system.workload.operators.len() as u32;
    all.map(|it| Trial { operator: Some(it), ..Trial::of_all_types(system) })
}

/// The steps of an operator that get faults.
fn work<'l>(system: &System, lists: &[Listed], own: &'l Listed) -> Vec<&'l Step> {
    let usual = BTreeSet::from_iter(lists.iter().flat_map(|it| &it.steps).map(|it| it.id.key));
    let mut passes = BTreeMap::<u64, u32>::new();
    let counts = |&(step, is_sample): &(&Step, bool)| {
        let earlier = *passes.entry(step.id.key).and_modify(|it| *it += 1).or_default();
        let is_local = step.actor == Actor::Server && step.action.passage().is_none();
        // A server may begin the work after the command has ended.
        let is_own = own.awaits(step) || !usual.contains(&step.id.key);
        is_local
            && is_own
            && (is_sample || step.ways.contains(&Way::Error) && earlier < FAILING_PASSES)
    };
    own.steps.iter().zip(samples(&own.steps, system)).filter(counts).map(|it| it.0).collect()
}

/// The runs of one operator, with their ranks. The `lists` are those of the idle system and of the requests.
pub(super) fn runs(
    system: &System,
    lists: &[Listed],
    (plain, own): (&Trial, &Listed),
    targets: &mut Targets,
) -> Vec<((Tactic, usize), Planned)> {
    let (rerun, mut turns, mut runs) =
        (Sequel::Rerun(own.took().unwrap_or_default()), Turns::default(), Vec::new());
    for step in work(system, lists, own) {
        let (target, breaker) =
            (targets.add(&step.name), Breaker { system, lists, step, awaiting: None });
        for fault in faults_of(step) {
            let (rank, fault, sequel) = match fault.way {
                Way::Hold(_) | Way::HoldBefore { .. } if system.types() == 0 => continue,
                Way::Hold(_) | Way::HoldBefore { .. } => {
                    ((Tactic::BesideCopy, 0), breaker.held_for_round(fault), Sequel::Round)
                }
                _ => (turns.next(step), fault, rerun),
            };
            let trial = Trial { faults: vec![fault], sequel, ..plain.clone() };
            runs.push((rank, Planned { spec: trial.spec(system), trial, target: target.clone() }));
        }
    }
    runs
}

/// For each operator, a run in which it and then the others work in turn. The nodes that have written then lose their power.
///
/// One operator often discards the log that covers the unsynced work of another.
pub(super) fn series(
    system: &System,
    lists: &[(Trial, Listed)],
    targets: &mut Targets,
) -> Vec<Planned> {
    let listed = |nth| Some((nth, &lists.iter().find(|it| it.0.operator == Some(nth))?.1));
    let all = Vec::from_iter(system.plain_operators().filter_map(listed));
    let steps = all.iter().flat_map(|it| &it.1.steps);
    let writes = steps.filter(|it| it.actor == Actor::Server && it.action.is_on_file());
    let writers = BTreeSet::from_iter(writes.map(|it| it.id.node));
    let target = targets.add("the power fails after all operators");
    let planned = |first| {
        let (mut starts, mut at) = (Vec::new(), system.after_requests());
        for (operator, listed) in all.iter().cycle().skip(first).take(all.len()) {
            starts.push(system.start_of(*operator, at));
            at += whole_millis(listed.took()?) + DOWN;
        }
        let episodes = Vec::from_iter(writers.iter().filter_map(|it| system.crash(*it, at, DOWN)));
        (!episodes.is_empty() && at < system.latest()).then_some(())?;
        let plain = followed_by(system, &Trial::of_all_types(system), starts);
        let extension = plain.extension.max(system.extension_until(at + DOWN));
        let schedule = system.with_lossy_episodes(Schedule { extension, ..plain }, episodes);
        Some(Planned::of_schedule(schedule, target.clone()))
    };
    (0..all.len()).filter_map(planned).collect()
}
