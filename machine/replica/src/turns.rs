//! Fair shares of a leader's budget.
//!
//! A replica without room asks for the same entries at each tick, for ever. The leader cannot tell
//! it from one whose response was lost, so it must answer. But a repeated request waits behind the
//! replicas that were refused earlier. Other requests go straight to the budget: each of them is
//! progress.

use alloc::vec::Vec;
use core::time::Duration;

use stormglass_machine::{NodeId, Time};

/// The responses and refusals of a leader. Each list has a peer at most once.
#[derive(Clone, Debug, Default)]
pub(crate) struct Turns {
    /// The first sequence number of each peer's last admitted request.
    served: Vec<(NodeId, u64)>,
    /// The refused peers in the order of their first refusals, with the times of their latest ones.
    waiting: Vec<(NodeId, Time)>,
}

impl Turns {
    /// True if the request is a repeated one, and another peer has waited longer. A peer that has
    /// not asked for the time of `silence` does not count.
    pub fn must_wait(&self, peer: NodeId, since_seq: u64, now: Time, silence: Duration) -> bool {
        let mut ahead = self.waiting.iter().take_while(|(other, _)| *other != peer);
        self.served.contains(&(peer, since_seq)) && ahead.any(|(_, at)| now.since(*at) < silence)
    }

    /// Records a response.
    pub fn serve(&mut self, peer: NodeId, since_seq: u64) {
        self.waiting.retain(|(other, _)| *other != peer);
        self.served.retain(|(other, _)| *other != peer);
        self.served.push((peer, since_seq));
    }

    /// Records a refusal. A peer that waits already keeps its place.
    pub fn refuse(&mut self, peer: NodeId, now: Time) {
        match self.waiting.iter_mut().find(|(other, _)| *other == peer) {
            Some((_, at)) => *at = now,
            None => self.waiting.push((peer, now)),
        }
    }
}
