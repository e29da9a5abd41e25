//! The switches for panics, crashes and exits, and their names in Rust and in manifests.

use std::fmt::Debug;
use std::hash::Hash;

use stormglass_host::signal_name;
use stormglass_kernel::internal::endings::CRASH_SIGNALS;
use stormglass_symbols::Panic;

/// The name that stands for each program.
pub(super) const ANY_PROGRAM: &str = "*";

/// The ends of a node's threads and processes that a test tolerates. Not a stable API.
#[derive(Clone, Debug, Default, Hash)]
pub struct Rules {
    /// The table of a manifest that has these rules, such as `nodes.db`.
    pub table: Option<String>,
    /// They are those of `#[stormglass::test]`.
    pub is_of_attribute: bool,
    /// Parts of the messages of allowed panics.
    pub messages: Vec<String>,
    /// Parts of their places.
    pub places: Vec<String>,
    /// Further messages, only for a node that must end.
    pub messages_of_jobs: Vec<String>,
    /// Further places, only for such a node.
    pub places_of_jobs: Vec<String>,
    /// Programs, each with a signal that may kill it.
    pub signals: Vec<(String, i32)>,
    /// Texts that no process may print.
    pub forbidden_output: Vec<String>,
    /// The first process may exit.
    pub restarts: bool,
    /// See [`Programs::must_end`](crate::Programs::must_end).
    pub must_end: bool,
    /// With these statuses it may exit, and then stays down.
    pub allowed_exits: Vec<i32>,
    /// See [`Programs::allow_deadlock`](crate::Programs::allow_deadlock).
    pub allows_deadlock: bool,
    /// See [`Programs::allow_unsimulated_calls`](crate::Programs::allow_unsimulated_calls).
    pub allows_unsimulated_calls: bool,
    /// See [`Programs::allow_sanitizer_reports`](crate::Programs::allow_sanitizer_reports).
    pub allows_sanitizer_reports: bool,
    /// See [`Programs::must_survive_disk_errors`](crate::Programs::must_survive_disk_errors).
    pub must_survive_disk_errors: bool,
    /// See [`Programs::allow_late_disk_stops`](crate::Programs::allow_late_disk_stops).
    pub allows_late_disk_stops: bool,
    /// See [`Programs::fail_on_error_exit`](crate::Programs::fail_on_error_exit).
    pub fails_on_error_exit: bool,
    /// See [`Programs::fail_on_crash_loop`](crate::Programs::fail_on_crash_loop).
    pub fails_on_crash_loop: bool,
    /// See [`Programs::fail_on_uncaught_exception`](crate::Programs::fail_on_uncaught_exception).
    pub fails_on_uncaught_exception: bool,
}

impl Rules {
    /// The names and numbers of the signals that fail a run.
    pub fn crash_signals() -> [(String, i32); CRASH_SIGNALS.len()] {
        CRASH_SIGNALS.map(|signal| (signal_name(signal), signal))
    }

    pub(super) fn is_of_service(&self) -> bool {
        self.table.as_ref().is_some_and(|table| table.starts_with("services."))
    }

    pub(super) fn allows(&self, panic: &Panic) -> bool {
        let is_among = |messages: &[String], places: &[String]| {
            messages.iter().any(|part| panic.message.contains(part))
                || places.iter().any(|part| has_whole_parts(&panic.place, part))
        };
        is_among(&self.messages, &self.places)
            || self.must_end && is_among(&self.messages_of_jobs, &self.places_of_jobs)
    }

    pub(super) fn allows_signal(&self, program: &str, signal: i32) -> bool {
        self.signals.iter().any(|it| it.1 == signal && [program, ANY_PROGRAM].contains(&&*it.0))
    }

    /// Names a switch as the test writes it.
    pub(crate) fn switch(&self, in_rust: &str, in_manifest: &str) -> String {
        match &self.table {
            Some(table) if table.contains("x-stormglass") => {
                format!("`{}` in {table}", in_manifest.replace(" = ", ": "))
            }
            Some(table) => format!("`{in_manifest}` in [{table}]"),
            None if self.is_of_attribute => {
                format!("`#[stormglass::test(with = |it| it{in_rust})]`")
            }
            None => format!("`{in_rust}`"),
        }
    }

    /// Names a key that only manifests have, with its value.
    pub fn key(&self, name: &str, value: &str) -> String {
        self.switch(name, &format!("{name} = {value}"))
    }

    /// Names the switch of a method without arguments, whose key has its name.
    pub(super) fn flag(&self, name: &str) -> String {
        self.switch(&format!(".{name}()"), &format!("{name} = true"))
    }
}

/// True if a place contains these folders, file names or numbers, and not only a part of one.
pub fn has_whole_parts(place: &str, parts: &str) -> bool {
    let delimited = |text: &str| format!("/{}/", text.trim_matches('/').replace(':', "/"));
    delimited(place).contains(&delimited(parts))
}
