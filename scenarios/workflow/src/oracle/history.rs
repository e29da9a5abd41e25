//! The sequence of commits: it consumes each input once, and the transitions explain it.

use std::collections::BTreeMap;
use std::sync::Arc;

use stormglass_workflow::{Cause, CommitOf, Last, Outcome, SnapshotOf};

use super::findings::{Findings, Rule};
use super::trial::{InputOf, Trial, process};
use crate::example::Example;

/// The commits so far.
pub struct History<E: Example> {
    /// Number of commits.
    pub number: u64,
    /// The epoch of the last one.
    epoch: u64,
    /// The committed state.
    pub state: Arc<SnapshotOf<E>>,
    /// The outcome of the last input.
    pub outcome: Outcome<E::TransitionError>,
    /// The last input of each client.
    pub sessions: Arc<BTreeMap<u64, Last<E::TransitionError>>>,
}

impl<E: Example> Clone for History<E> {
    fn clone(&self) -> Self {
        let (state, sessions) = (self.state.clone(), self.sessions.clone());
        History { state, outcome: self.outcome.clone(), sessions, ..*self }
    }
}

impl<E: Example> History<E> {
    /// A history without commits.
    pub fn new(state: SnapshotOf<E>) -> Self {
        let (state, sessions) = (Arc::new(state), Arc::default());
        History { number: 0, epoch: 0, state, outcome: Outcome::Done, sessions }
    }

    /// Checks the next commit: its number (F13) and epoch (F15), that its input is new and recorded
    /// as consumed (F13), and that the transition leads from the last state to the new one (F16).
    ///
    /// Returns the trial that explains the commit.
    pub fn follow(
        &mut self,
        commit: &CommitOf<E>,
        input: &InputOf<E>,
        whole: Trial<E>,
        findings: &mut Findings,
    ) -> Trial<E> {
        findings.expect(Rule::Serial, commit.epoch >= self.epoch, || {
            format!("commit {} goes back behind a worker that was replaced", commit.number)
        });
        findings.expect(Rule::Consumed, commit.number == self.number + 1, || {
            format!("commit {} follows commit {}", commit.number, self.number)
        });
        self.consume(commit, findings);
        findings.expect(Rule::Consumed, commit.sessions == *self.sessions, || {
            format!(
                "a commit has the sessions {:?} instead of {:?}",
                commit.sessions, self.sessions
            )
        });
        let trial = self.explain(commit, input, whole);
        let expected = if trial.result.is_ok() { &trial.state } else { &*self.state };
        let is_explained = *expected == commit.state && outcome(&trial) == commit.outcome;
        let is_left_out = !is_explained && trial.result.is_ok() && commit.state == *self.state;
        findings.expect(Rule::Consumed, !is_left_out, || {
            format!("{input:?} is called {:?}, and was not applied", commit.outcome)
        });
        findings.expect(Rule::Replayed, is_explained || is_left_out, || {
            format!(
                "{input:?} leads from {:?} to {expected:?}, and {:?} with {:?} was committed",
                self.state, commit.outcome, commit.state
            )
        });
        self.number = commit.number;
        self.epoch = commit.epoch;
        self.outcome = commit.outcome.clone();
        if trial.result.is_ok() || !is_explained {
            self.state = Arc::new(commit.state.clone());
        }
        trial
    }

    fn consume(&mut self, commit: &CommitOf<E>, findings: &mut Findings) {
        let Cause::Asked(request) = &commit.cause else { return };
        let Some(session) = request.session else { return };
        let (number, outcome) = (commit.number, commit.outcome.clone());
        let new = Last { sequence: session.sequence, number, outcome };
        let old = Arc::make_mut(&mut self.sessions).insert(session.client, new);
        let is_new = old.is_none_or(|old| old.sequence < session.sequence);
        findings.expect(Rule::Consumed, is_new, || {
            format!("input {} of client {} is applied again", session.sequence, session.client)
        });
        let known = commit.sessions.get(&session.client).map(|last| (last.sequence, last.number));
        let is_known = known == Some((session.sequence, commit.number));
        findings.expect(Rule::Consumed, is_known, || {
            format!("a commit has applied {request:?}, and does not say so")
        });
    }

    /// Finds the trial that explains a commit: with less room for actions, a transition may fail
    /// that succeeds otherwise.
    fn explain(&self, commit: &CommitOf<E>, input: &InputOf<E>, whole: Trial<E>) -> Trial<E> {
        if matches!(commit.outcome, Outcome::Refused(_)) && whole.result.is_ok() {
            for room in 0..whole.actions().len() {
                let trial = whole.again(&self.state, input, &process(1), room);
                if outcome(&trial) == commit.outcome {
                    return trial;
                }
            }
        }
        whole
    }
}

fn outcome<E: Example>(trial: &Trial<E>) -> Outcome<E::TransitionError> {
    match &trial.result {
        Ok(()) => Outcome::Done,
        Err(error) => Outcome::Refused(error.clone()),
    }
}
