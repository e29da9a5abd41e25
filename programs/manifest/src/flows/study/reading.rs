//! Finds the reading with which a flow replays twice.
//!
//! An attempt uses up the values that must be unique. So it counts by the earlier failure of its two replays, and those
//! values are mended first. A doubt about an answer counts like a failure, until no mend has removed it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use stormglass_flows::{Doubt, Evidence, Flow, Reading, Replay, scripts_in};
use stormglass_http::Response;
use stormglass_process::internal::HttpRequest;

use super::bench::Stuck;
use super::experiment::{Experiment, REPLAYS};
use super::waiting::Waiting as _;
use stormglass_oracle::data::snapshot::Change;
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::steps::StepId;

/// Most attempts at one step, and in all.
const MOST_AT_STEP: usize = 24;
const MOST_ATTEMPTS: usize = 100;
/// Most attempts at one doubt, and at all doubts that have stayed.
const MOST_AT_DOUBT: usize = 10;
const MOST_IN_VAIN: usize = 20;
/// Most scripts that are fetched for one flow.
const MOST_SCRIPTS: usize = 300;

/// Up to two replays of one reading.
struct Attempt {
    flow: Arc<Flow>,
    evidence: Evidence,
    /// The failure with the output of its server.
    stuck: Option<(Stuck, String)>,
    doubts: Vec<Doubt>,
    /// The time of one replay.
    took: Duration,
    change: Change,
}

#[derive(Default)]
struct Search {
    flow: usize,
    attempts: usize,
    /// Number of the steps that have succeeded in any replay, without and with the doubted ones.
    passed: [usize; 2],
    /// The doubts that no mend has removed, and the attempts that they have taken.
    tolerated: (Vec<Doubt>, usize),
    /// By their targets.
    scripts: BTreeMap<String, Arc<str>>,
}

impl Search {
    /// The first of some doubts that is worth further attempts.
    fn first_open<'d>(&self, doubts: &'d [Doubt]) -> Option<&'d Doubt> {
        let (tolerated, attempts) = &self.tolerated;
        let is_open = |doubt: &&Doubt| tolerated.iter().all(|it| !it.is_like(doubt));
        doubts.iter().find(is_open).filter(|_| *attempts < MOST_IN_VAIN)
    }

    /// Chooses the difference that the next mends of an attempt are about.
    fn focus(&self, attempt: &mut Attempt) {
        let failed = attempt.failed();
        attempt.evidence.doubt =
            self.first_open(&attempt.doubts).filter(|it| it.step < failed).cloned();
        let passed = self.passed[usize::from(attempt.evidence.doubt.is_none())];
        attempt.evidence.has_passed = passed > attempt.reach();
    }
}

impl Attempt {
    /// The step at which it has failed.
    fn failed(&self) -> usize {
        self.evidence.failure.as_ref().map_or(usize::MAX, |it| it.0)
    }

    /// The step at which it has failed, or has an open doubt.
    fn reach(&self) -> usize {
        self.evidence.doubt.as_ref().map_or(self.failed(), |it| it.step)
    }

    /// True if another attempt with this [reach](Self::reach) and this failed step does better, or has no flaw.
    /// The mend of a failure may bring new doubts.
    fn is_surpassed_by(&self, reach: usize, failed: usize) -> bool {
        match self.evidence.doubt {
            Some(_) => reach > self.reach(),
            None => failed > self.failed() || reach == usize::MAX,
        }
    }

    /// Differs if a step fails for another reason. The words of a page are too changeable for that.
    fn symptom(&self) -> Option<(String, usize)> {
        if let Some(doubt) = &self.evidence.doubt {
            return Some((doubt.to_string(), 0));
        }
        let Stuck { problem, answer, .. } = &self.stuck.as_ref()?.0;
        let short = answer.iter().filter(|it| it.body.len() < 1_000).flat_map(|it| &it.body);
        Some((problem.clone(), short.filter(|it| !it.is_ascii_alphanumeric()).count()))
    }
}

impl Experiment<'_, '_> {
    /// Adds the best reading of a flow. Returns the account of its failure, if it has one.
    pub(super) fn choose_reading(
        &mut self,
        flow: usize,
        patience: Duration,
    ) -> Result<Option<String>, String> {
        let Attempt { flow: read, evidence, stuck, doubts, took, change } =
            self.best_attempt(flow)?;
        self.read.push(read);
        self.bench.seen.forget(flow);
        if let Some((stuck, output)) = stuck {
            return Ok(Some(self.account(flow, &evidence, &stuck, &output)));
        }
        self.note_doubts(flow, &doubts, &evidence);
        for (_, answers) in &evidence.replays {
            answers
                .iter()
                .enumerate()
                .for_each(|(step, it)| self.note_answer(StepId { flow, step }, it));
        }
        self.trials.add(Ledger::of_answered(self.steps(flow).chain(self.steps(flow))), change);
        Ok((took > patience * 3 / 4).then(|| {
            format!(
                "the flow `{}` takes {took:.1?} without faults, and its client waits for {patience:?}; \
                 set `clients.patience` and `faults.lasts` to twice its time",
                self.read[flow].name()
            )
        }))
    }

    fn best_attempt(&mut self, flow: usize) -> Result<Attempt, String> {
        let search = &mut Search { flow, ..Search::default() };
        let mut best = self.attempt(search, &Reading::default(), None)?;
        let mut furthest = (0, Reading::default());
        loop {
            if best.failed() >= furthest.0 {
                furthest = (best.failed(), best.flow.reading().clone());
            }
            let before = search.attempts;
            if let Some(better) = self.improve(search, &best)? {
                best = better;
            } else if let Some(doubt) = best.evidence.doubt.take() {
                search.tolerated.0.push(doubt);
                search.tolerated.1 += search.attempts - before;
                search.focus(&mut best);
            } else if best.failed() < std::mem::take(&mut furthest.0) {
                // A doubt may be wrong, so its mend must not end in an earlier failure.
                search.tolerated.1 = MOST_IN_VAIN;
                best = self.attempt(search, &furthest.1, None)?;
            } else {
                return Ok(best);
            }
        }
    }

    /// An attempt that gets further, or that succeeds with fewer outdated values.
    fn improve(&mut self, search: &mut Search, best: &Attempt) -> Result<Option<Attempt>, String> {
        let (mut left, mut symptoms) =
            (best.flow.mended(&best.evidence), BTreeSet::from([best.symptom()]));
        let most = if best.evidence.doubt.is_some() { MOST_AT_DOUBT } else { MOST_AT_STEP };
        let (mut tried, end) = (Vec::new(), MOST_ATTEMPTS.min(search.attempts + most));
        while search.attempts < end
            && let Some(reading) = left.iter().find(|it| !tried.contains(*it)).cloned()
        {
            let next = self.attempt(search, &reading, Some(best))?;
            if best.is_surpassed_by(next.reach(), next.failed()) {
                return Ok(Some(next));
            }
            // A step may need several mends. The first proposal is the certain one, so the others build on it.
            let is_equal = next.reach() == best.reach()
                || best.evidence.doubt.is_none() && next.failed() == best.failed();
            if is_equal && (symptoms.insert(next.symptom()) || tried.is_empty()) {
                let further = next.flow.mended(&next.evidence);
                left.retain(|it| !tried.contains(it) && *it != reading);
                let turns = (0..left.len().max(further.len()))
                    .flat_map(|nth| [left.get(nth), further.get(nth)]);
                left = turns.flatten().cloned().collect();
            } else if tried.is_empty() {
                // Once a write reaches its own item, its answer may show that further ids are outdated.
                left.splice(..0, next.flow.mended(&next.evidence).into_iter().take(1));
            }
            tried.push(reading);
        }
        Ok(None)
    }

    /// The second replay is left out if the first one does no better than a `rival`.
    fn attempt(
        &mut self,
        search: &mut Search,
        reading: &Reading,
        rival: Option<&Attempt>,
    ) -> Result<Attempt, String> {
        let (flow, began) = (self.flows.read_as(search.flow, reading), self.bench.now());
        let mut both = vec![self.whole_replay(search, &flow)?];
        if rival.is_none_or(|it| it.is_surpassed_by(both[0].reach[0], both[0].reach[1])) {
            both.push(self.whole_replay(search, &flow)?);
        }
        // The very first replay may miss data that the recording had.
        let doubts = both.last().map(|it| it.doubts.clone()).unwrap_or_default();
        both.sort_by_key(|it| std::cmp::Reverse(it.reach[1]));
        search.attempts += 1;
        let took = self.bench.now().since(began) / 2;
        let (step, stuck) =
            both.last_mut().map(|it| (it.reach[1], it.stuck.take())).unwrap_or_default();
        let change = self.bench.settle(true)?;
        if flow.needs_scripts() {
            self.fetch_scripts(search, &flow, &both[0].answers)?;
        }
        let evidence = Evidence {
            replays: both.into_iter().map(|it| (it.replay, it.answers)).collect(),
            failure: stuck.as_ref().map(|it| (step, it.0.difference.clone())),
            mail: self.bench.mail(),
            scripts: search.scripts.values().cloned().collect(),
            ..Evidence::default()
        };
        let mut attempt = Attempt { flow, evidence, stuck, doubts, took, change };
        search.focus(&mut attempt);
        Ok(attempt)
    }

    fn whole_replay(&mut self, search: &mut Search, flow: &Arc<Flow>) -> Result<Ended, String> {
        let (mut replay, mut answers, mut stuck) = (self.begin(flow.clone()), Vec::new(), None);
        while replay.step().is_some() && stuck.is_none() {
            match self.bench.step(&mut replay)? {
                Ok(answer) => {
                    if answers.len() >= search.passed[1] {
                        let step =
                            self.flows.describe(StepId { flow: search.flow, step: answers.len() });
                        self.bench
                            .show(&format!("{REPLAYS}: {step} gets status {}", answer.status));
                    }
                    answers.push(answer);
                }
                Err(it) => {
                    answers.extend(it.answer.clone());
                    let output = self.bench.state_of_server(&it);
                    stuck = Some((it, output));
                }
            }
        }
        let (doubts, failed) = (replay.doubts(&answers), replay.step().unwrap_or(usize::MAX));
        let reach = [search.first_open(&doubts).map_or(failed, |it| it.step), failed];
        search.passed = [0, 1].map(|it| search.passed[it].max(reach[it]));
        Ok(Ended { replay, answers, stuck, doubts, reach })
    }

    /// Fetches the scripts that some answers name, and those that these scripts load.
    fn fetch_scripts(
        &mut self,
        search: &mut Search,
        flow: &Arc<Flow>,
        answers: &[Response],
    ) -> Result<(), String> {
        let mut first = self.flows.request(0, &Replay::new(flow.clone(), 0));
        first.headers.retain(|it| it.0.eq_ignore_ascii_case("host"));
        let mut texts = Vec::from_iter(
            answers.iter().map(|it| Arc::<str>::from(String::from_utf8_lossy(&it.body))),
        );
        while let Some(text) = texts.pop() {
            for target in scripts_in(&text).map(|it| stormglass_http::url::encode_target(&it)) {
                if search.scripts.len() < MOST_SCRIPTS && !search.scripts.contains_key(&target) {
                    let mut request =
                        HttpRequest { method: "GET".to_owned(), body: Vec::new(), ..first.clone() };
                    request.url.target.clone_from(&target);
                    let answer = self.bench.ask(request)?.ok().filter(|it| it.status == 200);
                    texts
                        .insert(0, answer.and_then(|it| it.text().ok()).unwrap_or_default().into());
                    search.scripts.insert(target, texts[0].clone());
                }
            }
        }
        self.bench.measure().map(drop)
    }
}

/// A replay at its end.
struct Ended {
    replay: Replay,
    answers: Vec<Response>,
    stuck: Option<(Stuck, String)>,
    doubts: Vec<Doubt>,
    /// The first step with an open doubt or a failure, and the first failed step.
    reach: [usize; 2],
}
