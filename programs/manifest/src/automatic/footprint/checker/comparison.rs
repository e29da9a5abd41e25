//! Applies all checks of data to one round, and puts their findings in order.

use std::collections::BTreeSet;

use stormglass_history::CallId;
use stormglass_machine::Time;
use stormglass_outside::Effect;

use super::Checker;
use crate::automatic::footprint::detours::Outcome;
use crate::automatic::footprint::difference::Difference;
use crate::automatic::footprint::excuses::Excuse;
use crate::automatic::footprint::finding::Finding;
use crate::automatic::footprint::gaps::Gap;
use crate::automatic::footprint::outcomes::{Run, Totals};
use crate::automatic::footprint::round::Round;
use crate::automatic::footprint::snapshot::made_by_two_nodes;
use crate::automatic::footprint::verdict::{Failures, Verdict};
use crate::automatic::footprint::{HONEST, residue};
use crate::flows::{Ledger, Mishap, StepId};

/// The result of one round.
#[derive(Default)]
pub(super) struct Comparison {
    /// The first one counts. Those with an excuse are not among them.
    pub(super) findings: Vec<Finding>,
    /// The findings that open work excuses, or may excuse.
    pub(super) open: Vec<Finding>,
    /// See [`Notes::excused`](super::Notes::excused).
    pub(super) excused: Option<Finding>,
    pub(super) excuses: Vec<Excuse>,
    pub(super) gaps: BTreeSet<Gap>,
    /// The names of the findings that the manifest accepts.
    pub(super) accepted: Vec<String>,
    /// The sums differ as the manifest accepts, so the values of single rows are not compared.
    pub(super) has_accepted_sums: bool,
    pub(super) copy: Option<Effect>,
    /// See [`Notes::calm_copy`](super::Notes::calm_copy).
    pub(super) calm_copy: Option<Effect>,
    /// The step at which a user has left who may be blocked.
    pub(super) dead_end: Option<StepId>,
    /// The application may still take up work that it has given up.
    has_given_up: bool,
}

impl Comparison {
    /// False if a later round could differ.
    pub(super) fn is_final(&self) -> bool {
        self.findings.is_empty() && self.open.is_empty() && !self.has_given_up
    }
}

impl Checker {
    pub(super) fn compare(&self, round @ Round { ledger, snapshot, .. }: &Round) -> Comparison {
        let totals = &Totals::of(snapshot, &self.studied.footprints);
        let (flows, base) = ((&*self.flows, &self.read[..]), &self.notes.snapshots[0]);
        let outcome = Outcome::new(flows, &self.studied, base, round, totals);
        let mut result = Comparison { findings: outcome.foreign_values(), ..Comparison::default() };
        result.findings.extend(self.doubled_calls(round));
        let are_sums_right = self.compare_sums(&outcome, &mut result);
        let (findings, gaps) = (&mut result.findings, &mut result.gaps);
        if !result.has_accepted_sums {
            findings.extend(outcome.missing_files(&self.automatic, gaps));
            if let Some((step, excuse)) = outcome.dead_end() {
                result.dead_end = excuse.is_none().then_some(step);
                result.excuses.extend(excuse);
            }
        }
        if are_sums_right {
            findings.extend(outcome.of_detour());
            findings.extend(outcome.lost_values(&self.automatic, gaps));
            findings.extend(outcome.lost_number(&self.automatic));
            findings.extend(outcome.double_numbers(&self.automatic));
            findings.extend(outcome.broken_balances(&self.automatic));
            findings.extend(outcome.shared_states(&self.automatic));
        }
        findings.extend(self.unusual_answers(ledger));
        if let Some(trip) = &ledger.trip {
            let steps = round.unanswered.iter().map(|&step| StepId { flow: trip.flow, step });
            gaps.extend(steps.map(|step| Gap::Unanswered(self.flows.describe(step))));
        }
        let accepted = findings.extract_if(.., |it| self.automatic.accepts(&it.name));
        result.accepted.extend(accepted.map(|it| it.name));
        result.open = findings.extract_if(.., |it| it.excuse.is_some()).collect();
        result.excuses.extend(result.open.iter().filter_map(|it| it.excuse.clone()));
        result
    }

    fn doubled_calls(&self, Round { ledger, snapshot, .. }: &Round) -> Vec<Finding> {
        let doubled = self.studied.footprints.doubled.iter().filter(|(_, quantity)| {
            made_by_two_nodes(&snapshot.calls).any(|it| it.pattern == quantity.owner())
        });
        let doubled = doubled.map(|(step, quantity)| Difference::Doubled { step: *step, quantity });
        doubled.map(|it| self.describe(&[it], ledger)).collect()
    }

    /// Compares the data with the footprints. Returns true if they fit, perhaps with excuses.
    fn compare_sums(&self, outcome: &Outcome<'_>, result: &mut Comparison) -> bool {
        let (flows, Round { ledger, snapshot, .. }) = (&*self.flows, outcome.round);
        let accepts = |it: &Difference<'_>| self.automatic.accepts(&it.name(flows));
        let allowed = outcome.footprints();
        let runs = Vec::from_iter(allowed.iter().map(|it| Run::new(it, ledger, outcome.totals)));
        let best = |failures| {
            let verdicts = runs.iter().map(|run| run.verdict(failures, accepts));
            let best = verdicts.min_by_key(|(it, _)| matches!(it, Verdict::Differs(_)));
            best.unwrap_or((Verdict::Fits, Vec::new()))
        };
        let finding = |verdict: &Verdict<'_>| match verdict {
            Verdict::Differs(all) => Some(outcome.renamed(self.describe(all, ledger))),
            _ => None,
        };
        let (verdict, mut excuses) = best(Failures::Any);
        result.findings.extend(finding(&verdict));
        if let Some(excuse) = excuses.iter().find(|it| it.needs_fault).cloned() {
            let (strict, needed) = best(Failures::OfRequestsAndJobs);
            match finding(&strict) {
                Some(it) => result.findings.push(it.unless(Some(excuse))),
                None => excuses = needed,
            }
        }
        result.has_given_up = matches!(verdict, Verdict::GivenUp);
        if result.has_given_up && !ledger.has_repetitions() && ledger.trip.is_none() {
            result.excused = finding(&best(Failures::None).0);
        }
        if let Verdict::Accepted(differences) = &verdict {
            result.has_accepted_sums = !differences.is_empty();
            result.accepted.extend(differences.iter().map(|it| it.name(flows)));
        }
        let copy = |failures, excuses: &mut Vec<Excuse>| {
            let copies = runs.iter().map(|run| run.copy_among(&snapshot.calls, failures, excuses));
            copies.reduce(Option::and).flatten().cloned()
        };
        result.copy = copy(Failures::Any, &mut excuses);
        result.calm_copy = copy(Failures::OfRequestsAndJobs, &mut Vec::new());
        result.excuses.append(&mut excuses);
        result.gaps.extend(runs.iter().flat_map(|run| run.gaps.take()));
        matches!(verdict, Verdict::Fits | Verdict::GivenUp)
    }

    fn unusual_answers(&self, ledger: &Ledger) -> Vec<Finding> {
        let flows = &*self.flows;
        let all = ledger.unusual.iter().map(|(step, Mishap { replay, text })| Finding {
            property: HONEST,
            name: flows.finding(format!("answer: {}", flows.label(*step)), "", *step),
            companions: Vec::new(),
            residue: None,
            detail: format!("{} has a status of success, but {text}", flows.describe(*step)),
            calls: Vec::from_iter(self.call_of(*replay)),
            excuse: None,
        });
        all.collect()
    }

    fn call_of(&self, replay: u64) -> Option<CallId> {
        self.calls.iter().find(|(_, number)| *number == Some(replay)).map(|(call, _)| *call)
    }

    fn describe(&self, differences: &[Difference<'_>], ledger: &Ledger) -> Finding {
        let (first, flows) = (&differences[0], &*self.flows);
        let (name, mut detail, steps) = (first.name(flows), first.describe(flows), first.steps());
        let companions = BTreeSet::from_iter(
            differences.iter().map(|it| it.name(flows)).filter(|it| *it != name),
        );
        let errors = Vec::from_iter(ledger.errors.iter().filter(|((it, _), _)| steps.contains(it)));
        let replays = errors.iter().filter_map(|((_, replay), _)| self.call_of(*replay));
        let mut calls = Vec::from_iter(BTreeSet::from_iter(replays));
        if calls.len() > 1 {
            let times = BTreeSet::from_iter(errors.iter().map(|(_, (at, _))| at.since(Time::ZERO)));
            let times = Vec::from_iter(times.iter().map(|it| format!("{it:.2?}")));
            detail += &format!(". Attempts have failed at {}", times.join(", "));
            calls.splice(..0, self.check);
        } else if let Some(((step, _), (_, error))) = errors.first() {
            detail += &format!(". An attempt of step {} has failed: {error}", flows.number(*step));
        }
        if let Some(step) = ledger.doubled.values().find(|it| steps.contains(it)) {
            detail += &format!(". A double click has sent step {} twice", flows.number(*step));
        }
        Finding {
            property: first.property(),
            name,
            companions: Vec::from_iter(companions),
            residue: Some(residue::of(differences, &self.studied.footprints, flows)),
            detail,
            calls,
            excuse: None,
        }
    }
}
