//! The sweep of schedules: tries a switch of threads at each place that the threads of a job pass.
//!
//! A *survey* is a run without preemptions that lists these places, and what the threads touch there. The places then get their
//! runs in the [order] of their ranks. Three kinds of runs take turns:
//!
//! * Those for the places that touch shared data. When they are done, a further survey gives the threads random priorities, and
//!   its shared places get the same runs. That reaches the code which a thread passes only if it comes first.
//! * The other runs for single places.
//! * The [mixes], for races that need several switches.
//!
//! A large program passes thousands of places, so all runs are samples, and the report counts the places that were tried.

mod mixes;
mod order;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use stormglass_machine::NodeId;
use stormglass_machine::internal::{Passed, Touch, hash_of};
use stormglass_simulator::internal::execution::{Holds, Observed, Plan, RunSpec, Schedule};

use self::order::Attempt;
use super::trial::Trial;
use super::waves::Targets;
use crate::{Coverage, Places, Proposal, Searcher, System};

/// Most runs of a wave.
const WAVE: usize = 48;
/// Number of the runs before the first mix. They are enough for most small programs.
const BEFORE_MIXES: usize = 12;
/// Most surveys. Their numbers are their seeds, so they share a start.
const SURVEYS: u64 = 16;
/// After the nth survey, at least n times so many other runs follow.
const RUNS_BETWEEN_SURVEYS: usize = 4;
/// Each shared place adds so many mixes to the search. Any other place that is not private adds one.
const MIXES_PER_PLACE: usize = 64;
/// The results of a search stay in its ledger, so it must end.
const MOST_MIXES: usize = 10_000;
/// The cost of some hundred runs of a small program, in which the sweep finds most races.
const HEAD_START: u64 = 30_000;

/// A place, by its node and its key.
type Key = (NodeId, u64);

/// The purpose of a run.
#[derive(Clone, Copy)]
enum Purpose {
    /// It is the survey with this number.
    Survey(u64),
    Place(Key),
    Mix,
}

#[derive(Default)]
struct Schedules {
    /// The schedule of a run without faults.
    plain: Schedule,
    jobs: Vec<NodeId>,
    /// Number of the proposed surveys, and the digests of their shared places. An equal order needs no further runs.
    surveys: u64,
    orders: BTreeSet<u64>,
    /// Number of the other runs that precede the next one, since a survey is expensive.
    next_survey_after: usize,
    /// The places that they have listed, and those of them that were tried.
    places: BTreeMap<Key, Passed>,
    tried: BTreeSet<Key>,
    /// The places that are not private, by what they touch.
    ranked: Vec<Passed>,
    /// The runs that are still to come for the shared places of the latest survey, and for all other places.
    shared: VecDeque<Attempt>,
    others: VecDeque<Attempt>,
    wave: Vec<Purpose>,
    /// Number of the proposed runs, and of the mixes among them.
    proposed: usize,
    mixes: usize,
    targets: Targets,
}

pub(crate) fn searcher(system: &System) -> Option<Box<dyn Searcher>> {
    let jobs = Some(system.workload.jobs.clone()).filter(|it| !it.is_empty())?;
    let plain = Trial::of_all_types(system).schedule(system);
    Some(Box::new(Schedules { plain, jobs, ..Schedules::default() }))
}

impl Schedules {
    fn shared_places(&self) -> &[Passed] {
        &self.ranked[..self.ranked.partition_point(|it| it.touch <= Touch::Shared)]
    }

    /// A run that equals a survey until its first preemption.
    fn spec(&self, survey: u64, mut holds: Vec<(NodeId, Holds)>) -> RunSpec {
        holds.extend(self.jobs.iter().filter(|_| survey > 0).map(|it| (*it, Holds::ByPriorities)));
        RunSpec::new(survey, Plan::Scheduled(Schedule { holds, ..self.plain.clone() }))
    }

    /// The next survey, if the shared places of the latest one are done. A job with one thread needs no second one.
    fn next_survey(&mut self) -> Option<(Proposal, Purpose)> {
        let (number, has_threads) = (self.surveys, !self.places.is_empty());
        (self.shared.is_empty() && number < SURVEYS && (number == 0 || has_threads))
            .then_some(())?;
        self.surveys += 1;
        self.next_survey_after = self.proposed + RUNS_BETWEEN_SURVEYS * self.surveys as usize;
        let spec = self.spec(number, self.jobs.iter().map(|it| (*it, Holds::Surveyed)).collect());
        Some((Proposal::new(spec, None), Purpose::Survey(number)))
    }

    fn next_mix(&mut self) -> Option<(Proposal, Purpose)> {
        let most = MIXES_PER_PLACE * self.shared_places().len() + self.ranked.len();
        (self.mixes < most.min(MOST_MIXES)).then_some(())?;
        self.mixes += 1;
        let spec = mixes::draw(&self.plain, &self.ranked, self.mixes as u64);
        let target = self.targets.add("threads are preempted at several places");
        Some((Proposal::new(spec, target), Purpose::Mix))
    }

    fn next_attempt(&mut self, is_shared: bool) -> Option<(Proposal, Purpose)> {
        let queue = if is_shared { &mut self.shared } else { &mut self.others };
        let Attempt { survey, place: (node, key), kind } = queue.pop_front()?;
        let spec = self.spec(survey, vec![(node, Holds::AtPlace(kind.at(key)))]);
        Some((Proposal::new(spec, self.targets.add(kind.name())), Purpose::Place((node, key))))
    }

    /// The next run apart from surveys. The other places wait for the shared places of the first survey.
    fn next_run(&mut self) -> Option<(Proposal, Purpose)> {
        let turn = match self.proposed {
            ..BEFORE_MIXES => 0,
            nth if self.surveys == 1 => nth % 2,
            nth => nth % 3,
        };
        self.proposed += 1;
        (turn..turn + 3).find_map(|turn| match turn % 3 {
            0 => self.next_attempt(true),
            1 => self.next_mix(),
            _ => self.next_attempt(false),
        })
    }

    /// Plans the runs for the places of a survey, and removes those that need none.
    fn add_survey(&mut self, survey: u64, listed: &mut Vec<Passed>) {
        let is_new = |it: &Passed| !self.places.contains_key(&(it.node, it.place));
        listed.retain(|it| it.touch < Touch::Private || is_new(it));
        let places = order::ranked(listed);
        let shared = &places[..places.partition_point(|it| it.touch <= Touch::Shared)];
        let order = shared.iter().map(|it| (it.node, it.place, it.position, &it.threads));
        if self.orders.insert(hash_of(Vec::from_iter(order))) {
            self.shared = order::attempts(survey, shared, order::first_kinds).into();
        }
        let new = Vec::from_iter(places.iter().filter(|it| is_new(it)).cloned());
        self.others.extend(order::further_attempts(survey, &new));
        for place in places {
            let known = self.places.entry((place.node, place.place)).or_insert(place.clone());
            known.touch = known.touch.min(place.touch);
        }
        self.ranked =
            self.places.values().filter(|it| it.touch < Touch::Private).cloned().collect();
        self.ranked.sort_by_key(|it| it.touch);
    }
}

impl Searcher for Schedules {
    fn propose(&mut self) -> Vec<Proposal> {
        let mut runs = Vec::new();
        while runs.len() < WAVE && !matches!(runs.last(), Some((_, Purpose::Survey(_)))) {
            let survey = (self.proposed >= self.next_survey_after).then(|| self.next_survey());
            let run = survey.flatten().or_else(|| self.next_run()).or_else(|| self.next_survey());
            let Some(run) = run else { break };
            runs.push(run);
        }
        self.wave = runs.iter().map(|(_, purpose)| *purpose).collect();
        runs.into_iter().map(|(run, _)| Proposal { is_sample: true, ..run }).collect()
    }

    fn observe(&mut self, position: usize, observed: &mut Observed, has_failed: bool) {
        match self.wave[position] {
            Purpose::Survey(_) if has_failed => observed.places.clear(),
            Purpose::Survey(number) => self.add_survey(number, &mut observed.places),
            Purpose::Place(place) => _ = self.tried.insert(place),
            Purpose::Mix => {}
        }
    }

    fn coverage(&self) -> Coverage {
        let shared = self.shared_places();
        let tried = shared.iter().filter(|it| self.tried.contains(&(it.node, it.place)));
        let places = Places {
            passed: self.places.len() as u64,
            tried: self.tried.len() as u64,
            shared: [shared.len() as u64, tried.count() as u64],
        };
        Coverage { places, ..Coverage::default() }
    }

    fn head_start(&self) -> u64 {
        HEAD_START
    }

    fn share(&self) -> u64 {
        300
    }

    fn most_runs(&self, of_sweep: u64) -> u64 {
        of_sweep - of_sweep / 2
    }
}
