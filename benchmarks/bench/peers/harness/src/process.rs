//! A process that does the work once and prints its cost.

use std::ops::Range;
use std::process::ExitCode;

use cpu_time::ProcessTime;
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike as _;

use crate::allocations;
use crate::ping_pong::{NODES, Rules};
use crate::requests::PER_SEED;

/// Name of the workload in `ping_pong.rs`; its size is a number of messages.
const PING_PONG: &str = "ping-pong";

/// Name of the workload with five raft nodes and ten clients; its size is in virtual seconds.
const RAFT: &str = "raft";

/// Names of the workloads in which clients ask a service; their size is a number of requests.
const ECHO: &str = "echo";
const HTTP: &str = "http";

/// Name of the workload with almost empty runs; its size is their number.
const START: &str = "start";

/// Largest number of messages per seed. A larger workload has more seeds, as in a campaign, so that
/// the memory for a run is bounded.
const MESSAGES_PER_SEED: u64 = 20_000;

/// Virtual seconds per seed of the raft workload.
pub const SECONDS_PER_SEED: u64 = 20;

/// One way to run a workload on a system.
pub struct Way {
    /// Name, unique within the program.
    name: &'static str,
    run: Run,
}

enum Run {
    PingPong(fn(&Work) -> u64),
    Raft(fn(u64) -> Done),
    /// The name of the workload, and the function for its seeds.
    Requests(&'static str, fn(Range<u64>)),
    Start(fn(u64)),
}

impl Way {
    /// A way to play ping-pong. The function returns the number of messages, as counted by the
    /// receivers.
    pub const fn ping_pong(name: &'static str, run: fn(&Work) -> u64) -> Way {
        Way { name, run: Run::PingPong(run) }
    }

    /// A way to run the raft workload. The function is given the number of seeds.
    pub const fn raft(name: &'static str, run: fn(u64) -> Done) -> Way {
        Way { name, run: Run::Raft(run) }
    }

    /// A way to ask a service that returns bytes. The function runs each seed until all its requests
    /// are answered.
    pub const fn echo(name: &'static str, run: fn(Range<u64>)) -> Way {
        Way { name, run: Run::Requests(ECHO, run) }
    }

    /// The same over HTTP.
    pub const fn http(name: &'static str, run: fn(Range<u64>)) -> Way {
        Way { name, run: Run::Requests(HTTP, run) }
    }

    /// A way to make almost empty runs. The function is given the number of seeds.
    pub const fn start(name: &'static str, run: fn(u64)) -> Way {
        Way { name, run: Run::Start(run) }
    }

    fn workload(&self) -> &'static str {
        match self.run {
            Run::Requests(workload, _) => workload,
            Run::PingPong(_) => PING_PONG,
            Run::Raft(_) => RAFT,
            Run::Start(_) => START,
        }
    }

    /// Prepares a workload of this size.
    fn prepare(&self, size: u64) -> Result<Box<dyn Fn() -> Done>, String> {
        match self.run {
            Run::PingPong(run) => {
                let work = Work::of(size)?;
                Ok(Box::new(move || {
                    let delivered = run(&work);
                    assert!(
                        delivered >= size,
                        "only {delivered} of {size} messages were delivered"
                    );
                    Done { delivered, operations: 0 }
                }))
            }
            Run::Requests(_, run) => {
                if size == 0 || !size.is_multiple_of(PER_SEED) {
                    return Err(format!("{size} is no multiple of {PER_SEED} requests"));
                }
                Ok(Box::new(move || {
                    run(0..size / PER_SEED);
                    Done { delivered: size, operations: 0 }
                }))
            }
            Run::Raft(run) => {
                if size == 0 || !size.is_multiple_of(SECONDS_PER_SEED) {
                    return Err(format!("{size} is no multiple of {SECONDS_PER_SEED} seconds"));
                }
                Ok(Box::new(move || run(size / SECONDS_PER_SEED)))
            }
            Run::Start(run) => Ok(Box::new(move || {
                run(size);
                Done { delivered: size, operations: 0 }
            })),
        }
    }
}

/// Amount of work done.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Done {
    /// Received messages; for raft, all events of nodes and clients.
    pub delivered: u64,
    /// Completed operations of clients.
    pub operations: u64,
}

impl std::ops::AddAssign for Done {
    fn add_assign(&mut self, more: Done) {
        self.delivered += more.delivered;
        self.operations += more.operations;
    }
}

/// Size of the ping-pong workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Work {
    /// Messages per seed.
    pub messages: u64,
    /// Number of seeds; the first is 0.
    pub seeds: u64,
}

impl Work {
    fn of(messages: u64) -> Result<Work, String> {
        let seeds = messages.div_ceil(MESSAGES_PER_SEED).max(1);
        if messages == 0 || !messages.is_multiple_of(seeds * NODES as u64) {
            return Err(format!(
                "{messages} messages cannot be divided into five equal games per seed; use a \
                 multiple of {MESSAGES_PER_SEED}"
            ));
        }
        Ok(Work { messages: messages / seeds, seeds })
    }

    /// Messages of all seeds.
    pub fn total(&self) -> u64 {
        self.messages * self.seeds
    }

    /// Length of the games of each seed.
    pub fn rules(&self) -> Rules {
        Rules { share: self.messages / NODES as u64 }
    }

    /// Runs each seed and adds up the received messages.
    pub fn each_seed(&self, run: impl FnMut(u64) -> u64) -> u64 {
        (0..self.seeds).map(run).sum()
    }
}

/// Does the work selected by the arguments, and prints its cost.
pub fn main(ways: &[Way]) -> ExitCode {
    match measure(ways) {
        Ok(line) => {
            println!("{line}");
            ExitCode::SUCCESS
        }
        Err(message) => {
            eprintln!("{message}");
            ExitCode::from(2)
        }
    }
}

fn measure(ways: &[Way]) -> Result<String, String> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (given, count) = match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [workload, way, size] => ([workload, way, size], false),
        [workload, way, size, "--allocations"] => ([workload, way, size], true),
        _ => return Err("arguments: WORKLOAD WAY SIZE [--allocations]".to_owned()),
    };
    let [workload, name, size] = given;
    let way = ways
        .iter()
        .find(|way| way.workload() == workload && way.name == name)
        .ok_or_else(|| format!("there is no way {name:?} to do {workload:?}"))?;
    let work = way.prepare(size.parse().map_err(|error| format!("{size:?}: {error}"))?)?;
    let run = || {
        let start = ProcessTime::now();
        let done = work();
        (done, start.elapsed().as_nanos() + of_children())
    };
    let ((Done { delivered, operations }, cpu_ns), allocations) = match count {
        true => allocations::counted(run),
        false => (run(), 0),
    };
    Ok(format!(
        "{{\"delivered\":{delivered},\"operations\":{operations},\"cpu_ns\":{cpu_ns},\
         \"allocations\":{allocations}}}"
    ))
}

/// CPU time of all child processes that have ended, in nanoseconds. Some systems run each seed in one.
fn of_children() -> u128 {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN).expect("a process knows its children");
    let micros = [usage.user_time(), usage.system_time()].map(|time| time.num_microseconds());
    1_000 * micros.iter().sum::<i64>() as u128
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_messages_need_more_seeds() {
        assert_eq!(Work::of(5), Ok(Work { messages: 5, seeds: 1 }));
        assert_eq!(Work::of(20_000), Ok(Work { messages: 20_000, seeds: 1 }));
        assert_eq!(Work::of(60_000), Ok(Work { messages: 20_000, seeds: 3 }));
        assert!([0, 7, 30_001].map(Work::of).iter().all(Result::is_err));
    }
}
