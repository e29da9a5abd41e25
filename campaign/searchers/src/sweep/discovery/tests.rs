use std::time::Duration;

use stormglass_machine::Time;
use stormglass_simulator::Outcome;

use super::*;
use crate::toy_system::{step, system};
use crate::{Depth, Made, Results, Rules, Scheduler, Work};

/// The seed from which on the store also compacts its files.
const COMPACTING: u64 = FIRST_SEED + 5;

fn execute(spec: &RunSpec) -> Made {
    let names =
        ["db appends", "db compacts"].into_iter().take(1 + usize::from(spec.seed >= COMPACTING));
    let ways = [Way::Hold(Duration::ZERO), Way::PowerFailure, Way::Kill];
    let steps = names.map(|it| step(it, Duration::from_secs(2), Action::WritesFile, &ways));
    let steps = steps.filter(|_| spec.listing.is_some()).collect();
    let outcome = Outcome { failure: None, chain: 0, events: 1, time: Time::ZERO };
    Made { observed: Observed { steps, ..Observed::of(outcome) }, fatal: None, is_partial: false }
}

/// Makes up to so many further runs. Returns the seed and the kind of each fault.
fn search(depth: Depth, runs: u64, results: Results) -> (Vec<(u64, Way)>, Scheduler) {
    let rules = Rules { most: runs * COST, earlier: results.count(), ..Rules::default() };
    let mut scheduler = Scheduler::new(&[searcher], &System { depth, ..system() }, rules, results);
    let mut faults = Vec::new();
    while let Work::Run(run) = scheduler.next(false) {
        let spec = &run.proposal.spec;
        faults.extend(spec.faults.iter().map(|it| (spec.seed, it.way)));
        scheduler.add(&run, execute(spec));
    }
    (faults, scheduler)
}

#[test]
fn a_new_step_is_broken_in_the_first_seed_that_has_it() {
    let (faults, scheduler) = search(Depth::Open, 30, Results::default());
    assert_eq!(faults, [(COMPACTING, Way::Kill), (COMPACTING, Way::PowerFailure)]);
    let progress = scheduler.progress();
    assert_eq!((progress.made, progress.left, progress.coverage.discovered), (30, 0, 1));
}

#[test]
fn the_next_night_remembers_the_steps_and_their_faults() {
    let (first, night) = search(Depth::Open, 8, Results::default());
    let (second, _) = search(Depth::Open, 8, night.results().clone());
    assert_eq!([first, second], [[(COMPACTING, Way::Kill)], [(COMPACTING, Way::PowerFailure)]]);
}

#[test]
fn a_sweep_of_a_given_size_has_no_such_runs() {
    assert_eq!(search(Depth::Checked, 30, Results::default()).1.progress().made, 0);
}
