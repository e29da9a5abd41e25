//! Scenarios with parameters: machines, requests and properties that capture values.

use std::time::Duration;

use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_simulator::{Faults, Plain, Scenario, Settings, Verdict, World, ensure};

/// The sum of all requests.
struct Sum(u64);

impl Machine for Sum {
    type Message = ();
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, _: &mut Env<'_, Self>) {
        if let Input::Request { request, .. } = input {
            self.0 += request;
        }
    }

    fn state(&self) -> &'static str {
        "Adding"
    }
}

/// The sum is 100, 110, 120 and 130.
fn sums() -> Plain<Sum> {
    let (start, step) = (100, 10);
    Plain::from_fn("sums", 1, move |_| Sum(start))
        .ask_fn(3, move |_| step)
        .settings(Settings { faults: Faults::NONE, ..Settings::default() })
}

fn at_most(world: &World<'_, Plain<Sum>>, limit: u64) -> Verdict {
    let sum = world.machine(NodeId(0)).0;
    ensure(sum <= limit, || sum.to_string())
}

/// The violated property with its sum.
fn violation(scenario: &Plain<Sum>) -> Option<String> {
    let failure = World::new(scenario).search(0).failure?;
    Some(format!("{}: {}", failure.property, failure.violation.detail))
}

#[test]
fn each_property_has_its_own_parameter() {
    let add = |scenario: Plain<Sum>, (name, limit)| {
        scenario.always_fn(name, move |world, _| at_most(world, limit))
    };
    let scenario = [("high", 130), ("low", 115), ("middle", 125)].into_iter().fold(sums(), add);
    assert_eq!(violation(&scenario).as_deref(), Some("low: 120"));
}

#[test]
fn properties_of_the_end_capture_values() {
    for (limit, expected) in [(130, None), (129, Some("small: 130"))] {
        let finally = sums().finally_fn("small", move |world| at_most(world, limit));
        assert_eq!(violation(&finally).as_deref(), expected);
        let second = Duration::from_secs(1);
        let eventually = sums().eventually_fn("small", second, move |world| at_most(world, limit));
        let violated = violation(&eventually);
        assert_eq!(violated.as_ref().and_then(|text| text.split(';').next()), expected);
    }
}

#[test]
fn expected_states_capture_values() {
    let add = |scenario: Plain<Sum>, (name, sum)| {
        scenario.sometimes_fn(name, move |world, node| world.machine(node).0 == sum)
    };
    let scenario = [("reached", 120), ("missed", 125)].into_iter().fold(sums(), add);
    let mut world = World::new(&scenario);
    assert_eq!(world.search(0).failure, None);
    assert_eq!(world.sometimes(), [("reached", 1), ("missed", 0)]);
}

#[test]
fn a_property_never_calls_the_closure_of_another_scenario() {
    let foreign = sums().always_fn("foreign", |_, _| Ok(())).properties()[0];
    let scenario = sums().always_fn("own", |_, _| Ok(())).property(foreign);
    let violated = violation(&scenario).expect("it is refused");
    assert!(violated.ends_with("must stay in its scenario"), "{violated}");
}
