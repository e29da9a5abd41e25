//! An independent implementation of the replicated state machine, without the code of the machine.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_fabric::MemberId;
use stormglass_fabric::roles::{
    Command, FencingToken, MeshShape, NodeRole, Proposal, Workload, WorkloadId,
};
use stormglass_raft::Payload;

/// The shape after an entry.
#[derive(Clone, Debug, Default)]
pub struct Model {
    pub roles: BTreeMap<MemberId, BTreeMap<NodeRole, FencingToken>>,
    pub workloads: BTreeMap<WorkloadId, Workload>,
    pub placements: BTreeMap<WorkloadId, (Vec<MemberId>, FencingToken)>,
    /// The position of the last applied command.
    pub last: FencingToken,
    pub clock_ms: u64,
}

impl Model {
    /// Applies an entry. True if it is a command that takes effect.
    pub fn take(&mut self, token: FencingToken, payload: &Payload<Proposal>) -> bool {
        let Payload::Command { command: proposal, .. } = payload else { return false };
        self.clock_ms = self.clock_ms.max(proposal.at_ms);
        if proposal.expected.is_some_and(|expected| expected != self.last.index) {
            return false;
        }
        self.apply(&proposal.command, token);
        self.last = token;
        true
    }

    /// Applies a command.
    pub fn apply(&mut self, command: &Command, token: FencingToken) {
        match command {
            Command::Promote { node_id, roles, .. } => {
                roles.iter().for_each(|role| self.grant(*node_id, *role, token));
            }
            Command::Demote { node_id, roles_relinquished, .. } => {
                let held = self.roles.get(node_id);
                let before: BTreeSet<_> =
                    held.into_iter().flat_map(BTreeMap::keys).copied().collect();
                for role in roles_relinquished.iter().filter(|role| before.contains(role)) {
                    self.take_away(*node_id, *role);
                    // The only remaining holder gets a new grant.
                    if let Some(only) = self.only_holder(*role) {
                        self.roles.entry(only).or_default().insert(*role, token);
                    }
                }
            }
            Command::Quarantine { node_id, .. } => {
                self.grant(*node_id, NodeRole::Quarantined, token);
            }
            Command::Restore { node_id } => self.take_away(*node_id, NodeRole::Quarantined),
            Command::Submit { workload } => {
                self.workloads.insert(workload.id, workload.clone());
            }
            Command::Withdraw { workload } => {
                self.workloads.remove(workload);
                self.placements.remove(workload);
            }
            Command::Place { workload, nodes } if self.workloads.contains_key(workload) => {
                self.placements.insert(*workload, (nodes.clone(), token));
            }
            Command::Place { .. } => {}
        }
    }

    /// Describes the first part in which a shape differs from this model.
    pub fn difference(&self, shape: &MeshShape) -> Option<String> {
        if self.is(shape) {
            return None;
        }
        let members = self.roles.keys().chain(shape.assignments.keys());
        let roles = members.map(|member| {
            let tokens = shape.assignment(*member).map(|held| {
                held.roles().filter_map(|role| Some((role, held.token(role)?))).collect()
            });
            (member, tokens, self.roles.get(member).cloned())
        });
        Some(match { roles }.find(|(_, actual, expected)| actual != expected) {
            Some((member, actual, expected)) => {
                let [actual, expected] = [actual, expected].map(describe);
                format!("{actual} for member {member:?}, but the log leads to {expected}")
            }
            None => format!("{shape:?}, but the log leads to {self:?}"),
        })
    }

    fn grant(&mut self, member: MemberId, role: NodeRole, token: FencingToken) {
        self.roles.entry(member).or_default().entry(role).or_insert(token);
    }

    fn take_away(&mut self, member: MemberId, role: NodeRole) {
        if let Some(roles) = self.roles.get_mut(&member) {
            roles.remove(&role);
            if roles.is_empty() {
                self.roles.remove(&member);
            }
        }
    }

    /// True if the member has the role.
    pub fn has(&self, member: MemberId, role: NodeRole) -> bool {
        self.roles.get(&member).is_some_and(|roles| roles.contains_key(&role))
    }

    /// The holders of a role.
    pub fn holders(&self, role: NodeRole) -> BTreeSet<MemberId> {
        let holders = self.roles.iter().filter(|(_, roles)| roles.contains_key(&role));
        holders.map(|(member, _)| *member).collect()
    }

    fn only_holder(&self, role: NodeRole) -> Option<MemberId> {
        let holders = self.holders(role);
        holders.first().copied().filter(|_| holders.len() == 1)
    }

    /// True if a node has the same shape.
    pub fn is(&self, shape: &MeshShape) -> bool {
        let of_member = |(member, roles): (&MemberId, &BTreeMap<NodeRole, FencingToken>)| {
            shape.assignment(*member).is_some_and(|assignment| {
                assignment.roles().count() == roles.len()
                    && roles.iter().all(|(role, token)| assignment.token(*role) == Some(*token))
            })
        };
        let placed = |(id, (nodes, token)): (&WorkloadId, &(Vec<MemberId>, FencingToken))| {
            shape.placements.get(id).is_some_and(|one| one.nodes == *nodes && one.token == *token)
        };
        self.last == shape.last_applied
            && self.clock_ms == shape.clock_ms
            && self.roles.len() == shape.assignments.len()
            && self.roles.iter().all(of_member)
            && self.workloads == shape.workloads
            && self.placements.len() == shape.placements.len()
            && self.placements.iter().all(placed)
    }
}

fn describe(roles: Option<BTreeMap<NodeRole, FencingToken>>) -> String {
    let Some(roles) = roles else { return "no entry".to_owned() };
    let roles = roles.iter().map(|(role, token)| format!("{role:?} with token {}", token.index));
    format!("the roles [{}]", roles.collect::<Vec<_>>().join(", "))
}
