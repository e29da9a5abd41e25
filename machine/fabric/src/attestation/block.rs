use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::key::{Signature, Signer};
use crate::hex;
use crate::json;
use crate::member::MemberId;
use crate::roles::Command;

/// The BLAKE3 hash of a block or a seal. In JSON a list of 32 numbers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct BlockHash(pub [u8; 32]);

impl BlockHash {
    /// The predecessor of a first block or seal.
    pub const NONE: BlockHash = BlockHash([0; 32]);

    pub(crate) fn of(bytes: &[u8]) -> BlockHash {
        BlockHash(*blake3::hash(bytes).as_bytes())
    }
}

hex::impl_fmt!(BlockHash);

/// The statement that a block attests.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Attested {
    /// The node has applied this command.
    Command(Command),
    /// The entries from `blank_from` to the block's index are no commands. Without such blocks, a
    /// verifier that lacks the log could not tell them from omitted commands.
    Blank {
        /// The first of them.
        blank_from: u64,
    },
    /// The node has not applied the earlier entries, but was given the shape they have led to.
    Base {
        /// The hash of that shape.
        shape_hash: BlockHash,
    },
}

/// A signed block of a chain.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Block {
    /// The hash of the previous block; zeros for the first.
    pub prev_hash: BlockHash,
    /// The attested statement.
    pub assignment: Attested,
    /// Time of the proposal by the replicated clock, in milliseconds.
    pub committed_at_ms: u64,
    /// The term of the entry.
    pub raft_term: u64,
    /// The index of the entry, or of the last one if there are several.
    pub raft_log_index: u64,
    /// The member that has signed the block.
    pub leader: MemberId,
    /// That member's signature.
    pub leader_signature: Signature,
    /// The signatures of other members that have seen the block.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub witness_signatures: Vec<Witness>,
}

/// The signature of another member.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Witness {
    /// The member.
    pub witness: MemberId,
    /// Its signature, over the same bytes as the leader's.
    pub signature: Signature,
}

/// The signed and hashed bytes: these six fields in this order, as compact JSON.
#[derive(Serialize)]
struct Payload<'a> {
    prev_hash: BlockHash,
    assignment: &'a Attested,
    committed_at_ms: u64,
    raft_term: u64,
    raft_log_index: u64,
    leader: MemberId,
}

impl Block {
    /// Signs a block that follows `prev_hash`.
    pub fn sign(
        prev_hash: BlockHash,
        assignment: Attested,
        committed_at_ms: u64,
        place: (u64, u64),
        signer: &Signer,
    ) -> Block {
        Block::sign_with_payload(prev_hash, assignment, committed_at_ms, place, signer).0
    }

    /// Signs a block, and also returns the signed bytes.
    pub(super) fn sign_with_payload(
        prev_hash: BlockHash,
        assignment: Attested,
        committed_at_ms: u64,
        (raft_term, raft_log_index): (u64, u64),
        signer: &Signer,
    ) -> (Block, Vec<u8>) {
        let mut block = Block {
            prev_hash,
            assignment,
            committed_at_ms,
            raft_term,
            raft_log_index,
            leader: signer.id(),
            leader_signature: Signature([0; 64]),
            witness_signatures: Vec::new(),
        };
        let payload = block.payload();
        block.leader_signature = signer.sign(&payload);
        (block, payload)
    }

    /// The signed bytes.
    pub fn payload(&self) -> Vec<u8> {
        let payload = Payload {
            prev_hash: self.prev_hash,
            assignment: &self.assignment,
            committed_at_ms: self.committed_at_ms,
            raft_term: self.raft_term,
            raft_log_index: self.raft_log_index,
            leader: self.leader,
        };
        json::to_vec(&payload)
    }

    /// The hash, which does not cover the signatures.
    pub fn hash(&self) -> BlockHash {
        BlockHash::of(&self.payload())
    }

    /// The first log index that the block accounts for.
    pub fn first_index(&self) -> u64 {
        match self.assignment {
            Attested::Blank { blank_from } => blank_from,
            Attested::Command(_) | Attested::Base { .. } => self.raft_log_index,
        }
    }
}
