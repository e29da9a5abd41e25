//! Finds the rows that a request writes only while a worker is still busy, such as a note that one job waits for another.
//!
//! A delay lets the worker overtake the request, which then rightly takes another path. The missing work of a job that has come too
//! early is a bug, though. So a table is excused only if the request itself writes it, and if all other data are as usual.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::NodeId;

use super::Studied;
use super::student::Student;
use crate::automatic::footprint::census::Quantity;
use crate::flows::Ledger;

/// The further time of each statement of a slow node. A short job ends within it, and a request stays below usual timeouts.
const DELAY: Duration = Duration::from_millis(100);

impl Student<'_, '_> {
    pub(super) fn vary_pace(&mut self, flow: usize, studied: &mut Studied) -> Result<(), String> {
        let (services, workers) = self.bench.services_and_workers();
        if workers.is_empty() {
            return Ok(());
        }
        let tables = self.skipped_tables(flow, &services, studied)?.unwrap_or_default();
        // The rows must return if the workers are slow, too. Otherwise a timeout has lost them.
        let are_optional = !tables.is_empty()
            && tables.iter().all(|it| studied.footprints.has_one_writer(it))
            && tables.is_subset(&self.own_tables(flow, &workers)?)
            && self
                .skipped_tables(flow, &[services, workers].concat(), studied)?
                .is_some_and(|it| it.is_empty());
        if are_optional {
            studied.footprints.measures.retain(|it| !tables.contains(it.quantity.owner()));
            for places in &mut studied.values.kept {
                places.retain(|it| !tables.contains(&it.1.table));
            }
            studied.extent.leave_out_optional(tables);
        }
        Ok(())
    }

    /// The tables that get no rows if some nodes are slow during the writes of a flow. `None` if a step fails, or other data differ.
    fn skipped_tables(
        &mut self,
        flow: usize,
        slow: &[NodeId],
        studied: &Studied,
    ) -> Result<Option<BTreeSet<String>>, String> {
        let mut replay = self.replay(flow);
        self.bench.settle(true)?;
        for step in self.steps(flow) {
            let delay = DELAY * u32::from(!self.is_read(step));
            if !self.bench.slow_step(&mut replay, slow, delay)? {
                return self.bench.settle(true).map(|_| None);
            }
        }
        let amounts = self.bench.settle(true)?.amounts;
        let surplus = studied.footprints.surplus(&Ledger::of_answered(self.steps(flow)), &amounts);
        let skipped = surplus.iter().filter(|(quantity, amount)| {
            matches!(quantity, Quantity::Rows(_)) && *amount < 0 && amounts.amount(quantity) == 0
        });
        let tables = BTreeSet::from_iter(skipped.map(|it| it.0.owner().to_owned()));
        Ok(surplus.iter().all(|it| tables.contains(it.0.owner())).then_some(tables))
    }

    /// The tables to which the writes of a flow add rows before a slow worker can.
    fn own_tables(&mut self, flow: usize, workers: &[NodeId]) -> Result<BTreeSet<String>, String> {
        let (mut replay, mut tables) = (self.replay(flow), BTreeSet::new());
        for step in self.steps(flow) {
            let is_write = !self.is_read(step);
            if !self.bench.slow_step(&mut replay, workers, 10 * DELAY * is_write.into())? {
                break;
            }
            let rows = self.bench.measure()?.written.into_iter();
            tables.extend(rows.filter(|it| is_write && it.is_new).map(|it| it.table));
            self.bench.settle(is_write)?;
        }
        Ok(tables)
    }
}
