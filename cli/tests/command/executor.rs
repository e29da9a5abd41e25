//! Each description of a run gives one result, wherever the run takes place, and that result is an ordinary log.

#![cfg(all(
    feature = "manifests",
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    target_env = "gnu"
))]

use std::time::Duration;

use stormglass_manifest::Manifest;
use stormglass_replay::internal::View;
use stormglass_replay::{AnyWorld, Simulate as _};
use stormglass_searchers::{Depth, Made, Rules, SEARCHERS, Scheduler, System, Work};
use stormglass_simulator::Deviation;
use stormglass_simulator::internal::execution::{
    Ask, Example, Further, Observed, Plan, Schedule, Spec,
};
use stormglass_simulator::internal::steps::{Listing, Step, StepFault, Way};

use crate::sweep::counter;

const EACH_STEP: Listing = Listing {
    after_requests: 0,
    first: u32::MAX,
    last: true,
    late_from: None,
    holds: false,
    code: false,
    reaction: None,
};

fn with_world(test: impl FnOnce(&dyn AnyWorld)) {
    let folder = counter("work");
    let manifest = Manifest::open(&folder.path().join("stormglass.toml")).expect("it is valid");
    test(&*manifest.scenario().expect("its nodes start").world(false));
}

/// Makes a run from snapshots, without them, and from its list. Returns its result, and the events that it has skipped.
#[track_caller]
fn made_thrice(world: &dyn AnyWorld, spec: &Spec<'_>) -> (Observed<Vec<Deviation>>, u64) {
    let earlier = world.runs().skipped_events();
    let resumed = world.execute(spec);
    let skipped = world.runs().skipped_events() - earlier;
    let whole = world.runs().execute(spec, &View::Recording).observed;
    assert_eq!((&resumed.outcome, resumed.cost), (&whole.outcome, whole.cost), "{spec:?}");
    assert_eq!((&resumed.steps, resumed.fallback), (&whole.steps, None), "{spec:?}");
    let list = whole.deviations.as_ref().expect("a recording has them");
    assert_eq!(world.replay(spec.seed, list, u64::MAX).outcome, whole.outcome, "{spec:?}");
    (whole, skipped)
}

fn steps_of(world: &dyn AnyWorld, spec: &Spec<'_>) -> Vec<Step> {
    world.execute(&Spec { listing: Some(EACH_STEP), ..spec.clone() }).steps
}

fn faults_of(steps: &[Step], way: Way) -> Vec<StepFault> {
    let all = steps.iter().flat_map(Step::faults).filter(|it| it.way == way);
    all.map(|it| StepFault { lasts: Duration::from_millis(50), ..it }).collect()
}

#[test]
#[ignore = "slow"]
fn a_swept_run_continues_from_a_snapshot_before_its_fault() {
    with_world(|world| {
        let system = System::of(world.scenario(), Depth::Unreduced).expect("it has steps");
        let rules = Rules { most: u64::MAX, ..Rules::default() };
        let mut scheduler = Scheduler::new(SEARCHERS, &system, rules, Default::default());
        let mut skips = Vec::new();
        while let Work::Run(run) = scheduler.next(false) {
            let spec = run.proposal.spec.with_list(|_| &[][..]);
            let (observed, skipped) = made_thrice(world, &spec);
            skips.push(skipped);
            scheduler.add(
                &run,
                Made { observed: observed.with_list(|_| None), fatal: None, is_partial: false },
            );
        }
        // The second run only lists steps, so it begins at the end of the warm-up.
        let later = skips.iter().filter(|events| **events > skips[1]).count();
        assert!(later > skips.len() / 3, "{skips:?}");
    });
}

#[test]
#[ignore = "slow"]
fn a_seed_forks_at_its_steps() {
    with_world(|world| {
        let mut forked = 0;
        for seed in 0..8 {
            let plain = Spec::of_seed(seed);
            let listed = world.execute(&Spec { listing: Some(EACH_STEP), ..plain.clone() });
            assert_eq!(listed.outcome, world.search(seed), "a list of steps changes no run");
            let resets = faults_of(&listed.steps, Way::Error);
            if resets.len() < 2 {
                continue;
            }
            forked += 1;
            let broken = |fault| made_thrice(world, &Spec { faults: vec![fault], ..plain.clone() });
            let [(first, _), (last, once), (_, again)] =
                [resets[0], resets[resets.len() - 1], resets[resets.len() - 1]].map(broken);
            assert!(
                first.outcome != listed.outcome && first.outcome != last.outcome,
                "seed {seed}"
            );
            assert!(once > 0 && again >= once, "seed {seed}: {once} and {again}");
        }
        assert!(forked >= 4, "{forked}");
    });
}

#[test]
#[ignore = "slow"]
fn a_list_takes_any_number_of_faults_at_steps() {
    with_world(|world| {
        let at = |round| world.scenario().warm_up() + Duration::from_secs(round);
        let ask =
            |round| Ask::Request(Example { kind: 0, round, client: 0, at: at((round + 1).into()) });
        let asks = Some((0..6).map(ask).collect());
        let quiet = Spec::new(0, Plan::Scheduled(Schedule { asks, ..Schedule::default() }));
        let (Observed { deviations, .. }, _) = made_thrice(world, &quiet);
        let list = deviations.expect("it has requests");
        let mut spec = Spec::of_list(0, &list);
        for (count, way) in (1..).zip([Way::Error, Way::Kill, Way::Error, Way::Error]) {
            spec.faults.push(faults_of(&steps_of(world, &spec), way)[0]);
            assert_eq!(made_thrice(world, &spec).0.faults, count);
        }
    });
}

#[test]
#[ignore = "slow"]
fn each_further_seed_gives_one_run_and_no_log() {
    with_world(|world| {
        let recorded = world.record(0, None);
        let mut chains = Vec::new();
        for seed in 1..6 {
            let after = 8;
            let further = Some(Further { after, seed });
            let spec = Spec { further, ..Spec::of_list(0, &recorded.deviations) };
            let whole = world.runs().execute(&spec, &View::Recording).observed;
            assert_eq!(
                (world.execute(&spec).outcome, whole.deviations),
                (whole.outcome.clone(), None)
            );
            chains.push(whole.outcome.chain);
        }
        chains.dedup();
        assert!(chains.len() > 2, "{chains:?}");
    });
}
