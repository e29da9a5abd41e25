//! The names of the properties that several checkers need. The other names are beside their checkers.

pub(crate) const ASSERTIONS: &str = "assertions hold";
pub(crate) const CHECKS: &str = "checks pass";
pub(crate) const CHECKS_END: &str = "checks end in time";
pub(crate) const PROTOCOL: &str = "clients follow the protocol";
pub(crate) const PROGRESS: &str = "reads complete after the faults";
pub(crate) const ANSWERED: &str = "requests are answered or closed";
pub(crate) const CAUSED: &str = "errors have a cause";
pub(crate) const NO_LEAK: &str = "nothing leaks";
pub(crate) const OUTSIDE_ONCE: &str = "outside calls take effect once";
