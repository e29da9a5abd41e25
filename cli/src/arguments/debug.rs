use std::path::PathBuf;

use clap::Args;

use super::LogManifest;

/// Start gdb on the run of a replay log, stopped at one of its steps.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass debug LOG
  stormglass debug LOG --step 24
  stormglass debug LOG -- -batch -ex 'info locals'

For a state machine, gdb stops at the start of its step function. For a function or an executable, it \
stops in the first thread that continues in the step. Virtual time stands still meanwhile. The command needs Linux.")]
pub(crate) struct Debugger {
    /// Replay log, as a campaign has written it: .json or .bin.
    pub(crate) log: PathBuf,
    /// Number of the step in the story [default: the decisive one].
    #[arg(long, value_name = "N")]
    pub(crate) step: Option<usize>,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
    /// Further arguments for gdb, after --.
    #[arg(last = true, value_name = "GDB")]
    pub(crate) arguments: Vec<String>,
}
