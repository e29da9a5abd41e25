//! The ends of a node.

use std::time::Duration;

use stormglass_host::End;
use stormglass_machine::Time;

use crate::node::{Compiled, finish, output, shell};

#[test]
fn each_end_is_named() {
    let program = Compiled::new("ends", &[]);
    let end = |way| finish(&mut program.start(0, &[way])).0.to_string();
    assert_eq!(end("return"), "exited with code 3");
    assert_eq!(end("abort"), "was killed by SIGABRT");
    assert_eq!(end("fault"), "was killed by SIGSEGV");
    let refusal =
        |call| format!("/app/program made the system call {call}, which is not simulated");
    assert_eq!(end("cork"), refusal("setsockopt(UDP_CORK)"));
    assert_eq!(end("clone"), refusal("clone(0x411)"));
    for way in ["cork", "clone"] {
        let mut processes = program.start(0, &[way]);
        processes.kernel().allow_unsimulated_calls(true);
        assert_eq!(finish(&mut processes).0, End::Exited(libc::EOPNOTSUPP));
        assert_eq!(processes.kernel().missing_features().len(), 1);
    }
}

#[test]
fn an_endless_loop_is_named_by_its_function() {
    for flags in [&["-no-pie"][..], &["-fPIE", "-pie"]] {
        let program = Compiled::new("ends", flags);
        for (way, function) in
            [("stand", "stand_still"), ("stand beside", "stand_still"), ("count", "count_for_ever")]
        {
            let mut processes = program.start(0, &[way]);
            if way == "count" {
                processes.limit_computation(Duration::from_millis(30));
            }
            let (End::Loops { executable, place }, _) = finish(&mut processes) else {
                panic!("{way}")
            };
            assert_eq!(executable, "/app/program");
            assert!(place.starts_with(&format!("{function} (")), "{place}");
        }
    }
}

#[test]
#[cfg(target_arch = "x86_64")]
fn so_is_one_that_has_time_slices() {
    let program = Compiled::new("ends", &[]);
    for (way, seconds) in [("wait", 0), ("wait beside", 60)] {
        let mut processes = program.start(0, &[way]);
        processes.kernel().time_work();
        processes.limit_computation(Duration::from_millis(300));
        let (End::Loops { place, .. }, _) = finish(&mut processes) else { panic!("{way}") };
        assert!(place.starts_with("wait_for_ever ("), "{place}");
        assert_eq!(processes.kernel().now().since(Time::ZERO).as_secs(), seconds);
    }
}

#[test]
#[ignore = "slow"]
fn time_passes_for_a_loop_that_reads_the_clock() {
    assert_eq!(finish(&mut Compiled::new("ends", &[]).start(0, &["clock"])).0, End::Exited(3));
}

#[test]
fn only_the_first_process_ends_the_node() {
    assert_eq!(output(shell("(exit 3); echo $?; sleep 1000 & echo done")), "3\ndone\n");
}

#[test]
fn a_signal_from_outside_runs_a_handler() {
    let mut processes = shell("trap 'echo stopping; exit 4' TERM; sleep 1000 & wait");
    assert_eq!(processes.run(), Ok(()));
    processes.kernel().signal_node(libc::SIGTERM);
    assert_eq!(finish(&mut processes), (End::Exited(4), "stopping\n".to_owned()));
    assert_eq!(processes.run(), Err(End::Exited(4)));
}

#[test]
fn time_passes_for_a_loop_that_starts_processes() {
    for (child, rounds, least) in [(":", 150, 40), ("exec sh -c 'kill -ABRT $$'", 5, 300)] {
        let script = format!("for round in $(seq {rounds}); do ({child}); done; true");
        let mut processes = shell(&script);
        assert_eq!(finish(&mut processes).0, End::Exited(0));
        let time = processes.kernel().now().since(Time::ZERO).as_millis();
        assert!((least..least + 20).contains(&time), "{script}: {time} ms");
    }
}
