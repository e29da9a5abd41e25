//! Clusters that repeat recorded events, and run on in the simulator.

use stormglass_machine::{NodeId, Rng, Time};
use stormglass_simulator::{Faults, Happened, Process, Settings, World, ensure};

use crate::toy::{Behaviour, Input, SECOND, Toy, from_fn, toys, under};

/// Counts its messages to itself.
fn counter() -> impl Behaviour {
    let mut heard = 0;
    from_fn(move |sent, input, env| {
        if let Input::Message { message, .. } = input {
            heard = message;
        } else {
            *sent += 1;
            env.send(env.node(), *sent);
            env.set_timer("tick", SECOND);
        }
        assert!(heard + 1 >= *sent, "it has sent {sent} and heard {heard}");
    })
}

/// The first event of a recording of node 0.
fn runs(behaviour: impl Behaviour) -> (Time, NodeId, Happened<Toy>) {
    let process = Process {
        machine: Toy::new(behaviour),
        rng: Rng::new(0, "recorded", 0),
        timers: Vec::new(),
        records: Vec::new(),
    };
    (Time::ZERO, NodeId(0), Happened::Runs(Box::new(process)))
}

#[test]
fn a_node_that_runs_on_hears_no_recorded_message_to_itself_again() {
    let scenario = toys(1, Settings::default(), counter).finally("it goes on", |world| {
        let sent = world.machine(NodeId(0)).number();
        ensure(sent > 9, || format!("it has sent {sent}"))
    });
    let input = |input, at| Happened::Input { input, now: at, wall: at };
    let mut events = vec![runs(counter())];
    for number in 1..=3 {
        let at = Time::from_nanos(number * 1_000_000_000);
        let begins = if number == 1 { Input::Start } else { Input::Timer("tick") };
        let message = Input::Message { from: NodeId(0), message: number };
        events.extend([begins, message].map(|one| (at, NodeId(0), input(one, at))));
    }
    let mut world = World::new(&scenario);
    assert_eq!(world.follow(1, events, &mut ()).failure, None);
    assert_eq!(world.run_on(None, &mut ()).failure, None);
}

#[test]
fn a_seed_that_runs_on_has_the_steady_load() {
    let server = || {
        from_fn(|count, input: Input, _| {
            *count += u64::from(matches!(input, Input::Request { .. }))
        })
    };
    let scenario = toys(1, under(Faults::NONE), server)
        .steady_load(10, |nth, _| nth)
        .finally("requests arrive", |world| {
            ensure(world.machine(NodeId(0)).number() > 9, || "few")
        });
    for (seed, has_load) in [(Some(0), true), (None, false)] {
        let mut world = World::new(&scenario);
        world.follow(1, vec![runs(server())], &mut ());
        assert_eq!(world.run_on(seed, &mut ()).failure.is_none(), has_load);
    }
}

#[test]
fn each_seed_runs_on_after_a_recording_that_is_longer_than_the_fault_phase() {
    let idle = || from_fn(|_, _: Input, _| {});
    let scenario = toys(1, Settings::default(), idle);
    let at = Time::ZERO + SECOND * 60;
    // A new run of these seeds has a long outage.
    for seed in (149..1_000).step_by(50) {
        let late = (at, NodeId(0), Happened::Input { input: Input::Start, now: at, wall: at });
        let mut world = World::new(&scenario);
        world.follow(1, vec![runs(idle()), late], &mut ());
        assert_eq!(world.run_on(Some(seed), &mut ()).failure, None, "seed {seed}");
    }
}
