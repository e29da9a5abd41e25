//! Builds and runs the program of a system.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde::Deserialize;

use crate::test_program::{self, TESTS};
use crate::{System, Workload};

const FOLDER: &str = env!("CARGO_MANIFEST_DIR");

/// The built program of a system.
pub struct Program {
    pub system: &'static System,
    workload: &'static str,
    path: PathBuf,
}

/// Output of a run.
#[derive(Debug, Deserialize)]
pub struct Run {
    /// Messages received by the nodes, or events for raft.
    pub delivered: u64,
    /// Completed operations of clients.
    pub operations: u64,
    /// User and system time of the work, in nanoseconds.
    pub cpu_ns: u64,
    /// Allocations during the work, if they were counted.
    pub allocations: u64,
}

impl Program {
    /// Builds the program of a system, unless it is up to date.
    pub fn build(system: &'static System, workload: &Workload) -> Result<Program, String> {
        eprintln!("building {}", system.package);
        let cargo = std::env::var_os("CARGO").unwrap_or_else(|| OsString::from("cargo"));
        let mut command = Command::new(cargo);
        let (verb, target) = match system.package {
            TESTS => (&["test", "--no-run", "--test", system.way][..], system.way),
            package => (&["build", "--release"][..], package),
        };
        command.current_dir(FOLDER).args(verb).args(["-p", system.package]);
        command.arg("--message-format=json-render-diagnostics").stderr(Stdio::inherit());
        if !system.rustflags.is_empty() {
            command.env("CARGO_ENCODED_RUSTFLAGS", rustflags_with(system.rustflags));
        }
        let output =
            command.output().map_err(|error| format!("cargo could not be started: {error}"))?;
        if !output.status.success() {
            return Err(format!("{} cannot be built", system.package));
        }
        let path = String::from_utf8_lossy(&output.stdout)
            .lines()
            .filter_map(|line| serde_json::from_str::<serde_json::Value>(line).ok())
            .filter(|message| message["target"]["name"] == target)
            .find_map(|message| Some(PathBuf::from(message["executable"].as_str()?)))
            .ok_or_else(|| format!("cargo did not print the path of {}", system.package))?;
        Ok(Program { system, workload: workload.name, path })
    }

    /// Program and arguments for work of this size.
    pub fn command_line(&self, size: u64) -> [OsString; 4] {
        [
            self.path.clone().into(),
            self.workload.into(),
            self.system.way.into(),
            size.to_string().into(),
        ]
    }

    /// Runs it once.
    pub fn run(&self, size: u64, options: &[&str]) -> Result<Run, String> {
        if self.system.package == TESTS {
            let cpu_ns = test_program::run(&self.path, self.workload, size)?;
            return Ok(Run { delivered: size, operations: 0, cpu_ns, allocations: 0 });
        }
        let [program, arguments @ ..] = self.command_line(size);
        let output = Command::new(program)
            .args(arguments)
            .args(options)
            .stderr(Stdio::inherit())
            .output()
            .map_err(|error| format!("{} could not be started: {error}", self.path.display()))?;
        if !output.status.success() {
            return Err(format!("{} failed", self.path.display()));
        }
        self.parse(&output.stdout)
    }

    /// Parses the output of a run.
    pub fn parse(&self, stdout: &[u8]) -> Result<Run, String> {
        serde_json::from_slice(stdout)
            .map_err(|error| format!("{} printed no valid result: {error}", self.path.display()))
    }
}

/// The flags of the environment and these, encoded for the variable that overrides all others.
fn rustflags_with(more: &[&str]) -> String {
    let encoded = std::env::var("CARGO_ENCODED_RUSTFLAGS").ok();
    let plain = || std::env::var("RUSTFLAGS").unwrap_or_default();
    let given =
        encoded.unwrap_or_else(|| plain().split_whitespace().collect::<Vec<_>>().join(SEPARATOR));
    let more = more.join(SEPARATOR);
    if given.is_empty() { more } else { [given, more].join(SEPARATOR) }
}

const SEPARATOR: &str = "\u{1f}";

/// Version of a crate in the lock file.
pub fn release(name: &str) -> Option<&'static str> {
    let lock = include_str!("../Cargo.lock");
    let (_, package) = lock.split_once(&format!("name = \"{name}\"\nversion = \""))?;
    Some(package.split_once('"')?.0)
}
