//! The switches for panics, crashes and exits, and their names in Rust and in manifests.

use std::fmt::Debug;
use std::hash::Hash;

use stormglass_host::signal_name;
use stormglass_kernel::internal::endings::CRASH_SIGNALS;
use stormglass_machine::Kind;
use stormglass_simulator::{Checker, LoggedRequest};
use stormglass_symbols::Panic;

use crate::{Executable, Program, Programs};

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
    /// See [`Programs::must_end`].
    pub must_end: bool,
    /// With these statuses it may exit, and then stays down.
    pub allowed_exits: Vec<i32>,
    /// See [`Programs::allow_deadlock`].
    pub allows_deadlock: bool,
    /// See [`Programs::allow_unsimulated_calls`].
    pub allows_unsimulated_calls: bool,
    /// See [`Programs::allow_sanitizer_reports`].
    pub allows_sanitizer_reports: bool,
    /// See [`Programs::must_survive_disk_errors`].
    pub must_survive_disk_errors: bool,
    /// See [`Programs::allow_late_disk_stops`].
    pub allows_late_disk_stops: bool,
    /// See [`Programs::fail_on_error_exit`].
    pub fails_on_error_exit: bool,
    /// See [`Programs::fail_on_crash_loop`].
    pub fails_on_crash_loop: bool,
    /// See [`Programs::fail_on_uncaught_exception`].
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

impl Executable {
    /// Gives its node these rules in place of those of the scenario.
    #[doc(hidden)]
    pub fn rules(mut self, rules: Rules) -> Self {
        self.rules = Some(rules);
        self
    }
}

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    fn with_rule(mut self, change: impl FnOnce(&mut Rules)) -> Self {
        change(&mut self.servers.common.rules);
        self.changed()
    }

    /// Allows the panics whose message contains this text. Any other panic of a task or a thread fails the run.
    ///
    /// An allowed panic is counted in the report, and has its usual effect. If it ends the program, that starts
    /// again after 500 ms.
    #[must_use]
    pub fn allow_panic(self, message: impl Into<String>) -> Self {
        self.with_rule(|rules| rules.messages.push(message.into()))
    }

    /// Like [`allow_panic`](Programs::allow_panic), for the panics in a folder, a file or a line:
    /// `"rumqttd-0.20.0"`, `"src/broker.rs"` or `"src/broker.rs:544"`.
    #[must_use]
    pub fn allow_panic_at(self, place: impl Into<String>) -> Self {
        self.with_rule(|rules| rules.places.push(place.into()))
    }

    /// Only counts the crashes of a program by a signal, as in `allow_signal("worker", "SIGSEGV")`. `program` is the
    /// name of an executable without its folder, or `"*"` for all executables and functions. A first process starts
    /// again after 500 ms.
    ///
    /// # Panics
    ///
    /// If `signal` is not the name of a signal that fails a run.
    #[must_use]
    #[track_caller]
    pub fn allow_signal(self, program: impl Into<String>, signal: &str) -> Self {
        let all = Rules::crash_signals();
        let Some(&(_, number)) = all.iter().find(|(name, _)| name == signal) else {
            panic!(
                "{signal:?} is no signal of a crash: use one of {}",
                all.map(|it| it.0).join(", ")
            )
        };
        self.with_rule(|rules| rules.signals.push((program.into(), number)))
    }

    /// Only counts a node whose threads all wait for each other.
    #[must_use]
    pub fn allow_deadlock(self) -> Self {
        self.with_rule(|rules| rules.allows_deadlock = true)
    }

    /// Lets the few system calls that are not simulated fail with `EOPNOTSUPP`, and counts them. By default they end the
    /// run, since no Linux has that error for them. A function still cannot start a process.
    #[must_use]
    pub fn allow_unsimulated_calls(self) -> Self {
        self.with_rule(|rules| rules.allows_unsimulated_calls = true)
    }

    /// Fails the run if a program panics or exits because of `ENOSPC` or `EIO`. By default that is only counted.
    #[must_use]
    pub fn must_survive_disk_errors(self) -> Self {
        self.with_rule(|rules| rules.must_survive_disk_errors = true)
    }

    /// Lets a program panic, abort or exit at any time after `ENOSPC` or `EIO`. By default it must do so soon, and
    /// before it goes on working.
    #[must_use]
    pub fn allow_late_disk_stops(self) -> Self {
        self.with_rule(|rules| rules.allows_late_disk_stops = true)
    }

    /// Fails the run if any process exits with a status other than 0, except for an error of its disk. By default
    /// that is only counted for a child process, in a graceful stop, and under [`restart`](Executable::restart).
    #[must_use]
    pub fn fail_on_error_exit(self) -> Self {
        self.with_rule(|rules| rules.fails_on_error_exit = true)
    }

    /// Fails the run if the first process of a node ends with an error five times within 10 s, except for errors of
    /// its disk. By default that is only counted.
    #[must_use]
    pub fn fail_on_crash_loop(self) -> Self {
        self.with_rule(|rules| rules.fails_on_crash_loop = true)
    }

    /// Fails the run if a thread of an executable prints a stack trace and ends, also in a graceful stop. By default
    /// that is only counted.
    #[must_use]
    pub fn fail_on_uncaught_exception(self) -> Self {
        self.with_rule(|rules| rules.fails_on_uncaught_exception = true)
    }

    /// Only counts the reports of sanitizers and of Go's race detector in executables. By default each fails the run.
    #[must_use]
    pub fn allow_sanitizer_reports(self) -> Self {
        self.with_rule(|rules| rules.allows_sanitizer_reports = true)
    }

    /// Fails the run if a node prints this text.
    ///
    /// # Panics
    ///
    /// If the text is empty.
    #[must_use]
    #[track_caller]
    pub fn fail_on_output(self, text: impl Into<String>) -> Self {
        let text = text.into();
        assert!(!text.is_empty(), "each output contains the empty text: give a longer one");
        self.with_rule(|rules| rules.forbidden_output.push(text))
    }
}
