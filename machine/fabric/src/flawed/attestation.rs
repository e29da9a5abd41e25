use alloc::vec::Vec;
use core::mem;

use crate::attestation::{
    Attested, Block, BlockHash, Chain, Ledger, LedgerRecord, Seal, Verifier, VerifierError,
};
use crate::bug::Bug;
use crate::roles::Applied;

/// The state of flawed ledgers between two steps.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unattested {
    /// The commands that were applied in the last step.
    late: Vec<Applied>,
    /// The hash of the last sealed block, until the first block after a restart names it.
    sealed: Option<BlockHash>,
}

impl Ledger {
    pub(crate) fn flawed_restore(&mut self, record: LedgerRecord) {
        self.without(&[Bug::ForksAtSeal], |ledger| ledger.restore(record));
        self.unattested.sealed = Some(self.seals.sealed().hash);
    }

    pub(crate) fn flawed_append(&mut self, what: Attested, at_ms: u64, place: (u64, u64)) {
        let Some(sealed) = self.unattested.sealed.take() else {
            return self.without(&[Bug::ForksAtSeal], |ledger| ledger.append(what, at_ms, place));
        };
        self.chain.push(Block::sign(sealed, what, at_ms, place, &self.signer));
    }

    pub(crate) fn flawed_attest(
        &mut self,
        mut applied: Vec<Applied>,
        wall_ms: u64,
    ) -> Vec<LedgerRecord> {
        if self.has(Bug::AppliesBeforeAppending) {
            applied = mem::replace(&mut self.unattested.late, applied);
        }
        if self.has(Bug::WallClockBlocks) {
            applied.iter_mut().for_each(|one| one.at_ms = wall_ms);
        }
        let bugs = &[Bug::AppliesBeforeAppending, Bug::WallClockBlocks];
        self.without(bugs, |ledger| ledger.attest(applied, wall_ms))
    }

    pub(crate) fn flawed_accounts_for(&self, _: u64) -> bool {
        false
    }

    pub(crate) fn flawed_seal(&mut self) -> Option<LedgerRecord> {
        let fresh = self.chain.length() - self.seals.sealed().length;
        (fresh >= 8).then(|| self.without(&[Bug::SealsWhenFull], Ledger::seal))?
    }
}

impl Verifier {
    pub(crate) fn flawed_verify(&self, chain: &Chain) -> Result<(), VerifierError> {
        chain.check_consistency()?;
        self.verify_length(chain)
    }

    pub(crate) fn flawed_verify_blocks(
        &self,
        anchor: Option<&Seal>,
        blocks: &[Block],
    ) -> Result<(), VerifierError> {
        let all_but_last = &blocks[..blocks.len().saturating_sub(1)];
        self.clone().without(&[Bug::VerifierSkipsLast], |verifier| {
            verifier.verify_blocks(anchor, all_but_last)
        })
    }

    pub(crate) fn flawed_verify_length(&self, _: &Chain) -> Result<(), VerifierError> {
        Ok(())
    }
}
