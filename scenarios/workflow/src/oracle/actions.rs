//! The unfinished tracked actions: commits, restarts and the worker agree on them.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_workflow::{ActionOf, IdOf, SnapshotOf};

use super::findings::{Findings, Rule};
use super::trial::{Trial, processes, restored, tracked};
use crate::example::Example;

/// The actions that commits have asked for and that are not completed since.
pub struct Unfinished<E: Example> {
    /// The last description of each.
    pub all: BTreeMap<IdOf<E>, ActionOf<E>>,
    /// The ids of all actions so far.
    begun: BTreeSet<IdOf<E>>,
}

impl<E: Example> Clone for Unfinished<E> {
    fn clone(&self) -> Self {
        Unfinished { all: self.all.clone(), begun: self.begun.clone() }
    }
}

impl<E: Example> Default for Unfinished<E> {
    fn default() -> Self {
        Unfinished { all: BTreeMap::new(), begun: BTreeSet::new() }
    }
}

impl<E: Example> Unfinished<E> {
    /// Records a commit. If its input was the result of an action, that one is completed.
    pub fn committed(
        &mut self,
        completed: Option<&IdOf<E>>,
        trial: &Trial<E>,
        findings: &mut Findings,
    ) {
        if let Some(id) = completed {
            self.all.remove(id);
        }
        for action in trial.tracked() {
            let (id, action) = (action.id(), action.action());
            if completed.is_none() && E::begins(action) {
                let is_new = self.begun.insert(id.clone());
                findings.expect(Rule::Unique, is_new, || {
                    format!("{action:?} begins under {id:?}, as another has before")
                });
            }
            self.all.insert(id.clone(), action.clone());
        }
    }

    /// Checks `restore`: it returns each unfinished action once (F4, F5), does the same in every
    /// process, and does not change the state (F6).
    pub fn restored(&self, state: &SnapshotOf<E>, trial: &Trial<E>, findings: &mut Findings) {
        let [one, other] = processes().map(|process| restored::<E>(state, &process));
        let is_pure = one.0 == other.0 && one.1 == *state && other.1 == *state;
        findings.expect(Rule::Pure, is_pure, || {
            format!("a restart asks for {:?} in one process, for {:?} in another", one.0, other.0)
        });
        let ids: BTreeSet<_> = tracked::<E>(&one.0).map(|action| action.id()).collect();
        for action in trial.tracked() {
            findings.expect(Rule::Stored, ids.contains(action.id()), || {
                let record = match E::items(state).iter().find(|item| item.id == *action.id()) {
                    Some(item) => format!("records this id as {}", item.status),
                    None => "has no record of this id".to_owned(),
                };
                format!(
                    "a transition starts the tracked action {action:?}, but the state that it \
                     commits {record}. `restore` returns the ids {ids:?}, so a restart would \
                     lose the action"
                )
            });
        }
        let is_exact = ids.iter().copied().eq(self.all.keys()) && ids.len() == one.0.len();
        findings.expect(Rule::Exact, is_exact, || {
            format!("{:?} are unfinished, and a restart asks for {:?}", self.all, one.0)
        });
    }
}
