//! Chooses the reference runs that have the requests of a run. A failed request may be done or not done.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_flows::Replay;

use super::run::Run;
use crate::ledger::Scripted;
use crate::references::rows::append;
use crate::references::values::{NewRows, Place};
use crate::references::{OfFlow, Reference, Request};
use crate::steps::StepId;
use crate::thresholds::MOST_COMBINATIONS;

/// Replays that share their reference runs: one user, or the users of a script.
pub(super) struct Party<'p> {
    pub(super) flow: usize,
    pub(super) replays: Vec<Replay>,
    /// Each outcome of its requests has one of these.
    pub(super) references: Vec<&'p Reference>,
}

/// The data of one serial run of all parties.
#[derive(Clone, Default)]
pub(super) struct Expected {
    pub(super) rows: NewRows,
    pub(super) texts: BTreeSet<Place>,
}

/// True if a sorted list has each item of another one, with its repetitions.
fn contains_all(all: &[Request], part: &[Request]) -> bool {
    let mut all = all.iter();
    part.iter().all(|request| all.any(|it| it == request))
}

impl<'r> Run<'r> {
    /// The writes of some replays that have succeeded, and those that may have taken effect.
    fn writes_of(&self, flow: usize, known: &OfFlow, numbers: &[u64]) -> [Vec<Request>; 2] {
        let (mut certain, mut possible) = (Vec::new(), Vec::new());
        for (position, number) in numbers.iter().enumerate() {
            for &step in &known.writes {
                let tally = self.ledger.of_replay(StepId { flow, step }, *number);
                certain.extend(vec![(position, step); tally.answered as usize]);
                possible.extend(vec![(position, step); tally.most_effects() as usize]);
            }
        }
        [certain, possible]
    }

    /// Those of some reference runs that fit the requests of some replays. `None` if an outcome has none.
    fn fitting(
        &self,
        (flow, known): (usize, &OfFlow),
        numbers: &[u64],
        all: &'r [Reference],
    ) -> Option<Vec<&'r Reference>> {
        let [certain, possible] = self.writes_of(flow, known, numbers);
        let fits = |it: &&Reference| {
            contains_all(&it.successes, &certain) && contains_all(&possible, &it.successes)
        };
        let fitting = Vec::from_iter(all.iter().filter(fits));
        // A run in which no write has succeeded has no rows, and needs no reference run.
        let has = |writes: &[Request]| fitting.iter().any(|it| it.successes == writes);
        (has(&certain) && has(&possible)).then_some(fitting)
    }

    /// The reference runs of its script, if the race has taken place as planned.
    pub(super) fn references_of_script(&self) -> Option<Vec<&'r Reference>> {
        let (scripted, known) = self.scripted().filter(|(it, _)| !it.is_off_course)?;
        let numbers = Vec::from_iter(scripted.replays().iter().map(Replay::number));
        self.fitting((scripted.flow, known), &numbers, known.of_script(&scripted.script)?)
    }

    /// The reference runs of a user who has kept the order of a flow.
    pub(super) fn references_of_user(
        &self,
        flow: usize,
        number: u64,
    ) -> Option<Vec<&'r Reference>> {
        let known = self.context.knowledge.references.flows.get(flow)?;
        // A double click may have come after the later steps of its user.
        let click = self.ledger.doubled.get(&number).zip(self.ledger.reached.get(&number));
        if click.is_some_and(|(doubled, reached)| *reached > doubled.step) {
            return None;
        }
        self.fitting((flow, known), &[number], &known.usual)
    }

    fn party_of_script(&self, scripted: &Scripted) -> Option<Party<'r>> {
        let references = self.references_of_script()?;
        // A request that loses a race may leave other rows than one that comes too late.
        let has_refusal = references.iter().any(|it| it.failure.is_some());
        (!has_refusal).then(|| Party {
            flow: scripted.flow,
            replays: scripted.replays(),
            references,
        })
    }

    /// All parties. A party without reference runs has an empty list.
    pub(super) fn parties(&self) -> Vec<Party<'r>> {
        let mut users = BTreeMap::from_iter(self.ledger.replays());
        let mut all = Vec::new();
        if let Some((scripted, known)) = self.scripted() {
            let party = self.party_of_script(scripted);
            if party.is_some() || !known.keeps_order(&scripted.script) {
                let (flow, replays) = (scripted.flow, scripted.replays());
                replays.iter().for_each(|replay| _ = users.remove(&replay.number()));
                all.push(party.unwrap_or(Party { flow, replays, references: Vec::new() }));
            }
        }
        for (number, flow) in users {
            let replays = vec![Replay::new(self.context.read[flow].clone(), number)];
            let references = self.references_of_user(flow, number).unwrap_or_default();
            all.push(Party { flow, replays, references });
        }
        all
    }
}

/// The data of each combination of reference runs. There are none if a party has no reference run, or if there are too many.
pub(super) fn combinations(parties: &[Party<'_>]) -> Vec<Expected> {
    let (mut all, mut first) = (vec![Expected::default()], 0);
    for party in parties {
        if all.len() * party.references.len() > MOST_COMBINATIONS {
            return Vec::new();
        }
        let mut longer = Vec::new();
        for (earlier, reference) in
            all.iter().flat_map(|it| party.references.iter().map(move |own| (it, own)))
        {
            let mut expected = earlier.clone();
            append(&mut expected.rows, &reference.rows, first);
            let shifted = |it: &Place| Place { replay: it.replay + first, ..it.clone() };
            expected.texts.extend(reference.texts.iter().map(shifted));
            longer.push(expected);
        }
        (all, first) = (longer, first + party.replays.len());
    }
    all
}
