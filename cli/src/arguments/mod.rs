//! Subcommands, their options and their help texts.

mod campaign;
mod debug;
mod exchange;
mod executables;
mod exhaust;
mod findings;
mod flow;
pub(crate) mod help;
mod history;
pub(crate) mod images;
mod incident;
mod new;
#[cfg(feature = "manifests")]
mod record;
mod setup;
mod test;
mod values;

use std::ffi::OsString;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Arg, Args, CommandFactory, FromArgMatches, Parser, Subcommand};
use stormglass_campaign::SHRINK_ATTEMPTS;

pub(crate) use campaign::{Campaign, Reporting};
pub(crate) use debug::Debugger;
pub(crate) use exchange::{Fraction, Merge, Status, Worker};
pub(crate) use executables::{Exec, Files, LogManifest};
pub(crate) use exhaust::Exhaust;
pub(crate) use findings::{Accept, Confirm};
pub(crate) use flow::Flow;
pub(crate) use history::{EventOrder, History, Model};
pub(crate) use images::Images;
pub(crate) use incident::Incident;
pub(crate) use new::New;
#[cfg(feature = "manifests")]
pub(crate) use record::Record;
pub(crate) use setup::{Completions, Doctor, Schema};
pub(crate) use test::Test;
pub(crate) use values::Seeds;
use values::{parse_jobs, parse_range, parse_seed, parse_time};

/// The name that stands for all scenarios, or all bugs.
pub(crate) const ALL: &str = "all";

/// Inject faults into a distributed system in a deterministic simulation, and replay its failures.
#[derive(Debug, Parser)]
#[command(name = "stormglass", version, after_help = help::EXIT_CODES)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) command: Command,
    /// Print a single JSON object on standard output.
    #[arg(long, global = true)]
    pub(crate) json: bool,
}

impl Arguments {
    /// Reads a command line, which begins with the name of the program.
    pub(crate) fn read(line: &[OsString]) -> Result<Arguments, clap::Error> {
        let mut all = Arguments::command();
        for command in all.get_subcommands_mut() {
            *command = std::mem::take(command).mut_args(pass_negative_numbers);
        }
        let template = help::template(&all);
        let all = all.help_template(template);
        Arguments::from_arg_matches(&all.try_get_matches_from(line)?)
    }
}

/// Passes `-1` to the parser of a number, which explains the mistake. Clap would take it for a flag.
fn pass_negative_numbers(argument: Arg) -> Arg {
    match argument.get_value_names().and_then(|names| names.first()).map(|name| name.as_str()) {
        Some("N" | "SEEDS" | "TIME" | "EVENTS" | "MIB") => argument.allow_hyphen_values(true),
        _ => argument,
    }
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    New(New),
    #[cfg(feature = "manifests")]
    Record(Record),
    List(List),
    Images(Images),
    Doctor(Doctor),
    Completions(Completions),
    Schema(Schema),
    Run(Run),
    Test(Box<Test>),
    Campaign(Box<Campaign>),
    Merge(Merge),
    Worker(Worker),
    Status(Status),
    Planted(Planted),
    Mutants(Mutants),
    Exhaust(Exhaust),
    Replay(Replay),
    Accept(Accept),
    Flow(Flow),
    Confirm(Confirm),
    Story(Story),
    Explain(Explain),
    Walk(Walk),
    Debug(Debugger),
    Exec(Exec),
    Files(Files),
    Shrink(Shrink),
    #[command(hide = true)]
    Shrinking(Shrinking),
    Convert(Convert),
    Corpus(Corpus),
    History(History),
    Incident(Incident),
    #[cfg(feature = "scenarios")]
    Prove(Prove),
}

/// List the scenarios of this program, or the bugs that can be planted in them.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass list
  stormglass list SCENARIO
  stormglass list 'NAME-*'
  stormglass list --json")]
pub(crate) struct List {
    /// Names of scenarios, patterns such as 'NAME-*', or all; lists their bugs.
    #[arg(value_name = "SCENARIO")]
    pub(crate) scenarios: Vec<String>,
}

/// Run a single seed, and print its verdict.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass run stormglass.toml --seed 7
  stormglass run stormglass.toml --seed 7 --story
  stormglass run stormglass.toml --seed 7 --calls
  stormglass run SCENARIO --seed 7 --planted BUG --json")]
pub(crate) struct Run {
    /// A manifest, a Compose file, or a scenario that `list` prints.
    pub(crate) scenario: String,
    /// Seed of the run.
    #[arg(long, value_name = "N", value_parser = parse_seed)]
    pub(crate) seed: u64,
    /// Plant this bug.
    #[arg(long, value_name = "BUG")]
    pub(crate) planted: Option<String>,
    /// Print the story of the run.
    #[arg(long)]
    pub(crate) story: bool,
    /// Print long values of the story in full.
    #[arg(long, requires = "story")]
    pub(crate) full: bool,
    /// Print the system calls of executables, each with its time and node.
    #[arg(long, conflicts_with = "story")]
    pub(crate) calls: bool,
}

pub(crate) const DEFAULT_OUT: &str = "stormglass-logs";
const DEFAULT_BUDGET: u64 = 1_000_000;

/// Run a strategy of the fabric as a cluster and check its guarantees.
#[cfg(feature = "scenarios")]
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass prove STRATEGY.yaml
  stormglass prove STRATEGY.yaml --seeds 5000
  stormglass prove STRATEGY.yaml --json

There are two guarantees: at most one node decides at any time (no split-brain), and after all \
faults the cluster recovers within a time that follows from the strategy's own numbers. The first \
seeds only crash nodes, to measure times; the others have all faults. A strategy that fails in the \
first seeds is not run in the others.

The exit code is 0 if both guarantees held, even if the strategy's numbers fail a check. It is 1 \
if one was violated, with a shrunk replay log, or if no cluster can run with these numbers.")]
pub(crate) struct Prove {
    /// Strategy in YAML.
    pub(crate) strategy: PathBuf,
    /// Seeds to run: 20 for the first twenty, or 10..30 without its end.
    #[arg(long, value_name = "SEEDS", value_parser = parse_range, default_value = "0..400")]
    pub(crate) seeds: Range<u64>,
    /// Folder for the replay logs of failures.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT)]
    pub(crate) out: PathBuf,
    /// Repeat the run of this replay log instead of running seeds.
    #[arg(long, value_name = "LOG", conflicts_with_all = ["seeds", "out"])]
    pub(crate) replay: Option<PathBuf>,
    /// Print the story of the replay.
    #[arg(long, requires = "replay")]
    pub(crate) story: bool,
}

/// Mutate the code of a machine, and list what no property notices.
#[derive(Debug, Args)]
#[command(
    disable_help_flag = true,
    after_help = "\
Examples:
  stormglass mutants PACKAGE
  stormglass mutants --help"
)]
pub(crate) struct Mutants {
    /// Arguments of the program stormglass-mutants.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    pub(crate) arguments: Vec<OsString>,
}

/// Plant each bug and check that the expected property finds it.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass planted
  stormglass planted SCENARIO --seeds 200
  stormglass planted 'NAME-*'
  stormglass planted SCENARIO --only BUG
  stormglass planted all --keep corpus --write corpus/bugs.md

The exit code is 0 if the expected property found each bug. Ctrl-C ends the command with a table \
of the bugs that are done; an incomplete table is not written to a file.")]
pub(crate) struct Planted {
    /// Names of scenarios, patterns such as 'NAME-*', or all.
    #[arg(default_value = ALL, value_name = "SCENARIO")]
    pub(crate) scenarios: Vec<String>,
    /// Seeds to run: 20 for the first twenty, or 10..30 without its end.
    #[arg(long, value_name = "SEEDS", value_parser = parse_range, default_value = "0..2000")]
    pub(crate) seeds: Range<u64>,
    /// Folder for the replay logs of failures.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT)]
    pub(crate) out: PathBuf,
    /// Only this bug.
    #[arg(long, value_name = "BUG")]
    pub(crate) only: Option<String>,
    /// Also write the table to this file. If it has a table with further columns, they stay, and so do the rows of
    /// other bugs.
    #[arg(long, value_name = "FILE.md")]
    pub(crate) write: Option<PathBuf>,
    /// Also copy the replay log of each bug to this folder, as SCENARIO/BUG.json.
    #[arg(long, value_name = "DIR")]
    pub(crate) keep: Option<PathBuf>,
}

/// Repeat the run of a replay log, and check that it still fails.
#[derive(Debug, Default, Args)]
#[command(after_help = "\
Examples:
  stormglass replay LOG
  stormglass replay LOG --story
  stormglass replay LOG --healthy
  stormglass replay LOG --repair
  stormglass replay LOG --repair --out LOG --runs 100000
  git bisect run sh -c 'cargo build --release || exit 125
    target/release/stormglass replay LOG --bisect'

Verdicts: exact (the same run), drifted (the same violation, but the run has changed), absent (the \
violation no longer happens; exit code 1). If the run passes without meeting a fault of the replay log, the verdict is shown as inconclusive.

A replay log identifies messages, timers and steps by name, so it can miss them after a change of the \
code. --repair searches for a similar replay log that fails today in the same way: it varies the numbers, \
times, kinds, nodes and random numbers of one fault, then of two. If it finds none, it runs fresh seeds. \
If 1000 or more seeds all pass, the bug is probably fixed. The exit code is 0 if a replay log fails today, 1 if none was found, and 130 after Ctrl-C.

--bisect uses the exit codes of git bisect run: 1 if the bug is there, 0 if not, 125 if that \
cannot be decided. A replay log in the repository is read as of the commit at which the bisection began, \
because older commits may lack it.")]
pub(crate) struct Replay {
    /// Replay log, as a campaign has written it: .json or .bin.
    pub(crate) log: PathBuf,
    /// Use the exit codes of git bisect run.
    #[arg(long)]
    pub(crate) bisect: bool,
    /// Do not plant the bug that the replay log names.
    #[arg(long)]
    pub(crate) healthy: bool,
    /// Do not adapt the replay log to changed code, which can take minutes if the bug is gone.
    #[arg(long, conflicts_with_all = ["repair", "calls"])]
    pub(crate) as_written: bool,
    /// Print the story of today's run.
    #[arg(long)]
    pub(crate) story: bool,
    /// Print long values of the story in full.
    #[arg(long, requires = "story", conflicts_with = "repair")]
    pub(crate) full: bool,
    /// Print the system calls of executables, each with its time and node.
    #[arg(long, conflicts_with_all = ["story", "repair", "bisect"])]
    pub(crate) calls: bool,
    /// Search for a similar replay log that fails today, and write it.
    #[arg(long, conflicts_with = "bisect")]
    pub(crate) repair: bool,
    /// File for the repaired replay log [default: NAME.repaired.json beside LOG].
    #[arg(long, value_name = "FILE", requires = "repair")]
    pub(crate) out: Option<PathBuf>,
    /// Number of similar replay logs that --repair may try, and of fresh seeds after them.
    #[arg(long, visible_alias = "tries", value_name = "N", default_value_t = DEFAULT_TRIES)]
    #[arg(requires = "repair", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) runs: u64,
    /// Time that --repair may take, such as 90s or 8h.
    #[arg(long = "for", value_name = "TIME", value_parser = parse_time, requires = "repair")]
    pub(crate) time_limit: Option<Duration>,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

const DEFAULT_TRIES: u64 = 10_000;

/// Print the story (the trace) that a replay log contains, or draw its run.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass story LOG
  stormglass story LOG --html page.html    an interactive page; open it in a browser
  stormglass story LOG --svg diagram.svg
  stormglass replay LOG --story            the story of today's run

--html and --svg draw today's run; the exit codes of replay then apply. If this program does not \
have the scenario of the replay log, it still prints the story, and --html writes it to a page \
without a diagram.")]
pub(crate) struct Story {
    /// Replay log, as a campaign has written it: .json or .bin.
    pub(crate) log: PathBuf,
    /// Print long values in full. This repeats the run, since a replay log has only their beginnings.
    #[arg(long, conflicts_with_all = ["html", "svg"])]
    pub(crate) full: bool,
    /// Write a page with a space-time diagram and the details of each step; - is standard output.
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    /// Write only the diagram; - is standard output.
    #[arg(long, value_name = "FILE")]
    pub(crate) svg: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

/// Explain why the run of a replay log fails.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass explain LOG

The command prints, in this order:
  the violation, the deviations that cause it, and the decisive steps
  how likely the failure is if the run continues by chance, from several moments on, and the step
    with which it became likely
  how far each deviation may move
  the most similar run that passes
  what the same run violates next

After Ctrl-C, the command prints its results so far. Without --for and --json, the text for a large \
application is cached, and lacks the likelihoods if its other parts take over 2 s.")]
pub(crate) struct Explain {
    /// Replay log, as a campaign has written it: .json or .bin.
    pub(crate) log: PathBuf,
    /// Time after which the command prints its results so far, such as 90s.
    #[arg(long = "for", value_name = "TIME", value_parser = parse_time)]
    pub(crate) time_limit: Option<Duration>,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

/// Step through the run of a replay log, forwards and backwards.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass walk LOG

The command prints each step with its effects and the states of all nodes, and reads a command from standard \
input: Enter for the next step, /WORD for the next one with a word, b state NAME for a breakpoint, \
r to run to it, h for all commands.")]
pub(crate) struct Walk {
    /// Replay log, as a campaign has written it: .json or .bin.
    pub(crate) log: PathBuf,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

/// Shrink (minimize) a replay log to fewer and simpler faults that still fail.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass shrink LOG
  stormglass shrink LOG --out smaller.json --runs 1000000
  stormglass shrink LOG --prove --prove-runs 5000000

--prove then tries all smaller lists of deviations. If one of them fails, it is shrunk and \
written; if none does, the replay log is as small as possible. docs/reference/shrinking.md defines which lists are \
tried.

Ctrl-C ends the command with the smallest replay log so far. Without --out, the next call continues from \
it.")]
pub(crate) struct Shrink {
    /// Replay log, as a campaign has written it: .json or .bin.
    pub(crate) log: PathBuf,
    /// File for the smaller replay log [default: NAME.shrunk.json beside LOG].
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// Number of runs that shrinking may take.
    #[arg(long, visible_alias = "attempts", value_name = "N", default_value_t = SHRINK_ATTEMPTS)]
    pub(crate) runs: u64,
    /// Time that shrinking and --prove may take, such as 90s or 8h.
    #[arg(long = "for", value_name = "TIME", value_parser = parse_time)]
    pub(crate) time_limit: Option<Duration>,
    /// Number of parallel runs [default: one per core].
    #[arg(short, long, value_name = "N", value_parser = parse_jobs)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// After shrinking, try all smaller lists of faults, from the smallest up.
    #[arg(long)]
    pub(crate) prove: bool,
    /// Number of runs that --prove may take.
    #[arg(long, visible_alias = "budget", value_name = "N", default_value_t = DEFAULT_BUDGET)]
    #[arg(requires = "prove")]
    pub(crate) prove_runs: u64,
    /// Number of events after which --prove ends a run [default: twice the events of LOG, plus 100].
    #[arg(long, value_name = "EVENTS", requires = "prove")]
    pub(crate) within: Option<u64>,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

/// Moved to `stormglass-bench`.
#[derive(Debug, Args)]
#[command(disable_help_flag = true)]
pub(crate) struct Shrinking {
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    pub(crate) arguments: Vec<OsString>,
}

/// Convert a replay log between JSON (.json) and the compact form (.bin).
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass convert LOG.bin LOG.json
  stormglass convert LOG.json LOG.bin
  stormglass convert LOG.json LOG.json    updates the story

A replay log that still replays exactly gets the story of today's run.")]
pub(crate) struct Convert {
    /// Replay log to read.
    #[arg(value_name = "IN")]
    pub(crate) from: PathBuf,
    /// File to write; its extension selects the form.
    #[arg(value_name = "OUT")]
    pub(crate) to: PathBuf,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

/// Check that each replay log below a folder still fails exactly as recorded.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass corpus
  stormglass corpus findings --json")]
pub(crate) struct Corpus {
    /// Folder with the replay logs.
    #[arg(default_value = "corpus")]
    pub(crate) folder: PathBuf,
    /// Manifest of the replay logs, if their nodes are executables.
    #[arg(long, value_name = "FILE.toml")]
    pub(crate) manifest: Vec<PathBuf>,
}
