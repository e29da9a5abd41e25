//! The verdicts on calls that are not simulated, or that lack a feature of Linux.

use stormglass_kernel::{Errno, Kernel};
use stormglass_machine::CaughtPanic;

use super::Ends;
use crate::outside::Service;

fn describe((name, error): &(String, Errno)) -> String {
    format!("{name}: {error:?}")
}

/// The hint for a node that has failed, if a missing feature may be the cause.
pub(super) fn hint_of_features(kernel: &Kernel) -> Option<String> {
    let names = Vec::from_iter(kernel.missing_features().iter().map(describe)).join("; ");
    (!names.is_empty())
        .then(|| format!("It has asked for features of Linux that nodes lack ({names})."))
}

/// That hint as a further line of a message. Empty if no feature is missing.
pub(crate) fn missing_features(kernel: &Kernel) -> String {
    hint_of_features(kernel).map(|hint| format!("\n{hint}")).unwrap_or_default()
}

impl Ends {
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
    pub(super) fn refuse(&mut self, place: String, message: String) {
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
