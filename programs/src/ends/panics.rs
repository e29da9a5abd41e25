//! The verdicts on panics of functions, and on deadlocks.

use std::collections::BTreeSet;

use stormglass_kernel::Kernel;
use stormglass_symbols::Panic;

use super::{ALLOWED, DISK_ERROR, Ends, LAST_LINES};
use crate::output::{gist, with_output};
use crate::running::file_name;

/// Parts of the messages with which a thread or a task passes on a panic that the test allows.
///
/// The run has no other sign: the first panic arrives as a value in memory, such as a poisoned lock, without any call.
const PASSED_ON: [&str; 7] = [
    "JoinError::Panic",
    "Any { .. }",
    "a scoped thread panicked",
    "PoisonError",
    "RecvError",
    "SendError",
    "Disconnected",
];

/// The beginning of tokio's message for a `#[tokio::main]` in an async function.
const NESTED_RUNTIME: &str = "Cannot start a runtime from within a runtime";

impl Ends {
    /// True if the thread may unwind after this panic. Counts it then.
    pub(crate) fn tolerate_panic(&mut self, panic: &Panic, kernel: &Kernel) -> bool {
        let reason = if self.rules.allows(panic) {
            Some(ALLOWED)
        } else if self.is_excused(kernel.stops_for_disk(true), kernel) {
            Some(DISK_ERROR)
        } else {
            let is_passed_on = PASSED_ON.iter().any(|part| panic.message.contains(part));
            self.reason_of_step.filter(|_| is_passed_on)
        };
        self.tolerated = reason.map(|_| panic.clone());
        let Some(reason) = reason else { return false };
        self.reason_of_step = Some(reason);
        self.tolerated_places.insert(panic.place.clone());
        self.count(panic.place.clone(), reason, gist(&panic.message));
        true
    }

    /// The places of the tolerated panics. If the node has failed, the last of them may be the reason.
    pub(crate) fn survived_panics(&self) -> BTreeSet<String> {
        let mut places = self.tolerated_places.clone();
        if let Some(last) = self.tolerated.as_ref().filter(|_| self.has_failed) {
            places.remove(&last.place);
        }
        places
    }

    /// Judges a panic that has ended the program. `printed` is its last output.
    pub(super) fn judge_panic(&mut self, panic: Panic, printed: &str, kernel: &Kernel) {
        if self.tolerated.as_ref() == Some(&panic) {
            return;
        }
        // Only a panic with a line has passed the hook, which applies the switches.
        let Some((line, _column)) = file_name(&panic.place).rsplit_once(':') else {
            return self.fail_by_panic(panic, printed, None);
        };
        let hint = if panic.message.starts_with(NESTED_RUNTIME) {
            "Run a function with `#[tokio::main]` by `Programs::executables` and `Executable::from_fn`."
                .to_owned()
        } else {
            let hint = format!(
                "If the panic is intended, `.allow_panic(text)` or `.allow_panic_at({line:?})` allows it."
            );
            self.with_disk(hint, kernel.stops_for_disk(true), kernel)
        };
        self.fail_by_panic(panic, printed, Some(hint));
        self.name_missing_features(kernel);
    }

    /// Fails the run with a panic and the output before it.
    pub(super) fn fail_by_panic(&mut self, panic: Panic, printed: &str, hint: Option<String>) {
        let Panic { place, message } = panic;
        let others = printed.replace(&format!("panicked at {place}: {message}\n"), "");
        match hint {
            Some(hint) => self.fail_with(place, &message, others.as_str(), hint),
            None => self.fail(place, with_output(&message, &others, LAST_LINES[0])),
        }
    }

    /// True if the test allows this deadlock. Otherwise fails the run.
    pub(crate) fn tolerate_deadlock(&mut self, deadlock: Panic) -> bool {
        if self.rules.allows_deadlock || self.rules.allows(&deadlock) {
            self.count(deadlock.place, ALLOWED, gist(&deadlock.message));
        } else {
            let switch = self.rules.flag("allow_deadlock");
            let hint = format!("If the node is idle on purpose, {switch} allows that.");
            self.fail_with(deadlock.place, &deadlock.message, "", hint);
        }
        !self.has_failed
    }
}
