//! Detects deadlocks: a cluster without future events stays as it is for ever.

use stormglass_machine::Machine;

use crate::world::cluster::Cluster;
use crate::world::queued::QueuedEvent;

impl<M: Machine> Cluster<M> {
    /// True if neither `next` nor any event in the queue will have an effect.
    pub(crate) fn is_deadlocked(&self, next: &QueuedEvent<M>) -> bool {
        let void = |event| matches!(event, &QueuedEvent::End) || self.is_void(event);
        void(next) && self.queue.in_order().all(|(_, event)| void(event))
    }

    /// True if an event in the queue will have no effect, such as a timer that was cancelled.
    pub(crate) fn is_void(&self, event: &QueuedEvent<M>) -> bool {
        match *event {
            QueuedEvent::Start { node, boot }
            | QueuedEvent::Flushed { node, boot }
            | QueuedEvent::ToItself { node, boot } => {
                self.nodes[node.index()].boot != boot || self.stays_down(node)
            }
            QueuedEvent::Message { to, ref message, .. } => {
                let is_answered = self.has_power(to) && M::refusal(message).is_some();
                self.stays_down(to) && !is_answered
            }
            QueuedEvent::Timer { node, token } => {
                !self.nodes[node.index()].timers.iter().any(|(_, set)| *set == token)
            }
            QueuedEvent::Planned(position) => match self.request_at(position) {
                // The client will ask another node.
                Some(_) if self.clients.clients.is_some() => false,
                Some(operation) => self.stays_down(operation.node),
                None => !self.in_fault_phase(),
            },
            QueuedEvent::Moved | QueuedEvent::Lengthen | QueuedEvent::Idle { .. } => true,
            QueuedEvent::ImpairmentEnds(position) => !self.network.is_impaired_by(position),
            QueuedEvent::BadDiskEnds(position) => !self.bad_disks.contains(&position),
            QueuedEvent::PauseEnds { node, plan } => {
                self.nodes[node.index()].paused.is_none_or(|(_, pause)| pause != plan)
            }
            QueuedEvent::Ask { node, .. } => self.stays_down(node),
            QueuedEvent::Answer { slot } => {
                let answer = self.clients.on_its_way(slot);
                answer.is_none_or(|answer| self.clients.awaiting(answer.attempt).is_none())
            }
            QueuedEvent::Wake { position, attempt } => !self.is_waited_for(position, attempt),
            QueuedEvent::Load { .. }
            | QueuedEvent::FollowUp(_)
            | QueuedEvent::PacedRequest
            | QueuedEvent::Heal
            | QueuedEvent::End => false,
        }
    }
}
