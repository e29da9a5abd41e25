//! Mutation testing of a simulated machine: `docs/guide/mutants.md` is the manual.
//!
//! [`find`] lists the mutants of a package. [`sources`] writes a copy with all of them, each behind a switch (mutant
//! schemata). [`cargo`] builds the user's command with that copy, [`trial`] runs its campaigns with one mutant at a
//! time, and [`report`] lists the survivors.

#![forbid(unsafe_code)]

mod cargo;
mod find;
mod mutant;
mod report;
mod sources;
mod trial;

use std::fmt::Display;
use std::io::Write as _;
use std::num::NonZeroUsize;
use std::path::Path;
use std::process::ExitCode;

use clap::Parser;

use crate::cargo::Project;
use crate::report::Report;
use crate::sources::Sources;
use crate::trial::Trials;

/// Change the code of a machine in many small ways, and list the changes that no property notices.
#[derive(Parser)]
#[command(
    version,
    after_help = "\
Examples:
  stormglass mutants my-machine
  stormglass mutants my-machine 'NAME-*' --bin my-command --seeds 0..500
  stormglass mutants my-machine --only src/election.rs

Run it in a Cargo workspace; no source file is changed. The exit code is 0 if all mutants die, 1 if \
some survive, and 2 after an error."
)]
struct Arguments {
    /// The package whose library is mutated.
    package: String,
    /// Names of scenarios, patterns such as 'NAME-*', or all.
    #[arg(default_value = "all", value_name = "SCENARIO")]
    scenarios: Vec<String>,
    /// The example that calls `stormglass::cli::main`.
    #[arg(long, value_name = "NAME", default_value = "simulate")]
    example: String,
    /// The binary that calls it, in place of an example.
    #[arg(long, value_name = "NAME", conflicts_with = "example")]
    bin: Option<String>,
    /// The Cargo profile.
    #[arg(long, value_name = "NAME", default_value = "release")]
    profile: String,
    /// Seeds for each mutant and scenario: 20 for the first twenty, or 10..30 without its end.
    #[arg(long, value_name = "SEEDS", default_value = "0..200", value_parser = parse_seeds)]
    seeds: String,
    /// Try only mutants whose file, function or code contains this text; may be repeated.
    #[arg(long, value_name = "TEXT")]
    only: Vec<String>,
    /// Leave out mutants whose file, function or code contains this text; may be repeated.
    #[arg(long, value_name = "TEXT")]
    skip: Vec<String>,
    /// Number of mutants that run at a time [default: one per core].
    #[arg(short, long, value_name = "N")]
    jobs: Option<NonZeroUsize>,
    /// Print a single JSON object with all mutants.
    #[arg(long)]
    json: bool,
}

fn parse_seeds(text: &str) -> Result<String> {
    let number = |text: &str| text.trim().replace('_', "").parse::<u64>().ok();
    let (start, end) = text.split_once("..").unwrap_or(("0", text));
    match number(start).zip(number(end)) {
        Some((start, end)) if start < end => Ok(format!("{start}..{end}")),
        _ => Err("write a range that is not empty, such as 0..200".to_owned()),
    }
}

/// An error is a message for the user.
type Result<T> = std::result::Result<T, String>;

/// Adds the path to the error of a file.
fn in_file<E: Display>(path: &Path) -> impl Fn(E) -> String {
    move |error| format!("{}: {error}", path.display())
}

/// Prints a line on standard error. Ignores errors: the reader may be gone.
fn say(line: &str) {
    let _ = writeln!(std::io::stderr(), "{line}");
}

fn main() -> ExitCode {
    let result = cargo::wrap_compiler().unwrap_or_else(|| run(&Arguments::parse()));
    result.map(|passed| u8::from(!passed).into()).unwrap_or_else(|error| {
        say(&format!("error: {error}"));
        2.into()
    })
}

/// Returns true if all mutants die.
fn run(arguments: &Arguments) -> Result<bool> {
    let Arguments { package, only, skip, .. } = arguments;
    let project = Project::open(arguments)?;
    let mut sources = Sources::read(&project.folder, &project.library)?;
    let is_chosen = |mutant: &&mutant::Mutant| {
        let has = |text: &String| mutant.mentions(text);
        (only.is_empty() || only.iter().any(has)) && !skip.iter().any(has)
    };
    let listed = sources.mutants.iter().filter(is_chosen).count();
    if listed == 0 {
        return Err(format!("{package} has no mutants to try; check --only and --skip"));
    }
    let program = project.build(&mut sources)?;
    let mutants: Vec<_> = sources.mutants.iter().filter(is_chosen).collect();
    if mutants.is_empty() {
        return Err(format!("no chosen mutant of {package} compiles; check --only and --skip"));
    }
    let outcomes = Trials::new(&program, arguments)?.run_all(&mutants)?;
    let report = Report::new(package, listed, mutants, outcomes);
    let text = match arguments.json {
        true => serde_json::to_string_pretty(&report).map_err(|error| error.to_string())?,
        false => report.to_string(),
    };
    // The reader may have closed the pipe.
    let _ = writeln!(std::io::stdout(), "{text}");
    Ok(report.survived == 0)
}
