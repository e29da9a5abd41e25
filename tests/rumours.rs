//! The test of the guide "Your first test".

use std::time::Duration;

use stormglass::{Env, Input, Machine, NodeId, Plain, ensure};

/// A node that remembers the largest number, and sends it to the next node ten times a second.
#[rustfmt::skip]
pub struct Gossip { largest: u64 }

#[rustfmt::skip]
impl Machine for Gossip {
    type Message = u64;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = u64;
    fn restore(&mut self, record: u64) { self.largest = record }
    fn state(&self) -> &'static str { "Gossiping" }
    fn step(&mut self, input: Input<Self>, env: &mut Env<Self>) {
        match input {
            Input::Message { message: number, .. } | Input::Request { request: number, .. } => {
                self.largest = self.largest.max(number);
                env.persist(self.largest);
            }
            Input::Start | Input::Timer(()) => {
                env.send(NodeId((env.node().0 + 1) % 3), self.largest);
                env.set_timer((), Duration::from_millis(100));
            }
        }
    }
}

/// Three nodes get five requests. In the end they must agree.
pub fn rumours() -> Plain<Gossip> {
    Plain::new("rumours", 3, |_| Gossip { largest: 0 })
        .ask(5, |rng| 1 + rng.below(100))
        .describe(|node| format!("knows {}", node.largest))
        .finally("all nodes agree", |world| {
            let known: Vec<_> = world.live().map(|(_, node)| node.largest).collect();
            ensure(known.iter().all(|number| *number == known[0]), || format!("{known:?}"))
        })
}

#[test]
fn rumours_spread() {
    stormglass::check(&rumours(), 0..500);
}
