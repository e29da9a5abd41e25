//! Scenarios with parameters: machines, requests and properties that capture values.

use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, Plain, Scenario, Verdict, World, ensure};

use crate::toy::{Behaviour, Input, SECOND, Toy, Toys, from_fn, under};

/// The sum of all requests.
fn sum(start: u64) -> impl Behaviour {
    from_fn(move |sum, input, _| match input {
        Input::Request { request, .. } => *sum += request,
        _ => *sum = start,
    })
}

/// The sum is 100, 110, 120 and 130.
fn sums() -> Toys {
    let (start, step) = (100, 10);
    Plain::from_fn("sums", 1, move |_| Toy::new(sum(start)))
        .ask_fn(3, move |_| step)
        .settings(under(Faults::NONE))
}

fn at_most(world: &World<'_, Toys>, limit: u64) -> Verdict {
    let sum = world.machine(NodeId(0)).number();
    ensure(sum <= limit, || sum.to_string())
}

/// The violated property with its sum.
fn violation(scenario: &Toys) -> Option<String> {
    let failure = World::new(scenario).search(0).failure?;
    Some(format!("{}: {}", failure.property, failure.violation.detail))
}

#[test]
fn each_property_has_its_own_parameter() {
    let add = |scenario: Toys, (name, limit)| {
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
        let eventually = sums().eventually_fn("small", SECOND, move |world| at_most(world, limit));
        let violated = violation(&eventually);
        assert_eq!(violated.as_ref().and_then(|text| text.split(';').next()), expected);
    }
}

#[test]
fn expected_states_capture_values() {
    let add = |scenario: Toys, (name, sum)| {
        scenario.sometimes_fn(name, move |world, node| world.machine(node).number() == sum)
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
