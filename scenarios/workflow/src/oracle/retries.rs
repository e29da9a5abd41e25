//! The pace of a worker: its window of actions, and its pauses before it tries again.

use std::time::Duration;

use stormglass_machine::Time;
use stormglass_workflow::{Config, Timer};

use super::findings::{Findings, Rule};

/// The actions that the worker's process has sent, and the commits that its store has refused.
pub struct Retries<N> {
    actions: Vec<Action<N>>,
    /// Number of times in a row that the store has refused a commit.
    refusals: u32,
    /// The end of the pause after the last of them.
    pause_ends: Time,
}

/// An unfinished action.
struct Action<N> {
    id: N,
    /// Number of times that it was sent.
    sent: u32,
    /// The earliest time at which it may be sent again.
    due: Time,
    phase: Phase,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// No answer has arrived since it was sent.
    Sent,
    /// An answer has arrived, and is not committed.
    Answered,
    /// An answer is committed, and the action continues.
    Continued,
    /// An answer was refused, or the worker did not learn of its commit. From then on, answers may
    /// wait in the queue while the action is sent, so effects do not show which one counts.
    Unclear,
}

/// The commit of an answer, after which its action is still unfinished.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Continues {
    /// The next step of the action follows.
    Next,
    /// There is no result yet.
    Pending,
    /// The transition has refused the answer.
    Refused,
    /// The worker does not learn of the commit, and recovers the action as a restart would.
    Unknown,
}

impl<N> Default for Retries<N> {
    fn default() -> Self {
        Retries { actions: Vec::new(), refusals: 0, pause_ends: Time::ZERO }
    }
}

impl<N: Clone + Eq + std::fmt::Debug> Retries<N> {
    /// Checks a command: the window has room (F22), no answer waits for its commit (F5), and the
    /// pause is over (F23).
    pub fn sent(&mut self, id: &N, now: Time, config: &Config, findings: &mut Findings) {
        let is_under_way = |action: &&Action<N>| action.phase == Phase::Sent && action.due > now;
        let others = self.actions.iter().filter(is_under_way).filter(|action| action.id != *id);
        let others = others.count();
        findings.expect(Rule::Queued, others < config.window, || {
            format!("node 0 sends action {id:?}, while {others} others fill its window")
        });
        let action = self.action(id);
        findings.expect(Rule::Kept, action.phase != Phase::Answered, || {
            format!("node 0 sends action {id:?} again, and has not committed its answer")
        });
        findings.expect(Rule::Backoff, action.due <= now, || {
            let early = action.due.since(now);
            format!("node 0 sends action {id:?} again {early:?} before the end of its backoff")
        });
        if action.phase != Phase::Unclear {
            action.phase = Phase::Sent;
            action.due = now + backoff(config.answer_timeout, action.sent, config);
            action.sent += 1;
        }
    }

    /// Records an answer that arrives.
    pub fn answered(&mut self, id: &N) {
        let is_awaited = |action: &&mut Action<N>| action.id == *id && action.phase == Phase::Sent;
        if let Some(action) = self.actions.iter_mut().find(is_awaited) {
            action.phase = Phase::Answered;
        }
    }

    /// An action whose answer has arrived and is not committed.
    pub fn uncommitted(&self) -> Option<&N> {
        self.actions.iter().find(|action| action.phase == Phase::Answered).map(|action| &action.id)
    }

    /// Records the commit of an answer that finishes its action.
    pub fn finished(&mut self, id: &N) {
        self.actions.retain(|action| action.id != *id);
    }

    /// Records the commit of an answer that does not.
    pub fn continued(&mut self, id: &N, how: Continues, now: Time, config: &Config) {
        let action = self.action(id);
        let is_clear = action.phase != Phase::Unclear;
        action.due = now;
        if is_clear && matches!(how, Continues::Pending | Continues::Refused) {
            action.due =
                now + backoff(config.answer_timeout, action.sent.saturating_sub(1), config);
        }
        action.phase = match is_clear && matches!(how, Continues::Next | Continues::Pending) {
            true => Phase::Continued,
            false => Phase::Unclear,
        };
    }

    /// Records that another worker may take over, whose backoff begins anew.
    pub fn patience_ended(&mut self) {
        self.refusals = 0;
    }

    /// Checks that a commit has waited for the pause after the last refusal (F23).
    pub fn committed(&mut self, now: Time, findings: &mut Findings) {
        self.refusals = 0;
        findings.expect(Rule::Backoff, self.pause_ends <= now, || {
            format!("node 0 commits {:?} before the end of its backoff", self.pause_ends.since(now))
        });
    }

    /// Checks a timer of a step: the pause after a refused commit grows, and no backoff exceeds
    /// the longest (F23).
    pub fn timer(
        &mut self,
        (timer, after): (Timer, Duration),
        now: Time,
        is_commit_refused: bool,
        config: &Config,
        findings: &mut Findings,
    ) {
        match timer {
            Timer::Attempt(_) if is_commit_refused => {
                let least = backoff(config.store_latency, self.refusals, config);
                self.refusals += 1;
                self.pause_ends = now + least;
                findings.expect(Rule::Backoff, after >= least, || {
                    format!("node 0 retries a refused commit after {after:?} instead of {least:?}")
                });
            }
            Timer::Actions => {}
            _ => return,
        }
        findings.expect(Rule::Backoff, after <= config.longest_backoff, || {
            format!("node 0 backs off for {after:?}, but its limit is {:?}", config.longest_backoff)
        });
    }

    fn action(&mut self, id: &N) -> &mut Action<N> {
        let position = self.actions.iter().position(|action| action.id == *id);
        let position = position.unwrap_or_else(|| {
            let (id, phase) = (id.clone(), Phase::Continued);
            self.actions.push(Action { id, sent: 0, due: Time::ZERO, phase });
            self.actions.len() - 1
        });
        &mut self.actions[position]
    }
}

/// A pause that has doubled this number of times, up to the longest.
fn backoff(first: Duration, times: u32, config: &Config) -> Duration {
    first.saturating_mul(2_u32.saturating_pow(times)).min(config.longest_backoff)
}
