//! Learns where the texts of replays are stored, and which pages show them.

use std::collections::BTreeSet;

use stormglass_flows::Sign;
use stormglass_oracle::data::census::Column;
use stormglass_oracle::gaps::Trial;
use stormglass_oracle::references::values::Texts;
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::{FEW_USERS, MOST_SCRIPTS};

use super::experiment::Experiment;

impl Experiment<'_, '_> {
    /// The columns that still have the texts of the first replays of a flow. Later replays may overwrite any other.
    pub(super) fn columns_with_texts(&self, flow: usize) -> BTreeSet<Column> {
        let bench = &self.bench;
        let columns_of = |replay| {
            let places = Texts::of([replay]).places(&bench.latest, |_| true);
            BTreeSet::from_iter(places.into_iter().map(|place| place.column))
        };
        let first = bench.seen.whole_replays(&self.read[flow]).take(2 * FEW_USERS);
        let mut columns = first.map(columns_of).reduce(|all, it| &all & &it).unwrap_or_default();
        let (tokens, restless) = (&bench.behaviour.tokens, &bench.behaviour.restless_tables);
        columns.retain(|it| !tokens.contains(&it.table) && !restless.contains(&it.table));
        columns
    }

    /// The steps that are meant to change data.
    pub(super) fn writes(&self, flow: usize) -> Vec<usize> {
        let is_write = |it: &StepId| {
            !self.flows.step(*it).is_query()
                || self.studied.knowledge.footprints.has_lasting_effect(*it)
        };
        self.steps(flow).filter(is_write).map(|it| it.step).collect()
    }

    /// The reads after the first write. Those with the user's own texts come first.
    pub(super) fn pages(&mut self, flow: usize, writes: &[usize]) -> Vec<usize> {
        let (seen, mut requests) = (&self.bench.seen, BTreeSet::new());
        let mut reads = Vec::from_iter(
            self.visits.iter().filter(|it| it.step.flow == flow && it.answer.status == 200),
        );
        reads.retain(|it| !writes.contains(&it.step.step) && writes.first() < Some(&it.step.step));
        reads.retain(|it| {
            requests.insert((
                &it.request.url.target,
                &it.request.body,
                self.flows.step(it.step).user(),
            ))
        });
        reads.sort_by_key(|it| {
            (seen.own.get(&it.step).is_none_or(BTreeSet::is_empty), seen.shared.contains(&it.step))
        });
        let reads =
            reads.iter().map(|it| it.step.step).filter(|_| !self.serial.has_failure()).collect();
        self.at_most(MOST_SCRIPTS, (Trial::Pages, flow), reads)
    }

    /// The texts that a page of the very first user still shows, unless it lists the items of others.
    pub(super) fn lasting(
        &mut self,
        read: StepId,
    ) -> Result<Option<(usize, BTreeSet<Sign>)>, String> {
        let seen = &self.bench.seen;
        let first = seen.whole_replays(&self.read[read.flow]).next().cloned();
        let Some(first) = first.filter(|_| !seen.shared.contains(&read)) else { return Ok(None) };
        let usual = seen.own.get(&read).cloned().unwrap_or_default();
        let texts = self.look(&first, read.step)?.map(|answer| &first.signs(&answer) & &usual);
        Ok(texts.filter(|it| !it.is_empty()).map(|it| (read.step, it)))
    }
}
