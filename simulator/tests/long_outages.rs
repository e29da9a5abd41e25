//! Seeds with one long outage.

use std::time::Duration;

use stormglass_machine::{Kind, NodeId};
use stormglass_simulator::{
    Clients, Deviation, Faults, LONG_OUTAGES, Reply, Settings, World, ensure,
};

use crate::same_run::assert_same_run;
use crate::toy::{Env, Input, MS, SECOND, Toys, from_fn, peer, toys, under};

const SERVER: NodeId = NodeId(0);
const MINUTE: Duration = Duration::from_mins(1);

/// The first seeds that have a long outage.
fn long_seeds(count: usize) -> impl Iterator<Item = u64> {
    (149..).step_by(50).take(count)
}

/// The lengths of the outage and of the extension of the fault phase in the run of a seed.
fn lengths(world: &mut World<'_, Toys>, seed: u64) -> (Duration, Duration) {
    let mut plan = assert_same_run(world, seed).deviations;
    let outage = plan.iter_mut().filter_map(|it| it.lasts_mut().copied()).max();
    (outage.unwrap_or_default(), Deviation::extension(&plan))
}

/// Node 1 renews its session each second, and writes for each request. A session expires after a minute, which no timer
/// shows. The server's number counts the writes that it has taken from an expired session.
fn sessions(checks_age: bool) -> Toys {
    const RENEW: u64 = 0;
    const WRITE: u64 = 1;
    let behaviour = move || {
        let mut renewed = None;
        from_fn(move |stale_writes, input: Input, env: &mut Env| match input {
            Input::Start | Input::Timer(_) if env.node() != SERVER => {
                env.send(SERVER, RENEW);
                env.set_timer("renew", SECOND);
            }
            Input::Request { .. } if env.node() != SERVER => env.send(SERVER, WRITE),
            Input::Message { message: RENEW, .. } => renewed = Some(env.now()),
            Input::Message { .. } => {
                let has_expired = renewed.is_some_and(|at| env.now().since(at) > MINUTE);
                *stale_writes += u64::from(has_expired && !checks_age);
            }
            _ => {}
        })
    };
    toys(2, Settings::default(), behaviour).ask(20, |_| 0).always(
        "no stale write",
        |world, node| {
            ensure(world.machine(node).number() == 0, || {
                "an expired session has written".to_owned()
            })
        },
    )
}

fn fails(scenario: &Toys) -> bool {
    let mut world = World::new(scenario);
    long_seeds(20).any(|seed| assert_same_run(&mut world, seed).outcome.failure.is_some())
}

#[test]
fn a_request_just_after_an_outage_of_a_minute_finds_an_expired_session() {
    assert!(fails(&sessions(false)));
    assert!(!fails(&sessions(true)));
    assert!(!fails(&sessions(false).switch(LONG_OUTAGES.off())));
}

#[test]
fn a_scenario_keeps_its_own_length_of_the_fault_phase() {
    let scenario = sessions(false).settings(Settings::default().with_fault_phase(MINUTE * 5));
    assert!(fails(&scenario));
    let mut world = World::new(&scenario);
    assert!(long_seeds(10).all(|seed| lengths(&mut world, seed).1.is_zero()));
}

#[test]
fn other_seeds_keep_their_runs_and_all_together_cost_less_than_a_tenth_more() {
    let (with, without) = (sessions(true), sessions(true).switch(LONG_OUTAGES.off()));
    let (mut with, mut without) = (World::new(&with), World::new(&without));
    let (mut events, mut usual_events) = (0, 0);
    for seed in 0..3_000 {
        let (outcome, usual) = (with.search(seed), without.search(seed));
        assert_eq!(outcome != usual, seed >= 100 && seed % 50 == 49, "seed {seed}");
        (events, usual_events) = (events + outcome.events, usual_events + usual.events);
    }
    assert!(events * 10 < usual_events * 11, "{events} in place of {usual_events}");
}

#[test]
fn an_outage_outlasts_a_timer_of_two_hours() {
    let behaviour = || {
        from_fn(|_, input: Input, env: &mut Env| {
            if matches!(input, Input::Start) {
                env.set_timer("token", MINUTE * 120);
            }
        })
    };
    let scenario = toys(2, Settings::default(), behaviour).ask(20, |_| 0);
    let mut world = World::new(&scenario);
    assert!(long_seeds(5).all(|seed| lengths(&mut world, seed).0 > MINUTE * 120));
}

#[test]
fn a_busy_system_stays_within_its_bound_of_events() {
    let behaviour = || {
        from_fn(|_, input: Input, env: &mut Env| {
            if matches!(input, Input::Start | Input::Timer(_)) {
                env.set_timer("tick", MS * 100);
            }
        })
    };
    let settings = Settings { max_events: 500, ..Settings::default() };
    assert!(!fails(&toys(2, settings, behaviour)));
}

/// Each node repeats the greeting for its latest request until that is confirmed. Its number is 1 meanwhile.
#[test]
fn an_exponential_back_off_gets_its_time_after_the_outage() {
    const GREETING: u64 = 0;
    let behaviour = || {
        let mut pause = Duration::ZERO;
        from_fn(move |is_open, input: Input, env: &mut Env| match input {
            Input::Message { from, message: GREETING } => env.send(from, 1),
            Input::Message { .. } => {
                (*is_open, pause) = (0, Duration::ZERO);
                env.cancel_timer("repeat");
            }
            Input::Request { .. } if *is_open == 1 => {}
            Input::Request { .. } | Input::Timer(_) => {
                (*is_open, pause) = (1, (pause * 2).max(MS * 100));
                env.send(peer(env.node()), GREETING);
                env.set_timer("repeat", pause);
            }
            Input::Start => {}
        })
    };
    let scenario = toys(2, Settings::default(), behaviour).ask(40, |_| 0).eventually(
        "greetings are confirmed",
        SECOND * 10,
        |world| ensure(world.live().all(|(_, toy)| toy.number() == 0), String::new),
    );
    assert!(!fails(&scenario));
    let mut world = World::new(&scenario);
    assert!(long_seeds(20).any(|seed| lengths(&mut world, seed).0 > MINUTE));
}

#[derive(Clone, Copy, Debug, Hash)]
struct Segment;

impl Kind for Segment {
    fn kind(&self) -> &'static str {
        "Segment"
    }

    fn is_retransmitted(&self) -> bool {
        true
    }
}

#[test]
fn each_kind_of_outage_replays_with_connections_clients_and_a_load() {
    let behaviour = || {
        from_fn(|_, input: Input<Segment>, env: &mut Env<Segment>| match input {
            Input::Start | Input::Timer(_) => {
                env.send(peer(env.node()), Segment);
                env.set_timer("tick", SECOND);
            }
            Input::Request { id, .. } => {
                env.persist(1);
                env.respond(id, 0);
            }
            Input::Message { .. } => {}
        })
    };
    let none = Faults::NONE;
    let cut = Faults { cut: true, ..none };
    for faults in [cut, Faults { pause: true, ..none }, Faults { crash: true, ..none }] {
        let scenario = toys(2, under(faults), behaviour)
            .switch(LONG_OUTAGES.on())
            .ask(20, |_| 0)
            .ask_later(3)
            .steady_load(2, |_, _| 0)
            .clients(2, Clients::new(|_, _| Reply::Done))
            .finally("the run ends", |_| Ok(()));
        let mut world = World::new(&scenario);
        for seed in long_seeds(20) {
            let plan = assert_same_run(&mut world, seed).deviations;
            assert!(Deviation::extension(&plan) > SECOND * 20, "seed {seed}");
        }
    }
}
