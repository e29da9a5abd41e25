//! The parts that requests have in a failing run, as far as that run alone shows.

use std::time::Duration;

use stormglass_machine::Time;
use stormglass_simulator::Deviation;

use crate::dynamic::runs::Until;
use crate::dynamic::world::AnyWorld;
use crate::trace::entries::{Operation, Relation};

/// The part of a request in a failing run.
#[derive(Clone, Copy, Debug)]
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

impl dyn AnyWorld + '_ {
    /// The role of each deviation in the run of a plan. Only requests that have begun have one.
    #[doc(hidden)]
    pub fn roles(&self, seed: u64, plan: &[Deviation]) -> Vec<Option<Role>> {
        let trace = self.trace(seed, plan, Until::END, None).trace;
        let operations = &trace.operations;
        let position_of = |operation: &Operation| {
            plan.iter().position(|it| {
                matches!(*it, Deviation::Request { client, nth, .. } if (client, nth) == (operation.client, operation.nth))
            })
        };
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
            for named in
                operations.iter().filter(|it| it.begins == begins || it.ends == Some(entry))
            {
                // A repetition stands for the planned request before it.
                let is_own =
                    |it: &&Operation| it.client == named.client && it.begins <= named.begins;
                let position = operations.iter().rev().filter(is_own).find_map(position_of);
                if let Some(role) = position.and_then(|position| roles[position].as_mut()) {
                    role.is_named = true;
                }
            }
        }
        roles
    }
}
