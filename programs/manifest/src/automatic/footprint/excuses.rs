//! The correct designs that explain a difference from the footprints.
//!
//! An excuse needs a failed request or job, and covers only the work of the steps that write its rows. The scope names each
//! excuse that a run has needed.

use std::collections::BTreeSet;

use stormglass_decoders::secrets::masked;
use stormglass_simulator::internal::ScopePart;
use stormglass_simulator::{Counters, GapKind};

use super::census::Column;
use super::detours::Outcome;
use super::model::{Footprints, Work};
use super::outcomes::Run;
use super::snapshot::Row;
use super::states::Signs;
use crate::flows::{Ledger, StepId};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Design {
    RecordedFailure,
    Halfway,
    OpenCall,
    LogOfAttempts,
    Bookkeeping,
    Notification,
    OnDemand,
    Cancellation,
}

/// The order is that of their strength: a run needs a later excuse only if the earlier ones do not explain its data.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Excuse {
    /// No request of a client and no job has failed. So it holds only if a fault may have failed a call of the application.
    pub(super) needs_fault: bool,
    /// It switches a comparison off, and no other check takes its place.
    is_unverified: bool,
    design: Design,
    /// Its tables with the states of their rows, or its calls.
    names: BTreeSet<String>,
}

impl Design {
    fn reason(self) -> &'static str {
        match self {
            Design::RecordedFailure => "the application has recorded a failure",
            Design::Halfway => "a row shows that its work has stopped halfway",
            Design::OpenCall => "a retry would complete the outside call of a failed request",
            Design::LogOfAttempts => "a further row logs an attempt",
            Design::Bookkeeping => "a failed request may count or leave a token",
            Design::Notification => {
                "a failed request may make or omit a call that is safe to repeat"
            }
            Design::OnDemand => "a retry would reuse the rows of a failed request",
            Design::Cancellation => {
                "a further call to the same host may have cancelled the repetition"
            }
        }
    }

    pub(super) fn of(self, names: impl IntoIterator<Item = String>) -> Excuse {
        let names = names.into_iter().collect();
        Excuse { needs_fault: false, is_unverified: false, design: self, names }
    }
}

impl Excuse {
    pub(super) fn unverified_if(self, is_unverified: bool) -> Excuse {
        Excuse { is_unverified, ..self }
    }

    pub(super) fn after_failure(self, has_failure: bool) -> Excuse {
        Excuse { needs_fault: !has_failure, ..self }
    }

    pub(super) fn count(&self, counters: &mut Counters) {
        for name in self.names.iter().map(|it| masked(it)) {
            counters.raise(ScopePart::Excused.of(&name, self.design.reason()));
            if self.is_unverified {
                let (text, remedy) = match self.design {
                    Design::Cancellation => (
                        format!("a repeated {name} may not have been cancelled"),
                        "give the call an idempotency key",
                    ),
                    _ => (
                        format!("wrong data may hide behind the rows of {name}"),
                        "check these rows in `checks.finally`",
                    ),
                };
                counters.raise(GapKind::Excused.of(&text, remedy));
            }
        }
    }
}

impl Work {
    /// Number of the rows of a table that record a failure of this work.
    pub(super) fn failures_in(&self, table: &str, signs: &Signs) -> u32 {
        let failed = if self.tables.contains(table) { signs.failed.count } else { 0 };
        failed + if self.has_background { signs.strange } else { 0 }
    }

    /// True if a job of this work may have left the signs of a table.
    fn has_job_for(&self, table: &str, signs: &Signs) -> bool {
        self.job_tables.contains(table) || self.has_background && signs.strange > 0
    }
}

impl Footprints {
    /// True if a request has failed, or if a job may have left the signs of a table.
    pub(super) fn has_failure(&self, ledger: &Ledger, table: &str, signs: &Signs) -> bool {
        let mut sent = self.works.iter().filter(|(step, _)| ledger.is_sent(*step));
        ledger.failed_steps().next().is_some()
            || sent.any(|(_, work)| work.has_job_for(table, signs))
    }
}

/// The rows that a check takes for a sign of open work.
#[derive(Clone, Copy)]
pub(super) enum Evidence {
    Failed,
    FailedOrUnfinished,
    /// Any row with a value that no row has at rest.
    Unusual,
}

impl Evidence {
    /// The number of these rows in a table, and their excuse.
    fn in_table(self, table: &str, signs: &Signs) -> Option<(u32, Excuse)> {
        let Signs { failed, unfinished, unusual, strange, .. } = signs;
        let (count, excuse) = match self {
            _ if *strange > 0 => (*strange, Design::RecordedFailure.of([table.to_owned()])),
            Evidence::Failed => (failed.count, Design::RecordedFailure.of(failed.names(table))),
            _ if failed.count > 0 => {
                (failed.count + unfinished.count, Design::RecordedFailure.of(failed.names(table)))
            }
            Evidence::FailedOrUnfinished => {
                (unfinished.count, Design::Halfway.of(unfinished.names(table)))
            }
            Evidence::Unusual => (unusual.count, Design::Halfway.of(unusual.names(table))),
        };
        (count > 0).then(|| (count, excuse.unverified_if(true)))
    }
}

impl Outcome<'_> {
    /// The tables in which some steps may have left a sign, each with the number of its rows and their excuse.
    fn signs_of(
        &self,
        evidence: Evidence,
        concerns: impl Fn(StepId, &Work) -> bool,
    ) -> impl Iterator<Item = (&str, u32, Excuse)> {
        let (footprints, ledger) = (&self.studied.footprints, &self.round.ledger);
        self.totals.signs.iter().filter_map(move |(table, signs)| {
            let mut own = footprints.works.iter().filter(|(step, work)| concerns(*step, work));
            own.find(|(_, work)| work.tables.contains(table) || work.has_job_for(table, signs))?;
            let (count, excuse) = evidence.in_table(table, signs)?;
            let has_failure = footprints.has_failure(ledger, table, signs);
            Some((&**table, count, excuse.after_failure(has_failure)))
        })
    }

    /// The excuse of a step and of the earlier steps of its flow, if their rows show that their work is open.
    pub(super) fn open_work_up_to(&self, last: StepId, evidence: Evidence) -> Option<Excuse> {
        let concerns = |step: StepId, _: &Work| step.flow == last.flow && step <= last;
        self.signs_of(evidence, concerns).map(|(.., excuse)| excuse).min()
    }

    /// The excuse of some wrong rows of a table. Each needs a row that shows the open work of a step which writes that table.
    pub(super) fn open_work_in(&self, table: &str, wrong_rows: usize) -> Option<Excuse> {
        let writes = |_, work: &Work| work.tables.contains(table);
        let all = Vec::from_iter(self.signs_of(Evidence::FailedOrUnfinished, writes));
        let open_rows: usize = all.iter().map(|(_, count, _)| *count as usize).sum();
        all.into_iter().map(|(.., excuse)| excuse).min().filter(|_| open_rows >= wrong_rows)
    }

    /// The excuse of a row that is in a passing or failed state itself.
    pub(super) fn open_row(&self, row: &Row) -> Option<Excuse> {
        let footprints = &self.studied.footprints;
        let signs = footprints.states.signs_of_row(row);
        let (_, excuse) = Evidence::FailedOrUnfinished.in_table(&row.table, &signs)?;
        Some(excuse.after_failure(footprints.has_failure(&self.round.ledger, &row.table, &signs)))
    }

    /// The excuse of steps that have raced for a limit. The study has not seen the rows at that limit, so their state is no
    /// sign by itself: one of these steps must have failed, or the sums must show that its work was given up.
    /// The sum of a column that the run has `lowered` shows nothing.
    pub(super) fn open_work_at_limit(
        &self,
        racing: &[StepId],
        lowered: Option<&Column>,
    ) -> Option<Excuse> {
        let ledger = &self.round.ledger;
        if ledger.failed_steps().any(|step| racing.contains(&step)) {
            let all = self.signs_of(Evidence::FailedOrUnfinished, |step, _| racing.contains(&step));
            return all.map(|(.., excuse)| excuse).min();
        }
        let mut footprints = self.studied.footprints.valid_for(ledger);
        if lowered.is_some() {
            footprints.to_mut().measures.retain(|it| it.quantity.column() != lowered);
        }
        let run = Run::new(&footprints, ledger, self.totals);
        Some(run.needed_failure_of(racing)?.unverified_if(true))
    }
}
