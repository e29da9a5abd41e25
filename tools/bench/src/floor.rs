//! The floor: the work that no discrete-event loop can avoid.

use std::time::Duration;

use stormglass_machine::{Dice, NodeId, Time};

use crate::event_queues::{Ball, Queue, RadixHeap};

const NODES: u32 = 5;

/// Five balls between five nodes, each thrown back with a random delay from ChaCha8. It has the
/// radix heap of the simulator, but no machines, state, properties, hashes or faults.
pub struct Floor {
    queue: RadixHeap<Ball>,
}

impl Default for Floor {
    fn default() -> Self {
        Floor { queue: RadixHeap::new() }
    }
}

impl Floor {
    /// Catches so many balls and throws them back. Returns the time of the last one.
    pub fn run(&mut self, seed: u64, balls: u64) -> Time {
        let mut dice = Dice::new(seed, "floor", 0);
        self.queue.clear();
        for from in 0..NODES {
            let ball = Ball { from: NodeId(from), to: NodeId((from + 1) % NODES), number: 0 };
            Queue::push(&mut self.queue, Time::ZERO, ball);
        }
        let mut end = Time::ZERO;
        for _ in 0..balls {
            let (now, ball) = self.queue.pop().expect("all balls are in flight");
            let delay = Duration::from_nanos(5_000_000 + dice.below(10_000_000));
            let ball = Ball { from: ball.to, to: ball.from, number: ball.number + 1 };
            Queue::push(&mut self.queue, now + delay, ball);
            end = now;
        }
        end
    }
}
