//! Panics and exits of programs. Each run has a process of its own.
#![allow(clippy::disallowed_methods, reason = "the programs run in virtual time")]

use std::collections::BTreeSet;
use std::io::{self, Write as _};
use std::panic::{set_hook, take_hook};
use std::path::Path;
use std::process::{abort, exit};
use std::thread;
use std::time::Duration;

use stormglass_campaign::{Options, Runnable as _, campaign};
use stormglass_machine::NodeId;
use stormglass_process::Programs;
use stormglass_process::faults::THREAD_ORDER;
use stormglass_simulator::{Faults, NO_INTERNAL_PANIC, Settings};
use tokio::time::sleep;

use crate::{test_name, with};

const MOMENT: Duration = Duration::from_millis(100);
const FULL_DISK: Faults = Faults { sites: true, full_disk: true, ..Faults::NONE };
const FAILING_SYNC: Faults = Faults { sites: true, failing_flush: true, ..Faults::NONE };

fn node<F: Future<Output = ()> + 'static>(
    faults: Faults,
    main: impl Fn() -> F + Send + Sync + 'static,
) -> Programs {
    let [storm, calm] = [Duration::from_secs(2); 2];
    Programs::new("panics", 1, move |_| main()).settings(Settings { storm, calm, ..with(faults) })
}

/// The different failures of some seeds, each with its signature and its detail.
fn failures(programs: &Programs, seeds: u64) -> BTreeSet<String> {
    let runs = (0..seeds).map(|seed| programs.run(seed, false));
    runs.filter_map(|run| Some(format!("{}: {}", run.signature?, run.detail?))).collect()
}

#[track_caller]
fn assert_fails(programs: &Programs, seeds: u64, message: &str) {
    let failures = failures(programs, seeds);
    let is_it = |failure: &String| {
        failure.starts_with("nothing panics [tests/panics.rs:") && failure.contains(message)
    };
    assert!(!failures.is_empty() && failures.iter().all(is_it), "{failures:?}");
}

/// Runs a campaign that must pass. Returns the number of tolerated panics and exits with this reason.
#[track_caller]
fn tolerated(programs: &Programs, seeds: u64, reason: &str) -> u64 {
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test_name());
    let report = campaign(programs, &Options { out, ..Options::new(0..seeds) });
    assert!(report.failures.is_empty(), "{report}");
    let counters = report.facts.iter().filter(|(name, _)| name.contains(reason));
    counters.map(|(_, tally)| tally.total).sum()
}

fn bug() {
    panic!("an invariant")
}

#[test]
fn a_panic_of_any_task_or_thread_fails_the_run() {
    let starts: [fn(); 4] = [
        || drop(tokio::spawn(async { bug() })),
        || drop(tokio::task::spawn_local(async { bug() })),
        || drop(tokio::task::spawn_blocking(bug)),
        || drop(thread::spawn(bug)),
    ];
    for start in starts {
        assert_fails(&node(Faults::NONE, move || async move { start() }), 1, "an invariant");
    }
}

#[test]
fn the_first_panic_is_the_failure() {
    let programs = node(Faults::NONE, || async {
        assert!(tokio::spawn(async { bug() }).await.is_ok(), "the consequence");
    });
    let detail = programs.run(0, false).detail;
    assert_eq!(detail.as_deref(), Some("an invariant"));
}

#[test]
fn a_hook_of_the_program_hides_no_panic() {
    let hooks: [fn(); 5] = [
        || set_hook(Box::new(|_| eprintln!("fatal error"))),
        || set_hook(Box::new(|_| exit(1))),
        || set_hook(Box::new(|_| abort())),
        || {
            drop(take_hook());
            set_hook(Box::new(|_| ()));
        },
        || {
            let earlier = take_hook();
            set_hook(Box::new(move |info| {
                earlier(info);
                abort()
            }));
        },
    ];
    for hook in hooks {
        let programs = node(Faults::NONE, move || async move {
            hook();
            tokio::spawn(async { bug() });
        });
        assert_fails(&programs, 1, "an invariant");
    }
    let keeps_the_hook = node(Faults::NONE, || async {
        std::mem::forget(take_hook());
        sleep(MOMENT).await;
        tokio::spawn(async { bug() });
    });
    assert_fails(&keeps_the_hook, 1, "an invariant");
}

#[test]
fn a_test_allows_panics_by_message_or_place() {
    let twice = || {
        node(Faults::NONE, || async {
            // A hook that calls the earlier one counts no panic twice.
            let earlier = take_hook();
            set_hook(Box::new(move |info| earlier(info)));
            for _ in 0..2 {
                assert!(tokio::spawn(async { bug() }).await.is_err());
                sleep(MOMENT).await;
            }
        })
    };
    assert_eq!(tolerated(&twice().allow_panic("invariant"), 1, "allows [tests/panics.rs:"), 2);
    assert_eq!(tolerated(&twice().allow_panic_at("tests/panics.rs"), 1, "allows"), 2);
    assert_fails(&twice().allow_panic("other").allow_panic_at("other.rs"), 1, "an invariant");
}

#[test]
fn a_program_starts_again_if_an_allowed_panic_ends_it() {
    let ends: [fn(); 4] = [
        bug,
        || thread::spawn(bug).join().unwrap(),
        || {
            set_hook(Box::new(|_| exit(1)));
            thread::spawn(bug);
        },
        || {
            set_hook(Box::new(|_| abort()));
            thread::spawn(bug);
        },
    ];
    for end in ends {
        let programs = node(Faults::NONE, move || async move { end() }).allow_panic("invariant");
        assert!(tolerated(&programs, 1, "allows") >= 8);
    }
}

#[test]
fn an_allowed_panic_hides_no_other() {
    let programs = node(Faults::NONE, || async {
        assert!(tokio::spawn(async { bug() }).await.is_ok(), "another bug");
    });
    assert_fails(&programs.allow_panic("invariant"), 1, "another bug");
}

/// A program that appends to a file, and passes each error to `handle`.
fn appending(faults: Faults, handle: fn(io::Error)) -> Programs {
    node(faults, move || async move {
        let mut file = std::fs::File::create("log").unwrap();
        loop {
            file.write_all(&[0; 4096]).and_then(|()| file.sync_all()).unwrap_or_else(handle);
            sleep(MOMENT).await;
        }
    })
}

#[test]
#[ignore = "slow"]
fn a_program_may_stop_for_a_disk_error_unless_the_test_forbids_it() {
    let stops: [fn(io::Error); 5] = [
        |error| panic!("cannot append: {error}"),
        |error| drop(tokio::spawn(async move { panic!("{error:?}") })),
        |error| thread::spawn(move || panic!("{error:?}")).join().unwrap(),
        |_| exit(1),
        |_| abort(),
    ];
    for faults in [FULL_DISK, FAILING_SYNC] {
        for stop in stops {
            let programs = appending(faults.clone(), stop);
            assert!(tolerated(&programs, 20, "caused by a disk error") > 0);
            let failures = failures(&programs.must_survive_disk_errors(), 20);
            assert!(!failures.is_empty());
            assert!(failures.iter().all(|one| one.starts_with("nothing panics")), "{failures:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_short_write_is_an_error_of_the_disk() {
    let short = node(FULL_DISK, || async {
        let mut file = std::fs::File::create("log").unwrap();
        loop {
            assert!(file.write(&[0; 5000]).unwrap() == 5000, "Input/output error");
            sleep(MOMENT).await;
        }
    });
    assert!(tolerated(&short, 20, "caused by a disk error") > 0);
}

#[test]
fn the_words_of_a_disk_error_excuse_nothing() {
    let invented = node(Faults::NONE, || async { panic!("{}", io::Error::from_raw_os_error(28)) });
    assert_fails(&invented, 1, "No space left");
}

#[test]
#[ignore = "slow"]
fn a_failure_in_the_step_of_a_buggify_point_is_the_same_in_a_replay() {
    let failures: [(fn(), &str); 2] = [(bug, "nothing panics"), (|| abort(), "nothing panics")];
    for (fail, property) in failures {
        let programs = node(Faults::NONE, move || async move {
            for _ in 0..10 {
                let (first, order) = std::sync::mpsc::channel();
                for (number, first) in [first.clone(), first].into_iter().enumerate() {
                    thread::spawn(move || first.send(number).is_ok());
                }
                if order.recv() == Ok(1) {
                    fail();
                }
                thread::sleep(MOMENT);
            }
        });
        let programs = programs.switch(THREAD_ORDER.on());
        let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join(property);
        let report =
            campaign(&programs, &Options { out, shrink_attempts: 20, ..Options::new(0..20) });
        let [found] = &report.failures[..] else { panic!("{report}") };
        assert_eq!(found.property, property, "{report}");
        assert!(found.story.concat().contains("threads run in another order"), "{report}");
    }
}

#[test]
fn a_panic_in_a_system_call_is_a_bug_of_its_own_code() {
    let sending = || {
        node(Faults::NONE, || async {
            let socket = std::net::UdpSocket::bind("0.0.0.0:0").unwrap();
            socket.send_to(b"x", "node-0:7000").unwrap();
        })
    };
    assert_fails(&sending().classify(7000, |_| panic!("of the test")), 1, "of the test");
    let overflows = sending().classify(7000, |_| {
        std::hint::black_box(stormglass_kernel::address_of(NodeId(u32::MAX)));
        None
    });
    let failure = failures(&overflows.allow_panic("overflow"), 1).pop_first().expect("it panics");
    assert!(failure.starts_with(&format!("{NO_INTERNAL_PANIC} [network/address.rs:")), "{failure}");
    assert!(failure.contains("a bug of Stormglass"), "{failure}");
}
