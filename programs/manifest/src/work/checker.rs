//! Reads the effects of work in rounds, until all is done or the time is up.

use std::sync::Arc;
use std::time::Duration;

use serde_json::json;
use stormglass_history::History;
use stormglass_kernel::Kernel;
use stormglass_machine::{RequestId, Time};
use stormglass_process::internal::{Agent, Exchange};

use super::jobs::{Effects, Jobs};
use super::singles::Singles;
use super::{Finding, READABLE, STATUSES, Source, Work};
use crate::error::excerpt;
use crate::http::{Endpoint, Meaning};
use crate::requests::{Answer, Request};

/// The pause between two rounds is as long as the check has lasted, but at least this.
const SHORTEST_PAUSE: Duration = Duration::from_secs(1);
/// Time within which a source must answer.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Number of errors after which a source counts as unreadable, once the time is up. A pool may have broken connections.
const ERRORS: u32 = 6;

pub(crate) struct Checker {
    work: Arc<Work>,
    jobs: Jobs,
    check: Option<Check>,
    round: Round,
    /// The time until which it looks for duplicates. A queue delivers a job again only after a timeout.
    watches_until: Option<Time>,
}

struct Check {
    id: RequestId,
    began: Time,
    errors: u32,
}

/// One reading of all effects.
#[derive(Default)]
struct Round {
    begins: Time,
    state: State,
    /// The ids for which it has yet to ask, the current one last.
    ids: Vec<String>,
    /// An id whose work was missing in the round before. It comes first, and ends this round if it is still missing.
    awaited: Option<String>,
    /// It asks for all ids, and for the awaited one last, since a summary shows the last request.
    is_final: bool,
    effects: Effects,
    singles: Singles,
}

#[derive(Default)]
enum State {
    #[default]
    Waits,
    Asks(Box<Exchange>),
    Runs,
    /// The command has ended with this output or error.
    Ran(Result<String, String>),
}

impl Checker {
    pub(crate) fn new(work: Arc<Work>) -> Checker {
        Checker {
            work,
            jobs: Jobs::default(),
            check: None,
            round: Round::default(),
            watches_until: None,
        }
    }

    /// Ends a round. Returns the answer of the check, or plans the next round.
    fn conclude(&mut self, result: Result<(), String>, now: Time) -> Option<Answer> {
        let (work, check) = (&*self.work, self.check.as_mut()?);
        let (round, end) = (std::mem::take(&mut self.round), check.began + work.within);
        let (is_last, pause) = (round.begins >= end, now.since(check.began).max(SHORTEST_PAUSE));
        self.round.begins = end.min(now + pause).max(now + SHORTEST_PAUSE);
        if let Err(detail) = result {
            check.errors += 1;
            let is_final = is_last && check.errors >= ERRORS || matches!(round.state, State::Runs);
            return is_final.then_some(Answer::Finding(Finding {
                property: READABLE,
                detail,
                call: None,
            }));
        }
        check.errors = 0;
        let awaited = round.awaited.filter(|id| !round.effects.contains_key(id));
        self.round.awaited = awaited.or_else(|| self.jobs.awaited(&round.effects));
        self.round.is_final = self.round.begins >= end;
        match (self.jobs.excess(work, &round.effects), self.jobs.missing(work, &round.effects)) {
            (Some(finding), _) => Some(Answer::Finding(finding)),
            (None, Some(finding)) => is_last.then_some(Answer::Finding(finding)),
            (None, None) if let Some(detail) = round.singles.doubt(work) => {
                Some(Answer::Finding(Finding { property: READABLE, detail, call: None }))
            }
            (None, None) if work.is_exactly_once && Some(round.begins) < self.watches_until => None,
            (None, None) => Some(Answer::Count(self.jobs.accepted() as i64)),
        }
    }
}

impl Round {
    /// The time by which a command must end.
    fn limit(&self, work: &Work) -> Time {
        self.begins + work.within.max(TIMEOUT)
    }

    /// Continues it. Returns true once it has all effects.
    fn advance(
        &mut self,
        work: &Work,
        jobs: &Jobs,
        kernel: &mut Kernel,
        now: Time,
    ) -> Result<bool, String> {
        let ask = |endpoint: &Endpoint, id: Option<&String>, kernel: &Kernel| {
            let mut request = endpoint.request(0, &json!({ "id": id }))?;
            endpoint.balance(&mut request, kernel);
            Ok::<_, String>(State::Asks(Exchange::new(request, now + TIMEOUT).into()))
        };
        let is_late = now >= self.limit(work);
        loop {
            match (&mut self.state, &work.source) {
                (State::Waits, _) if now < self.begins => return Ok(false),
                (State::Waits, Source::Command) => self.state = State::Runs,
                (State::Waits, Source::List(endpoint)) => self.state = ask(endpoint, None, kernel)?,
                (State::Waits, Source::Each(endpoint)) => {
                    self.ids = jobs.ids();
                    self.ids.sort_by_key(|id| (Some(id) == self.awaited.as_ref()) != self.is_final);
                    if self.ids.is_empty() {
                        return Ok(true);
                    }
                    self.state = ask(endpoint, self.ids.last(), kernel)?;
                }
                (State::Asks(exchange), Source::List(endpoint) | Source::Each(endpoint)) => {
                    let Some(result) = exchange.advance(kernel, now) else { return Ok(false) };
                    let response = result.map_err(|failure| format!("{exchange}: {failure}"))?;
                    let shown = format!("{exchange}: {response}");
                    let located = |problem| format!("{shown}: {problem}");
                    let Some(id) = self.ids.pop() else {
                        let text = match endpoint.meaning(response.status) {
                            Meaning::Ok => response.text(),
                            _ => Err(format!("this status is no success; {STATUSES}")),
                        };
                        self.add(text.and_then(|text| work.listed(&text)).map_err(located)?);
                        return Ok(true);
                    };
                    let ends_early = self.awaited.as_ref() == Some(&id) && !self.is_final;
                    self.singles
                        .add(work, endpoint, id, &response, shown.clone())
                        .map_err(located)?;
                    if self.ids.is_empty() || ends_early && self.singles.effects().is_empty() {
                        self.effects = self.singles.effects();
                        return Ok(true);
                    }
                    self.state = ask(endpoint, self.ids.last(), kernel)?;
                }
                (State::Ran(Ok(output)), _) => {
                    let ids = work.listed(output).map_err(|problem| {
                        format!(
                            "the command has printed {}: {problem}",
                            excerpt(output.trim(), 200)
                        )
                    })?;
                    self.add(ids);
                    return Ok(true);
                }
                (State::Ran(Err(end)), _) => return Err(format!("the command {end}")),
                _ if is_late => return Err("the command does not end".to_owned()),
                _ => return Ok(false),
            }
        }
    }

    fn add(&mut self, ids: Vec<String>) {
        ids.into_iter().for_each(|id| *self.effects.entry(id).or_default() += 1);
    }
}

impl Agent<Request, Answer> for Checker {
    fn read_history(&mut self, history: &History<Request, Answer>, is_request: bool) {
        if is_request {
            self.jobs = Jobs::default();
        }
        self.jobs.read(&self.work, history);
    }

    fn take(&mut self, id: RequestId, request: Request, kernel: &mut Kernel) -> bool {
        let began = kernel.now();
        self.check = Some(Check { id, began, errors: 0 });
        self.watches_until.get_or_insert(began + self.work.within);
        (self.round.begins, self.round.awaited) = (began, None);
        request == Request::Check
    }

    fn advance(
        &mut self,
        kernel: &mut Kernel,
        answers: &mut Vec<(RequestId, Answer)>,
    ) -> Result<(), String> {
        let (Some(Check { id, .. }), now) = (self.check.as_ref(), kernel.now()) else {
            return Ok(());
        };
        let (id, result) = (*id, self.round.advance(&self.work, &self.jobs, kernel, now));
        if result != Ok(false)
            && let Some(answer) = self.conclude(result.map(drop), now)
        {
            answers.push((id, answer));
            self.check = None;
        }
        Ok(())
    }

    fn deadline(&self) -> Option<Time> {
        self.check.as_ref().map(|_| match &self.round.state {
            State::Asks(exchange) => exchange.deadline(),
            State::Runs => self.round.limit(&self.work),
            State::Waits | State::Ran(_) => self.round.begins,
        })
    }

    fn runs_command(&self) -> bool {
        matches!(self.round.state, State::Runs)
    }

    fn reads_output(&self) -> bool {
        true
    }

    fn command_ended(&mut self, result: Result<String, String>) {
        if self.runs_command() {
            self.round.state = State::Ran(result);
        }
    }
}
