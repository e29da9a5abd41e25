//! Messages of nodes outside the replica set, and of other channels, have no effect.

use stormglass_machine::{Effect, NodeId, Time};

use super::step::Step;
use stormglass_simulator::Findings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heeded;

/// Checks the steps of one node that handle such messages.
#[derive(Clone, Debug, Default)]
pub struct Strangers {
    pub seen: u64,
    pub findings: Findings<Heeded>,
}

impl Strangers {
    /// Checks a step that handles a foreign message. `last_seen` is the time of the sender's last
    /// heartbeat that counts.
    pub fn step(&mut self, step: &Step<'_>, from: NodeId, last_seen: Option<Time>) {
        self.seen += 1;
        // Such a step may only set the timer for the next item of the inbox.
        let sends = step.effects.iter().any(|effect| !matches!(effect, Effect::SetTimer { .. }));
        let seen = step.machine.tracker().peer(from).map(|peer| peer.last_seen);
        self.findings.expect(Heeded, !step.changed() && !sends && seen == last_seen, || {
            format!("node {} heeds a message of the stranger {from}", step.node)
        });
    }
}
