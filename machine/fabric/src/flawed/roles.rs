use alloc::vec::Vec;

use stormglass_raft::{CorruptSnapshot, StateMachine};

use crate::bug::Bug;
use crate::roles::{
    Command, Fence, Fenced, FencingToken, NodeRole, Outcome, Proposal, RoleMachine,
};

impl RoleMachine {
    pub(crate) fn flawed_propose(&mut self, token: FencingToken, proposal: &Proposal) -> Outcome {
        let before = self.shape.assignments.clone();
        let bugs = &[Bug::EmptyEntriesKept, Bug::KeepsOldGrant];
        let outcome = self.without(bugs, |machine| machine.propose(token, proposal));
        let Outcome::Applied(_) = outcome else { return outcome };
        let after = &mut self.shape.assignments;
        if self.planted.has(Bug::KeepsOldGrant) {
            for (member, assignment) in after {
                let former = before.get(member).into_iter().flat_map(|one| &one.grants);
                for (role, token) in former {
                    assignment.grants.entry(*role).and_modify(|grant| *grant = *token);
                }
            }
            return outcome;
        }
        // Only who is demoted loses the entry with the last role.
        let (promoted, demoted) = match &proposal.command {
            Command::Promote { node_id, .. } => (Some(*node_id), None),
            Command::Demote { node_id, roles_relinquished, .. } => {
                (None, (!roles_relinquished.is_empty()).then_some(*node_id))
            }
            _ => (None, None),
        };
        for member in before.into_keys().chain(promoted).filter(|one| Some(*one) != demoted) {
            after.entry(member).or_default();
        }
        outcome
    }

    pub(crate) fn flawed_snapshot(&self) -> Vec<u8> {
        // Members are no keys that JSON can write.
        if self.has(Bug::SnapshotLossy) && !self.shape.assignments.is_empty() {
            return Vec::new();
        }
        if self.has(Bug::InstalledSnapshotDropped) && self.installed().is_some() {
            return RoleMachine::default().snapshot();
        }
        let bugs = &[Bug::SnapshotLossy, Bug::InstalledSnapshotDropped];
        self.clone().without(bugs, |machine| machine.snapshot())
    }

    pub(crate) fn flawed_restore(&mut self, snapshot: &[u8]) -> Result<(), CorruptSnapshot> {
        let empty = RoleMachine::default().snapshot();
        let snapshot = if snapshot.is_empty() { &empty } else { snapshot };
        self.without(&[Bug::SnapshotLossy], |machine| machine.restore(snapshot))
    }
}

impl Fence {
    pub(crate) fn flawed_admit(
        &mut self,
        role: NodeRole,
        token: FencingToken,
    ) -> Result<(), Fenced> {
        self.greatest.insert(role, token);
        Ok(())
    }
}
