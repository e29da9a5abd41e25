//! A check in a `cargo test`: the variables and committed logs that it heeds, and its messages.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use stormglass_campaign::check;
use stormglass_campaign::internal::test_of;
use stormglass_simulator::ensure;

use crate::support::{SHOWN, Subject, adds, assert_has, named_log, nodes};

/// The test that is run again with variables. It fails if `ALLOWED` is small.
#[test]
fn subject() {
    let allowed: u64 = std::env::var("ALLOWED").map_or(36, |text| text.parse().expect("a number"));
    let ears = nodes("ears", 1, adds)
        .ask(4, |rng| rng.below(10))
        .sometimes("a number is heard", |world, node| {
            world.get(node).is_some_and(|ear| ear.value > 0)
        })
        .always_fn("only small numbers are heard", move |world, node| {
            let sum = world.get(node).map_or(0, |ear| ear.value);
            ensure(sum <= allowed, || format!("{sum}"))
        });
    check(&ears, 0..20);
}

const TEST: &str = "environment::subject";
/// The variable with which it fails.
const BUG: (&str, &str) = ("ALLOWED", "0");

/// The line of a message after this one.
fn line_after<'t>(text: &'t str, label: &str) -> &'t str {
    let line = text.lines().skip_while(|line| *line != label).nth(1);
    line.unwrap_or_else(|| panic!("no {label:?} in:\n{text}")).trim()
}

/// The text of a log of another scenario.
fn log_of_eyes(test: &Subject) -> String {
    let log = std::fs::read_to_string(named_log(&test.fails(&[BUG]))).expect("it was written");
    log.replace("\"ears\"", "\"eyes\"")
}

#[test]
#[ignore = "slow"]
fn a_failing_test_names_its_page_and_a_seed_for_other_computers() {
    let test = Subject::new(TEST);
    let text = test.fails(&[BUG]);
    let log = named_log(line_after(&text, "Again, on this computer, with its story:"));
    let page = Path::new(line_after(&text, "In a browser:"));
    assert_eq!(page, Path::new(log).with_extension("html"));
    let content = std::fs::read_to_string(page).expect("it was written");
    assert!(content.starts_with("<!DOCTYPE html>") && content.contains("ears"));

    let seed = line_after(&text, "Again, on any other:").strip_prefix("STORMGLASS_SEED=");
    let (seed, command) = seed.and_then(|line| line.split_once(' ')).expect("it names the seed");
    assert_eq!(command, "cargo test environment::subject -- --exact");
    let text = test.fails(&[BUG, ("STORMGLASS_SEED", seed)]);
    assert_has(&text, &[&format!("In 1 of 1 seeds, first in seed {seed}")]);
}

/// The variable in the line to paste after this label.
fn variable_after<'t>(text: &'t str, label: &str) -> (&'t str, &'t str) {
    let line = line_after(text, label).strip_suffix(" cargo test environment::subject -- --exact");
    line.and_then(|variable| variable.split_once('=')).expect(text)
}

#[test]
#[ignore = "slow"]
fn a_test_explains_its_log_until_its_bug_is_gone() {
    let test = Subject::new(TEST);
    let text = test.fails(&[BUG]);
    let explain = variable_after(&text, "Explained by similar runs:");
    let explained = test.fails(&[BUG, explain]);
    assert_has(&explained, &["only small numbers are heard", "If the run continues by chance"]);
    assert!(!explained.contains("time limit"), "{explained}");

    let hurried = test.fails(&[BUG, explain, ("STORMGLASS_SHRINK_FOR", "1ns")]);
    assert_has(&hurried, &["ended the explanation early", "FOR=10min STORMGLASS_EXPLAIN="]);
    assert_has(&test.passes(&[SHOWN, explain]), &["It no longer happens."]);
}

#[test]
#[ignore = "slow"]
fn a_test_walks_through_its_log_past_the_capture_of_the_harness() {
    let test = Subject::new(TEST);
    let text = test.fails(&[BUG]);
    let walk = variable_after(&text, "Step by step:");
    let walked = |variables: &[(&str, &str)]| {
        let mut command = test.command(variables);
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        process.stdin.take().expect("it is a pipe").write_all(b"v\nq\n").expect("it reads them");
        let output = process.wait_with_output().expect("it ends");
        (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
    };
    let (passes, text) = walked(&[BUG, walk]);
    let (live, captured) = text.split_once("failures:").expect(&text);
    assert!(!passes, "{text}");
    assert_has(live, &["ears: violates only small numbers are heard", "is asked"]);
    assert_has(captured, &["The very same run as in"]);

    let (passes, text) = walked(&[walk]);
    assert!(passes && text.contains("nothing is violated"), "{text}");
    // Without input, even a run that passes must not look like a walk.
    assert_has(&test.fails(&[walk]), &["nextest gives a test no input", "    STORMGLASS_WALK="]);
}

#[test]
fn a_failing_test_notes_its_name_for_the_command() {
    let test = Subject::new(TEST);
    let text = test.fails(&[BUG]);
    let noted = test_of(Path::new(named_log(&text)), test.folder());
    assert_eq!(noted.as_deref(), Some("-p ears environment::subject -- --exact"));
}

#[test]
fn a_passing_test_prints_what_its_seeds_have_reached() {
    let text = Subject::new(TEST).passes(&[SHOWN]);
    let summary = text.lines().skip_while(|line| *line != "ears: passed");
    let summary: Vec<_> = summary.take_while(|line| !line.is_empty()).collect();
    assert!(summary.len() < 9, "{text}");
    assert_has(
        &summary.join("\n"),
        &["\n  20 seeds, ", "\n  sometimes, in ", "\n  reached 1 state, "],
    );
}

#[test]
#[ignore = "slow"]
fn a_committed_log_fails_each_test_until_its_bug_is_gone() {
    let test = Subject::new(TEST);
    let text = test.fails(&[BUG]);
    let commit = line_after(&text, "To replay it in every `cargo test`, commit the log:");
    let copied = Command::new("sh").args(["-c", commit]).status();
    assert!(copied.expect("there is a shell").success(), "{text}");

    let named =
        format!("The very same run as in {}/tests/stormglass/ears-", test.folder().display());
    assert_has(&test.fails(&[BUG]), &[&named, "node 0"]);
    // Only the seed is run.
    assert_has(&test.fails(&[BUG, ("STORMGLASS_SEED", "1")]), &["first in seed 1"]);
    assert_has(&test.passes(&[SHOWN]), &["replayed 1 committed log, none fails"]);
}

#[test]
#[ignore = "slow"]
fn a_committed_file_is_skipped_if_it_is_of_another_scenario_and_refused_if_it_is_no_log() {
    let test = Subject::new(TEST);
    let (eyes, committed) = (log_of_eyes(&test), test.folder().join("tests/stormglass"));
    std::fs::create_dir_all(&committed).expect("there is room");
    std::fs::write(committed.join("eyes.json"), eyes).expect("there is room");
    std::fs::write(committed.join("README.md"), "Old bugs.").expect("there is room");
    let text = test.passes(&[SHOWN]);
    assert!(!text.contains("committed"), "{text}");

    std::fs::write(committed.join("broken.json"), "{").expect("there is room");
    let error = format!("{}: line 1", committed.join("broken.json").display());
    assert_has(&test.fails(&[]), &[&error, "fix this one, or remove it"]);
}

#[test]
#[ignore = "slow"]
fn a_seed_and_a_range_replace_those_of_the_test() {
    let test = Subject::new(TEST);
    for (name, value, said) in [
        ("STORMGLASS_SEED", "1_000", "In 1 of 1 seeds, first in seed 1000"),
        ("STORMGLASS_SEEDS", "2_000..2_003", "of 3 seeds, first in seed 2000"),
    ] {
        assert_has(&test.fails(&[BUG, (name, value)]), &[said]);
    }
    for (name, value) in [("STORMGLASS_SEED", "seven"), ("STORMGLASS_SEEDS", "7")] {
        assert_has(&test.fails(&[(name, value)]), &[name]);
    }
}

#[test]
#[ignore = "slow"]
fn a_log_is_written_to_the_folder_and_replayed() {
    let test = Subject::new(TEST);
    let text = test.fails(&[BUG, ("STORMGLASS_OUT", "logs")]);
    let log = named_log(&text);
    let folder = test.folder().canonicalize().expect("it is there").join("logs");
    assert!(Path::new(log).starts_with(folder) && Path::new(log).is_file(), "{log}");

    assert_has(&test.fails(&[BUG, ("STORMGLASS_LOG", log)]), &["The very same run as in"]);
    assert_has(&test.passes(&[SHOWN, ("STORMGLASS_LOG", log)]), &["It no longer happens."]);
}

#[test]
#[ignore = "slow"]
fn a_path_may_be_typed_in_a_folder_above_that_of_the_package() {
    let test = Subject::new(TEST);
    let package = test.folder().join("crates/ears");
    std::fs::create_dir_all(&package).expect("there is room");
    let text = test.fails(&[BUG, ("STORMGLASS_OUT", "logs")]);
    let name = Path::new(named_log(&text)).file_name().expect("it has a name");
    let mut command = test.command(&[BUG, ("STORMGLASS_LOG", &format!("logs/{}", name.display()))]);
    let output = command.current_dir(package).output().expect("it can be started");
    assert!(!output.status.success());
    assert_has(&String::from_utf8_lossy(&output.stdout), &["The very same run as in"]);
}

#[test]
#[ignore = "slow"]
fn a_log_of_another_scenario_fails_and_names_both() {
    let test = Subject::new(TEST);
    std::fs::write(test.folder().join("eyes.json"), log_of_eyes(&test)).expect("there is room");
    let other = ("STORMGLASS_LOG", "eyes.json");
    let text = test.fails(&[other]);
    assert!(!text.contains("It no longer happens"), "{text}");
    let named = "nothing was replayed: this test checks \"ears\", and the log is of \"eyes\"";
    assert_has(&text, &[named, "eyes.json cargo test NAME -- --exact", "STORMGLASS_SKIP=ears"]);
    test.fails(&[other, ("STORMGLASS_SKIP", "eyes")]);
    assert_has(&test.passes(&[SHOWN, other, ("STORMGLASS_SKIP", "nose,ears")]), &["is skipped"]);
}

#[test]
fn a_log_that_is_missing_fails_and_says_what_git_may_have_done() {
    let text = Subject::new(TEST).fails(&[("STORMGLASS_LOG", "missing.json")]);
    assert_has(&text, &["missing.json: ", "git bisect"]);
}

#[test]
fn without_a_folder_a_log_is_written_beside_the_build() {
    let text = Subject::new(TEST).fails(&[BUG, ("STORMGLASS_OUT", "")]);
    let log = Path::new(named_log(&text));
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().expect("target/tmp");
    assert_eq!(log.parent(), Some(&*target.join("stormglass")), "{text}");
    std::fs::remove_file(log).expect("it was written");
    for form in ["html", "test"] {
        std::fs::remove_file(log.with_extension(form)).expect("it was written");
    }
}
