//! Ends the process of a test in which a step never returns: nothing else ends the step.

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{Mutex, PoisonError};

use humantime::format_duration;
use stormglass_replay::internal::{shown_line, shown_lines};
use stormglass_replay::{AnyWorld, Comparison, Expected, LatestStep, Log, RunOf};
use stormglass_simulator::FatalStep;

use super::context::Check;
use super::running::Running;
use crate::debugger;
use crate::progress::say_now;
use crate::report::Found;
use crate::results::Hit;
use crate::search::{Campaign, POLL_EVERY, Stalls};
use crate::worker::{Examined, Subject, fatal_adaptation, trace};

/// The exit code of tests that have failed.
const FAILED: i32 = 101;

impl Check<'_> {
    /// Ends the process if a step of this seed never returns. Is called if the seed takes very long.
    pub(super) fn end_if_seed_is_stuck(&self, campaign: &Campaign<'_>, seed: u64) {
        match trace(self.scenario, Subject::Seed(seed), self.launch.as_ref()) {
            Examined::Fatal(fatal) => {
                let outcome =
                    campaign.options.world(self.scenario).record(seed, Some(&fatal)).outcome;
                let detail = fatal.detail.clone();
                let signature = fatal.failure(0).signature();
                let mut found = Found::new(&signature, detail.clone(), seed, 1);
                let hit = Hit { fatal: Some(fatal), ..Hit::new(seed, outcome.chain, detail) };
                campaign.journal.finish_fatal(&signature, &hit, &mut found);
                self.end(
                    &format!("{}\nIn seed {seed}.", self.story(&found)),
                    &self.next_steps(&found, &format!("STORMGLASS_SEED={}", found.seed)),
                );
            }
            Examined::Ended(_) => {}
            Examined::Unknown => say_now(&format!(
                "{}: seed {seed} takes very long; a step may never return. Alone:\n    \
                 STORMGLASS_SEED={seed} cargo test {}",
                shown_line(self.scenario.name()),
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
        let (expected, json) = (&log.expected, world.log_to_json(log).unwrap_or_default());
        let (running, ended) = mpsc::channel();
        std::thread::scope(|scope| {
            scope.spawn(move || self.end_if_log_is_stuck(path, (expected, &json), &ended));
            let comparison = world.replay_log(log);
            drop(running);
            comparison
        })
    }

    /// Waits until the replay has ended, which closes the channel.
    fn end_if_log_is_stuck(&self, path: &Path, log: (&Expected, &str), ended: &Receiver<()>) {
        if ended.recv_timeout(self.limit) == Err(RecvTimeoutError::Timeout)
            && !debugger::is_attached_here_or_below()
            && let launch = self.launch.as_ref()
            && let Some(fatal) = match trace(self.scenario, Subject::Log(log.1.to_owned()), launch)
            {
                Examined::Fatal(fatal) => Some(fatal),
                Examined::Ended(run) => fatal_adaptation(self.scenario, log, &run.outcome, launch),
                Examined::Unknown => None,
            }
        {
            self.end_at(path, &fatal);
        }
    }

    /// Runs a log as written, and ends the process if a step of it never returns. For tests without workers.
    pub(super) fn end_if_a_step_is_stuck(&self, world: &dyn AnyWorld, path: &Path, log: &Log) {
        let (latest, events) = (&Mutex::new(LatestStep::default()), &[AtomicU64::new(0)]);
        let latest = || latest.lock().unwrap_or_else(PoisonError::into_inner);
        let (running, ended) = mpsc::channel::<()>();
        std::thread::scope(|scope| {
            scope.spawn(move || {
                let mut stalls = Stalls::new(events);
                while ended.recv_timeout(POLL_EVERY) == Err(RecvTimeoutError::Timeout) {
                    if stalls.poll(POLL_EVERY, self.limit).is_some() {
                        let symptom = format!("no end after {}", format_duration(self.limit));
                        self.end_at(path, &std::mem::take(&mut *latest()).fatal(&symptom));
                    }
                }
            });
            world.report(RunOf::Log(log), &mut |event| {
                latest().follow(event);
                events[0].fetch_add(1, Ordering::Relaxed);
            });
            drop(running);
        });
    }

    /// Ends the process at a step of a log that never returns.
    fn end_at(&self, path: &Path, fatal: &FatalStep) -> ! {
        let failure = format!(
            "\n{}: VIOLATED: {}\n\n{}\n\nThe replay of {} did not finish.",
            self.scenario.name(),
            fatal.failure(0).signature(),
            fatal.detail,
            path.display()
        );
        self.end(&failure, &format!("Again:\n{}", self.replays(path)))
    }

    fn end(&self, failure: &str, next_steps: &str) -> ! {
        say_now(&shown_lines(&format!(
            "{failure} This ends all tests of the process.\n{next_steps}"
        )));
        // The next run comes to this report as well.
        self.running.iter().for_each(Running::remove);
        std::process::exit(FAILED)
    }
}
