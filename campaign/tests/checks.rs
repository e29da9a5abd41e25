//! A check in the process of its test: its seeds and its panic.

use std::panic::catch_unwind;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::ThreadId;

use stormglass_campaign::check;
use stormglass_simulator::Violation;

use crate::support::rumours::{once, repeats, rumours};
use crate::support::{adds, assert_has, has_run_with_own_seeds, message_of, nodes, run};

/// The place that a panic of this thread names.
fn place_of_panic(panics: impl FnOnce() + std::panic::UnwindSafe) -> String {
    static PLACES: Mutex<Vec<(ThreadId, String)>> = Mutex::new(Vec::new());
    let usual = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        let place = info.location().map(|place| format!("{}:{}", place.file(), place.line()));
        let entry = (std::thread::current().id(), place.unwrap_or_default());
        PLACES.lock().expect("nobody panics with it").push(entry);
        usual(info);
    }));
    catch_unwind(panics).expect_err("it panics");
    let places = PLACES.lock().expect("nobody panics with it");
    let own = places.iter().rfind(|(thread, _)| *thread == std::thread::current().id());
    own.expect("the hook was called").1.clone()
}

#[test]
#[ignore = "slow"]
fn check_points_at_the_test_that_called_it() {
    let line = line!() + 1;
    let place = place_of_panic(|| check(&rumours(once), 0..50));
    assert!(place.ends_with(&format!("tests/checks.rs:{line}")), "{place}");
}

#[test]
fn a_campaign_without_seeds_is_no_pass() {
    if has_run_with_own_seeds() {
        return;
    }
    assert_has(&message_of(|| check(&rumours(repeats), 7..7)), &["would run none"]);
}

#[test]
fn check_panics_with_the_summary_and_the_line_that_replays_it() {
    check(&rumours(repeats), 0..50);
    let text = message_of(|| check(&rumours(once), 0..50));
    assert_has(
        &text,
        &[
            "VIOLATED: all know the same",
            "is asked",
            "STORMGLASS_LOG=",
            "cargo test checks::check_",
        ],
    );
}

#[test]
fn the_texts_of_a_scenario_are_no_commands_in_reports_and_in_the_messages_of_tests() {
    const TEXT: &str = "a\n::error::b \u{1b}[31m ##[error]c";
    let scenario = rumours(repeats).finally(TEXT, |_| Err(Violation::new(TEXT).because(TEXT)));
    let message = &message_of(|| check(&scenario, 0..2));
    for text in [&run(&scenario, 0..200).0.to_string(), message] {
        assert!(text.contains(r"a\n::error::b \u{1b}[31m ##\[error]c"), "{text}");
        assert!(text.lines().all(|line| !line.trim_start().starts_with("::")), "{text}");
        assert!(!text.contains('\u{1b}') && !text.contains("##["), "{text}");
    }
}

#[test]
fn a_check_that_needs_more_seeds_runs_only_the_new_ones() {
    if has_run_with_own_seeds() {
        return;
    }
    static RUNS: AtomicU64 = AtomicU64::new(0);
    let scenario = nodes("idle", 1, adds).sometimes("a miracle", |_, _| false).finally(
        "runs are counted",
        |_| {
            RUNS.fetch_add(1, Ordering::Relaxed);
            Ok(())
        },
    );
    assert_has(&message_of(|| check(&scenario, 0..20)), &["never seen in 1000 seeds: a miracle"]);
    // Without workers, this process also runs a few seeds a second time.
    assert!((1_000..1_100).contains(&RUNS.load(Ordering::Relaxed)), "{RUNS:?}");
}
