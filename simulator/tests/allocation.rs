//! The hot loop allocates nothing.

use std::time::Duration;

use allocation_counter::measure;
use stormglass_machine::{Env, FaultFamily, Input, Machine};
use stormglass_simulator::{Faults, Plain, Settings, World};

use crate::ping_pong::Game;

/// Events and allocations of seeds in a world that has run them before.
fn warm(faults: Faults) -> (u64, u64) {
    let game = Game { faults, nodes: 5 };
    let mut world = World::new(&game);
    let mut run = || (0..50).map(|seed| world.search(seed).events).sum();
    let mut events = run();
    let allocations = measure(|| events = run());
    (events, allocations.count_total)
}

#[test]
fn a_warm_world_allocates_nothing_at_all() {
    for faults in [Faults::NONE, Faults::ALL] {
        let (events, allocations) = warm(faults.clone());
        assert!(events > 100_000, "{events} events are no work");
        assert_eq!(allocations, 0, "{faults:?}");
    }
}

#[test]
fn the_first_seed_of_a_world_is_seen_to_allocate() {
    let game = Game { faults: Faults::NONE, nodes: 5 };
    let mut world = World::new(&game);
    let allocations = measure(|| drop(world.search(1)));
    assert!(allocations.count_total > 0, "this test counts nothing");
}

/// Asks for a fault ten times a second.
struct Late;

impl Machine for Late {
    type Message = ();
    type Request = ();
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, _: Input<Self>, env: &mut Env<'_, Self>) {
        const LATE: FaultFamily<1> = FaultFamily::new("a wake is {} ms late", [1..=50]);
        let [late] = env.fault(&LATE).unwrap_or_default();
        env.set_timer((), Duration::from_millis(100 + late));
    }

    fn state(&self) -> &'static str {
        "Waiting"
    }
}

#[test]
fn faults_with_parameters_allocate_nothing() {
    let faults = Faults { sites: true, ..Faults::NONE };
    let late = Plain::new("late", 2, |_| Late).settings(Settings { faults, ..Settings::default() });
    let mut world = World::new(&late);
    let mut run = || (0..20).for_each(|seed| drop(world.search(seed)));
    run();
    assert_eq!(measure(run).count_total, 0);
    assert!(world.sites().values().any(|site| site.fired > 0));
}
