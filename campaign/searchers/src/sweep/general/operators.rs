//! The runs that break the work of an operator on the disks, such as a compaction or a checkpoint.
//!
//! An interrupted operator often leaves files that only harm its next start. So it runs again after each crash or error.

use std::collections::BTreeSet;

use stormglass_simulator::internal::steps::{Actor, Step, Way};

use super::faults_of;
use super::order::{Tactic, Turns};
use crate::System;
use crate::sweep::faults::Breaker;
use crate::sweep::lists::Listed;
use crate::sweep::trial::{Sequel, Trial};
use crate::sweep::waves::{Planned, Targets};

/// One run without faults for each operator. Requests come first, so that it has data.
pub(in crate::sweep) fn trials(system: &System) -> impl Iterator<Item = Trial> {
    let all = 0..system.workload.operators.len() as u32;
    all.map(|it| Trial { operator: Some(it), ..Trial::of_all_types(system) })
}

/// The runs of one operator, with their ranks. The `lists` are those of the idle system and of the requests.
pub(super) fn runs(
    system: &System,
    lists: &[Listed],
    (plain, own): (&Trial, &Listed),
    targets: &mut Targets,
) -> Vec<((Tactic, usize), Planned)> {
    let usual = BTreeSet::from_iter(lists.iter().flat_map(|it| &it.steps).map(|it| it.id.key));
    // A server may begin the work after the command has ended.
    let is_own = |it: &&Step| own.awaits(it) || !usual.contains(&it.id.key);
    let is_local = |it: &&Step| it.actor == Actor::Server && it.action.passage().is_none();
    let (rerun, mut turns, mut runs) =
        (Sequel::Rerun(own.took().unwrap_or_default()), Turns::default(), Vec::new());
    for step in own.steps.iter().filter(is_own).filter(is_local) {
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
