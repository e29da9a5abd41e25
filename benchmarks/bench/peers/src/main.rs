//! The same small game on several simulators, measured side by side.
//!
//! Builds the program of each system, runs them round by round, and prints one table. Each run is a
//! separate process, which measures the CPU time of its work.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser;

use crate::figures::Figures;
use crate::program::Program;
use crate::systems::{System, WORKLOADS, Workload};

mod figures;
#[path = "../../src/table.rs"]
mod markdown;
mod program;
mod systems;
mod table;
mod test_program;
#[path = "../../src/valgrind.rs"]
mod valgrind;

/// Measures the cost of the same work on several simulators.
///
/// Builds a program for each system and runs all of them once per round, so that other load of the
/// computer affects them alike. The table has, for each system: messages delivered in a run, as
/// counted by the receivers; CPU time, user and system, of the median run; allocations and
/// instructions per message, from the difference between a long and a short run, without the start;
/// and the ratios to Stormglass.
///
/// Valgrind counts the instructions, if it is installed.
#[derive(Parser)]
#[command(name = "stormglass-peers", version, after_help = EXAMPLES)]
struct Arguments {
    /// Workload
    #[arg(long, default_value = WORKLOADS[0].name, value_parser = systems::names())]
    workload: String,
    /// Only systems with this text in their name; can be repeated
    #[arg(long, value_name = "NAME")]
    only: Vec<String>,
    /// Number of timed runs per system; the median counts
    #[arg(long, default_value_t = 5, value_name = "NUMBER",
          value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// Size of each timed run: messages, in multiples of 20000, or for raft virtual seconds, in
    /// multiples of 20, or for start, small and hosts runs [default: a size that takes some tenths of a second]
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u64).range(1..))]
    size: Option<u64>,
    /// Measure only time, without counting allocations and instructions
    #[arg(long)]
    no_counts: bool,
    /// Print one JSON object instead of the table
    #[arg(long)]
    json: bool,
    /// Also write the table to this file, as Markdown
    #[arg(long, value_name = "FILE")]
    write: Option<PathBuf>,
}

const EXAMPLES: &str = "Examples:
  cargo run --release
  cargo run --release -- --only stormglass --only floor --rounds 15
  cargo run --release -- --workload raft
  cargo run --release -- --json > peers.json
  cargo run --release -- --write ping-pong.md";

fn main() -> ExitCode {
    match run(&Arguments::parse()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(message) => {
            eprintln!("{message}");
            ExitCode::from(2)
        }
    }
}

/// Returns true if all systems could be built and did the work.
fn run(arguments: &Arguments) -> Result<bool, String> {
    let workload = WORKLOADS
        .iter()
        .find(|workload| workload.name == arguments.workload)
        .expect("the arguments allow no other");
    let chosen: Vec<_> = workload.systems.iter().filter(|system| arguments.takes(system)).collect();
    if chosen.is_empty() {
        return Err(format!("no system has a name with {:?}", arguments.only));
    }
    let mut programs = Vec::new();
    for system in &chosen {
        match Program::build(system, workload) {
            Ok(program) => programs.push(program),
            Err(message) => eprintln!("{}: {message}", system.name),
        }
    }
    let all = measure(arguments, &programs);
    if all.is_empty() {
        return Err("no system did the work".to_owned());
    }
    let text = table::markdown(workload, &all);
    if let Some(path) = &arguments.write {
        std::fs::write(path, &text).map_err(|error| format!("{}: {error}", path.display()))?;
    }
    match arguments.json {
        true => println!("{}", table::json(workload, &all)),
        false => print!("{text}"),
    }
    Ok(all.len() == chosen.len())
}

impl Arguments {
    fn takes(&self, system: &System) -> bool {
        let name = system.name.to_lowercase();
        self.only.is_empty() || self.only.iter().any(|part| name.contains(&part.to_lowercase()))
    }
}

/// Figures of the systems that did the work.
fn measure<'p>(arguments: &Arguments, programs: &'p [Program]) -> Vec<Figures<'p>> {
    let mut all: Vec<_> = programs.iter().map(Figures::new).collect();
    for round in 1..=arguments.rounds {
        eprintln!("round {round} of {}", arguments.rounds);
        keep(&mut all, |figures| figures.take_time(arguments.size));
    }
    if !arguments.no_counts {
        eprintln!("counting allocations");
        keep(&mut all, Figures::count_allocations);
        match valgrind::is_installed() {
            true => {
                eprintln!("counting instructions, which takes a while");
                keep(&mut all, Figures::count_instructions);
            }
            false => eprintln!("instructions are not counted: valgrind is not installed"),
        }
    }
    all
}

/// Measures all systems, and removes those that fail.
fn keep<'p>(
    all: &mut Vec<Figures<'p>>,
    mut measure: impl FnMut(&mut Figures<'p>) -> Result<(), String>,
) {
    all.retain_mut(|figures| {
        let measured = measure(figures);
        if let Err(message) = &measured {
            eprintln!("{}: {message}", figures.program.system.name);
        }
        measured.is_ok()
    });
}
