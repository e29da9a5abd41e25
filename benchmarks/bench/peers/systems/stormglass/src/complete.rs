//! Ping-pong without lost messages: the same work as on the other systems.

use std::ops::RangeInclusive;

use peers_harness::{NODES, Rules, Work, right};
use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_simulator::{Faults, Property, Scenario, Settings, World, ensure};

/// Largest delay of a message, in base latencies: the latency itself and a lateness of up to 128.
const SLOWEST: u32 = 129;

struct Player {
    rules: Rules,
    received: u64,
}

impl Machine for Player {
    type Message = u64;
    type Request = ();
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<Self>) {
        match input {
            Input::Start => env.send(NodeId(right(env.node().index()) as u32), 0),
            Input::Message { from, message } => {
                self.received += 1;
                if let Some(answer) = self.rules.answer(message) {
                    env.send(from, answer);
                }
            }
            Input::Timer(()) | Input::Request { .. } => {}
        }
    }

    fn state(&self) -> &'static str {
        "Playing"
    }
}

struct Game {
    rules: Rules,
    faults: Faults,
}

impl Scenario for Game {
    type Machine = Player;
    type Ghost = ();

    fn name(&self) -> &str {
        "ping-pong"
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        NODES as u32..=NODES as u32
    }

    fn machine(&self, _: NodeId, _: u32) -> Player {
        Player { rules: self.rules, received: 0 }
    }

    fn settings(&self) -> Settings {
        let latency = Settings::default().latency;
        // Delays are drawn during the fault phase only. It is long enough for the whole game, even
        // if each message has the largest delay.
        let message = if self.faults.delay { latency * SLOWEST } else { latency };
        Settings {
            latency,
            storm: message * self.rules.share as u32,
            calm: latency,
            max_events: u64::MAX,
            faults: self.faults.clone(),
            ..Settings::default()
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("no more than its share", |world: &World<'_, Self>, node| {
            let Player { rules, received } = world.machine(node);
            ensure(*received <= rules.share, || format!("{received} messages"))
        })]
    }
}

/// All messages have the base latency; no random numbers are drawn.
pub fn without_faults(work: &Work) -> u64 {
    run(work, Faults::NONE)
}

/// The delay of each message is random. Each seed first draws the probability of delays, which is
/// zero for about half of the seeds.
pub fn with_delays(work: &Work) -> u64 {
    run(work, Faults { delay: true, ..Faults::NONE })
}

fn run(work: &Work, faults: Faults) -> u64 {
    let rules = work.rules();
    let game = Game { rules, faults };
    let mut world = World::new(&game);
    work.each_seed(|seed| {
        let outcome = world.search(seed);
        assert_eq!(outcome.failure, None, "the property holds");
        let received: Vec<_> = world.ids().map(|node| world.machine(node).received).collect();
        rules.delivered(&received)
    })
}
