//! The parts that requests have in a failing run, as far as that run alone shows.

use stormglass_simulator::Deviation;

use super::hits;
use crate::dynamic::runs::Until;
use crate::dynamic::world::AnyWorld;
use crate::trace::entries::Operation;

/// The part of a request in a failing run, from the least to the most suspect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// It has no known part.
    Bystander,
    /// It is in flight when a fault begins, or is the last one before.
    Struck,
    /// The violation names it, or occurs in a step for it.
    Violating,
}

impl dyn AnyWorld + '_ {
    /// The role of each deviation in the run of a plan. Only requests have one.
    #[doc(hidden)]
    pub fn roles(&self, seed: u64, plan: &[Deviation]) -> Vec<Role> {
        let trace = self.trace(seed, plan, Until::END, None).trace;
        let operations = &trace.operations;
        let position_of = |operation: &Operation| {
            plan.iter().position(|it| {
                matches!(*it, Deviation::Request { client, nth, .. } if (client, nth) == (operation.client, operation.nth))
            })
        };
        let mut roles = vec![Role::Bystander; plan.len()];
        let mut assign = |role, operation: &Operation| {
            // A repetition stands for the planned request before it.
            let mut own = operations
                .iter()
                .rev()
                .filter(|it| it.client == operation.client && it.begins <= operation.begins);
            own.find_map(position_of).into_iter().for_each(|position| roles[position] = role);
        };
        for fault in hits::faults(&trace) {
            let begun = || operations.iter().filter(|it| it.begins < fault);
            let in_flight = begun().filter(|it| it.ends.is_none_or(|ends| ends > fault));
            in_flight.chain(begun().next_back()).for_each(|it| assign(Role::Struck, it));
        }
        for &entry in trace.violation.iter().flat_map(|it| it.at.iter().chain(&it.contradicts)) {
            let begins = trace.get(entry).and_then(|it| it.owner).unwrap_or(entry);
            let named =
                operations.iter().filter(|it| it.begins == begins || it.ends == Some(entry));
            named.for_each(|it| assign(Role::Violating, it));
        }
        roles
    }
}
