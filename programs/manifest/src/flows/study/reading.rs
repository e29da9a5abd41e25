//! Finds the reading with which a flow replays twice.
//!
//! An attempt uses up the values that must be unique. So it counts by the earlier failure of its two replays, and those
//! values are mended first.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use stormglass_flows::{Evidence, Flow, Reading, Replay, scripts_in};
use stormglass_http::Response;
use stormglass_process::internal::HttpRequest;

use super::bench::Stuck;
use super::student::Student;
use super::waiting::Waiting as _;
use crate::automatic::footprint::snapshot::Change;
use crate::flows::{Ledger, StepId};

/// Most attempts at one step, and in all.
const MOST_AT_STEP: usize = 24;
const MOST_ATTEMPTS: usize = 100;
/// Most scripts that are fetched for one flow.
const MOST_SCRIPTS: usize = 300;

/// Up to two replays of one reading.
struct Attempt {
    flow: Arc<Flow>,
    evidence: Evidence,
    /// The failure with the output of its server.
    stuck: Option<(Stuck, String)>,
    /// The time of one replay.
    took: Duration,
    change: Change,
}

#[derive(Default)]
struct Search {
    flow: usize,
    attempts: usize,
    /// Number of the steps that have succeeded in any replay.
    passed: usize,
    /// By their targets.
    scripts: BTreeMap<String, Arc<str>>,
}

impl Attempt {
    /// The step at which it has failed.
    fn reach(&self) -> usize {
        self.evidence.failure.as_ref().map_or(usize::MAX, |it| it.0)
    }

    /// Differs if a step fails for another reason. The words of a page are too changeable for that.
    fn symptom(&self) -> Option<(String, usize)> {
        let Stuck { problem, answer, .. } = &self.stuck.as_ref()?.0;
        let short = answer.iter().filter(|it| it.body.len() < 1_000).flat_map(|it| &it.body);
        Some((problem.clone(), short.filter(|it| !it.is_ascii_alphanumeric()).count()))
    }
}

impl Student<'_, '_> {
    /// Adds the best reading of a flow. Returns the account of its failure, if it has one.
    pub(super) fn choose_reading(
        &mut self,
        flow: usize,
        patience: Duration,
    ) -> Result<Option<String>, String> {
        let search = &mut Search { flow, ..Search::default() };
        let mut best = self.attempt(search, &Reading::default(), 0)?;
        while let Some(better) = self.improve(search, &best)? {
            best = better;
        }
        let Attempt { flow: read, evidence, stuck, took, change } = best;
        self.read.push(read);
        self.bench.seen.forget(flow);
        if let Some((stuck, output)) = stuck {
            return Ok(Some(self.account(flow, &evidence, &stuck, &output)));
        }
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

    /// An attempt that gets further, or that succeeds with fewer outdated values.
    fn improve(&mut self, search: &mut Search, best: &Attempt) -> Result<Option<Attempt>, String> {
        let (mut left, mut symptoms) =
            (best.flow.mended(&best.evidence), BTreeSet::from([best.symptom()]));
        let (mut tried, end) = (Vec::new(), MOST_ATTEMPTS.min(search.attempts + MOST_AT_STEP));
        while search.attempts < end
            && let Some(reading) = left.iter().find(|it| !tried.contains(*it)).cloned()
        {
            let next = self.attempt(search, &reading, best.reach().saturating_add(1))?;
            if next.reach() > best.reach() || next.stuck.is_none() {
                return Ok(Some(next));
            }
            // A step may need several mends. The first proposal is the certain one, so the others build on it.
            if next.reach() == best.reach() && (symptoms.insert(next.symptom()) || tried.is_empty())
            {
                let further = next.flow.mended(&next.evidence);
                left.retain(|it| !tried.contains(it) && *it != reading);
                let turns = (0..left.len().max(further.len()))
                    .flat_map(|nth| [left.get(nth), further.get(nth)]);
                left = turns.flatten().cloned().collect();
            }
            tried.push(reading);
        }
        Ok(None)
    }

    /// The second replay is left out if the first one fails before the step `goal`.
    fn attempt(
        &mut self,
        search: &mut Search,
        reading: &Reading,
        goal: usize,
    ) -> Result<Attempt, String> {
        let (flow, began) = (self.flows.read_as(search.flow, reading), self.bench.now());
        let mut both = vec![self.whole_replay(&flow)?];
        if both[0].0.step().is_none_or(|it| it >= goal) {
            both.push(self.whole_replay(&flow)?);
        }
        let reach = |it: &Replay| it.step().unwrap_or(usize::MAX);
        both.sort_by_key(|it| std::cmp::Reverse(reach(&it.0)));
        (search.attempts, search.passed) =
            (search.attempts + 1, search.passed.max(reach(&both[0].0)));
        let took = self.bench.now().since(began) / 2;
        let (step, stuck) =
            both.last_mut().map(|it| (reach(&it.0), it.2.take())).unwrap_or_default();
        let change = self.bench.settle(true)?;
        if flow.needs_scripts() {
            self.fetch_scripts(search, &flow, &both[0].1)?;
        }
        let evidence = Evidence {
            replays: both.into_iter().map(|it| (it.0, it.1)).collect(),
            failure: stuck.as_ref().map(|it| (step, it.0.difference.clone())),
            has_passed: search.passed > step,
            mail: self.bench.mail(),
            scripts: search.scripts.values().cloned().collect(),
        };
        Ok(Attempt { flow, evidence, stuck, took, change })
    }

    fn whole_replay(&mut self, flow: &Arc<Flow>) -> Result<Ended, String> {
        let (mut replay, mut answers) = (self.begin(flow.clone()), Vec::new());
        while replay.step().is_some() {
            match self.bench.step(&mut replay)? {
                Ok(answer) => answers.push(answer),
                Err(stuck) => {
                    answers.extend(stuck.answer.clone());
                    let output = self.bench.state_of_server(&stuck);
                    return Ok((replay, answers, Some((stuck, output))));
                }
            }
        }
        Ok((replay, answers, None))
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

/// A replay at its end, its answers, and its failure.
type Ended = (Replay, Vec<Response>, Option<(Stuck, String)>);
