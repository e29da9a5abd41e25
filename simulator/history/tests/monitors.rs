//! The monitors: compared with the brute-force reference and with the search, and on long histories.

use stormglass_history::models::keyed::Keyed;
use stormglass_history::models::list::List;
use stormglass_history::models::map::Map;
use stormglass_history::models::queue::Queue;
use stormglass_history::models::register::{Register, RegisterOperation, RegisterResult};
use stormglass_history::models::set::Set;
use stormglass_history::{
    Bounds, CallId, History, HistoryOf, Model, Verdict, ViolationOf, check, verify,
};

use crate::reference::{NoHints, agree_on};
use crate::support::clients::Clients;
use crate::support::large::Planted;
use crate::support::mutate::mutate;
use crate::support::rng::TestRng;
use crate::support::script::{Step, add_call};
use crate::support::unique::{self, ScriptOf, Unique};

/// Histories of each model that the reference checks, and longer ones that the search checks.
const SHORT_HISTORIES: u64 = 20_000;
const LONGER_HISTORIES: u64 = 4_000;

/// A random history of up to this many calls, with some changes that may make it wrong.
fn history<T: Unique>(seed: u64, calls: usize) -> HistoryOf<T> {
    let mut rng = TestRng::new(seed);
    let clients = Clients {
        clients: 2 + rng.below(3),
        calls: calls - rng.below(calls / 2),
        unknown: [0, 100, 300][rng.below(3)],
        failing: [0, 0, 100][rng.below(3)],
    };
    let mut script = unique::script::<T>(clients, [400, 500, 600][rng.below(3)], &mut rng);
    for _ in 0..rng.below(4) {
        match rng.below(4) {
            0 => mutate(&T::default(), &mut rng, &mut script),
            1 => exchange_results::<T>(&mut rng, &mut script),
            _ => shorten_calls::<T>(&mut rng, &mut script),
        }
    }
    if rng.below(4) > 0 {
        unique::fail_mismatches::<T>(&mut script);
    }
    script.history().expect("the changes keep the order of each client")
}

/// Exchanges the outcomes of two observing calls, which reorders or loses values.
fn exchange_results<T: Unique>(rng: &mut TestRng, script: &mut ScriptOf<T>) {
    let history = script.history().expect("it is well formed");
    let ends = history.events().filter(|(at, id, _)| {
        let call = history.call(*id);
        call.operation == T::observe() && call.invoked != *at
    });
    let ends: Vec<usize> = ends.map(|(at, ..)| at.event as usize).collect();
    if ends.len() > 1 {
        let (one, other) = (ends[rng.below(ends.len())], ends[rng.below(ends.len())]);
        let step = script.steps[one].1.clone();
        script.steps[one].1 = std::mem::replace(&mut script.steps[other].1, step);
    }
}

/// Moves ends of calls before invocations of others, so that fewer calls overlap.
fn shorten_calls<T: Unique>(rng: &mut TestRng, script: &mut ScriptOf<T>) {
    for _ in 0..2 * script.steps.len() {
        let place = rng.below(script.steps.len() - 1);
        if let [(one, Step::Invoke(_)), (other, _), ..] = &script.steps[place..]
            && one != other
        {
            script.steps.swap(place, place + 1);
        }
    }
}

fn has_mismatch<T: Unique>(history: &HistoryOf<T>) -> bool {
    history.calls().iter().filter_map(|call| call.result()).any(T::is_mismatch)
}

fn agree_with_reference<T: Unique>() {
    let (model, mut violations) = (T::default(), 0);
    for seed in 0..SHORT_HISTORIES {
        violations += u64::from(!agree_on(&model, &history::<T>(seed, 8), seed));
    }
    assert!((SHORT_HISTORIES / 10..SHORT_HISTORIES / 2).contains(&violations), "{violations}");
}

fn agree_with_search<T: Unique>() {
    let (model, mut violations, mut compared) = (T::default(), 0, 0);
    for seed in 0..LONGER_HISTORIES {
        let history = history::<T>(seed, 24);
        // One step for each call leaves nothing for a search, not even to list the dead ends.
        let frugal = Bounds { steps: history.calls().len() as u64, bytes: 0 };
        let bounds = if has_mismatch::<T>(&history) { Bounds::default() } else { frugal };
        let verdict = check(&model, &history, bounds).verdict;
        match &verdict {
            Verdict::Linearizable(witness) => {
                assert_eq!(verify(&model, &history, witness), Ok(()), "seed {seed}");
            }
            Verdict::NotLinearizable(violation) => {
                assert_explains(&model, &history, violation);
                violations += 1;
                let bounds = Bounds { steps: 20_000, ..Bounds::default() };
                match check(&NoHints(T::default()), &history, bounds).verdict {
                    Verdict::Linearizable(_) => panic!("seed {seed}: the search finds an order"),
                    Verdict::NotLinearizable(found) if found.shortest => {
                        assert_eq!(violation.call, found.call, "seed {seed}");
                        compared += 1;
                    }
                    _ => {}
                }
            }
            Verdict::GaveUp(gave_up) => panic!("seed {seed}: {gave_up}"),
        }
    }
    assert!((LONGER_HISTORIES / 5..LONGER_HISTORIES * 4 / 5).contains(&violations), "{violations}");
    assert!(compared > violations * 3 / 4, "{compared} of {violations}");
}

/// The prefix has all earlier completions, and the model refuses the call in each dead end.
fn assert_explains<M: Model>(model: &M, history: &HistoryOf<M>, violation: &ViolationOf<M>) {
    let call = history.call(violation.call);
    let (at, result) = call.completion().expect("it completed");
    let is_earlier = |id: &CallId| history.call(*id).completion().is_some_and(|it| it.0 < at);
    let earlier = history.numbered().filter(|(id, _)| is_earlier(id)).count();
    assert_eq!(violation.prefix.iter().filter(|id| is_earlier(id)).count(), earlier);
    assert!(violation.shortest && !violation.dead_ends.is_empty());
    for dead_end in &violation.dead_ends {
        assert_eq!(model.step(&dead_end.state, &call.operation, result), None);
    }
}

fn decides_long_histories<T: Unique>() {
    for planted in [Planted::Nothing, Planted::AtTheEnd] {
        let (history, wrong) = unique::long_history::<T>(planted);
        assert_decides(&T::default(), &history, wrong);
    }
}

fn assert_decides<M: Model>(model: &M, history: &HistoryOf<M>, wrong: Option<CallId>) {
    let checked = check(model, history, Bounds::default());
    match checked.verdict {
        Verdict::Linearizable(witness) => {
            assert_eq!((verify(model, history, &witness), wrong), (Ok(()), None));
        }
        Verdict::NotLinearizable(violation) => {
            assert_eq!(Some(violation.call), wrong);
            assert_explains(model, history, &violation);
            let text = violation.describe(model, history);
            assert!(text.contains("in state") && text.len() < 10_000, "{text}");
        }
        Verdict::GaveUp(gave_up) => panic!("{gave_up}"),
    }
}

macro_rules! monitors {
    ($($name:ident: $model:ty),*) => {$(
        mod $name {
            use super::*;

            #[test]
            #[ignore = "slow"]
            fn agrees_with_the_reference() {
                agree_with_reference::<$model>();
            }

            #[test]
            #[ignore = "slow"]
            fn agrees_with_the_search() {
                agree_with_search::<$model>();
            }

            #[test]
            #[ignore = "slow"]
            fn decides_100_000_calls() {
                decides_long_histories::<$model>();
            }
        }
    )*};
}

monitors!(register: Register, map: Map, queue: Queue, set: Set, list: List);

#[test]
fn monitor_and_search_together_decide_a_register_with_results_of_mismatches() {
    for planted in [Planted::Nothing, Planted::AtTheEnd] {
        let script = unique::long_script::<Register>(5_000);
        let (history, wrong) = unique::with_stale_result::<Register>(script, planted);
        assert_decides(&Register::default(), &history, wrong);
    }
}

#[test]
#[ignore = "slow"]
fn keyed_objects_use_the_monitor_of_their_model() {
    let (history, wrong) = unique::long_history::<Queue>(Planted::NearTheStart);
    let history = history.map(|operation| Some((7, operation.clone())), |_, result| result.clone());
    assert_decides(&Keyed::<_, i64>::new(Queue::new()), &history, wrong);
}

#[test]
fn a_violation_whose_prefix_exceeds_the_bounds_claims_no_order() {
    let mut history = History::new();
    add_call(&mut history, 0, RegisterOperation::CompareAndSet(1, 2), RegisterResult::Set(false));
    add_call(&mut history, 0, RegisterOperation::Read, RegisterResult::Value(Some(2)));
    let register = Register::<i64>::default();
    let verdict = check(&register, &history, Bounds { steps: 2, bytes: 0 }).verdict;
    let violation = verdict.violation().expect("the value is never written");
    assert_eq!((violation.call, violation.shortest), (CallId(1), false));
    let text = violation.describe(&register, &history);
    assert!(
        text.contains("reached its bounds") && !text.contains("before its completion"),
        "{text}"
    );
}
