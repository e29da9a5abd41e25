//! Starts `stormglass-mutants`. It is a program of its own, so that only its users build a parser of Rust.

use std::env::consts::EXE_SUFFIX;
use std::process::Command;

use crate::arguments::Mutants;
use crate::exit::Exit;
use crate::problem::Problem;
use crate::session::Session;

const PROGRAM: &str = "stormglass-mutants";

pub(crate) fn mutants(session: &Session, Mutants { arguments }: &Mutants) -> Result<Exit, Problem> {
    let this = std::env::current_exe().ok();
    let beside = this.map(|this| this.with_file_name(format!("{PROGRAM}{EXE_SUFFIX}")));
    let program = beside.filter(|path| path.is_file()).unwrap_or_else(|| PROGRAM.into());
    let status =
        Command::new(program).args(session.json.then_some("--json")).args(arguments).status();
    let status = status.map_err(|error| {
        Problem::new(format!(
            "{PROGRAM} does not start: {error}; in a checkout of stormglass, run cargo install --path campaign/mutants"
        ))
    })?;
    Ok(match status.code() {
        Some(code @ (0 | 1)) => Exit::of(code == 0),
        Some(_) => Exit::Misuse,
        None => Exit::Interrupted,
    })
}
