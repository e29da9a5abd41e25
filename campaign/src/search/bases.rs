//! The inputs on which the results of a sweep rest.

use std::collections::{BTreeMap, BTreeSet};

/// The files that some runs have read, and the scope of their verdicts.
#[derive(Default)]
pub(super) struct Basis {
    pub(super) sources: BTreeSet<String>,
    pub(super) scope: BTreeSet<String>,
}

/// The basis of the runs of each type of request.
pub(super) type Bases = BTreeMap<Option<u32>, Basis>;
