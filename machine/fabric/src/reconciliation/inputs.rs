use alloc::vec::Vec;

use super::reactor::NoQuorum;
use crate::member::MemberId;
use crate::placement::NodeFacts;
use crate::roles::{MeshShape, NodeRole};

/// The inputs of a policy: the live members, and the committed shape with the commands that earlier
/// policies have just planned.
#[derive(Clone, Copy, Debug)]
pub struct Inputs<'a> {
    /// The live members in order, as far as known.
    pub view: &'a [MemberId],
    /// The voters of the consensus.
    pub voters: &'a [MemberId],
    /// The properties of the live members that matter for placement.
    pub facts: &'a [NodeFacts],
    /// The shape.
    pub shape: &'a MeshShape,
}

impl Inputs<'_> {
    /// True if a member is alive, as far as known.
    pub(super) fn is_alive(&self, member: MemberId) -> bool {
        self.view.contains(&member)
    }

    /// True if a member is in quarantine.
    pub(crate) fn is_quarantined(&self, member: MemberId) -> bool {
        self.shape.has(member, NodeRole::Quarantined)
    }

    /// The live members outside quarantine, in order.
    pub(super) fn eligible(&self) -> Vec<MemberId> {
        let mut all = self.view.to_vec();
        all.retain(|member| !self.is_quarantined(*member));
        all.sort_unstable();
        all.dedup();
        all
    }

    /// The members with roles that are dead or in quarantine, in order.
    pub(crate) fn lost(&self) -> Vec<MemberId> {
        let eligible = self.eligible();
        let members = self.shape.assignments.keys().copied();
        members.filter(|member| !eligible.contains(member)).collect()
    }

    /// True if a majority of the voters is alive.
    pub(crate) fn has_quorum(&self) -> bool {
        NoQuorum::check(self.voters, self.view).is_ok()
    }
}
