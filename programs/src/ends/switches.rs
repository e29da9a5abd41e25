//! The methods that set the [rules](super::rules) of a node or of a scenario.

use std::fmt::Debug;
use std::hash::Hash;

use stormglass_machine::Kind;
use stormglass_simulator::{Checker, LoggedRequest};

use super::rules::Rules;
use crate::{Executable, Program, Programs};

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
