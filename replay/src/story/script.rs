//! Scripts that print their story when they fail.

use stormglass_simulator::{Scenario, Script};

use crate::story::lines::Story;

/// Starts a handwritten run; see [`Script`]. If a property is violated or a condition is not
/// reached, the test fails and prints the story so far.
///
/// # Panics
///
/// If the scenario has no cluster of this size.
#[track_caller]
pub fn script<S: Scenario>(scenario: &S, nodes: u32) -> Script<'_, S> {
    Script::told_by(scenario, nodes, |script| {
        let deviations = script.deviations();
        let mut story = Story::new(script.scenario(), &deviations);
        script.again(&mut story);
        let outcome = script.outcome();
        match &outcome.failure {
            Some(failure) => story.render(Some(failure), outcome.time),
            None => story.so_far(outcome.time),
        }
    })
}
