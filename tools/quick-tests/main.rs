//! One path through the command, functions and executables. The gate has their other tests.

mod machines;
#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
mod programs;

use std::io::Write;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

/// Runs the command in a folder, and expects an exit code. Returns its JSON. No argument has a space.
#[track_caller]
fn stormglass(folder: &Path, line: &str, code: i32) -> Value {
    let mut command = Command::new(env!("CARGO_BIN_EXE_stormglass-quick"));
    command.args(line.split(' ')).arg("--json").current_dir(folder);
    command.env("STORMGLASS_CACHE", env!("CARGO_TARGET_TMPDIR"));
    command.env_remove("CARGO_MANIFEST_DIR").env_remove("GITHUB_STEP_SUMMARY");
    let output = command.output().expect("the command starts");
    assert_eq!(output.status.code(), Some(code), "{line}: {output:?}");
    serde_json::from_slice(&output.stdout).expect("the command prints JSON")
}

/// Names tests that this computer cannot run. The harness would hide the output of `eprintln!`.
fn say_left_out(tests: &str) {
    writeln!(std::io::stderr(), "left out: the tests of {tests}; `stormglass doctor` says why")
        .expect("standard error is open");
}

#[cfg(not(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
)))]
#[test]
fn a_manifest_is_refused_on_this_platform() {
    say_left_out("functions and executables");
    let mut command = Command::new(env!("CARGO_BIN_EXE_stormglass-quick"));
    let output = command.args(["campaign", "stormglass.toml"]).output().expect("it starts");
    assert_eq!(output.status.code(), Some(2), "{output:?}");
}
