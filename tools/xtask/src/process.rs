//! Runs programs whose failure is an error, and no verdict.

use std::io::Write as _;
use std::process::{Command, Stdio};

use crate::Result;

/// Returns the standard output of a command.
pub fn output(command: &mut Command) -> Result<String> {
    output_for(command, "")
}

/// Returns the standard output of a command that reads all of its input before it prints much.
pub fn output_for(command: &mut Command, input: &str) -> Result<String> {
    let started = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
    let mut child = started.map_err(|error| format!("cannot start {command:?}: {error}"))?;
    let written = child.stdin.take().expect("it is a pipe").write_all(input.as_bytes());
    let output = child.wait_with_output()?;
    if !output.status.success() {
        return Err(format!("{command:?} has failed: {}", output.status).into());
    }
    written?;
    Ok(String::from_utf8(output.stdout)?)
}
