//! Tests of programs on simulated nodes, without the simulator.
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "they run in virtual time")]

#[cfg(target_arch = "x86_64")]
mod allocator;
#[cfg(target_arch = "x86_64")]
mod coverage;
#[cfg(target_arch = "x86_64")]
mod direct;
#[cfg(target_arch = "x86_64")]
mod files;
mod fork;
#[cfg(target_arch = "x86_64")]
mod heap;
#[cfg(target_arch = "x86_64")]
mod isolation;
mod linux;
#[cfg(target_arch = "x86_64")]
mod observed;
#[cfg(target_arch = "x86_64")]
mod parts;
#[cfg(target_arch = "x86_64")]
mod rewind;
#[cfg(target_arch = "x86_64")]
mod standard;

use std::io::Write;
use std::process::ExitStatus;
use std::sync::Mutex;
#[cfg(target_arch = "x86_64")]
use std::time::Duration;

#[cfg(target_arch = "x86_64")]
use stormglass_kernel::Action;
use stormglass_kernel::Kernel;
#[cfg(target_arch = "x86_64")]
use stormglass_machine::Time;
use stormglass_machine::{NodeId, Rng};
#[cfg(target_arch = "x86_64")]
use stormglass_symbols::{Process, new_files};

#[cfg(target_arch = "x86_64")]
const LATENCY: Duration = Duration::from_millis(10);

/// Held while a test starts a process. The child of another test would keep its pipes open.
static FORKING: Mutex<()> = Mutex::new(());

fn kernel(node: u32, nodes: u32) -> Kernel {
    Kernel::new(NodeId(node), nodes, Rng::new(7, "node", node.into()))
}

/// Creates the process of a single node with the usual files.
#[cfg(target_arch = "x86_64")]
fn start(program: impl FnOnce() + 'static) -> Process {
    Process::new(kernel(0, 1).with_files(new_files()), program)
}

/// Runs the processes of all nodes until none has anything to do. Returns the time, and the actions of
/// their disks.
#[cfg(target_arch = "x86_64")]
fn run_all(processes: &mut [Process]) -> (Time, Vec<Action>) {
    let (mut now, mut packets, mut disks) = (Time::ZERO, Vec::new(), Vec::new());
    loop {
        for (from, process) in (0..).map(NodeId).zip(&mut *processes) {
            process.kernel().begin_step(now, now + Duration::from_secs(1_000_000));
            process.run().unwrap();
            for action in process.kernel().actions() {
                match action {
                    Action::Send { to, packet } => packets.push((now + LATENCY, from, to, packet)),
                    _ => disks.push(action),
                }
            }
        }
        let deadlines = processes.iter_mut().filter_map(|process| process.kernel().deadline());
        let arrivals = packets.iter().map(|(at, ..)| *at);
        let Some(next) = deadlines.chain(arrivals).min() else { return (now, disks) };
        now = next;
        for (_, from, to, packet) in packets.extract_if(.., |(at, ..)| *at <= now) {
            processes[to.index()].kernel().deliver(from, packet);
        }
    }
}

/// Calls a function in a new process. Returns its end, and the text that it has written.
fn forked(mut child: impl FnMut(&mut dyn Write)) -> (ExitStatus, String) {
    let (_alone, mut text) = (FORKING.lock(), String::new());
    let ended = stormglass_symbols::fork(&mut child, &mut |from| {
        from.read_to_string(&mut text).unwrap();
    });
    (ended.unwrap(), text)
}

/// Runs the calling test in a new process that has this variable. False in that process.
#[cfg(target_arch = "x86_64")]
fn has_passed_with(variable: &str) -> bool {
    if std::env::var_os(variable).is_some() {
        return false;
    }
    let (_alone, test) = (FORKING.lock(), std::thread::current());
    let mut again = std::process::Command::new(std::env::current_exe().unwrap());
    let output = again.args([test.name().unwrap(), "--exact"]).env(variable, "1").output();
    let printed = String::from_utf8(output.unwrap().stdout).unwrap();
    assert!(printed.contains("1 passed"), "{printed}");
    true
}
