//! Members, voters and majorities of a group.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use crate::{ConfigError, ConfigurationChange};

/// The members of a group. All lists are sorted and without duplicates. No node is both a learner
/// and a voter, and every joining node is a learner.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Configuration {
    voters: Vec<NodeId>,
    /// The old voters during a change by joint consensus, otherwise empty.
    outgoing: Vec<NodeId>,
    learners: Vec<NodeId>,
    /// Learners that become voters once they have caught up.
    joining: Vec<NodeId>,
}

impl Configuration {
    /// A configuration of these voters, without learners.
    pub fn new(mut voters: Vec<NodeId>) -> Configuration {
        voters.sort();
        voters.dedup();
        Configuration { voters, ..Configuration::default() }
    }

    /// The voters; in a joint configuration, the new ones.
    #[inline]
    pub fn voters(&self) -> &[NodeId] {
        &self.voters
    }

    /// The old voters of a joint configuration, otherwise empty.
    #[inline]
    pub fn outgoing(&self) -> &[NodeId] {
        &self.outgoing
    }

    /// Members that get the log, but have no vote.
    pub fn learners(&self) -> &[NodeId] {
        &self.learners
    }

    /// The learners that will become voters.
    #[inline]
    pub fn joining(&self) -> &[NodeId] {
        &self.joining
    }

    /// True during a change by joint consensus, which needs majorities of the old and the new
    /// voters.
    #[inline]
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// True if the node has a vote.
    #[inline]
    pub fn is_voter(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.outgoing.contains(&node)
    }

    /// True if the node is a voter or a learner.
    #[inline]
    pub fn contains(&self, node: NodeId) -> bool {
        self.is_voter(node) || self.learners.contains(&node)
    }

    /// All members, without duplicates.
    #[inline]
    pub fn members(&self) -> impl Iterator<Item = NodeId> {
        let leaving = self.outgoing.iter().filter(|node| !self.voters.contains(node));
        self.voters.iter().chain(leaving).chain(&self.learners).copied()
    }

    /// True if a majority of the voters satisfies `counts`; in a joint configuration, a majority of
    /// both sets. A configuration without voters has no majority.
    pub fn has_quorum(&self, counts: impl Fn(NodeId) -> bool) -> bool {
        self.has_majorities(|set| set.iter().filter(|node| counts(**node)).count())
    }

    /// True if `count` gives a majority of the voters, and of the old voters if there are any.
    #[inline(always)]
    pub(crate) fn has_majorities(&self, count: impl Fn(&[NodeId]) -> usize) -> bool {
        let majority = |set: &[NodeId]| count(set) > set.len() / 2;
        majority(&self.voters) && (self.outgoing.is_empty() || majority(&self.outgoing))
    }

    /// The next configuration on the way to a change.
    ///
    /// # Errors
    ///
    /// The reason why the change is impossible. Only the leader knows whether another change is
    /// pending, except for a joint configuration, which must not be changed.
    pub fn after(&self, change: &ConfigurationChange) -> Result<Configuration, ConfigError> {
        if self.is_joint() {
            return Err(ConfigError::ConfigChangeInProgress);
        }
        let mut next = self.clone();
        match change {
            ConfigurationChange::AddServer(node) => {
                if self.is_voter(*node) || self.joining.contains(node) {
                    return Err(ConfigError::NodeAlreadyExists);
                }
                insert(&mut next.learners, *node);
                insert(&mut next.joining, *node);
            }
            ConfigurationChange::AddLearner(node) => {
                if self.learners.contains(node) {
                    return Err(ConfigError::NodeAlreadyExists);
                }
                next.remove(*node);
                insert(&mut next.learners, *node);
            }
            ConfigurationChange::RemoveServer(node) => {
                if !self.contains(*node) {
                    return Err(ConfigError::NodeNotFound);
                }
                next.remove(*node);
            }
            ConfigurationChange::ReplaceVoters(voters) => {
                voters.iter().for_each(|node| next.remove(*node));
                next.outgoing.clone_from(&self.voters);
                next.voters = Configuration::new(voters.clone()).voters;
                if next.voters == self.voters {
                    return Err(ConfigError::NodeAlreadyExists);
                }
            }
        }
        if next.voters.is_empty() { Err(ConfigError::CannotRemoveLastNode) } else { Ok(next) }
    }

    /// The configuration after a joint one: only the new voters remain.
    pub(crate) fn without_outgoing(&self) -> Configuration {
        Configuration { outgoing: Vec::new(), ..self.clone() }
    }

    /// The configuration after a joining learner has caught up.
    pub(crate) fn with_promoted(&self, node: NodeId) -> Configuration {
        let mut next = self.clone();
        next.remove(node);
        insert(&mut next.voters, node);
        next
    }

    fn remove(&mut self, node: NodeId) {
        for set in [&mut self.voters, &mut self.learners, &mut self.joining] {
            set.retain(|one| *one != node);
        }
    }

    /// The outcome of a change, `None` while it is pending.
    pub(crate) fn outcome(&self, change: &ConfigurationChange) -> Option<Result<(), ConfigError>> {
        let done = match change {
            _ if self.is_joint() => return None,
            ConfigurationChange::AddServer(node) if self.joining.contains(node) => return None,
            ConfigurationChange::AddServer(node) => self.is_voter(*node),
            ConfigurationChange::AddLearner(node) => self.learners.contains(node),
            ConfigurationChange::RemoveServer(node) => !self.contains(*node),
            ConfigurationChange::ReplaceVoters(voters) => {
                self.voters == Configuration::new(voters.clone()).voters
            }
        };
        Some(if done { Ok(()) } else { Err(ConfigError::Superseded) })
    }
}

fn insert(set: &mut Vec<NodeId>, node: NodeId) {
    if let Err(position) = set.binary_search(&node) {
        set.insert(position, node);
    }
}
