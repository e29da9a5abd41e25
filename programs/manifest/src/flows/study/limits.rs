//! Finds the stocks and the quotas of the seed data, and lets two users race for their last unit.
//!
//! Hundreds of replays would cost too much. So the study lowers a number in the simulated database, and checks that
//! exactly one further replay succeeds.

use std::collections::BTreeSet;

use stormglass_oracle::data::census::{Column, ONE, Quantity};
use stormglass_oracle::gaps::{Gap, Trial};
use stormglass_oracle::references::Reference;
use stormglass_oracle::script::Script;
use stormglass_oracle::thresholds::{MOST_SCRIPTS, MOST_WRITES};
use stormglass_stores::{Cell, Table};

use super::experiment::Experiment;
use super::samples::is_decision;
use crate::flows::stores::Limit;

/// The earlier trials would have used up a smaller stock.
const SMALLEST_STOCK: i128 = 10 * ONE;

/// The columns of a table that are no keys, each with its largest number.
fn amounts<'t>(name: &'t str, table: &'t Table) -> impl Iterator<Item = (Column, i128)> + 't {
    let columns =
        table.columns.iter().enumerate().skip(1).filter(|it| !table.foreign_keys.contains(it.1));
    columns.filter_map(move |(nth, column)| {
        let largest = table
            .rows
            .iter()
            .filter_map(|row| if let Cell::Number(it) = row[nth] { Some(it) } else { None })
            .max();
        Some((
            Column { table: name.to_owned(), name: column.clone() },
            largest.filter(|it| *it >= SMALLEST_STOCK)?,
        ))
    })
}

impl Experiment<'_, '_> {
    pub(super) fn script_limits(&mut self, flow: usize) {
        let uses = self.studied.knowledge.footprints.of_replay(flow);
        let candidates = self.candidates(flow, &uses);
        for (stock, _) in uses.iter().filter(|(quantity, used)| quantity.is_sum() && *used < 0) {
            if candidates.iter().all(|(_, limit)| Some(&limit.column) != stock.column()) {
                self.studied.extent.leave_out_stock(stock);
            }
        }
        // A lowered limit would fail a check of the user.
        if self.bench.manifest.has_own_checks() {
            for (_, Limit { column, .. }) in candidates {
                self.studied.extent.leave_out_for_own_checks(format!("the last unit of {column}"));
            }
            return;
        }
        for (used, limit) in self.at_most(MOST_SCRIPTS, (Trial::Limits, flow), candidates) {
            // A quota of 0 often means that there is none.
            match self.failures_with(flow, &limit, if used < 0 { 0 } else { ONE }).as_deref() {
                None => self.studied.extent.leave_out_stock(&Quantity::Sum(limit.column)),
                Some(&[Some(failure), ..]) => {
                    self.script_last_unit(flow, limit, failure, (used, &uses))
                }
                Some(_) => {}
            }
        }
    }

    /// The failures of two users in a row, or of the first one, once a limit has a number. `None` if it cannot be set.
    fn failures_with(
        &mut self,
        flow: usize,
        limit: &Limit,
        number: i128,
    ) -> Option<Vec<Option<(usize, u16)>>> {
        let whole = Script::up_to(self.steps(flow).count());
        self.branch(Trial::Limits, |it| {
            if !it.bench.set(limit, number)? {
                return Ok(None);
            }
            let mut failures = Vec::new();
            while failures.len() < 2 && failures.iter().all(Option::is_none) {
                let mut played = it.begin_script(flow);
                it.play(&mut played, &whole.before)?;
                failures.push(played.failure);
            }
            Ok(Some(failures))
        })?
    }

    /// Looks for the number with which exactly one replay succeeds at the start of a run.
    ///
    /// A stock falls by what is `used`. A quota is compared with one of the growing `uses`, which the trials have raised.
    fn script_last_unit(
        &mut self,
        flow: usize,
        limit: Limit,
        failure: (usize, u16),
        (used, uses): (i128, &[(Quantity, i128)]),
    ) {
        let [base, latest] = [&self.bench.survey.base, &self.bench.latest].map(|it| it.census());
        let unit = |it: &Quantity| if it.is_sum() { 1 } else { ONE };
        let mut guesses = Vec::new();
        for (quantity, by) in uses.iter().filter(|(_, by)| *by > 0 && used == 0) {
            let (old, growth) =
                (base.amount(quantity), latest.amount(quantity) - base.amount(quantity));
            let is_foreign = quantity.owner() != limit.column.table;
            guesses.extend(
                [0, old]
                    .map(|old| (is_foreign, (old + by) * unit(quantity), growth * unit(quantity))),
            );
        }
        guesses.extend(
            [-used, ONE, 2 * ONE].into_iter().filter(|_| used < 0).map(|it| (false, it, 0)),
        );
        guesses.sort_by_key(|(is_foreign, ..)| *is_foreign);
        guesses.dedup();
        for (_, last_unit, growth) in guesses.into_iter().take(MOST_WRITES) {
            if let Some(&[None, Some((_, status))]) =
                self.failures_with(flow, &limit, last_unit + growth).as_deref()
                && is_decision(status)
            {
                let script =
                    Script::last_unit(limit.column.clone(), failure.0, self.steps(flow).count());
                self.add_race(
                    flow,
                    script,
                    vec![Reference { failure: Some(failure), ..Reference::default() }],
                );
                return self.studied.limits.push(Limit { last_unit, ..limit });
            }
        }
        self.bench.gaps.insert(Gap::UnknownLimit(limit.column.to_string()));
    }

    /// The amounts in the seeded tables that a flow updates or refers to, each with its change in one replay. Stocks come first.
    fn candidates(&self, flow: usize, uses: &[(Quantity, i128)]) -> Vec<(i128, Limit)> {
        let rows = self.visits.iter().filter(|it| it.step.flow == flow).flat_map(|it| &it.rows);
        let stem =
            |name: &str| name.to_lowercase().trim_end_matches(['s', 'e', 'i', 'y', '_']).to_owned();
        let keys = rows
            .flat_map(|it| it.cells.keys())
            .map(|it| stem(it.to_lowercase().trim_end_matches("id").trim_end_matches("code")));
        let (keys, mut all) = (BTreeSet::from_iter(keys.filter(|it| it.len() > 2)), Vec::new());
        for (server, address) in self.bench.servers().iter().enumerate() {
            for (name, table) in self
                .bench
                .survey
                .base
                .stores
                .get(&address.to_string())
                .iter()
                .flat_map(|it| it.tables())
            {
                let is_updated = uses.iter().any(|it| it.0.is_sum() && it.0.owner() == name);
                for (column, seeded) in amounts(name, table)
                    .filter(|_| is_updated || keys.iter().any(|it| stem(name).ends_with(it)))
                {
                    let used = uses
                        .iter()
                        .find(|it| it.0 == Quantity::Sum(column.clone()))
                        .map_or(0, |it| it.1);
                    all.extend((used <= 0).then_some((
                        (used, !is_updated),
                        Limit { server, column, last_unit: 0, seeded },
                    )));
                }
            }
        }
        all.sort_by_key(|it| it.0);
        all.into_iter().map(|((used, _), limit)| (used, limit)).collect()
    }
}
