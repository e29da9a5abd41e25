//! Text formats of histories: round trips, errors with their places, and limits.

use proptest::prelude::*;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use stormglass_history::form::jepsen::{self, Notation};
use stormglass_history::form::{edn::Edn, json};
use stormglass_history::models::counter::Counter;
use stormglass_history::models::keyed::Keyed;
use stormglass_history::models::list::List;
use stormglass_history::models::lock::Lock;
use stormglass_history::models::map::Map;
use stormglass_history::models::queue::Queue;
use stormglass_history::models::register::{Register, RegisterOperation, RegisterResult};
use stormglass_history::models::set::Set;
use stormglass_history::{
    ClientId, History, HistoryError, HistoryOf, ImportError, Limits, Outcome,
};

use crate::support::clients::Clients;
use crate::support::draw::Draw;

fn random<T: Draw>(object: &T, seed: u64) -> HistoryOf<T> {
    Clients { clients: 5, calls: 60, unknown: 100, failing: 100 }.history(object, seed)
}

/// Converts lines of EDN to JSON as Clojure's libraries do: keywords become strings.
fn json_events(edn: &str) -> Vec<Json> {
    fn convert(value: &Edn) -> Json {
        match value {
            Edn::Keyword(word) => word.as_str().into(),
            Edn::Vector(items) | Edn::Set(items) => items.iter().map(convert).collect(),
            Edn::Map(entries) => {
                let name = |key: &Edn| key.to_string().split_off(1);
                entries.iter().map(|(key, value)| (name(key), convert(value))).collect()
            }
            Edn::Nil => Json::Null,
            other => other.to_string().parse().expect("both formats write it alike"),
        }
    }
    edn.lines().map(|line| convert(&Edn::read(line).expect("it is EDN"))).collect()
}

fn check_round_trips<M: Notation>(model: &M, random: impl Fn(&M, u64) -> HistoryOf<M>)
where
    M::Operation: Serialize + DeserializeOwned,
    M::Result: Serialize + DeserializeOwned + PartialEq,
{
    for seed in 0..50 {
        let history = random(model, seed);
        let text = jepsen::write(model, &history);
        let read = jepsen::read(model, &text, Limits::default());
        assert_eq!(read.as_ref(), Ok(&history), "{text}");
        let events = json_events(&text);
        let lines: Vec<_> = events.iter().map(Json::to_string).collect();
        let array = Json::Array(events);
        for text in [lines.join("\r\n"), array.to_string(), format!("\u{feff} {array:#}\n")] {
            assert!(!json::is_document(&text), "{text}");
            let read = jepsen::read(model, &text, Limits::default());
            assert_eq!(read.as_ref(), Ok(&history), "{text}");
        }
        let text = json::write(&history).expect("it can be written");
        assert!(json::is_document(&text), "{text}");
        let read = json::read(&text, Limits::default());
        assert_eq!(read.as_ref(), Ok(&history), "{text}");
    }
}

#[test]
#[ignore = "slow"]
fn written_histories_are_read_back_unchanged() {
    check_round_trips(&Register::<i64>::default(), random);
    check_round_trips(&Map::<i64, i64>::new(), random);
    check_round_trips(&List::<i64>::new(), random);
    check_round_trips(&Counter, random);
    check_round_trips(&Queue::<i64>::new(), random);
    check_round_trips(&Lock, random);
    check_round_trips(&Set::<i64>::new(), random);
}

#[test]
fn keyed_objects_are_written_with_their_keys() {
    let model = Keyed::<_, String>::new(Register::<i64>::default());
    let client = ClientId(4);
    let mut history = History::new();
    let write = ("a".to_owned(), RegisterOperation::Write(1));
    let change = ("b \"c\"".to_owned(), RegisterOperation::CompareAndSet(1, 2));
    history.invoke(client, 5, write).expect("it is free");
    history.complete(client, 6, RegisterResult::Written).expect("it is open");
    history.invoke(client, 7, change).expect("it is free");
    history.complete(client, 9, RegisterResult::Set(false)).expect("it is open");
    let text = jepsen::write(&model, &history);
    let lines = [
        r#"{:index 0, :type :invoke, :process 4, :f :write, :value ["a" 1], :time 5}"#,
        r#"{:index 1, :type :ok, :process 4, :f :write, :value ["a" 1], :time 6}"#,
        r#"{:index 2, :type :invoke, :process 4, :f :cas, :value ["b \"c\"" [1 2]], :time 7}"#,
        r#"{:index 3, :type :fail, :process 4, :f :cas, :value ["b \"c\"" [1 2]], :time 9, :result false}"#,
    ];
    assert_eq!(text.lines().collect::<Vec<_>>(), lines);
    assert_eq!(jepsen::read(&model, &text, Limits::default()), Ok(history));
}

#[test]
fn a_client_that_continues_after_a_timeout_is_written_as_a_new_process() {
    let (one, two) = (ClientId(1), ClientId(2));
    let mut history: HistoryOf<Register> = History::new();
    for time in [10, 20, 30] {
        history.invoke(one, time, RegisterOperation::Read).expect("it is free");
        history.unknown(one, time + 1).expect("it is open");
    }
    history.invoke(two, 40, RegisterOperation::Read).expect("it is free");
    let text = jepsen::write(&Register::default(), &history);
    let of = |line: &str, field| Edn::read(line).expect("it is EDN").get(field).cloned();
    let processes: Vec<_> = text.lines().filter_map(|line| of(line, "process")).collect();
    let numbers = [1, 1, 4, 4, 7, 7, 2].map(Edn::Integer);
    assert_eq!(processes, numbers);
    assert_eq!(jepsen::read(&Register::default(), &text, Limits::default()), Ok(history));
}

#[test]
fn histories_of_jepsen_are_read_with_nemesis_tags_and_missing_times() {
    let text = "
        [#jepsen.history.Op{:index 0, :process 3, :type :invoke, :f :write, :value 1}
         {:process :nemesis, :type :info, :f :start-partition, :value #{n1 n2}}
         {:process 3, :type :info, :f :write, :value 1, :error [:timeout 1.5]}
         {:process 4, :type :invoke, :f :cas, :value (1 2), :time 17}
         {:process 4, :type :fail, :f :cas, :value [1 2], :error \"no\"}]";
    let history = jepsen::read(&Register::<i64>::default(), text, Limits::default());
    let history = history.expect("it can be read");
    let [write, change] = history.calls() else { panic!("{history:?}") };
    assert!(matches!(write.outcome, Outcome::Unknown { at: Some(_) }));
    assert_eq!((change.client, change.invoked.nanoseconds), (ClientId(4), 17));
    assert!(matches!(change.outcome, Outcome::Failed { at } if at.nanoseconds == 17));
}

/// The error for Jepsen's events that are not the history of a register.
fn jepsen_error(text: &str) -> String {
    let read = jepsen::read(&Register::<i64>::default(), text, Limits::default());
    read.expect_err("it is wrong").to_string()
}

#[test]
fn errors_in_edn_name_line_and_field() {
    let invoke = "{:process 0, :type :invoke, :f :read}\n";
    for (text, expected) in [
        ("{:process 0", "line 1: what begins in line 1 needs a }"),
        ("[\n1]", "line 2: an event is a map, not 1"),
        ("{:type :ok}", "line 1: :process: it is missing"),
        ("{:process 1}", "line 1: :type: it is missing"),
        (
            "{:process -1 :type :ok}",
            "line 1: :process: -1 is negative, but clients are numbered from 0, and faults belong to :nemesis",
        ),
        ("{:process 4294967296 :type :ok}", "line 1: :process: 4294967296 is too large"),
        (
            "{:process 1 :client nil :type :ok}",
            "line 1: :client: nil is not an integer from 0 to 4294967295",
        ),
        ("{:process 1 :type ok}", "line 1: :type: ok is not :invoke, :ok, :fail or :info"),
        ("{:process 1 :type :invoke}", "line 1: :f: it is missing"),
        ("{:process 1 :type :invoke :f 7}", "line 1: :f: a keyword is needed"),
        (
            "{:process 1 :type :invoke :f :pop}",
            "line 1: :f: the model register has no operation :pop, only :read, :write and :cas",
        ),
        ("[{:process :nemesis}", "line 1: what begins in line 1 needs a ]"),
        ("{:process \"1\" :type :ok}", "line 1: :process: \"1\" is not an integer"),
        (
            "{:process 1 :type :invoke :f :read :value [7 nil]}",
            "line 1: the value begins with a key, but the model has no keys",
        ),
        ("{:process 1 :type :invoke :f :write}", "line 1: :value: nil is not a value"),
        ("{:process 1 :type :invoke :f :cas :value [1]}", "line 1: :value: [1] is not two values"),
        (
            "{:process 1 :time :noon :type :info}",
            "line 1: :time: :noon is not a number such as 15 or 1.5",
        ),
        (
            "{:process 1 :type :ok :f :read}",
            "line 1: client 1 has no open call that could complete, fail or time out",
        ),
        ("{:process 0, :type :ok, :f :write}", "line 2: :f: the open call of client 0 is a read"),
        ("{:process 0, :type :ok, :f :read, :value x}", "line 2: :value: x is not a value or nil"),
        (
            "{:process 0, :type :invoke, :f :read}",
            "line 2: client 0 invokes an operation while its call #0 is open",
        ),
        (
            "{:process 0, :type :fail, :f :read, :result 1}",
            "line 2: :result: 1 is not a result: a read or write is never refused",
        ),
    ] {
        let text = if expected.starts_with("line 2: ") && !text.starts_with('[') {
            format!("{invoke}{text}")
        } else {
            text.to_owned()
        };
        assert_eq!(jepsen_error(&text), expected, "{text}");
    }
    let long = format!("{{:process 1 :type {}}}", "y".repeat(1_000));
    assert!(jepsen_error(&long).len() < 200, "{}", jepsen_error(&long));
    assert_eq!(jepsen_error("[] 7"), "line 1: the history is followed by another value");
}

#[test]
fn errors_in_the_json_of_jepsen_name_line_and_field() {
    let invoke = r#"{"process": 0, "type": "invoke", "f": "read"}"#;
    for (rest, expected) in [
        (r#",{"type": "ok"}]"#, r#"line 3: "process": it is missing"#),
        (r#",{"process": 1.0}]"#, r#"line 3: "process": 1.0 is not an integer"#),
        (
            r#",{"process": 0, "type": "done"}]"#,
            r#"line 3: "type": "done" is not "invoke", "ok", "fail" or "info""#,
        ),
        (
            r#",{"process": 1, "type": "invoke", "f": "pop"}]"#,
            r#"line 3: "f": the model register has no operation "pop", only "read", "write" and "cas""#,
        ),
        (
            r#",{"process": 1, "type": "invoke", "f": "write"}]"#,
            r#"line 3: "value": null is not a value"#,
        ),
        (",{\n\"process\" 1}]", "line 4: expected `:`"),
        (", 7]", "line 3: an event is a map, not 7"),
        (",]", "line 3: expected value"),
        ("{}]", "line 3: an event is followed by neither , nor ]"),
        ("] []", "line 3: the history is followed by another value"),
        ("", "line 3: what begins in line 1 needs a ]"),
    ] {
        assert_eq!(jepsen_error(&format!("[\n{invoke}\n{rest}")), expected, "{rest}");
    }
}

type RegisterHistory = HistoryOf<Register>;

fn json_error(text: &str) -> ImportError {
    let read: Result<RegisterHistory, _> = json::read(text, Limits::default());
    read.expect_err("it is wrong")
}

#[test]
fn errors_in_json_name_line_and_field() {
    for (fields, path, problem) in [
        (r#""invoke","client":"a""#, ".client", r#"invalid type: string "a", expected u32"#),
        (
            r#""invoke","client":0,"operation":{"write":true}"#,
            ".operation.write",
            "invalid type: boolean `true`, expected i64",
        ),
        (r#""invoke","client":0"#, "", "`invoke` needs `operation` and no `result`"),
        (
            r#""unknown","client":0"#,
            "",
            "client 0 has no open call that could complete, fail or time out",
        ),
        (r#""invoke""#, "", "missing field `client`"),
        (
            r#""invoke","client":0,"why":1"#,
            ".why",
            "unknown field `why`, expected one of `type`, `client`, `time`, `call`, `operation`, \
             `result`",
        ),
    ] {
        let text = format!("{{\"version\":1,\"events\":[\n{{\"time\":1,\"type\":{fields}}}\n]}}");
        let (field, problem) = (format!("events[0]{path}"), problem.to_owned());
        assert_eq!(json_error(&text), ImportError::Field { line: 2, field, problem });
    }
    for (text, problem) in [
        ("{\"version\":2,\"events\":[]}", "version 2 of the format is not supported, only 1 is"),
        (
            "{\"events\":[{\"new\":1}],\"version\":2}",
            "version 2 of the format is not supported, only 1 is",
        ),
        ("{\"events\":[]}", "missing field `version`"),
        ("{\"version\":1}", "missing field `events`"),
        ("{\"events\":[],\"events\":[],\"version\":1}", "`events` is there twice"),
        ("{\"version\":1,\"events\":[],\"more\":1}", "unknown field `more`"),
        ("[]", "invalid type: sequence, expected a map with `version` and `events`"),
        ("{\"version\":1,\"events\":[]} x", "trailing characters"),
        ("", "EOF while parsing a value"),
    ] {
        let error = json_error(text).to_string();
        assert!(error.starts_with("line ") && error.ends_with(problem), "{text}: {error}");
    }
}

#[test]
fn a_byte_order_mark_and_the_order_of_keys_do_not_matter() {
    let history = random(&Register::<i64>::default(), 3);
    let json = json::write(&history).expect("numbers");
    // `Value` sorts its keys.
    let sorted: serde_json::Value = serde_json::from_str(&json).expect("it is JSON");
    for text in [format!("\u{feff}{json}"), sorted.to_string()] {
        assert_eq!(json::read(&text, Limits::default()).as_ref(), Ok(&history), "{text}");
    }
    let edn = format!("\u{feff}{}", jepsen::write(&Register::default(), &history));
    assert_eq!(jepsen::read(&Register::default(), &edn, Limits::default()), Ok(history));
}

#[test]
fn texts_beyond_the_limits_are_refused() {
    let history = random(&Counter, 1);
    let (edn, json) = (jepsen::write(&Counter, &history), json::write(&history).expect("numbers"));
    let events = history.events().count();
    let enough = Limits { events, ..Limits::default() };
    assert_eq!(jepsen::read(&Counter, &edn, enough).as_ref(), Ok(&history));
    assert_eq!(json::read(&json, enough).as_ref(), Ok(&history));
    let few = Limits { events: events - 1, ..Limits::default() };
    let error = ImportError::TooManyEvents { line: events, most: events - 1 };
    assert_eq!(jepsen::read(&Counter, &edn, few), Err(error));
    let refused: Result<HistoryOf<Counter>, _> = json::read(&json, few);
    let error = ImportError::Field {
        line: events + 1,
        field: format!("events[{}]", events - 1),
        problem: format!("more than {} events", events - 1),
    };
    assert_eq!(refused, Err(error));
    let short = Limits { bytes: 100, ..Limits::default() };
    let error = |bytes| ImportError::TooLarge { bytes, most: 100 };
    assert_eq!(jepsen::read(&Counter, &edn, short), Err(error(edn.len())));
    assert_eq!(json::read::<(), ()>(&json, short), Err(error(json.len())));
}

#[test]
fn a_history_refuses_events_that_do_not_fit_and_stays_unchanged() {
    let (one, two) = (ClientId(1), ClientId(2));
    let mut history: History<&str, u32> = History::new();
    let open = history.invoke(one, 10, "read").expect("it is free");
    let before = history.clone();
    assert_eq!(history.invoke(one, 11, "read"), Err(HistoryError::Busy { client: one, open }));
    assert_eq!(history.complete(two, 11, 7), Err(HistoryError::NothingOpen { client: two }));
    let back = HistoryError::TimeGoesBack { nanoseconds: 9, before: 10 };
    assert_eq!(history.invoke(two, 9, "read"), Err(back));
    assert_eq!(history.complete(one, 9, 7), Err(back));
    assert_eq!(history, before);
    assert_eq!(history.complete(one, 10, 7), Ok(open));
    assert_eq!(history.fail(one, 10), Err(HistoryError::NothingOpen { client: one }));
}

/// Replaces some characters of a text.
fn damaged(text: &str, places: &[(usize, usize, char)]) -> String {
    let mut damaged: Vec<char> = text.chars().collect();
    for &(at, length, with) in places {
        let from = at % damaged.len().max(1);
        let to = (from + length).min(damaged.len());
        damaged.splice(from..to, [with]);
    }
    damaged.into_iter().collect()
}

proptest! {
    #[test]
    fn readers_do_not_panic_on_random_text(text in "[\\[\\]{}()#_:;\", a-z0-9.\\\\\n-]{0,200}") {
        let _ = jepsen::read(&Register::<i64>::default(), &text, Limits::default());
        let _ = Edn::read(&text);
        let read: Result<RegisterHistory, _> = json::read(&text, Limits::default());
        prop_assert!(read.is_err());
    }

    #[test]
    #[ignore = "slow"]
    fn a_damaged_text_is_refused_or_read_as_a_valid_history(
        seed in 0_u64..20,
        places in prop::collection::vec((0_usize..10_000, 0_usize..4, prop::char::any()), 1..4),
    ) {
        let history = random(&Register::<i64>::default(), seed);
        let edn = damaged(&jepsen::write(&Register::default(), &history), &places);
        if let Ok(read) = jepsen::read(&Register::<i64>::default(), &edn, Limits::default()) {
            let again = jepsen::write(&Register::default(), &read);
            prop_assert_eq!(jepsen::read(&Register::default(), &again, Limits::default()), Ok(read));
        }
        let events = Json::Array(json_events(&jepsen::write(&Register::default(), &history)));
        let events = damaged(&events.to_string(), &places);
        let _ = jepsen::read(&Register::<i64>::default(), &events, Limits::default());
        let json = damaged(&json::write(&history).expect("numbers"), &places);
        let read: Result<RegisterHistory, _> = json::read(&json, Limits::default());
        if let Ok(read) = read {
            let again = json::write(&read).expect("numbers");
            prop_assert_eq!(json::read(&again, Limits::default()), Ok(read));
        }
    }
}
