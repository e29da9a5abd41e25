//! A run that goes on from a copy of the world is the run that it would have been from its start.

use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_scenarios::faction::Faction;
use stormglass_scenarios::raft::{Many, PLANS as RAFT, Replicated};
use stormglass_scenarios::replica::{Mode, PLANS as REPLICA, Replication};
use stormglass_simulator::internal::execution::{End, Spec};
use stormglass_simulator::{Deviation, Pause, Scenario, World};

const SEEDS: u64 = 3;
const EVENTS: u64 = 400;
/// One of so many deviations that a run offers is tried.
const ONE_OF: usize = 199;

/// Tries what a run offers, and counts how often.
fn check<S: Scenario>(scenario: &S) -> usize {
    let (mut world, mut fresh) = (World::new(scenario), World::new(scenario));
    let mut tried = 0;
    for seed in 0..SEEDS {
        // Different lists: all faults of the seed, and two with few of them.
        let drawn = world.record(seed).deviations;
        let list: Vec<_> = drawn.into_iter().step_by(1 + 8 * seed as usize).collect();
        let offers = world.menu(seed, &list, EVENTS).deviations;
        let checkpoints = world.checkpoints(seed, &list, EVENTS);
        for offer in offers.into_iter().step_by(ONE_OF) {
            let forked = world.replay_with(&checkpoints, &offer, EVENTS);
            let mut longer = list.clone();
            longer.push(offer);
            let whole = fresh.replay(seed, &longer, EVENTS).outcome;
            assert_eq!(forked, whole, "{}, seed {seed}: {:?}", scenario.name(), longer.last());
            tried += 1;
        }
    }
    tried
}

#[test]
#[ignore = "slow"]
fn what_goes_on_from_a_copy_is_the_same_run_in_every_world_of_raft() {
    for plan in RAFT {
        assert!(check(&Replicated::new(plan)) > 10, "{}", plan.name);
    }
    assert!(check(&Many::default()) > 10);
}

#[test]
fn what_goes_on_from_a_copy_is_the_same_run_in_the_other_worlds() {
    for plan in REPLICA {
        assert!(check(&Replication::new(plan, Mode::Hardened)) > 10, "{:?}", plan.names);
    }
    for faction in Faction::all() {
        assert!(check(&faction) > 10, "{}", faction.name());
    }
}

/// A list with a few deviations left out, moved in the list, or moved to a round time, at which others happen too.
fn edited(plan: &[Deviation], rng: &mut Rng) -> Vec<Deviation> {
    let mut plan = plan.to_vec();
    for _ in 0..plan.len().min(1 + rng.below(3) as usize) {
        let mut deviation = plan.remove(rng.below(plan.len() as u64) as usize);
        let edit = rng.below(3);
        if let Some(at) = deviation.at_mut().filter(|_| edit == 0) {
            *at = Duration::from_millis(at.as_millis() as u64 / 100 * 100);
        }
        if edit < 2 {
            plan.insert(rng.below(plan.len() as u64 + 1) as usize, deviation);
        }
    }
    plan
}

fn bounded(seed: u64, list: &[Deviation]) -> Spec<'_> {
    Spec::of_list(seed, list).ending(End::Within(2_000 << seed))
}

/// At each pause of a run, continues with an edited list if the world allows it. Returns how often it did.
fn check_pauses<S: Scenario>(scenario: &S) -> usize {
    let (mut world, mut changes) = (World::new(scenario), 0);
    for seed in 0..SEEDS {
        let (mut plan, rng) = (world.record_plan(seed).deviations, &mut Rng::new(seed, "edits", 0));
        let mut run = world.begin_run(&Spec::of_list(seed, &plan), None);
        world.continue_as(&mut run, &bounded(seed, &plan), None);
        while world.run_until_pause(&mut run, &bounded(seed, &plan), &bounded(seed, &plan)) {
            for _ in 0..8 {
                let other = edited(&plan, rng);
                if other != plan && world.can_become(&run, &bounded(seed, &other)) {
                    world.continue_as(&mut run, &bounded(seed, &other), None);
                    (plan, changes) = (other, changes + 1);
                }
            }
        }
        let continued = world.finish_run(run, &bounded(seed, &plan), None).replayed();
        let whole = world.replay_plan(seed, &plan, bounded(seed, &plan).end.most_events());
        assert_eq!(continued, whole, "{}, seed {seed}", scenario.name());
    }
    changes
}

#[test]
fn a_run_that_changes_its_list_at_pauses_is_the_run_of_the_last_list() {
    let of_raft = RAFT.iter().map(|plan| check_pauses(&Replicated::new(plan)));
    let of_replica =
        REPLICA.iter().map(|plan| check_pauses(&Replication::new(plan, Mode::Hardened)));
    let changes: usize = of_raft.chain(of_replica).sum();
    assert!(changes > 200, "{changes}");
}

#[test]
fn pauses_of_a_node_that_end_together_keep_their_order() {
    let scenario = Replicated::new(RAFT[0]);
    let mut world = World::new(&scenario);
    let end = scenario.settings().storm - Duration::from_millis(1);
    let pause = |at| Deviation::Pause(Pause { node: NodeId(0), at, lasts: end - at });
    let [early, late] = [Duration::ZERO, end - Duration::from_millis(1)].map(pause);
    let lists = [[early.clone(), late.clone()], [late, early]];
    let [own, swapped] = lists.each_ref().map(|list| Spec::of_list(0, list));
    let mut run = world.begin_run(&own, None);
    assert!(world.run_until_pause(&mut run, &own, &own));
    assert!(world.can_become(&run, &own));
    assert!(!world.can_become(&run, &swapped));
}
