//! The floor is a fair baseline only if its events are as large as those of a world.

use std::time::Duration;

use allocation_counter::measure;
use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_simulator::{Faults, Plain, Scenario, Settings, World};

use super::Workload;
use super::floor::Floor;
use super::rows::Game;

type PingPong = <Game as Scenario>::Machine;

/// Node 0 sets a distant timer every millisecond. Each stays in the radix heap, in a slot that is as large as that of
/// a message.
struct Sleeper;

impl Machine for Sleeper {
    type Message = <PingPong as Machine>::Message;
    type Request = <PingPong as Machine>::Request;
    type Response = <PingPong as Machine>::Response;
    type Timer = <PingPong as Machine>::Timer;
    type Record = <PingPong as Machine>::Record;

    fn restore(&mut self, _: Self::Record) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<Self>) {
        if env.node() == NodeId(0) && matches!(input, Input::Start | Input::Timer(())) {
            env.set_timer((), Duration::from_secs(1_000));
            env.set_timer((), Duration::from_millis(1));
        }
    }

    fn state(&self) -> &'static str {
        "Sleeping"
    }
}

/// Memory of a world that has had so many events in its queue at once.
fn bytes_of_a_world(events: u32) -> i64 {
    let settings = Settings {
        storm: Duration::ZERO,
        calm: Duration::from_millis(events.into()),
        faults: Faults::NONE,
        ..Settings::default()
    };
    let sleeper = Plain::new("sleeper", 2, |_| Sleeper).settings(settings);
    let mut world = None;
    let info = measure(|| {
        let outcome = world.insert(World::new(&sleeper)).search(0);
        assert_eq!(outcome.failure, None);
        assert!(outcome.events >= events.into());
    });
    info.bytes_current
}

/// Memory of the radix heap with so many events of the floor.
fn bytes_of_a_queue(events: u32) -> i64 {
    let mut floor = Floor::new(events);
    measure(|| _ = floor.run(0..1)).bytes_current
}

#[test]
fn an_event_of_the_floor_is_as_large_as_one_of_ping_pong() {
    let (few, many) = (20_000, 40_000);
    // The first world of a process allocates data that all worlds share.
    bytes_of_a_world(1);
    let world = bytes_of_a_world(many) - bytes_of_a_world(few);
    let floor = bytes_of_a_queue(many) - bytes_of_a_queue(few);
    assert!(floor > i64::from(many - few) * 16, "{floor} bytes are too few for so many events");
    assert_eq!(world, floor);
}
