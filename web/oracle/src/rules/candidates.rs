//! Chooses the reference runs that have the requests of a run. A failed request may be done or not done.

use std::collections::BTreeMap;

use stormglass_flows::Replay;

use super::run::Run;
use crate::ledger::{Scripted, Tally};
use crate::references::rows::append;
use crate::references::values::NewRows;
use crate::references::{OfFlow, Reference, Request};
use crate::script::Script;
use crate::status::is_refusal;
use crate::steps::StepId;
use crate::thresholds::MOST_COMBINATIONS;

/// The reference runs that fit the requests of some replays.
#[derive(Default)]
pub(super) struct Candidates<'c> {
    /// It is empty unless one of them has only the answered requests.
    pub(super) references: Vec<&'c Reference>,
    /// Another one has all requests that may have taken effect.
    is_complete: bool,
}

impl<'c> Candidates<'c> {
    /// `None` if an outcome of the requests has no reference run.
    pub(super) fn all(self) -> Option<Vec<&'c Reference>> {
        self.is_complete.then_some(self.references)
    }
}

/// Replays that share their reference runs: one user, or the users of a script.
pub(super) struct Party<'p> {
    pub(super) flow: usize,
    pub(super) replays: Vec<Replay>,
    pub(super) candidates: Candidates<'p>,
}

/// True if a sorted list has each item of another one, with its repetitions.
fn contains_all(all: &[Request], part: &[Request]) -> bool {
    let mut all = all.iter();
    part.iter().all(|request| all.any(|it| it == request))
}

impl<'r> Run<'r> {
    /// The writes of some replays that have succeeded, those that may have been done, and all that were sent.
    fn writes_of(&self, flow: usize, known: &OfFlow, numbers: &[u64]) -> [Vec<Request>; 3] {
        let mut lists = <[Vec<Request>; 3]>::default();
        for (position, number) in numbers.iter().enumerate() {
            for &step in &known.writes {
                let Tally { answered, unanswered, repeated, refused } =
                    self.ledger.of_replay(StepId { flow, step }, *number);
                let repetition = self.context.knowledge.status_of_repetition(StepId { flow, step });
                let mut possible = answered + (unanswered + repeated).saturating_sub(refused);
                if repetition.is_some_and(|it| it >= 400 && is_refusal(it)) {
                    possible = possible.min(answered.max(1));
                }
                for (list, count) in
                    lists.iter_mut().zip([answered, possible, answered + unanswered + repeated])
                {
                    list.extend(vec![(position, step); count as usize]);
                }
            }
        }
        lists
    }

    fn fitting(
        &self,
        (flow, known): (usize, &OfFlow),
        numbers: &[u64],
        all: &'r [Reference],
    ) -> Candidates<'r> {
        let [certain, possible, sent] = self.writes_of(flow, known, numbers);
        // A refusal may follow the work of its request. So a reference run may have that work, and needs its own failed write.
        let has_failed_write = |reference: &Reference| {
            let Some((step, _)) = reference.failure.filter(|(it, _)| known.writes.contains(it))
            else {
                return true;
            };
            let count = |all: &[Request]| all.iter().filter(|(_, its)| *its == step).count();
            count(&sent) > count(&reference.successes)
        };
        let fits = |it: &&Reference| {
            contains_all(&it.successes, &certain)
                && contains_all(&sent, &it.successes)
                && has_failed_write(it)
        };
        let references = Vec::from_iter(all.iter().filter(fits));
        let has = |writes: &[Request]| references.iter().any(|it| it.successes == writes);
        if has(&certain) {
            Candidates { is_complete: has(&possible), references }
        } else {
            Candidates::default()
        }
    }

    /// The reference runs of its script, if the race has taken place as planned.
    pub(super) fn references_of_script(&self) -> Option<Vec<&'r Reference>> {
        let (scripted, known) = self.scripted().filter(|(it, _)| !it.is_off_course)?;
        let numbers = Vec::from_iter(scripted.replays().iter().map(Replay::number));
        self.fitting((scripted.flow, known), &numbers, known.of_script(&scripted.script)?).all()
    }

    /// The reference runs of a user who has kept the order of a flow.
    pub(super) fn references_of_user(&self, flow: usize, number: u64) -> Candidates<'r> {
        // A double click may have come after the later steps of its user.
        let click = self.ledger.doubled.get(&number).zip(self.ledger.reached.get(&number));
        let is_late = click.is_some_and(|(doubled, reached)| *reached > doubled.step);
        match self.context.knowledge.references.flows.get(flow) {
            Some(known) if !is_late => self.fitting((flow, known), &[number], &known.usual),
            _ => Candidates::default(),
        }
    }

    fn candidates_of_script(&self, scripted: &Scripted, known: &'r OfFlow) -> Candidates<'r> {
        let end = self.steps[scripted.flow].steps().len();
        let is_redelivery =
            |(step, _): &(usize, _)| scripted.script == Script::redelivery(*step, end);
        // Twice equals once, but a log of deliveries may grow. So only the texts of the plain run count.
        if known.events.iter().any(is_redelivery) && !scripted.is_off_course {
            return Candidates {
                references: known.before(end).into_iter().collect(),
                is_complete: false,
            };
        }
        // A request that loses a race may leave other rows than one that comes too late.
        let all =
            self.references_of_script().filter(|all| all.iter().all(|it| it.failure.is_none()));
        Candidates { is_complete: all.is_some(), references: all.unwrap_or_default() }
    }

    pub(super) fn parties(&self) -> Vec<Party<'r>> {
        let mut users = BTreeMap::from_iter(self.ledger.replays());
        let mut all = Vec::new();
        if let Some((scripted, known)) = self.scripted() {
            let candidates = self.candidates_of_script(scripted, known);
            if candidates.is_complete || !known.keeps_order(&scripted.script) {
                let replays = scripted.replays();
                replays.iter().for_each(|replay| _ = users.remove(&replay.number()));
                all.push(Party { flow: scripted.flow, replays, candidates });
            }
        }
        for (number, flow) in users {
            let replays = vec![Replay::new(self.context.read[flow].clone(), number)];
            all.push(Party { flow, replays, candidates: self.references_of_user(flow, number) });
        }
        all
    }
}

/// The rows of each combination of reference runs. There are none if an outcome has no reference run, or if there are too many.
pub(super) fn combinations(parties: &[Party<'_>]) -> Vec<NewRows> {
    let (mut all, mut first) = (vec![NewRows::new()], 0);
    for Party { replays, candidates, .. } in parties {
        if !candidates.is_complete || all.len() * candidates.references.len() > MOST_COMBINATIONS {
            return Vec::new();
        }
        let mut longer = Vec::new();
        for earlier in &all {
            for reference in &candidates.references {
                let mut rows = earlier.clone();
                append(&mut rows, &reference.rows, first);
                longer.push(rows);
            }
        }
        (all, first) = (longer, first + replays.len());
    }
    all
}
