//! All scenarios of raft, replica and fabric, with nodes of today and of the first release, 0.1.0.
//!
//! Messages, records, requests and responses enter and leave a released node in the format of the driver.
//!
//! Properties inspect machines of today's type, so each released node has a *shadow*: today's machine with the
//! later fixes turned off. It gets the same inputs, clocks and random numbers, and a run fails at the first step in
//! which its effects differ. So an intended change of a machine's behaviour needs a switch for the shadow: a
//! planted bug, or code behind the feature `first-release`.
//!
//! A run ends at a known bug of the release. It is counted, and is no failure if a released node is in the state
//! that the bug needs.
//!
//! # Limits
//!
//! * Properties see the state of the shadow. A wrong state of a released node is found only once it changes an
//!   effect.
//! * `sometimes` properties and expected counters are not checked: they need more seeds. The scenarios
//!   `fabric-compatible*` have only counters, so they show only readable data, equal effects and the absence of
//!   panics.
//! * The scenarios `*-options`, `raft-empty-disks`, `raft-slow-links`, `fabric-operators`, `fabric-scarcity`,
//!   `fabric-single-voter`, `fabric-lost-disks`, `fabric-churn` and `fabric-gray-failures` are not run.
//! * Clients choose the ids of their sessions, since released nodes do not know `ClientId::NEW`.
//! * Data between two released nodes passes through today's types as well.
//! * The monotonic clock of a released replica starts at zero, as it did in its driver. It has no option
//!   `response_bytes_max`, so that knob affects only today's nodes.

/// A struct with the listed fields cloned from a struct of the other release.
macro_rules! with_fields {
    ($type:path { $($field:ident: $value:expr),* $(,)? }, $from:expr, [$($same:ident)+]) => {{
        use $type as Target;
        Target { $($field: $value,)* $($same: Clone::clone(&$from.$same),)+ }
    }};
}

/// The variant of the same name in an enum of the other release.
macro_rules! same_variant {
    ($value:expr, $from:ty => $to:ty: $($variant:ident)+) => {
        match $value { $(<$from>::$variant => <$to>::$variant,)+ }
    };
}

mod fabric;
mod mixed;
mod node;
mod raft;
mod released;
mod replica;
mod search;
