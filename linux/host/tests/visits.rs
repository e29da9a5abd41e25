//! Calls without signals and without switches of processes.
#![cfg(all(target_env = "gnu", target_arch = "x86_64"))]

use std::hint::black_box;
use std::process::Command;

use stormglass_host::End;
use stormglass_host::internal::{
    Fallback, allow_visits, can_protect_visits, end_visits, visit_counts,
};

use crate::node::{Compiled, finish, output};
use crate::real_processes::{children, field, is_child};

/// Runs the calling test as the only thread of a new process. With random addresses, Linux might load the test near
/// the program or the stub, which prevents visits.
fn alone(name: &str, test: impl FnOnce()) {
    if is_child() {
        return test();
    }
    let mut command = Command::new("setarch");
    command.arg("--addr-no-randomize").arg(std::env::current_exe().unwrap());
    command.args(["--exact", &format!("visits::{name}"), "--include-ignored", "--test-threads=1"]);
    let result = command.env("AS_CHILD", "1").output().unwrap();
    assert!(String::from_utf8_lossy(&result.stdout).contains("1 passed"), "{result:?}");
}

fn switches() -> u64 {
    let count = |name| field("thread-self", name).unwrap().parse::<u64>().unwrap();
    count("voluntary_ctxt_switches:") + count("nonvoluntary_ctxt_switches:")
}

fn shares_memory() -> bool {
    let maps = std::fs::read_to_string("/proc/self/maps").unwrap();
    maps.lines().any(|it| it.contains("rw-s") && it.contains("stormglass-simulator"))
}

/// The number of visited processes, none of which may have fallen back.
fn visited() -> u32 {
    let counts = visit_counts();
    assert_eq!(Vec::from_iter(counts.keys()), [&Ok(())], "{counts:?}");
    counts[&Ok(())]
}

#[test]
fn frequent_calls_become_jumps() {
    for flags in [&["-fPIE", "-pie"][..], &["-static"]] {
        output(Compiled::new("frequent", flags).start(0, &["jumps"]));
    }
}

#[test]
fn most_calls_need_no_switch() {
    alone("most_calls_need_no_switch", || {
        allow_visits(|| false);
        let (program, before) = (Compiled::new("frequent", &[]), switches());
        output(program.start(0, &["long"]));
        let count = switches() - before;
        assert!(count < 10_000, "{count} switches for 43,000 calls");
        assert_eq!(visited(), 1);
    });
}

#[test]
#[ignore = "slow"]
fn visits_change_no_result() {
    alone("visits_change_no_result", || {
        let flags = ["-include", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/c/busy.h"), "-lm"];
        let names = ["frequent", "threads", "processes", "signals", "memory", "spins", "deaths"];
        let programs = names.map(|name| Compiled::new(name, &flags));
        let outputs = || programs.each_ref().map(|program| output(program.start(0, &[])));
        let without = outputs();
        allow_visits(|| false);
        assert_eq!(outputs(), without);
        assert!(visited() as usize >= names.len());
    });
}

#[test]
fn a_program_may_map_the_addresses_of_the_simulator() {
    alone("a_program_may_map_the_addresses_of_the_simulator", || {
        allow_visits(|| false);
        let page = (stormglass_host::Processes::run as *const () as u64).min(0x5670 << 32) & !4095;
        output(Compiled::new("frequent", &[]).start(0, &["map", &page.to_string()]));
        assert_eq!(visit_counts(), [(Ok(()), 1), (Err(Fallback::NearProgram), 1)].into());
    });
}

#[test]
fn a_simulator_with_several_threads_stays_at_home() {
    alone("a_simulator_with_several_threads_stays_at_home", || {
        allow_visits(|| true);
        output(Compiled::new("frequent", &[]).start(0, &["long"]));
        assert_eq!(visit_counts()[&Err(Fallback::OtherThreads)], 1);
    });
}

#[test]
fn a_wild_pointer_of_a_program_misses_the_simulator() {
    alone("a_wild_pointer_of_a_program_misses_the_simulator", || {
        // Without protection keys, the same program must miss a simulator that stays at home.
        let has_keys = std::fs::read_to_string("/proc/cpuinfo").unwrap().contains(" ospke");
        assert_eq!(can_protect_visits(), has_keys);
        if has_keys {
            allow_visits(|| false);
        }
        let (on_stack, on_heap) = (black_box([7_u8; 64]), black_box(vec![7_u8; 64]));
        let code = stormglass_host::Processes::run as *const u8;
        let [stack, heap, code] =
            [on_stack.as_ptr(), on_heap.as_ptr(), code].map(|it| it.addr().to_string());
        let program = Compiled::new("frequent", &[]);
        let printed = output(program.start(0, &["wild", &stack, &heap, &code]));
        assert_eq!(visit_counts(), has_keys.then_some((Ok(()), 1)).into_iter().collect());
        assert_eq!(shares_memory(), has_keys);
        assert_eq!(printed.matches(" = 0, 0\n").count(), 4, "{printed}");
        assert!(black_box(&on_stack).iter().chain(black_box(&on_heap)).all(|byte| *byte == 7));
    });
}

#[test]
fn no_memory_stays_shared_after_visits() {
    alone("no_memory_stays_shared_after_visits", || {
        allow_visits(|| false);
        let program = Compiled::new("frequent", &[]);
        let mut processes = program.start(0, &[]);
        processes.run().unwrap();
        assert!(shares_memory());
        end_visits();
        assert!(!shares_memory());
        assert_eq!(output(processes), output(program.start(0, &[])));
    });
}

#[test]
fn the_death_of_a_visited_process_is_noticed() {
    alone("the_death_of_a_visited_process_is_noticed", || {
        allow_visits(|| false);
        let program = Compiled::new("frequent", &[]);
        let mut processes = program.start(0, &["sleep"]);
        processes.run().unwrap();
        assert!(shares_memory());
        let kill = format!("kill -9 {}", children().join(" "));
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
        let (end, _) = finish(&mut processes);
        assert!(matches!(&end, End::Host(it) if it.to_string().contains("has died")), "{end}");
    });
}
