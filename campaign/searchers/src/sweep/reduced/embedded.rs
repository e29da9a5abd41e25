//! Crashes between two commits that one input makes to SQLite's write-ahead log.
//!
//! SQLite maps the index of that log, and the kill of a node with a mapped file keeps all writes of its input. So a plain kill
//! cannot prevent the second commit.

use stormglass_simulator::internal::steps::{Action, Protocol, Step, StepFault, Way};

use super::trace::{Item, Kind, share_input};
use super::uses::Use;
use crate::sweep::faults::fitting;

/// True if a commit is a write to a log. A rollback journal commits by its removal or its truncation.
fn is_appended(commit: &Step) -> bool {
    commit.action == Action::WritesFile
}

impl Use<'_> {
    /// The positions of the commits of an embedded database in the input of a step.
    pub(super) fn commits_beside(&self, step: &Step) -> Vec<usize> {
        let all = self.items.iter().filter(|it| it.kind == Kind::EmbeddedCommit);
        all.filter(|it| share_input(self.step(it), step)).map(|it| it.position).collect()
    }

    /// The faults that replace a kill before such a commit. A hold ends the input early. A single thread has no holds, so
    /// its node loses its power instead.
    pub(super) fn between_commits(&self, kill: StepFault) -> Option<Vec<StepFault>> {
        let steps = (kill.way == Way::Kill).then(|| self.steps())?;
        let killed = steps.iter().position(|it| it.id == kill.step)?;
        let mut commits = self.commits_beside(&steps[killed]).into_iter();
        let commit = commits.find(|it| *it > killed && is_appended(&steps[*it]))?;
        Some(match self.hold_before(commit) {
            Some(hold) => vec![kill, StepFault { lasts: kill.lasts, ..hold }],
            None => vec![self.fault(Some(commit), Way::PowerFailure)?],
        })
    }

    /// True for a later commit of an input if kills are allowed, but none of the faults that replace them.
    pub(super) fn is_inseparable(&self, commit: &Item) -> bool {
        let (step, position) = (self.step(commit), Some(commit.position));
        commit.kind == Kind::EmbeddedCommit
            && is_appended(step)
            && self.commits_beside(step).first() != Some(&commit.position)
            && self.fault(position, Way::Kill).is_some()
            && self
                .hold_before(commit.position)
                .or(self.fault(position, Way::PowerFailure))
                .is_none()
    }

    /// The hold before the write of a commit. The list has the last write of each input, from which this counts back.
    fn hold_before(&self, commit: usize) -> Option<StepFault> {
        let (own, later) = self.steps()[commit..].split_first()?;
        let rest = || later.iter().take_while(|it| share_input(it, own));
        let is_write =
            |it: &&Step| it.meaning.protocol == Protocol::Sqlite && it.action == Action::WritesFile;
        let last = rest().filter(|it| it.object == "pwrite64").flat_map(fitting).last()?;
        let Way::HoldBefore { call, nth } = last.way else { return None };
        let nth = nth.checked_sub(rest().filter(is_write).count() as u32)?;
        Some(StepFault { way: Way::HoldBefore { call, nth }, ..last })
    }
}
