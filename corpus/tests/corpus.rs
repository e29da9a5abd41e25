//! Every log of the corpus still reproduces its bug, and passes without it. A change of a machine may
//! make the run of a log drift; only the golden log of each scenario must replay exactly. Every bug that
//! can be planted has its log.

mod files;

use std::error::Error;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use serde_json::Value;
use stormglass_campaign::{Planted, Registry};
use stormglass_replay::{Form, Picture, RawLog};

use files::logs;

/// Advice for intended changes of a machine, a scenario or the story.
const REWRITE: &str = "If the change is intended, rewrite the logs as CONTRIBUTING.md says";

/// The result of checking one log.
type Checked = Result<(), Box<dyn Error>>;

/// The first log of each scenario by name.
fn golden() -> Vec<PathBuf> {
    let mut logs = logs();
    logs.dedup_by(|log, first| log.parent() == first.parent());
    logs
}

/// Checks these logs on all cores, and lists those that fail the check.
fn check_logs(logs: &[PathBuf], ask: impl Fn(&Registry, &RawLog) -> Checked + Sync) {
    let registry = stormglass_scenarios::registry();
    assert!(!logs.is_empty(), "the corpus is empty");
    let problem = |path: &PathBuf| {
        let answer = RawLog::open(path).map_err(Box::from);
        let problem = answer.and_then(|log| ask(&registry, &log)).err()?;
        Some(format!("{}: {problem}", path.display()))
    };
    let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let some = |first| logs.iter().skip(first).step_by(cores).filter_map(problem);
    let wrong: Vec<_> = std::thread::scope(|scope| {
        let some = &some;
        let all: Vec<_> =
            (0..cores).map(|first| scope.spawn(move || Vec::from_iter(some(first)))).collect();
        all.into_iter().flat_map(|thread| thread.join().expect("no thread panics")).collect()
    });
    assert!(wrong.is_empty(), "\n{}\n{REWRITE}", wrong.join("\n"));
}

#[test]
fn golden_logs_replay_exactly_and_tell_the_same_story() {
    check_logs(&golden(), |registry, log| {
        let scenario = registry.of(log, false)?;
        let replay = scenario.replay(log)?;
        let story = scenario.story(log)?;
        match replay.verdict {
            "exact" if replay.story == story && replay.drift.unmatched.is_empty() => Ok(()),
            "exact" => Err("the story is told in other words".into()),
            other => {
                Err(format!("{other}, first difference: {:?}", replay.first_difference).into())
            }
        }
    });
}

#[test]
#[ignore = "slow"]
fn every_log_reproduces_its_bug_with_a_whole_summary_and_a_story_of_40_lines() {
    let lengths = Mutex::new(Vec::new());
    check_logs(&logs(), |registry, log| {
        let scenario = registry.of(log, false)?;
        let replay = scenario.replay(log)?;
        if !["exact", "drifted"].contains(&replay.verdict) {
            return Err(replay.verdict.into());
        }
        let summary = scenario.summary(log)?;
        let summary = summary.ok_or("it has no summary")?.lines(Form::default());
        let is_cut = summary.iter().any(|line| line.ends_with(" …"));
        lengths.lock().expect("no thread panics").push((summary.len(), is_cut));
        match (summary.len(), replay.story.len()) {
            (..=80, ..=40) => Ok(()),
            lines => Err(format!("lines of the summary and the story: {lines:?}").into()),
        }
    });
    let mut lengths = lengths.into_inner().expect("no thread panics");
    lengths.sort_unstable();
    assert!(lengths[lengths.len() / 2].0 <= 25, "{lengths:?}");
    assert!(
        lengths.iter().filter(|(_, is_cut)| *is_cut).count() <= lengths.len() / 10,
        "{lengths:?}"
    );
}

fn passes_without_its_bug(registry: &Registry, log: &RawLog) -> Checked {
    match registry.of(log, true)?.replay(log)?.verdict {
        "absent" => Ok(()),
        other => Err(format!("{other} though nothing is planted").into()),
    }
}

#[test]
#[ignore = "slow"]
fn without_its_bug_no_log_fails() {
    check_logs(&logs(), |registry, log| {
        let mut as_written = log.clone();
        as_written.ignore_context();
        passes_without_its_bug(registry, &as_written)
    });
}

#[test]
#[ignore = "slow"]
fn without_its_bug_no_adapted_log_fails() {
    check_logs(&logs(), passes_without_its_bug);
}

#[test]
fn nothing_in_a_golden_log_can_be_left_out() {
    check_logs(&golden(), |registry, log| {
        let scenario = registry.of(log, false)?;
        match scenario.superfluous(log)? {
            None => Ok(()),
            Some(position) => Err(format!("it fails without deviation {position}, too").into()),
        }
    });
}

/// The logs of all bugs, each with its scenario and its bug.
fn planted() -> Vec<(&'static str, Planted, Value)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let registry = stormglass_scenarios::registry();
    let bugs = registry.entries().iter().flat_map(|entry| {
        entry.bugs.iter().map(|bug| {
            let path = root.join(entry.name).join(bug.name).with_extension("json");
            let text = std::fs::read_to_string(&path)
                .unwrap_or_else(|error| panic!("{}: {error}", path.display()));
            let log = serde_json::from_str(&text).expect("a log is JSON");
            (entry.name, *bug, log)
        })
    });
    bugs.collect()
}

#[test]
fn every_bug_that_can_be_planted_has_its_log_with_the_property_that_must_find_it() {
    for (scenario, bug, log) in planted() {
        assert_eq!(log["scenario"], scenario);
        assert_eq!(log["planted"], bug.name);
        assert_eq!(log["expected"]["property"], bug.caught_by, "{}", bug.name);
    }
    assert_eq!(planted().len(), logs().len(), "a log is of no bug that can be planted");
}

#[test]
fn the_median_log_has_at_most_six_deviations() {
    let mut lengths: Vec<_> = planted().iter().map(|(.., log)| deviations(log)).collect();
    lengths.sort_unstable();
    assert!(lengths[lengths.len() / 2] <= 6, "{lengths:?}");
}

fn deviations(log: &Value) -> usize {
    log["deviations"].as_array().expect("there is a list").len()
}

/// The measurements in the table stay. Descriptions, deviations and events follow the bugs and logs.
#[test]
fn the_table_of_bugs_has_a_row_for_each_bug_and_agrees_with_its_log() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("bugs.md");
    let old = std::fs::read_to_string(&path).expect("there is a table");
    let (head, rows) = old.split_at(old.find("\n| faction").expect("it has rows") + 1);
    let mut table = head.to_owned();
    for (scenario, bug, log) in planted() {
        let begin = format!("| {scenario} | {} |", bug.name);
        let row = rows.lines().find(|row| row.starts_with(&begin));
        let row = row.unwrap_or_else(|| panic!("no row begins with {begin}: measure the bug"));
        let mut cells: Vec<_> = row.split(" | ").collect();
        let (deviations, event) =
            (deviations(&log).to_string(), log["expected"]["event"].to_string());
        assert_eq!(cells.len(), 17, "{begin} is not measured completely");
        (cells[2], cells[3], cells[7], cells[8]) = (bug.about, bug.caught_by, &deviations, &event);
        table += &cells.join(" | ");
        table += "\n";
    }
    stormglass_generated::check(path, &table);
}

fn picture(path: &Path) -> Picture {
    let log = RawLog::open(path).expect("it is in the corpus");
    let scenario = stormglass_scenarios::registry().of(&log, false).expect("it is known");
    scenario.picture(&log).expect("it makes sense")
}

#[test]
#[ignore = "slow"]
fn a_log_is_drawn_in_the_same_way_each_time() {
    let log = &logs()[0];
    let (one, other) = (picture(log), picture(log));
    assert_eq!(one.html(), other.html());
    assert_eq!(one.svg(), other.svg());
}

/// The log whose diagram the manual shows.
const SHOWN: &str = "replica-failover/believes-demoted-leader.json";

#[test]
fn the_picture_in_the_documents_is_that_of_a_log() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    stormglass_generated::check(root.join("../docs/story.svg"), &picture(&root.join(SHOWN)).svg());
}
