//! Continues to shrink the log that the user names.

use std::path::Path;

use stormglass_replay::AnyWorld;
use stormglass_simulator::Failure;

use super::Check;
use crate::Found;
use crate::journal::Journal;
use crate::reducer::Reducer;
use crate::witness::Witness;

impl Check<'_> {
    /// Shrinks the failing run of a log, and returns the message of the test. A log in the folder of new logs is
    /// replaced. Any other stays as it is.
    pub(super) fn shrink_further(
        &self,
        world: &dyn AnyWorld,
        path: &Path,
        run: Witness,
        failure: &Failure,
    ) -> String {
        // No seed is run.
        let options = self.options(0..1);
        let journal = Journal::of_parts(self.scenario, &options);
        let signature = failure.signature();
        let mut found = Found::new(&signature, failure.violation.detail.clone(), run.seed, 1);
        let folder = path.parent().and_then(|folder| folder.canonicalize().ok());
        if folder.is_some() && folder == self.out.canonicalize().ok() {
            journal.adopt(&signature, run.seed, path.to_owned());
        }
        self.with_processes(&options, None, |processes| {
            let mut reducer = Reducer::new(self.scenario, &options, &journal, processes);
            reducer.reduce(world, &signature, (run, failure.event), &[], &mut found);
        });
        let log = found.log.as_deref().unwrap_or(path);
        format!("{}\nAgain:\n{}{}", self.story(&found), self.replays(log), self.uses(&found, log))
    }
}
