//! The checkers that need no specification, and the keys `automatic`, `accept` and `fail_on` that control them.

mod errors;
mod faults;
mod levels;
mod races;
pub(crate) mod timers;
mod traffic;
pub(crate) mod watch;

use std::collections::BTreeSet;

use stormglass_decoders::secrets::masked;
use stormglass_simulator::internal::strategy::{Damage, matches_pattern};
use stormglass_simulator::internal::{NAMELY, ScopePart};
use stormglass_simulator::{Counters, GapKind, Violation};

/// The unit of the bound that tells the runs of seeds from the fault-free run.
const REQUESTS: &str = "HTTP requests";

/// The unit of the bound which says that the fault-free run shows the subject of a finding.
fn unit_of(subject: &str) -> String {
    format!("reason not to report `{subject}`")
}

/// The effect of a finding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Mode {
    Fail,
    /// The report names the finding. The checkers only observe, so runs are those of [`Mode::Off`].
    #[default]
    Warn,
    Off,
}

/// The keys `automatic`, `accept` and `fail_on` of `[checks]`.
#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct Automatic {
    pub(crate) mode: Mode,
    /// The names of intended findings, in which `*` stands for any text, and the whole signatures of a baseline.
    pub(crate) accepted: Vec<String>,
    /// The mildest damage that fails a test, unless each damage does.
    pub(crate) fail_on: Option<Damage>,
}

impl Automatic {
    pub(crate) fn accepts(&self, name: &str) -> bool {
        self.accepted.iter().any(|line| hides(line, name))
    }

    /// Reports a finding, and returns its violation if it fails the run.
    ///
    /// `name` is short and equal in all runs, such as `leak: connections of api to db`. It is the cause in the signature.
    /// The `companions` are the names of further findings with the same cause.
    pub(crate) fn report(
        &self,
        warnings: &mut Warnings,
        (name, companions): (&str, &[String]),
        detail: impl FnOnce() -> String,
    ) -> Option<Violation> {
        match self.mode {
            _ if self.accepts(name) => _ = warnings.accepted.insert(name.to_owned()),
            Mode::Off => {}
            Mode::Warn => _ = warnings.open.insert(name.to_owned()),
            Mode::Fail => return Some(violation(name, companions, &detail())),
        }
        None
    }

    /// Adds its lines to the scope of a run, and marks those that accept any of these findings.
    pub(crate) fn count(&self, findings: &BTreeSet<String>, counters: &mut Counters) {
        for line in &self.accepted {
            counters.raise(ScopePart::Accepts.of(line, ""));
            if findings.iter().any(|name| hides(line, name)) {
                counters.raise(ScopePart::Matched.of(line, ""));
            }
        }
    }

    /// True if findings fail their runs.
    pub(crate) fn fails(&self) -> bool {
        self.mode == Mode::Fail
    }
}

fn violation(name: &str, companions: &[String], detail: &str) -> Violation {
    let names = [name].into_iter().chain(companions.iter().map(String::as_str));
    let quoted = Vec::from_iter(names.map(|it| serde_json::Value::from(it).to_string())).join(", ");
    let remedy = format!("If this is intended, add to [checks]: accept = [{quoted}]");
    Violation::new(format!("{}\n{remedy}", masked(detail))).because(name)
}

/// The name of a finding without its particulars.
pub(crate) fn broad(name: &str) -> &str {
    name.split(NAMELY).next().unwrap_or(name)
}

/// True if a line of `accept` names a finding, with or without its particulars.
fn hides(line: &str, name: &str) -> bool {
    matches_pattern(line, broad(name)) || line.contains(NAMELY) && matches_pattern(line, name)
}

/// The names of the findings of a run that do not fail it.
#[derive(Default)]
pub(crate) struct Warnings {
    open: BTreeSet<String>,
    pub(crate) accepted: BTreeSet<String>,
    /// The name of the first failure that is too mild to end the run. The outcome has no room for the later ones.
    pub(crate) first_mild: Option<String>,
    pub(crate) later_mild: BTreeSet<String>,
}

impl Warnings {
    pub(crate) fn count(&self, counters: &mut Counters) {
        for name in &self.open {
            let text = format!("an automatic check finds `{name}`");
            counters.add(&format!("WARNING: {text}"), 1);
            counters
                .raise(GapKind::Other.of(&text, "let it fail the test with `automatic = true`"));
        }
        for name in &self.later_mild {
            counters.raise(GapKind::Other.of(&format!("a run has a further warning: {name}"), ""));
        }
    }
}
