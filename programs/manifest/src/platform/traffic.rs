//! The requests that clients send during a deploy or a failover, besides those of the log.
//!
//! The thirty requests of a seed would miss most of the short windows in which a deploy goes wrong.

use std::time::Duration;

use stormglass_history::Outcome;
use stormglass_machine::{NodeId, Time};
use stormglass_process::internal::LastWorkload as _;
use stormglass_simulator::Cluster;
use stormglass_simulator::internal::PacedRequest;

use crate::Manifest;
use crate::requests::{Node, Request, Text};

/// Time between two requests of a client.
const INTERVAL: Duration = Duration::from_millis(200);
/// In a long step, the interval grows to this fraction of its age.
const SLOWDOWN: u32 = 10;
/// The traffic goes on for at least so many intervals after the last step.
const TAIL: usize = 5;

/// The numbers of the requests begin above those of the workload and the sweep. Each round has twelve, as in the sweep.
const FIRST_NUMBER: u64 = 240_001;
const NUMBERS_OF_ROUND: u64 = 12;

#[derive(Default)]
pub(super) struct Traffic {
    /// The only type that is sent, by its position among the examples.
    only: Option<usize>,
    senders: Vec<Sender>,
    /// Number of the rounds that have begun.
    rounds: u64,
    /// The duration of the slowest request that has succeeded.
    slowest: Duration,
}

/// A client. In each round it sends one request of each type, and they share their `{number}`.
#[derive(Default)]
struct Sender {
    sent: Option<Time>,
    /// The rest of its round, the next request last.
    left: Vec<Request>,
}

/// A named request of each type for a round. A watch would occupy its client.
pub(super) fn examples(manifest: &Manifest, round: u64) -> Vec<(String, Request)> {
    let first = FIRST_NUMBER + NUMBERS_OF_ROUND * round;
    let all = manifest.clients.iter().flat_map(|it| it.examples(first));
    all.filter(|(_, request)| !matches!(request, Request::Watch { .. })).collect()
}

impl Traffic {
    /// Begins to send one type, or all. Returns the time for which it must outlast the steps.
    pub(super) fn begin(&mut self, manifest: &Manifest, only: Option<Text>) -> Duration {
        let types = examples(manifest, 0);
        self.only = only.and_then(|Text(wanted)| types.iter().position(|it| it.0 == wanted));
        self.senders = manifest.client_nodes().map(|_| Sender::default()).collect();
        INTERVAL * types.len().max(TAIL) as u32
    }

    /// True if no client has a request in flight. Then it notes how long requests take.
    pub(super) fn has_paused(&mut self, manifest: &Manifest, cluster: &Cluster<Node>) -> bool {
        if !(0..self.senders.len() as u32).all(|client| cluster.is_free(client)) {
            return false;
        }
        let calls = cluster.history().calls().iter().filter(|it| manifest.is_client(it.client.0));
        let durations = calls.filter_map(|call| match call.outcome {
            Outcome::Completed { at, .. } => Some(at.nanoseconds - call.invoked.nanoseconds),
            _ => None,
        });
        self.slowest = Duration::from_nanos(durations.max().unwrap_or(0));
        true
    }

    /// The next request, or its time. Each client also sends at the beginning of the present `step`, and at the `cue`.
    pub(super) fn next(
        &mut self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        step: Time,
        cue: Option<Time>,
    ) -> Option<PacedRequest<Request>> {
        let slowest = self.slowest;
        let due = |sender: &Sender| {
            let sent = sender.sent.filter(|it| *it >= step);
            let usual = sent.map_or(step, |it| it + INTERVAL.max(it.since(step) / SLOWDOWN));
            // No request may still be in flight at the cue.
            let is_next = |cue: &Time| {
                sent.is_none_or(|it| it < *cue) && *cue <= usual.max(cluster.now()) + 2 * slowest
            };
            cue.filter(is_next).unwrap_or(usual)
        };
        let free = (0..).zip(&mut self.senders).filter(|(client, _)| cluster.is_free(*client));
        let (client, sender) = free.min_by_key(|(_, sender)| due(sender))?;
        if due(sender) > cluster.now() {
            return Some(PacedRequest::Wait(due(sender)));
        }
        if sender.left.is_empty() {
            let all = examples(manifest, self.rounds).into_iter().map(|it| it.1).enumerate();
            let wanted = all.filter(|(nth, _)| self.only.is_none_or(|it| it == *nth));
            sender.left = wanted.map(|it| it.1).rev().collect();
            self.rounds += 1;
        }
        sender.sent = Some(cluster.now());
        Some(PacedRequest::Ask(
            client,
            NodeId(manifest.client_nodes().start + client),
            sender.left.pop()?,
        ))
    }
}
