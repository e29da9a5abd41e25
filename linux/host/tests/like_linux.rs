//! Programs print the same on Linux and as a node. They touch only their own processes, memory, folder and sockets.

use std::process::Command;

use crate::node::{Compiled, output};

#[track_caller]
fn same(name: &str, flags: &[&str]) {
    let program = Compiled::new(name, flags);
    let mut command = Command::new(program.path());
    let real =
        command.current_dir(program.folder()).env_clear().env("PATH", "/usr/bin:/bin").output();
    let real = real.unwrap();
    assert!(real.status.success() && !real.stdout.is_empty(), "{real:?}");
    assert_eq!(output(program.start(0, &[])), String::from_utf8(real.stdout).unwrap());
}

#[test]
fn all_kinds_of_executables_start() {
    for flags in [&["-fPIE", "-pie"][..], &["-no-pie"], &["-static"], &["-fPIE", "-static-pie"]] {
        same("start", flags);
    }
}

#[test]
fn threads() {
    same("threads", &["-lm"]);
    same("threads", &["-static", "-lm"]);
}

#[test]
fn processes() {
    same("processes", &[]);
    same("processes", &["-static"]);
}

#[test]
fn threads_and_zombies_in_proc() {
    same("proc", &[]);
}

#[test]
fn maps_of_processes() {
    for flags in [&["-fPIE", "-pie"][..], &["-no-pie"], &["-static"]] {
        same("regions", flags);
    }
}

#[test]
#[cfg(target_arch = "x86_64")]
fn a_program_single_steps_itself() {
    same("steps", &["-mno-red-zone"]);
}

#[test]
fn signals() {
    same("signals", &["-lm"]);
}

#[test]
fn frequent_calls() {
    for flags in [&["-fPIE", "-pie"][..], &["-no-pie"], &["-static"]] {
        same("frequent", flags);
    }
}

#[test]
fn memory() {
    same("memory", &[]);
}

#[test]
fn loops_that_wait_for_another_thread_or_process() {
    same("spins", &["-O0"]);
    same("spins", &["-O2"]);
}

#[test]
fn loops_that_poll_under_a_mutex() {
    same("mutexes", &[]);
}

#[test]
fn cpuinfo_agrees_with_the_processor() {
    same("processor", &[]);
}

#[test]
#[cfg(target_arch = "aarch64")]
fn instructions_and_registers_of_arm() {
    same("aarch64", &["-O2", "-mno-outline-atomics"]);
}

#[test]
fn hop_limits_and_traffic_classes() {
    same("hops", &[]);
}

#[test]
fn descriptors_of_processes() {
    same("pidfds", &[]);
}

#[test]
fn named_pipes_and_their_signals() {
    same("pipes", &[]);
}

#[test]
fn terminals() {
    same("terminals", &[]);
}

#[test]
fn options_of_sockets_and_processes() {
    same("options", &[]);
}

#[test]
fn asynchronous_io_and_limits() {
    same("resources", &[]);
}

#[test]
fn ends_of_processes_and_their_effects() {
    same("deaths", &[]);
}

#[test]
fn time_passes_in_a_computation() {
    same("computation", &[]);
}
