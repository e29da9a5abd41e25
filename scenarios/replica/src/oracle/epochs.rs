//! The epochs of a node, from its disk, the heartbeats that it handles and the elections that it
//! wins. Its own heartbeats and entries must carry them.

use stormglass_machine::Effect;
use stormglass_replica::{Message, Role, Stamp};
use stormglass_simulator::Findings;

use super::handling::{Handling, Heard};
use super::step::Step;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mislabelled;

/// The expected epochs of one node.
#[derive(Clone, Debug, Default)]
pub struct Epochs {
    highest: u64,
    /// The stamp of the latest leadership of this process.
    pub stamp: Stamp,
    /// The tail at the beginning of that leadership.
    pub elected_at: u64,
    pub findings: Findings<Mislabelled>,
}

impl Epochs {
    /// Resets the state of a process that starts with this epoch on its disk.
    pub fn reset(&mut self, epoch: u64) {
        (self.highest, self.stamp, self.elected_at) = (epoch, Stamp::default(), 0);
    }

    pub fn step(&mut self, step: &Step<'_>) {
        let highest = self.highest;
        match *step.handling {
            Handling::Message(_, Heard::Heartbeat { epoch, .. }) => {
                self.highest = highest.max(epoch);
            }
            Handling::Append(_) => self.appended(step),
            _ if step.won() => self.begin_leadership(step),
            _ => {}
        }
        for effect in step.effects {
            let Effect::Send { message: Message::Heartbeat(heartbeat), .. } = effect else {
                continue;
            };
            let said = (heartbeat.epoch, heartbeat.elected_at);
            let wanted = match heartbeat.role {
                Role::Leader => (self.stamp.epoch, self.elected_at),
                _ => (highest, 0),
            };
            self.findings.expect(Mislabelled, said == wanted, || {
                format!(
                    "a {:?} heartbeat of node {} has the epoch and the tail at the election \
                     {said:?} instead of {wanted:?}",
                    heartbeat.role, step.node
                )
            });
        }
    }

    fn begin_leadership(&mut self, step: &Step<'_>) {
        if step.fixes.epoch_order {
            self.highest += 1;
            self.elected_at = step.machine.tail();
        }
        if step.fixes.epoch_order || step.fixes.prefix_check {
            self.stamp = Stamp { epoch: self.highest, leader: step.node };
        }
    }

    fn appended(&mut self, step: &Step<'_>) {
        let Some(entry) = step.machine.log().get(step.before.tail) else { return };
        self.findings.expect(Mislabelled, entry.stamp == self.stamp, || {
            format!("node {} appends with {:?} instead of {:?}", step.node, entry.stamp, self.stamp)
        });
    }
}
