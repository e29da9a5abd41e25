//! Shares the work of a campaign between its searchers and its seeds.
//!
//! It counts the [cost](Observed::cost) of runs, and no real time. Each searcher gets the results of a wave in the order of its
//! proposals, and proposes the next wave when all are in. So neither the number of threads nor the load of a computer changes
//! a run.
//!
//! A campaign in parts needs no messages. Each part makes the runs that explore, and its share of the others. It then continues
//! as if there were no other parts. Its [follow-up runs](Proposal::is_follow_up) include those that the whole search needs, since a searcher
//! follows up the first of equal results. The merge gives all results to a new scheduler, which ignores the rest.

mod crashes;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_simulator::Signature;
use stormglass_simulator::internal::execution::End;
#[cfg(doc)]
use stormglass_simulator::internal::execution::Observed;

use self::crashes::Crashes;
use crate::{Cell, Coverage, Made, NewSearcher, Pass, Proposal, Results, Searcher, System};

/// Within a time limit, a head start is so many times shorter, so that seeds run in a short campaign, too.
const HASTE: u64 = 10;
/// It then has at most the cost of about two minutes.
const LONGEST_HEAD_START: u64 = 3_000_000;

/// The options of a campaign that concern its searchers.
#[derive(Clone, Debug, Default)]
pub struct Rules {
    /// Most runs of the sweep.
    pub most: u64,
    /// Number of the results of earlier nights. They do not count towards that limit.
    pub earlier: u64,
    /// This is the part with the first number, from 0, of so many parts.
    pub part: Option<(u64, u64)>,
    /// The failures that are not new.
    pub known: Vec<Signature>,
    /// The known defects of the scenario are new, too.
    pub strict: bool,
    /// The campaign has a time limit.
    pub is_timed: bool,
}

/// A proposed run, with its place in the search.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Run {
    /// The position of its searcher.
    pub searcher: usize,
    /// Number of that searcher's earlier runs.
    pub position: u64,
    /// The run.
    pub proposal: Proposal,
}

/// The next work for a thread.
#[derive(Debug)]
pub enum Work {
    /// It makes this run, and then [adds](Scheduler::add) its result.
    Run(Box<Run>),
    /// It runs seeds, and [charges](Scheduler::charge_seeds) their cost.
    Seeds,
    /// It asks again soon, since other threads are completing a wave.
    Wait,
    /// Nothing is left.
    Done,
}

/// The progress of all searchers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// The part of the system that they know.
    pub coverage: Coverage,
    /// Number of the [targets](crate::Target) that are known so far.
    pub steps: u64,
    /// Number of those that have had all their faults.
    pub broken: u64,
    /// Number of the runs that have a result.
    pub made: u64,
    /// Number of those with a fault that has had no effect, such as a torn write within one sector.
    pub idle: u64,
    /// Number of the runs that are known to be left.
    pub left: u64,
    /// Number of the probes among the runs that have a result.
    pub probes: u64,
    /// Number of the [samples](Proposal::is_sample) among them.
    pub samples: u64,
    /// The [weight](Proposal::weight) of the runs that have a result, and that of those that are expected.
    pub weights: [u64; 2],
    /// For each type of request, the number of its runs that may be left, and of those that have failed.
    pub unsettled: BTreeMap<u32, [u64; 2]>,
    /// For each [`Pass`], the number of its runs that have a result, and of those that are left.
    #[serde(default)]
    pub passes: [[u64; 2]; Pass::ALL.len()],
    /// Number of the runs of the first pass that wait for the other passes, since they will probably repeat a crash.
    #[serde(default)]
    pub postponed: u64,
}

impl Progress {
    /// Number of the runs that the first pass of a reduced sweep has left.
    pub fn left_in_first_pass(&self) -> u64 {
        let [_, left] = self.passes[Pass::Effects as usize];
        left
    }

    /// True if the first pass has runs left that are not [postponed](Progress::postponed).
    pub fn is_in_first_pass(&self) -> bool {
        self.left_in_first_pass() > self.postponed
    }
}

/// A run in the table of a reduced sweep.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Tried {
    /// Its place.
    pub cell: Cell,
    /// It has a result.
    pub is_made: bool,
    /// The signature of its failure.
    pub failure: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Waiting,
    Taken,
    Made,
    /// It was made, and has shown a known failure.
    Known,
    /// It was made, and has failed anew.
    Failed,
    /// Another part makes it, or the caller does not want it.
    Skipped,
}

impl State {
    fn has_result(self) -> bool {
        matches!(self, State::Made | State::Known | State::Failed)
    }
}

/// A searcher with its runs so far.
struct Account {
    searcher: Box<dyn Searcher>,
    runs: Vec<(Proposal, State)>,
    /// The position of the first run of its latest wave.
    wave: usize,
    /// Number of the runs that are observed or skipped.
    observed: usize,
    /// Number of the runs that the parts have shared.
    shared: u64,
    /// Number of its runs in earlier nights.
    earlier: u64,
    /// The cost and the idle faults of its results.
    cost: u64,
    idle: u64,
    is_done: bool,
    crashes: Crashes,
}

/// The state of the searchers of one campaign.
pub struct Scheduler {
    accounts: Vec<Account>,
    rules: Rules,
    results: Results,
    cost_of_seeds: u64,
}

impl Account {
    fn new(searcher: Box<dyn Searcher>) -> Account {
        let (runs, wave, observed, shared, earlier, cost, idle, is_done) = Default::default();
        let crashes = Crashes::default();
        Account { searcher, runs, wave, observed, shared, earlier, cost, idle, is_done, crashes }
    }

    /// Notes that a run has a result.
    fn count(&mut self, position: usize, made: &Made, rules: &Rules) {
        let ((proposal, state), observed) = (&mut self.runs[position], &made.observed);
        let lacks_fault = (observed.faults as usize) < proposal.spec.faults.len();
        *state = match observed.outcome.failure {
            None => State::Made,
            Some(_) if rules.is_new_failure(made) => State::Failed,
            Some(_) => State::Known,
        };
        self.crashes.add(proposal, made);
        self.cost = self.cost.saturating_add(observed.cost);
        self.idle += u64::from(lacks_fault && observed.outcome.failure.is_none());
    }

    fn begin_wave(&mut self, rules: &Rules, results: &Results) {
        let wave = self.searcher.propose();
        (self.wave, self.is_done) = (self.runs.len(), wave.is_empty());
        for proposal in wave {
            let is_shared = proposal.target.is_some() && !proposal.is_follow_up;
            let is_of_other = |(nth, of)| is_shared && self.shared % of != nth;
            let state =
                if rules.part.is_some_and(is_of_other) { State::Skipped } else { State::Waiting };
            let (position, made) = (self.runs.len(), results.get(&proposal.spec));
            self.shared += u64::from(is_shared);
            self.runs.push((proposal, state));
            made.inspect(|made| self.count(position, made, rules));
        }
    }

    /// Gives the searcher the results that are due, and takes its next waves.
    fn advance(&mut self, rules: &Rules, results: &mut Results) {
        while !self.is_done {
            match self.runs.get(self.observed) {
                None => self.begin_wave(rules, results),
                Some((_, State::Waiting | State::Taken)) => return,
                Some((proposal, state)) => {
                    if let Some(made) =
                        results.get_mut(&proposal.spec).filter(|_| state.has_result())
                    {
                        // A baseline must lead to the runs of the campaign from which it was written.
                        let has_failed = *state == State::Failed || made.is_accepted();
                        let position = self.observed - self.wave;
                        self.searcher.observe(position, &mut made.observed, has_failed);
                    }
                    self.observed += 1;
                }
            }
        }
    }

    /// Adds its runs to the progress.
    fn add_to(&self, all: &mut Progress) {
        let mut targets = BTreeMap::new();
        for (proposal, state) in &self.runs {
            let is_left = !state.has_result() && !proposal.is_sample;
            if state.has_result() {
                all.made += 1;
                all.probes += u64::from(proposal.spec.end == End::Reaction);
                all.samples += u64::from(proposal.is_sample);
                all.weights[0] += proposal.weight();
            }
            all.left += u64::from(is_left);
            all.weights[1] += proposal.weight() * u64::from(is_left);
            if let Some(target) = proposal.target.as_ref().filter(|_| !proposal.is_sample) {
                *targets.entry(target.number).or_insert(false) |= is_left;
            }
            if let Some(pass) = proposal.pass() {
                all.passes[pass as usize][usize::from(is_left)] += 1;
                let may_wait =
                    pass == Pass::Effects && matches!(state, State::Waiting | State::Taken);
                all.postponed += u64::from(may_wait && self.crashes.postpone(proposal));
            }
            if let Some(request) = proposal.request {
                let [left, failed] = all.unsettled.entry(request).or_default();
                (*left, *failed) = (
                    *left + u64::from(is_left),
                    *failed + u64::from(matches!(state, State::Known | State::Failed)),
                );
            }
        }
        all.steps += targets.len() as u64;
        all.broken += targets.values().filter(|is_left| !**is_left).count() as u64;
        all.idle += self.idle;
    }

    /// The first run in a state, among those that are allowed. The [postponed](Crashes::postpone) runs come last.
    fn first(&self, state: State, rules: &Rules) -> Option<usize> {
        let most = self.searcher.most_runs(rules.most).saturating_add(self.earlier);
        let end = self.runs.len().min(most.try_into().unwrap_or(usize::MAX));
        let mut all = (self.observed..end).filter(|it| self.runs[*it].1 == state);
        all.clone().find(|it| !self.crashes.postpone(&self.runs[*it].0)).or_else(|| all.next())
    }

    /// The cost that the seeds may have for its cost beyond its head start. A time limit shortens that only after the races.
    fn debt(&self, rules: &Rules) -> i128 {
        let whole = self.searcher.head_start();
        let mut open = self.runs[self.observed..]
            .iter()
            .filter(|it| matches!(it.1, State::Waiting | State::Taken));
        let pass = open.find(|it| !self.crashes.postpone(&it.0)).and_then(|it| it.0.pass());
        let is_hurried = rules.is_timed && pass.is_none_or(|it| it == Pass::Rest);
        let head_start = if is_hurried { LONGEST_HEAD_START.min(whole / HASTE) } else { whole };
        (i128::from(self.cost) - i128::from(head_start)) * 100 / i128::from(self.searcher.share())
    }
}

impl Rules {
    fn is_new_failure(&self, made: &Made) -> bool {
        made.observed.outcome.failure.as_ref().is_some_and(|it| {
            (self.strict || !it.violation.known) && !self.known.contains(&it.signature())
        })
    }
}

impl Scheduler {
    /// Begins the searches of a system, and continues them as far as there are `results`.
    pub fn new(
        searchers: &[NewSearcher],
        system: &System,
        rules: Rules,
        mut results: Results,
    ) -> Scheduler {
        results.drop_damaged();
        let searchers = searchers.iter().filter_map(|new| new(system));
        let mut accounts = Vec::from_iter(searchers.map(Account::new));
        for it in &mut accounts {
            it.advance(&rules, &mut results);
            it.earlier =
                rules.earlier.min(it.runs.iter().filter(|it| it.1.has_result()).count() as u64);
        }
        Scheduler { accounts, rules, results, cost_of_seeds: 0 }
    }

    /// The work of the searcher with the least cost so far, or else of the seeds if any are left.
    pub fn next(&mut self, has_seeds: bool) -> Work {
        let rules = &self.rules;
        let is_due = |it: &Account| !has_seeds || it.debt(rules) <= self.cost_of_seeds.into();
        let due = || self.accounts.iter().enumerate().filter(|(_, it)| is_due(it));
        let waiting = |(nth, it): (usize, &Account)| {
            Some((it.debt(rules), nth, it.first(State::Waiting, rules)?))
        };
        // No seed waits for a sample.
        let is_awaited = |it: &Account| {
            it.first(State::Taken, rules).is_some_and(|run| !has_seeds || !it.runs[run].0.is_sample)
        };
        match due().filter_map(waiting).min() {
            Some((_, searcher, position)) => {
                self.accounts[searcher].runs[position].1 = State::Taken;
                Work::Run(Box::new(self.run(searcher, position)))
            }
            None if due().any(|(_, it)| is_awaited(it)) => Work::Wait,
            None if has_seeds => Work::Seeds,
            None => Work::Done,
        }
    }

    fn run(&self, searcher: usize, position: usize) -> Run {
        let proposal = self.accounts[searcher].runs[position].0.clone();
        Run { searcher, position: position as u64, proposal }
    }

    /// Takes the result of a run. Searchers that wait to explore with the same run get it, too.
    pub fn add(&mut self, run: &Run, made: Made) {
        let Scheduler { accounts, rules, results, .. } = self;
        accounts[run.searcher].count(run.position as usize, &made, rules);
        for account in accounts.iter_mut().filter(|_| run.proposal.target.is_none()) {
            let next = account.first(State::Waiting, rules);
            if let Some(same) = next.filter(|it| account.runs[*it].0.spec == run.proposal.spec) {
                account.count(same, &made, rules);
            }
        }
        results.add(&run.proposal.spec, made);
        accounts.iter_mut().for_each(|it| it.advance(rules, results));
    }

    /// Takes a run back that was cancelled.
    pub fn put_back(&mut self, run: &Run) {
        self.accounts[run.searcher].runs[run.position as usize].1 = State::Waiting;
    }

    /// Goes on without the result of a run.
    pub fn skip(&mut self, run: &Run) {
        self.accounts[run.searcher].runs[run.position as usize].1 = State::Skipped;
        self.accounts[run.searcher].advance(&self.rules, &mut self.results);
    }

    /// Adds to the cost of the seeds.
    pub fn charge_seeds(&mut self, cost: u64) {
        self.cost_of_seeds = self.cost_of_seeds.saturating_add(cost);
    }

    /// True if none of the allowed runs is left.
    pub fn is_done(&self) -> bool {
        let has = |state| self.accounts.iter().any(|it| it.first(state, &self.rules).is_some());
        !has(State::Waiting) && !has(State::Taken)
    }

    /// True if a run has failed anew.
    pub fn has_failed(&self) -> bool {
        self.accounts.iter().flat_map(|it| &it.runs).any(|it| it.1 == State::Failed)
    }

    /// All results, with those that no searcher has asked for.
    pub fn results(&self) -> &Results {
        &self.results
    }

    /// The results of the proposed runs that test a type of request, or none.
    pub fn results_of(&self, request: Option<u32>) -> Results {
        let runs =
            self.accounts.iter().flat_map(|it| &it.runs).filter(|it| it.0.request == request);
        let mut results = Results::default();
        for (Proposal { spec, .. }, _) in runs {
            self.results.get(spec).inspect(|made| results.add(spec, Made::clone(made)));
        }
        results
    }

    /// The proposed runs that have failed, each with its result.
    pub fn failures(&self) -> impl Iterator<Item = (Run, &Made)> {
        self.accounts.iter().enumerate().flat_map(move |(searcher, account)| {
            let runs = account.runs.iter().enumerate();
            let failed = runs.filter(|(_, it)| matches!(it.1, State::Known | State::Failed));
            failed.filter_map(move |(position, (proposal, _))| {
                Some((self.run(searcher, position), self.results.get(&proposal.spec)?))
            })
        })
    }

    /// The runs that have a place in the table of a reduced sweep.
    pub fn table(&self) -> Vec<Tried> {
        let tried = |(proposal, _): &(Proposal, State)| {
            let (cell, made) =
                (proposal.target.as_ref()?.cell.clone()?, self.results.get(&proposal.spec));
            let failure = made
                .and_then(|it| Some(it.observed.outcome.failure.as_ref()?.signature().to_string()));
            Some(Tried { cell, is_made: made.is_some(), failure })
        };
        self.accounts.iter().flat_map(|it| &it.runs).filter_map(tried).collect()
    }

    /// The progress of all searchers.
    pub fn progress(&self) -> Progress {
        let mut all = Progress::default();
        for it in &self.accounts {
            let Coverage {
                requests,
                unlisted,
                weight_to_come,
                discovered,
                held,
                stress_tests,
                with_cancellations,
                places,
                claims,
                gaps,
            } = it.searcher.coverage();
            all.coverage.requests = all.coverage.requests.max(requests);
            all.coverage.unlisted += unlisted;
            all.coverage.discovered += discovered;
            all.coverage.held += held;
            all.coverage.stress_tests += stress_tests;
            all.coverage.with_cancellations += with_cancellations;
            all.coverage.places = all.coverage.places.max(places);
            claims
                .iter()
                .for_each(|it| all.unsettled.entry(it.request).or_default()[0] += it.to_come);
            all.coverage.claims.extend(claims);
            all.coverage.gaps.extend(gaps);
            all.weights[1] += weight_to_come;
            it.add_to(&mut all);
        }
        all
    }
}

#[cfg(test)]
mod tests;
