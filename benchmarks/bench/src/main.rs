//! Measurements of this project: the cost of a run, how fast the search finds bugs, how well
//! failures shrink, and how well they are grouped by cause. The package's README has the figures.
//!
//! # Invariants
//!
//! * Figures that are compared come from the same process and the same rounds.
//! * All measured work is checked: the same seeds do the same work in every round, and no run
//!   fails.

#![forbid(unsafe_code)]

mod arguments;
mod bugs;
mod causes;
#[cfg(test)]
#[path = "../../../cli/examples/counter/scenario.rs"]
mod counter;
mod cpu;
mod document;
mod events;
mod hunts;
mod idle;
mod instructions;
mod markdown;
mod recording;
mod report;
mod rounds;
mod shrinking;
mod table;
mod threads;
mod valgrind;
mod workloads;

use std::io::IsTerminal;
use std::process::ExitCode;

use clap::Parser;
use serde::Serialize;

use crate::arguments::{Arguments, Command};
use crate::document::Document;
use crate::report::Report;

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let result = match &arguments.command {
        Some(Command::RunOnce { row, seeds }) => {
            instructions::run_once(row, *seeds);
            Ok(ExitCode::SUCCESS)
        }
        Some(Command::Shrinking(arguments)) => shrinking::run(arguments),
        Some(Command::Hunts(arguments)) => hunts::run(arguments).map(|()| ExitCode::SUCCESS),
        Some(Command::Causes(arguments)) => causes::run(arguments).map(|()| ExitCode::SUCCESS),
        None if arguments.list => {
            println!("{}", report::names().join("\n"));
            Ok(ExitCode::SUCCESS)
        }
        None => performance(&arguments).map(|()| ExitCode::SUCCESS),
    };
    result.unwrap_or_else(|message| {
        eprintln!("{message}");
        ExitCode::from(2)
    })
}

fn performance(arguments: &Arguments) -> Result<(), String> {
    let document = arguments.write.as_deref().map(Document::open).transpose()?;
    let report = Report::measure(arguments)?;
    let text = markdown::markdown(&report);
    if let Some(document) = document {
        document.write(&text)?;
    }
    print(&report, &text, arguments.json)
}

/// Prints figures as JSON or as text.
fn print(figures: &impl Serialize, text: &str, json: bool) -> Result<(), String> {
    match json {
        true => {
            let json = serde_json::to_string_pretty(figures);
            println!(
                "{}",
                json.map_err(|error| format!("the figures have no JSON form: {error}"))?
            );
        }
        false => print!("{text}"),
    }
    Ok(())
}

/// Prints the current work, if the standard error is a terminal.
fn progress(work: &str) {
    if std::io::stderr().is_terminal() {
        eprintln!("{work}");
    }
}
