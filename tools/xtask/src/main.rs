//! `cargo xtask`: runs the checks of `.ci/checks.toml` in a [mirror] of the checkout, which keeps its builds.

mod checks;
mod mirror;
mod packages;
mod passes;
mod process;
mod runner;
mod summary;

use std::process::ExitCode;

use clap::Parser;

use checks::Checks;
use mirror::Mirror;
use runner::Runner;

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// Runs the checks of this repository. CONTRIBUTING.md describes them.
#[derive(Parser)]
#[command(bin_name = "cargo xtask")]
enum Task {
    /// Run the lints and the daily tests whose inputs have changed since they last passed
    Test {
        /// Run only the matching tests, of any tier. Takes all arguments of `cargo nextest run`
        #[arg(allow_hyphen_values = true, trailing_var_arg = true)]
        filter: Vec<String>,
    },
    /// Run all checks that a change must pass. `.ci/run` first installs their tools
    Gate {
        /// Also run all shards
        #[arg(long, conflicts_with = "shard")]
        all: bool,
        /// Run this nightly shard in place of the gate; may be repeated
        #[arg(long, value_name = "NAME")]
        shard: Vec<String>,
    },
    /// Print the names of the nightly shards as JSON
    Shards,
    /// Run a command in the mirror, and copy the files that it changes back to the checkout
    Exec {
        #[arg(required = true, allow_hyphen_values = true, trailing_var_arg = true)]
        command: Vec<String>,
    },
}

fn main() -> ExitCode {
    match run(Task::parse()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::from(2)
        }
    }
}

/// Returns whether all checks of the task have passed.
fn run(task: Task) -> Result<bool> {
    let checkout = mirror::current_checkout()?;
    let checks = Checks::read(&checkout)?;
    let with_runner = |job: &dyn Fn(&Runner) -> Result| {
        let runner = Runner::new(Mirror::of(&checkout)?, &checks)?;
        job(&runner).map(|()| runner.finish())
    };
    match task {
        Task::Test { filter } if filter.is_empty() => with_runner(&|runner| runner.daily()),
        Task::Test { filter } => with_runner(&|runner| runner.filtered(&filter)),
        Task::Gate { all, shard: names } => {
            let shards = if all { checks.shards.iter().collect() } else { checks.named(&names)? };
            with_runner(&|runner| {
                if names.is_empty() {
                    runner.gate()?;
                }
                shards.iter().try_for_each(|shard| runner.check(shard))
            })
        }
        Task::Shards => {
            println!("{}", serde_json::to_string(&checks.shard_names())?);
            Ok(true)
        }
        Task::Exec { command } => with_runner(&|runner| runner.exec(&command)),
    }
}
