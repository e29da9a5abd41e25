//! Keeps the lines that state machines print in other runs out of the output of a failing test.
//!
//! A test cannot read or drop its own output. So a test that is known to print runs in a worker first. If it passes
//! there, its seeds are run here as well, where captured state works. The rehearsal finds most such tests. Those
//! whose first seeds print nothing are known from their last failure.

use std::fs;
use std::path::PathBuf;

use stormglass_replay::{RawLog, write_whole};
use stormglass_simulator::STEP_RETURNS;

use super::environment::{self, Chosen};
use crate::report::Found;
use crate::tested::Tested;
use crate::words::file_name;
use crate::worker::{Launch, Subject, trace_printing};

/// The file with the path of the log with which a test has failed in its last run.
fn last_failure(scenario: Tested<'_>, test: &str) -> PathBuf {
    environment::out().join(format!("{}.failed", file_name(scenario.name(), None, test)))
}

/// Notes the failure of a test for its next run.
pub(super) fn note_failure(scenario: Tested<'_>, test: &str, found: &Found) {
    let can_print = scenario.isolation().is_none() && found.property != STEP_RETURNS;
    if let Some(log) = found.log.as_ref().and_then(|log| log.to_str()).filter(|_| can_print) {
        // Without the file the next run prints more, and no test fails for that.
        let _ = write_whole(&last_failure(scenario, test), log.as_bytes());
    }
}

/// True if machines print in the run that the user has chosen, or in the one with which the test has failed last.
pub(super) fn prints(scenario: Tested<'_>, test: &str, launch: Option<&Launch>) -> bool {
    let of_log = |path: PathBuf| {
        let world = &*scenario.scenario().world(false);
        let log = world.read(&RawLog::open(&path).ok()?).ok()?;
        world
            .log_to_json(&log)
            .ok()
            .filter(|_| log.expected.property != STEP_RETURNS)
            .map(Subject::Log)
    };
    let subject = match environment::chosen() {
        Ok(Some(Chosen::Log(path))) => of_log(path),
        _ => {
            let file = last_failure(scenario, test);
            let log = fs::read_to_string(&file).ok().filter(|_| fs::remove_file(&file).is_ok());
            log.and_then(|log| of_log(log.into()))
        }
    };
    subject.is_some_and(|subject| !trace_printing(scenario, subject, launch).1.is_empty())
}
