//! Seals: at intervals a node signs its whole chain, and an operator may sign as well. Consensus
//! never waits for a seal.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::block::{Block, BlockHash};
use super::chain::{Chain, Head};
use super::key::{Signature, Signer};
use crate::json;
use crate::member::MemberId;

/// The signature of a node under its chain up to one block, optionally with that of an operator.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Seal {
    /// The first log index since the previous seal.
    pub from_index: u64,
    /// The last log index under this seal.
    pub to_index: u64,
    /// The hash of the last block.
    pub head_hash: BlockHash,
    /// Number of blocks up to there.
    pub count: u64,
    /// The hash of the previous seal; zeros for the first.
    pub prev_seal_hash: BlockHash,
    /// The owner of the chain.
    pub node: MemberId,
    /// The owner's signature.
    pub node_signature: Signature,
    /// An operator and its signature.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operator_signature: Option<(MemberId, Signature)>,
}

/// The bytes under both signatures.
#[derive(Serialize)]
struct Payload {
    from_index: u64,
    to_index: u64,
    head_hash: BlockHash,
    count: u64,
    prev_seal_hash: BlockHash,
    node: MemberId,
}

/// The completeness of a seal.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum SealStatus {
    /// The signature of an operator is missing.
    Pending,
    /// All required signatures are there.
    Complete,
}

/// The reason why a signature or a seal is rejected. Seals are numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum SealError {
    /// There is no such seal.
    #[error("there is no seal {0}")]
    NoSuchSeal(usize),
    /// The key is no operator's.
    #[error("this is the key of no operator")]
    NotAnOperator,
    /// The signature is not by the operator.
    #[error("the signature of the operator under seal {0} is not valid")]
    InvalidOperatorSignature(usize),
    /// The signature is not by the node.
    #[error("the signature of the node under seal {0} is not valid")]
    InvalidNodeSignature(usize),
    /// A seal does not follow the previous one.
    #[error("seal {0} does not follow the one before it")]
    BrokenLink(usize),
    /// The chain differs from the sealed one.
    #[error("the chain has not what is under seal {0}")]
    OtherChain(usize),
}

impl Seal {
    /// The head of the sealed chain. Later versions of the chain must contain it.
    pub fn head(&self) -> Head {
        Head { length: self.count, hash: self.head_hash }
    }

    /// True if the node that it names has signed it.
    pub fn is_genuine(&self) -> bool {
        self.node_signature.is_by(self.node, &self.payload())
    }

    /// The signed bytes.
    pub fn payload(&self) -> Vec<u8> {
        let payload = Payload {
            from_index: self.from_index,
            to_index: self.to_index,
            head_hash: self.head_hash,
            count: self.count,
            prev_seal_hash: self.prev_seal_hash,
            node: self.node,
        };
        json::to_vec(&payload)
    }

    /// The hash, which does not cover the signatures.
    pub fn hash(&self) -> BlockHash {
        BlockHash::of(&self.payload())
    }
}

/// The seals of one chain.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Seals {
    seals: Vec<Seal>,
    /// Number of the seals before the first one here.
    dropped: usize,
    /// Number of sealed blocks.
    sealed: u64,
    /// The operators, one of which must sign each seal if `needs_operator` is set.
    operators: BTreeSet<MemberId>,
    needs_operator: bool,
}

impl Seals {
    /// No seals. With `needs_operator`, one of the operators must sign each of them.
    pub fn new(needs_operator: bool, operators: BTreeSet<MemberId>) -> Seals {
        Seals { seals: Vec::new(), dropped: 0, sealed: 0, operators, needs_operator }
    }

    /// Number of the seals that were dropped with their blocks. This is the number of the first of
    /// [`all`](Seals::all).
    pub fn dropped(&self) -> usize {
        self.dropped
    }

    /// Drops the seals before the latest complete one of at most `count` blocks, and returns that.
    pub(super) fn truncate(&mut self, count: u64) -> Option<&Seal> {
        let may_anchor =
            |seal: &Seal| seal.count <= count && self.status(seal) == SealStatus::Complete;
        let position = self.seals.iter().rposition(may_anchor)?;
        self.seals.drain(..position);
        self.dropped += position;
        self.seals.first()
    }

    /// Restores from disk the anchor of a truncated chain, with its number.
    pub(super) fn restore_anchor(&mut self, number: usize, anchor: Seal) {
        self.dropped = number;
        self.restore(anchor);
    }

    fn get_mut(&mut self, number: usize) -> Option<&mut Seal> {
        self.seals.get_mut(number.checked_sub(self.dropped)?)
    }

    /// The seals, oldest first. Those of a truncated chain begin with its anchor.
    pub fn all(&self) -> &[Seal] {
        &self.seals
    }

    /// The head of the sealed part of the chain, whether the seal is complete or not.
    pub fn sealed(&self) -> Head {
        self.seals.last().map(Seal::head).unwrap_or_default()
    }

    /// True if all required signatures are there.
    pub fn status(&self, seal: &Seal) -> SealStatus {
        match self.needs_operator && seal.operator_signature.is_none() {
            true => SealStatus::Pending,
            false => SealStatus::Complete,
        }
    }

    /// Seals the blocks since the last seal, if there are any.
    pub fn seal(&mut self, chain: &Chain, signer: &Signer) -> Option<&Seal> {
        let fresh = chain.blocks_after(self.sealed)?;
        let (first, last) = (fresh.first()?, fresh.last()?);
        let mut seal = Seal {
            from_index: first.first_index(),
            to_index: last.raft_log_index,
            head_hash: last.hash(),
            count: chain.length(),
            prev_seal_hash: self.seals.last().map_or(BlockHash::NONE, Seal::hash),
            node: signer.id(),
            node_signature: Signature([0; 64]),
            operator_signature: None,
        };
        seal.node_signature = signer.sign(&seal.payload());
        self.restore(seal);
        self.seals.last()
    }

    /// Restores a seal from disk.
    pub fn restore(&mut self, seal: Seal) {
        self.sealed = seal.count;
        self.seals.push(seal);
    }

    /// The former name of [`restore`](Seals::restore).
    #[doc(hidden)]
    pub fn take_back(&mut self, seal: Seal) {
        self.restore(seal);
    }

    /// Restores from disk a seal that an operator has signed.
    ///
    /// # Panics
    ///
    /// If there is no such seal.
    pub fn replace(&mut self, number: usize, seal: Seal) {
        *self.get_mut(number).expect("a seal is written down before it is signed again") = seal;
    }

    /// Adds the signature of an operator to a seal. On a complete seal this has no effect.
    ///
    /// # Errors
    ///
    /// If there is no such seal, or the signature is not an operator's.
    pub fn countersign(
        &mut self,
        number: usize,
        operator: MemberId,
        signature: Signature,
    ) -> Result<&Seal, SealError> {
        let is_operator = self.operators.contains(&operator);
        let seal = self.get_mut(number).ok_or(SealError::NoSuchSeal(number))?;
        if !is_operator {
            return Err(SealError::NotAnOperator);
        }
        if !signature.is_by(operator, &seal.payload()) {
            return Err(SealError::InvalidOperatorSignature(number));
        }
        seal.operator_signature.get_or_insert((operator, signature));
        Ok(seal)
    }

    /// Checks that these are all seals of this chain from its anchor on, in order. A
    /// [`Verifier`](super::Verifier) checks the chain itself.
    ///
    /// # Errors
    ///
    /// The first error. A missing signature of an operator is none.
    pub fn verify(&self, chain: &Chain, owner: MemberId) -> Result<(), SealError> {
        let mut anchor = chain.anchor();
        let (mut previous, mut sealed) =
            (anchor.map_or(BlockHash::NONE, |one| one.prev_seal_hash), 0);
        for (number, seal) in (self.dropped..).zip(&self.seals) {
            let payload = seal.payload();
            if seal.prev_seal_hash != previous {
                return Err(SealError::BrokenLink(number));
            }
            if seal.node != owner || !seal.node_signature.is_by(owner, &payload) {
                return Err(SealError::InvalidNodeSignature(number));
            }
            if let Some((operator, signature)) = seal.operator_signature {
                if !self.operators.contains(&operator) {
                    return Err(SealError::NotAnOperator);
                }
                if !signature.is_by(operator, &payload) {
                    return Err(SealError::InvalidOperatorSignature(number));
                }
            }
            let under =
                || chain.blocks_after(sealed)?.get(..seal.count.checked_sub(sealed)? as usize);
            let is_of_chain = match anchor.take() {
                Some(anchor) => anchor.payload() == payload,
                None => under().is_some_and(|blocks| Seals::is_of(seal, blocks)),
            };
            if !is_of_chain {
                return Err(SealError::OtherChain(number));
            }
            (previous, sealed) = (BlockHash::of(&payload), seal.count);
        }
        anchor.map_or(Ok(()), |_| Err(SealError::NoSuchSeal(self.dropped)))
    }

    fn is_of(seal: &Seal, blocks: &[Block]) -> bool {
        let ends = blocks.first().zip(blocks.last());
        ends.is_some_and(|(first, last)| {
            first.first_index() == seal.from_index
                && last.raft_log_index == seal.to_index
                && last.hash() == seal.head_hash
        })
    }
}
