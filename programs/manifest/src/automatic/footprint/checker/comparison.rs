//! Applies all checks of data to one round, and puts their findings in order.

use std::collections::BTreeSet;

use stormglass_history::CallId;
use stormglass_machine::Time;

use super::Checker;
use crate::automatic::footprint::detours::Outcome;
use crate::automatic::footprint::difference::Difference;
use crate::automatic::footprint::finding::Finding;
use crate::automatic::footprint::outcomes::{Run, Totals};
use crate::automatic::footprint::round::Round;
use crate::automatic::footprint::snapshot::made_by_two_nodes;
use crate::automatic::footprint::verdict::Verdict;
use crate::automatic::footprint::{HONEST, residue};
use crate::flows::{Ledger, Mishap};

impl Checker {
    /// Compares a round, and notes its accepted findings. Also returns false if a later round could differ.
    pub(super) fn compare(
        &mut self,
        round @ Round { ledger, snapshot, .. }: &Round,
    ) -> (Option<Finding>, bool) {
        let (flows, footprints) = (&*self.flows, &self.studied.footprints);
        let doubled = footprints.doubled.iter().filter(|(_, quantity)| {
            made_by_two_nodes(&snapshot.calls).any(|it| it.pattern == quantity.owner())
        });
        let doubled = doubled.map(|(step, quantity)| Difference::Doubled { step: *step, quantity });
        let mut all = Vec::from_iter(doubled.map(|it| self.describe(&[it], ledger)));
        let totals = &Totals::of(snapshot, footprints);
        let outcome = Outcome::new(
            (flows, &self.read),
            &self.studied,
            &self.notes.snapshots[0],
            round,
            totals,
        );
        let allowed = outcome.footprints();
        let runs = Vec::from_iter(allowed.iter().map(|it| Run::new(it, ledger, totals)));
        let verdicts =
            runs.iter().map(|run| run.verdict(|it| self.automatic.accepts(&it.name(flows))));
        let verdict =
            verdicts.min_by_key(|it| matches!(it, Verdict::Differs(_))).unwrap_or(Verdict::Fits);
        self.notes.excused = None;
        let copies = runs.iter().map(|it| it.copy_among(&snapshot.calls));
        self.notes.copy = copies.reduce(Option::and).flatten().cloned();
        self.notes.awaits_comeback = !self.has_own_checks
            && !matches!(verdict, Verdict::Accepted(_))
            && outcome.may_be_blocked();
        match &verdict {
            Verdict::Differs(differences) => {
                all.push(outcome.renamed(self.describe(differences, ledger)))
            }
            Verdict::Accepted(differences) => {
                self.notes.accepted.extend(differences.iter().map(|it| it.name(flows)))
            }
            Verdict::GivenUp(tables) => {
                tables.iter().for_each(|it| self.notes.extent.leave_out_failed(it));
                let strict =
                    runs[0].verdict_beside(&[], |it| self.automatic.accepts(&it.name(flows)));
                if let (Verdict::Differs(all), false, None) =
                    (strict, ledger.has_repetitions(), &ledger.trip)
                {
                    self.notes.excused = Some(self.describe(&all, ledger));
                }
            }
            Verdict::Fits => {}
        }
        if !matches!(verdict, Verdict::Accepted(_)) {
            all.extend(outcome.missing_files(&self.automatic));
        }
        if matches!(verdict, Verdict::Fits) {
            all.extend(outcome.of_detour().into_iter().chain(outcome.lost_values(&self.automatic)));
            all.extend(outcome.lost_number(&self.automatic));
            all.extend(outcome.double_numbers(&self.automatic));
            all.extend(outcome.broken_balances(&self.automatic));
            all.extend(outcome.shared_states(&self.automatic));
        }
        all.splice(..0, outcome.foreign_values());
        all.extend(ledger.unusual.iter().map(|(step, Mishap { replay, text })| Finding {
            property: HONEST,
            name: flows.finding(format!("answer: {}", flows.label(*step)), "", *step),
            companions: Vec::new(),
            residue: None,
            detail: format!("{} has a status of success, but {text}", flows.describe(*step)),
            calls: Vec::from_iter(self.call_of(*replay)),
        }));
        self.notes
            .accepted
            .extend(all.extract_if(.., |it| self.automatic.accepts(&it.name)).map(|it| it.name));
        let is_final = all.is_empty() && !matches!(verdict, Verdict::GivenUp(_));
        (all.into_iter().next(), is_final)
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
            residue: Some(residue::of(differences, flows)),
            detail,
            calls,
        }
    }
}
