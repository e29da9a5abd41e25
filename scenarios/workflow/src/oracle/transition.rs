//! Transitions: each is a function of state and input, and atomic.

use stormglass_workflow::{Process, SnapshotOf};

use super::findings::{Findings, Rule};
use super::trial::{InputOf, Trial, process};
use crate::example::Example;
use crate::print::changes;

/// Checks that the transition of a commit does the same in two different processes (F2).
pub fn deterministic<E: Example>(
    before: &SnapshotOf<E>,
    input: &InputOf<E>,
    findings: &mut Findings,
) -> Trial<E> {
    let one = Trial::<E>::run(before, input, &process(1), usize::MAX);
    let other = one.again(before, input, &process(2), usize::MAX);
    let is_same = |other: &Trial<E>| {
        one.result == other.result && one.state == other.state && one.actions() == other.actions()
    };
    findings.expect(Rule::Deterministic, is_same(&other), || {
        let [first, second] = [1, 2].map(process);
        let later =
            Trial::<E>::run(before, input, &Process { wall: second.wall, ..first }, usize::MAX);
        let source = if is_same(&later) { "randomness" } else { "wall clock" };
        format!(
            "{input:?} depends on the {source} of the process. Run in two processes on the same \
             state, {}",
            difference(&one, &other)
        )
    });
    one
}

/// The first difference between two runs of a transition.
fn difference<E: Example>(one: &Trial<E>, other: &Trial<E>) -> String {
    if one.result != other.result {
        return format!("it returns {:?} in one and {:?} in the other", one.result, other.result);
    }
    match one.tracked().zip(other.tracked()).find(|(one, other)| one != other) {
        Some((one, other)) if one.action() == other.action() => format!(
            "it gives the action {:?} the id {:?} in one and the id {:?} in the other",
            one.action(),
            one.id(),
            other.id()
        ),
        _ if one.actions() != other.actions() => {
            format!("it asks for {:?} in one and {:?} in the other", one.actions(), other.actions())
        }
        _ => format!("the new states differ in {}", changes::<E>(&one.state, &other.state)),
    }
}

/// Checks that a failing transition leaves the state unchanged, also if it fails since there is no
/// room for one of its actions (F1). If it succeeds all the same, no tracked action may be missing
/// (F4).
pub fn atomic<E: Example>(
    before: &SnapshotOf<E>,
    input: &InputOf<E>,
    whole: &Trial<E>,
    findings: &mut Findings,
) {
    let untouched = |trial: &Trial<E>| trial.result.is_ok() || trial.state == *before;
    findings.expect(Rule::Atomic, untouched(whole), || {
        format!("{input:?} was refused and has changed the state: {:?}", whole.state)
    });
    for room in 0..whole.actions().len() {
        let trial = whole.again(before, input, &process(1), room);
        findings.expect(Rule::Atomic, untouched(&trial), || {
            format!("{input:?} with room for {room} actions fails and has changed the state")
        });
        let is_whole = trial.result.is_err() || trial.tracked().eq(whole.tracked());
        findings.expect(Rule::Stored, is_whole, || {
            format!("{input:?} with room for {room} actions is done without a tracked action")
        });
    }
}
