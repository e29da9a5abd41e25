//! A history for each anomaly, its explanation, and histories that cannot be judged.

use stormglass_history::ClientId;
use stormglass_history::isolation::Level::{self, *};
use stormglass_history::isolation::{Anomaly, Step, TransactionHistory, check};

use crate::support::script::add_call;

/// Transactions are separated by `|` if they are concurrent, and by `;` if all before have ended.
/// `ax1` appends 1 to x, `wx1` writes it, and `rx12` reads 1 and 2. `!` aborts, and `?` times out.
fn history(script: &str) -> TransactionHistory<char, u32> {
    let mut history = TransactionHistory::new();
    for group in script.split(';') {
        let mut ends = Vec::new();
        for (client, text) in (0..).map(ClientId).zip(group.split('|')) {
            let (mut steps, mut results) = (Vec::new(), Vec::new());
            for word in text.split_whitespace().filter(|word| word.len() > 1) {
                let key = word.chars().nth(1).expect("a key");
                let values: Vec<u32> = word.chars().filter_map(|it| it.to_digit(10)).collect();
                match &word[..1] {
                    "a" => steps.push(Step::Append(key, values[0])),
                    "w" => steps.push(Step::Write(key, values[0])),
                    _ => {
                        steps.push(Step::Read(key));
                        results.push(values);
                    }
                }
            }
            history.invoke(client, 0, steps).expect("the client is idle");
            ends.push((client, text, results));
        }
        for (client, text, results) in ends {
            let ended = match text.trim().chars().last() {
                Some('!') => history.fail(client, 0),
                Some('?') => history.unknown(client, 0),
                _ => history.complete(client, 0, results),
            };
            ended.expect("the call is open");
        }
    }
    history
}

fn anomalies(script: &str, level: Level) -> Vec<Anomaly> {
    check(&history(script), level).expect("it can be judged")
}

/// The history shows only this anomaly, at `weakest` and all stronger levels, and none at the others.
#[track_caller]
fn assert_only(name: &str, weakest: Level, scripts: &[&str]) {
    for script in scripts {
        let mut is_forbidden = false;
        for &level in Level::ALL {
            is_forbidden |= level == weakest;
            let names: Vec<_> = anomalies(script, level).iter().map(Anomaly::name).collect();
            assert_eq!(names, Vec::from_iter(is_forbidden.then_some(name)), "{script} at {level}");
        }
    }
}

#[test]
fn each_anomaly_of_reads_has_histories_that_only_it_matches() {
    assert_only("garbage-read", ReadUncommitted, &["ax1 | rx12", "wx1 | rx2", "ay1 | rx1"]);
    assert_only("duplicate-element", ReadUncommitted, &["ax1 | rx11"]);
    assert_only("future-read", ReadUncommitted, &["rx1 ax1", "rx1 wx1", "ax1 rx12 ax2"]);
    assert_only("G1a", ReadCommitted, &["ax1 ! | rx1", "wx1 ! | rx1", "ax1 ! | ax2 | rx12"]);
    assert_only("G1b", ReadCommitted, &["ax1 ax2 | rx1", "wx1 wx2 | rx1", "ax1 ax2 ? | rx1"]);
    assert_only("internal", ReadCommitted, &["ax1 rx", "wx1 wx2 rx1", "wx1 rx2 | wx2"]);
    let orders = ["ax1 | ax2 | rx1 | rx2", "ax1 ax2 | rx21", "ax1 ax2 | rx2"];
    assert_only("incompatible-order", ReadCommitted, &orders);
    let changes = ["ax1 | rx rx1", "wx1 | wx2 | rx1 rx2"];
    assert_only("non-repeatable-read", SnapshotIsolation, &changes);
    let updates = ["rx ax1 | rx ax2", "rx ax1 | rx ax2; rx12", "wx1; rx1 wx2 | rx1 wx3"];
    assert_only("lost-update", SnapshotIsolation, &updates);
}

#[test]
fn each_cycle_has_histories_that_only_it_matches() {
    let writes = ["ax1 ay1 | ax2 ay2; rx12 ry21", "ax1 ax3 | ax2; rx123"];
    assert_only("G0", ReadUncommitted, &writes);
    assert_only("G1c", ReadCommitted, &["ax1 ry1 | ay1 rx1", "wx1 ry1 | wy1 rx1"]);
    let skews = ["ax1 ay1 | rx ry1", "wx1 wy1 | rx ry1", "wx1; rx1 wx2 wy2 | rx1 ry2"];
    assert_only("G-single", SnapshotIsolation, &skews);
    let forks = ["ax1 | ay1 | rx1 ry | rx ry1", "wx1 | wy1 | rx1 ry | rx ry1"];
    assert_only("G-nonadjacent", SnapshotIsolation, &forks);
    let read_only = "rx ry ax1 | ay1 | rx ry1";
    assert_only("G2-item", RepeatableRead, &["rx ay1 | ry ax1", "rx wy1 | ry wx1", read_only]);
}

#[test]
fn each_real_time_form_has_histories_that_only_it_matches() {
    assert_only("G0-realtime", StrictSerializable, &["ax1; ax2; rx21", "ax1; ax2; rx2"]);
    assert_only("G1c-realtime", StrictSerializable, &["rx1; ax1", "rx1; wx1 ?"]);
    let stale = ["ax1; rx", "wx1; rx", "wx1; wx2; rx1", "wx1 | wx2; rx1; rx2; rx1"];
    assert_only("G-single-realtime", StrictSerializable, &stale);
}

#[test]
fn cycles_of_overlapping_transactions_have_real_time_forms() {
    // The first event of a transaction invokes it, and the second one completes it.
    let names = |steps: &[Vec<Step>], events: &[usize]| {
        let mut history = TransactionHistory::new();
        for &number in events {
            let client = ClientId(number as u32);
            // Reads miss all appends, except those to key 9.
            let reads = steps[number].iter().filter(|step| step.value().is_none());
            let results = reads.map(|read| Vec::from_iter((*read.key() == 9).then_some(1)));
            let added = match history.open_call(client) {
                None => history.invoke(client, 0, steps[number].clone()),
                Some(_) => history.complete(client, 0, results.collect()),
            };
            added.expect("the event fits");
        }
        assert_eq!(check(&history, Serializable), Ok(vec![]));
        let found = check(&history, StrictSerializable).expect("it can be judged");
        found.iter().map(Anomaly::name).collect::<Vec<_>>()
    };
    let (read, append) = (Step::Read, |key| Step::Append(key, 1));
    let chain = [vec![append(0)], vec![read(0), append(1)], vec![read(1)]];
    assert_eq!(names(&chain, &[1, 0, 0, 2, 2, 1]), ["G2-item-realtime"]);
    let fork = [vec![append(0)], vec![read(9), read(0)], vec![append(9), append(1)], vec![read(1)]];
    assert_eq!(names(&fork, &[1, 2, 0, 0, 3, 3, 2, 1]), ["G-nonadjacent-realtime"]);
}

#[test]
fn an_unknown_outcome_counts_once_its_writes_are_read() {
    for script in ["ax1 ?; rx", "ax1 ?; rx; rx1", "ax1 ?; ax2; rx21", "wx1 ?; wx2; rx2; rx1"] {
        assert_eq!(anomalies(script, StrictSerializable), [], "{script}");
    }
    assert_only("G-single", SnapshotIsolation, &["ax1 ay1 ?; rx1 ry"]);
    assert_only("G-single-realtime", StrictSerializable, &["ax1 ?; rx1; rx"]);
    // A dirty read may have seen a transaction that aborted later.
    assert_only("G0", ReadCommitted, &["ax1 ay1 ? | ax2 ay2; rx12 ry21"]);
}

#[test]
fn the_most_severe_anomaly_comes_first() {
    let found = anomalies("ax1; ax2; rx21; ry ay1 | ry ay2; az1 !; rz1", StrictSerializable);
    let names: Vec<_> = found.iter().map(Anomaly::name).collect();
    assert_eq!(names, ["G1a", "lost-update", "G0-realtime"]);
}

#[test]
fn anomalies_are_explained() {
    for (script, text) in [
        (
            "rx ay1 | ry ax2",
            "G2-item: no order of these 2 transactions is possible
  #0 before #1: #0 read key 'x' as [], without the 2 of #1
  #1 before #0: #1 read key 'y' as [], without the 1 of #0
  #0 (client 0, committed): read 'x' -> [], append 1 to 'y'
  #1 (client 1, committed): read 'y' -> [], append 2 to 'x'",
        ),
        (
            "wx1; wx2; rx2; rx1",
            "G-single-realtime: no order of these 2 transactions is possible
  #1 before #3: #1 committed before #3 began
  #3 before #1: #3 read key 'x' as 1, which #1 replaced with 2 \
(#0 had the old value, and committed before #2 began, which had the new one)
  #1 (client 0, committed): write 2 to 'x'
  #3 (client 0, committed): read 'x' -> 1",
        ),
        (
            "ax1 ay2 ? | ax3 ry2 az4 | rx31",
            "G1c: no order of these 2 transactions is possible
  #0 before #1: #1 read the 2 of #0 in key 'y'
  #1 before #0: #0 appended 1 to key 'x' after the 3 of #1
  #0 (client 0, outcome unknown): append 1 to 'x', append 2 to 'y'
  #1 (client 1, committed): append 3 to 'x', read 'y' -> [2], append 4 to 'z'",
        ),
        (
            "ry wx1 !; rx1",
            "G1a: #1 read 1 in key 'x', but its writer #0 aborted
  #1 (client 0, committed): read 'x' -> 1
  #0 (client 0, aborted): read 'y', write 1 to 'x'",
        ),
    ] {
        assert_eq!(anomalies(script, StrictSerializable)[0].to_string(), text);
    }
}

#[test]
fn a_cycle_through_a_whole_long_history_is_found_and_abridged() {
    const LENGTH: u64 = 50_000;
    let mut history = TransactionHistory::new();
    for key in 0..LENGTH {
        let steps = vec![Step::Read(key), Step::Append((key + 1) % LENGTH, 1)];
        add_call(&mut history, 0, steps, vec![vec![]]);
    }
    assert_eq!(check(&history, SnapshotIsolation), Ok(vec![]));
    let found = check(&history, Serializable).expect("it can be judged");
    assert_eq!(found[0].transactions.len() as u64, LENGTH);
    assert!(found[0].to_string().lines().count() < 30);
}

#[test]
fn histories_that_cannot_be_judged_are_refused() {
    let refusal = |history| check(&history, Serializable).expect_err("it is refused").to_string();
    for (script, text) in [
        ("ax1 !; ax1", "transaction #1 writes 1 to key 'x', as #0 did before"),
        ("ax1; wx2", "transaction #1 uses key 'x' as a register"),
        ("wx1; wx2; rx12", "transaction #2 uses key 'x' as a list"),
    ] {
        assert!(refusal(history(script)).starts_with(text), "{script}");
    }
    let short = history("rx ry").map(|steps| Some(steps.clone()), |_, _| vec![vec![]]);
    assert!(refusal(short).starts_with("transaction #0 has 2 reads and 1 results"));
}
