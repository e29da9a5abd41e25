//! Lets the command explain failures in the terms of their application, while their campaign is under way.

use std::collections::BTreeSet;
use std::path::Path;

use stormglass_simulator::Signature;
use stormglass_simulator::internal::cancel;

use super::context::Campaign;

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

impl Campaign<'_> {
    /// Lets the command explain the log of a failure. Returns nothing if it cannot, or if its runs are cancelled.
    pub(super) fn diagnose(&self, signature: &Signature, log: Option<&Path>) -> Option<Diagnosis> {
        let diagnoser = self.extras.diagnoser.filter(|_| self.explains(signature))?;
        cancel::catch(|| diagnoser.diagnose(log?))?
    }

    /// Explains the first log of a failure, and prints the result.
    pub(super) fn diagnose_at_once(
        &self,
        signature: &Signature,
        print: &dyn Fn(String),
    ) -> Option<Diagnosis> {
        let diagnosis = self.diagnose(signature, self.journal.log(signature).as_deref())?;
        diagnosis.text.lines().for_each(|line| print(format!("  {line}")));
        Some(diagnosis)
    }
}
