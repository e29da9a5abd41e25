//! The facts of a failing run that guide its shrinking, as far as that run alone shows them.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::Time;
use stormglass_simulator::internal::Anchors;
use stormglass_simulator::{Deviation, Replayed};

use super::programs::symptom::Symptom;
use crate::dynamic::runs::Traced;
use crate::dynamic::world::AnyWorld;
use crate::trace::entries::{Operation, Relation, Trace};

/// The facts of the run of a plan, by the positions of its deviations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Clues {
    /// The end of the run, and the deviations that have taken effect.
    pub replayed: Replayed,
    /// The steps of its counted faults.
    pub anchors: Anchors,
    /// Only requests that have begun have a role.
    pub roles: Vec<Option<Role>>,
    /// The output that a smaller run must keep.
    pub symptom: Symptom,
}

/// The part of a request in a failing run.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Role {
    /// The time at which its client sends it. A busy client does that later than planned.
    pub begins: Duration,
    /// The time at which its client stops waiting.
    pub ends: Duration,
    /// It has ended with an error or a timeout, or not at all.
    pub has_failed: bool,
    /// The violation names it, or occurs in a step for it.
    pub is_named: bool,
}

impl Clues {
    /// Runs a plan. Also returns its trace.
    pub(crate) fn with_trace(
        world: &dyn AnyWorld,
        seed: u64,
        plan: &[Deviation],
    ) -> (Clues, Traced) {
        let (traced, anchors) = Traced::with_anchors(world.runs(), seed, plan);
        let (replayed, roles) = (traced.replayed.clone(), roles(&traced.trace, plan));
        let end_of_faults = Deviation::end_of_faults(plan, &world.scenario().settings());
        let symptom = Symptom::of(&traced.trace, end_of_faults);
        (Clues { replayed, anchors, roles, symptom }, traced)
    }

    /// Runs a plan.
    pub fn of(world: &dyn AnyWorld, seed: u64, plan: &[Deviation]) -> Clues {
        Clues::with_trace(world, seed, plan).0
    }
}

fn roles(trace: &Trace, plan: &[Deviation]) -> Vec<Option<Role>> {
    let operations = &trace.operations;
    let mut positions = BTreeMap::new();
    for (position, deviation) in plan.iter().enumerate() {
        if let Deviation::Request { client, nth, .. } = *deviation {
            positions.entry((client, nth)).or_insert(position);
        }
    }
    let position_of =
        |operation: &Operation| positions.get(&(operation.client, operation.nth)).copied();
    let mut roles = vec![None; plan.len()];
    for operation in operations {
        let Some((position, first)) = position_of(operation).zip(trace.get(operation.begins))
        else {
            continue;
        };
        let last = operation.ends.and_then(|number| trace.get(number));
        roles[position].get_or_insert(Role {
            begins: first.time.since(Time::ZERO),
            ends: last.map_or(trace.end, |it| it.time).since(Time::ZERO),
            has_failed: last
                .and_then(|it| it.cause)
                .is_none_or(|it| it.relation != Relation::Answered),
            is_named: false,
        });
    }
    for &entry in trace.violation.iter().flat_map(|it| it.at.iter().chain(&it.contradicts)) {
        let begins = trace.get(entry).and_then(|it| it.owner).unwrap_or(entry);
        for named in operations.iter().filter(|it| it.begins == begins || it.ends == Some(entry)) {
            // A repetition stands for the planned request before it.
            let is_own = |it: &&Operation| it.client == named.client && it.begins <= named.begins;
            let position = operations.iter().rev().filter(is_own).find_map(position_of);
            if let Some(role) = position.and_then(|position| roles[position].as_mut()) {
                role.is_named = true;
            }
        }
    }
    roles
}
