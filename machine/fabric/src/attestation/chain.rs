use alloc::boxed::Box;
use alloc::vec::Vec;
use core::fmt;

use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::ser::SerializeMap as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::block::{Attested, Block, BlockHash, Witness};
use super::key::Signer;
use super::seal::Seal;

/// Blocks, each with the hash of the previous one.
///
/// A truncated chain begins with an *anchor*: the seal of the blocks that it has dropped. Numbers of
/// blocks and lengths include those. A whole chain is serialised as the list of its blocks, and a
/// truncated one as a map with the keys `anchor` and `blocks`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Chain {
    anchor: Option<Box<Seal>>,
    blocks: Vec<Block>,
}

/// The length of a chain and its last hash, which identify it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Head {
    /// Number of blocks.
    pub length: u64,
    /// The hash of the last block; zeros if there is none.
    pub hash: BlockHash,
}

/// An inconsistency between blocks. Blocks are numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ChainError {
    /// The first block names a predecessor.
    #[error("the first block names one before it")]
    InvalidGenesis,
    /// A block does not name its predecessor.
    #[error("block {0} does not follow the one before it")]
    BrokenLink(usize),
    /// The signature is not by the member that the block names.
    #[error("the signature of block {0} is not valid")]
    InvalidLeaderSignature(usize),
    /// The signature of a witness is not by that witness.
    #[error("the signature of a witness of block {0} is not valid")]
    InvalidWitnessSignature(usize),
}

impl Chain {
    /// A chain that has dropped all blocks under this seal, and has no later ones yet.
    pub fn after(anchor: Seal) -> Chain {
        Chain { anchor: Some(Box::new(anchor)), blocks: Vec::new() }
    }

    /// The seal of the dropped blocks, if the chain is truncated.
    pub fn anchor(&self) -> Option<&Seal> {
        self.anchor.as_deref()
    }

    /// The head of the dropped blocks; its length is zero if the chain is whole.
    pub fn dropped(&self) -> Head {
        self.anchor().map(Seal::head).unwrap_or_default()
    }

    /// Number of all blocks, including the dropped ones.
    #[inline]
    pub fn length(&self) -> u64 {
        self.anchor().map_or(0, |anchor| anchor.count).saturating_add(self.blocks.len() as u64)
    }

    /// The blocks after the first `count`; `None` if there are fewer, or if some of the later ones
    /// are dropped.
    pub fn blocks_after(&self, count: u64) -> Option<&[Block]> {
        self.blocks.get(usize::try_from(count.checked_sub(self.dropped().length)?).ok()?..)
    }

    /// Drops the blocks under a seal of this chain.
    pub(super) fn truncate(&mut self, anchor: Seal) {
        self.blocks.drain(..(anchor.count - self.dropped().length) as usize);
        self.anchor = Some(Box::new(anchor));
    }

    /// The blocks that are not dropped, oldest first.
    pub fn blocks(&self) -> &[Block] {
        &self.blocks
    }

    /// The length and the last hash.
    pub fn head(&self) -> Head {
        let hash = self.blocks.last().map_or(self.dropped().hash, Block::hash);
        Head { length: self.length(), hash }
    }

    /// Signs and appends a block.
    pub fn append(
        &mut self,
        assignment: Attested,
        committed_at_ms: u64,
        place: (u64, u64),
        signer: &Signer,
    ) -> &Block {
        let prev_hash = self.head().hash;
        self.blocks.push(Block::sign(prev_hash, assignment, committed_at_ms, place, signer));
        self.blocks.last().expect("a block was just added")
    }

    /// Appends a block that was signed earlier or elsewhere, without any check: see
    /// [`Verifier`](super::Verifier).
    pub fn push(&mut self, block: Block) {
        self.blocks.push(block);
    }

    /// Adds a witness's signature to a block, by its position in [`blocks`](Chain::blocks).
    ///
    /// # Panics
    ///
    /// If there is no such block.
    pub fn witness(&mut self, block: usize, signer: &Signer) {
        let block = &mut self.blocks[block];
        let signature = signer.sign(&block.payload());
        block.witness_signatures.push(Witness { witness: signer.id(), signature });
    }

    /// Checks the links between blocks, and the signatures by the keys that the blocks name.
    ///
    /// The original checks no more. Untrusted keys pass, keys that anybody can sign for pass, and
    /// so do chains without their end or with gaps. A [`Verifier`](super::Verifier) rejects them.
    ///
    /// # Errors
    ///
    /// The first inconsistency.
    pub fn check_consistency(&self) -> Result<(), ChainError> {
        let mut previous = self.dropped().hash;
        for (position, block) in self.blocks.iter().enumerate() {
            let number = position.saturating_add(self.dropped().length as usize);
            let payload = block.payload();
            if block.prev_hash != previous {
                return Err(match number {
                    0 => ChainError::InvalidGenesis,
                    _ => ChainError::BrokenLink(number),
                });
            }
            if !block.leader_signature.is_leniently_by(block.leader, &payload) {
                return Err(ChainError::InvalidLeaderSignature(number));
            }
            let is_valid = |one: &Witness| one.signature.is_leniently_by(one.witness, &payload);
            if !block.witness_signatures.iter().all(is_valid) {
                return Err(ChainError::InvalidWitnessSignature(number));
            }
            previous = BlockHash::of(&payload);
        }
        Ok(())
    }
}

impl FromIterator<Block> for Chain {
    fn from_iter<I: IntoIterator<Item = Block>>(blocks: I) -> Self {
        Chain { anchor: None, blocks: blocks.into_iter().collect() }
    }
}

impl Serialize for Chain {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Some(anchor) = &self.anchor else { return self.blocks.serialize(serializer) };
        let mut map = serializer.serialize_map(Some(2))?;
        map.serialize_entry("anchor", anchor)?;
        map.serialize_entry("blocks", &self.blocks)?;
        map.end()
    }
}

impl<'de> Deserialize<'de> for Chain {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Chain, D::Error> {
        deserializer.deserialize_any(ChainVisitor)
    }
}

struct ChainVisitor;

impl<'de> Visitor<'de> for ChainVisitor {
    type Value = Chain;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a list of blocks, or a map with an anchor and blocks")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, blocks: A) -> Result<Chain, A::Error> {
        Ok(Chain { anchor: None, blocks: Vec::deserialize(SeqAccessDeserializer::new(blocks))? })
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Chain, A::Error> {
        #[derive(Deserialize)]
        struct Truncated {
            anchor: Box<Seal>,
            blocks: Vec<Block>,
        }
        let Truncated { anchor, blocks } = Truncated::deserialize(MapAccessDeserializer::new(map))?;
        Ok(Chain { anchor: Some(anchor), blocks })
    }
}
