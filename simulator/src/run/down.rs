//! Nodes whose process is down. If the computer runs on, its operating system closes connections and
//! refuses messages. If it is off, retransmitted messages wait until it starts again.

use std::hash::{Hash, Hasher};

use stormglass_machine::{Effect, Env, Machine, NodeId};

use super::{Run, SYSTEM_SENDS};
use crate::world::acts::Waiting;
use crate::world::disk::{Kind, RecordOutcome};
use crate::world::network::retransmission;
use crate::world::node::Unheard;
use crate::world::queued::QueuedEvent;
use crate::{Event, Scenario, World};

/// A process that has ended.
pub(super) struct Ended<M: Machine> {
    /// Number of lost records.
    pub(super) lost: usize,
    /// The messages that its operating system sends.
    pub(super) messages: Vec<Effect<M>>,
}

impl<S: Scenario> Run<'_, '_, S> {
    /// Ends the connections of a process that is about to end. Returns the messages with which its
    /// operating system closes them, and refuses what the process has not read. The operating system
    /// also writes the records that it has cached. With a `lose` above zero, the power fails instead.
    pub(super) fn disconnect(&mut self, node: NodeId, lose: u32) -> Vec<Effect<S::Machine>> {
        let World { cluster, effects, .. } = &mut *self.world;
        let now = cluster.now;
        let slot = &mut cluster.nodes[node.index()];
        let mut messages = Vec::new();
        // The effects of the last step either wait for a flush or were being carried out.
        let undone = if effects.is_empty() { &mut slot.waiting } else { effects };
        // The next effect is the last of the list.
        undone.reverse();
        let machine = slot.machine.as_mut().expect("only a running process ends");
        let (local, wall) = (slot.clock.monotonic(now), slot.clock.wall(now));
        let mut env = Env::new(node, local, wall, &mut slot.rng, &mut messages);
        if lose > 0 {
            machine.loses_power(undone, lose, &mut env);
            slot.unheard = Some(Vec::new());
        } else {
            // A failed flush loses records, too. The page cache survives.
            if slot.flush_failures > 0
                && let Some((recent, _)) = machine.written_back(undone, local)
            {
                slot.disk.flush_older(recent, Vec::new());
            }
            machine.killed(undone, &mut env);
        }
        let mut pending = &undone[..];
        for effect in &messages {
            match effect {
                Effect::Write(record) => {
                    slot.disk.write(record.clone(), Kind::Record, RecordOutcome::Sound)
                }
                Effect::Flush if lose > 0 => {
                    // The machine has completed its step.
                    pending = &[];
                    slot.disk.flush();
                }
                _ => {}
            }
        }
        if lose > 0
            && let Some((recent, records)) = machine.written_back(pending, local)
        {
            slot.disk.flush_older(recent, records);
        }
        messages.retain(|effect| matches!(effect, Effect::Send { to, .. } if *to != node));
        while let Some(held) = slot.held.pop_front() {
            if let QueuedEvent::Message { from, message, .. } = held {
                messages.extend(slot.arrives_unheard(from, message, now));
            }
        }
        messages
    }

    /// Ends a process whose machine [has stopped](Machine::has_stopped). Like a crash, that keeps no node down
    /// after the fault phase.
    #[cold]
    pub(super) fn has_stopped(&mut self, node: NodeId) {
        let down = self.cluster.until_heal(self.cluster.now, self.settings.restart);
        let ended = self.go_down(node, down, 0);
        self.crashed(node, ended);
    }

    /// Reports the end of a process, and sends the messages of its operating system.
    pub(super) fn crashed(&mut self, node: NodeId, ended: Ended<S::Machine>) {
        self.emit(Event::Crashed { node, lost: ended.lost });
        for message in ended.messages {
            self.system_sends(node, message);
        }
    }

    /// Sends a message of the operating system of a node whose process is down.
    #[cold]
    #[inline(never)]
    pub(super) fn system_sends(&mut self, node: NodeId, effect: Effect<S::Machine>) {
        self.count_event(node);
        self.world.chain.write_u8(SYSTEM_SENDS);
        effect.hash(&mut self.world.chain);
        self.emit(Event::Effect { node, effect: &effect });
        if let Effect::Send { to, message } = effect {
            self.send(node, to, message);
        }
        self.world.check(node);
    }

    /// The computer of a node runs again, if it was off. What has arrived meanwhile comes with the
    /// next retransmission.
    pub(super) fn power_returns(&mut self, node: NodeId) {
        let unheard = self.world.cluster.nodes[node.index()].unheard.take();
        for Unheard { from, message, arrived } in unheard.into_iter().flatten() {
            if self.is_cut_by_act(from, node) {
                let waiting = Waiting { link: (from, node), message, due: arrived };
                self.world.cluster.acted.waiting.push(waiting);
                continue;
            }
            let arrives = retransmission(arrived, self.cluster.now);
            if let Some(arrives) = self.arrival(from, node, &message, arrives) {
                let arrival = QueuedEvent::Message { from, to: node, message };
                self.world.cluster.queue.push(arrives, arrival);
            }
        }
    }
}
