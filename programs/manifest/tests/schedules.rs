//! The sweep of schedules finds races of jobs in few runs, and seeds give their threads priorities.

use std::process::Command;

use stormglass_campaign::internal::Extras;
use stormglass_campaign::{Options, Report, Runnable as _};
use stormglass_replay::RawLog;

use crate::Project;

const ALL: &str =
    "'thread order', 'give way at call', 'give way in code', 'hold at call', 'hold in code'";

fn project(arguments: &str, faults: &str) -> Project {
    let manifest = format!(
        "name = 'races'
        nodes.test = {{ run = './races {arguments}', must_end = true }}
        faults = {{ only = [{faults}], lasts = '1s', recovery = '100ms' }}"
    );
    let project = Project::new(&manifest).with("races.c", include_str!("schedules.c"));
    let flags = ["-O1", "-g", "-pthread", "races.c", "-o", "races"];
    assert!(Command::new("cc").args(flags).current_dir(&project.0).status().unwrap().success());
    project
}

/// The report of a campaign, and the log of its failure if it has one. That must replay.
fn campaign(project: &Project, seeds: u64, swept_runs: u64) -> (Report, Option<String>) {
    let scenario = project.open().unwrap().scenario().unwrap();
    let options = Options { fail_fast: true, shrink_attempts: 20, ..project.options(0..seeds) };
    let report = scenario.campaign_with(&options, Extras { swept_runs, ..Extras::default() });
    let log = report.failures.first().map(|failure| {
        let path = failure.log.as_ref().unwrap_or_else(|| panic!("{report}"));
        assert_eq!(scenario.replay(&RawLog::open(path).unwrap()).unwrap().verdict, "exact");
        std::fs::read_to_string(path).unwrap()
    });
    (report, log)
}

/// Asserts that the sweep finds a race within so many runs, and that its log has so many deviations and this text.
#[track_caller]
fn assert_found(race: &str, runs: u64, deviations: usize, text: &str) {
    let (report, log) = campaign(&project(race, ALL), 1, 2 * runs);
    assert!(log.is_some_and(|log| log.contains(text)), "{report}");
    assert!(report.swept_failures(&report.failures[0]) > 0, "{report}");
    assert_eq!(report.failures[0].deviations, Some(deviations), "{report}");
}

#[test]
fn one_switch_between_two_locks_loses_an_update() {
    assert_found("lock", 12, 1, "gives way at instruction");
}

#[test]
fn a_place_is_shared_although_one_thread_has_passed_it_often() {
    assert_found("loop", 6, 1, " in count");
}

#[test]
fn all_equal_threads_wait_at_one_place() {
    assert_found("crowd", 12, 6, " in publish");
}

#[test]
fn two_reads_are_shared_if_a_library_has_written_between_them() {
    assert_found("text", 5, 1, " in label");
}

#[test]
fn processes_race_in_a_shared_mapping() {
    assert_found("mapping", 12, 1, "is held for");
}

#[test]
#[ignore = "slow"]
fn a_further_survey_reaches_the_branch_of_another_order() {
    let (report, log) = campaign(&project("branch", "'thread order', 'give way in code'"), 1, 200);
    assert!(log.is_some_and(|log| log.contains(" in serve")), "{report}");
}

#[test]
#[ignore = "slow"]
fn correct_programs_pass_and_the_report_counts_their_places() {
    for race in ["lock", "loop", "crowd", "branch", "text", "mapping"] {
        let (report, log) = campaign(&project(&format!("{race} correct"), ALL), 1, 80);
        assert_eq!(log, None, "{report}");
        assert!(report.to_string().contains("threads were switched at "), "{report}");
    }
}

#[test]
fn a_seed_lets_a_later_thread_overtake_by_its_priority() {
    let (report, log) = campaign(&project("order", "'thread order'"), 200, 0);
    assert!(log.is_some_and(|log| log.contains("a new thread has the priority")), "{report}");
}
