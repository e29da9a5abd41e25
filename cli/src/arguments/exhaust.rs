use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::RangedU64ValueParser;

use super::campaign::parse_time;
use super::{DEFAULT_BUDGET, DEFAULT_OUT, parse_seed};

const MOST_FAULTS: u64 = 100;

/// Run all lists of a few faults in the smallest cluster of a scenario.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass exhaust SCENARIO
  stormglass exhaust SCENARIO --faults 2 --until 300ms --families message,crash

The faults are the candidates of `shrink --prove`. The exit code is 0 if all lists were run and none \
failed, and 1 after a failure or at the end of the budget.")]
pub(crate) struct Exhaust {
    /// Name of the scenario; `list` prints all.
    pub(crate) scenario: String,
    /// Maximum number of faults in a run.
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = RangedU64ValueParser::<usize>::new().range(..=MOST_FAULTS))]
    pub(crate) faults: usize,
    /// Virtual time until which faults begin.
    #[arg(long, value_name = "TIME", value_parser = parse_time, default_value = "1s")]
    pub(crate) until: Duration,
    /// Fault families, by their names in logs [default: all].
    #[arg(long, value_name = "NAME,…", value_delimiter = ',')]
    pub(crate) families: Vec<String>,
    /// Number of requests, at equal distances within --until.
    #[arg(long, value_name = "N", default_value_t = 2)]
    pub(crate) requests: u32,
    /// Seed of the requests and of the nodes' random numbers.
    #[arg(long, value_name = "N", value_parser = parse_seed, default_value_t = 0)]
    pub(crate) seed: u64,
    /// Plant this bug.
    #[arg(long, value_name = "BUG")]
    pub(crate) planted: Option<String>,
    /// Limit of the lists that are run.
    #[arg(long, value_name = "N", default_value_t = DEFAULT_BUDGET)]
    pub(crate) budget: u64,
    /// Folder for the log of a failure.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT)]
    pub(crate) out: PathBuf,
}
