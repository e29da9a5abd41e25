//! Late timers: two timers that are taken to fire in the order of their spans.

use crate::only::only_finds;
use crate::toy::{Behaviour, Input, MS, from_fn, toys, under};

/// Cooks when one timer fires, and serves when the other does, which is set for later; with the
/// bug, without checking that it has cooked.
fn cook(planted: bool) -> impl Behaviour {
    let mut cooked = false;
    from_fn(move |_, input, env| match input {
        Input::Timer("cook") => cooked = true,
        Input::Timer(_) if !cooked && !planted => env.set_timer("serve", 100 * MS),
        _ => {
            assert!(cooked || matches!(input, Input::Start), "nothing is served raw");
            cooked = false;
            env.set_timer("cook", 100 * MS);
            env.set_timer("serve", 200 * MS);
        }
    })
}

#[test]
fn only_late_timer_finds_timers_that_are_taken_to_fire_in_the_order_of_their_spans() {
    only_finds("late timer", 0..200, |faults, planted| {
        toys(2, under(faults), move || cook(planted))
    });
}
