//! Random changes that may make a history not linearizable.

use stormglass_history::Object;

use super::rng::TestRng;
use super::script::{Script, Step};

/// Changes a result, swaps two events, or lets a completed call fail.
pub fn mutate<T: Object>(
    object: &T,
    rng: &mut TestRng,
    script: &mut Script<T::Operation, T::Result>,
) {
    match rng.below(4) {
        0 => swap_neighbours(rng, script),
        1 => fail(rng, script),
        _ => other_result(object, rng, script),
    }
}

/// Replaces the result of a call by one that it would have in another state.
fn other_result<T: Object>(
    object: &T,
    rng: &mut TestRng,
    script: &mut Script<T::Operation, T::Result>,
) {
    let Some(place) = pick(rng, script, |step| matches!(step, Step::Complete(_))) else { return };
    let Some(operation) = operation_of(script, place) else { return };
    let key = object.key(&operation);
    let mut state = object.initial(&key);
    for _ in 0..rng.below(4) {
        let Some(place) = pick(rng, script, |step| matches!(step, Step::Invoke(_))) else {
            return;
        };
        if let Step::Invoke(other) = &script.steps[place].1
            && object.key(other) == key
        {
            state = object.apply(&state, other).0;
        }
    }
    script.steps[place].1 = Step::Complete(object.apply(&state, &operation).1);
}

/// The operation of the call that ends with this step.
fn operation_of<O: Clone, R>(script: &Script<O, R>, place: usize) -> Option<O> {
    let client = script.steps[place].0;
    script.steps[..place].iter().rev().find_map(|(other, step)| match step {
        Step::Invoke(operation) if *other == client => Some(operation.clone()),
        _ => None,
    })
}

/// Swaps two neighbouring steps of different clients.
fn swap_neighbours<O, R>(rng: &mut TestRng, script: &mut Script<O, R>) {
    if script.steps.len() < 2 {
        return;
    }
    let place = rng.below(script.steps.len() - 1);
    if script.steps[place].0 != script.steps[place + 1].0 {
        script.steps.swap(place, place + 1);
    }
}

/// Lets a completed call fail.
fn fail<O, R>(rng: &mut TestRng, script: &mut Script<O, R>) {
    if let Some(place) = pick(rng, script, |step| matches!(step, Step::Complete(_))) {
        script.steps[place].1 = Step::Fail;
    }
}

fn pick<O, R>(
    rng: &mut TestRng,
    script: &Script<O, R>,
    wanted: impl Fn(&Step<O, R>) -> bool,
) -> Option<usize> {
    let places = script.steps.iter().enumerate().filter(|(_, (_, step))| wanted(step));
    let places: Vec<usize> = places.map(|(place, _)| place).collect();
    (!places.is_empty()).then(|| places[rng.below(places.len())])
}
