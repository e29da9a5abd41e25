use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use stormglass_machine::flawed_by;

use super::inputs::Inputs;
use crate::bug::Planted;
use crate::member::MemberId;
use crate::roles::{Command, NodeRole, Reason};

/// The required number of holders of each role.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Target {
    /// Of the API server.
    pub api_servers: usize,
    /// Of etcd, that is, voters.
    pub etcd_replicas: usize,
    /// Of the scheduler.
    pub schedulers: usize,
    /// Of the controller manager.
    pub controller_managers: usize,
}

impl Target {
    /// One holder of each role, for a home cluster.
    pub const HOMELAB: Target = Target::uniform(1);

    /// The same number for each role.
    pub const fn uniform(holders: usize) -> Target {
        Target {
            api_servers: holders,
            etcd_replicas: holders,
            schedulers: holders,
            controller_managers: holders,
        }
    }

    /// The required number of holders of a role; `None` for roles that policies do not assign.
    pub const fn of(&self, role: NodeRole) -> Option<usize> {
        match role {
            NodeRole::ApiServer => Some(self.api_servers),
            NodeRole::Etcd => Some(self.etcd_replicas),
            NodeRole::Scheduler => Some(self.schedulers),
            NodeRole::ControllerManager => Some(self.controller_managers),
            NodeRole::Worker | NodeRole::Quarantined | NodeRole::Observer => None,
        }
    }
}

/// The policy that moves the roles of failed members to live ones.
#[derive(Clone, Copy, Debug)]
pub struct Replacement {
    /// The required number of holders.
    pub target: Target,
    /// The planted bugs.
    pub planted: Planted,
}

impl Replacement {
    /// The required commands in order; none without a majority in sight.
    ///
    /// For each role, promotions come before the demotions of failed holders, so that the role
    /// always has a holder.
    #[flawed_by(MinorityActs)]
    pub fn evaluate(&self, inputs: &Inputs<'_>) -> Vec<Command> {
        if !inputs.has_quorum() {
            return Vec::new();
        }
        let roles = NodeRole::CONTROL_PLANE.into_iter();
        roles.flat_map(|role| self.evaluate_role(role, inputs)).collect()
    }

    #[flawed_by(DemotesFirst)]
    pub(crate) fn evaluate_role(&self, role: NodeRole, inputs: &Inputs<'_>) -> Vec<Command> {
        let Some(target) = self.target.of(role) else { return Vec::new() };
        let holders = inputs.shape.holders(role);
        let is_able =
            |member: &MemberId| inputs.is_alive(*member) && !inputs.is_quarantined(*member);
        if holders.len() == target && holders.iter().all(is_able) {
            return Vec::new();
        }
        let (able, unable): (Vec<_>, Vec<_>) = holders.iter().copied().partition(is_able);
        let candidates = self.candidates(&holders, inputs);
        let promoted = candidates.into_iter().take(target.saturating_sub(able.len()));
        let promotions = promoted.map(|node_id| Command::Promote {
            node_id,
            roles: BTreeSet::from([role]),
            reason: Reason::ReplacingFailed,
        });
        let demote = |node_id: MemberId, reason| Command::Demote {
            node_id,
            roles_relinquished: BTreeSet::from([role]),
            reason,
        };
        let relieved = unable.into_iter().map(|member| match inputs.is_alive(member) {
            true => demote(member, Reason::HealthDegraded),
            false => demote(member, Reason::ReplacingFailed),
        });
        let excess = able.iter().skip(target).map(|member| demote(*member, Reason::ScalingDown));
        promotions.chain(relieved).chain(excess).collect()
    }

    /// The members that can take over a role, in order.
    #[flawed_by(DuplicateInView, OrderOfView)]
    fn candidates(&self, holders: &BTreeSet<MemberId>, inputs: &Inputs<'_>) -> Vec<MemberId> {
        let mut eligible = inputs.eligible();
        eligible.retain(|member| !holders.contains(member));
        eligible
    }
}
