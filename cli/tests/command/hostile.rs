//! Malformed and hostile logs: the command replays them or refuses them with one line, and never
//! panics or hangs.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;
use serde_json::{Value, json};
use stormglass_replay::misleads;
use tempfile::{TempDir, tempdir};

use crate::logs::find;
use crate::{run, text};

/// A log with deviations of all families, in both forms.
static LOG: LazyLock<(TempDir, PathBuf, PathBuf)> = LazyLock::new(|| {
    let folder = tempdir().expect("a folder");
    let json = find(folder.path(), "answers-first", "1");
    let compact = json.with_extension("bin");
    assert_eq!(run(&["convert", text(&json), text(&compact)]).code, 0);
    (folder, json, compact)
});

fn json_log() -> Value {
    serde_json::from_slice(&bytes(&LOG.1)).expect("the log is JSON")
}

fn bytes(path: &Path) -> Vec<u8> {
    std::fs::read(path).expect("the log is there")
}

/// Number of runs for searches; a few are enough to find a panic or a hang.
const FEW: &str = "30";

/// Gives these bytes to all commands that read logs. Returns the exit code of `replay`.
fn exit_code(bytes: &[u8]) -> u8 {
    let folder = tempdir().expect("a folder");
    let path = folder.path().join("hostile.json");
    std::fs::write(&path, bytes).expect("the folder is writable");
    let path = text(&path);
    let page = folder.path().join("page.html");
    // Its name contains that of the log, so that all errors do.
    let out = format!("{path}.json");
    let commands: [&[&str]; 7] = [
        &["replay", path],
        &["replay", path, "--healthy", "--story", "--json"],
        &["replay", path, "--repair", "--runs", FEW, "--out", &out],
        &["shrink", path, "--runs", FEW, "--out", &out],
        &["convert", path, &out],
        &["story", path],
        &["story", path, "--html", text(&page)],
    ];
    let codes = commands.map(|arguments| {
        let ran = run(arguments);
        match ran.code {
            0 | 1 => assert_eq!(ran.errors, ""),
            _ => ran.assert_refused(&[path]),
        }
        assert!(ran.errors.len() < 2_000, "{:?}", ran.errors);
        let output = format!("{}{}", ran.out, ran.errors);
        let steers = |letter: char| misleads(letter) && letter != '\n';
        assert!(!output.contains(steers), "{output:?}");
        ran.code
    });
    codes[0]
}

/// Unusual values for the fields of a log.
fn odd_value() -> impl Strategy<Value = Value> {
    let odd = vec![
        json!(null),
        json!(true),
        json!(0),
        json!(-1),
        json!(i32::MIN),
        json!(i64::MIN),
        json!(u32::MAX),
        json!(u64::MAX),
        json!(1e308),
        json!(""),
        json!("1s\u{1b}[2J\n\u{0}"),
        json!("365days"),
        json!("584years"),
        json!("99999999999999999999999999s"),
        json!("x".repeat(100_000)),
        json!([]),
        json!([[[[]]]]),
        json!({}),
        json!({"nodes": {"count": 3}}),
        json!({"links": [[0, 1], [1, 0], [0, 4_294_967_295_u32]]}),
    ];
    prop_oneof![4 => prop::sample::select(odd), 1 => any::<i32>().prop_map(|n| json!(n))]
}

#[derive(Clone, Debug)]
enum Change {
    Replace(Value),
    Remove,
    Add(String, Value),
    Repeat(usize),
}

fn change() -> impl Strategy<Value = Change> {
    prop_oneof![
        5 => odd_value().prop_map(Change::Replace),
        2 => Just(Change::Remove),
        2 => ("[a-z\n]{0,9}", odd_value()).prop_map(|(key, value)| Change::Add(key, value)),
        1 => (2..40_usize).prop_map(Change::Repeat),
    ]
}

/// Collects the JSON pointers of all values inside a value.
fn places(value: &Value, here: String, all: &mut Vec<String>) {
    match value {
        Value::Object(fields) => fields.iter().for_each(|(key, value)| {
            let key = key.replace('~', "~0").replace('/', "~1");
            places(value, format!("{here}/{key}"), all);
        }),
        Value::Array(items) => items.iter().enumerate().for_each(|(position, value)| {
            places(value, format!("{here}/{position}"), all);
        }),
        _ => {}
    }
    all.push(here);
}

fn apply(log: &mut Value, place: Index, change: Change) {
    let mut all = Vec::new();
    places(log, String::new(), &mut all);
    let place = place.get(&all);
    let parent = place.rsplit_once('/').map(|(parent, last)| (parent.to_owned(), last.to_owned()));
    let value = log.pointer_mut(place).expect("it is there");
    match change {
        Change::Replace(by) => *value = by,
        Change::Add(key, more) => match value {
            Value::Object(fields) => drop(fields.insert(key, more)),
            Value::Array(items) => items.push(more),
            other => *other = more,
        },
        Change::Repeat(times) => {
            if let Value::Array(items) = value {
                let once = std::mem::take(items);
                *items = std::iter::repeat_n(once, times).flatten().collect();
            }
        }
        Change::Remove => {
            let parent = parent.and_then(|(parent, last)| Some((log.pointer_mut(&parent)?, last)));
            match parent {
                Some((Value::Object(fields), last)) => drop(fields.remove(&last)),
                Some((Value::Array(items), last)) => {
                    items.remove(last.parse().expect("a position"));
                }
                _ => *log = Value::Null,
            }
        }
    }
}

#[derive(Clone, Debug)]
enum Damage {
    Flip(Index, u8),
    Truncate(Index),
    /// A huge length or number, in the encoding of the compact form.
    Huge(Index, u64),
    Insert(Index, Vec<u8>),
}

fn damage() -> impl Strategy<Value = Damage> {
    let huge = prop_oneof![Just(u64::MAX), Just(1 << 62), Just(31 << 20), Just(1 << 31)];
    prop_oneof![
        5 => (any::<Index>(), 1..=255_u8).prop_map(|(at, by)| Damage::Flip(at, by)),
        1 => any::<Index>().prop_map(Damage::Truncate),
        3 => (any::<Index>(), huge).prop_map(|(at, huge)| Damage::Huge(at, huge)),
        1 => (any::<Index>(), vec(any::<u8>(), 1..20)).prop_map(|(at, by)| Damage::Insert(at, by)),
    ]
}

fn damaged(mut bytes: Vec<u8>, damages: Vec<Damage>) -> Vec<u8> {
    for damage in damages {
        if bytes.is_empty() {
            break;
        }
        match damage {
            Damage::Flip(at, by) => *at.get_mut(&mut bytes) ^= by,
            Damage::Truncate(at) => bytes.truncate(at.index(bytes.len())),
            Damage::Huge(at, huge) => {
                let at = at.index(bytes.len());
                let written = [&[253][..], &huge.to_le_bytes()].concat();
                bytes.splice(at..=at, written);
            }
            Damage::Insert(at, more) => {
                let at = at.index(bytes.len());
                bytes.splice(at..at, more);
            }
        }
    }
    bytes
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slow"]
    fn changed_json_is_replayed_or_refused(changes in vec((any::<Index>(), change()), 1..4)) {
        let mut log = json_log();
        for (place, change) in changes {
            apply(&mut log, place, change);
        }
        exit_code(log.to_string().as_bytes());
    }

    #[test]
    #[ignore = "slow"]
    fn damaged_json_is_replayed_or_refused(damages in vec(damage(), 1..4)) {
        exit_code(&damaged(bytes(&LOG.1), damages));
    }

    #[test]
    #[ignore = "slow"]
    fn damaged_compact_logs_are_replayed_or_refused(damages in vec(damage(), 1..4)) {
        exit_code(&damaged(bytes(&LOG.2), damages));
    }
}

/// A log with these deviations.
fn log_of(deviations: impl IntoIterator<Item = impl ToString>) -> Vec<u8> {
    let mut log = json_log();
    log["deviations"] = json!(["LIST"]);
    // As text, since a million values take seconds to build.
    let list = Vec::from_iter(deviations.into_iter().map(|one| one.to_string())).join(",");
    log.to_string().replace("\"LIST\"", &list).into_bytes()
}

#[test]
#[ignore = "slow"]
fn the_undamaged_log_replays() {
    assert_eq!((exit_code(&bytes(&LOG.1)), exit_code(&bytes(&LOG.2))), (0, 0));
}

#[test]
#[ignore = "slow"]
fn lists_beyond_their_limits_are_refused() {
    let flush = r#"{"flush":{"node":0,"nth":0,"slow":"0s"}}"#;
    let cut = json!({"cut": {"shape": "ring", "at": "0s", "lasts": "365days"}});
    let kind =
        |nth| json!({"timer": {"node": 0, "kind": format!("{nth}"), "nth": 0, "late": "1s"}});
    let drift = json!({"clock": {"node": 0, "ahead_ns": 0, "drift_ppm": i32::MIN}});
    assert_eq!(exit_code(&log_of(vec![flush; 600_000])), 2);
    assert_eq!(exit_code(&log_of(vec![flush; 1_000_000])), 2, "larger than any log");
    assert_eq!(exit_code(&log_of(vec![cut; 1_001])), 2);
    assert_eq!(exit_code(&log_of((0..1_001).map(kind))), 2);
    assert_eq!(exit_code(&log_of([drift])), 2);
}

#[test]
fn a_duplicate_request_is_refused() {
    let request =
        |nth| json!({"request": {"client": 0, "nth": nth, "at": "1s", "node": 0, "request": 1}});
    assert_ne!(exit_code(&log_of([request(0), request(1)])), 2);
    assert_eq!(exit_code(&log_of([request(0), request(0)])), 2);
}

#[test]
#[ignore = "slow"]
fn the_context_of_a_log_is_bounded_by_the_cluster() {
    let with = |nodes: u32, distances: usize| {
        let mut log = json_log();
        let begins = json!(vec!["1: Tell 0 + 1s"; distances]);
        log["deviations"] = json!([{"nodes": {"count": nodes}}]);
        log["context"]["fewest"] = json!(3);
        log["context"]["places"] =
            json!([{"begins": begins, "ends": [], "step": null, "effect": null}]);
        exit_code(log.to_string().as_bytes())
    };
    assert_eq!((with(4_000_000_000, 0), with(4, 9)), (2, 2));
    assert_ne!(with(1_000, 8), 2, "a possible cluster");
}

#[test]
fn numbers_without_a_match_are_repaired_or_reported() {
    let crash = |effects: u32| {
        let crash = json!({"nodes": [0], "at": "0s", "after_effects": effects, "down": "0s", "lose": u32::MAX});
        json!({ "crash": crash })
    };
    let flush = json!({"flush": {"node": 0, "nth": u32::MAX, "slow": "365days"}});
    assert_eq!(exit_code(&log_of([crash(i32::MAX as u32)])), 1);
    assert_eq!(exit_code(&log_of([crash(u32::MAX), flush])), 1);
}

#[test]
#[ignore = "slow"]
fn lists_at_their_limits_are_replayed() {
    let flush = |nth| json!({"flush": {"node": 0, "nth": nth, "slow": "365days"}});
    let cut = json!({"cut": {"shape": "ring", "at": "0s", "lasts": "365days"}});
    assert_eq!(exit_code(&log_of((0..100_000).map(flush))), 1);
    assert_eq!(exit_code(&log_of(vec![cut; 1_000])), 1);
}

#[test]
#[ignore = "slow"]
fn the_story_of_a_log_cannot_steer_the_terminal() {
    let mut log = json_log();
    log["story"] =
        json!(["\u{1b}[2J", "delete \u{7f}", "next line \u{85}", "back \u{8}", "turned \u{202e}"]);
    assert_eq!(exit_code(log.to_string().as_bytes()), 0);
}

#[test]
fn a_huge_log_has_a_short_output() {
    let folder = tempdir().expect("a folder");
    let path = folder.path().join("huge.json");
    let flush = |nth| json!({"flush": {"node": 0, "nth": 1_000_000 + nth, "slow": "1s"}});
    let mut log = json_log();
    log["deviations"] = (0..10_000).map(flush).collect();
    log["story"] = json!(["x".repeat(1_000_000)]);
    std::fs::write(&path, log.to_string()).expect("the folder is writable");
    let ran = run(&["replay", text(&path)]);
    assert_eq!(ran.code, 1);
    assert!(ran.out.contains("and 9992 more without a match"), "{}", ran.out);
    assert!(ran.out.len() < 2_000, "{}", ran.out);
}

#[test]
#[ignore = "slow"]
fn deep_nesting_is_refused() {
    let deep = format!("{{\"format\": 1, \"more\": {}", "[".repeat(1_000_000));
    assert_eq!(exit_code(deep.as_bytes()), 2);
}
