//! A machine and a log for several tests.

use std::fmt::Debug;
use std::hash::Hash;

use stormglass_machine::{Env, Input, Kind, Machine};
use stormglass_replay::{Expected, FORMAT, Log};

/// A machine without state that calls a function in each step. It takes requests of type `R`.
pub struct Stateless<R: Kind + Clone + Debug + Hash>(pub fn(&mut Env<'_, Self>));

impl<R: Kind + Clone + Debug + Hash> Machine for Stateless<R> {
    type Message = ();
    type Request = R;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, _: Input<Self>, env: &mut Env<'_, Self>) {
        self.0(env);
    }

    fn state(&self) -> &'static str {
        "Stateless"
    }
}

/// A log of the scenario `idles` without deviations.
pub fn empty_log<R>() -> Log<R> {
    let [property, cause, detail] = ["property", "cause", "detail"].map(str::to_owned);
    Log {
        format: FORMAT,
        scenario: "idles".to_owned(),
        planted: None,
        seed: 7,
        made_by: "a test".to_owned(),
        expected: Expected { property, cause, detail, event: 1, chain: 2 },
        deviations: Vec::new(),
        context: None,
        story: Vec::new(),
    }
}
