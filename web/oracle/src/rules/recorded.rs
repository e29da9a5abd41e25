//! Finds the rows in which an application has recorded the failure of some work. They excuse only that work.

use super::run::Run;
use crate::data::snapshot::Row;
use crate::excuses::{Doubt, Excuse, Reason};
use crate::footprints::model::{Measure, Work};
use crate::footprints::states::Signs;
use crate::steps::StepId;
use crate::totals::outcomes::Equation;

/// The rows that a check takes for a record.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Record {
    Failed,
    FailedOrUnfinished,
    /// Any row with a value that no row has at rest.
    Unusual,
}

impl Record {
    /// The number of these rows in a table, and their excuse.
    fn in_table(self, table: &str, signs: &Signs) -> Option<(u32, Excuse)> {
        let Signs { failed, unfinished, unusual, strange, .. } = signs;
        let (count, names) = match self {
            _ if *strange > 0 => (*strange, vec![table.to_owned()]),
            Record::Failed => (failed.count, failed.names(table)),
            _ if failed.count > 0 => (failed.count + unfinished.count, failed.names(table)),
            Record::FailedOrUnfinished => (unfinished.count, unfinished.names(table)),
            Record::Unusual => (unusual.count, unusual.names(table)),
        };
        (count > 0).then(|| (count, Reason::Recorded.of(names).with_doubt(Doubt::Rows)))
    }
}

impl Run<'_> {
    /// The records in each table that some steps write, with their number.
    fn records_of(
        &self,
        record: Record,
        concerns: impl Fn(StepId, &Work) -> bool,
    ) -> impl Iterator<Item = (u32, Excuse)> {
        self.totals.signs.iter().filter_map(move |(table, signs)| {
            let mut own = self.footprints.works.iter().filter(|(step, work)| concerns(*step, work));
            own.find(|(_, work)| work.tables.contains(table) || work.has_job_for(table, signs))?;
            let (count, excuse) = record.in_table(table, signs)?;
            let has_failure = self.footprints.has_failure(self.ledger, table, signs);
            Some((count, excuse.after_failure(has_failure)))
        })
    }

    /// The excuse of a step and of the earlier steps of its flow.
    pub(super) fn record_up_to(&self, last: StepId, record: Record) -> Option<Excuse> {
        let concerns = |step: StepId, _: &Work| step.flow == last.flow && step <= last;
        self.records_of(record, concerns).map(|(_, excuse)| excuse).min()
    }

    /// The excuse of some wrong rows of a table. Each needs a record of a step that writes this table.
    pub(super) fn record_for(&self, table: &str, wrong_rows: usize) -> Option<Excuse> {
        let writes = |_, work: &Work| work.tables.contains(table);
        let all = Vec::from_iter(self.records_of(Record::FailedOrUnfinished, writes));
        let records: usize = all.iter().map(|(count, _)| *count as usize).sum();
        all.into_iter().map(|(_, excuse)| excuse).min().filter(|_| records >= wrong_rows)
    }

    /// The excuse of a row that is a record itself.
    pub(super) fn record_in(&self, row: &Row) -> Option<Excuse> {
        let signs = self.footprints.states.signs_of_row(row);
        let (_, excuse) = Record::FailedOrUnfinished.in_table(&row.table, &signs)?;
        Some(excuse.after_failure(self.footprints.has_failure(self.ledger, &row.table, &signs)))
    }

    /// The excuse of steps that have all succeeded at a limit: a row records that one has lost, and its amounts are not taken.
    /// A lowered column has its seeded number again, so the record alone counts there.
    pub(super) fn record_of_loser(&self, racing: &[StepId], is_lowered: bool) -> Option<Excuse> {
        if is_lowered {
            let concerns = |step: StepId, _: &Work| racing.iter().any(|it| it.flow == step.flow);
            let (_, excuse) = self.records_of(Record::Failed, concerns).min()?;
            return Some(excuse.after_failure(true));
        }
        let mut footprints = self.footprints.valid_for(self.ledger).into_owned();
        footprints.measures.retain(Measure::is_atomic);
        let equation = Equation::new(&footprints, self.ledger, &self.totals);
        Some(equation.needed_failure_of(racing)?.with_doubt(Doubt::Rows))
    }
}
