//! Counts the instructions of a process. The comparison in `peers` uses this file, too.

use std::ffi::OsStr;
use std::process::Command;

/// True if valgrind is installed.
pub fn is_installed() -> bool {
    let version = Command::new("valgrind").arg("--version").output();
    version.is_ok_and(|output| output.status.success())
}

/// Runs a command line under valgrind. Returns its standard output and its number of instructions.
pub fn run(line: impl IntoIterator<Item: AsRef<OsStr>>) -> Result<(Vec<u8>, u64), String> {
    let folder = tempfile::tempdir()
        .map_err(|error| format!("no temporary folder could be created: {error}"))?;
    let output = Command::new("valgrind")
        .arg("--tool=callgrind")
        .arg(format!("--callgrind-out-file={}", folder.path().join("profile").display()))
        .args(line)
        .output()
        .map_err(|error| format!("valgrind could not be started: {error}"))?;
    let messages = String::from_utf8_lossy(&output.stderr);
    if !output.status.success() {
        return Err(format!("valgrind failed:\n{messages}"));
    }
    let instructions = collected(&messages)
        .ok_or_else(|| format!("valgrind did not print the number of instructions:\n{messages}"))?;
    Ok((output.stdout, instructions))
}

/// Reads the number in the line `==123== Collected : 456`.
fn collected(messages: &str) -> Option<u64> {
    messages.lines().find_map(|line| line.split_once("Collected : ")?.1.trim().parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_instruction_count_is_read_from_valgrind_s_output() {
        let messages = "==7== Events    : Ir\n==7== Collected : 3140659\n==7== \n";
        assert_eq!(collected(messages), Some(3_140_659));
        assert_eq!(collected("==7== Events    : Ir\n"), None);
    }
}
