//! Speed-up by a second thread.

use std::num::NonZeroUsize;
use std::path::Path;

use serde::Serialize;
use stormglass_campaign::{Options, Report, campaign};
use stormglass_simulator::Faults;

use crate::arguments::Arguments;
use crate::workloads::{failover, game};
use crate::{cpu, rounds};

/// Figures of a campaign on one thread and on two.
#[derive(Clone, Debug, Serialize)]
pub struct Threads {
    /// Name of the row.
    pub name: &'static str,
    /// Number of seeds per campaign.
    pub seeds: u64,
    /// Seeds per second of real time, on one thread and on two.
    pub seeds_per_s: [f64; 2],
    /// Ratio of the two in the same round.
    pub speed_up: f64,
    /// CPU time of both threads, divided by that of one thread. It is 1 if the threads do not slow
    /// down each other, even on a busy computer.
    pub times_the_cpu: f64,
}

struct Row {
    name: &'static str,
    seeds: u64,
    campaign: fn(&Options) -> Report,
}

const ROWS: [Row; 3] = [
    Row {
        name: "two threads, timed ping-pong",
        seeds: 2_000,
        campaign: |options| campaign(&game(Faults::NONE), options),
    },
    Row {
        name: "two threads, timed ping-pong, faults",
        seeds: 4_000,
        campaign: |options| campaign(&game(Faults::ALL), options),
    },
    Row {
        name: "two threads, replica-failover, faults",
        seeds: 2_000,
        campaign: |options| campaign(&failover(), options),
    },
];

/// Names of all rows.
pub fn names() -> impl Iterator<Item = &'static str> {
    ROWS.iter().map(|row| row.name)
}

/// Measures the selected campaigns, round by round.
pub fn measure(arguments: &Arguments) -> Result<Vec<Threads>, String> {
    let folder = tempfile::tempdir()
        .map_err(|error| format!("no temporary folder could be created: {error}"))?;
    let selected: Vec<_> = ROWS.iter().filter(|row| arguments.takes(row.name)).collect();
    let mut times = vec![[const { Vec::new() }; 2]; selected.len()];
    for round in 1..=arguments.rounds() {
        for (row, times) in selected.iter().zip(&mut times) {
            crate::progress(&format!("{}: round {round} of {}", row.name, arguments.rounds()));
            for (jobs, times) in (1..).zip(times) {
                times.push(time(row, jobs, folder.path())?);
            }
        }
    }
    Ok(selected.iter().zip(&times).map(|(row, times)| row.figures(times)).collect())
}

/// Time of a campaign.
#[derive(Clone, Copy)]
struct Time {
    real_s: f64,
    cpu_s: f64,
}

impl Row {
    /// Computes the figures from the times of all rounds, on one thread and on two.
    fn figures(&self, times: &[Vec<Time>; 2]) -> Threads {
        let real = times.each_ref().map(|times| times.iter().map(|time| time.real_s).collect());
        let cpu = times.each_ref().map(|times| times.iter().map(|time| time.cpu_s).collect());
        let ([one, two], [cpu_of_one, cpu_of_two]): ([Vec<_>; 2], [Vec<_>; 2]) = (real, cpu);
        Threads {
            name: self.name,
            seeds: self.seeds,
            seeds_per_s: [&one, &two].map(|real| self.seeds as f64 / rounds::median(real)),
            speed_up: rounds::ratio(&one, &two),
            times_the_cpu: rounds::ratio(&cpu_of_two, &cpu_of_one),
        }
    }
}

/// Runs a campaign.
fn time(row: &Row, jobs: usize, out: &Path) -> Result<Time, String> {
    let jobs = NonZeroUsize::new(jobs).expect("the count begins with one");
    let options = Options { jobs, out: out.to_owned(), ..Options::new(0..row.seeds) };
    let (cpu, report) = cpu::time_of_all_threads(|| (row.campaign)(&options));
    match report.failures.first() {
        None => Ok(Time { real_s: report.elapsed_s, cpu_s: cpu.as_secs_f64() }),
        Some(found) => Err(format!("{}: seed {} fails: {}", row.name, found.seed, found.signature)),
    }
}
