//! Runs nodes without faults and outside of a world, which cannot exist before the preparation has ended.

use std::collections::BTreeMap;
use std::time::Duration;

use rustix::process::{Resource, Rlimit, setrlimit};
use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_kernel::Packet;
use stormglass_machine::{CaughtPanic, Effect, Env, Input, Machine as _, NodeId, Rng, Time};
use stormglass_symbols::fork;

use super::{decode, encode};
use crate::{NoRequest, Program, Wake};

pub(super) type Actor = Program<NoRequest, ()>;

/// Processor time after which a rehearsal counts as endless.
const LIMIT: Duration = Duration::from_secs(600);

/// Nodes, and the events that they wait for.
pub(super) struct Rehearsal {
    nodes: BTreeMap<NodeId, Actor>,
    pub(super) now: Time,
    /// Number of flushes, which take no time here.
    pub(super) flushes: u32,
    date: Time,
    latency: Duration,
    rng: Rng,
    /// By time, and by the order in which they were added.
    queue: BTreeMap<(Time, u64), (NodeId, Input<Actor>)>,
    added: u64,
    /// The places of timers in the queue.
    timers: BTreeMap<NodeId, (Time, u64)>,
}

impl Rehearsal {
    pub(super) fn new(
        nodes: BTreeMap<NodeId, Actor>,
        date: Time,
        latency: Duration,
        rng: Rng,
    ) -> Self {
        let starts =
            nodes.keys().zip(0..).map(|(node, nth)| ((Time::ZERO, nth), (*node, Input::Start)));
        let (queue, added) = (starts.collect(), nodes.len() as u64);
        Rehearsal {
            nodes,
            now: Time::ZERO,
            flushes: 0,
            date,
            latency,
            rng,
            queue,
            added,
            timers: BTreeMap::new(),
        }
    }

    pub(super) fn actor(&mut self, node: NodeId) -> &mut Actor {
        self.nodes.get_mut(&node).expect("the node takes part")
    }

    fn add(&mut self, after: Duration, node: NodeId, input: Input<Actor>) -> (Time, u64) {
        self.added += 1;
        let place = (self.now + after, self.added);
        self.queue.insert(place, (node, input));
        place
    }

    /// Handles the next event. Returns its node, or nothing if there is no event up to this time.
    ///
    /// # Errors
    ///
    /// The node and the message, if the step would fail a run.
    pub(super) fn step(&mut self, until: Duration) -> Result<Option<NodeId>, (NodeId, String)> {
        let next = self.queue.first_entry().filter(|next| next.key().0 <= Time::ZERO + until);
        let Some(((now, _), (node, input))) = next.map(|next| next.remove_entry()) else {
            return Ok(None);
        };
        self.now = now;
        let (wall, mut effects) = (self.date + now.since(Time::ZERO), Vec::new());
        let actor = self.nodes.get_mut(&node).expect("only nodes have events");
        actor.step(input, &mut Env::new(node, now, wall, &mut self.rng, &mut effects));
        while let Some(caught) = actor.take_panic() {
            if let CaughtPanic::Fatal { place, message } = caught {
                // Errors show the output on lines of its own.
                let message = message.split(" [log: ").next().unwrap_or_default();
                return Err((node, format!("{message} [{place}]")));
            }
        }
        effects.into_iter().for_each(|effect| self.carry_out(node, effect));
        Ok(Some(node))
    }

    fn carry_out(&mut self, node: NodeId, effect: Effect<Actor>) {
        match effect {
            Effect::Send { to, message } => self.send(node, to, message),
            Effect::SetTimer { after, .. } => {
                self.cancel_timer(node);
                let place = self.add(after, node, Input::Timer(Wake));
                self.timers.insert(node, place);
            }
            Effect::CancelTimer { .. } => self.cancel_timer(node),
            Effect::Flush => self.flushes += 1,
            _ => {}
        }
    }

    fn cancel_timer(&mut self, node: NodeId) {
        if let Some(place) = self.timers.remove(&node) {
            self.queue.remove(&place);
        }
    }

    fn send(&mut self, from: NodeId, to: NodeId, message: Packet) {
        if self.nodes.contains_key(&to) {
            self.add(self.latency, to, Input::Message { from, message });
        } else if let Some(message) = message.refusal() {
            self.add(2 * self.latency, from, Input::Message { from: to, message });
        }
    }
}

/// Does some work in a copy of this process, since programs leave threads and statics behind.
pub(super) fn elsewhere<T: Serialize + DeserializeOwned>(
    work: impl Fn() -> Result<T, String>,
) -> Result<T, String> {
    let mut bytes = Vec::new();
    let ended = fork(
        &mut |out| {
            let limit = Some(LIMIT.as_secs());
            // It fails only if the limit is lower already.
            let _ = setrlimit(Resource::Cpu, Rlimit { current: limit, maximum: limit });
            // If it fails, the parent finds no result.
            let _ = out.write_all(&encode(&work()));
        },
        &mut |from| drop(from.read_to_end(&mut bytes)),
    );
    let status = ended.map_err(|error| format!("no process can be started: {error}"))?;
    decode(&bytes).unwrap_or_else(|| {
        Err(format!(
            "the process that prepares the nodes has ended: {status}; it may compute for {LIMIT:?}"
        ))
    })
}
