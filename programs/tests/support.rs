//! Helpers for the tests of both processors.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

pub fn compile(folder: &Path, source: &str, flags: &[&str]) -> PathBuf {
    build(folder, ("main.c", source), &[&["cc"], flags].concat())
}

/// Builds a program from one file, with a compiler and its arguments.
pub fn build(folder: &Path, (file, source): (&str, &str), command: &[&str]) -> PathBuf {
    fs::write(folder.join(file), source).unwrap();
    let mut compiler = Command::new(command[0]);
    compiler.current_dir(folder).args(&command[1..]).args(["-o", "program", file]);
    compiler.env("GOCACHE", Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("go"));
    assert!(compiler.status().unwrap().success());
    folder.join("program")
}

/// The result of a run of this seed in a forked process.
pub fn forked<T: Serialize + DeserializeOwned>(seed: u64, mut run: impl FnMut() -> T) -> T {
    let mut result = None;
    let ended = stormglass_symbols::fork(
        &mut |out| serde_json::to_writer(out, &run()).unwrap(),
        &mut |from| result = serde_json::from_reader(from).ok(),
    );
    result.unwrap_or_else(|| panic!("seed {seed} has no result: {ended:?}"))
}

#[expect(clippy::disallowed_methods, reason = "a node has the virtual clock")]
pub fn sleep(milliseconds: u64) {
    std::thread::sleep(Duration::from_millis(milliseconds));
}
