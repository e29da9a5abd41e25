//! Arguments for the logs of executables.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

// The options that choose the manifest of a log.
#[derive(Debug, Default, Args)]
pub(crate) struct LogManifest {
    /// Manifest of the run [default: the file in the current folder that the replay log names].
    #[arg(long, value_name = "FILE.toml")]
    pub(crate) manifest: Option<PathBuf>,
    /// Use the manifest that the replay log contains. Its commands run on this computer, without a sandbox.
    #[arg(long, conflicts_with = "manifest")]
    pub(crate) trust_log: bool,
    /// Take all images by their digests in the replay log, or by their current names [default: digests only for images from registries].
    #[arg(long, value_name = "WHICH", value_parser = ["log", "current"])]
    pub(crate) images: Option<String>,
}

/// Copy the files of a node out of the run of a replay log.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass files LOG --node db-0 --into dump
  stormglass files LOG --node db-0 --step 120 --into dump

The command copies the files that the node has written or was given, as its processes see them. For a node that \
is down, these are the files with which it will start again. Files of this computer are left out.")]
pub(crate) struct Files {
    /// Replay log, as a campaign has written it: .json or .bin.
    pub(crate) log: PathBuf,
    /// Host name or number of the node.
    #[arg(long, value_name = "NAME")]
    pub(crate) node: String,
    /// Step of the story after which the command acts [default: the end of the run].
    #[arg(long, value_name = "N")]
    pub(crate) step: Option<usize>,
    /// Folder for the files, which must not exist yet.
    #[arg(long, value_name = "DIR")]
    pub(crate) into: PathBuf,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

/// Run a command or a shell inside a node, at a step of a replay log.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass exec LOG --node db-0
  stormglass exec LOG --node db-0 --step 120 -- psql -U postgres -c 'table orders'

The command runs in a copy of the run, with the node's files, variables, user and network. All nodes \
continue, without further faults and requests; faults that have begun end as planned. A node whose \
server has ended keeps its files. Virtual time stands still while you type, and errors then go to \
standard output.

The command has pipes, and no terminal. It may print 16 MiB at one moment; its input, and its output \
with --json, end at 256 MiB. The exit code is 1 if its status is not 0.")]
pub(crate) struct Exec {
    /// Replay log, as a campaign has written it: .json or .bin.
    pub(crate) log: PathBuf,
    /// Host name or number of the node.
    #[arg(long, value_name = "NAME")]
    pub(crate) node: String,
    /// Step of the story after which the command acts [default: the end of the run].
    #[arg(long, value_name = "N")]
    pub(crate) step: Option<usize>,
    /// Pass standard input to the command. The shell always gets it.
    #[arg(short, long)]
    pub(crate) interactive: bool,
    /// Virtual time within which the command must end, or read your next line.
    #[arg(long, value_name = "TIME", value_parser = super::parse_time, default_value = "1min")]
    pub(crate) within: Duration,
    /// Time for which a background process keeps the run of a large application for your next command. 0s ends that process.
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration, default_value = "5min")]
    pub(crate) keep: Duration,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
    /// The executable and its arguments, after -- [default: sh].
    #[arg(last = true, value_name = "COMMAND")]
    pub(crate) command: Vec<String>,
}
