//! Functions that must end.

use std::time::Duration;

use stormglass_campaign::{Options, campaign};
use stormglass_process::{Executable, Programs};
use stormglass_simulator::{Faults, Settings};

use crate::ends::{counted, failure};
use crate::{assert_contains, each_seed, search, sleep, with};

fn test(main: fn() -> u8) -> Programs {
    let main = move || std::process::ExitCode::from(main());
    Programs::executables("test", 1, move |_| Executable::from_fn(main)).must_end("node")
}

/// Works for a minute, which outlasts the run.
fn work() {
    (0..600).for_each(|_| sleep(100));
}

#[test]
fn the_end_of_a_function_judges_it() {
    let late = |main| failure(&test(main).settings(with(Faults::NONE)), 1);
    let status = late(|| {
        work();
        println!("3 tests have failed");
        3
    });
    assert_contains(&status, &["[node: status 3]", "3 tests have failed"]);
    let panic = late(|| {
        work();
        panic!("the last test fails")
    });
    assert_contains(&panic, &["must_end.rs", "the last test fails"]);
    assert!(!status.contains("restart") && !panic.contains("allow_panic"), "{status} {panic}");
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the node has the virtual clock")]
fn its_clock_advances_and_a_poll_of_it_lets_other_threads_run() {
    let programs = test(|| {
        let began = std::time::Instant::now();
        assert!(began.elapsed() > Duration::ZERO);
        let other = std::thread::spawn(|| ());
        while !other.is_finished() {
            assert!(began.elapsed() < Duration::from_millis(50));
        }
        4
    });
    assert_contains(&failure(&programs.settings(with(Faults::NONE)), 1), &["[node: status 4]"]);
}

#[test]
fn no_fault_kills_it_or_keeps_it_down() {
    let programs = test(|| {
        work();
        0
    });
    let server = |_| {
        Executable::from_fn(|| {
            loop {
                sleep(1_000);
            }
        })
    };
    let programs = programs.beside("server", 2, server).core(2).end_early();
    let runs = each_seed(&programs, 120, |world, seed| {
        let outcome = world.search(seed);
        let crashes = Vec::from_iter(world.ids().map(|node| world.crashes(node)));
        (outcome.failure, world.machine(world.ids().next().unwrap()).exit_status(), crashes)
    });
    let mut crashes_of_servers = 0;
    for (failure, status, crashes) in runs {
        assert_eq!((failure, status, crashes[0]), (None, Some(0), 0));
        crashes_of_servers += crashes[1];
    }
    assert!(crashes_of_servers > 0);
}

#[test]
fn an_async_function_ends_when_it_returns() {
    let sleeper = |seconds| {
        let main = move |_| async move { tokio::time::sleep(Duration::from_secs(seconds)).await };
        Programs::new("test", 1, main).settings(with(Faults::NONE))
    };
    // The properties outlast a change of the type.
    assert!(search(&sleeper(500).must_end("node").checked::<()>(), 1).is_empty());
    assert_eq!(search(&sleeper(5_000).must_end("node").checked::<()>(), 1).len(), 1);
    let advice = r#"`.must_end_within("node", Duration::from_secs(3600))`"#;
    assert_contains(&failure(&sleeper(2_000).must_end("node"), 1), &["has not ended", advice]);
    assert!(
        search(&sleeper(2_000).must_end_within("node", Duration::from_secs(3600)), 1).is_empty()
    );
    assert_contains(&counted(&sleeper(500), 1), &["cut_off: a run has ended before node did"]);
    assert!(!counted(&sleeper(5), 1).contains("cut_off"));
}

#[test]
fn a_loop_that_polls_for_ever_is_a_hang_also_if_its_events_run_out() {
    let programs = test(|| {
        loop {
            sleep(10);
        }
    });
    let programs = programs.settings(Settings { max_events: 5_000, ..with(Faults::NONE) });
    let out = tempfile::tempdir().unwrap();
    let report = campaign(&programs, &Options { out: out.path().into(), ..Options::new(0..1) });
    let parts = ["programs end in time [node]", "raise `max_events`"];
    assert_contains(&report.to_string(), &parts);
}
