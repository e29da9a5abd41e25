use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use super::values::{Seeds, parse_time};

/// Replay recordings of real nodes, and turn a failure into a replay log.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass incident node-1 node-2 node-3
  stormglass incident node-1 node-2 node-3 --story
  stormglass incident recordings --scenario SCENARIO --out LOG
  stormglass incident recordings --seeds 1000

The nodes were started with Driver::start_recorded. Their steps are repeated exactly, and the \
properties of the scenario are checked. If one is violated, similar runs are simulated until one \
fails in the same way. Its replay log is shrunk and written.

Without a violation, --seeds continues the simulated nodes from the end of the recordings, each \
time with other faults.

The exit code is 0 if all properties held, and 1 if one was violated, or if the current code takes \
another path than the recorded one.")]
pub(crate) struct Incident {
    /// Folders with the recordings of all nodes.
    #[arg(required = true, value_name = "FOLDER")]
    pub(crate) folders: Vec<PathBuf>,
    /// Scenario of the nodes [default: the only one that reads recordings].
    #[arg(long, value_name = "NAME")]
    pub(crate) scenario: Option<String>,
    /// Plant this bug in the simulated nodes. The recorded ones have their own.
    #[arg(long, value_name = "BUG")]
    pub(crate) planted: Option<String>,
    /// Print the story of the recorded steps.
    #[arg(long)]
    pub(crate) story: bool,
    /// Print long values of the story in full.
    #[arg(long, requires = "story")]
    pub(crate) full: bool,
    /// Continue with the faults of these seeds: 20 for the first twenty, 10..30 without its end, or
    /// 10.. with no end.
    #[arg(long, value_name = "SEEDS", value_parser = Seeds::parse)]
    pub(crate) seeds: Option<Seeds>,
    /// File for the replay log [default: incident.json].
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// Number of runs that the search may take; shrinking may take as many again.
    #[arg(long, visible_alias = "tries", value_name = "N", default_value_t = super::DEFAULT_TRIES)]
    pub(crate) runs: u64,
    /// Time that --seeds, or the search and shrinking, may take, such as 90s or 8h.
    #[arg(long = "for", value_name = "TIME", value_parser = parse_time)]
    pub(crate) time_limit: Option<Duration>,
}
