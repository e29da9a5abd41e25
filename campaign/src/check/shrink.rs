//! Continues to shrink the log that the user names.

use std::path::Path;
use std::time::Duration;

use stormglass_replay::AnyWorld;
use stormglass_simulator::Failure;

use super::context::Check;
use crate::report::Found;
use crate::search::{Confirmed, Reducer};
use crate::shrink::FailingRun;

impl Check<'_> {
    /// Shrinks the failing run of a log, and returns the message of the test. A log in the folder of new logs is
    /// replaced. Any other stays as it is.
    pub(super) fn shrink_further(
        &self,
        world: &dyn AnyWorld,
        path: &Path,
        run: FailingRun,
        failure: &Failure,
    ) -> String {
        // No seed is run.
        let options = self.options(0..1);
        let campaign = self.campaign(&options, None);
        let signature = failure.signature();
        let mut found = Found::new(&signature, failure.violation.detail.clone(), run.seed, 1);
        let folder = path.parent().and_then(|folder| folder.canonicalize().ok());
        if folder.is_some() && folder == self.out.canonicalize().ok() {
            campaign.journal.adopt(&signature, run.seed, path.to_owned());
        }
        let first = Confirmed::new(run, failure.event, Duration::ZERO);
        Reducer::new(&campaign).reduce(world, &signature, (first, &[]), campaign.limit, &mut found);
        let log = found.log.as_deref().unwrap_or(path);
        let uses = self.uses(&found, log, &self.page(log, found.summary.as_ref()));
        format!("{}\nAgain:\n{}{uses}", self.story(&found), self.replays(log))
    }
}
