//! The actions that leave a worker: only after their commit, and only once if they must not be
//! repeated.

use std::collections::{BTreeMap, VecDeque};

use stormglass_workflow::{EntryOf, ExecuteOf, IdOf, StateMachine, Transmission};

use super::actions::Unfinished;
use super::findings::{Findings, Rule};
use super::history::History;
use super::trial::{process, restored, tracked};
use crate::example::Example;

/// Number of executed untracked actions that are kept for the text of a violation.
const REMEMBERED: usize = 8;

/// The actions that a worker has sent.
pub struct Sent<E: Example> {
    /// Number of transmissions of each action that must be sent at most once.
    single: BTreeMap<IdOf<E>, u32>,
    /// The last transmission of a command.
    last: Option<Transmission>,
    /// The untracked actions of the last commit that were not sent yet.
    untracked: VecDeque<<E as StateMachine>::UntrackedAction>,
    /// The last executed untracked actions, each with the number of its commit.
    executed: [Option<(u64, E::UntrackedAction)>; REMEMBERED],
}

impl<E: Example> Default for Sent<E> {
    fn default() -> Self {
        Sent {
            single: BTreeMap::new(),
            last: None,
            untracked: VecDeque::new(),
            executed: Default::default(),
        }
    }
}

impl<E: Example> Sent<E> {
    /// Records the untracked actions of a commit.
    pub fn committed(&mut self, untracked: impl Iterator<Item = E::UntrackedAction>) {
        self.untracked.extend(untracked);
    }

    /// Checks that the untracked actions of the last commit were executed (F21). They may be lost
    /// if the worker has not learned of the commit, and must not be sent any more.
    pub fn executed_all(&mut self, may_be_lost: bool, findings: &mut Findings) {
        findings.expect(Rule::Untracked, may_be_lost || self.untracked.is_empty(), || {
            format!("node 0 has not executed {:?}, although it has not crashed", self.untracked)
        });
        self.untracked.clear();
    }

    /// Records a crash: the untracked actions are lost.
    pub fn crashed(&mut self) {
        self.untracked.clear();
    }

    /// Checks a command to the external system: a durable commit has asked for it, or a restart
    /// would (F3); and if it must not be repeated, it is sent for the first time (F12).
    pub fn execute(
        &mut self,
        command: &ExecuteOf<E>,
        durable: &History<E>,
        unfinished: &Unfinished<E>,
        findings: &mut Findings,
    ) {
        let (id, action) = (&command.id, &command.action);
        let restore = || restored::<E>(&mut (*durable.state).clone(), &process(1));
        let is_wanted = unfinished.all.get(id).is_some_and(|asked| {
            asked == action
                || tracked::<E>(&restore()).any(|one| one.id() == id && one.action() == action)
        });
        findings.expect(Rule::Committed, is_wanted, || {
            format!("node 0 sends {action:?} as {id:?}, which no durable commit has asked for")
        });
        let Transmission { start, nth } = command.transmission;
        let last = self.last.replace(command.transmission);
        let is_new = last.is_none_or(|last| last.start != start || last.nth < nth);
        findings.expect(Rule::Once, is_new, || {
            format!("node 0 uses {:?} twice, which looks like a duplicate", command.transmission)
        });
        if E::is_single(&command.action) {
            let times = self.single.entry(command.id.clone()).or_default();
            *times += 1;
            findings.expect(Rule::Once, *times == 1, || {
                let restored = restore();
                format!(
                    "node 0 has sent {action:?} as {id:?} {times} times, but it is not \
                     idempotent. Timeouts and restarts send the actions that `restore` returns, \
                     here {restored:?}"
                )
            });
        }
    }

    /// Checks an untracked action: it is the next one of the last commit (F21).
    pub fn untracked(
        &mut self,
        untracked: &E::UntrackedAction,
        commit: u64,
        findings: &mut Findings,
    ) {
        let next = self.untracked.pop_front();
        findings.expect(Rule::Untracked, next.as_ref() == Some(untracked), || {
            let next = next.as_ref().map_or("none".to_owned(), |next| format!("{next:?}"));
            let earlier = self.executed.iter().flatten().find(|(_, action)| action == untracked);
            let earlier = earlier.map_or(String::new(), |(number, _)| {
                format!(". It has already executed {untracked:?} for commit {number}")
            });
            format!(
                "node 0 executes {untracked:?} after commit {commit}, whose next untracked action \
                 is {next}{earlier}"
            )
        });
        self.executed.rotate_right(1);
        self.executed[0] = next.map(|action| (commit, action));
    }
}

/// Checks an entry of the external system: each id takes effect at most once (F12).
pub fn took_effect<E: Example>(id: &IdOf<E>, entry: &EntryOf<E>, findings: &mut Findings) {
    findings.expect(Rule::Once, E::effects(entry) <= 1, || {
        format!("what {id:?} stands for has taken effect {} times", E::effects(entry))
    });
}
