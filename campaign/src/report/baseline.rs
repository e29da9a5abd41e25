//! The lines of a report on the test itself: a failure without any fault, and warnings of gaps.

use stormglass_simulator::internal::CounterKind;
use stormglass_simulator::internal::strategy::Baseline;
use stormglass_simulator::internal::strategy::effort::SEEDS;
use stormglass_simulator::{GapKind, Signature, Tally};

use super::data::{Found, Report};
use crate::words::counted;

/// The verdict on a test whose fault-free run fails. It is also the name of a counter in the report.
pub(crate) const FAILS_WITHOUT_FAULT: &str = "this fails without any fault";

/// The tally of a counter that stands for the whole campaign.
pub(super) const ONCE: Tally = Tally { runs: 1, total: 1, most: 1 };

/// The name of the counter that marks one failure of the fault-free run.
fn counter_of(signature: &str) -> String {
    format!("{FAILS_WITHOUT_FAULT}: {signature}")
}

impl Report {
    /// True if the fault-free run has failed. The report then has only that run, and counts it as one seed.
    pub fn fails_without_faults(&self) -> bool {
        self.facts.contains_key(FAILS_WITHOUT_FAULT)
    }

    /// True if a failure occurs in the fault-free run, whether or not the search has gone on.
    #[doc(hidden)]
    pub fn needs_no_fault(&self, found: &Found) -> bool {
        self.fails_without_faults() || self.facts.contains_key(&counter_of(&found.signature))
    }

    /// Marks the failures of the fault-free run, after which the search has gone on.
    pub(crate) fn with_failures_of_baseline<'s>(
        mut self,
        signatures: impl Iterator<Item = &'s Signature>,
    ) -> Report {
        self.facts.extend(signatures.map(|it| (counter_of(&it.to_string()), ONCE)));
        self
    }

    /// The gaps of the test that all seeds have shown, such as a server that is never contacted. They fail no campaign.
    pub fn warnings(&self) -> impl Iterator<Item = &str> {
        self.kinds().filter_map(|(kind, _)| kind.warning())
    }

    /// Marks the report as that of the fault-free run.
    pub(crate) fn of_baseline(mut self) -> Report {
        self.facts = [FAILS_WITHOUT_FAULT, SEEDS].map(|name| (name.to_owned(), ONCE)).into();
        (self.reached, self.unreached) = Default::default();
        self
    }

    /// Lets the fault-free run stand for the seeds, of which none was run. It shows the gaps of the workload, and the
    /// checks that have seen nothing.
    pub(super) fn judge_by(&mut self, baseline: &Baseline) {
        baseline.warnings.iter().for_each(|text| self.add_gap(GapKind::Workload, text, ""));
        if self.failures.is_empty() {
            let counter = |reason: &String| (CounterKind::Unjudged(reason).to_string(), ONCE);
            self.facts.extend(baseline.unjudged.iter().map(counter));
        }
    }

    /// Adds a warning if requests of the fault-free run have had an unknown outcome.
    pub(crate) fn with_unanswered_of(mut self, baseline: &Baseline) -> Report {
        // A known failure may be their cause.
        if baseline.unanswered > 0 && baseline.outcome.failure.is_none() {
            let requests = counted(baseline.unanswered, "request");
            let gap = format!(
                "without any fault, {requests} ended with a timeout or an error of the server"
            );
            self.facts.insert(CounterKind::Warning(&gap).to_string(), ONCE);
        }
        self
    }

    /// Removes the warnings that some seed has not raised. A run that fails ends early, and shows no gap.
    pub(super) fn keep_common_warnings(&mut self) {
        let (seeds, failing) =
            (self.seeds_run, self.failures.iter().map(|it| it.count).sum::<u64>());
        let is_common = |tally: &Tally| tally.runs >= seeds && failing < seeds;
        self.facts
            .retain(|name, tally| CounterKind::of(name).warning().is_none() || is_common(tally));
    }
}
