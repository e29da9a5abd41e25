//! Completions: they may arrive late, twice, or for unknown ids. Each must affect its own action
//! only, and only once.

use std::collections::VecDeque;

use stormglass_workflow::{IdOf, Input, ResultOf, SnapshotOf};

use super::findings::{Findings, Rule};
use super::trial::{IdleTrials, InputOf, Trial};
use crate::example::Example;
use crate::print::changes;

/// Number of recent completions that are repeated after each commit.
const REMEMBERED: usize = 6;

/// Number of other items that the result of an action is tried on.
const OTHERS: usize = 3;

/// The last completions.
pub struct Completions<E: Example>(VecDeque<(IdOf<E>, ResultOf<E>)>);

impl<E: Example> Clone for Completions<E> {
    fn clone(&self) -> Self {
        Completions(self.0.clone())
    }
}

impl<E: Example> Default for Completions<E> {
    fn default() -> Self {
        Completions(VecDeque::new())
    }
}

impl<E: Example> Completions<E> {
    /// Records a committed completion.
    pub fn remember(&mut self, id: &IdOf<E>, result: &ResultOf<E>) {
        if E::is_pending(result) {
            return;
        }
        if self.0.len() == REMEMBERED {
            self.0.pop_front();
        }
        self.0.push_back((id.clone(), result.clone()));
    }

    /// Checks that repeated completions change nothing and ask for no actions (F8). The same holds
    /// for client inputs that the example calls repeatable.
    pub fn repeated(&self, last: &InputOf<E>, state: &SnapshotOf<E>, findings: &mut Findings) {
        let mut trials = IdleTrials::new(state);
        if let Input::Normal(input) = last
            && E::is_repeatable(input)
            && let Some(trial) = trials.run(last)
        {
            report::<E>(last, state, &trial, Rule::Idempotent, findings);
        }
        for (id, result) in &self.0 {
            let again = completion::<E>(id, result);
            if let Some(trial) = trials.run(&again) {
                changes_no_other::<E>(state, (id, result), &trial, findings);
                report::<E>(&again, state, &trial, Rule::Idempotent, findings);
            }
        }
    }
}

/// The input with the result of an action.
pub fn completion<E: Example>(id: &IdOf<E>, result: &ResultOf<E>) -> InputOf<E> {
    Input::TrackedActionCompleted { id: id.clone(), result: result.clone() }
}

/// Reports a trial that should have been idle.
#[cold]
fn report<E: Example>(
    input: &InputOf<E>,
    state: &SnapshotOf<E>,
    trial: &Trial<E>,
    rule: Rule,
    findings: &mut Findings,
) {
    findings.add(rule, "", || {
        let subject = match input {
            Input::TrackedActionCompleted { result, .. } if rule == Rule::Unknown => {
                format!("the completion {result:?} for an id that no action has")
            }
            _ => format!("{input:?}, applied a second time,"),
        };
        let mut effects = Vec::new();
        if trial.state != *state {
            effects.push(format!("changes {}", changes::<E>(state, &trial.state)));
        }
        let tracked: Vec<_> = trial.tracked().collect();
        if trial.result.is_ok() && !tracked.is_empty() {
            let items = E::items(state).into_iter();
            let items = items.filter(|item| tracked.iter().any(|action| *action.id() == item.id));
            let statuses = items.map(|item| format!(", while {:?} is {}", item.id, item.status));
            effects.push(format!("asks for {tracked:?}{}", statuses.collect::<String>()));
        }
        format!("{subject} must do nothing, but it {}", effects.join(" and "))
    });
}

/// Checks that finished items do not change until they are forgotten (F9).
pub fn terminal<E: Example>(
    before: &SnapshotOf<E>,
    after: &SnapshotOf<E>,
    findings: &mut Findings,
) {
    let after = E::items(after);
    for item in E::items(before).iter().filter(|item| item.is_final) {
        let now = after.iter().find(|one| one.id == item.id);
        findings.expect(Rule::Terminal, now.is_none_or(|now| now == item), || {
            format!("{item:?} had come to its end and is {now:?} now")
        });
    }
}

/// Checks that a result changes no item but its own (F11).
fn changes_no_other<E: Example>(
    before: &SnapshotOf<E>,
    (id, result): (&IdOf<E>, &ResultOf<E>),
    trial: &Trial<E>,
    findings: &mut Findings,
) {
    let after = E::items(&trial.state);
    for item in E::items(before).iter().filter(|item| item.id != *id) {
        // Finished items may be forgotten at any time.
        let stays = after.iter().find(|one| one.id == item.id);
        let is_same = stays == Some(item) || stays.is_none() && item.is_final;
        findings.expect(Rule::Correlated, is_same, || {
            format!("{result:?} of {id:?} has changed {item:?} to {stays:?}")
        });
    }
}

/// Checks that a completion changes only the item with its id, and only if that waits for such a
/// result (F11). With an unknown id, it must change nothing (F10). Nor must the result of a
/// finished action, even if it contradicts the first (F8).
pub fn correlated<E: Example>(
    before: &SnapshotOf<E>,
    (id, result): (&IdOf<E>, &ResultOf<E>),
    is_finished: bool,
    trial: &Trial<E>,
    findings: &mut Findings,
) {
    let items = E::items(before);
    let status = items.iter().find(|item| item.id == *id).map(|item| item.status);
    let is_awaited = status.is_some_and(|status| E::awaits(status, result));
    if !trial.is_idle(before) {
        findings.expect(Rule::Correlated, is_awaited || status.is_none(), || {
            format!("{result:?} of {id:?}, which is {status:?}, does something")
        });
        changes_no_other::<E>(before, (id, result), trial, findings);
        if is_finished {
            report::<E>(&completion::<E>(id, result), before, trial, Rule::Idempotent, findings);
        }
    }
    let mut trials = IdleTrials::new(before);
    let unknown = completion::<E>(&E::UNKNOWN_ID, result);
    if let Some(trial) = trials.run(&unknown) {
        report::<E>(&unknown, before, &trial, Rule::Unknown, findings);
    }
    for item in items.iter().filter(|item| item.id != *id && !item.is_final).take(OTHERS) {
        if let Some(trial) = trials.run(&completion::<E>(&item.id, result)) {
            changes_no_other::<E>(before, (&item.id, result), &trial, findings);
        }
    }
}
