//! *Idempotent:* for a request with a key or an event, twice equals once, and numbered events commute.
//!
//! Serial runs may break this rule, too. So the reference is the plain run of the flow, apart from the logs of deliveries.
//! The [footprints](crate::footprints::learning) apply it to the repetitions that find their work done.

use std::collections::BTreeSet;

use stormglass_findings::Flaw;

use super::run::Run;
use crate::data::census::{ONE, Quantity};
use crate::finding::{Complaint, Finding};
use crate::footprints::model::{Footprints, Measure, Rule};
use crate::ledger::Ledger;
use crate::script::Script;
use crate::steps::StepId;

/// The totals that a run must have although an event has arrived twice or late.
pub(super) struct Delivery {
    pub(super) footprints: Footprints,
    pub(super) ledger: Ledger,
    step: StepId,
    flaw: Flaw,
}

/// Allows the repetition of a step only a further row in its `logs`, and a count of 1.
fn forbid_repetition(footprints: &mut Footprints, step: StepId, logs: &BTreeSet<String>) {
    let repeats = |it: &Measure| it.effect(step).again == it.effect(step).first;
    let is_work = |it: &Measure| it.effect(step).first != 0 && !logs.contains(it.quantity.owner());
    let is_only_logged =
        footprints.events.contains(&step) && !footprints.measures.iter().any(is_work);
    // A step that repeats all its changes checks no log. So the table that has its key holds its work.
    let has_no_log =
        !is_only_logged && footprints.measures.iter().filter(|it| it.is_atomic()).all(repeats);
    for measure in footprints.measures.iter_mut().filter(|it| it.is_atomic()) {
        let is_count = measure.quantity.is_sum() && measure.effect(step).again == ONE;
        let is_log = is_count || logs.contains(measure.quantity.owner());
        if repeats(measure) && (has_no_log || !is_log) {
            measure.effects.iter_mut().filter(|it| it.step == step).for_each(|it| it.again = 0);
            if measure.quantity.is_call() {
                measure.rule = Rule::Exact;
            }
        }
    }
}

impl Run<'_> {
    /// The totals for its script, if that delivers an event twice or late.
    pub(super) fn delivery(&self) -> Option<Delivery> {
        let (scripted, known) = self.scripted()?;
        let (flow, end) = (scripted.flow, self.steps[scripted.flow].steps().len());
        let mut footprints = self.footprints.valid_for(self.ledger).into_owned();
        let mut ledger = self.ledger.clone();
        for (step, logs) in &known.events {
            let id = StepId { flow, step: *step };
            if scripted.script == Script::redelivery(*step, end) {
                forbid_repetition(&mut footprints, id, logs);
                ledger.count_as_repetition(id, scripted.replays()[0].number());
                return Some(Delivery { footprints, ledger, step: id, flaw: Flaw::Redelivery });
            }
            let is_late = |later: &usize| scripted.script == Script::exchange(*step, *later, end);
            if known.writes.iter().any(is_late) && !scripted.is_off_course {
                // A skipped old event rightly leaves no row, and sends no mail.
                let is_log =
                    |table: &String| known.events.iter().any(|(_, logs)| logs.contains(table));
                footprints.measures.retain(|it| {
                    it.is_atomic() && matches!(&it.quantity, Quantity::Word(column, _) if !is_log(&column.table))
                });
                return Some(Delivery { footprints, ledger, step: id, flaw: Flaw::Disorder });
            }
        }
        None
    }

    /// Names a difference of the totals after the delivery that has caused it.
    pub(super) fn caused_by(&self, delivery: &Delivery, finding: Finding) -> Finding {
        let Some(residue) = &finding.residue else { return finding };
        let harm = match delivery.flaw {
            Flaw::Redelivery => "takes effect again if it arrives twice",
            _ => "leaves an old state if it arrives after a newer event",
        };
        let complaint = Complaint::new(delivery.flaw, delivery.step, harm, String::new());
        let complaint = Complaint { facts: residue.amounts.clone(), ..complaint };
        complaint.among(self.steps).in_tables(residue.tables.iter().map(String::as_str))
    }

    /// The finding of a write that has succeeded twice, and has made a later step fail as it has in the study.
    pub(super) fn harmful_repetition(&self) -> Option<Finding> {
        let (scripted, known) = self.scripted()?;
        let (id, end) =
            (|step| StepId { flow: scripted.flow, step }, self.steps[scripted.flow].steps().len());
        let write = *known.writes.iter().find(|it| scripted.script == Script::twice(**it, end))?;
        let (step, status) = known.of_script(&scripted.script)?.first()?.failure?;
        let last = scripted.replies[0].last()?;
        if (last.step, last.status) != (step, status) || last.success.is_some() {
            return None;
        }
        let later = self.steps.operation(id(step));
        let fact = format!("both requests succeed, and {later} then gets status {status}");
        let harm = format!("breaks {later} if it arrives twice");
        Some(Complaint::new(Flaw::Repetition, id(write), harm, fact).about(later).among(self.steps))
    }
}
