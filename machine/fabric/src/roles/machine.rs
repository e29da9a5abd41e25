//! The replicated state machine of the consensus.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::flawed_by;
use stormglass_raft::{CorruptSnapshot, LogIndex, StateMachine, Term};

use super::command::{Command, NodeRole, Proposal, WorkloadId};
use super::shape::{FencingToken, MeshShape, Placement};
use crate::attestation::BlockHash;
use crate::bug::Planted;
use crate::json;
use crate::member::MemberId;

/// Maximal number of applied commands that are kept for attestation. A chain that falls behind by
/// more in one step marks the gap.
pub const JOURNAL_MAX: usize = 4096;

/// The shape, with the latest commands that have led to it.
#[derive(Clone, Debug, Default)]
pub struct RoleMachine {
    pub(crate) shape: MeshShape,
    /// The commands applied since the start of the process or the last installed snapshot, oldest
    /// first. Not part of the replicated state.
    journal: VecDeque<Applied>,
    /// The index of the last command dropped from the journal.
    dropped: LogIndex,
    /// The last installed snapshot.
    installed: Option<Installed>,
    pub(crate) planted: Planted,
}

/// Summary of a shape from which a chain can go on without the earlier commands: usually a snapshot
/// from the disk or from a leader.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Installed {
    /// The position of the last command.
    pub last_applied: FencingToken,
    /// The replicated clock, in milliseconds.
    pub at_ms: u64,
    /// The hash of the shape.
    pub hash: BlockHash,
}

/// An applied command.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Applied {
    /// The term of the entry.
    pub term: u64,
    /// The index of the entry.
    pub index: u64,
    /// Time of the proposal by the replicated clock, in milliseconds.
    pub at_ms: u64,
    /// The command.
    pub command: Command,
}

/// A query of the shape.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum RoleQuery {
    /// The holders of a role.
    Holders(NodeRole),
    /// The placement of a workload.
    Placement(WorkloadId),
    /// The position of the last command.
    Version,
}

/// The response to a proposal or a query.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum RoleResponse {
    /// The outcome of a proposal.
    Outcome(Outcome),
    /// The holders of the role.
    Holders(Vec<MemberId>),
    /// The placement of the workload.
    Placement(Option<Placement>),
    /// The position of the last command.
    Version(FencingToken),
}

/// The outcome of a committed proposal.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// The command was applied.
    Applied(FencingToken),
    /// The command had no effect, since the shape had changed.
    Superseded {
        /// The index that the proposal expected.
        expected: u64,
        /// The index of the last command.
        actual: u64,
    },
}

impl RoleMachine {
    /// An empty shape.
    pub fn new(planted: Planted) -> RoleMachine {
        RoleMachine { planted, ..RoleMachine::default() }
    }

    /// The shape.
    pub fn shape(&self) -> &MeshShape {
        &self.shape
    }

    /// The hash of the shape. Equal shapes have equal hashes.
    pub fn shape_hash(&self) -> BlockHash {
        BlockHash::of(&json::to_vec(&self.shape))
    }

    /// The last installed snapshot, if any.
    pub fn installed(&self) -> Option<Installed> {
        self.installed
    }

    /// Summary of the present shape.
    pub fn present(&self) -> Installed {
        Installed {
            last_applied: self.shape.last_applied,
            at_ms: self.shape.clock_ms,
            hash: self.shape_hash(),
        }
    }

    /// True if the journal has every later command since the start of the process or the last
    /// installed snapshot.
    pub fn keeps_all_after(&self, index: LogIndex) -> bool {
        self.dropped <= index
    }

    /// The commands after this index that are still in the journal, oldest first.
    pub fn applied_after(&self, index: u64) -> impl Iterator<Item = &Applied> {
        self.journal.iter().filter(move |applied| applied.index > index)
    }

    #[flawed_by(EmptyEntriesKept, KeepsOldGrant)]
    pub(crate) fn propose(&mut self, token: FencingToken, proposal: &Proposal) -> Outcome {
        let actual = self.shape.last_applied.index;
        self.shape.clock_ms = self.shape.clock_ms.max(proposal.at_ms);
        if let Some(expected) = proposal.expected.filter(|expected| *expected != actual) {
            return Outcome::Superseded { expected, actual };
        }
        self.shape.apply(&proposal.command, token);
        self.shape.last_applied = token;
        if self.journal.len() == JOURNAL_MAX {
            self.dropped = self.journal.pop_front().map_or(0, |oldest| oldest.index);
        }
        self.journal.push_back(Applied {
            term: token.term,
            index: token.index,
            at_ms: self.shape.clock_ms,
            command: proposal.command.clone(),
        });
        Outcome::Applied(token)
    }
}

impl StateMachine for RoleMachine {
    type Command = Proposal;
    type Query = RoleQuery;
    type Response = RoleResponse;
    type Observer = ();

    /// Applies the proposal at the next index of the same term.
    fn apply(&mut self, proposal: &Proposal) -> RoleResponse {
        let FencingToken { term, index } = self.shape.last_applied;
        self.apply_at(term, index + 1, proposal)
    }

    fn apply_at(&mut self, term: Term, index: LogIndex, proposal: &Proposal) -> RoleResponse {
        RoleResponse::Outcome(self.propose(FencingToken { term, index }, proposal))
    }

    fn query(&self, query: &RoleQuery) -> RoleResponse {
        match query {
            RoleQuery::Holders(role) => {
                RoleResponse::Holders(self.shape.holders(*role).into_iter().collect())
            }
            RoleQuery::Placement(workload) => {
                RoleResponse::Placement(self.shape.placements.get(workload).cloned())
            }
            RoleQuery::Version => RoleResponse::Version(self.shape.last_applied),
        }
    }

    #[flawed_by(SnapshotLossy, InstalledSnapshotDropped)]
    fn snapshot(&self) -> Vec<u8> {
        json::to_vec(&self.shape)
    }

    #[flawed_by(SnapshotLossy)]
    fn restore(&mut self, snapshot: &[u8]) -> Result<(), CorruptSnapshot> {
        self.shape = serde_json::from_slice(snapshot).map_err(|_| CorruptSnapshot)?;
        self.journal.clear();
        self.dropped = 0;
        self.installed = Some(self.present());
        Ok(())
    }
}
