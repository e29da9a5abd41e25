use alloc::borrow::Cow;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use stormglass_machine::flawed_by;

use super::inputs::Inputs;
use super::reactor::{NoQuorum, Observation, Reactor};
use super::table::{LocalState, Table, TopologyRole, Transition};
use super::topology::Topology;
use crate::bug::Planted;
use crate::member::MemberId;
use crate::roles::{Assignment, Command, NodeRole, Reason};

/// The policy that keeps a topology: each master votes and has the whole control plane.
///
/// The masters are the holders of [`NodeRole::Etcd`]. If an operator grants or takes away a part of
/// the control plane, masters get the roles that they lack, and other members lose theirs.
///
/// It is stateless: its table is derived from the committed shape each time.
#[derive(Clone, Copy, Debug)]
pub struct Formation {
    /// The topology.
    pub topology: Topology,
    /// The planted bugs.
    pub planted: Planted,
}

impl Formation {
    /// The required commands: promotions first, then demotions.
    pub fn evaluate(&self, inputs: &Inputs<'_>) -> Vec<Command> {
        let mut commands = self.change_masters(inputs);
        if !inputs.has_quorum() {
            return commands;
        }
        let mut shape = Cow::Borrowed(inputs.shape);
        commands.iter().for_each(|command| shape.to_mut().foresee(command));
        let (after, eligible) = (Inputs { shape: &shape, ..*inputs }, inputs.eligible());
        if eligible.is_empty() || eligible.iter().any(|member| shape.has(*member, NodeRole::Etcd)) {
            commands.extend(self.align_roles(&after, &eligible));
            commands.sort_by_key(|command| command.promoted().is_none());
        } else {
            // The topology has not begun, so no master could take over the roles of a lost member.
            commands.clear();
        }
        commands
    }

    /// The commands that give the whole control plane to each master, and no part of it to any other
    /// member.
    fn align_roles(&self, inputs: &Inputs<'_>, eligible: &[MemberId]) -> Vec<Command> {
        let align = |(member, assignment): (&MemberId, &Assignment)| {
            let is_whole = NodeRole::CONTROL_PLANE.into_iter().all(|role| assignment.has(role));
            let has_part = NodeRole::CONTROL_PLANE.into_iter().any(|role| assignment.has(role));
            match assignment.has(NodeRole::Etcd) {
                true if !is_whole && eligible.contains(member) => {
                    self.promote(*member, Reason::Rebalance, inputs)
                }
                false if has_part => self.demote(*member, Reason::Rebalance, inputs),
                _ => None,
            }
        };
        inputs.shape.assignments.iter().filter_map(align).collect()
    }

    /// The commands that lead to the right masters: promotions first, then demotions.
    pub(super) fn change_masters(&self, inputs: &Inputs<'_>) -> Vec<Command> {
        let transitions = self.transitions(inputs).into_iter();
        let (first, then): (Vec<_>, Vec<_>) =
            transitions.partition(|transition| transition.is_to_voter());
        let all = first.into_iter().chain(then);
        all.filter_map(|transition| self.command(transition, inputs)).collect()
    }

    #[flawed_by(FormationForgets, OneAtATime)]
    pub(crate) fn transitions(&self, inputs: &Inputs<'_>) -> Vec<Transition> {
        self.react(&Formation::table(inputs), inputs)
    }

    pub(crate) fn react(&self, table: &Table, inputs: &Inputs<'_>) -> Vec<Transition> {
        let (eligible, failed) = (inputs.eligible(), inputs.lost());
        let witness = NoQuorum::check(inputs.voters, inputs.view);
        let seen = Observation { eligible: &eligible, failed: &failed, witness };
        let reactor = Reactor { topology: self.topology, planted: self.planted };
        reactor.observe(table, seen).transitions
    }

    /// The topology's view of the shape.
    fn table(inputs: &Inputs<'_>) -> Table {
        let mut table = Table::default();
        for (member, assignment) in &inputs.shape.assignments {
            let state = if assignment.has(NodeRole::Etcd) {
                LocalState::Active(TopologyRole::Master)
            } else if inputs.is_quarantined(*member) {
                LocalState::Failed
            } else if assignment.has(NodeRole::Worker) {
                LocalState::Active(TopologyRole::Worker)
            } else {
                LocalState::Standby
            };
            table.set(*member, state);
        }
        table
    }

    fn command(&self, transition: Transition, inputs: &Inputs<'_>) -> Option<Command> {
        let node_id = transition.node();
        match transition {
            Transition::Admit(_) => None,
            Transition::Promote(_, role) if !role.is_voting() => None,
            Transition::Promote(..) => self.promote(node_id, Reason::ReplacingFailed, inputs),
            Transition::Reassign(_, role) if role.is_voting() => {
                self.promote(node_id, Reason::Rebalance, inputs)
            }
            Transition::Reassign(..) => self.demote(node_id, Reason::Rebalance, inputs),
            Transition::Demote(_) => self.demote(node_id, Reason::Operator, inputs),
            Transition::Evict(_) => self.demote(node_id, Reason::ReplacingFailed, inputs),
        }
    }

    #[flawed_by(FormationForgets)]
    fn promote(&self, node_id: MemberId, reason: Reason, inputs: &Inputs<'_>) -> Option<Command> {
        let mut roles = BTreeSet::from(NodeRole::CONTROL_PLANE);
        roles.retain(|role| !inputs.shape.has(node_id, *role));
        (!roles.is_empty()).then_some(Command::Promote { node_id, roles, reason })
    }

    /// Removes the control plane roles only. An operator alone ends a quarantine, and a worker
    /// resumes its work when it is back.
    #[flawed_by(EvictionClearsQuarantine)]
    fn demote(&self, node_id: MemberId, reason: Reason, inputs: &Inputs<'_>) -> Option<Command> {
        let roles = inputs.shape.assignment(node_id)?.roles();
        let roles_relinquished: BTreeSet<_> =
            roles.filter(|role| NodeRole::CONTROL_PLANE.contains(role)).collect();
        let is_any = !roles_relinquished.is_empty();
        is_any.then_some(Command::Demote { node_id, roles_relinquished, reason })
    }
}
