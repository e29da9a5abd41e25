//! A safe path that is never taken, so that nothing else is tested.

use stormglass_simulator::{Faults, World};

use crate::toy::{Behaviour, Input, from_fn, toys, under};

/// A node that has been asked twice goes into its other mode; with the bug, the second request is
/// taken for a repetition of the first.
fn switch(planted: bool) -> impl Behaviour {
    from_fn(move |requests, input, _| {
        let is_repeated = planted && *requests > 0;
        *requests += u64::from(matches!(input, Input::Request { .. }) && !is_repeated);
    })
}

#[test]
fn sometimes_finds_that_nothing_ever_got_there() {
    let seen = |planted| {
        let scenario = toys(2, under(Faults::NONE), move || switch(planted))
            .ask(5, |_| 1)
            .sometimes("the other mode", |world, node| world.machine(node).number() > 1);
        let mut world = World::new(&scenario);
        // No run of it fails.
        assert!((0..100).all(|seed| world.search(seed).failure.is_none()));
        world.sometimes()[0].1
    };
    assert_eq!(seen(true), 0);
    assert!(seen(false) > 10);
}
