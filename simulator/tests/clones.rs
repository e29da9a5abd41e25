//! Messages are moved from the sender to the receiver, and cloned only to arrive twice.

use std::cell::Cell;

use stormglass_machine::{Kind, NodeId};
use stormglass_simulator::{Checker, Holds};
use stormglass_simulator::{
    Cluster, Event, Fate, Faults, Plain, Property, Scenario, Settings, World,
};

use crate::toy::{Behaviour, Input, MS, Toy, from_fn, under};

thread_local! {
    static CLONES: Cell<u64> = const { Cell::new(0) };
}

/// A message that knows how often any of its like was cloned.
#[derive(Debug, Hash, Kind)]
struct Counted;

impl Clone for Counted {
    fn clone(&self) -> Self {
        CLONES.set(CLONES.get() + 1);
        Counted
    }
}

/// Writes to all five nodes, and flushes first: so messages wait for a disk, too.
fn writer() -> impl Behaviour<Counted> {
    from_fn(|_, input, env| {
        if matches!(input, Input::Start | Input::Timer(_)) {
            env.persist(0);
            (0..5).for_each(|to| env.send(NodeId(to), Counted));
            env.set_timer("tick", 100 * MS);
        }
    })
}

/// Number of messages that were to arrive twice.
#[derive(Default)]
struct Doubled {
    count: u64,
    /// The message that is being sent is one of them.
    now: bool,
}

impl Checker<Toy<Counted>> for Doubled {
    fn observe(&mut self, _: &Cluster<Toy<Counted>>, event: Event<'_, Toy<Counted>>) {
        // It was lost before it could be doubled.
        self.count -= u64::from(self.now && matches!(event, Event::CutOff { .. }));
        self.now = matches!(event, Event::Fated { fate: Fate::Duplicated { .. }, .. });
        self.count += u64::from(self.now);
    }

    fn properties<S: Scenario<Machine = Toy<Counted>, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        Vec::new()
    }
}

/// How many messages were cloned, and how many arrived twice, in a hundred seeds.
fn clones_and_doubles(faults: Faults) -> (u64, u64) {
    let writers = Plain::<_, Doubled>::checked("writers", 5, |_| Toy::new(writer()))
        .settings(Settings { flush: MS, ..under(faults) });
    let (mut world, mut doubles) = (World::new(&writers), 0);
    CLONES.set(0);
    for seed in 0..100 {
        assert_eq!(world.search(seed).failure, None, "seed {seed}");
        doubles += world.ghost().count;
    }
    (CLONES.get(), doubles)
}

#[test]
#[ignore = "slow"]
fn without_duplication_no_message_is_cloned() {
    assert_eq!(clones_and_doubles(Faults::NONE), (0, 0));
    assert_eq!(clones_and_doubles(Faults { duplicate: false, ..Faults::ALL }), (0, 0));
}

#[test]
fn a_message_is_cloned_once_for_each_time_it_arrives_twice() {
    let (clones, doubles) = clones_and_doubles(Faults::ALL);
    assert!(doubles > 1_000, "{doubles} doubles are few");
    assert_eq!(clones, doubles);
}
