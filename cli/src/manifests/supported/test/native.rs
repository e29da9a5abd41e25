//! Runs commands on this computer: builds, listings, and the tests that fail without any fault.

use std::fs::Permissions;
use std::io::{self, Read as _, Seek as _};
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use stormglass_campaign::internal::Limit;
use tempfile::TempDir;

use crate::problem::Problem;

/// The pause between two looks at child processes.
pub(super) const POLL: Duration = Duration::from_millis(5);

/// Number of the first and of the last lines of a long output in the error of a command. Either part may have the cause.
const FIRST_LINES: usize = 10;
const LAST_LINES: usize = 30;

/// A command that has ended.
pub(super) struct Ended {
    /// `None` if the limit has ended it.
    pub(super) status: Option<ExitStatus>,
    /// Its standard output and its standard error.
    pub(super) output: String,
}

impl Ended {
    /// The output of a command that must succeed. `title` names the command in the error.
    pub(super) fn success(self, title: &str) -> Result<String, Problem> {
        let line = match self.status {
            Some(status) if status.success() => return Ok(self.output),
            Some(status) => format!("{title} has failed ({status}); correct the error below"),
            None => format!("{title} was interrupted"),
        };
        Err(Problem::with_details(line, &excerpt(&self.output)))
    }
}

/// Runs a command to its end. At the limit, it is killed with its descendants.
pub(super) fn run(command: &mut Command, limit: Limit) -> Result<Ended, Problem> {
    // A pipe would stay open as long as any daemon that the command has started.
    let mut file = tempfile::tempfile().map_err(|error| no_temporary(&error))?;
    let copy = || file.try_clone().map_err(|error| no_temporary(&error));
    command.stdin(Stdio::null()).stdout(copy()?).stderr(copy()?).process_group(0);
    let program = Path::new(command.get_program()).to_owned();
    let failed = |error| Problem::file(&program, &error, "install it, or give its path");
    let mut child = command.spawn().map_err(failed)?;
    let status = loop {
        match child.try_wait().map_err(failed)? {
            None if !limit.is_reached() => std::thread::park_timeout(POLL),
            status => break status,
        }
    };
    if status.is_none() {
        // It fails only if all these processes have ended.
        let _ = kill_process_group(Pid::from_child(&child), Signal::KILL);
        child.wait().map_err(failed)?;
    }
    let mut bytes = Vec::new();
    file.rewind().and_then(|()| file.read_to_end(&mut bytes)).map_err(|it| no_temporary(&it))?;
    Ok(Ended { status, output: String::from_utf8_lossy(&bytes).into_owned() })
}

/// A temporary folder that only this user can read.
pub(super) fn private_folder() -> Result<TempDir, Problem> {
    let mut builder = tempfile::Builder::new();
    builder.prefix("stormglass-").permissions(Permissions::from_mode(0o700));
    builder.tempdir().map_err(|error| no_temporary(&error))
}

pub(super) fn no_temporary(error: &io::Error) -> Problem {
    Problem::file(&std::env::temp_dir(), error, "name another temporary folder in TMPDIR")
}

fn excerpt(output: &str) -> String {
    let mut lines = Vec::from_iter(output.lines().filter(|line| !line.trim().is_empty()));
    if lines.len() > FIRST_LINES + LAST_LINES {
        lines.splice(FIRST_LINES..lines.len() - LAST_LINES, ["…"]);
    }
    lines.join("\n")
}
