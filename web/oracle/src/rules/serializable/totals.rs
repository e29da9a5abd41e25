//! The totals that a run may rightly have, and the description of a difference.

use std::borrow::Cow;
use std::collections::BTreeSet;

use stormglass_findings::Flaw;
use stormglass_machine::Time;

use crate::data::snapshot::made_by_two_nodes;
use crate::finding::{Complaint, Finding};
use crate::footprints::model::{Footprints, Measure};
use crate::references::Reference;
use crate::rules::recorded::Record;
use crate::rules::run::Run;
use crate::steps::StepId;
use crate::totals::difference::Difference;
use crate::totals::outcomes::Equation;
use crate::totals::residue;

/// The footprints for a reference run. A job may run before, between or after the writes of a race, so the totals that it
/// changes count only if `all` orders leave the usual ones. So does the length of a list, which may be full in the study.
fn with_surplus(mut footprints: Footprints, own: &Reference, all: &[&Reference]) -> Footprints {
    let has_surplus = |measure: &Measure| {
        all.iter().flat_map(|it| &it.surplus).any(|(quantity, _)| *quantity == measure.quantity)
    };
    let is_open = |measure: &&Measure| {
        (footprints.is_late(measure) || measure.is_length) && has_surplus(measure)
    };
    let open =
        Vec::from_iter(footprints.measures.iter().filter(is_open).map(|it| it.quantity.clone()));
    footprints.measures.retain(|measure| !open.contains(&measure.quantity));
    for measure in &mut footprints.measures {
        let surplus = own.surplus.iter().find(|(quantity, _)| *quantity == measure.quantity);
        measure.base += surplus.map_or(0, |(_, amount)| *amount);
    }
    footprints
}

impl Run<'_> {
    /// The footprints of which any one may explain the totals. There are none if the right totals are unknown.
    pub(in crate::rules) fn serial_footprints(&self) -> Vec<Cow<'_, Footprints>> {
        let mut usual = self.footprints.valid_for(self.ledger);
        let Some((scripted, known)) = self.scripted() else { return vec![usual] };
        // The checker reads these pages itself, in each round.
        for &step in &known.pages {
            let read = StepId { flow: scripted.flow, step };
            usual.to_mut().measures.retain(|measure| measure.effect(read).first == 0);
        }
        if let Some(step) = scripted.script.open_step().filter(|_| scripted.script.gives_up()) {
            let dips =
                Vec::from_iter(self.footprints.dips_of(StepId { flow: scripted.flow, step }));
            // `removed_data` judges these.
            usual
                .to_mut()
                .measures
                .retain(|measure| dips.iter().all(|it| it.quantity != measure.quantity));
        }
        match self.references_of_script() {
            Some(all) if scripted.script.lowered_column().is_none() => {
                let of = |own: &&Reference| with_surplus(usual.clone().into_owned(), own, &all);
                all.iter().map(of).map(Cow::Owned).collect()
            }
            _ if known.keeps_order(&scripted.script) => vec![usual],
            _ => Vec::new(),
        }
    }

    /// The data that exist before and after a step, and that its failure has removed. No retry excuses that.
    pub(in crate::rules) fn removed_data(&self) -> Option<Finding> {
        let (scripted, _) = self.scripted().filter(|(it, _)| it.script.gives_up())?;
        let step = StepId { flow: scripted.flow, step: scripted.script.open_step()? };
        let footprints = self.footprints.valid_for(self.ledger);
        let equation = Equation::new(&footprints, self.ledger, &self.totals);
        let lack = |it: &Measure| equation.found(it) - it.allowed(self.ledger).low;
        let measure =
            footprints.dips_of(step).find(|it| lack(it) < 0 && !scripted.script.retries)?;
        let (quantity, place) = (&measure.quantity, measure.quantity.place());
        let fact = format!(
            "{} stays at {} from its value before or after the step, unless the user retries",
            quantity.subject(),
            quantity.change(lack(measure))
        );
        let harm = format!("removes the old {place} without saving the new");
        let finding = Complaint::new(Flaw::Lost, step, harm, fact).about(place).among(self.steps);
        Some(finding.in_tables([quantity.owner()]).unless(self.record_up_to(step, Record::Unusual)))
    }

    pub(in crate::rules) fn calls_of_two_nodes(&self) -> Vec<Finding> {
        let doubled = self.footprints.doubled.iter().filter(|(_, quantity)| {
            made_by_two_nodes(&self.end.snapshot.calls).any(|it| it.pattern == quantity.owner())
        });
        let doubled = doubled.map(|(step, quantity)| Difference::Doubled { step: *step, quantity });
        doubled.map(|it| self.describe(&[it])).collect()
    }

    /// The finding of some differences with one cause.
    pub(in crate::rules) fn describe(&self, differences: &[Difference<'_>]) -> Finding {
        let (first, steps) = (&differences[0], self.steps);
        let (name, mut detail) = (first.name(steps), first.describe(steps));
        let mut companions = BTreeSet::from_iter(differences.iter().map(|it| it.name(steps)));
        companions.remove(&name);
        let errors =
            self.ledger.errors.iter().filter(|((step, _), _)| first.steps().contains(step));
        let errors = Vec::from_iter(errors);
        let replays = BTreeSet::from_iter(errors.iter().map(|((_, replay), _)| *replay));
        if replays.len() > 1 {
            let times = BTreeSet::from_iter(errors.iter().map(|(_, (at, _))| at.since(Time::ZERO)));
            let times = Vec::from_iter(times.iter().map(|it| format!("{it:.2?}")));
            detail += &format!(". Attempts have failed at {}", times.join(", "));
        } else if let Some(((step, _), (_, error))) = errors.first() {
            detail += &format!(". An attempt of step {} has failed: {error}", steps.number(*step));
        }
        if let Some(step) = self.ledger.doubled.values().find(|it| first.steps().contains(it)) {
            detail += &format!(". A double click has sent step {} twice", steps.number(*step));
        }
        Finding {
            property: first.property(),
            flaw: None,
            name,
            companions: companions.into_iter().collect(),
            detail,
            residue: Some(residue::of(differences, self.footprints, steps)),
            replays: replays.into_iter().collect(),
            excuse: None,
        }
    }
}
