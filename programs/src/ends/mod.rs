//! Decides which panics, crashes and exits of a node fail the run, and counts the others.

mod calls;
mod panics;
mod processes;
pub(crate) mod rules;
mod sanitizers;
mod switches;

use std::collections::{BTreeSet, VecDeque};

use stormglass_decoders::secrets::masked;
use stormglass_kernel::internal::endings::Ending;
use stormglass_kernel::{Errno, Kernel};
use stormglass_machine::{CaughtPanic, Time};
use stormglass_symbols::Panic;

use self::calls::describe;
pub(crate) use self::calls::missing_features;
pub use self::rules::Rules;
use crate::output::with_output;
use crate::outside::Service;

// The reasons in the names of counters.
const ALLOWED: &str = "that the test allows";
const DISK_ERROR: &str = "caused by a disk error";

/// Number of lines that a failure shows of the last output of a function, and of an executable.
const LAST_LINES: [usize; 2] = [3, 8];

/// Number of lines that it shows of redirected output. No story has them, so a stack trace must fit.
const REDIRECTED_LINES: usize = 40;

/// The output that precedes a failure.
#[derive(Clone, Copy)]
struct LastOutput<'o> {
    text: &'o str,
    /// See [`Ending::is_redirected`].
    is_redirected: bool,
}

impl<'o> From<&'o str> for LastOutput<'o> {
    fn from(text: &'o str) -> Self {
        LastOutput { text, is_redirected: false }
    }
}

impl<'o> From<&'o Ending> for LastOutput<'o> {
    fn from(ending: &'o Ending) -> Self {
        LastOutput { text: &ending.output, is_redirected: ending.is_redirected }
    }
}

/// A verdict of a step, for the simulator.
pub(crate) struct Verdict {
    pub(crate) caught: CaughtPanic,
    /// A further line for its hint. See [`missing_features`].
    pub(crate) missing_features: String,
}

impl Verdict {
    #[cold]
    pub(crate) fn with_whole_hint(mut self) -> CaughtPanic {
        if let CaughtPanic::Avoidable { hint, .. } = &mut self.caught {
            *hint += &self.missing_features;
        }
        self.caught
    }
}

/// The checker of the ends of a node's threads and processes.
#[derive(Default)]
pub(crate) struct Ends {
    pub(crate) rules: Rules,
    /// The name of the executable, unless the program is a function.
    executable: Option<String>,
    /// It is a client or a check. Faults let its commands fail all the time.
    pub(crate) is_of_test: bool,
    /// It has failed the run.
    pub(crate) has_failed: bool,
    /// Those of this step.
    verdicts: VecDeque<Verdict>,
    /// The last panic, if it was tolerated.
    tolerated: Option<Panic>,
    /// The places of all tolerated panics.
    tolerated_places: BTreeSet<String>,
    /// The reason for which a panic of this step was tolerated.
    reason_of_step: Option<&'static str>,
    /// The kernel's report on the first process, until [`Ends::note_end`].
    reported: Option<Ending>,
    /// Its report on the latest end of that process. A function and an exit with status 0 have none.
    of_first: Option<Ending>,
    /// The times at which the first process has lately ended with an error.
    errors: Vec<Time>,
}

impl Ends {
    pub(crate) fn new(rules: Rules, executable: Option<String>) -> Self {
        Ends { rules, executable, ..Ends::default() }
    }

    /// Returns the next verdict of a step that has ended.
    #[inline]
    pub(crate) fn take(&mut self) -> Option<Verdict> {
        self.reason_of_step = None;
        self.verdicts.pop_front()
    }

    fn add(&mut self, caught: CaughtPanic) {
        self.verdicts.push_back(Verdict { caught, missing_features: String::new() });
    }

    /// Fails the run at the end of the step.
    pub(crate) fn fail(&mut self, place: String, message: String) {
        self.has_failed = true;
        self.add(CaughtPanic::Fatal { place, message: masked(&message) });
    }

    /// Fails the run with the last output, and with a hint at the switch that changes the verdict.
    fn fail_with<'o>(
        &mut self,
        place: String,
        message: &str,
        output: impl Into<LastOutput<'o>>,
        hint: String,
    ) {
        let message = self.with_last_output(message, output.into());
        self.has_failed = true;
        self.add(CaughtPanic::Avoidable { place, message, hint });
    }

    fn with_last_output(&self, message: &str, output: LastOutput<'_>) -> String {
        let lines = match output.is_redirected {
            true => REDIRECTED_LINES,
            false => LAST_LINES[usize::from(self.executable.is_some())],
        };
        with_output(message, &masked(output.text), lines)
    }

    /// Adds the features that the node has lacked to its latest failure.
    fn name_missing_features(&mut self, kernel: &Kernel) {
        if let Some(verdict) = self.verdicts.back_mut() {
            verdict.missing_features = missing_features(kernel);
        }
    }

    /// Counts an end in the report, which also shows its message.
    fn count(&mut self, place: String, reason: &'static str, message: String) {
        self.add(CaughtPanic::Tolerated { place: place.clone(), reason });
        self.add(CaughtPanic::LastWords { place, message });
    }

    /// Fails the run if the node has printed a forbidden text. Returns true if it has not.
    pub(crate) fn tolerate_output(&mut self, kernel: &Kernel) -> bool {
        let Some((text, line)) = kernel.forbidden_output() else { return true };
        // Reports abridge a place with slashes as a path.
        let place = format!("output {}", text.replace(['/', '\\', '\n'], " ").trim());
        let message = format!("{} has printed {text:?}", kernel.launch().host_name);
        let switch = self.rules.switch(".fail_on_output", "fail_on_output");
        self.fail_with(place, &message, line.as_str(), format!("{switch} forbids this."));
        false
    }

    /// True if the test accepts a stop because of the disk. `is_for_disk` is the kernel's opinion.
    fn is_excused(&self, is_for_disk: bool, kernel: &Kernel) -> bool {
        !self.rules.must_survive_disk_errors
            && !self.rules.must_end
            && (is_for_disk || self.rules.allows_late_disk_stops && kernel.has_disk_failed())
    }

    /// The hint for a failure that the test has asked for.
    fn forbidden_by(&self, flag: &str) -> String {
        format!("{} forbids this.", self.rules.flag(flag))
    }

    /// Adds the role of the disk to the hint for a deliberate stop.
    fn with_disk(&self, hint: String, is_for_disk: bool, kernel: &Kernel) -> String {
        let errors = kernel.disk_errors();
        match self.rules.must_survive_disk_errors {
            true if is_for_disk => {
                let hint = self.forbidden_by("must_survive_disk_errors");
                format!("It has stopped after its disk returned {errors:?}. {hint}")
            }
            false if kernel.has_disk_failed() => format!(
                "{hint}\nIts disk has returned {errors:?}, but it went on before it stopped. {} allows that.",
                self.rules.flag("allow_late_disk_stops")
            ),
            _ => hint,
        }
    }

    #[cold]
    pub(crate) fn count_missing(&mut self, feature: &(String, Errno)) {
        self.add(CaughtPanic::MissingFeature(describe(feature)));
    }

    /// Ends the run if a service has refused a call as not simulated, unless the test allows that. True if it continues.
    pub(crate) fn tolerate_refusals(&mut self, service: &dyn Service) -> bool {
        if self.rules.allows_unsimulated_calls {
            return true;
        }
        let Some(message) = service.unsimulated().into_iter().next() else { return true };
        self.refuse("outside call".to_owned(), message);
        false
    }

    /// Ends the run at a call that is not simulated.
    fn refuse(&mut self, place: String, message: String) {
        let switch = self.rules.flag("allow_unsimulated_calls");
        let exception = if self.executable.is_some() {
            ""
        } else {
            ", unless it starts a process: that needs an executable"
        };
        let remedy = if message.starts_with(stormglass_symbols::internal::FOREIGN_WAKE) {
            "Nodes cannot share a channel, a lock or a task: let them talk through sockets"
                .to_owned()
        } else {
            format!("{switch} lets the call fail with an error instead{exception}")
        };
        let hint = format!("This is a limit of Stormglass, and no bug of the program. {remedy}.");
        self.has_failed = true;
        self.add(CaughtPanic::Unsimulated { place, message, hint });
    }
}
