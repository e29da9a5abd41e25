//! Arguments of `test`.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use super::DEFAULT_OUT;
use super::values::{Seeds, parse_jobs, parse_time};

/// Run existing tests in other orders of their threads, without a manifest.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass test -- ./my-test --an-argument
  stormglass test -- cargo test -p queue
  stormglass test --for 10min -- go test ./...
  stormglass test --seeds 1000 -- pytest tests/test_pool.py -k closes
  stormglass test --print-manifest -- cargo test one_test > stormglass.toml

A test must end, and its exit status judges it. It meets only what any correct program survives: other \
orders of threads, short reads, and stalls of a few milliseconds.

`cargo test`, `go test` and pytest build and list their tests on this computer, and each test is then \
simulated alone. Any other program is one test. In a suite, a test with one thread and no TCP connection \
gets a single run, unless --seeds is given.

The exit code is 1 if a test fails, with or without faults, or could not be run.")]
pub(crate) struct Test {
    /// The test program or the test runner, with its arguments.
    #[arg(value_name = "PROGRAM", trailing_var_arg = true, required_unless_present = "step")]
    pub(crate) command: Vec<String>,
    /// Seeds of each test: 20 for the first twenty, or 10..30 without its end [default: 200 for up to 5 tests, down
    /// to 20 for 50, within a minute for each; no end with --for].
    #[arg(long, value_name = "SEEDS", value_parser = Seeds::parse)]
    pub(crate) seeds: Option<Seeds>,
    /// Time limit of all tests together, after their build, such as 90s or 8h.
    #[arg(long = "for", value_name = "TIME", value_parser = parse_time)]
    pub(crate) time_limit: Option<Duration>,
    /// Longest time for which a thread stands still. With 0s, threads only give way to each other.
    #[arg(long, value_name = "TIME", value_parser = parse_stall, default_value = "5ms")]
    pub(crate) longest_stall: Duration,
    /// Start no further test after the first failure.
    #[arg(long)]
    pub(crate) fail_fast: bool,
    /// Number of parallel runs [default: one per core].
    #[arg(short, long, value_name = "N", value_parser = parse_jobs)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Give the tests this variable. Replay logs contain its value.
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_variable)]
    pub(crate) env: Vec<(String, String)>,
    /// Give the tests the variables of this file. Replay logs contain only its path.
    #[arg(long, value_name = "FILE")]
    pub(crate) env_file: Vec<PathBuf>,
    /// Let the tests see this file or folder, which is outside of their project.
    #[arg(long, value_name = "PATH")]
    pub(crate) mount: Vec<PathBuf>,
    /// Do not repeat a test outside of the simulator if it fails without any fault.
    #[arg(long)]
    pub(crate) no_native_run: bool,
    /// Print the manifest of the only test, and do not search.
    #[arg(long, conflicts_with_all = ["seeds", "time_limit", "junit"])]
    pub(crate) print_manifest: bool,
    /// Folder for the replay logs of failures.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT)]
    pub(crate) out: PathBuf,
    /// Also write a JUnit report, with one test case per test.
    #[arg(long, value_name = "FILE.xml")]
    pub(crate) junit: Option<PathBuf>,
    /// Time that shrinking the failure of one test may take.
    #[arg(long, value_name = "TIME", value_parser = parse_time, default_value = "30s")]
    pub(crate) shrink_for: Duration,
    /// This is a child process, which does the work that this file describes.
    #[arg(long, hide = true, value_name = "FILE")]
    pub(crate) step: Option<PathBuf>,
}

fn parse_stall(text: &str) -> Result<Duration, &'static str> {
    let time = humantime::parse_duration(text).ok().filter(|it| *it <= Duration::from_hours(1));
    time.ok_or("write a time from 0s to 1h, such as 50ms")
}

fn parse_variable(text: &str) -> Result<(String, String), &'static str> {
    match text.split_once('=') {
        Some((name, value)) if !name.is_empty() => Ok((name.to_owned(), value.to_owned())),
        _ => Err("write NAME=VALUE, or name a file of secrets with --env-file"),
    }
}
