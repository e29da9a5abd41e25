//! A replica advertises received entries only after they are durable.

use stormglass_machine::{Effect, NodeId};
use stormglass_replica::{Message, Record, Replica, Role};

use super::handling::Handling;
use super::step::Step;
use stormglass_simulator::Findings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Early;

/// The received entries of one node that are not flushed. The appends of a leader do not count:
/// they need not be durable.
#[derive(Clone, Debug, Default)]
pub struct Durability {
    /// True if the current step handles a message, and so writes only what it has received.
    receiving: bool,
    /// The tail of the received entries that are not durable.
    loose: Option<u64>,
    pub findings: Findings<Early>,
}

impl Durability {
    /// Resets the state of a process that starts.
    pub fn reset(&mut self) {
        self.receiving = false;
        self.loose = None;
    }

    pub fn step(&mut self, step: &Step<'_>) {
        self.receiving = matches!(step.handling, Handling::Message(..));
    }

    /// Follows an effect. Effects after a flush happen when it is complete.
    #[inline]
    pub fn effect(&mut self, node: NodeId, effect: &Effect<Replica>) {
        match effect {
            Effect::Write(Record::Append(entry)) if self.receiving => {
                self.loose = Some(entry.seq + 1);
            }
            Effect::Write(Record::Skip { to, .. }) => self.loose = Some(*to),
            Effect::Flush => self.loose = None,
            Effect::Send { message: Message::Heartbeat(heartbeat), .. }
                if heartbeat.role == Role::Replica =>
            {
                let loose = self.loose;
                self.findings.expect(Early, loose.is_none_or(|to| heartbeat.tail < to), || {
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
