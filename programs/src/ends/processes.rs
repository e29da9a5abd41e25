//! The verdicts on exits, signals and uncaught exceptions.

use std::time::Duration;

use stormglass_host::signal_name;
use stormglass_kernel::internal::endings::{CRASH_SIGNALS, Ending};
use stormglass_kernel::{Kernel, ProcessId};
use stormglass_machine::{CaughtPanic, Time};
use stormglass_simulator::Violation;

use super::calls::hint_of_features;
use super::rules::ANY_PROGRAM;
use super::{ALLOWED, DISK_ERROR, Ends, LastOutput, missing_features};
use crate::output::gist;
use crate::running::{End, file_name};

const SIGABRT: i32 = 6;
const SIGPIPE: i32 = 13;

/// A crash loop is so many ends with an error within this time. These are the defaults of systemd.
const CRASH_LOOP: (usize, Duration) = (5, Duration::from_secs(10));

// Further reasons in the names of counters.
const OF_CHILD: &str = "of child processes";
const OF_THREAD: &str = "of threads";
const IN_STOP: &str = "in a graceful stop";
const AFTER_KILL: &str = "that follow from a killed worker";
const FINAL: &str = "after which the node stays down";
const IN_LOOP: &str = "that make a crash loop";

/// A process that has exited, or that a signal has killed.
struct Case<'c> {
    end: End,
    /// The executable with which it has begun, unless it is a function.
    name: Option<&'c str>,
    /// The program that it has run last.
    program: &'c str,
    has_executed: bool,
    crash: Option<i32>,
    is_for_disk: bool,
    output: LastOutput<'c>,
    /// The reason for which it may end, unless it crashes.
    permit: Option<&'static str>,
}

impl Case<'_> {
    fn place(&self, kind: &str) -> String {
        self.name.map_or_else(|| kind.to_owned(), |name| format!("{kind} of {name}"))
    }

    fn message(&self) -> String {
        let handled = self.crash.filter(|signal| self.end.signal() != Some(*signal));
        let after = handled.map(|signal| format!(" after {}", signal_name(signal)));
        format!("{} {}{}", self.subject(), self.end, after.unwrap_or_default())
    }

    /// Names both programs after an `exec`. The [place](Case::place) has only the first, since logs store it.
    fn subject(&self) -> String {
        match self.name {
            None => "the program".to_owned(),
            Some(name) if self.has_executed && name != self.program => {
                format!("{}, started by {name},", self.program)
            }
            Some(name) => name.to_owned(),
        }
    }

    fn last_words(&self) -> String {
        match (&self.end, gist(self.output.text)) {
            (End::Exited(status), gist) => format!("status {status}, {gist}"),
            (_, gist) => gist,
        }
    }

    fn is_error_exit(&self) -> bool {
        matches!(self.end, End::Exited(_)) && !self.end.is_success()
    }
}

/// The last output of the first process: its own if that was redirected, and otherwise the `printed` output of the node.
fn output_of_first<'o>(ending: Option<&'o Ending>, printed: &'o str) -> LastOutput<'o> {
    ending.filter(|it| it.is_redirected).map_or(printed.into(), LastOutput::from)
}

impl Ends {
    /// Notes that the first process has ended. This precedes each verdict on that end.
    pub(crate) fn note_end(&mut self) {
        self.of_first = self.reported.take();
    }

    /// See [`output_of_first`].
    pub(crate) fn last_output<'o>(&'o self, printed: &'o str) -> &'o str {
        output_of_first(self.of_first.as_ref(), printed).text
    }

    /// Judges the end of a thread or of a child process. False if it fails the run.
    pub(crate) fn tolerate_ending(&mut self, ending: Ending, kernel: &Kernel) -> bool {
        let Ending { has_executed, crash, is_for_disk, .. } = ending;
        let program = file_name(&ending.program);
        match ending.status.map(End::of_status) {
            None => self.judge_exception(&ending, kernel),
            Some(_) if ending.process == ProcessId::FIRST => self.reported = Some(ending),
            Some(End::Killed(SIGPIPE)) if crash.is_none() || self.is_of_test => {}
            Some(end) if crash.is_none() && (self.is_of_test || end.is_success()) => {}
            Some(end) => {
                let (name, output, permit) = (Some(program), (&ending).into(), Some(OF_CHILD));
                let case =
                    Case { end, name, program, has_executed, crash, is_for_disk, output, permit };
                self.judge(&case, kernel);
            }
        }
        !self.has_failed
    }

    fn judge_exception(&mut self, ending: &Ending, kernel: &Kernel) {
        let program = file_name(&ending.program);
        let place = format!("uncaught exception in {program}");
        if self.is_excused(ending.is_for_disk, kernel) {
            self.count(place, DISK_ERROR, gist(&ending.output));
        } else if self.rules.fails_on_uncaught_exception {
            let message = format!("a thread of {program} has ended with a stack trace");
            let hint = self.forbidden_by("fail_on_uncaught_exception");
            self.fail_with(place, &message, ending, hint);
        } else {
            self.count(place, OF_THREAD, gist(&ending.output));
        }
    }

    /// Judges the end of the first process, which may be the answer to a graceful stop. False if it fails the run.
    pub(crate) fn tolerate_end(
        &mut self,
        (end, now): (End, Time),
        is_stopped: bool,
        output: &str,
        kernel: &Kernel,
    ) -> bool {
        let (ending, name) = (self.of_first.take(), self.executable.clone());
        // The kernel does not report the end of a function.
        let signal = end.signal().filter(|signal| CRASH_SIGNALS.contains(signal));
        let (program, crash, is_for_disk) = match &ending {
            Some(ending) => (file_name(&ending.program), ending.crash, ending.is_for_disk),
            None => (ANY_PROGRAM, signal, kernel.stops_for_disk(signal.is_some())),
        };
        match end {
            End::Panicked(panic) => self.judge_panic(panic, output, kernel),
            End::Refused { place, message } => self.refuse(place, message),
            End::Unsupported { place, message } => self.fail(place, message),
            _ if is_stopped && crash.is_none() && end.is_success() => {}
            // The program's panic hook ends the process, or `panic = "abort"` does.
            _ if self.reason_of_step.is_some() && crash.is_none_or(|it| it == SIGABRT) => {}
            _ => {
                let permit =
                    is_stopped.then_some(IN_STOP).or(self.rules.restarts.then_some(ALLOWED));
                let name = name.as_deref();
                let has_executed = ending.as_ref().is_some_and(|it| it.has_executed);
                let output = output_of_first(ending.as_ref(), output);
                let case =
                    Case { end, name, program, has_executed, crash, is_for_disk, output, permit };
                // An exception of the first thread ends the process.
                if let Some(ending) =
                    ending.as_ref().filter(|it| is_stopped && it.has_stack_trace())
                    && self.rules.fails_on_uncaught_exception
                    && case.is_error_exit()
                    && crash.is_none()
                {
                    self.judge_exception(ending, kernel);
                } else if self.judge(&case, kernel) == Some(ALLOWED) && !case.end.is_success() {
                    self.judge_loop(&case, now);
                }
            }
        }
        self.of_first = ending;
        !self.has_failed
    }

    /// Judges the end of the first process of a node that must end. Returns the violation for a wrong status. An end
    /// without any status fails the step.
    pub(crate) fn judge_required_end(
        &mut self,
        end: &End,
        host: &str,
        output: &str,
        kernel: &Kernel,
    ) -> Option<Violation> {
        let cause = match end.clone() {
            _ if end
                .status()
                .is_some_and(|it| it == 0 || self.rules.allowed_exits.contains(&it)) =>
            {
                return None;
            }
            End::Exited(status) => format!("status {status}"),
            End::Killed(signal) => signal_name(signal),
            End::Panicked(panic) => {
                self.fail_by_panic(panic, output, hint_of_features(kernel));
                return None;
            }
            End::Refused { place, message } => {
                self.refuse(place, message);
                return None;
            }
            End::Unsupported { place, message } => {
                self.fail(place, message);
                return None;
            }
        };
        let last = output_of_first(self.of_first.as_ref(), output);
        let detail = self.with_last_output(&format!("{host} {end}"), last);
        let notes = self.rules.hidden_paths(kernel, last.text) + &missing_features(kernel);
        Some(Violation::new(detail + &notes).because(cause))
    }

    /// True if the first process has ended without a crash, and for no error of its disk.
    pub(crate) fn is_voluntary(&self) -> bool {
        self.of_first.as_ref().is_none_or(|ending| ending.crash.is_none() && !ending.is_for_disk)
    }

    /// Counts an allowed end of the first process, which does not start again.
    pub(crate) fn count_final(&mut self, end: &End, output: &str) {
        let place =
            format!("{} of {}", end.kind(), self.executable.as_deref().unwrap_or("the program"));
        let last_words = gist(self.last_output(output));
        self.count(place, FINAL, last_words);
    }

    /// Counts an end and returns the reason for that, or fails the run.
    fn judge(&mut self, case: &Case<'_>, kernel: &Kernel) -> Option<&'static str> {
        let (place, verdict) = (case.place(&case.end.kind()), self.verdict(case, kernel));
        match verdict {
            Ok(reason) => self.count(place, reason, case.last_words()),
            Err(ref hint) => {
                let hint = hint.clone()
                    + &self.rules.hidden_paths(kernel, case.output.text).replace('\n', " ");
                self.fail_with(place, &case.message(), case.output, hint);
                self.name_missing_features(kernel);
            }
        }
        verdict.ok()
    }

    /// The reason for which an end is tolerated, or the hint for its failure.
    fn verdict(&self, case: &Case<'_>, kernel: &Kernel) -> Result<&'static str, String> {
        let Case { program, crash, is_for_disk, .. } = *case;
        let is_deliberate = crash.map_or(matches!(case.end, End::Exited(_)), |it| it == SIGABRT);
        if is_deliberate && self.is_excused(is_for_disk, kernel) {
            return Ok(DISK_ERROR);
        }
        if crash.is_none() && kernel.has_lost_worker() {
            return Ok(AFTER_KILL);
        }
        let mut names = case.name.into_iter().chain([program]);
        let hint = match (crash, case.permit) {
            (Some(signal), _) if names.any(|name| self.rules.allows_signal(name, signal)) => {
                return Ok(ALLOWED);
            }
            // A test suite may let its children crash.
            (Some(_), Some(reason)) if self.rules.must_end && !self.rules.fails_on_error_exit => {
                return Ok(reason);
            }
            (Some(signal), _) => {
                let signal = signal_name(signal);
                let switch = self.rules.switch(
                    &format!(".allow_signal({program:?}, {signal:?})"),
                    &format!("allow_signals = {{ {program:?} = {signal:?} }}"),
                );
                format!("If the crash is intended, {switch} allows it.")
            }
            (None, Some(_)) if case.is_error_exit() && self.rules.fails_on_error_exit => {
                self.forbidden_by("fail_on_error_exit")
            }
            (None, Some(_))
                if case.is_error_exit() && is_for_disk && self.rules.must_survive_disk_errors =>
            {
                self.forbidden_by("must_survive_disk_errors")
            }
            (None, Some(reason)) => return Ok(reason),
            (None, None) if self.is_of_test => "A client must keep running.".to_owned(),
            (None, None) if self.rules.is_of_service() => format!(
                "If it may start again, give the service `restart: on-failure`. If it is a step of the set-up, {} runs it before the faults.",
                self.rules.flag("once")
            ),
            (None, None) => {
                let switch = self.rules.switch(".restart(true)", "restart = true");
                let owner = if self.rules.table.is_some() { "" } else { " of an `Executable`" };
                let must_end = self.rules.switch(".must_end(group)", "must_end = true");
                format!(
                    "If a supervisor starts it again, {switch}{owner} allows this. If it is a test or a job, \
                     {must_end} lets its status judge the run."
                )
            }
        };
        Err(if is_deliberate { self.with_disk(hint, is_for_disk, kernel) } else { hint })
    }

    /// Notes an error of the first process, and judges the crash loop that it completes.
    fn judge_loop(&mut self, case: &Case<'_>, now: Time) {
        let (count, within) = CRASH_LOOP;
        self.errors.retain(|time| now.since(*time) <= within);
        self.errors.push(now);
        if self.errors.len() < count {
            return;
        }
        if self.rules.fails_on_crash_loop {
            let message = format!("{}, and has ended {count} times in {within:?}", case.message());
            let hint = self.forbidden_by("fail_on_crash_loop");
            self.fail_with(case.place("crash loop"), &message, case.output, hint);
        } else {
            let place = case.place(&case.end.kind());
            self.add(CaughtPanic::Tolerated { place, reason: IN_LOOP });
        }
    }
}
