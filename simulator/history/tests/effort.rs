//! The counted cost of checks, and their bounds.

use std::collections::BTreeMap;

use stormglass_history::models::counter::{Counter, CounterOperation, CounterResult};
use stormglass_history::models::list::{List, ListOperation, ListResult};
use stormglass_history::models::queue::Queue;
use stormglass_history::models::register::{Register, RegisterOperation, RegisterResult};
use stormglass_history::{
    Answer, Bound, Bounds, ClientId, Effort, History, HistoryOf, Verdict, check, decide, verify,
};

use crate::reference::NoHints;
use crate::support::clients::Clients;
use crate::support::draw::Draw;
use crate::support::large::{self, Planted};
use crate::support::mutate::mutate;
use crate::support::rng::TestRng;
use crate::support::script::{Script, add_call};

/// Checks a large history. Returns the configurations for the answer and for the explanation.
fn check_large(planted: Planted) -> (u64, u64) {
    let (model, history) = (large::model(), large::history(large::SEED, 10, planted));
    assert_eq!(history.calls().len(), 10_000);
    let unknown = history.calls().iter().filter(|call| call.completion().is_none()).count();
    assert!((80..120).contains(&unknown), "{unknown} of unknown outcome");
    let checked = check(&model, &history, Bounds::default());
    match (planted, &checked.verdict) {
        (Planted::Nothing, Verdict::Linearizable(witness)) => {
            assert_eq!(verify(&model, &history, witness), Ok(()));
            (checked.effort.configurations, 0)
        }
        (Planted::NearTheStart | Planted::AtTheEnd, Verdict::NotLinearizable(violation)) => {
            assert!(violation.shortest && violation.all_dead_ends);
            let result = history.call(violation.call).result();
            assert_eq!(result, Some(&RegisterResult::Value(Some(99))));
            (checked.effort.configurations, violation.effort.configurations)
        }
        (_, verdict) => panic!("{planted}: {verdict:?}"),
    }
}

#[test]
fn a_large_linearizable_history_takes_less_than_one_configuration_per_call() {
    let (answer, _) = check_large(Planted::Nothing);
    assert!(answer < 10_000, "{answer}");
}

#[test]
fn a_violation_takes_less_than_two_configurations_per_call() {
    for planted in [Planted::NearTheStart, Planted::AtTheEnd] {
        let (answer, explanation) = check_large(planted);
        assert!(answer < 20_000 && explanation < 20_000, "{planted}: {answer}, {explanation}");
    }
}

fn random<T: Draw>(object: &T, clients: usize, calls: usize, unknown: usize) -> HistoryOf<T> {
    Clients { clients, calls, unknown, failing: 0 }.history(object, 1)
}

#[test]
fn a_hundred_thousand_calls_do_not_overflow_the_stack() {
    let history = random(&Register::<i64>::default(), 3, 100_000, 0);
    let checked = check(&Register::default(), &history, Bounds::default());
    let witness = checked.verdict.witness().expect("it is linearizable");
    assert_eq!(verify(&Register::default(), &history, witness), Ok(()));
}

#[test]
fn two_hundred_concurrent_clients_are_cheap_if_the_history_is_linearizable() {
    let history = random(&Register::<i64>::default(), 200, 2_000, 10);
    let (answer, effort) = decide(&Register::default(), &history, Bounds::default());
    assert_eq!(answer, Answer::Linearizable);
    assert!(effort.steps < 200_000, "{effort:?}");
}

#[test]
fn observed_values_guide_the_search_of_queues_and_lists() {
    let history = random(&Queue::<i64>::new(), 5, 1_000, 0);
    let (answer, effort) = decide(&Queue::new(), &history, Bounds::default());
    assert_eq!(answer, Answer::Linearizable);
    assert!(effort.configurations < 2_000, "queue: {effort:?}");
    let history = random(&List::<i64>::new(), 5, 1_000, 10);
    let (answer, effort) = decide(&List::new(), &history, Bounds::default());
    assert_eq!(answer, Answer::Linearizable);
    assert!(effort.configurations < 4_000, "list: {effort:?}");
}

/// Clients that add one to a counter without ever getting an answer, and a read afterwards.
fn additions(clients: u32, read: i64) -> HistoryOf<Counter> {
    let mut history = History::new();
    for client in 0..clients {
        history.invoke(ClientId(client), 0, CounterOperation::Add(1)).expect("it is free");
    }
    add_call(&mut history, clients, CounterOperation::Read, CounterResult::Value(read));
    history
}

#[test]
fn equal_calls_of_unknown_outcome_are_only_counted() {
    let (answer, _) = decide(&Counter, &additions(1_000, 500), Bounds::default());
    assert_eq!(answer, Answer::Linearizable);
    let (answer, effort) = decide(&Counter, &additions(1_000, 1_001), Bounds::default());
    assert_eq!(answer, Answer::NotLinearizable);
    // One for each number of additions, not for each of the 2^1000 subsets.
    assert_eq!(effort.configurations, 1_001);
}

/// Clients that write different values without ever getting an answer, and a client that reads
/// these values one after another, and `last` at the end.
fn writes(clients: u32, reads: u32, last: i64) -> HistoryOf<Register> {
    let mut history = History::new();
    for client in 0..clients {
        let write = RegisterOperation::Write(i64::from(client));
        history.invoke(ClientId(client), 0, write).expect("it is free");
    }
    for read in 0..reads {
        let value = if read + 1 == reads { last } else { i64::from(read % clients) };
        add_call(
            &mut history,
            clients,
            RegisterOperation::Read,
            RegisterResult::Value(Some(value)),
        );
    }
    history
}

#[test]
fn different_calls_of_unknown_outcome_do_not_multiply_the_configurations() {
    let register = Register { initial: Some(0) };
    // The initial value is written again, so the monitor leaves these histories to the search.
    let (answer, effort) = decide(&register, &writes(20, 20, 19), Bounds::default());
    assert_eq!(answer, Answer::Linearizable);
    assert!((1..300).contains(&effort.configurations), "{effort:?}");
    // The last read would need one of the twenty writes a second time.
    let (answer, effort) = decide(&register, &writes(20, 21, 1), Bounds::default());
    assert_eq!(answer, Answer::NotLinearizable);
    assert!((1..300).contains(&effort.configurations), "{effort:?}");
}

#[test]
fn a_check_always_gives_up_at_the_same_place() {
    let history = random(&Queue::<i64>::new(), 10, 1_000, 10);
    let steps = Bounds { steps: 5_000, ..Bounds::default() };
    let bytes = Bounds { bytes: 100_000, ..Bounds::default() };
    for (bounds, expected) in [(steps, Bound::Steps), (bytes, Bound::Bytes)] {
        let check = || check(&Queue::new(), &history, bounds);
        let (first, second) = (check(), check());
        let (Verdict::GaveUp(gave_up), Verdict::GaveUp(again)) = (&first.verdict, &second.verdict)
        else {
            panic!("{:?}", first.verdict)
        };
        assert_eq!(gave_up.bound, expected);
        assert!(gave_up.placed > 0 && gave_up.placed < gave_up.completed, "{gave_up}");
        assert_eq!((gave_up, first.effort), (again, second.effort));
        assert!(first.effort.steps <= bounds.steps);
        // The allocation that exceeds the bound is counted as well.
        assert!(first.effort.bytes < bounds.bytes + 10_000, "{:?}", first.effort);
    }
}

#[test]
fn large_states_count_against_both_bounds_without_a_hint_of_the_model() {
    // Twelve appends of unknown outcome give millions of different lists of 8 kB.
    let mut history = History::new();
    for value in 0..1_012 {
        let client = ClientId(value);
        history.invoke(client, 0, ListOperation::Append(i64::from(value))).expect("it is free");
        if value < 1_000 {
            history.complete(client, 0, ListResult::Appended).expect("it is open");
        }
    }
    add_call(&mut history, 0, ListOperation::Read, ListResult::Items(Vec::new()));
    let bytes = Bounds { steps: 1_000_000, bytes: 8 << 20 };
    let steps = Bounds { steps: 100_000, bytes: 100 << 20 };
    for (bounds, bound) in [(bytes, "memory"), (steps, "steps")] {
        let checked = check(&NoHints(List::new()), &history, bounds);
        let Verdict::GaveUp(gave_up) = checked.verdict else { panic!("{:?}", checked.effort) };
        let text = format!("gave up at the bound on {bound}, 1000 of 1001 completions in order");
        assert_eq!(gave_up.to_string(), text);
        assert!(checked.effort.configurations < 2_000, "{:?}", checked.effort);
    }
}

#[test]
fn a_violation_is_found_even_if_another_key_exceeds_the_bound() {
    let (model, mut history) = (large::model(), large::history(3, 10, Planted::Nothing));
    let key = 77;
    add_call(&mut history, 1_000, (key, RegisterOperation::Read), RegisterResult::Value(Some(1)));
    let bounds = Bounds { steps: 100, ..Bounds::default() };
    let verdict = check(&model, &history, bounds).verdict;
    assert_eq!(verdict.violation().map(|violation| violation.key.0), Some(key));
}

#[test]
fn a_violation_is_explained_within_the_bound_that_was_enough_to_find_it() {
    let register = Register::default();
    let (mut not_shortest, mut incomplete) = (0, 0);
    for seed in 0..1_000 {
        let clients = Clients { clients: 6, calls: 40, unknown: 200, failing: 0 };
        let mut rng = TestRng::new(seed);
        let mut script = clients.run(&register, &mut rng, &mut |rng| register.draw(rng));
        for _ in 0..3 {
            mutate(&register, &mut rng, &mut script);
        }
        let Ok(history) = script.history() else { continue };
        let (answer, effort) = decide(&register, &history, Bounds::default());
        if answer == Answer::NotLinearizable {
            let bounds = Bounds { steps: effort.steps, ..Bounds::default() };
            let verdict = check(&register, &history, bounds).verdict;
            let violation = verdict.violation().expect("the answer is the same");
            assert!(!violation.dead_ends.is_empty(), "seed {seed}");
            let text = violation.describe(&register, &history);
            assert!(text.contains("would return"), "seed {seed}: {text}");
            not_shortest += u32::from(!violation.shortest);
            incomplete += u32::from(!violation.all_dead_ends);
        }
    }
    assert!(not_shortest > 0 && incomplete > 0, "{not_shortest} and {incomplete} were cut short");
}

#[test]
fn the_cost_does_not_depend_on_client_numbers() {
    let history = random(&Register::<i64>::default(), 6, 500, 20);
    let (mut script, mut numbers) = (Script::of(&history), BTreeMap::new());
    for (client, _) in &mut script.steps {
        let next = numbers.len() as u32;
        *client = 1_000 - *numbers.entry(*client).or_insert(next);
    }
    let renamed = script.history().expect("only the client numbers changed");
    let effort = |history| -> Effort { decide(&Register::default(), history, Bounds::NONE).1 };
    assert_eq!(effort(&history), effort(&renamed));
}
