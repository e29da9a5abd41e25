//! Finds the rows that a request writes only while a worker is still busy, such as a note that one job waits for another.
//!
//! A delay lets the worker overtake the request, which then rightly takes another path. The missing work of a job that has come too
//! early is a bug, though. So a table is excused only if the request itself writes it, and if all other data are as usual.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::NodeId;

use super::experiment::Experiment;
use stormglass_oracle::data::census::Quantity;
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::thresholds::{DELAY, PAUSE};

impl Experiment<'_, '_> {
    /// The tables that a request writes only while a worker is busy.
    pub(super) fn optional_tables(&mut self, flow: usize) -> Result<BTreeSet<String>, String> {
        let (services, workers) = self.bench.services_and_workers();
        let tables = self.skipped_tables(flow, &services)?.unwrap_or_default();
        // The rows must return if the workers are slow, too. Otherwise a timeout has lost them.
        let are_optional = !tables.is_empty()
            && tables.iter().all(|it| self.studied.knowledge.footprints.has_one_writer(it))
            && tables.is_subset(&self.own_tables(flow, &workers)?)
            && self
                .skipped_tables(flow, &[services, workers].concat())?
                .is_some_and(|it| it.is_empty());
        Ok(if are_optional { tables } else { BTreeSet::new() })
    }

    /// The tables that get no rows if some nodes are slow during the writes of a flow. `None` if a step fails, or other data differ.
    fn skipped_tables(
        &mut self,
        flow: usize,
        slow: &[NodeId],
    ) -> Result<Option<BTreeSet<String>>, String> {
        let mut replay = self.replay(flow);
        self.bench.settle(true)?;
        for step in self.steps(flow) {
            let delay = if self.is_read(step) { Duration::ZERO } else { DELAY };
            if !self.bench.slow_step(&mut replay, slow, delay)? {
                return self.bench.settle(true).map(|_| None);
            }
        }
        let amounts = self.bench.settle(true)?.amounts;
        let surplus = self
            .studied
            .knowledge
            .footprints
            .surplus(&Ledger::of_answered(self.steps(flow)), &amounts);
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
            if !self.bench.slow_step(
                &mut replay,
                workers,
                if is_write { PAUSE } else { Duration::ZERO },
            )? {
                break;
            }
            let rows = self.bench.measure()?.written.into_iter();
            tables.extend(rows.filter(|it| is_write && it.is_new).map(|it| it.table));
            self.bench.settle(is_write)?;
        }
        Ok(tables)
    }
}
