//! Finds the limits of a flow: the steps that succeed only a few times, and the stocks and quotas of the seed data.
//!
//! Hundreds of replays would cost too much. So the study lowers a number in the simulated database, and checks that
//! exactly one further replay succeeds.

use std::collections::BTreeSet;

use stormglass_flows::{Marks, Replay};
use stormglass_stores::{Cell, Table};

use super::Studied;
use super::pages::MOST_WRITES;
use super::student::Student;
use crate::automatic::footprint::census::{Column, ONE, Quantity};
use crate::automatic::footprint::gaps::{Gap, Trial};
use crate::flows::StepId;
use crate::flows::detour::{Edge, Limit};

/// Most repetitions of a step.
pub(super) const MOST_TIMES: u8 = 11;
/// Most columns that are lowered, and most numbers for each.
const MOST_COLUMNS: usize = 4;
const MOST_NUMBERS: usize = 5;
/// The earlier trials would have used up a smaller stock.
const SMALLEST_STOCK: i128 = 10 * ONE;
/// A limit of the rate is approximate by design.
pub(super) const TOO_MANY_REQUESTS: u16 = 429;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Attempted {
    Success,
    Refusal,
    Error,
}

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

impl Student<'_, '_> {
    /// Repeats each step that may use up a balance or a token of its own replay, until it is refused.
    pub(super) fn repeat_steps(
        &mut self,
        flow: usize,
        studied: &mut Studied,
    ) -> Result<(), String> {
        let whole =
            self.bench.seen.whole_replay(&self.read[flow]).filter(|_| !self.in_turns.has_failure());
        let spends =
            |step: usize| whole.iter().filter_map(|it| it.at(step)).any(|it| it.spends_token());
        let all = self.steps(flow).filter(|it| {
            it.step > 0 && whole.is_some() && (spends(it.step) || studied.footprints.adds_up(*it))
        });
        let all = all.collect();
        for step in self.at_most(MOST_WRITES, (Trial::Repetitions, flow), all) {
            if let Some(times @ 1..) = self.successes(step, studied)?
                && self.successes(step, studied)? == Some(times)
            {
                studied.detours[flow].edges.push((step.step, Edge::Repeated(times - 1)));
            }
        }
        Ok(())
    }

    /// The number of times that a step of one replay succeeds, if it is then refused.
    fn successes(&mut self, step: StepId, studied: &mut Studied) -> Result<Option<u8>, String> {
        let Some(mut replay) = self.after(step.flow, step.step)? else { return Ok(None) };
        self.bench.request(&mut replay)?;
        for times in 0..=if studied.footprints.adds_up(step) { MOST_TIMES } else { 1 } {
            match self.step_at_limit(step, &mut replay.clone(), studied)? {
                Attempted::Success => {}
                Attempted::Refusal => return Ok(Some(times)),
                Attempted::Error => return Ok(None),
            }
        }
        if studied.footprints.adds_up(step) {
            studied.extent.leave_out_high_limit(&self.flows.operation(step));
        }
        Ok(None)
    }

    /// Makes a step that a limit may refuse.
    pub(super) fn step_at_limit(
        &mut self,
        step: StepId,
        replay: &mut Replay,
        studied: &Studied,
    ) -> Result<Attempted, String> {
        let refuses = |status| (300..500).contains(&status) && status != TOO_MANY_REQUESTS;
        Ok(match self.bench.step(replay)? {
            Ok(it) if studied.is_news(step, &Marks::of(&it.headers, &it.body)) => {
                Attempted::Refusal
            }
            Ok(_) => Attempted::Success,
            Err(it) if it.answer.as_ref().is_some_and(|it| refuses(it.status)) => {
                Attempted::Refusal
            }
            Err(_) => Attempted::Error,
        })
    }

    pub(super) fn lower_limits(
        &mut self,
        flow: usize,
        studied: &mut Studied,
    ) -> Result<(), String> {
        let uses = studied.footprints.of_replay(flow);
        let candidates = self.candidates(flow, &uses);
        let stocks = uses.iter().filter(|(quantity, used)| quantity.is_sum() && *used < 0);
        for (stock, _) in stocks {
            if candidates.iter().all(|(_, limit)| Some(&limit.column) != stock.column()) {
                studied.extent.leave_out_stock(stock);
            }
        }
        // A lowered limit would fail a check of the user.
        if self.bench.manifest.has_own_checks() {
            for (_, Limit { column: Column { table, name }, .. }) in candidates {
                studied.extent.leave_out_for_own_checks(format!("the last unit of {table}.{name}"));
            }
            return Ok(());
        }
        for (used, mut limit) in self.at_most(MOST_COLUMNS, (Trial::Limits, flow), candidates) {
            let amount = Quantity::Sum(limit.column.clone());
            // A quota of 0 often means that there is none.
            let refused = match self.bench.set(&limit, if used < 0 { 0 } else { ONE })? {
                true => self.refused_step(flow)?,
                false => {
                    studied.extent.leave_out_stock(&amount);
                    continue;
                }
            };
            let enough = if refused.is_some() {
                self.enough_for_one(flow, &limit, (used, &uses))?
            } else {
                None
            };
            if !self.bench.set(&limit, limit.numbers[1])?
                || refused.is_some() && self.refused_step(flow)?.is_some()
            {
                return Err(format!("the limit in {} cannot be restored", amount.place()));
            }
            if let Some((step, enough)) = refused.zip(enough) {
                limit.numbers[0] = enough;
                studied.detours[flow].edges.push((step, Edge::LastUnit(limit.column.clone())));
                studied.detours[flow].limits.push(limit);
            } else if refused.is_some() {
                self.bench.gaps.insert(Gap::UnknownLimit(amount.place()));
            }
        }
        Ok(())
    }

    fn refused_step(&mut self, flow: usize) -> Result<Option<usize>, String> {
        let mut replay = self.replay(flow);
        self.bench.finish(&mut replay).map(|_| replay.step())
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
                        Limit { server, column, numbers: [0, seeded] },
                    )));
                }
            }
        }
        all.sort_by_key(|it| it.0);
        all.into_iter().map(|((used, _), limit)| (used, limit)).collect()
    }

    /// The number with which exactly one replay succeeds at the start of a run.
    ///
    /// A stock falls by what is `used`. A quota is compared with one of the growing `uses`, which the trials have raised.
    fn enough_for_one(
        &mut self,
        flow: usize,
        limit: &Limit,
        (used, uses): (i128, &[(Quantity, i128)]),
    ) -> Result<Option<i128>, String> {
        let (base, unit) =
            (self.bench.survey.base.census(), |it: &Quantity| if it.is_sum() { 1 } else { ONE });
        let growing = uses.iter().filter(|it| it.1 > 0 && used == 0);
        let mut guesses = Vec::from_iter(growing.flat_map(|(it, by)| {
            [0, base.amount(it)].map(|old| (Some(it), (old + by) * unit(it)))
        }));
        guesses.extend([-used, ONE, 2 * ONE].into_iter().filter(|_| used < 0).map(|it| (None, it)));
        guesses.sort_by_key(|(it, _)| it.is_some_and(|it| it.owner() != limit.column.table));
        guesses.dedup();
        for (quantity, enough) in guesses.into_iter().take(MOST_NUMBERS) {
            self.bench.settle(true)?;
            let growth = quantity.map_or(0, |it| {
                (self.bench.latest.census().amount(it) - base.amount(it)) * unit(it)
            });
            if self.bench.set(limit, enough + growth)? && self.refused_step(flow)?.is_none() {
                let mut second = self.replay(flow);
                if self.bench.finish(&mut second)?.is_some_and(|it| !it.is_error_of_server) {
                    return Ok(Some(enough));
                }
            }
        }
        Ok(None)
    }
}
