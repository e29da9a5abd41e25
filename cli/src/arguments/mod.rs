//! Subcommands, their options and their help texts.

mod campaign;
mod debug;
mod exchange;
mod executables;
mod exhaust;
mod history;
pub(crate) mod images;
mod incident;
mod new;
#[cfg(feature = "manifests")]
mod record;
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
pub(crate) use history::{EventOrder, History, Model};
pub(crate) use images::Images;
pub(crate) use incident::Incident;
pub(crate) use new::New;
#[cfg(feature = "manifests")]
pub(crate) use record::Record;
pub(crate) use values::Seeds;
use values::{parse_jobs, parse_range, parse_seed, parse_time};

/// The name that stands for all scenarios, or all bugs.
pub(crate) const ALL: &str = "all";

/// Find, shrink and replay failures of distributed systems in simulation.
#[derive(Debug, Parser)]
#[command(name = "stormglass", version, after_help = format!("{EXIT_CODES}\n\n{FIRST_STEPS}"))]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) command: Command,
    /// Print a single JSON object on standard output.
    #[arg(long, global = true)]
    pub(crate) json: bool,
}

pub(crate) const EXIT_CODES: &str = "\
Exit codes:
  0    passed; for replay: the log still fails in the same way
  1    a property was violated, or something expected was never seen;
       for replay: the failure no longer happens
  2    bad usage or unreadable input; standard error says what to do
  125  only with replay --bisect: this commit cannot be tested
  130  ended by Ctrl-C before anything failed (SIGTERM: 143, SIGHUP: 129)";

const FIRST_STEPS: &str = "\
First steps:
  stormglass list
  stormglass campaign all --seeds 1000
  stormglass new NAME
  stormglass new NAME --executables
  stormglass help COMMAND";

/// The subcommands by task, in the order of the help.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Start", &["new", "record", "list", "images"]),
    ("Search", &["campaign", "run", "exhaust", "prove"]),
    ("Many machines", &["merge", "worker", "status"]),
    (
        "Logs",
        &[
            "replay", "story", "explain", "walk", "debug", "exec", "files", "shrink", "convert",
            "corpus",
        ],
    ),
    ("Real systems", &["history", "incident"]),
    ("Test the tests", &["planted", "mutants"]),
];

/// The groups of the help, each with the subcommands that this build has.
pub(crate) fn groups(all: &clap::Command) -> [(&str, Vec<&clap::Command>); GROUPS.len()] {
    let find = |name: &&str| all.find_subcommand(name);
    GROUPS.map(|(title, names)| (title, names.iter().filter_map(find).collect()))
}

impl Arguments {
    /// Reads a command line, which begins with the name of the program.
    pub(crate) fn read(line: &[OsString]) -> Result<Arguments, clap::Error> {
        let mut all = Arguments::command();
        for command in all.get_subcommands_mut() {
            *command = std::mem::take(command).mut_args(pass_negative_numbers);
        }
        // Clap has only one list of subcommands, without headings.
        let mut help = "{about}\n\n{usage-heading} {usage}\n".to_owned();
        for (title, commands) in groups(&all) {
            help += &format!("\n{title}:\n");
            for command in commands {
                let about = command.get_about().unwrap_or_default();
                help += &format!("  {:10}{about}\n", command.get_name());
            }
        }
        let all = all.help_template(help + "\nOptions:\n{options}{after-help}");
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
    Run(Run),
    Campaign(Box<Campaign>),
    Merge(Merge),
    Worker(Worker),
    Status(Status),
    Planted(Planted),
    Mutants(Mutants),
    Exhaust(Exhaust),
    Replay(Replay),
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

/// List scenarios, or the bugs that can be planted in them.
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

/// Run one seed of a scenario.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass run SCENARIO --seed 7
  stormglass run SCENARIO --seed 7 --story
  stormglass run SCENARIO --seed 7 --planted BUG --json
  stormglass run stormglass.toml --seed 7 --calls")]
pub(crate) struct Run {
    /// Name of the scenario, or a manifest; `list` prints all names.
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

const DEFAULT_OUT: &str = "stormglass-logs";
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
if one was violated, with a shrunk log, or if no cluster can run with these numbers.")]
pub(crate) struct Prove {
    /// Strategy in YAML.
    pub(crate) strategy: PathBuf,
    /// Seeds to run: 20 for the first twenty, or 10..30 without its end.
    #[arg(long, value_name = "SEEDS", value_parser = parse_range, default_value = "0..400")]
    pub(crate) seeds: Range<u64>,
    /// Folder for the logs of failures.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT)]
    pub(crate) out: PathBuf,
    /// Replay this log of the strategy instead of running seeds.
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
    /// Folder for the logs of failures.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT)]
    pub(crate) out: PathBuf,
    /// Only this bug.
    #[arg(long, value_name = "BUG")]
    pub(crate) only: Option<String>,
    /// Also write the table to this file. If it has a table with further columns, they stay, and so do the rows of
    /// other bugs.
    #[arg(long, value_name = "FILE.md")]
    pub(crate) write: Option<PathBuf>,
    /// Also copy the log of each bug to this folder, as SCENARIO/BUG.json.
    #[arg(long, value_name = "DIR")]
    pub(crate) keep: Option<PathBuf>,
}

/// Replay a log and check that it still fails in the same way.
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
violation no longer happens; exit code 1). If the run passes without meeting a fault of the log, the text says inconclusive.

A log identifies messages, timers and steps by name, so a change of the code can make it miss \
them. --repair searches for a similar log that fails today in the same way: it varies numbers, \
times, kinds, nodes and random numbers of one deviation, then of two. If it finds none, it runs fresh seeds. \
If 1000 or more all pass, the bug is probably fixed. The exit code is 0 if a log fails today, 1 if none was found, 130 after Ctrl-C.

--bisect uses the exit codes of git bisect run: 1 if the bug is there, 0 if not, 125 if that \
cannot be decided. A log in the repository is read as of the commit at which the bisection began, \
because older commits may lack it.")]
pub(crate) struct Replay {
    /// Log to replay, .json or .bin.
    pub(crate) log: PathBuf,
    /// Use the exit codes of git bisect run.
    #[arg(long)]
    pub(crate) bisect: bool,
    /// Do not plant the bug that the log names.
    #[arg(long)]
    pub(crate) healthy: bool,
    /// Do not adapt the log to changed code. That saves up to minutes if the bug is gone.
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
    /// Search for a similar log that fails today, and write it.
    #[arg(long, conflicts_with = "bisect")]
    pub(crate) repair: bool,
    /// File for the repaired log [default: NAME.repaired.json beside the log].
    #[arg(long, value_name = "FILE", requires = "repair")]
    pub(crate) out: Option<PathBuf>,
    /// Number of similar logs that the search may try, and of fresh seeds after them.
    #[arg(long, alias = "tries", value_name = "N", default_value_t = DEFAULT_TRIES)]
    #[arg(requires = "repair", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) runs: u64,
    /// Time that the search may take, such as 90s or 8h.
    #[arg(long = "for", value_name = "TIME", value_parser = parse_time, requires = "repair")]
    pub(crate) time_limit: Option<Duration>,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

const DEFAULT_TRIES: u64 = 10_000;

/// Print the story of any log, or draw its run.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass story LOG
  stormglass story LOG --html page.html    an interactive page; open it in a browser
  stormglass story LOG --svg diagram.svg
  stormglass replay LOG --story            the story of today's run

--html and --svg draw today's run; the exit code is then that of replay. If this program does not \
have the scenario of the log, it still prints the story, and --html writes it to a page \
without a diagram.")]
pub(crate) struct Story {
    /// Log with the story, .json or .bin.
    pub(crate) log: PathBuf,
    /// Print long values in full; replays the log, since it contains only their beginnings.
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

/// Explain why the run of a log fails.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass explain LOG

Prints, in this order:
  the violation, the deviations that cause it, and the decisive steps
  how likely the failure is if the run continues by chance, from several moments on, and the step
    with which it became likely
  how far each deviation may move
  the most similar run that passes
  what the same run violates next

Ctrl-C ends the command with what is known by then.")]
pub(crate) struct Explain {
    /// Log to explain, .json or .bin.
    pub(crate) log: PathBuf,
    /// Time after which it prints what is known by then, such as 90s.
    #[arg(long = "for", value_name = "TIME", value_parser = parse_time)]
    pub(crate) time_limit: Option<Duration>,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

/// Walk through the run of a log step by step, back and forth.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass walk LOG

Prints each step with its effects and the states of all nodes, and reads a command from standard \
input: Enter for the next step, /WORD for the next one with a word, b state NAME for a breakpoint, \
r to run to it, h for all commands.")]
pub(crate) struct Walk {
    /// Log of the run, .json or .bin.
    pub(crate) log: PathBuf,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

/// Shrink a log to fewer and simpler deviations that still fail.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass shrink LOG
  stormglass shrink LOG --out smaller.json --runs 1000000
  stormglass shrink LOG --prove --prove-runs 5000000

--prove then tries all smaller lists of deviations. If one of them fails, it is shrunk and \
written; if none does, the log is as small as possible. docs/reference/shrinking.md defines which lists are \
tried.

Ctrl-C ends the command with the smallest log so far. Without --out, the next call continues from \
it.")]
pub(crate) struct Shrink {
    /// Log to shrink, .json or .bin.
    pub(crate) log: PathBuf,
    /// File for the smaller log [default: NAME.shrunk.json beside the log].
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// Number of runs that shrinking may take.
    #[arg(long, alias = "attempts", value_name = "N", default_value_t = SHRINK_ATTEMPTS)]
    pub(crate) runs: u64,
    /// Time that shrinking and --prove may take, such as 90s or 8h.
    #[arg(long = "for", value_name = "TIME", value_parser = parse_time)]
    pub(crate) time_limit: Option<Duration>,
    /// Number of threads [default: one per core].
    #[arg(short, long, value_name = "N", value_parser = parse_jobs)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Then try all smaller lists, from the smallest up.
    #[arg(long)]
    pub(crate) prove: bool,
    /// Number of runs that --prove may take.
    #[arg(long, alias = "budget", value_name = "N", default_value_t = DEFAULT_BUDGET)]
    #[arg(requires = "prove")]
    pub(crate) prove_runs: u64,
    /// Number of events after which --prove ends a run [default: twice those of the log, plus 100].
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

/// Convert a log between JSON (.json) and the compact form (.bin).
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass convert LOG.bin LOG.json
  stormglass convert LOG.json LOG.bin
  stormglass convert LOG.json LOG.json    updates the story

A log that still replays exactly gets the story of today's run.")]
pub(crate) struct Convert {
    /// Log to read.
    #[arg(value_name = "IN")]
    pub(crate) from: PathBuf,
    /// File to write; its extension selects the form.
    #[arg(value_name = "OUT")]
    pub(crate) to: PathBuf,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

/// Replay all logs below a folder; each must be exact.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass corpus
  stormglass corpus findings --json")]
pub(crate) struct Corpus {
    /// Folder with the logs.
    #[arg(default_value = "corpus")]
    pub(crate) folder: PathBuf,
    /// Manifest of the logs, if they are of executables.
    #[arg(long, value_name = "FILE.toml")]
    pub(crate) manifest: Vec<PathBuf>,
}
