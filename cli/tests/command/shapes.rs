//! The interface for programs: the fields of each `--json`, and the forms of a log.

use serde_json::{Value, json};
use stormglass_campaign::Registry;
use tempfile::tempdir;

use crate::counter::Counting;
use crate::logs::{changed, find, small, small_log};
use crate::{Setup, run, run_with, text};

fn object(arguments: &[&str]) -> Value {
    let ran = run(arguments);
    assert_eq!(ran.errors, "");
    ran.object()
}

/// Asserts that an object has at least these fields.
fn has(value: &Value, fields: &[&str]) {
    for field in fields {
        assert!(value.get(field).is_some(), "{field:?} is missing in {value:#}");
    }
}

#[test]
#[ignore = "slow"]
fn json_objects_have_their_documented_fields() {
    let folder = tempdir().expect("a folder");
    let log = find(folder.path(), "answers-first", "1");
    let out = ["--seeds", "0..20", "--out", text(folder.path()), "--json"];
    let with = |arguments: &[&str]| object(&[arguments, &out[..]].concat());

    let report = with(&["campaign", "counter", "--planted=answers-first", "--shrink-runs=1"]);
    has(&report, &["scenario", "seeds_run", "events", "elapsed_s", "events_per_s", "simulated_s"]);
    has(&report, &["passed", "failures", "sometimes", "coverage"]);
    has(&report["coverage"], &["states", "pairs"]);
    let found = &report["failures"][0];
    has(found, &["signature", "property", "seed", "count", "log", "deviations", "events"]);

    let all = with(&["campaign", "all"]);
    has(&all, &["passed", "scenarios"]);
    has(&all["scenarios"][0], &["scenario", "seeds_run", "failures"]);
    let bugs = with(&["campaign", "counter", "--planted", "all", "--shrink-runs=1"]);
    assert_eq!(bugs["scenarios"].as_array().expect("a list").len(), 2);
    let matching = with(&["campaign", "c*t*"]);
    assert_eq!(matching["scenarios"][0]["scenario"], "counter");
    has(
        &with(&["planted", "*unter", "--only=answers-first"]),
        &["passed", "bugs", "median_deviations_after"],
    );

    let replay = object(&["replay", text(&log), "--json"]);
    has(&replay, &["verdict", "property", "signature", "events", "chain"]);
    let shrink = object(&["shrink", text(&log), "--json"]);
    has(&shrink, &["before", "after", "attempts", "elapsed_s", "minimal", "out"]);
    has(&shrink["before"], &["deviations", "events"]);
    has(&shrink["after"], &["deviations", "events"]);
}

#[test]
fn several_scenarios_can_be_named() {
    let folder = tempdir().expect("a folder");
    let seeds = ["--seeds", "0..20", "--out", text(folder.path()), "--json"];
    let both = object(&[&["campaign", "counter", "c*"], &seeds[..]].concat());
    assert_eq!(both["scenarios"].as_array().expect("a list").len(), 1, "each once: {both:#}");
    let listed = object(&["list", "counter", "c*", "--json"]);
    assert_eq!(listed["scenarios"].as_array().expect("a list").len(), 1);
    let unknown = run(&["campaign", "counter", "conter"]);
    assert!(unknown.errors.contains("did you mean counter?"), "{unknown:?}");
}

#[test]
fn a_scenario_may_have_another_name_in_the_registry() {
    let folder = tempdir().expect("a folder");
    let counting = || Counting { name: "counter", bug: Some("answers-first") };
    let registry = Registry::new().with("tally", "nodes count", counting);
    let campaign =
        ["campaign", "tally", "--seeds=20", "--shrink-runs=1", "--out", text(folder.path())];
    let found = run_with(&registry, &[&campaign[..], &["--json"]].concat());
    let report = found.object();
    assert_eq!((found.code, &report["scenario"]), (1, &"tally".into()), "{found:?}");
    let log = report["failures"][0]["log"].as_str().expect("it was written");
    let replayed = run_with(&registry, &["replay", log, "--healthy"]);
    assert!(replayed.out.starts_with("exact"), "{replayed:?}");

    let two = registry.with("sum", "the same", counting);
    run_with(&two, &campaign).assert_refused(&["Scenario::name"]);
}

#[test]
fn a_page_can_go_to_standard_output() {
    let (folder, log) = small_log();
    for option in ["--html", "--svg"] {
        let file = folder.path().join(option);
        assert_eq!(run(&["story", text(&log), option, text(&file)]).code, 0);
        let page = run(&["story", text(&log), option, "-"]);
        assert_eq!(page.out, std::fs::read_to_string(&file).expect("it was written"));
        run(&["story", text(&log), option, "-", "--json"]).assert_refused(&["name a file"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_log_survives_conversion_to_the_compact_form_and_back() {
    let folder = tempdir().expect("a folder");
    for attempts in ["1", "50000"] {
        let log = find(folder.path(), "answers-first", attempts);
        let (there, back) = (folder.path().join("there.bin"), folder.path().join("back.json"));
        assert_eq!(run(&["convert", text(&log), text(&there)]).code, 0);
        assert_eq!(run(&["convert", text(&there), text(&back)]).code, 0);
        let read = |path| std::fs::read_to_string(path).expect("it was written");
        assert_eq!(read(&log), read(&back));
        assert!(run(&["replay", text(&there)]).out.starts_with("exact"));
    }
}

#[test]
fn a_converted_log_loses_deviations_of_missing_nodes() {
    let folder = tempdir().expect("a folder");
    let log = changed(&small(folder.path()), "larger.json", |log| {
        let deviations = log["deviations"].as_array_mut().expect("a list");
        deviations.push(json!({"lost-flush": {"node": 50, "nth": 0}}));
        let context = &mut log["context"];
        context["fewest"] = json!(100);
        let none = json!({"begins": [], "ends": [], "step": null, "effect": null});
        context["places"].as_array_mut().expect("a list").push(none);
    });
    assert!(run(&["replay", text(&log)]).out.starts_with("exact"));
    let out = folder.path().join("today.json");
    assert_eq!(run(&["convert", text(&log), text(&out)]).code, 0);
    assert!(run(&["replay", text(&out)]).out.starts_with("exact"));
}

#[test]
#[ignore = "slow"]
fn a_drifted_log_is_shrunk_as_it_replays() {
    let folder = tempdir().expect("a folder");
    let small = find(folder.path(), "tells-once", "50000");
    // There is no such message. The context of the log has the right position.
    let log = changed(&small, "moved.json", |log| {
        let mut deviations = log["deviations"].as_array_mut().expect("a list").iter_mut();
        deviations.find_map(|one| one.get_mut("message")).expect("one is lost")["nth"] = 5.into();
    });
    assert!(run(&["replay", text(&log)]).out.starts_with("drifted"));
    let shrunk = object(&["shrink", text(&log), "--json"]);
    let replayed = object(&["replay", shrunk["out"].as_str().expect("a path"), "--json"]);
    assert_eq!(replayed["verdict"], "exact");
    assert_eq!(replayed["signature"], object(&["replay", text(&small), "--json"])["signature"]);
}

#[test]
#[ignore = "slow"]
fn a_proof_covers_at_least_the_events_of_the_log() {
    let (_folder, log) = small_log();
    let proven = object(&["shrink", text(&log), "--prove", "--within", "0", "--json"]);
    let within = proven["proof"]["within_events"].as_u64().expect("a number");
    assert!(within > proven["after"]["events"].as_u64().expect("a number"), "{proven:#}");
}

#[test]
#[ignore = "slow"]
fn a_log_whose_budget_ended_can_be_shrunk_further() {
    let folder = tempdir().expect("a folder");
    let log = find(folder.path(), "answers-first", "1");
    let shrunk = object(&["shrink", text(&log), "--json"]);
    let size = |when: &str| shrunk[when]["deviations"].as_u64().expect("a number");
    assert!(size("after") < size("before"), "{shrunk:#}");
    assert_eq!(shrunk["minimal"], true);
    let out = shrunk["out"].as_str().expect("a path");
    assert!(out.ends_with(".shrunk.json"), "{out}");
    assert_eq!(run(&["replay", out]).code, 0);
}

#[test]
#[ignore = "slow"]
fn the_table_of_planted_bugs_is_also_written_to_a_file() {
    let folder = tempdir().expect("a folder");
    let table = folder.path().join("planted-bugs.md");
    let planted = ["planted", "--out", text(folder.path()), "--seeds"];
    let ran = run(&[&planted[..], &["50", "--write", text(&table)]].concat());
    assert_eq!(ran.code, 0, "{ran:?}");
    assert_eq!(std::fs::read_to_string(&table).expect("it was written"), ran.out);
    for bug in crate::counter::BUGS {
        assert!(ran.out.contains(bug.name), "{}", ran.out);
    }
    let none = run(&[&planted[..], &["1", "--only=answers-first"]].concat());
    assert_eq!(none.code, 1, "one seed does not find this bug: {none:?}");
    assert!(none.out.contains("NOT FOUND"), "{}", none.out);
}

#[test]
fn shrinking_names_its_new_place() {
    let command = "stormglass-bench -- shrinking counter --failing 5\n";
    run(&["shrinking", "counter", "--failing", "5"]).assert_refused(&[command]);
    assert!(!run(&["--help"]).out.contains("shrinking"));
}

#[test]
fn colours_do_not_change_the_text_and_json_has_none() {
    let failing = ["run", "counter", "--seed", "11", "--planted", "answers-first"];
    let colours = Setup { colours: true, ..Setup::default() };
    let (plain, coloured) = (run(&failing).out, colours.run(&failing).out);
    let red = "\u{1b}[1m\u{1b}[31mVIOLATED\u{1b}[0m";
    assert!(coloured.contains(red), "{coloured:?}");
    assert_eq!(coloured.replace(red, "VIOLATED"), plain);
    let object = [&failing[..], &["--json"]].concat();
    assert_eq!(run(&object).out, colours.run(&object).out);
}

#[test]
fn a_failing_run_names_the_command_that_shrinks_it() {
    let folder = tempdir().expect("a folder");
    let ran = run(&["run", "counter", "--seed", "11", "--planted", "answers-first"]);
    let line = ran.out.lines().last().expect("there are lines");
    let (_, pasted) = line.split_once(": stormglass ").expect("a line to paste");
    let out = ["--shrink-runs=1", "--out", text(folder.path())];
    let arguments: Vec<_> = pasted.split(' ').chain(out).collect();
    let campaign = run(&arguments);
    assert_eq!((ran.code, campaign.code), (1, 1), "{campaign:?}");
    let (_, pasted) = campaign.out.split_once("\n    stormglass ").expect("a line to paste");
    let pasted = pasted.lines().next().expect("it has an end");
    let replay = run(&pasted.split(' ').collect::<Vec<_>>());
    assert!(replay.out.starts_with("exact"), "{replay:?}");
}
