use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use stormglass_machine::flawed_by;

use super::table::{LocalState, Table, Transition};
use super::topology::Topology;
use crate::bug::Planted;
use crate::member::MemberId;

/// Derives the transitions that a topology requires. It changes no state itself.
#[derive(Clone, Copy, Debug)]
pub struct Reactor {
    /// The topology.
    pub topology: Topology,
    /// The planted bugs.
    pub planted: Planted,
}

/// A node's view of the others. Duplicates have no effect.
#[derive(Clone, Copy, Debug)]
pub struct Observation<'a> {
    /// The members that may get a role, best first.
    pub eligible: &'a [MemberId],
    /// The members that may not any more.
    pub failed: &'a [MemberId],
    /// The result of [`NoQuorum::check`] for the voters of the consensus.
    pub witness: Result<(), NoQuorum>,
}

/// The reaction to an observation.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Reaction {
    /// The required transitions, in order.
    pub transitions: Vec<Transition>,
    /// The reason why losses have no consequences, if they have none.
    pub withheld: Option<NoQuorum>,
}

/// Too few voters are in sight: this node may be the one that is cut off.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, thiserror::Error)]
#[error("{reachable} of {configured} voters are in sight")]
pub struct NoQuorum {
    /// Number of voters in sight.
    pub reachable: usize,
    /// Number of all voters.
    pub configured: usize,
}

impl NoQuorum {
    /// Checks that more than half of the voters are in sight. Without any voters there is no
    /// minority.
    ///
    /// # Errors
    ///
    /// The numbers, if there are too few.
    pub fn check(voters: &[MemberId], in_sight: &[MemberId]) -> Result<(), NoQuorum> {
        let mut voters: Vec<_> = voters.iter().collect();
        voters.sort_unstable();
        voters.dedup();
        let reachable = voters.iter().filter(|voter| in_sight.contains(voter)).count();
        let configured = voters.len();
        match configured == 0 || reachable > configured / 2 {
            true => Ok(()),
            false => Err(NoQuorum { reachable, configured }),
        }
    }
}

impl Reactor {
    /// The transitions that an observation requires.
    #[flawed_by(MinorityActs)]
    pub fn observe(&self, table: &Table, seen: Observation<'_>) -> Reaction {
        let (eligible, failed) = (each_once(seen.eligible), each_once(seen.failed));
        let mut after = table.clone();
        let mut transitions = self.admit(table, &eligible);
        after.apply(&transitions);
        let began = self.begin(&after, &eligible);
        after.apply(&began);
        transitions.extend(began);

        let is_known = |node: &&MemberId| after.state(**node).is_some_and(LocalState::is_eligible);
        let lost: Vec<_> = failed.iter().filter(is_known).copied().collect();
        if let (false, Err(withheld)) = (lost.is_empty(), seen.witness) {
            return Reaction { transitions, withheld: Some(withheld) };
        }
        // A table without voters has not begun, unlike one that is about to lose its last voter.
        let has_begun = after.voters().next().is_some();
        let reacted = self.topology.react_to_loss(&after, &lost);
        after.apply(&reacted);
        transitions.extend(reacted);
        // Masters can be missing or too many without any loss.
        if has_begun && seen.witness.is_ok() {
            self.complete(&after, &mut transitions);
        }
        Reaction { transitions, withheld: None }
    }

    /// Adds the transitions to the right number of masters. For an excess master that was just
    /// promoted, it removes the promotion instead.
    #[flawed_by(ReplacesOnlyLost)]
    fn complete(&self, table: &Table, transitions: &mut Vec<Transition>) {
        for transition in self.topology.complete(table) {
            let undoes = |one: &Transition| one.is_to_voter() && one.node() == transition.node();
            match transitions.iter().position(undoes) {
                Some(promotion) if !transition.is_to_voter() => {
                    transitions.remove(promotion);
                }
                _ => transitions.push(transition),
            }
        }
    }

    /// Admits eligible nodes that are new or were evicted.
    #[flawed_by(NeverReadmits)]
    fn admit(&self, table: &Table, eligible: &[MemberId]) -> Vec<Transition> {
        let is_out =
            |node: &&MemberId| table.state(**node).is_none_or(|state| state == LocalState::Failed);
        eligible.iter().filter(is_out).map(|node| Transition::Admit(*node)).collect()
    }

    /// Assigns all roles if there is no master.
    fn begin(&self, table: &Table, eligible: &[MemberId]) -> Vec<Transition> {
        if table.voters().next().is_some() {
            return Vec::new();
        }
        let assigned = self.topology.assign(eligible).unwrap_or_default();
        let changed = assigned.into_iter().filter_map(|(node, state)| match state {
            LocalState::Active(role) if table.state(node) != Some(state) => {
                Some(Transition::Promote(node, role))
            }
            _ => None,
        });
        changed.collect()
    }
}

impl Transition {
    /// True if it makes a node a voter.
    pub(crate) const fn is_to_voter(self) -> bool {
        self.leads_to().is_voting()
    }
}

fn each_once(nodes: &[MemberId]) -> Vec<MemberId> {
    let mut known = BTreeSet::new();
    nodes.iter().filter(|node| known.insert(**node)).copied().collect()
}
