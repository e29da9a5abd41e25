//! The exact text and data of violations.

use stormglass_history::form::jepsen::{self, Notation};
use stormglass_history::models::keyed::Keyed;
use stormglass_history::models::lock::Lock;
use stormglass_history::models::queue::Queue;
use stormglass_history::models::register::Register;
use stormglass_history::models::set::Set;
use stormglass_history::{Bounds, CallId, Fate, HistoryOf, Limits, ViolationOf, check};

fn violation<M: Notation>(model: &M, text: &str) -> (HistoryOf<M>, ViolationOf<M>) {
    let history = jepsen::read(model, text, Limits::default()).expect("the history is right");
    let verdict = check(model, &history, Bounds::default()).verdict;
    let violation = verdict.violation().expect("it is not linearizable").clone();
    (history, violation)
}

/// Compares the description of a violation.
fn check_description<M: Notation>(model: &M, text: &str, expected: &str) {
    let (history, violation) = violation(model, text);
    let description = violation.describe(model, &history);
    assert_eq!(description.trim(), expected.trim(), "the description is:\n{description}");
}

const STALE_READ: &str = "
    {:process 0, :type :invoke, :f :write, :value 1, :time 0}
    {:process 0, :type :ok, :f :write, :value 1, :time 100}
    {:process 0, :type :invoke, :f :write, :value 2, :time 200}
    {:process 1, :type :invoke, :f :read, :value nil, :time 210}
    {:process 1, :type :ok, :f :read, :value 2, :time 300}
    {:process 2, :type :invoke, :f :write, :value 5, :time 310}
    {:process 3, :type :invoke, :f :read, :value nil, :time 320}
    {:process 3, :type :ok, :f :read, :value 1, :time 400}
    {:process 0, :type :ok, :f :write, :value 2, :time 500}
    {:process 2, :type :info, :f :write, :value 5, :time 600}";

#[test]
fn the_description_of_a_stale_read_lists_the_possible_states() {
    check_description(
        &Register::<i64>::default(),
        STALE_READ,
        "
register: not linearizable
client 3: read -> 1 fits nowhere
  invoked at 320 ns (event 6), completed at 400 ns (event 7)
before its completion 3 calls can be put in order: client 0: write 1, client 0: write 2 (open), client 1: read -> 2
in state 2, after client 0: write 1, client 0: write 2 (open), client 1: read -> 2:
  client 3: read -> 1 would return 2
  client 2: write 5 (open) leads to state 5
in state 5, after ..., client 0: write 2 (open), client 1: read -> 2, client 2: write 5 (open):
  client 3: read -> 1 would return 5

client 0  |-- write 1 --| |-- write 2 ----------------------------|
client 1                    |-- read -> 2 --|
client 2                                      |-- write 5 ...
client 3                                        |-- read -> 1 --|
                                                ^^^^^^^^^^^^^^^^^
",
    );
}

#[test]
fn a_violation_provides_its_calls_and_states_as_data() {
    let (_, violation) = violation(&Register::<i64>::default(), STALE_READ);
    assert_eq!(violation.call, CallId(4));
    assert!(violation.shortest && violation.all_dead_ends);
    assert_eq!(violation.prefix, [CallId(0), CallId(1), CallId(2)]);
    let states: Vec<_> = violation.dead_ends.iter().map(|end| end.state).collect();
    assert_eq!(states, [Some(2), Some(5)]);
    let first = &violation.dead_ends[0];
    let outcomes: Vec<_> = first.candidates.iter().map(|it| (it.call, &it.fate)).collect();
    let leads_to_5 = Fate::LeadsTo(vec![Some(5)]);
    assert_eq!(outcomes, [(CallId(4), &Fate::Refused), (CallId(3), &leads_to_5)]);
}

#[test]
fn a_result_that_contradicts_an_earlier_read_is_the_violation() {
    // The read is correct until the compare-and-set reports its failure.
    check_description(
        &Register { initial: Some(0) },
        "{:process 0, :type :invoke, :f :cas, :value [0 1]}
         {:process 1, :type :invoke, :f :read, :value nil}
         {:process 1, :type :ok, :f :read, :value 1}
         {:process 0, :type :fail, :f :cas, :value [0 1], :result false}",
        "
register: not linearizable
client 0: cas 0 to 1 -> false fits nowhere
  invoked at 0 ns (event 0), completed at 0 ns (event 3)
before its completion 2 calls can be put in order: client 0: cas 0 to 1 (open), client 1: read -> 1
in state 0, at the beginning:
  client 0: cas 0 to 1 -> false would return true, and it must come before client 1: read -> 1

client 0  |-- cas 0 to 1 -> false --|
          ^^^^^^^^^^^^^^^^^^^^^^^^^^^
client 1    |-- read -> 1 --|
",
    );
}

#[test]
fn the_description_names_the_key_and_omits_calls_of_others() {
    check_description(
        &Keyed::<_, String>::new(Queue::<i64>::new()),
        "{:process 0, :type :invoke, :f :enqueue, :value [\"jobs\" 1]}
         {:process 1, :type :invoke, :f :enqueue, :value [\"mail\" 7]}
         {:process 0, :type :ok, :f :enqueue, :value [\"jobs\" 1]}
         {:process 1, :type :ok, :f :enqueue, :value [\"mail\" 7]}
         {:process 0, :type :invoke, :f :dequeue, :value [\"jobs\" nil]}
         {:process 0, :type :fail, :f :dequeue, :value [\"jobs\" nil], :result :empty}",
        "
queue, key \"jobs\": not linearizable
client 0: dequeue -> empty fits nowhere
  invoked at 0 ns (event 4), completed at 0 ns (event 5)
before its completion one call can be placed: client 0: enqueue 1
in state [1], after client 0: enqueue 1:
  client 0: dequeue -> empty would return 1

client 0  |-- enqueue 1 --| |-- dequeue -> empty --|
                            ^^^^^^^^^^^^^^^^^^^^^^^^
",
    );
}

#[test]
fn the_description_of_a_set_names_missing_and_extra_values() {
    check_description(
        &Set::<i64>::new(),
        "{:process 0, :type :invoke, :f :add, :value 1}
         {:process 0, :type :ok, :f :add, :value 1}
         {:process 1, :type :invoke, :f :read}
         {:process 1, :type :ok, :f :read, :value #{2}}",
        "
set: not linearizable
client 1: read -> {2} fits nowhere
  invoked at 0 ns (event 2), completed at 0 ns (event 3)
before its completion one call can be placed: client 0: add 1
in state {1}, after client 0: add 1:
  client 1: read -> {2} lacks 1, and would not have 2

client 0  |-- add 1 --|
client 1                |-- read -> {2} --|
                        ^^^^^^^^^^^^^^^^^^^
",
    );
}

#[test]
fn the_description_of_a_lock_names_its_owner() {
    check_description(
        &Lock,
        "{:process 0, :type :invoke, :f :acquire, :value 10}
         {:process 1, :type :invoke, :f :acquire, :value 11}
         {:process 1, :type :ok, :f :acquire, :value 11}
         {:process 0, :type :ok, :f :acquire, :value 10}",
        "
lock: not linearizable
client 0: acquire by 10 -> acquired fits nowhere
  invoked at 0 ns (event 0), completed at 0 ns (event 3)
before its completion one call can be placed: client 1: acquire by 11 -> acquired
in state held by 11, after client 1: acquire by 11 -> acquired:
  client 0: acquire by 10 -> acquired would return busy

client 0  |-- acquire by 10 -> acquired ------|
          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
client 1    |-- acquire by 11 -> acquired --|
",
    );
}

#[test]
fn the_description_of_a_witness_draws_the_first_calls_of_each_key() {
    let model = Keyed::<_, i64>::new(Register::<i64>::default());
    let mut text = "
        {:process 0, :type :invoke, :f :write, :value [1 5]}
        {:process 1, :type :invoke, :f :read, :value [1 nil]}
        {:process 0, :type :info, :f :write, :value [1 5]}
        {:process 1, :type :ok, :f :read, :value [1 5]}"
        .to_owned();
    for _ in 0..13 {
        text.push_str("{:process 2, :type :invoke, :f :read, :value [2 nil]}");
        text.push_str("{:process 2, :type :ok, :f :read, :value [2 nil]}");
    }
    let history = jepsen::read(&model, &text, Limits::default()).expect("the history is right");
    let verdict = check(&model, &history, Bounds::default()).verdict;
    let text = verdict.witness().expect("it is linearizable").describe(&model, &history);
    let (first, second) = text.split_once("key 2\n").expect("there are two keys");
    let expected = "
register: linearizable, in this order
key 1
client 0  |-- 1. write 5 ...
client 1    |-- 2. read -> 5 --|
";
    assert_eq!(first.trim(), expected.trim(), "the description is:\n{text}");
    assert!(second.contains("|-- 12. read -> nil --|\n... and 1 more\n"), "{text}");
}
