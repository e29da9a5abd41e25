//! Campaigns over a small machine: their failures, logs and reports, on any number of threads.

use std::sync::atomic::AtomicBool;
use std::time::Duration;

use stormglass_campaign::{Options, Registry, campaign};
use stormglass_machine::{Input, NodeId};
use stormglass_replay::{Verdict, replay};
use stormglass_simulator::{BOUNDED_EVENTS, Deviation, Faults, Settings, Violation};

use crate::support::rumours::{once, repeats, rumours, spreading};
use crate::support::{assert_has, exact_log, nodes, only, only_failure, options, run, run_with};

#[test]
fn a_healthy_machine_passes() {
    let (report, _out) = run(&rumours(repeats), 0..200);
    assert!(report.passed, "{report}");
    assert_eq!((report.seeds_run, report.failures.len()), (200, 0));
    assert!(report.coverage.pairs.contains_key("Running × u64"));
}

#[test]
fn a_failure_becomes_a_small_log_that_replays_exactly() {
    let scenario = rumours(once);
    let (report, _out) = run(&scenario, 0..200);
    let found = only_failure(&report);
    assert_eq!(found.property, "all know the same");
    let size = found.shrunk.expect("it was shrunk");
    assert!(size.minimal && size.after.deviations <= 2, "{size:?}");
    let log = exact_log(&scenario, found);
    assert_eq!(replay(&rumours(repeats), &log).verdict, Verdict::Absent);
    let requests =
        log.deviations.iter().filter(|deviation| matches!(deviation, Deviation::Request { .. }));
    assert_eq!(requests.count(), 1, "one rumour is enough: {:?}", log.deviations);
}

#[test]
fn what_is_found_does_not_depend_on_the_number_of_threads() {
    let facts = |jobs| {
        let (report, _out) = run_with(&rumours(once), options(0..200, jobs));
        let found = &report.failures[0];
        (report.chains, report.events, found.seed, found.count, found.deviations, found.events)
    };
    assert_eq!(facts(1), facts(2));
    assert_eq!(facts(1), facts(7));
}

#[test]
#[ignore = "slow"]
fn a_search_whose_seeds_do_not_end_is_ended_early() {
    let answers_twice = nodes("chatty", 2, |_, input, env| match input {
        Input::Start => env.send(NodeId(1), 0),
        Input::Message { from, message } => (0..2).for_each(|_| env.send(from, message)),
        _ => {}
    });
    let (report, _out) =
        run(&answers_twice.settings(Settings { max_events: 2_000, ..only(Faults::NONE) }), 0..200);
    assert!(report.ended_early && !report.interrupted && !report.passed, "{report}");
    assert!((4..20).contains(&report.seeds_run), "{report}");
    assert_eq!((&*report.failures[0].property, report.failures[0].seed), (BOUNDED_EVENTS, 0));
    let (whole, _out) = run(&rumours(once), 0..200);
    assert!(!whole.ended_early, "{whole}");
}

#[test]
fn runs_that_are_unrecoverable_by_design_are_counted() {
    let stuck = spreading(once, Faults::ALL)
        .recoverable(|world| (0..3).all(|node| world.crashes(NodeId(node)) == 0));
    let (report, _out) = run(&stuck, 0..200);
    assert!(report.stuck_by_design > 10, "{report}");
    let line = format!("liveness not checked: {} seeds", report.stuck_by_design);
    assert!(report.to_string().contains(&line), "{report}");
}

#[test]
#[ignore = "slow"]
fn a_run_in_which_only_a_core_heals_is_shrunk_and_replays_exactly() {
    // A node that is partly broken is simplified to one that is down.
    for faults in
        [Faults { core: true, ..Faults::NONE }, Faults { gray_failure: true, ..Faults::NONE }]
    {
        a_missing_node_is_shrunk(faults);
    }
}

fn a_missing_node_is_shrunk(faults: Faults) {
    // Each passes its number on to the next only: the ring needs all.
    let ring = spreading(repeats, faults).core(2);
    let (report, _out) = run(&ring, 0..2_000);
    let found = report.failures.first().unwrap_or_else(|| panic!("{report}"));
    let log = exact_log(&ring, found);
    let broken = |deviation: &Deviation<u64>| matches!(deviation, Deviation::Broken(_));
    assert!(log.deviations.iter().any(broken), "{:?}", log.deviations);
    assert!(log.story.iter().any(|line| line.contains("for ever")), "{:?}", log.story);
}

#[test]
fn a_registry_knows_a_scenario_by_both_of_its_names() {
    let registry = Registry::new().with("gossip", "it is about rumours", || rumours(repeats));
    for name in ["gossip", "rumours"] {
        let entry = registry.find(name).expect("it is there");
        assert_eq!(entry.name, "gossip");
        assert_eq!(entry.build(None).expect("it has no bug").scenario_name(), "rumours");
    }
    let two = registry.with("hearsay", "the same", || rumours(repeats));
    let refused = two.find("rumours").map(|entry| entry.name).expect_err("there are two");
    let error = "there is no single scenario \"rumours\"; did you mean gossip or hearsay?";
    assert_eq!(refused.to_string(), error);
}

#[test]
fn the_name_of_a_log_is_as_long_as_file_systems_allow() {
    let scenario = nodes("wordy", 1, once).finally("nobody knows anything", |_| {
        Err(Violation::new("as ever").because("a long story ".repeat(40)))
    });
    let (report, _out) = run_with(&scenario, options(0..200, 1));
    let log = report.failures[0].log.as_ref().expect("it was written");
    let name = log.file_name().and_then(|name| name.to_str()).expect("it has a name");
    assert!(name.starts_with("wordy-nobody-knows-anything-a-long") && name.ends_with("-0.json"));
}

/// A violation of one cause, known or not.
fn caused_by_d1(known: bool) -> Violation {
    let violation = Violation::new("as ever");
    if known { violation.known("D1") } else { violation.because("D1") }
}

#[test]
fn a_defect_that_is_known_in_some_seeds_only_is_a_failure() {
    let scenario = || nodes("half known", 3, once);
    // In one of the two it is known in the lowest seed.
    let halves = [
        scenario().finally("never", |world| Err(caused_by_d1(world.crashes(NodeId(0)) == 0))),
        scenario().finally("never", |world| Err(caused_by_d1(world.crashes(NodeId(0)) != 0))),
    ];
    for scenario in halves {
        let (report, _out) = run(&scenario, 0..200);
        assert!(report.known.is_empty() && report.failures.len() == 1, "{report}");
    }
}

#[test]
fn a_known_defect_is_counted_and_fails_a_strict_campaign_only() {
    let scenario = nodes("known", 3, once).finally("nobody knows anything", |_| {
        Err(Violation::new("as ever").known("D1: it is meant to"))
    });
    let (report, _out) = run_with(&scenario, options(0..200, 1));
    assert!(report.passed);
    assert_eq!(report.known[0].signature, "nobody knows anything [D1: it is meant to]");
    let (strict, _out) = run_with(&scenario, Options { strict: true, ..options(0..200, 1) });
    assert!(!strict.passed && strict.known.is_empty());
}

#[test]
fn a_campaign_that_is_stopped_reports_the_seeds_it_has_run() {
    static STOP: AtomicBool = AtomicBool::new(true);
    let (report, _out) = run_with(&rumours(repeats), Options { stop: &STOP, ..options(0..200, 2) });
    assert!(report.interrupted);
    assert_eq!(report.seeds_run, 0);
}

#[test]
fn a_log_that_cannot_be_written_is_reported() {
    let file = tempfile::NamedTempFile::new().expect("there is room for a file");
    let options = Options { out: file.path().to_owned(), ..Options::new(0..200) };
    let report = campaign(&rumours(once), &options);
    assert!(report.failures[0].log.is_none());
    let trouble = report.failures[0].trouble.as_deref().expect("it is said");
    assert!(trouble.contains("could not be written"), "{trouble}");
}

#[test]
fn a_failure_without_time_to_shrink_keeps_its_whole_log_and_says_so() {
    let [(whole, text), (shrunk, _)] = [Some(Duration::ZERO), None].map(|shrink_time| {
        let (report, _out) =
            run_with(&rumours(once), Options { shrink_time, ..options(0..200, 1) });
        assert!(report.failures[0].log.is_some());
        (report.failures[0].shrunk.expect("it has a size"), report.to_string())
    });
    assert_has(&text, &["the time limit of 0s", "further: stormglass shrink "]);
    assert!(!whole.minimal && whole.after.deviations == whole.before.deviations, "{whole:?}");
    assert!(shrunk.minimal && shrunk.after.deviations < whole.after.deviations, "{shrunk:?}");
}

#[test]
#[ignore = "slow"]
fn only_the_lowest_seeds_of_countless_causes_are_shrunk() {
    let scenario = rumours(once).finally("nobody knows anything", |world| {
        Err(Violation::new("somebody does").because(world.chain().to_string()))
    });
    let (report, out) = run_with(&scenario, Options { shrink_attempts: 0, ..options(0..200, 2) });
    assert!(report.failures.len() > 60, "{}", report.failures.len());
    let (shrunk, others): (Vec<_>, Vec<_>) =
        report.failures.iter().partition(|found| found.trouble.is_none());
    assert_eq!(shrunk.len(), 50);
    // A thread that is ahead of another one has written some that are not shrunk.
    let logs = report.failures.iter().filter(|found| found.log.is_some()).count();
    assert_eq!(logs, std::fs::read_dir(out.path()).expect("it is there").count());
    let last = shrunk.iter().map(|found| found.seed).max().expect("there are some");
    for found in others {
        assert!(found.seed > last, "{found:?}");
        let trouble = found.trouble.as_deref().expect("it is said why");
        assert!(trouble.contains(&format!("--seeds {}..{} ", found.seed, found.seed + 1)));
    }
}
