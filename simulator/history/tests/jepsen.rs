//! Peculiarities of histories from real tests: times that go back, unusual values, missing fields.

use stormglass_history::form::edn::Edn;
use stormglass_history::form::jepsen::{self, NilRead, Notation};
use stormglass_history::form::json;
use stormglass_history::models::counter::Counter;
use stormglass_history::models::keyed::Keyed;
use stormglass_history::models::lock::{Lock, LockOperation};
use stormglass_history::models::queue::Queue;
use stormglass_history::models::register::{Register, RegisterOperation, RegisterResult};
use stormglass_history::models::value::{AnyValue, Value};
use stormglass_history::{
    Answer, Bounds, ClientId, History, HistoryError, HistoryOf, Limits, Outcome, decide,
};

fn read<M: Notation>(model: &M, text: &str, nil: NilRead) -> HistoryOf<M> {
    let history = jepsen::read_with(model, text, Limits::default(), nil);
    history.unwrap_or_else(|error| panic!("{error}: {text}"))
}

fn answer<M: Notation>(model: &M, text: &str, nil: NilRead) -> Answer {
    decide(model, &read(model, text, nil), Bounds::default()).0
}

#[test]
fn an_event_with_an_earlier_time_keeps_its_place() {
    let text = "
        {:process 5, :type :invoke, :f :write, :value 8, :time 70}
        {:process 5, :type :ok, :f :write, :value 8, :time 60}
        {:process 6, :type :invoke, :f :read, :time 10}
        {:process 6, :type :ok, :f :read, :value 8, :time 80}";
    let history = read(&Register::<i64>::default(), text, NilRead::Empty);
    let times: Vec<_> = history.events().map(|(at, ..)| at.nanoseconds).collect();
    assert_eq!(times, [70, 70, 70, 80]);
    let stale = text.replace(":read, :value 8", ":read, :value nil");
    let register = Register::<i64>::default();
    assert_eq!(answer(&register, text, NilRead::Empty), Answer::Linearizable);
    assert_eq!(answer(&register, &stale, NilRead::Empty), Answer::NotLinearizable);

    let text = r#"{"version":1,"events":[
        {"type":"invoke","client":0,"time":9,"operation":"read"},
        {"type":"complete","client":0,"time":3,"result":{"value":null}}]}"#;
    let history: HistoryOf<Register> = json::read(text, Limits::default()).expect("it is right");
    assert_eq!(history.now(), 9);
}

#[test]
fn a_lock_without_an_owner_is_held_by_the_process() {
    let text = "
        {:process 3, :type :invoke, :f :acquire}
        {:process 3, :type :ok, :f :acquire, :value nil}
        {:process 4, :type :invoke, :f :acquire, :value nil}
        {:process 3, :type :invoke, :f :release, :value nil}
        {:process 3, :type :ok, :f :release, :value nil}
        {:process 4, :type :ok, :f :acquire, :value nil}";
    let history = read(&Lock, text, NilRead::Empty);
    let owners: Vec<_> = history.calls().iter().map(|call| call.operation.clone()).collect();
    let [acquire, release] = [LockOperation::Acquire, LockOperation::Release];
    assert_eq!(owners, [acquire(3), acquire(4), release(3)]);
    assert_eq!(answer(&Lock, text, NilRead::Empty), Answer::Linearizable);
    let both = text.lines().filter(|line| !line.contains(":release")).collect::<String>();
    assert_eq!(answer(&Lock, &both, NilRead::Empty), Answer::NotLinearizable);

    let keyed = "{:process 3, :type :invoke, :f :acquire, :value [:a nil]}";
    let history = read(&Keyed::<_, AnyValue>::new(Lock), keyed, NilRead::Empty);
    assert_eq!(history.calls()[0].operation.1, LockOperation::Acquire(3));
}

#[test]
fn events_of_the_nemesis_are_skipped_with_all_their_values() {
    let values = r##"1/7 \x ##Inf "\u00fc\b" #object[a.B 0x2a "a.B@2a"] #"\d+" 0x7fffN #'a/b"##;
    let text = format!(
        "{{:process 0, :type :invoke, :f :write, :value 4}}
         {{:process :nemesis, :type :info, :f :start, :value [{values}]}}
         {{:process 0, :type :ok, :f :write, :value 4}}"
    );
    let history = read(&Register::<i64>::default(), &text, NilRead::Empty);
    assert!(matches!(history.calls()[0].outcome, Outcome::Completed { .. }));
}

#[test]
fn nil_means_empty_or_unknown_as_chosen() {
    let text = "
        {:process 0, :type :invoke, :f :write, :value [7 1]}
        {:process 0, :type :ok, :f :write, :value [7 1]}
        {:process 1, :type :invoke, :f :read, :value [7 nil]}
        {:process 1, :type :ok, :f :read, :value [7 nil]}";
    let registers = Keyed::<_, i64>::new(Register::<i64>::default());
    assert_eq!(answer(&registers, text, NilRead::Empty), Answer::NotLinearizable);
    assert_eq!(answer(&registers, text, NilRead::Unknown), Answer::Linearizable);

    let text = "{:process 1, :type :invoke, :f :read} {:process 1, :type :ok, :f :read}";
    assert!(jepsen::read(&Counter, text, Limits::default()).is_err(), "a counter is never empty");
    let history = read(&Counter, text, NilRead::Unknown);
    assert!(matches!(history.calls()[0].outcome, Outcome::Unknown { at: Some(_) }));
    // The choice affects only reads.
    let text = "{:process 1, :type :invoke, :f :add, :value 1} {:process 1, :type :ok, :f :add}";
    let history = read(&Counter, text, NilRead::Unknown);
    assert!(matches!(history.calls()[0].outcome, Outcome::Completed { .. }));
}

#[test]
fn a_dequeue_of_nil_has_found_the_queue_empty_or_is_unknown() {
    let queue = Queue::<i64>::new();
    let dequeue = "{:process 1, :type :invoke, :f :dequeue} {:process 1, :type :ok, :f :dequeue}";
    assert_eq!(answer(&queue, dequeue, NilRead::Empty), Answer::Linearizable);
    let text = format!(
        "{{:process 0, :type :invoke, :f :enqueue, :value 1}}
         {{:process 0, :type :ok, :f :enqueue}} {dequeue}"
    );
    assert_eq!(answer(&queue, &text, NilRead::Empty), Answer::NotLinearizable);
    let history = read(&queue, &text, NilRead::Unknown);
    let completed: Vec<_> = history.calls().iter().map(|call| call.result().is_some()).collect();
    assert_eq!(completed, [true, false]);
}

#[test]
fn any_value_compares_values_of_all_types() {
    let text = |read: &str| {
        format!(
            "{{:process 0, :type :invoke, :f :write, :value {{:a [1 \"b\"]}}}}
             {{:process 0, :type :ok, :f :write, :value {{:a [1 \"b\"]}}}}
             {{:process 0, :type :invoke, :f :read}}
             {{:process 0, :type :ok, :f :read, :value {read}}}"
        )
    };
    let register = Register::<AnyValue>::default();
    assert_eq!(answer(&register, &text("{:a [1 \"b\"]}"), NilRead::Empty), Answer::Linearizable);
    assert_eq!(answer(&register, &text("{:a [1 :b]}"), NilRead::Empty), Answer::NotLinearizable);
    let value = |text| AnyValue::from_edn(&Edn::read(text).expect("it is EDN"));
    assert_eq!(value("{:a #{1 2}, :b (3 4)}"), value("{:b [3 4], :a #{2 1}}"));
    assert_ne!(value("[3 4]"), value("[4 3]"));
    let json = r#"{"events":[{"type":"invoke","client":0,"time":0,
        "operation":{"write":{"a":[1,"b",2.5,null]}}}],"version":1}"#;
    let history: HistoryOf<Register<AnyValue>> =
        json::read(json, Limits::default()).expect("it is right");
    let described = format!("{:?}", history.calls()[0].operation);
    assert_eq!(described, r#"Write({"a" [1 "b" 2.5 nil]})"#);
}

#[test]
fn a_history_keeps_all_answers_and_the_first_is_the_result() {
    let (ann, bob) = (ClientId(0), ClientId(1));
    let mut history: HistoryOf<Register> = History::new();
    let value = |value| RegisterResult::Value(Some(value));
    let watch = history.invoke(ann, 10, RegisterOperation::Read).expect("she is free");
    assert_eq!(history.answer(watch, 11, value(0)), Err(HistoryError::NotCompleted(watch)));
    history.complete(ann, 20, value(1)).expect("it is open");
    let other = history.invoke(bob, 30, RegisterOperation::Read).expect("he is free");
    history.answer(watch, 40, value(2)).expect("it has completed");
    history.complete(bob, 50, value(5)).expect("it is open");
    history.answer(watch, 60, value(3)).expect("it has completed");
    let back = HistoryError::TimeGoesBack { nanoseconds: 59, before: 60 };
    assert_eq!(history.answer(watch, 59, value(4)), Err(back));

    let answers: Vec<_> = history.answers(watch).map(|(at, it)| (at.event, it.clone())).collect();
    assert_eq!(answers, [(1, value(1)), (3, value(2)), (4, value(3))]);
    assert_eq!(history.answers(other).count(), 1);
    assert_eq!(history.call(watch).result(), Some(&value(1)));
    assert_eq!(history.events().count(), 4);

    let text = json::write(&history).expect("it is JSON");
    assert_eq!(json::read(&text, Limits::default()).as_ref(), Ok(&history), "{text}");
    let wrong = text.replacen("\"call\":0", "\"call\":1", 1);
    let refused = json::read::<RegisterOperation, RegisterResult>(&wrong, Limits::default());
    assert!(refused.is_err_and(|error| error.to_string().contains("a call of its client")));
}
