//! Decides which panics and exits of a program fail the run.

use std::collections::VecDeque;

use stormglass_kernel::{Errno, Kernel};
use stormglass_machine::CaughtPanic;
use stormglass_symbols::Panic;

use crate::output::with_output;
use crate::running::End;

const ALLOWED: &str = "that the test allows";
const DISK_ERROR: &str = "caused by a disk error";

/// Number of lines that a failure shows of the last output of a function, and of an executable.
const LAST_LINES: [usize; 2] = [3, 8];

/// Names of `ENOSPC` in the messages of Rust, of the C library and of SQLite, in lower case.
const FULL_DISK: &[&str] = &[
    "no space left",
    "os error 28)",
    "storagefull",
    "enospc",
    "disk is full",
    "diskfull",
    SQLITE_IO,
];
/// The same for `EIO`.
const FAILED_SYNC: &[&str] = &["input/output error", "os error 5)", SQLITE_IO];
/// SQLite also reports a full disk in this way, if it cannot extend its shared memory.
const SQLITE_IO: &str = "disk i/o error";

/// Parts of the messages with which a thread or a task passes on the panic of another one.
const PASSED_ON: [&str; 7] = [
    "JoinError::Panic",
    "Any { .. }",
    "a scoped thread panicked",
    "PoisonError",
    "RecvError",
    "SendError",
    "Disconnected",
];

/// The panics and exits that a test tolerates.
#[derive(Clone, Default)]
pub(crate) struct Rules {
    /// Parts of the messages of allowed panics.
    pub(crate) messages: Vec<String>,
    /// Parts of their places.
    pub(crate) places: Vec<String>,
    pub(crate) must_survive_disk_errors: bool,
    /// All exits and deadly signals are allowed.
    pub(crate) restarts: bool,
}

impl Rules {
    fn allows(&self, panic: &Panic) -> bool {
        self.messages.iter().any(|part| panic.message.contains(part))
            || self.places.iter().any(|part| has_whole_parts(&panic.place, part))
    }

    /// True if a text names an error that the disk has returned, and the program may stop for that.
    fn excuses(&self, text: &str, kernel: &Kernel) -> bool {
        let text = text.to_lowercase();
        let names = |error: &Errno| if *error == Errno::ENOSPC { FULL_DISK } else { FAILED_SYNC };
        // LMDB reports a short write as `EIO`.
        let errors =
            kernel.disk_errors().iter().chain(kernel.has_short_write().then_some(&Errno::EIO));
        let is_named = errors.flat_map(names).any(|name| text.contains(name));
        is_named && !self.must_survive_disk_errors
    }
}

/// True if a place contains these folders, file names or numbers, and not only a part of one.
fn has_whole_parts(place: &str, parts: &str) -> bool {
    let delimited = |text: &str| format!("/{}/", text.trim_matches('/').replace(':', "/"));
    delimited(place).contains(&delimited(parts))
}

/// The panics and exits of a node.
pub(crate) struct Panics {
    rules: Rules,
    /// The name of the executable, unless the program is a function.
    executable: Option<String>,
    /// It has failed the run.
    pub(crate) has_failed: bool,
    /// Those of this step, for the simulator.
    pub(crate) caught: VecDeque<CaughtPanic>,
    /// The last panic, if it was tolerated.
    tolerated: Option<Panic>,
}

impl Panics {
    pub(crate) fn new(rules: Rules, executable: Option<String>) -> Self {
        Panics { rules, executable, has_failed: false, caught: VecDeque::new(), tolerated: None }
    }

    /// The reason for which a panic of this step was tolerated.
    fn reason_of_step(&self) -> Option<&'static str> {
        match self.caught.back() {
            Some(CaughtPanic::Tolerated { reason, .. }) => Some(reason),
            _ => None,
        }
    }

    /// True if the thread may unwind after this panic. Counts it then.
    pub(crate) fn tolerate(&mut self, panic: &Panic, kernel: &Kernel) -> bool {
        let reason = if self.rules.allows(panic) {
            Some(ALLOWED)
        } else if self.rules.excuses(&panic.message, kernel) {
            Some(DISK_ERROR)
        } else {
            let is_passed_on = PASSED_ON.iter().any(|part| panic.message.contains(part));
            self.reason_of_step().filter(|_| is_passed_on)
        };
        self.tolerated = reason.map(|_| panic.clone());
        let counted = |reason| CaughtPanic::Tolerated { place: panic.place.clone(), reason };
        self.caught.extend(reason.map(counted));
        reason.is_some()
    }

    /// True if the program may start again after this end. Otherwise fails the run. `printed` is its last output.
    pub(crate) fn tolerate_end(&mut self, end: End, printed: &str, kernel: &Kernel) -> bool {
        let (place, message, printed) = match end {
            End::Panicked(panic) if self.tolerated.as_ref() == Some(&panic) => return true,
            End::Panicked(Panic { place, message }) => {
                let others = printed.replace(&format!("panicked at {place}: {message}\n"), "");
                (place, message, others)
            }
            End::Unsupported { place, message } => {
                self.fail(place, message);
                return false;
            }
            // The program's panic hook ends the process, or `panic = "abort"` does.
            _ if self.reason_of_step().is_some() => return true,
            End::Exited(_) | End::Killed(_) => {
                let place = match &self.executable {
                    Some(name) => format!("{} of {name}", end.kind()),
                    None => end.kind(),
                };
                let for_disk = self.exits_for_disk(&end, printed, kernel).then_some(DISK_ERROR);
                if let Some(reason) = for_disk.or(self.rules.restarts.then_some(ALLOWED)) {
                    self.caught.push_back(CaughtPanic::Tolerated { place, reason });
                    return true;
                }
                let name = self.executable.as_deref().unwrap_or("the program");
                (place, format!("{name} {end}"), printed.to_owned())
            }
        };
        let lines = LAST_LINES[usize::from(self.executable.is_some())];
        let mut message = with_output(&message, &printed, lines);
        if kernel.has_disk_failed() && !self.rules.must_survive_disk_errors {
            let errors = kernel.disk_errors();
            message += &format!(
                "\nIts disk has returned {errors:?}. A program may stop for that if its message names the error."
            );
        }
        self.fail(place, message);
        false
    }

    /// True if the program has stopped on purpose, because of an error of its disk.
    fn exits_for_disk(&self, end: &End, printed: &str, kernel: &Kernel) -> bool {
        let is_prompt = kernel.has_disk_just_failed() && !self.rules.must_survive_disk_errors;
        end.is_deliberate() && (is_prompt || self.rules.excuses(printed, kernel))
    }

    /// Fails the run at the end of the step.
    pub(crate) fn fail(&mut self, place: String, message: String) {
        self.has_failed = true;
        self.caught.push_back(CaughtPanic::Fatal { place, message });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_of_the_network_is_not_taken_for_a_failed_sync() {
        let is_named =
            |text: &str| FAILED_SYNC.iter().any(|name| text.to_lowercase().contains(name));
        assert!(is_named("disk I/O error") && is_named("Input/output error (os error 5)"));
        assert!(!is_named("I/O error: Connection reset by peer (os error 104)"));
    }

    #[test]
    fn a_place_is_named_by_whole_folders_files_and_lines() {
        let place = "/registry/rumqttd-0.20.0/src/broker.rs:544:40";
        for parts in ["broker.rs", "src/broker.rs:544", "rumqttd-0.20.0", "src/", place] {
            assert!(has_whole_parts(place, parts), "{parts}");
        }
        for parts in ["roker.rs", "src/broker.rs:54", "broker.rs:40", "tests/broker.rs", ""] {
            assert!(!has_whole_parts(place, parts), "{parts}");
        }
    }
}
