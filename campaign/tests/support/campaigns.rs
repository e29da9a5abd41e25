//! Runs campaigns and checks in this process, and reads their results.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use serde::Serialize;
use serde_json::Value;
use stormglass_campaign::{Changes, Found, Options, Report, campaign, compare};
use stormglass_replay::{Log, LogOf, RawLog, Verdict, replay, write};
use stormglass_simulator::Scenario;
use tempfile::TempDir;

pub fn folder() -> TempDir {
    tempfile::tempdir().expect("there is room for a folder")
}

pub fn options(seeds: Range<u64>, jobs: usize) -> Options {
    Options { jobs: jobs.try_into().expect("it is not zero"), ..Options::new(seeds) }
}

/// Runs a campaign on two threads. Its logs are in the folder.
pub fn run(scenario: &impl Scenario, seeds: Range<u64>) -> (Report, TempDir) {
    run_with(scenario, options(seeds, 2))
}

/// Runs a campaign whose logs are in a new folder.
pub fn run_with(scenario: &impl Scenario, options: Options) -> (Report, TempDir) {
    let out = folder();
    (campaign(scenario, &Options { out: out.path().to_owned(), ..options }), out)
}

#[track_caller]
pub fn only_failure(report: &Report) -> &Found {
    let [found] = &report.failures[..] else { panic!("{report}") };
    found
}

/// The log of a failure, which must replay exactly.
#[track_caller]
pub fn exact_log<S: Scenario>(scenario: &S, found: &Found) -> LogOf<S> {
    let log = RawLog::open(found.log.as_ref().expect("it was written")).expect("it can be read");
    let log = log.read(scenario).expect("it is of this scenario");
    assert_eq!(replay(scenario, &log).verdict, Verdict::Exact);
    log
}

/// Writes a log to a file of this name, and opens that.
pub fn written(log: &Log<impl Serialize>, name: &str) -> RawLog {
    let folder = folder();
    let path = folder.path().join(name);
    write(&path, log).expect("it can be written");
    RawLog::open(&path).expect("it can be read")
}

/// Compares a report with an earlier one, whose JSON is edited first.
pub fn compared(then: &Report, now: &Report, edit: impl FnOnce(&mut Value)) -> Changes {
    let mut value = serde_json::to_value(then).expect("a report is JSON");
    edit(&mut value);
    compare(&serde_json::from_value(value).expect("it was a report"), now)
}

/// The message of a check that must fail.
pub fn message_of(check: impl FnOnce()) -> String {
    let panic = catch_unwind(AssertUnwindSafe(check)).expect_err("the check fails");
    // A worker ends its test by a panic without a message.
    *panic.downcast().unwrap_or_else(|end| resume_unwind(end))
}

#[track_caller]
pub fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part} is not in:\n{text}");
    }
}
