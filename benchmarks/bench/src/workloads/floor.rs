//! The floor: the work that no discrete-event loop can avoid. It has the radix heap of the simulator,
//! but no machines, properties, hashes or faults.

#[path = "../../../../simulator/src/world/queue/radix_heap.rs"]
#[expect(dead_code, reason = "the simulator also searches its queue")]
mod radix_heap;

use std::ops::Range;
use std::time::Duration;

use stormglass_machine::{NodeId, Rng, Time};

use self::radix_heap::RadixHeap;
use super::{Work, Workload};

/// Name of the row with which the others are compared.
pub const NAME: &str = "floor";

/// Events per seed, as in ping-pong without faults.
const EVENTS: u64 = 10_000;

/// A message in flight, as large as an event of the ping-pong world.
struct Ball {
    from: NodeId,
    to: NodeId,
    /// Number of throws so far.
    number: u64,
}

/// Nodes with one ball each. A ball is thrown back with a random delay from ChaCha8.
pub struct Floor {
    nodes: u32,
    queue: RadixHeap<Ball>,
}

impl Floor {
    pub fn new(nodes: u32) -> Self {
        Floor { nodes, queue: RadixHeap::new() }
    }

    /// Runs a seed, and returns the time of its last event.
    fn play(&mut self, seed: u64) -> Time {
        let mut rng = Rng::new(seed, "floor", 0);
        self.queue.clear_at(Time::ZERO);
        for from in 0..self.nodes {
            let ball = Ball { from: NodeId(from), to: NodeId((from + 1) % self.nodes), number: 0 };
            *self.queue.link(Time::ZERO, ()) = Some(ball);
        }
        let mut end = Time::ZERO;
        for _ in 0..EVENTS {
            let next = self.queue.unlink_before(Time::MAX, |()| false).ok();
            let (now, slot) = next.expect("all balls are in flight");
            let ball = slot.take().expect("a slot in a list is full");
            let delay = Duration::from_nanos(5_000_000 + rng.below(10_000_000));
            let ball = Ball { from: ball.to, to: ball.from, number: ball.number + 1 };
            *self.queue.link(now + delay, ()) = Some(ball);
            end = now;
        }
        end
    }
}

impl Workload for Floor {
    fn run(&mut self, seeds: Range<u64>) -> Work {
        let mut work = Work::default();
        for seed in seeds {
            let simulated = self.play(seed).since(Time::ZERO);
            work += Work { events: EVENTS, simulated, operations: 0 };
        }
        work
    }
}
