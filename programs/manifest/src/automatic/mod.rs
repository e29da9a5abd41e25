//! The checkers that need no specification, and the keys `automatic` and `accept` that control them.

mod errors;
mod faults;
pub(crate) mod footprint;
mod levels;
mod races;
pub(crate) mod timers;
mod traffic;
pub(crate) mod watch;

use std::collections::BTreeSet;

use stormglass_simulator::{Counters, Violation};

/// The effect of a finding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Mode {
    Fail,
    /// The report names the finding. The checkers only observe, so runs are those of [`Mode::Off`].
    #[default]
    Warn,
    Off,
}

/// The keys `automatic` and `accept` of `[checks]`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Automatic {
    pub(crate) mode: Mode,
    /// The names of intended findings, in which `*` stands for any text.
    pub(crate) accepted: Vec<String>,
}

impl Automatic {
    pub(crate) fn accepts(&self, name: &str) -> bool {
        self.accepted.iter().any(|pattern| matches(pattern, name))
    }

    /// Reports a finding, and returns its violation if it fails the run.
    ///
    /// `name` is short and equal in all runs, such as `leak: connections of api to db`. It is the cause in the signature.
    pub(crate) fn report(
        &self,
        warnings: &mut Warnings,
        name: &str,
        detail: impl FnOnce() -> String,
    ) -> Option<Violation> {
        match self.mode {
            _ if self.accepts(name) => None,
            Mode::Off => None,
            Mode::Warn => {
                warnings.0.insert(name.to_owned());
                None
            }
            Mode::Fail => self.violation(name, &detail()),
        }
    }

    /// The violation for a finding, unless it is accepted.
    fn violation(&self, name: &str, detail: &str) -> Option<Violation> {
        let quoted = serde_json::Value::from(name);
        let remedy = format!("If this is intended, add to [checks]: accept = [{quoted}]");
        (!self.accepts(name)).then(|| Violation::new(format!("{detail}\n{remedy}")).because(name))
    }

    /// True if findings fail their runs.
    pub(crate) fn fails(&self) -> bool {
        self.mode == Mode::Fail
    }
}

/// The names of the findings of a run that only warn.
#[derive(Default)]
pub(crate) struct Warnings(BTreeSet<String>);

impl Warnings {
    pub(crate) fn count(&self, counters: &mut Counters) {
        for name in &self.0 {
            counters.add(&format!("WARNING: an automatic check finds `{name}`"), 1);
        }
    }
}

/// True if a pattern describes the whole name.
fn matches(pattern: &str, name: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == name };
    let (middle, last) = rest.rsplit_once('*').unwrap_or(("", rest));
    name.strip_prefix(first)
        .and_then(|it| it.strip_suffix(last))
        .and_then(|it| middle.split('*').try_fold(it, |it, part| Some(it.split_once(part)?.1)))
        .is_some()
}
