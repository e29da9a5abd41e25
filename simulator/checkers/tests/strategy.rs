//! The requests of a proptest strategy are drawn by seeds, and shrunk within the strategy.

use proptest::collection::vec;
use proptest::prelude::Strategy as _;
use serde::{Deserialize, Serialize};
use stormglass_campaign::{rank, shrink};
use stormglass_checkers::strategy;
use stormglass_machine::{Env, Input, Kind, Machine};
use stormglass_shrinker::Budget;
use stormglass_simulator::{Deviation, Plain, Scenario, World};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
struct Batch(Vec<u32>);

/// Its bug: it cannot store a number above 700.
struct Sink;

impl Machine for Sink {
    type Message = ();
    type Request = Batch;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> &'static str {
        "Storing"
    }

    fn step(&mut self, input: Input<Self>, _: &mut Env<'_, Self>) {
        if let Input::Request { request: Batch(numbers), .. } = input {
            assert!(numbers.iter().all(|number| *number <= 700), "a number is too large");
        }
    }
}

#[test]
fn a_payload_shrinks_to_the_smallest_one_of_its_strategy() {
    let batches = vec(100..1_000_u32, 2..12).prop_map(Batch);
    let scenario = Plain::new("batches", 1, |_| Sink).ask_from(10, strategy(batches));
    for seed in 0..20 {
        let recorded = World::new(&scenario).record(seed);
        let shrunk = shrink(&scenario, seed, recorded.deviations, Budget::new(2_000));
        let deviations = shrunk.expect("the seed fails").log.deviations;
        let [Deviation::Request { request: Batch(numbers), .. }] = &deviations[..] else {
            panic!("{deviations:?}")
        };
        assert!(matches!(numbers[..], [100, 701] | [701, 100]), "{numbers:?}");
    }
}

#[test]
fn a_simpler_payload_ranks_lower() {
    let batches = vec(1..100_000_u32, 8..12).prop_map(Batch);
    let scenario = Plain::new("batches", 1, |_| Sink).ask_from(1, strategy(batches));
    let recorded = World::new(&scenario).record(0).deviations;
    // Shrinking finds the origin of the request.
    shrink(&scenario, 0, recorded.clone(), Budget::new(0));
    let mut compared = 0;
    for deviation in recorded {
        let Deviation::Request { client, nth, at, node, request } = deviation else { continue };
        let of =
            |request| rank(&scenario, &[Deviation::Request { client, nth, at, node, request }], 1);
        for simpler in Scenario::simpler(&scenario, &request) {
            assert!(of(simpler.clone()) < of(request.clone()), "{simpler:?} than {request:?}");
            compared += 1;
        }
    }
    assert!(compared > 8, "{compared}");
}
