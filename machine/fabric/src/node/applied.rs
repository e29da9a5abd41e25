//! Attestation of applied commands, and the content references that follow from them.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use stormglass_machine::Env;

use super::fabric::FabricNode;
use super::protocol::FabricRecord;
use super::reconcile::wall_ms;
use crate::content::ContentHash;
use crate::roles::MeshShape;

impl FabricNode {
    /// Attests the commands applied since the last call.
    #[inline]
    pub(super) fn attest(&mut self, env: &mut Env<'_, Self>) {
        let last = self.shape().last_applied.index;
        if last != self.attested {
            self.attest_up_to(last, env);
        }
    }

    #[inline(never)]
    fn attest_up_to(&mut self, last: u64, env: &mut Env<'_, Self>) {
        let machine = self.raft.state_machine();
        let mut records = Vec::new();
        let base = match machine.keeps_all_after(self.ledger.last_index()) {
            true => machine.installed(),
            false => Some(machine.present()),
        };
        if let Some(installed) = base {
            let place = (installed.last_applied.term, installed.last_applied.index);
            records.extend(self.ledger.rebase(installed.hash, installed.at_ms, place));
        }
        let applied = machine.applied_after(self.attested).cloned().collect();
        records.extend(self.ledger.attest(applied, wall_ms(env)));
        self.attested = last;
        if !records.is_empty() {
            records.into_iter().for_each(|record| env.write(FabricRecord::Ledger(record)));
            env.flush();
        }
    }

    /// Tells the content plane which blobs the workloads placed here need.
    pub(super) fn update_references(&mut self, env: &mut Env<'_, Self>) {
        let shape = self.raft.state_machine().shape();
        let last = Some(shape.last_applied.index);
        // After a restart the log is applied again. Until it is where it was, which the chain
        // knows, the references are unknown.
        if last == self.references_at || shape.last_applied.index < self.ledger.last_index() {
            return;
        }
        self.content.refer(self.needed_blobs(shape), env.now());
        self.references_at = last;
    }

    /// The blobs that workloads placed here need in this shape.
    pub(crate) fn needed_blobs(&self, shape: &MeshShape) -> BTreeSet<ContentHash> {
        let own = self.options.record.node_id;
        let here = shape.placements.iter().filter(|(_, placement)| placement.nodes.contains(&own));
        let needed = here.filter_map(|(id, _)| shape.workloads.get(id));
        needed.flat_map(|workload| workload.content.iter().copied()).collect()
    }
}
