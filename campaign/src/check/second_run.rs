//! Runs a test's first seeds a second time: if a run differs, the machine is not deterministic.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use stormglass_simulator::Outcome;

use crate::options::Options;
use crate::results::Share;
use crate::search::{Campaign, failure_of};
use crate::tested::Tested;
use crate::worker::{Answer, Ended, Launch, Order, Polled, Shown, Task, Worker};

/// One seed in so many is run a second time …
const ONE_IN: u64 = 16;
/// … and at most so many.
const MOST: u64 = 16;

/// A second run of the first seeds, in another process if there is one.
pub(crate) struct SecondRun<'l> {
    pub(crate) seeds: Range<u64>,
    launch: Option<&'l Launch>,
    limit: Duration,
}

impl<'l> SecondRun<'l> {
    /// Takes the first of these seeds.
    pub(crate) fn new(seeds: Range<u64>, launch: Option<&'l Launch>, limit: Duration) -> Self {
        SecondRun { seeds: first_seeds(seeds), launch, limit }
    }

    /// Runs the seeds, and adds a failure to the results of the first run for each that differs.
    pub(crate) fn compare(mut self, campaign: &Campaign<'_>, share: &mut Share) {
        // A second run of a step that never returns would not return either.
        let fatal = share.hits.values().filter(|hit| hit.fatal.is_some());
        self.seeds.end = fatal.map(|hit| hit.seed).fold(self.seeds.end, u64::min);
        let mut again =
            self.outcomes(campaign.scenario, campaign.options, &|| !campaign.ends_search());
        for (seed, outcome) in std::mem::take(&mut share.compared) {
            let again = again.remove(&seed).filter(|again| !again.is_same_run(&outcome));
            if again.is_some()
                && let Some((signature, hit)) = failure_of(Ended::new(seed, outcome), again)
            {
                share.hit(signature, hit);
            }
        }
    }

    /// Runs the seeds and returns their outcomes. The first run must have ended: a test may set up files
    /// that both would use. Leaves out the rest once `keep_going` returns false.
    fn outcomes(
        self,
        scenario: Tested<'_>,
        options: &Options,
        keep_going: &dyn Fn() -> bool,
    ) -> BTreeMap<u64, Outcome> {
        if scenario.isolation().and_then(|isolation| isolation.why_processes_differ()).is_some() {
            // A worker has made the first run, so only two further ones can be compared.
            let world = options.world(scenario);
            let differing = |seed| {
                let (once, again) = (world.search(seed), world.search(seed));
                (!once.is_same_run(&again)).then_some((seed, again))
            };
            return self.seeds.take_while(|_| keep_going()).filter_map(differing).collect();
        }
        let task = Task { again: true, ..Task::of(scenario, false) };
        let start = |launch: &Launch| launch.start(&task, self.limit, Shown::Nothing);
        match self.launch.filter(|_| keep_going()).and_then(start) {
            Some(mut worker) => run(&mut worker, self.seeds, self.limit, keep_going),
            None => {
                let world = options.world(scenario);
                let seeds = self.seeds.take_while(|_| keep_going());
                seeds.map(|seed| (seed, world.search(seed))).collect()
            }
        }
    }
}

/// The seeds of a range that are run more than once.
pub(super) fn first_seeds(Range { start, end }: Range<u64>) -> Range<u64> {
    start..start + ((end - start) / ONE_IN).clamp(1, MOST)
}

/// Runs seeds in a worker. If it is lost, some are missing: a step may never return.
pub(super) fn run(
    worker: &mut Worker,
    seeds: Range<u64>,
    limit: Duration,
    keep_going: &dyn Fn() -> bool,
) -> BTreeMap<u64, Outcome> {
    worker.order(&Order::Run(seeds));
    let mut outcomes = BTreeMap::new();
    while keep_going() {
        match worker.poll() {
            Polled::Answer(Answer::Ended(ended)) => {
                outcomes.extend(ended.into_iter().map(|ended| (ended.seed, ended.outcome)));
            }
            Polled::Answer(Answer::Counted(_) | Answer::Alive) => {}
            Polled::Nothing if !worker.is_silent(limit) => {}
            Polled::Answer(_) | Polled::Nothing | Polled::End => break,
        }
    }
    outcomes
}
