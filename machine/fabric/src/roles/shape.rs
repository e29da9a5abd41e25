use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::command::{Command, NodeRole, Workload, WorkloadId};
use crate::member::MemberId;

/// The position of the command that has granted a role. Guarded resources remember the greatest
/// token they have seen, and refuse lesser ones.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub struct FencingToken {
    /// The term of the entry.
    pub term: u64,
    /// The index of the entry.
    pub index: u64,
}

/// The roles of a member with their fencing tokens.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Assignment {
    pub(crate) grants: BTreeMap<NodeRole, FencingToken>,
}

impl Assignment {
    /// The roles, in order.
    pub fn roles(&self) -> impl Iterator<Item = NodeRole> {
        self.grants.keys().copied()
    }

    /// True if the member has this role.
    pub fn has(&self, role: NodeRole) -> bool {
        self.grants.contains_key(&role)
    }

    /// The fencing token of a role.
    pub fn token(&self, role: NodeRole) -> Option<FencingToken> {
        self.grants.get(&role).copied()
    }

    /// True if there are no roles.
    pub fn is_empty(&self) -> bool {
        self.grants.is_empty()
    }
}

/// The placement of a workload.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Placement {
    /// The member of each replica.
    pub nodes: Vec<MemberId>,
    /// The position of the command that has placed it.
    pub token: FencingToken,
}

/// The replicated state that all commands lead to.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct MeshShape {
    /// The members with roles.
    #[serde(with = "pairs")]
    pub assignments: BTreeMap<MemberId, Assignment>,
    /// The workloads.
    #[serde(with = "pairs")]
    pub workloads: BTreeMap<WorkloadId, Workload>,
    /// Their placements.
    #[serde(with = "pairs")]
    pub placements: BTreeMap<WorkloadId, Placement>,
    /// The position of the last command.
    pub last_applied: FencingToken,
    /// The replicated clock: the latest time of a proposal, in milliseconds. It never decreases,
    /// and dates each command equally on all nodes.
    pub clock_ms: u64,
}

impl MeshShape {
    /// The roles of a member.
    pub fn assignment(&self, member: MemberId) -> Option<&Assignment> {
        self.assignments.get(&member)
    }

    /// True if a member has this role.
    pub fn has(&self, member: MemberId, role: NodeRole) -> bool {
        self.assignment(member).is_some_and(|assignment| assignment.has(role))
    }

    /// The fencing token of a member's role.
    pub fn token(&self, member: MemberId, role: NodeRole) -> Option<FencingToken> {
        self.assignment(member)?.token(role)
    }

    /// The holders of a role, in order.
    pub fn holders(&self, role: NodeRole) -> BTreeSet<MemberId> {
        // Unlike `collect`, this needs no temporary list.
        let mut holders = BTreeSet::new();
        let all = self.assignments.iter().filter(|(_, assignment)| assignment.has(role));
        holders.extend(all.map(|(member, _)| *member));
        holders
    }

    /// Applies a command that is not yet committed, to plan ahead.
    pub fn foresee(&mut self, command: &Command) {
        self.apply(command, self.last_applied);
    }

    /// Applies the command at this position.
    pub(super) fn apply(&mut self, command: &Command, token: FencingToken) {
        match command {
            Command::Promote { node_id, roles, .. } => self.grant(*node_id, roles, token),
            Command::Demote { node_id, roles_relinquished, .. } => {
                for role in roles_relinquished {
                    if self.take(*node_id, *role) {
                        self.renew_last(*role, token);
                    }
                }
            }
            Command::Quarantine { node_id, .. } => {
                self.grant(*node_id, &BTreeSet::from([NodeRole::Quarantined]), token);
            }
            Command::Restore { node_id } => {
                self.take(*node_id, NodeRole::Quarantined);
            }
            Command::Submit { workload } => {
                self.workloads.insert(workload.id, workload.clone());
            }
            Command::Withdraw { workload } => {
                self.workloads.remove(workload);
                self.placements.remove(workload);
            }
            Command::Place { workload, nodes } => {
                if self.workloads.contains_key(workload) {
                    let placement = Placement { nodes: nodes.clone(), token };
                    self.placements.insert(*workload, placement);
                }
            }
        }
        self.assignments.retain(|_, assignment| !assignment.is_empty());
    }

    /// Adds roles. A role that the member already has keeps its token.
    fn grant(&mut self, member: MemberId, roles: &BTreeSet<NodeRole>, token: FencingToken) {
        let assignment = self.assignments.entry(member).or_default();
        for role in roles {
            assignment.grants.entry(*role).or_insert(token);
        }
    }

    /// Removes a role. True if the member had it.
    fn take(&mut self, member: MemberId, role: NodeRole) -> bool {
        let assignment = self.assignments.get_mut(&member);
        assignment.is_some_and(|assignment| assignment.grants.remove(&role).is_some())
    }

    /// Renews the grant of the only remaining holder. Others may have been granted the role later,
    /// and resources that have seen their tokens would refuse the older one for ever.
    fn renew_last(&mut self, role: NodeRole, token: FencingToken) {
        let all = self.assignments.values_mut();
        let mut grants = all.filter_map(|assignment| assignment.grants.get_mut(&role));
        if let (Some(only), None) = (grants.next(), grants.next()) {
            *only = token;
        }
    }
}

/// Serialises a map as a list of pairs, since JSON has only strings as keys. Duplicate keys are
/// refused.
mod pairs {
    use alloc::collections::BTreeMap;
    use alloc::vec::Vec;

    use serde::de::Error as _;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(super) fn serialize<K: Serialize, V: Serialize, S: Serializer>(
        map: &BTreeMap<K, V>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(map)
    }

    pub(super) fn deserialize<'de, K, V, D>(deserializer: D) -> Result<BTreeMap<K, V>, D::Error>
    where
        K: Deserialize<'de> + Ord,
        V: Deserialize<'de>,
        D: Deserializer<'de>,
    {
        let pairs = Vec::<(K, V)>::deserialize(deserializer)?;
        let (count, map) = (pairs.len(), pairs.into_iter().collect::<BTreeMap<K, V>>());
        match map.len() == count {
            true => Ok(map),
            false => Err(D::Error::custom("a key stands in a list of pairs twice")),
        }
    }
}
