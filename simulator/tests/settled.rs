//! Runs that end before their recovery phase does.

use std::time::Duration;

use stormglass_machine::{Env, Input, Machine, NodeId, Time};
use stormglass_simulator::{Deviation, Outcome, Plain, World, ensure};

/// Only sends heartbeats.
struct Beats;

impl Machine for Beats {
    type Message = ();
    type Request = u8;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if matches!(input, Input::Start | Input::Timer(())) {
            env.send(NodeId(1 - env.node().0), ());
            env.set_timer((), Duration::from_millis(100));
        }
    }

    fn state(&self) -> &'static str {
        "Beating"
    }
}

/// Fault phase and recovery phase last ten seconds each.
fn beats() -> Plain<Beats> {
    Plain::new("beats", 2, |_| Beats)
}

fn run(scenario: &Plain<Beats>, requests: &[Deviation<u8>]) -> Outcome {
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
    let scenario = beats().ask(3, |rng| rng.below(9) as u8).settled(|_| true);
    let mut world = World::new(&scenario);
    for seed in 0..50 {
        let found = world.search(seed);
        let recorded = world.record(seed);
        assert!(found.time < Time::from_nanos(20_000_000_000) && found == recorded.outcome);
        assert_eq!(world.replay(seed, &recorded.deviations, u64::MAX).outcome, found);
    }
}
