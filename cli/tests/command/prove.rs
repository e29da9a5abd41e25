//! The command `prove`.

#![cfg(feature = "scenarios")]

use std::fs;

use tempfile::tempdir;

use crate::{Ran, run, text};

/// The example of the documentation.
const STRATEGY: &str = include_str!("../../../docs/machines/homelab.yaml");

/// Runs `prove` on the strategy after a replacement in its text.
fn prove(from: &str, to: &str, more: &[&str]) -> Ran {
    assert!(STRATEGY.contains(from), "{from}");
    let folder = tempdir().expect("a folder");
    let file = folder.path().join("strategy.yaml");
    fs::write(&file, STRATEGY.replace(from, to)).expect("the folder is writable");
    let logs = folder.path().join("logs");
    let mut all = vec!["prove", text(&file), "--out", text(&logs)];
    all.extend(if more.contains(&"--seeds") { &[][..] } else { &["--seeds", "0..6"] });
    run(&[&all[..], more].concat())
}

#[test]
#[ignore = "slow"]
fn a_good_strategy_passes_with_measured_times() {
    let ran = prove("name: home", "name: home", &[]);
    assert_eq!(ran.code, 0, "{ran:?}");
    for words in ["home: accepted, and good", "never split-brain:     held", "everything is sealed"]
    {
        assert!(ran.out.contains(words), "{words}: {}", ran.out);
    }
    let proof = prove("name: home", "name: home", &["--json"]).object();
    assert_eq!(proof["verdict"], "accepted, and good");
    let times = proof["times"].as_array().expect("the object has times");
    let spans = |one: &serde_json::Value| {
        [&one["usual_s"], &one["most_s"], &one["bound_s"]]
            .map(|span| span.as_f64().expect("a span"))
    };
    assert!(times.len() >= 6, "{times:?}");
    for [usual, most, bound] in times.iter().map(spans) {
        assert!(usual <= most && most <= bound, "{times:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_bad_strategy_fails_with_a_shrunk_log() {
    let folder = tempdir().expect("a folder");
    let file = folder.path().join("strategy.yaml");
    let bad = STRATEGY.replace("timeout_ms: 300", "timeout_ms: 0");
    fs::write(&file, bad).expect("the folder is writable");
    let logs = folder.path().join("logs");
    let ran = run(&["prove", text(&file), "--seeds", "0..6", "--out", text(&logs)]);
    assert_eq!(ran.code, 1, "{ran:?}");
    for words in
        ["accepted, and bad", "always resolves:       VIOLATED", "deviations: ", "--replay "]
    {
        assert!(ran.out.contains(words), "{words}: {}", ran.out);
    }
    let logs = logs.join("strategy");
    let log = fs::read_dir(&logs).expect("logs").next().expect("one").expect("a file").path();
    let replayed = run(&["prove", text(&file), "--replay", text(&log)]);
    assert_eq!(replayed.code, 0, "{replayed:?}");
    assert!(replayed.out.starts_with("exact: "), "{}", replayed.out);
}

#[test]
fn a_malformed_strategy_is_refused_with_line_and_column() {
    let table = [
        ("gossip_cadence_ms: 100", "gossip_cadence_ms: often", "strategy.yaml:10:53: "),
        // The algorithm and its numbers are one untagged value, so the error has the position of
        // the whole.
        ("quorum_size: 3", "quorum_size: three", "strategy.yaml:5:3: consensus.kind: "),
        ("quorum_size: 3", "quorum_size: 99", "up to 7 voters"),
        ("phi_threshold: 8.0", "phi_threshold: .nan", "finite"),
        ("millis: 500", "millis: 0", "zero"),
        ("  kind:\n", "  kind: [\n", "strategy.yaml:"),
    ];
    for (from, to, words) in table {
        prove(from, to, &[]).assert_refused(&[words]);
    }
    run(&["prove", "no-such-file.yaml"]).assert_refused(&[]);
}

#[test]
fn an_unknown_key_is_refused_with_its_position_and_the_nearest_right_one() {
    let table = [
        (
            "min_zones: 1",
            "min_zones: 1, min_zone: 5",
            "13:45: unknown key placement.min_zone; did you mean min_zones?",
        ),
        (
            "min_zones: 1",
            "min_zone: 1",
            "13:31: unknown key placement.min_zone; did you mean min_zones?",
        ),
        ("membership:", "membreship:", "10:1: unknown key membreship; did you mean membership?"),
        (
            "name: home",
            "name: home\nelection_timeout_ms: 60000",
            "4:1: unknown key election_timeout_ms; did you mean election_timeout_ms, under consensus.kind?",
        ),
        (
            "quorum_size: 3",
            "quorum_size: 3\n    name: other",
            "8:5: unknown key consensus.kind.name; did you mean name, at the top level?",
        ),
        // A key of another policy.
        (
            "kind: zone-aware",
            "kind: spread",
            "13:27: unknown key placement.min_zones; remove it, the keys here are: kind",
        ),
        (
            "millis: 500",
            "millis: 500, \"\\n\": [1]",
            "14:31: unknown key reconciliation.\\n; remove it, the keys here are: millis",
        ),
    ];
    for (from, to, words) in table {
        prove(from, to, &[]).assert_refused(&[&format!("strategy.yaml:{words}")]);
    }
}

#[test]
fn files_that_are_too_long_or_no_text_are_refused() {
    let folder = tempdir().expect("a folder");
    let file = folder.path().join("strategy.yaml");
    let long = format!("{STRATEGY}# {}\nbad: [", "-".repeat(2 << 20));
    let garbled = [b"name: home\nface: ", &[0xff][..], STRATEGY.as_bytes()].concat();
    for (bytes, words) in [
        (long.into_bytes(), ": longer than 1048576 bytes"),
        (garbled, ": line 2, column 7: this is neither UTF-8 nor UTF-16"),
    ] {
        fs::write(&file, bytes).expect("the folder is writable");
        run(&["prove", text(&file)]).assert_refused(&[words]);
    }
}

#[test]
fn the_last_seeds_can_be_run() {
    let last = format!("{}..{}", u64::MAX - 2, u64::MAX);
    let ran = prove("name: home", "name: home", &["--seeds", &last]);
    assert_eq!(ran.code, 0, "{ran:?}");
}
