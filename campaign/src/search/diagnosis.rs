//! Lets the command explain failures in the terms of their application, while their campaign is under way.

use std::collections::BTreeSet;
use std::path::Path;

/// Explains replay logs, and keeps the results for the report. Any thread of the search may call it.
pub trait Diagnoser: Sync {
    /// Explains a log in a few runs, unless it has explained that run before. The campaign keeps the start of the run.
    fn diagnose(&self, log: &Path) -> Option<Diagnosis>;
}

/// The part of an explanation that a campaign uses.
pub struct Diagnosis {
    /// A few lines with the harm, the line of source code and the fault.
    pub text: String,
    /// The tables whose data are wrong.
    pub tables: BTreeSet<String>,
}
