//! Wall clocks that are set: a wall clock that is taken to go forward only.

use crate::only::only_finds;
use crate::toy::{Behaviour, MS, from_fn, toys, under};

/// Gives out numbers that grow: the time of the wall clock, but more than the last; with the bug,
/// just the time of the clock.
fn numberer(planted: bool) -> impl Behaviour {
    from_fn(move |last, _, env| {
        let wall = env.wall().as_nanos();
        let number = if planted { wall } else { wall.max(*last + 1) };
        assert!(number > *last, "numbers grow");
        *last = number;
        env.set_timer("tick", 100 * MS);
    })
}

#[test]
fn only_clock_step_finds_a_wall_clock_that_is_taken_to_go_forward_only() {
    only_finds("clock step", 0..200, |faults, planted| {
        toys(2, under(faults), move || numberer(planted))
    });
}
