use std::convert::Infallible;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::RangedU64ValueParser;

use super::values::{parse_seed, parse_time};
use super::{DEFAULT_BUDGET, DEFAULT_OUT};

const MAX_FAULTS: u64 = 100;

/// The kinds of deviations in replay logs, each with the usual names of its faults.
const FAMILIES: [(&str, &[&str]); 4] = [
    ("cut", &["partition", "network_partition", "netsplit"]),
    ("crash", &["kill", "sigkill", "restart", "power_failure"]),
    ("pause", &["freeze", "hang", "sigstop"]),
    (
        "message",
        &["packet_loss", "message_loss", "drop", "delay", "latency", "duplicate", "timeout"],
    ),
];

/// The kind for any name of a fault. The search refuses an unknown kind, and lists the kinds that it has.
fn parse_family(written: &str) -> Result<String, Infallible> {
    let name = written.trim().to_lowercase().replace([' ', '-'], "_");
    let found = FAMILIES.iter().find(|(_, usual)| usual.contains(&&*name));
    Ok(found.map_or(written, |(kind, _)| kind).to_owned())
}

/// Try every list of a few faults in the smallest cluster.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass exhaust SCENARIO
  stormglass exhaust SCENARIO --faults 2 --until 300ms --families partition,kill

The faults are the candidates of `shrink --prove` in a run that ends at --until: each ends by \
about that time, or with the fault phase. A fault that changes nothing is not combined with others. \
The family message has all faults of single messages; packet-loss, delay and timeout are aliases of it.

The exit code is 0 if all lists were run and none \
failed, and 1 after a failure or if --runs or --for ends the search.")]
pub(crate) struct Exhaust {
    /// Name of the scenario; `list` prints all names.
    pub(crate) scenario: String,
    /// Maximum number of faults in a run.
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = RangedU64ValueParser::<usize>::new().range(..=MAX_FAULTS))]
    pub(crate) faults: usize,
    /// Virtual time until which faults begin.
    #[arg(long, value_name = "TIME", value_parser = parse_time, default_value = "1s")]
    pub(crate) until: Duration,
    /// Fault families, such as partition, kill or message [default: all].
    #[arg(long, value_name = "NAME,…", value_delimiter = ',', value_parser = parse_family)]
    pub(crate) families: Vec<String>,
    /// Number of requests, evenly spaced within --until.
    #[arg(long, value_name = "N", default_value_t = 2)]
    pub(crate) requests: u32,
    /// Seed of the requests and of the nodes' random numbers.
    #[arg(long, value_name = "N", value_parser = parse_seed, default_value_t = 0)]
    pub(crate) seed: u64,
    /// Plant this bug.
    #[arg(long, value_name = "BUG")]
    pub(crate) planted: Option<String>,
    /// Number of lists that the search may run.
    #[arg(long, visible_alias = "budget", value_name = "N", default_value_t = DEFAULT_BUDGET)]
    pub(crate) runs: u64,
    /// Time that the search may take, such as 90s or 8h.
    #[arg(long = "for", value_name = "TIME", value_parser = parse_time)]
    pub(crate) time_limit: Option<Duration>,
    /// Folder for the replay logs of failures.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT)]
    pub(crate) out: PathBuf,
}
