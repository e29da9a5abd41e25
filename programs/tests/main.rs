//! Tests of async programs in the simulated world.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

mod bugs;
mod builder;
mod cache;
mod calls;
mod check;
mod checkers;
mod crashes;
mod debugging;
mod disk_stops;
mod ends;
mod executables;
mod files;
mod fragments;
mod journal;
mod kept_starts;
mod last;
mod learning;
mod limits;
mod lockstep;
mod loopback;
mod multicast;
mod must_end;
mod needs;
mod panics;
mod parts;
mod places;
mod ports;
mod processes;
mod programs;
mod races;
#[cfg(feature = "providers")]
mod s3;
mod snapshots;
mod summaries;
mod support;
mod sweeps;
mod tasks;
mod temporary;
mod threads;
mod ticks;
mod transactions;
mod volumes;
mod workloads;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_simulator::{Failure, Faults, Scenario, Settings, World};

use self::support::{forked, sleep};

/// The default settings with these faults.
fn with(faults: Faults) -> Settings {
    Settings { faults, ..Settings::default() }
}

/// The results of a function for the first seeds, each from a forked process. Runs leave threads behind,
/// and thousands of them in this process would make each later fork slow.
fn each_seed<S: Scenario, T: Serialize + DeserializeOwned>(
    scenario: &S,
    seeds: u64,
    run: fn(&mut World<'_, S>, u64) -> T,
) -> impl Iterator<Item = T> {
    let mut world = World::new(scenario);
    (0..seeds).map(move |seed| forked(seed, || run(&mut world, seed)))
}

/// The failures of the first seeds.
fn search(scenario: &impl Scenario, seeds: u64) -> Vec<Failure> {
    each_seed(scenario, seeds, |world, seed| world.search(seed).failure).flatten().collect()
}

/// True if one of the first seeds fails. The search ends with that seed.
fn any_fails(scenario: &impl Scenario, seeds: u64) -> bool {
    each_seed(scenario, seeds, |world, seed| world.search(seed).failure).any(|it| it.is_some())
}

/// Runs this test in a new process with these variables. Returns true if it passes, and its errors.
fn rerun(variables: &[(&str, &str)]) -> (bool, String) {
    let mut command =
        std::process::Command::new(std::env::current_exe().expect("tests are a file"));
    command
        .args([&test_name(), "--exact", "--include-ignored", "--nocapture"])
        .envs(variables.iter().copied());
    let output = command.output().expect("it can be started");
    (output.status.success(), String::from_utf8_lossy(&output.stderr).into_owned())
}

/// Name of the test that is running.
fn test_name() -> String {
    std::thread::current().name().expect("a test has a name").to_owned()
}

#[track_caller]
fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part} is not in:\n{text}");
    }
}
