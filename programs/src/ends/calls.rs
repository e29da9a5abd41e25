//! Describes the features of Linux that the calls of a node have missed.

use stormglass_kernel::{Errno, Kernel};

pub(super) fn describe((name, error): &(String, Errno)) -> String {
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
