//! Verification of chains by keys and heads that are known beforehand.

use alloc::collections::BTreeSet;

use stormglass_machine::flawed_by;

use super::block::{Attested, Block, BlockHash};
use super::chain::{Chain, ChainError, Head};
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
    /// Entries are missing, possibly the first ones, or accounted for twice.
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

impl Verifier {
    /// A verifier for a chain that was never seen.
    pub fn new(owner: MemberId, trusted: BTreeSet<MemberId>) -> Verifier {
        Verifier { owner, trusted, seen: Head::default(), planted: Planted::default() }
    }

    /// Checks that this is the whole chain of the owner.
    ///
    /// # Errors
    ///
    /// The first error.
    #[flawed_by(StrangersKeys)]
    pub fn verify(&self, chain: &Chain) -> Result<(), VerifierError> {
        if !self.trusted.contains(&self.owner) {
            return Err(VerifierError::UntrustedOwner);
        }
        self.verify_blocks(chain.blocks())?;
        self.verify_length(chain)
    }

    #[flawed_by(VerifierSkipsLast)]
    pub(crate) fn verify_blocks(&self, blocks: &[Block]) -> Result<(), VerifierError> {
        let mut previous: Option<(&Block, BlockHash)> = None;
        for (number, block) in blocks.iter().enumerate() {
            let payload = block.payload();
            self.verify_order(number, block, previous)?;
            self.verify_signatures(number, block, &payload)?;
            let hash = BlockHash::of(&payload);
            if number as u64 + 1 == self.seen.length && hash != self.seen.hash {
                return Err(VerifierError::Rewritten(number as u64));
            }
            previous = Some((block, hash));
        }
        Ok(())
    }

    fn verify_order(
        &self,
        number: usize,
        block: &Block,
        previous: Option<(&Block, BlockHash)>,
    ) -> Result<(), VerifierError> {
        let (hash, error) = match previous {
            None => (BlockHash::NONE, ChainError::InvalidGenesis),
            Some((_, hash)) => (hash, ChainError::BrokenLink(number)),
        };
        if block.prev_hash != hash {
            return Err(error.into());
        }
        // The log starts at index 1.
        let last = previous.map_or(0, |(previous, _)| previous.raft_log_index);
        let first = block.first_index();
        let goes_on = match block.assignment {
            Attested::Base { .. } => first > last,
            Attested::Command(_) | Attested::Blank { .. } => last.checked_add(1) == Some(first),
        };
        if !goes_on || block.raft_log_index < first {
            return Err(VerifierError::Gap(number));
        }
        let goes_back = |previous: &Block| {
            block.raft_term < previous.raft_term || block.committed_at_ms < previous.committed_at_ms
        };
        match previous.is_some_and(|(previous, _)| goes_back(previous)) {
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
        let (length, seen) = (chain.blocks().len() as u64, self.seen.length);
        match length < seen {
            true => Err(VerifierError::Truncated { length, seen }),
            false => Ok(()),
        }
    }
}
