//! The runs that break the work of an operator on the disks, such as a compaction or a checkpoint.
//!
//! An interrupted operator often leaves files that only harm its next start. So after each crash or error, requests change the
//! data, and the operator runs again.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_simulator::internal::steps::{Actor, Step, Way};

use super::faults_of;
use super::order::{Tactic, Turns};
use crate::System;
use crate::sweep::faults::Breaker;
use crate::sweep::lists::{Listed, samples};
use crate::sweep::script::Script;
use crate::sweep::trial::Trial;
use crate::sweep::waves::{Planned, Targets};

/// Of the equal calls of an operator, so many fail. A checkpoint syncs many files whose names differ only in their numbers.
const FAILING_PASSES: u32 = 32;
/// A place that no request passes gets so many runs in each turn, since seeds seldom hit it.
const OWN_TURNS: usize = 2;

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
    turns: &mut Turns,
    targets: &mut Targets,
) -> Vec<((Tactic, usize), Planned)> {
    let rerun = |fault| plain.rerun(system, &fault, own.took().unwrap_or_default());
    let mut runs = Vec::new();
    let usual = BTreeSet::from_iter(lists.iter().flat_map(|it| &it.steps).map(|it| it.place));
    for step in work(system, lists, own) {
        let (target, breaker) =
            (targets.add(&step.name), Breaker { system, lists, step, awaiting: None });
        for fault in faults_of(step) {
            let ((tactic, turn), fault, script) = match fault.way {
                Way::Hold(_) | Way::HoldBefore { .. } if system.types() == 0 => continue,
                Way::Hold(_) | Way::HoldBefore { .. } => {
                    let script = Script::each_type(system, Duration::ZERO);
                    ((Tactic::BesideCopy, 0), breaker.held_for_round(fault), script)
                }
                Way::Error => (turns.next(Tactic::FailedOperator, step), fault, rerun(fault)),
                _ => (turns.next(Tactic::Durability, step), fault, rerun(fault)),
            };
            let rank = (tactic, if usual.contains(&step.place) { turn } else { turn / OWN_TURNS });
            let trial = Trial { faults: vec![fault], script, ..plain.clone() };
            runs.push((rank, Planned { spec: trial.spec(system), trial, target: target.clone() }));
        }
    }
    runs
}
