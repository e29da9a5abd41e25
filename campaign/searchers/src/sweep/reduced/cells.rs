//! The place of each run in the table of effects and faults.

use stormglass_simulator::internal::execution::Job;
use stormglass_simulator::internal::steps::{Step, Way};

use super::Entry;
use super::trace::{Item, Kind};
use super::uses::Use;
use crate::sweep::trial::Trial;
use crate::{Cell, Hazard, Row};

impl Use<'_> {
    /// Gives the runs of an item their cells. The table lacks the idle system, and the uses after a preparation.
    pub(super) fn place(&self, item: &Item, entries: &mut [Entry]) {
        let Some(request) = self.trial.request else { return };
        let is_changed = self.system.changed.contains(&(request, self.job(item)));
        let may_be_read = item.kind == Kind::Write && self.step(item).meaning.protocol.is_opaque();
        for entry in entries.iter_mut() {
            (entry.item, entry.is_changed, entry.may_be_read) =
                (Some(*item), is_changed, may_be_read);
        }
        if self.trial.variation.is_some() {
            return;
        }
        let (flow, job) = (&self.system.workload.requests[request as usize], self.job(item));
        let first = self.items.iter().find(|it| it.kind == Kind::Request && self.job(it) == job);
        let message = match (job, first) {
            (Job::Request(number), Some(it)) => {
                let Step { meaning, object, .. } = self.step(it);
                Some((number, meaning.route.as_ref().unwrap_or(object).clone()))
            }
            _ => None,
        };
        let runs = entries.iter_mut().flat_map(|it| {
            [Some(&mut it.run), it.follow_up.as_mut().map(|(_, run)| run), it.repetition.as_mut()]
        });
        for run in runs.flatten() {
            let Some(target) = &mut run.target else { continue };
            let (row, hazard) = (self.row(item), self.hazard(item, &run.trial));
            target.cell = Some(Cell { flow: flow.clone(), message: message.clone(), row, hazard });
        }
    }

    fn row(&self, &Item { kind, position, .. }: &Item) -> Row {
        let Step { name, object, meaning, .. } = &self.steps()[position];
        let written = Vec::from_iter(meaning.writes.iter().cloned()).join(", ");
        let name = match kind {
            Kind::Request => return Row::Answer,
            Kind::Statement => return Row::Statements,
            Kind::File => name.clone(),
            Kind::Call => name_of_call(&self.steps()[position..]),
            _ if written.is_empty() => object.clone(),
            Kind::Write => format!("write to {written}"),
            Kind::Commit | Kind::EmbeddedCommit => format!("commit to {written}"),
        };
        Row::Effect { is_of_first_use: self.trial.later.is_none(), position, name }
    }

    pub(super) fn hazard(&self, item: &Item, trial: &Trial) -> Hazard {
        let fault = trial.faults[0];
        let is_at_sender = fault.step.node == self.step(item).id.node;
        match fault.way {
            _ if trial.is_race() => Hazard::Race,
            Way::Error if is_at_sender && item.exchange.is_some() => Hazard::LostAnswer,
            Way::Close(_) => Hazard::LostAnswer,
            Way::Error | Way::Victim => Hazard::Error,
            _ if is_at_sender || item.kind == Kind::Request => Hazard::Kill,
            _ => Hazard::Outage,
        }
    }
}

/// An outside call has a step for each of its faults. Their names begin with that of the call.
fn name_of_call(steps: &[Step]) -> String {
    let all = steps.iter().take_while(|it| it.action == steps[0].action);
    let names =
        Vec::from_iter(all.map(|it| Vec::from_iter(it.object.trim_matches('"').split(' '))));
    let is_shared = |length: &usize| names.iter().all(|it| it.starts_with(&names[0][..*length]));
    names[0][..(1..=names[0].len()).rfind(is_shared).unwrap_or(names[0].len())].join(" ")
}
