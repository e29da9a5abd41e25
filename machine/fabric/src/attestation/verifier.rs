//! Verification of chains by keys and heads that are known beforehand.

use alloc::collections::BTreeSet;

use stormglass_machine::flawed_by;

use super::block::{Attested, Block, BlockHash};
use super::chain::{Chain, ChainError, Head};
use super::seal::Seal;
use crate::bug::Planted;
use crate::member::MemberId;

/// The previous knowledge of a chain by which it is verified.
#[derive(Clone, Debug)]
pub struct Verifier {
    /// The owner of the chain.
    pub owner: MemberId,
    /// The members that may sign, as owners or as witnesses.
    pub trusted: BTreeSet<MemberId>,
    /// The longest head seen of this chain. A valid chain contains it.
    pub seen: Head,
    /// The planted bugs.
    pub planted: Planted,
}

/// The reason why a chain is rejected. Blocks are numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum VerifierError {
    /// The owner is not trusted.
    #[error("nobody trusts the owner of the chain")]
    UntrustedOwner,
    /// The blocks are inconsistent.
    #[error(transparent)]
    Chain(#[from] ChainError),
    /// Another member than the owner has signed a block.
    #[error("block {0} is not by the owner of the chain")]
    OtherSigner(usize),
    /// Entries are missing, possibly the first ones, or accounted for twice. Also for the first
    /// block of a truncated chain, if the head that was seen is among the earlier, dropped ones.
    #[error("block {0} does not go on where the one before it ends, or the log begins")]
    Gap(usize),
    /// The term or the time decreases.
    #[error("the term or the time of block {0} is before that of the one before it")]
    OutOfOrder(usize),
    /// A witness is not trusted, is the owner, or signs twice.
    #[error("a witness of block {0} is not trusted, is the owner, or is there twice")]
    Witness(usize),
    /// The chain is shorter than before.
    #[error("the chain has {length} blocks, and {seen} were seen before")]
    Truncated {
        /// Number of blocks.
        length: u64,
        /// Number of blocks seen before.
        seen: u64,
    },
    /// The chain differs from the one seen before.
    #[error("block {0} is not the one that was seen before")]
    Rewritten(u64),
}

/// Summary of the block before the next one. All zeros before the first, since the log starts at
/// index 1. An anchor has no term and no time.
#[derive(Clone, Copy, Default)]
struct Previous {
    hash: BlockHash,
    index: u64,
    term: u64,
    at_ms: u64,
}

impl Verifier {
    /// A verifier for a chain that was never seen.
    pub fn new(owner: MemberId, trusted: BTreeSet<MemberId>) -> Verifier {
        Verifier { owner, trusted, seen: Head::default(), planted: Planted::default() }
    }

    /// Checks that this is the whole chain of the owner, from its anchor on if it is truncated.
    ///
    /// The owner's signature under the anchor vouches for the dropped blocks. A head that was seen
    /// before the anchor cannot be compared any more, so the chain is rejected until a later one is
    /// known.
    ///
    /// # Errors
    ///
    /// The first error.
    #[flawed_by(StrangersKeys)]
    pub fn verify(&self, chain: &Chain) -> Result<(), VerifierError> {
        if !self.trusted.contains(&self.owner) {
            return Err(VerifierError::UntrustedOwner);
        }
        chain.anchor().map_or(Ok(()), |anchor| self.verify_anchor(anchor))?;
        self.verify_blocks(chain.anchor(), chain.blocks())?;
        self.verify_length(chain)
    }

    /// Checks an anchor in place of the last block under it.
    fn verify_anchor(&self, anchor: &Seal) -> Result<(), VerifierError> {
        let last = anchor.count.checked_sub(1).ok_or(ChainError::InvalidGenesis)?;
        if anchor.node != self.owner {
            Err(VerifierError::OtherSigner(last as usize))
        } else if !anchor.is_genuine() {
            Err(ChainError::InvalidLeaderSignature(last as usize).into())
        } else if (1..anchor.count).contains(&self.seen.length) {
            Err(VerifierError::Gap(anchor.count as usize))
        } else if self.seen.length == anchor.count && self.seen.hash != anchor.head_hash {
            Err(VerifierError::Rewritten(last))
        } else {
            Ok(())
        }
    }

    #[flawed_by(VerifierSkipsLast)]
    pub(crate) fn verify_blocks(
        &self,
        anchor: Option<&Seal>,
        blocks: &[Block],
    ) -> Result<(), VerifierError> {
        let mut previous = anchor.map_or_else(Previous::default, |anchor| Previous {
            hash: anchor.head_hash,
            index: anchor.to_index,
            ..Previous::default()
        });
        for (position, block) in blocks.iter().enumerate() {
            let number = position.saturating_add(anchor.map_or(0, |anchor| anchor.count as usize));
            let payload = block.payload();
            self.verify_order(number, block, previous)?;
            self.verify_signatures(number, block, &payload)?;
            let hash = BlockHash::of(&payload);
            if self.seen.length.checked_sub(1) == Some(number as u64) && hash != self.seen.hash {
                return Err(VerifierError::Rewritten(number as u64));
            }
            let (index, term, at_ms) =
                (block.raft_log_index, block.raft_term, block.committed_at_ms);
            previous = Previous { hash, index, term, at_ms };
        }
        Ok(())
    }

    fn verify_order(
        &self,
        number: usize,
        block: &Block,
        previous: Previous,
    ) -> Result<(), VerifierError> {
        if block.prev_hash != previous.hash {
            return Err(VerifierError::Chain(match number {
                0 => ChainError::InvalidGenesis,
                _ => ChainError::BrokenLink(number),
            }));
        }
        let (last, first) = (previous.index, block.first_index());
        let goes_on = match block.assignment {
            Attested::Base { .. } => first > last,
            Attested::Command(_) | Attested::Blank { .. } => last.checked_add(1) == Some(first),
        };
        if !goes_on || block.raft_log_index < first {
            return Err(VerifierError::Gap(number));
        }
        match block.raft_term < previous.term || block.committed_at_ms < previous.at_ms {
            true => Err(VerifierError::OutOfOrder(number)),
            false => Ok(()),
        }
    }

    fn verify_signatures(
        &self,
        number: usize,
        block: &Block,
        payload: &[u8],
    ) -> Result<(), VerifierError> {
        if block.leader != self.owner {
            return Err(VerifierError::OtherSigner(number));
        }
        if !block.leader_signature.is_by(block.leader, payload) {
            return Err(ChainError::InvalidLeaderSignature(number).into());
        }
        let mut known = BTreeSet::new();
        for one in &block.witness_signatures {
            let is_other = one.witness != self.owner && known.insert(one.witness);
            if !is_other || !self.trusted.contains(&one.witness) {
                return Err(VerifierError::Witness(number));
            }
            if !one.signature.is_by(one.witness, payload) {
                return Err(ChainError::InvalidWitnessSignature(number).into());
            }
        }
        Ok(())
    }

    #[flawed_by(TruncationUnnoticed)]
    pub(crate) fn verify_length(&self, chain: &Chain) -> Result<(), VerifierError> {
        let (length, seen) = (chain.length(), self.seen.length);
        match length < seen {
            true => Err(VerifierError::Truncated { length, seen }),
            false => Ok(()),
        }
    }
}
