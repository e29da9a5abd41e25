//! Runs that end before their recovery phase does.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::{Deviation, Outcome, Settings, World, ensure};

use crate::same_run::assert_same_run;
use crate::toy::{Behaviour, Input, MS, Toys, from_fn, peer, toys};

/// Only sends heartbeats.
fn heart() -> impl Behaviour {
    from_fn(|_, input, env| {
        if matches!(input, Input::Start | Input::Timer(_)) {
            env.send(peer(env.node()), 0);
            env.set_timer("tick", 100 * MS);
        }
    })
}

/// Fault phase and recovery phase last ten seconds each.
fn beats() -> Toys {
    toys(2, Settings::default(), heart)
}

fn run(scenario: &Toys, requests: &[Deviation<u64>]) -> Outcome {
    World::new(scenario).replay(0, requests, u64::MAX).outcome
}

fn seconds(outcome: &Outcome) -> f64 {
    outcome.time.as_nanos() as f64 / 1e9
}

#[test]
fn a_run_ends_early_only_if_the_scenario_agrees() {
    assert_eq!(seconds(&run(&beats(), &[])), 20.0);
    let early = seconds(&run(&beats().settled(|_| true), &[]));
    assert!((10.3..10.5).contains(&early), "{early}");
}

#[test]
fn it_goes_on_until_all_holds_and_no_request_is_to_come() {
    let scenario = beats().settled(|_| true).finally("it is late", |world| {
        ensure(world.now() >= Time::from_nanos(14_000_000_000), || format!("it is {}", world.now()))
    });
    let outcome = run(&scenario, &[]);
    assert!(outcome.failure.is_none() && (14.0..20.0).contains(&seconds(&outcome)), "{outcome:?}");

    let at = Duration::from_secs(13);
    let request = Deviation::Request { client: 0, nth: 0, at, node: NodeId(0), request: 0 };
    let end = seconds(&run(&beats().settled(|_| true), &[request]));
    assert!((13.0..13.5).contains(&end), "{end}");
}

#[test]
fn a_search_ends_where_its_replay_does() {
    let scenario = beats().ask(3, |rng| rng.below(9)).settled(|_| true);
    let mut world = World::new(&scenario);
    for seed in 0..50 {
        assert!(seconds(&assert_same_run(&mut world, seed).outcome) < 20.0);
    }
}
