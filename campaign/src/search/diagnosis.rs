//! Lets the command explain failures in the terms of their application, while their campaign is under way.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use stormglass_replay::AnyWorld;
use stormglass_simulator::internal::execution::{Job, Spec};

/// Explains replay logs, and keeps the results for the report. Any thread of the search may call it.
pub trait Diagnoser: Sync {
    /// Explains a log in a few runs, unless it has explained that run before. The campaign keeps the start of the run.
    fn diagnose(&self, log: &Path) -> Option<Diagnosis>;

    /// The jobs of a run without faults that send a statement from one of these files, each with its name.
    fn jobs_in(
        &self,
        files: &BTreeSet<String>,
        world: &dyn AnyWorld,
        run: &Spec<'_>,
    ) -> BTreeMap<Job, String>;
}

/// The part of an explanation that a campaign uses.
pub struct Diagnosis {
    /// A few lines with the harm, the line of source code and the fault.
    pub text: String,
    /// The tables whose data are wrong.
    pub tables: BTreeSet<String>,
}
