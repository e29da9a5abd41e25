//! Finds the rows that a request writes only while a worker is still busy, such as a note that one job waits for another.
//!
//! A delay lets the worker overtake the request, which then rightly takes another path. The missing work of a job that has come too
//! early is a bug, though. So a table is excused only if the request itself writes it, and if all other data are as usual.

use std::collections::BTreeSet;
use std::time::Duration;

use super::Studied;
use super::student::Student;
use crate::automatic::footprint::census::Quantity;
use crate::flows::Ledger;

/// The further time of each statement of a slow node. A short job ends within it, and a request stays below usual timeouts.
const DELAY: Duration = Duration::from_millis(100);

impl Student<'_, '_> {
    pub(super) fn vary_pace(&mut self, flow: usize, studied: &mut Studied) -> Result<(), String> {
        if self.bench.services_and_workers().1.is_empty() {
            return Ok(());
        }
        let tables = self.differing_tables(flow, studied)?;
        if !tables.is_empty() && tables.is_subset(&self.own_tables(flow)?) {
            studied.footprints.measures.retain(|it| !tables.contains(it.quantity.owner()));
            studied
                .values
                .kept
                .iter_mut()
                .for_each(|it| it.retain(|it| !tables.contains(&it.1.table)));
            studied.extent.leave_out_optional(tables);
        }
        Ok(())
    }

    /// The tables that get no rows if the workers overtake the writes of a flow. There are none if any other data differ.
    fn differing_tables(
        &mut self,
        flow: usize,
        studied: &Studied,
    ) -> Result<BTreeSet<String>, String> {
        let ((services, _), mut replay) = (self.bench.services_and_workers(), self.replay(flow));
        self.bench.settle(true)?;
        for step in self.steps(flow) {
            let delay = DELAY * u32::from(!self.is_read(step));
            if !self.bench.slow_step(&mut replay, &services, delay)? {
                return Ok(BTreeSet::new());
            }
        }
        let amounts = self.bench.settle(true)?.amounts;
        let surplus = studied.footprints.surplus(&Ledger::of_answered(self.steps(flow)), &amounts);
        let tables =
            BTreeSet::from_iter(surplus.iter().filter_map(|(quantity, amount)| match quantity {
                Quantity::Rows(table) if *amount < 0 && amounts.amount(quantity) == 0 => {
                    Some(table.clone())
                }
                _ => None,
            }));
        let is_rest_usual = surplus.iter().all(|it| tables.contains(it.0.owner()));
        Ok(if is_rest_usual { tables } else { BTreeSet::new() })
    }

    /// The tables to which the writes of a flow add rows before a slow worker can.
    fn own_tables(&mut self, flow: usize) -> Result<BTreeSet<String>, String> {
        let ((_, workers), mut replay) = (self.bench.services_and_workers(), self.replay(flow));
        let mut tables = BTreeSet::new();
        for step in self.steps(flow) {
            let is_write = !self.is_read(step);
            if !self.bench.slow_step(&mut replay, &workers, 10 * DELAY * is_write.into())? {
                break;
            }
            let rows = self.bench.measure()?.written.into_iter();
            tables.extend(rows.filter(|it| is_write && it.is_new).map(|it| it.table));
            self.bench.settle(is_write)?;
        }
        Ok(tables)
    }
}
