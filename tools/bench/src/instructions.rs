//! Counts instructions. The program runs itself under valgrind, once with few seeds and once with
//! more; the difference is the cost of the additional seeds, without that of the start.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::workloads::{Row, row};

/// Hidden subcommand that does the work of a row once. Its arguments are the row's name and the
/// number of seeds.
pub const RUN_ONCE: &str = "run-once";

/// Does the work of a row once, and prints the number of events.
pub fn run_once(name: &str, seeds: u64) {
    println!("{}", (row(name).make)().run(0..seeds).events);
}

/// True if valgrind is installed.
pub fn can_be_counted() -> bool {
    let version = Command::new("valgrind").arg("--version").output();
    version.is_ok_and(|output| output.status.success())
}

/// Instructions per event.
pub fn per_event(row: &Row) -> Result<f64, String> {
    let folder = tempfile::tempdir()
        .map_err(|error| format!("no temporary folder could be created: {error}"))?;
    let program = std::env::current_exe()
        .map_err(|error| format!("the path of this program is unknown: {error}"))?;
    let [few, more] = row.counted;
    let few = count(&program, folder.path(), row.name, few)?;
    let more = count(&program, folder.path(), row.name, more)?;
    let (events, instructions) = (more.events - few.events, more.instructions - few.instructions);
    Ok(instructions as f64 / events as f64)
}

struct Count {
    events: u64,
    instructions: u64,
}

fn count(program: &Path, folder: &Path, name: &str, seeds: u64) -> Result<Count, String> {
    let output = Command::new("valgrind")
        .arg("--tool=callgrind")
        .arg(format!("--callgrind-out-file={}", folder.join("profile").display()))
        .arg(program)
        .args([RUN_ONCE, name, &seeds.to_string()])
        .stdin(Stdio::null())
        .output()
        .map_err(|error| format!("valgrind could not be started: {error}"))?;
    let said = String::from_utf8_lossy(&output.stderr);
    if !output.status.success() {
        return Err(format!("valgrind failed on {name}:\n{said}"));
    }
    let events = String::from_utf8_lossy(&output.stdout).trim().parse();
    let events =
        events.map_err(|error| format!("{name} did not print its number of events: {error}"))?;
    let instructions = collected(&said)
        .ok_or_else(|| format!("valgrind did not print the number of instructions:\n{said}"))?;
    Ok(Count { events, instructions })
}

/// Reads the number in the line `==123== Collected : 456`.
fn collected(said: &str) -> Option<u64> {
    said.lines().find_map(|line| line.split_once("Collected : ")?.1.trim().parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_instruction_count_is_read_from_valgrind_s_output() {
        let said = "==7== Events    : Ir\n==7== Collected : 3140659\n==7== \n";
        assert_eq!(collected(said), Some(3_140_659));
        assert_eq!(collected("==7== Events    : Ir\n"), None);
    }
}
