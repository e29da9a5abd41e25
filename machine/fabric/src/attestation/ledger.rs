//! The chain of a node with its seals and signing key.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::flawed_by;

use super::block::{Attested, Block, BlockHash};
use super::chain::{Chain, Head};
use super::key::{Signature, Signer};
use super::seal::{Seal, SealError, Seals};
use crate::bug::Planted;
#[cfg(feature = "planted-bugs")]
use crate::flawed::Unattested;
use crate::member::MemberId;
use crate::roles::Applied;

/// The chain of this node.
///
/// It accounts for every log index up to the last attested one: by a command, by a block for
/// entries that are no commands, or by a shape that the node was given.
#[derive(Clone, Debug)]
pub struct Ledger {
    pub(crate) signer: Signer,
    pub(crate) chain: Chain,
    /// The hash of the last block, if this process has signed it.
    last_hash: Option<BlockHash>,
    pub(crate) seals: Seals,
    pub(crate) planted: Planted,
    #[cfg(feature = "planted-bugs")]
    pub(crate) unattested: Unattested,
}

/// A durable record of a ledger.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum LedgerRecord {
    /// A new block.
    Block(Block),
    /// A new seal.
    Seal(Seal),
    /// A seal, by its number, with the signature of an operator. As the first record of a ledger, it
    /// is the anchor of a truncated chain, with or without that signature.
    Countersigned(usize, Seal),
}

impl Ledger {
    /// An empty one.
    pub fn new(signer: Signer, seals: Seals, planted: Planted) -> Ledger {
        Ledger {
            signer,
            chain: Chain::default(),
            last_hash: None,
            seals,
            planted,
            #[cfg(feature = "planted-bugs")]
            unattested: Unattested::default(),
        }
    }

    /// The blocks.
    pub fn chain(&self) -> &Chain {
        &self.chain
    }

    /// The seals.
    pub fn seals(&self) -> &Seals {
        &self.seals
    }

    /// The last log index that the chain accounts for.
    #[inline]
    pub fn last_index(&self) -> u64 {
        self.chain.blocks().last().map_or(0, |block| block.raft_log_index)
    }

    /// Restores a record from disk. Records come oldest first.
    #[flawed_by(ForksAtSeal)]
    pub fn restore(&mut self, record: LedgerRecord) {
        self.last_hash = None;
        match record {
            LedgerRecord::Block(block) => self.chain.push(block),
            LedgerRecord::Seal(seal) => self.seals.restore(seal),
            LedgerRecord::Countersigned(number, anchor) if self.chain.length() == 0 => {
                self.chain = Chain::after(anchor.clone());
                self.seals.restore_anchor(number, anchor);
            }
            LedgerRecord::Countersigned(number, seal) => self.seals.replace(number, seal),
        }
    }

    /// All records that restore the ledger.
    pub fn records(&self) -> Vec<LedgerRecord> {
        let mut seals = self.seals.all().iter().cloned();
        let anchor = self.chain.anchor().and_then(|_| seals.next());
        let anchor = anchor.map(|seal| LedgerRecord::Countersigned(self.seals.dropped(), seal));
        let blocks = self.chain.blocks().iter().cloned().map(LedgerRecord::Block);
        anchor.into_iter().chain(blocks).chain(seals.map(LedgerRecord::Seal)).collect()
    }

    /// Drops old blocks and their seals, but not the latest `kept` blocks, and never the last one.
    /// [`records`](Ledger::records) then replace all earlier ones on disk.
    ///
    /// The chain is cut at a complete seal, which becomes its anchor. So blocks stay until they are
    /// sealed, also by an operator if that is required.
    pub fn truncate(&mut self, kept: usize) {
        let droppable = self.chain.length().saturating_sub(kept.max(1) as u64);
        if let Some(anchor) = self.seals.truncate(droppable) {
            self.chain.truncate(anchor.clone());
        }
    }

    /// The former name of [`restore`](Ledger::restore).
    #[doc(hidden)]
    pub fn take_back(&mut self, record: LedgerRecord) {
        self.restore(record);
    }

    /// Does nothing.
    #[deprecated = "a ledger is ready after its last record"]
    pub fn start(&mut self) {}

    /// Attests applied commands, oldest first, and the blank entries between them. Commands that
    /// the chain has are skipped, since a restart applies the log again. `_wall_ms` is the wall
    /// clock, which only a planted bug reads.
    #[flawed_by(AppliesBeforeAppending, WallClockBlocks)]
    pub fn attest(&mut self, applied: Vec<Applied>, _wall_ms: u64) -> Vec<LedgerRecord> {
        let before = self.chain.blocks().len();
        for one in applied {
            if !self.accounts_for(one.index) {
                self.attest_one(one);
            }
        }
        let fresh = &self.chain.blocks()[before..];
        fresh.iter().cloned().map(LedgerRecord::Block).collect()
    }

    #[flawed_by(AttestsTwice)]
    fn accounts_for(&self, index: u64) -> bool {
        index <= self.last_index()
    }

    fn attest_one(&mut self, applied: Applied) {
        let Applied { term, index, at_ms, command } = applied;
        let blank_from = self.last_index() + 1;
        if blank_from < index {
            let previous = self.chain.blocks().last();
            let (term, at) = previous.map_or((0, 0), |one| (one.raft_term, one.committed_at_ms));
            self.append(Attested::Blank { blank_from }, at, (term, index - 1));
        }
        self.append(Attested::Command(command), at_ms, (term, index));
    }

    /// Attests the shape that the node was given in place of the entries up to `place`.
    pub fn rebase(
        &mut self,
        shape_hash: BlockHash,
        at_ms: u64,
        place: (u64, u64),
    ) -> Option<LedgerRecord> {
        if place.1 <= self.last_index() {
            return None;
        }
        self.append(Attested::Base { shape_hash }, at_ms, place);
        self.chain.blocks().last().cloned().map(LedgerRecord::Block)
    }

    #[flawed_by(ForksAtSeal)]
    pub(crate) fn append(&mut self, what: Attested, at_ms: u64, place: (u64, u64)) {
        let previous = self.last_hash.unwrap_or_else(|| self.chain.head().hash);
        let (block, payload) = Block::sign_with_payload(previous, what, at_ms, place, &self.signer);
        self.last_hash = Some(BlockHash::of(&payload));
        self.chain.push(block);
    }

    /// Adds the signature of an operator to a seal.
    ///
    /// # Errors
    ///
    /// If there is no such seal, or the signature is not an operator's.
    pub fn countersign(
        &mut self,
        number: usize,
        operator: MemberId,
        signature: Signature,
    ) -> Result<LedgerRecord, SealError> {
        let seal = self.seals.countersign(number, operator, signature)?;
        Ok(LedgerRecord::Countersigned(number, seal.clone()))
    }

    /// Seals the blocks since the last seal, if there are any.
    #[flawed_by(SealsWhenFull)]
    pub fn seal(&mut self) -> Option<LedgerRecord> {
        self.seals.seal(&self.chain, &self.signer).cloned().map(LedgerRecord::Seal)
    }

    /// The length and last hash of the chain, for others once it is durable.
    pub fn head(&self) -> Head {
        self.chain.head()
    }
}
