//! Instantiates generic code that all scenarios share. An unoptimised crate with a scenario uses
//! these copies and does not compile its own. Never executed.

use stormglass_machine::{Env, Input, Machine};

/// A machine that does nothing.
pub struct Idle;

impl Machine for Idle {
    type Message = u64;
    type Request = u64;
    type Response = u64;
    type Timer = u64;
    type Record = u64;

    fn restore(&mut self, _record: u64) {}

    fn step(&mut self, _input: Input<Self>, _env: &mut Env<'_, Self>) {}

    fn state(&self) -> &'static str {
        "Idle"
    }
}

/// Instantiates the runs of a scenario.
#[cfg(debug_assertions)]
pub fn of_idle(scenario: &crate::Plain<Idle>) -> crate::Outcome {
    let mut world = crate::World::new(scenario);
    world.search(0);
    let recorded = world.record(0);
    world.replay(0, &recorded.deviations, u64::MAX).outcome
}
