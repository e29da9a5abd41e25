//! Stories: as data, and of logs whose scenario the command does not know.

use serde_json::{Value, json};
use tempfile::tempdir;

use crate::logs::{drifted, small, small_log, unknown};
use crate::{run, run_in_terminal, text};

/// The steps in the output of a command.
fn steps(arguments: &[&str]) -> Vec<Value> {
    let object = run(&[arguments, &["--json"]].concat()).object();
    object["steps"].as_array().cloned().unwrap_or_default()
}

#[test]
fn json_has_an_object_for_each_step_of_a_run() {
    let (_folder, log) = small_log();
    let replayed = steps(&["replay", text(&log), "--story"]);
    assert_eq!(replayed.len(), 5, "{replayed:#?}");
    let crash = json!({
        "number": 4,
        "time_s": 0.0,
        "node": 0,
        "kind": "crash",
        "text": "node 0 CRASHES in a power failure after 3 of the 4 effects of its step, losing 1 unflushed record",
        "effects": [],
        "causes": [3],
        "deviation": true,
        "in_chain": true,
    });
    assert_eq!(replayed[3], crash);
    assert_eq!(replayed[2]["becomes"], "Counting");
    assert_eq!(steps(&["story", text(&log)]), replayed);

    let seed = ["run", "counter", "--seed", "0", "--planted", "answers-first", "--story"];
    let (story, steps) = (run(&seed).out, steps(&seed));
    assert!(story.lines().count() < steps.len(), "steps that the story omits are missing");
    let is_listed = |step: &&Value| {
        let place = step["text"].as_str().and_then(|text| text.split(" [").next());
        story.contains(&format!(" {}  {}", step["number"], place.expect("a text")))
    };
    assert!(steps.iter().filter(is_listed).count() > 10, "the numbers differ from\n{story}");
}

#[test]
#[ignore = "slow"]
fn stories_are_as_wide_as_the_terminal() {
    let (folder, log) = small_log();
    let shrunk = folder.path().join("shrunk.json");
    let shrink = ["shrink", text(&log), "--out", text(&shrunk)];
    let width = |out: &str| {
        let steps = out.lines().skip_while(|line| !line.contains("   0s  "));
        let steps = steps.take_while(|line| !line.contains(" 0s      "));
        steps.map(|line| line.chars().count()).max().unwrap_or_default()
    };
    let commands: [&[&str]; 3] =
        [&["story", text(&log)], &["replay", text(&log), "--story"], &shrink];
    for command in commands {
        let (narrow, usual) = (run_in_terminal(command).out, run(command).out);
        assert!((50..=70).contains(&width(&narrow)), "{narrow}");
        assert!(width(&usual) > 90, "{usual}");
    }
}

#[test]
fn the_whole_story_is_printed_on_demand() {
    let folder = tempdir().expect("a folder");
    let seed = ["run", "counter", "--seed", "4", "--planted", "tells-once", "--story"];
    let (usual, full) = (run(&seed).out, run(&[&seed[..], &["--full"]].concat()).out);
    // With the verdict.
    assert!(usual.lines().count() <= 45, "{usual}");
    assert!(full.lines().count() > 100 && !full.contains(" to 1, 2"), "{full}");

    let log = small(folder.path());
    assert_eq!(run(&["story", text(&log), "--full"]).code, 0);
    for (log, advice) in [(unknown(&log), "does not know"), (drifted(&log), "--story --full")] {
        run(&["story", text(&log), "--full"]).assert_refused(&[advice]);
    }
}

#[test]
fn the_story_of_a_log_that_has_changed_comes_without_steps() {
    let folder = tempdir().expect("a folder");
    let drifted = drifted(&small(folder.path()));
    assert_eq!(steps(&["story", text(&drifted)]), Vec::<Value>::new());
    assert_eq!(steps(&["replay", text(&drifted), "--story"]).len(), 5);
}

#[test]
fn the_story_of_an_unknown_scenario_is_printed_from_its_log() {
    let (folder, log) = small_log();
    let unknown = unknown(&log);
    let story = run(&["story", text(&unknown)]);
    assert_eq!((story.code, &story.errors[..]), (0, ""));
    assert_eq!(story.out, run(&["story", text(&log)]).out);

    let page = folder.path().join("page.html");
    let written = run(&["story", text(&unknown), "--html", text(&page)]);
    assert_eq!(written.code, 0, "{written:?}");
    assert!(written.out.contains("does not know the scenario ledger"), "{written:?}");
    let html = std::fs::read_to_string(&page).expect("the page is there");
    assert!(html.contains("VIOLATED") && !html.contains("<script"), "{html}");
    let json = run(&["story", text(&unknown), "--html", text(&page), "--json"]).object();
    assert_eq!((&json["html"], json.get("verdict")), (&text(&page).into(), None));
}

#[test]
fn a_diagram_of_an_unknown_scenario_is_refused_with_advice() {
    let (folder, log) = small_log();
    let unknown = unknown(&log);
    let [page, diagram] = ["page.html", "diagram.svg"].map(|name| folder.path().join(name));
    let both = ["story", text(&unknown), "--html", text(&page), "--svg", text(&diagram)];
    run(&both).assert_refused(&[text(&unknown), "ledger", "--html", "cargo test"]);
    assert!(!page.exists() && !diagram.exists());
}
