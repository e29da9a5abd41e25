//! An independent implementation of the replicated state machine, without the code of the machine.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_fabric::MemberId;
use stormglass_fabric::roles::{
    Command, FencingToken, MeshShape, NodeRole, Proposal, Workload, WorkloadId,
};
use stormglass_raft::Payload;

use super::super::members::{name, numbers};

/// The shape after an entry.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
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
        if *shape == MeshShape::default() {
            return Some(format!("an empty shape, but the log leads to {}", self.contents()));
        }
        let mut members = self.roles.keys().chain(shape.assignments.keys());
        if let Some(roles) = members.find_map(|member| self.role_difference(shape, *member)) {
            return Some(roles);
        }
        let mut workloads = self.workloads.keys().chain(shape.workloads.keys());
        if let Some(id) = workloads.find(|id| self.workloads.get(id) != shape.workloads.get(id)) {
            let (actual, expected) = (shape.workloads.get(id), self.workloads.get(id));
            return Some(format!("the workload {actual:?}, but the log leads to {expected:?}"));
        }
        for id in self.placements.keys().chain(shape.placements.keys()) {
            let actual = shape.placements.get(id).map(|one| (one.nodes.clone(), one.token));
            let both = [actual.as_ref(), self.placements.get(id)];
            if both[0] != both[1] {
                let [actual, expected] = both.map(|one| match one {
                    Some((nodes, token)) => {
                        format!("{:?} with {}", numbers(nodes), describe_token(*token))
                    }
                    None => "no node".to_owned(),
                });
                return Some(format!(
                    "workload {} on {actual}, but the log leads to {expected}",
                    id.0
                ));
            }
        }
        Some(if self.last == shape.last_applied {
            let ahead = i128::from(shape.clock_ms) - i128::from(self.clock_ms);
            format!("a clock that differs by {ahead:+}ms from the log's")
        } else {
            let [actual, expected] = [shape.last_applied, self.last].map(describe_token);
            format!("{actual} as its last command, but the log leads to {expected}")
        })
    }

    fn role_difference(&self, shape: &MeshShape, member: MemberId) -> Option<String> {
        let (actual, expected) = (shape.assignment(member), self.roles.get(&member));
        let tokens = |role| {
            [
                actual.and_then(|held| held.token(role)),
                expected.and_then(|held| held.get(&role).copied()),
            ]
        };
        let roles = actual.into_iter().flat_map(|held| held.roles());
        let mut roles = roles.chain(expected.into_iter().flat_map(BTreeMap::keys).copied());
        let whose = name(member);
        let Some(role) = roles.find(|role| tokens(*role)[0] != tokens(*role)[1]) else {
            return (actual.is_some() && expected.is_none()).then(|| {
                format!("an entry without roles for {whose}, but the log leads to no entry")
            });
        };
        let [actual, expected] =
            tokens(role).map(|token| token.map_or("no grant".to_owned(), describe_token));
        Some(format!(
            "{actual} for {role:?} of {whose}, but the log leads to {expected} and the \
             holders {:?}",
            numbers(&self.holders(role))
        ))
    }

    /// Summary of the roles and workloads.
    pub fn contents(&self) -> String {
        let (members, workloads) = (numbers(self.roles.keys()), self.workloads.len());
        format!("roles for nodes {members:?} and {workloads} workloads")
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

    /// True if the role has a holder.
    pub fn is_held(&self, role: NodeRole) -> bool {
        self.roles.values().any(|roles| roles.contains_key(&role))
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

fn describe_token(token: FencingToken) -> String {
    format!("token {} (term {})", token.index, token.term)
}

/// Describes a command, with members named by their nodes.
pub fn describe_command(command: &Command) -> String {
    match command {
        Command::Promote { node_id, roles, .. } => {
            format!("Promote {} to {roles:?}", name(*node_id))
        }
        Command::Demote { node_id, roles_relinquished, .. } => {
            format!("Demote {} from {roles_relinquished:?}", name(*node_id))
        }
        Command::Quarantine { node_id, .. } => format!("Quarantine {}", name(*node_id)),
        Command::Restore { node_id } => format!("Restore {}", name(*node_id)),
        Command::Submit { workload } => format!("Submit workload {}", workload.id.0),
        Command::Withdraw { workload } => format!("Withdraw workload {}", workload.0),
        Command::Place { workload, nodes } => {
            format!("Place workload {} on {:?}", workload.0, numbers(nodes))
        }
    }
}

/// Describes the payload of a log entry.
pub fn describe_payload(payload: &Payload<Proposal>) -> String {
    match payload {
        Payload::Command { command: proposal, .. } => describe_command(&proposal.command),
        Payload::Configuration(_) => "a configuration".to_owned(),
        _ => "no command".to_owned(),
    }
}
