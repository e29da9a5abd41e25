use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use stormglass_campaign::SHRINK_ATTEMPTS;
use stormglass_campaign::internal::SweepSize;

use super::DEFAULT_OUT;
use super::exchange::{Fraction, parse_lease};
use super::values::{Seeds, parse_jobs, parse_runs, parse_time};

const MACHINES: &str = "Many computers";
const NIGHTS: &str = "Nightly campaigns";

/// Run many seeds with injected faults, and write a shrunk replay log of each failure.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass campaign stormglass.toml
  stormglass campaign compose.yaml --seeds 100
  stormglass campaign stormglass.toml --for 10min --junit report.xml
  stormglass campaign stormglass.toml --seeds 1000.. --fail-fast
  stormglass campaign stormglass.toml --watch --fail-fast
  stormglass campaign stormglass.toml --for 8h --out findings --resume
  stormglass campaign stormglass.toml --for 8h --ledger ledger
  stormglass campaign stormglass.toml --twice
  stormglass campaign stormglass.toml --json > old.json
  stormglass campaign stormglass.toml --compare old.json
  stormglass campaign stormglass.toml --seeds 100000 --part 3/20
  stormglass campaign stormglass.toml --for 8h --exchange /shared/exchange
  stormglass campaign SCENARIO OTHER 'NAME-*' -j 4
  stormglass campaign SCENARIO --planted BUG
  stormglass campaign all --beyond

Each seed is one run with its own faults, such as partitions, packet loss and killed processes. A run \
fails if a checker finds a violated property (an invariant).

The replay log of a failure is on disk as soon as the failure is found. Ctrl-C ends a campaign with its \
report. The report ends with the verdict, the stories of the first and the smallest \
failure, and the replay logs of the other failures. Failures of executables are ranked by their damage, and \
failures of other scenarios by their frequency.

A campaign of 1000 seeds or more also fails if a \"sometimes\" property was never seen, and one of \
10000 or more if an expected counter was never raised. Fewer seeds may miss them by chance, which is \
only reported. With --planted, exit code 1 means that the bug was found.

With --compare, the exit code depends on the comparison alone: 1 if the new campaign is worse or \
found a failure that the earlier one did not, otherwise 0. Worse means: a new failure; a \
\"sometimes\" property, an expected counter, or a pair of state and input kind that is no longer \
reached; a median or 99th percentile of recovery that is longer by more than a tenth; a failing \
scenario that the earlier report lacks. Differences that chance explains do not count: if the \
seeds differ, a rare one is reported with \"too few seeds to tell\". Speed is not compared.

With --ledger, the exit code is 1 only if a failure is new, back or overdue, if coverage or recovery \
is worse, if seeds are missing, or if the canary was not found. With --part it is 0 once the part \
is written, since `merge` gives the verdict.")]
pub(crate) struct Campaign {
    /// Manifests or Compose files; or names of scenarios, patterns such as 'NAME-*', or all.
    #[arg(required = true, value_name = "SCENARIO")]
    pub(crate) scenarios: Vec<String>,
    /// Seeds to run: 20 for the first twenty, 10..30 without its end, or 10.. with no end [default:
    /// 1000; 3 for flows; no end with --for; with --ledger, those after the last night].
    #[arg(long, value_name = "SEEDS", value_parser = Seeds::parse)]
    pub(crate) seeds: Option<Seeds>,
    /// Time limit of search and shrinking, such as 90s or 8h, divided equally among the scenarios.
    #[arg(long = "for", value_name = "TIME", value_parser = parse_time)]
    pub(crate) time_limit: Option<Duration>,
    /// Most runs of the sweep, which breaks the steps of a manifest's requests: a number, or all
    /// [default: all for flows without --seeds; otherwise 5 for each seed, and 0 with fewer than 10 seeds].
    #[arg(long, value_name = "RUNS", value_parser = parse_runs)]
    #[arg(conflicts_with = "beyond")]
    pub(crate) sweep: Option<u64>,
    /// Sweep each step with each fault, and not only the durable effects. That can take hours.
    #[arg(long, conflicts_with = "beyond")]
    pub(crate) unreduced: bool,
    /// Sweep again, although the cache has the results of unchanged flows.
    #[arg(long)]
    pub(crate) anew: bool,
    /// Start no further seed or scenario after the first failure.
    #[arg(long, conflicts_with_all = ["part", "exchange", "ledger"])]
    pub(crate) fail_fast: bool,
    /// Begin again after each change of a file beside the manifest, and first replay the last
    /// failures. Ctrl-C ends it.
    #[arg(long, conflicts_with_all = ["part", "exchange", "ledger", "resume", "junit"])]
    pub(crate) watch: bool,
    /// This is a round of --watch. The next round has other files, so it could resume no checkpoint.
    #[arg(long, hide = true)]
    pub(crate) watched: bool,
    /// Number of parallel runs [default: one per core].
    #[arg(short, long, value_name = "N", value_parser = parse_jobs)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Plant this bug; with all, run one campaign per bug.
    #[arg(long, value_name = "BUG")]
    pub(crate) planted: Option<String>,
    /// Count known defects, warnings and the baseline as failures.
    #[arg(long)]
    pub(crate) strict: bool,
    /// Check determinism: run each seed in two processes, and fail if the runs differ.
    #[arg(long)]
    pub(crate) twice: bool,
    /// Let faults destroy more than the scenario tolerates, with clock errors ten times as large,
    /// and check only the properties that must always hold.
    #[arg(long)]
    pub(crate) beyond: bool,
    /// Continue an interrupted campaign with the same arguments, or start it if there is none.
    /// --for limits the total time.
    #[arg(long)]
    pub(crate) resume: bool,
    /// Run the Ith of N equal shares of the seeds, and write it to --out for `merge`.
    #[arg(long, value_name = "I/N", value_parser = Fraction::parse, help_heading = MACHINES)]
    #[arg(conflicts_with_all = ["exchange", "junit", "sarif", "compare", "github", "bisect_with"])]
    pub(crate) part: Option<Fraction>,
    /// Share the seeds with workers, through a folder or a NATS server. The same command continues
    /// the campaign.
    #[arg(long, value_name = "DIR|nats://HOST", help_heading = MACHINES)]
    pub(crate) exchange: Option<PathBuf>,
    /// Leave the search to the workers.
    #[arg(long, requires = "exchange", conflicts_with = "jobs", help_heading = MACHINES)]
    pub(crate) coordinate_only: bool,
    /// Time without a heartbeat after which a worker's seeds go to others.
    #[arg(long, value_name = "TIME", value_parser = parse_lease, default_value = "30s")]
    #[arg(requires = "exchange", help_heading = MACHINES)]
    pub(crate) lease: Duration,
    #[command(flatten)]
    pub(crate) reporting: Reporting,
    /// Also run 2000 seeds with this bug planted. The campaign is valid only if they find it.
    #[arg(long, value_name = "BUG", requires = "ledger", help_heading = NIGHTS)]
    pub(crate) canary: Option<String>,
}

// The options that `campaign` and `merge` share.
#[derive(Debug, Args)]
pub(crate) struct Reporting {
    /// Folder for the replay logs of failures.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT)]
    pub(crate) out: PathBuf,
    /// Also write a JUnit report, with one test case per scenario.
    #[arg(long, value_name = "FILE.xml")]
    pub(crate) junit: Option<PathBuf>,
    /// Also write the findings as SARIF, for code scanning.
    #[arg(long, value_name = "FILE.sarif", conflicts_with = "ledger")]
    pub(crate) sarif: Option<PathBuf>,
    /// Also write annotations and a job summary for GitHub Actions.
    #[arg(long)]
    pub(crate) github: bool,
    /// Also list each buggify point and each fault of a call, with its counts.
    #[arg(long)]
    pub(crate) coverage: bool,
    /// Compare with the --json output of an earlier campaign.
    #[arg(long, value_name = "OLD.json")]
    pub(crate) compare: Option<PathBuf>,
    /// Number of runs that shrinking one failure may take. Writing its summary may take as many again.
    #[arg(long, visible_alias = "shrink-attempts", value_name = "N", default_value_t = SHRINK_ATTEMPTS)]
    pub(crate) shrink_runs: u64,
    /// Time that shrinking one failure may take, with its summary and its page, such as 30s.
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub(crate) shrink_for: Option<Duration>,
    /// Folder with the failures of earlier nights. The campaign updates it, and reports the changes.
    #[arg(long, value_name = "DIR", conflicts_with = "compare", help_heading = NIGHTS)]
    pub(crate) ledger: Option<PathBuf>,
    /// Find the commit of each new failure. The shell command builds and starts this program, such
    /// as 'cargo run --example simulate --'.
    #[arg(long, value_name = "COMMAND", requires = "ledger", help_heading = NIGHTS)]
    pub(crate) bisect_with: Option<String>,
}

impl Campaign {
    pub(crate) fn sweep_size(&self) -> SweepSize {
        SweepSize { runs: self.sweep, is_unreduced: self.unreduced }
    }

    /// True if this process makes the whole sweep, as far as its time allows. The order of the runs then decides no result.
    pub(crate) fn may_defer_scripts(&self) -> bool {
        let is_whole = self.sweep.map_or(self.seeds.is_none(), |it| it == u64::MAX);
        self.is_here() && is_whole && !self.beyond && !self.unreduced && !self.resume
    }

    fn is_here(&self) -> bool {
        self.part.is_none() && self.exchange.is_none() && self.reporting.ledger.is_none()
    }

    /// True if no flag limits the sweep, or says how many seeds to run and where.
    pub(crate) fn has_usual_size(&self) -> bool {
        let is_whole = self.sweep.is_none_or(|it| it == u64::MAX) && !self.beyond;
        self.is_here() && is_whole && self.seeds.is_none() && self.time_limit.is_none()
    }
}
