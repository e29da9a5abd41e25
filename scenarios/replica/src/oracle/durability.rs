//! A replica advertises only durable entries.

use stormglass_machine::{Effect, NodeId};
use stormglass_replica::{Config, Hardening, Message, Record, Replica, Role};
use stormglass_simulator::Findings;

use super::handling::Handling;
use super::step::Step;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Early;

/// The entries of one node that are not flushed.
#[derive(Clone, Debug, Default)]
pub struct Durability {
    is_fully_hardened: bool,
    /// True if the current step handles a message, and so writes only what it has received.
    receiving: bool,
    /// The lowest unflushed sequence number of the received entries.
    received: Option<u64>,
    /// The same of the node's own appends.
    appended: Option<u64>,
    /// Number of heartbeats that advertise such appends, as the original does.
    pub unflushed: u64,
    pub findings: Findings<Early>,
}

impl Durability {
    /// Resets the state of a process that starts.
    pub fn reset(&mut self, config: &Config) {
        self.is_fully_hardened = config.hardening == Hardening::ALL;
        (self.receiving, self.received, self.appended) = (false, None, None);
    }

    pub fn step(&mut self, step: &Step<'_>) {
        self.receiving = matches!(step.handling, Handling::Message(..));
    }

    /// Follows an effect. Effects after a flush happen when it is complete.
    #[inline]
    pub fn effect(&mut self, node: NodeId, effect: &Effect<Replica>) {
        match effect {
            Effect::Write(Record::Append(entry)) => {
                let loose = if self.receiving { &mut self.received } else { &mut self.appended };
                loose.get_or_insert(entry.seq);
            }
            Effect::Write(Record::Skip { to, .. }) => self.received = to.checked_sub(1),
            Effect::Flush => (self.received, self.appended) = (None, None),
            Effect::Send { message: Message::Heartbeat(heartbeat), .. }
                if heartbeat.role == Role::Replica =>
            {
                let covers = |loose: Option<u64>| loose.is_some_and(|seq| seq < heartbeat.tail);
                let own = covers(self.appended);
                self.unflushed += u64::from(own);
                let is_early = covers(self.received) || own && self.is_fully_hardened;
                self.findings.expect(Early, !is_early, || {
                    format!(
                        "node {node} says that it has everything below {}, and its disk has not",
                        heartbeat.tail
                    )
                });
            }
            _ => {}
        }
    }
}
