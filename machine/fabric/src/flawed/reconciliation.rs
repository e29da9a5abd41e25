use alloc::borrow::Cow;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::mem;

use stormglass_machine::Time;

use crate::bug::Bug;
use crate::member::MemberId;
use crate::reconciliation::{
    Authority, Controller, Formation, Inputs, Observation, Reaction, Reactor, Replacement, Table,
    Transition,
};
use crate::roles::{Command, MeshShape, NodeRole, Reason};

impl Formation {
    pub(crate) fn flawed_transitions(&self, inputs: &Inputs<'_>) -> Vec<Transition> {
        if self.has(Bug::OneAtATime) {
            let mut transitions =
                { *self }.without(&[Bug::OneAtATime], |all| all.transitions(inputs));
            let mut is_first = true;
            transitions.retain(|one| !one.is_to_voter() || mem::take(&mut is_first));
            return transitions;
        }
        // It does not know whom it has given up, and does so again each time.
        let mut transitions = self.react(&Table::default(), inputs);
        if inputs.has_quorum() || self.has(Bug::MinorityActs) {
            transitions.extend(inputs.lost().into_iter().map(Transition::Evict));
        }
        transitions
    }

    pub(crate) fn flawed_promote(
        &self,
        node_id: MemberId,
        reason: Reason,
        _: &Inputs<'_>,
    ) -> Option<Command> {
        Some(Command::Promote { node_id, roles: BTreeSet::from(NodeRole::CONTROL_PLANE), reason })
    }

    pub(crate) fn flawed_demote(
        &self,
        node_id: MemberId,
        reason: Reason,
        inputs: &Inputs<'_>,
    ) -> Option<Command> {
        let roles_relinquished: BTreeSet<_> = inputs.shape.assignment(node_id)?.roles().collect();
        let is_any = !roles_relinquished.is_empty();
        is_any.then_some(Command::Demote { node_id, roles_relinquished, reason })
    }
}

impl Replacement {
    pub(crate) fn flawed_evaluate(&self, inputs: &Inputs<'_>) -> Vec<Command> {
        let roles = NodeRole::CONTROL_PLANE.into_iter();
        roles.flat_map(|role| self.evaluate_role(role, inputs)).collect()
    }

    pub(crate) fn flawed_evaluate_role(&self, role: NodeRole, inputs: &Inputs<'_>) -> Vec<Command> {
        let mut commands =
            { *self }.without(&[Bug::DemotesFirst], |policy| policy.evaluate_role(role, inputs));
        commands.sort_by_key(|command| match command {
            Command::Demote { reason: Reason::ScalingDown, .. } => 2,
            Command::Demote { .. } => 0,
            _ => 1,
        });
        commands
    }

    /// In the order of the view, and as often as they are there.
    pub(crate) fn flawed_candidates(
        &self,
        holders: &BTreeSet<MemberId>,
        inputs: &Inputs<'_>,
    ) -> Vec<MemberId> {
        let view = inputs.view.iter().copied();
        view.filter(|one| !holders.contains(one) && !inputs.is_quarantined(*one)).collect()
    }
}

impl Reactor {
    pub(crate) fn flawed_observe(&self, table: &Table, seen: Observation<'_>) -> Reaction {
        let seen = Observation { witness: Ok(()), ..seen };
        { *self }.without(&[Bug::MinorityActs], |reactor| reactor.observe(table, seen))
    }

    pub(crate) fn flawed_complete(&self, _: &Table, _: &mut Vec<Transition>) {}

    pub(crate) fn flawed_admit(&self, table: &Table, eligible: &[MemberId]) -> Vec<Transition> {
        let unknown = eligible.iter().filter(|node| table.state(**node).is_none());
        unknown.map(|node| Transition::Admit(*node)).collect()
    }
}

impl Controller {
    pub(crate) fn flawed_is_waiting(&self, _: Time) -> bool {
        self.batch.is_some()
    }

    pub(crate) fn flawed_may_act(&self, authority: Authority) -> bool {
        authority.leads
    }

    pub(crate) fn flawed_plan(&mut self, now: Time, inputs: &Inputs<'_>) -> Vec<Command> {
        let view = inputs.view.iter().copied();
        let view: Vec<_> = view.filter(|member| !self.evicted.contains(member)).collect();
        let inputs = Inputs { view: &view, ..*inputs };
        let commands = self.without(&[Bug::NeverReadmits], |all| all.plan(now, &inputs));
        self.evicted.extend(commands.iter().filter_map(|command| match command {
            Command::Demote { node_id, reason: Reason::ReplacingFailed, .. } => Some(*node_id),
            _ => None,
        }));
        commands
    }

    pub(crate) fn flawed_promote_first(&self, _: &mut [Command]) {}

    pub(crate) fn flawed_add_due(
        &self,
        found: Vec<Command>,
        _: &mut Cow<'_, MeshShape>,
        commands: &mut Vec<Command>,
    ) {
        commands.extend(self.due(found));
    }
}
