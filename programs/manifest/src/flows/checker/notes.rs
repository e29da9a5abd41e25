//! The results of the checker of data, for the [ghost state](crate::checkers::Checkers).

use std::collections::{BTreeMap, BTreeSet};

use stormglass_history::CallId;
use stormglass_machine::NodeId;
use stormglass_oracle::data::snapshot::Snapshot;
use stormglass_oracle::excuses::Excuse;
use stormglass_oracle::finding::Finding;
use stormglass_oracle::gaps::{Gap, Omission};
use stormglass_oracle::rules::Judgement;
use stormglass_oracle::steps::StepId;
use stormglass_outside::Effect;
use stormglass_simulator::Counters;

use crate::flows::study::Extent;

#[derive(Default)]
pub(crate) struct Notes {
    pub(super) finding: Option<Finding>,
    /// A finding whose excuse [needs a fault](Excuse::needs_fault).
    unfounded: Option<Finding>,
    /// See [`Judgement::given_up`].
    given_up: Option<Finding>,
    pub(super) excuses: Vec<Excuse>,
    pub(super) gaps: BTreeSet<Gap>,
    pub(super) omissions: BTreeSet<Omission>,
    /// It checks the recovery after its answer, so the run must go on.
    pub(crate) continues: bool,
    /// An early check has found the data right, and no user who has left after an error.
    pub(crate) is_conclusive: bool,
    /// See [`Judgement::copy`].
    pub(crate) copy: Option<Effect>,
    pub(crate) calm_copy: Option<Effect>,
    /// The steps that make the outside calls of each pattern.
    pub(crate) callers: BTreeMap<String, BTreeSet<StepId>>,
    pub(crate) extent: Extent,
    /// The warnings about steps that may not replay as recorded.
    pub(crate) doubts: Vec<String>,
    /// The names of the findings and the quantities that the manifest has accepted.
    pub(crate) accepted: Vec<String>,
    /// The reason why the data could not be read after the faults.
    pub(crate) unread: Option<String>,
    /// The nodes that have a database of SQLite.
    pub(crate) with_sqlite: Vec<NodeId>,
    /// The data before the first request, and those that the finding is about.
    pub(crate) snapshots: [Snapshot; 2],
    /// The calls of flows, each with the number of its replay.
    pub(super) calls: Vec<(CallId, Option<u64>)>,
    /// The latest call of the checker itself.
    pub(super) check: Option<CallId>,
}

impl Notes {
    /// The finding of a run. A run `is_calm` if it has had no fault but a stall, and `is_brief` if that was short and has met one user.
    pub(crate) fn finding(&self, is_calm: bool, is_brief: bool) -> Option<&Finding> {
        let unfounded = self.unfounded.as_ref().filter(|_| is_calm);
        self.finding.as_ref().or(unfounded).or(self.given_up.as_ref().filter(|_| is_brief))
    }

    /// The calls that show a finding. If there are several, the check comes first, as it contradicts one of them.
    pub(crate) fn calls_of(&self, finding: &Finding) -> Vec<CallId> {
        let call_of = |replay: &u64| self.calls.iter().find(|(_, number)| *number == Some(*replay));
        let calls =
            BTreeSet::from_iter(finding.replays.iter().filter_map(call_of).map(|(call, _)| *call));
        self.check.filter(|_| calls.len() > 1).into_iter().chain(calls).collect()
    }

    /// Adds the gaps of a run to its scope, and the excuses that have let it pass.
    pub(crate) fn count(&self, is_calm: bool, is_brief: bool, counters: &mut Counters) {
        self.gaps.iter().for_each(|gap| gap.count(counters));
        self.omissions.iter().for_each(|omission| omission.count(counters));
        if self.finding(is_calm, is_brief).is_none() {
            self.excuses.iter().for_each(|excuse| excuse.count(counters));
        }
    }

    /// Keeps the judgement of some data.
    pub(super) fn keep(&mut self, judgement: Judgement, snapshot: &Snapshot) {
        let needs_fault = |it: &Finding| it.excuse.as_ref().is_some_and(|it| it.needs_fault);
        self.finding = judgement.findings.into_iter().next();
        self.unfounded = judgement.open.into_iter().find(needs_fault);
        (self.given_up, self.excuses, self.gaps) =
            (judgement.given_up, judgement.excuses, judgement.gaps);
        (self.copy, self.calm_copy) = (judgement.copy, judgement.calm_copy);
        self.omissions.extend(judgement.omissions);
        self.accepted.extend(judgement.accepted);
        if self.finding(true, true).is_some() {
            self.snapshots[1] = snapshot.clone();
        }
        if judgement.has_accepted_totals {
            self.extent.leave_out_values_beside_accepted();
        }
    }
}
