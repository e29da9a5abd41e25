//! Arguments of campaigns on many machines.

use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use super::campaign::Reporting;
use super::values::{parse_jobs, parse_time};

/// Merge the parts of a campaign, shrink their failures, and report.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass campaign all --seeds 100000 --part 1/2 --out parts
  stormglass campaign all --seeds 100000 --part 2/2 --out parts
  stormglass merge parts

The report equals that of one campaign over all seeds, except for times. It names missing seeds, \
with exit code 1. A copy of a part counts once; parts that overlap otherwise are an error. All \
parts must come from this build of the program.")]
pub(crate) struct Merge {
    /// Files that campaign --part has written, or folders with them.
    #[arg(required = true, value_name = "PART")]
    pub(crate) parts: Vec<PathBuf>,
    /// Manifest with which the parts were run. The flag may be repeated.
    #[arg(long, value_name = "FILE.toml")]
    pub(crate) manifest: Vec<PathBuf>,
    #[command(flatten)]
    pub(crate) reporting: Reporting,
}

/// Run seeds for the campaigns on an exchange.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass worker --exchange /shared/exchange
  stormglass worker --exchange nats://HOST --stay
  stormglass worker --exchange /shared/exchange --manifest stormglass.toml

A worker takes only the work of its own build: start a copy of the program that runs the campaign. \
After Ctrl-C or SIGTERM it delivers the seeds that it has run. The login for NATS is in the \
variables NATS_USER and NATS_PASSWORD.")]
pub(crate) struct Worker {
    /// Shared folder or NATS server of the campaigns.
    #[arg(long, value_name = "DIR|nats://HOST")]
    pub(crate) exchange: PathBuf,
    /// Number of parallel runs [default: one per core].
    #[arg(short, long, value_name = "N", value_parser = parse_jobs)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Exit after this time without work. It should be longer than the campaign's --lease.
    #[arg(long, value_name = "TIME", value_parser = parse_time, default_value = "1min")]
    pub(crate) idle: Duration,
    /// Wait for further campaigns, without a time limit.
    #[arg(long, conflicts_with = "idle")]
    pub(crate) stay: bool,
    /// Work for the campaigns of this manifest, which must equal the campaign's. The flag may be repeated.
    #[arg(long, value_name = "FILE.toml")]
    pub(crate) manifest: Vec<PathBuf>,
}

/// Show the campaigns on an exchange: seeds, failures and workers.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass status --exchange /shared/exchange
  stormglass status --exchange nats://HOST --json")]
pub(crate) struct Status {
    /// Shared folder or NATS server of the campaigns.
    #[arg(long, value_name = "DIR|nats://HOST")]
    pub(crate) exchange: PathBuf,
}

/// One of several equal shares of the seeds, counted from 1.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Fraction {
    pub(crate) nth: u32,
    pub(crate) of: u32,
}

impl Fraction {
    pub(super) fn parse(text: &str) -> Result<Fraction, &'static str> {
        let numbers =
            text.split_once('/').and_then(|(nth, of)| nth.parse().ok().zip(of.parse().ok()));
        let (nth, of) = numbers
            .filter(|(nth, of)| (1..=*of).contains(nth))
            .ok_or("write 1/20 to 20/20 for twenty parts")?;
        Ok(Fraction { nth, of })
    }

    /// Its share of these seeds.
    pub(crate) fn seeds(self, all: &Range<u64>) -> Range<u64> {
        let count = u128::from(all.end - all.start);
        let end = |nth: u32| all.start + (count * u128::from(nth) / u128::from(self.of)) as u64;
        end(self.nth - 1)..end(self.nth)
    }
}

pub(super) fn parse_lease(text: &str) -> Result<Duration, &'static str> {
    let allowed = Duration::from_millis(200)..=Duration::from_hours(1);
    parse_time(text)
        .ok()
        .filter(|lease| allowed.contains(lease))
        .ok_or("write a time from 200ms to 1h")
}
