//! Arguments of the command.

use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use stormglass_campaign::parse_seeds;

/// Measures the cost of a run and prints the tables of benchmarks/bench/README.md.
///
/// All rows are timed once per round, and the median of the rounds counts. Times are CPU times of
/// the working thread; only campaigns on two threads are measured in real time. Valgrind counts the
/// instructions, if it is installed.
#[derive(Debug, Parser)]
#[command(
    name = "stormglass-bench",
    version,
    after_help = EXAMPLES,
    override_usage = "stormglass-bench [OPTIONS]\n       stormglass-bench shrinking --help",
    args_conflicts_with_subcommands = true,
    disable_help_subcommand = true
)]
pub struct Arguments {
    #[command(subcommand)]
    pub command: Option<Command>,
    /// Only rows with this text in their name; can be repeated
    #[arg(long, value_name = "NAME")]
    pub only: Vec<String>,
    /// Number of rounds [default: 15, or 3 with --quick]
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
    pub rounds: Option<u32>,
    /// Few rounds and no instruction counts, for a rough estimate
    #[arg(long)]
    pub quick: bool,
    /// List the names of all rows and measure nothing
    #[arg(long)]
    pub list: bool,
    /// Print one JSON object instead of the tables
    #[arg(long)]
    pub json: bool,
    /// Also write the tables into this file, between its two marker lines
    #[arg(long, value_name = "FILE", conflicts_with = "only")]
    pub write: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    Shrinking(Shrinking),
    Hunts(Hunts),
    Causes(Causes),
    /// Does the work of a row once; for valgrind.
    #[command(hide = true)]
    RunOnce {
        row: String,
        seeds: u64,
    },
}

/// The planted bugs to measure, and the threads for it.
#[derive(Debug, Args)]
pub struct Bugs {
    /// Names of scenarios, prefixes such as 'raft-*', or all
    #[arg(default_value = crate::bugs::ALL, value_name = "SCENARIO")]
    pub scenarios: Vec<String>,
    /// Only this bug
    #[arg(long, value_name = "BUG")]
    pub only: Option<String>,
    /// Number of threads [default: one per core]
    #[arg(long, value_name = "N")]
    pub jobs: Option<NonZeroUsize>,
}

/// Measure how well failures shrink: plant each bug, shrink failing seeds, and try all smaller
/// lists
#[derive(Debug, Args)]
#[command(after_help = SHRINKING_EXAMPLES)]
pub struct Shrinking {
    #[command(flatten)]
    pub bugs: Bugs,
    /// Range of seeds, without its end
    #[arg(long, value_name = "A..B", value_parser = parse_seeds, default_value = "0..20000")]
    pub seeds: Range<u64>,
    /// Number of failing seeds to shrink per bug, from the lowest up
    #[arg(
        long,
        value_name = "N",
        default_value_t = 20,
        value_parser = clap::value_parser!(u64).range(1..)
    )]
    pub failing: u64,
    /// Number of runs for trying all lists that are smaller than a shrunk one
    #[arg(long, value_name = "N", default_value_t = 2_000)]
    pub budget: u64,
    /// The same for the first failing seed of each bug
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub deep: u64,
    /// Print one JSON object instead of the tables
    #[arg(long)]
    pub json: bool,
    /// Also replace the columns from "measured" on in the table of this file
    #[arg(long, value_name = "FILE")]
    pub write: Option<PathBuf>,
}

/// Measure the search: plant each bug, and run seeds until it has been found several times
#[derive(Debug, Args)]
pub struct Hunts {
    #[command(flatten)]
    pub bugs: Bugs,
    /// Number of hunts for each bug
    #[arg(
        long,
        value_name = "N",
        default_value_t = 16,
        value_parser = clap::value_parser!(u64).range(1..)
    )]
    pub hunts: u64,
    /// Leave out bugs that take fewer seeds on average
    #[arg(long, value_name = "SEEDS", default_value_t = 16)]
    pub rare: u64,
    /// Turn off the aimed faults of the scenarios `protocol-*`, to measure their gain
    #[arg(long)]
    pub unaimed: bool,
    /// Print one JSON object instead of the table
    #[arg(long)]
    pub json: bool,
}

/// Measure the grouping of failures: plant random sets of Raft bugs, and count the reported causes
#[derive(Debug, Args)]
pub struct Causes {
    /// Number of bugs in each campaign
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = clap::value_parser!(u8).range(1..=3))]
    pub bugs: u8,
    /// Number of campaigns that find all their bugs
    #[arg(long, value_name = "N", default_value_t = 20)]
    pub campaigns: usize,
    /// Seed that draws the bugs, and the seeds of their campaigns
    #[arg(long, value_name = "SEED", default_value_t = 0)]
    pub seed: u64,
    /// Print one JSON object instead of the table
    #[arg(long)]
    pub json: bool,
}

const EXAMPLES: &str = "\
Examples:
  cargo run --release -p stormglass-bench
  cargo run --release -p stormglass-bench -- --quick --only ping-pong
  cargo run --release -p stormglass-bench -- --only gossip --rounds 31
  cargo run --release -p stormglass-bench -- --json > figures.json
  cargo run --release -p stormglass-bench -- --write benchmarks/bench/README.md
  cargo run --release -p stormglass-bench -- shrinking
  cargo run --release -p stormglass-bench -- hunts
  cargo run --release -p stormglass-bench -- causes";

const SHRINKING_EXAMPLES: &str = "\
Examples:
  cargo run --release -p stormglass-bench -- shrinking
  cargo run --release -p stormglass-bench -- shrinking SCENARIO --failing 5 --budget 200000
  cargo run --release -p stormglass-bench -- shrinking SCENARIO --only BUG --write corpus/bugs.md

The exit code is 1 if a shrunk list is not 1-minimal.";

impl Arguments {
    /// Number of rounds.
    pub fn rounds(&self) -> u32 {
        self.rounds.unwrap_or(if self.quick { 3 } else { 15 })
    }

    /// True if the row is selected.
    pub fn takes(&self, name: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|part| name.contains(part.as_str()))
    }
}
