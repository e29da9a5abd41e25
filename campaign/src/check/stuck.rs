//! Ends the process of a test in which a step never returns: nothing else ends the step.

use std::path::Path;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};

use stormglass_replay::{AnyWorld, Comparison, Log};

use super::Check;
use crate::journal::Journal;
use crate::running::Running;
use crate::share::Hit;
use crate::traced::trace;
use crate::triage::keep_fatal;
use crate::worker::{Examined, Subject};
use crate::{Found, Options, say};

/// The exit code of tests that have failed.
const FAILED: i32 = 101;

impl Check<'_> {
    /// Ends the process if a step of this seed never returns. Is called if the seed takes very long.
    pub(super) fn end_if_seed_is_stuck(&self, options: &Options, journal: &Journal, seed: u64) {
        match trace(self.scenario, Subject::Seed(seed), self.launch.as_ref()) {
            Examined::Fatal(fatal) => {
                let outcome = options.world(self.scenario).record(seed, Some(&fatal)).outcome;
                let detail = fatal.detail.clone();
                let signature = fatal.failure(0).signature();
                let mut found = Found::new(&signature, detail.clone(), seed, 1);
                let hit = Hit { fatal: Some(fatal), ..Hit::new(seed, outcome.chain, detail) };
                keep_fatal(self.scenario, journal, &signature, &hit, &mut found);
                self.end(
                    &format!("{}\nIn seed {seed}.", self.story(&found)),
                    &self.next_steps(&found),
                );
            }
            Examined::Ended(_) => {}
            Examined::Unknown => say(&format!(
                "{}: seed {seed} takes very long; a step may never return. Alone:\n    \
                 STORMGLASS_SEED={seed} cargo test {}",
                self.scenario.name(),
                self.test
            )),
        }
    }

    /// Replays a log, and ends the process if a step of it never returns.
    pub(super) fn replay_watched(
        &self,
        world: &dyn AnyWorld,
        path: &Path,
        log: &Log,
    ) -> Comparison {
        let subject = Subject::Log(world.log_to_json(log).unwrap_or_default());
        let (running, ended) = mpsc::channel();
        std::thread::scope(|scope| {
            scope.spawn(move || self.end_if_log_is_stuck(path, subject, &ended));
            let comparison = world.replay_log(log);
            drop(running);
            comparison
        })
    }

    /// Waits until the replay has ended, which closes the channel.
    fn end_if_log_is_stuck(&self, path: &Path, subject: Subject, ended: &Receiver<()>) {
        if ended.recv_timeout(self.limit) == Err(RecvTimeoutError::Timeout)
            && let Examined::Fatal(fatal) = trace(self.scenario, subject, self.launch.as_ref())
        {
            let failure = format!(
                "\n{}: VIOLATED: {}\n\n{}\n\nIn {}.",
                self.scenario.name(),
                fatal.failure(0).signature(),
                fatal.detail,
                path.display()
            );
            self.end(&failure, &format!("Again:\n{}", self.replays(path)));
        }
    }

    fn end(&self, failure: &str, next_steps: &str) -> ! {
        say(&format!("{failure} This ends all tests of the process.\n{next_steps}"));
        // The next run comes to this report as well.
        self.running.iter().for_each(Running::remove);
        std::process::exit(FAILED)
    }
}
