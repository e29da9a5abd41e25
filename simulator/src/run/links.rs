//! Messages and timers: what is sent or set, and when it arrives.

use std::time::Duration;

use stormglass_machine::{Kind as _, Machine, NodeId, Time};

use super::Run;
use crate::checks::property::{KNOWN_RECEIVER, Violation};
use crate::decisions::Decisions;
use crate::decisions::anchors::Occasion;
use crate::faults::Fate;
use crate::world::network::Sent;
use crate::world::queued::QueuedEvent;
use crate::{Event, Scenario};

impl<S: Scenario> Run<'_, '_, S> {
    #[inline(always)]
    pub(super) fn send(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: <S::Machine as Machine>::Message,
    ) {
        if to.index() >= self.cluster.nodes.len() {
            return self.unknown_receiver(from, to, &message);
        }
        if let Some(latency) = message.local_latency() {
            let arrives = self.cluster.now + latency;
            return self
                .world
                .cluster
                .queue
                .push(arrives, QueuedEvent::Message { from, to, message });
        }
        let arrives = Time::from_nanos(self.cluster.now.as_nanos().saturating_add(self.latency_ns));
        if from == to {
            let cluster = &mut self.world.cluster;
            let slot = &mut cluster.nodes[from.index()];
            slot.to_itself.push_back(message);
            let arrival = QueuedEvent::ToItself { node: from, boot: slot.boot };
            return cluster.queue.append(arrives, arrival);
        }
        self.follow_anchors(from, || Occasion::Sending(to, &message));
        let fate = match self.cluster.in_fault_phase() {
            // Even on a cut link: otherwise a cut would change the numbers of later messages.
            true => self.decisions.message(from, to, message.kind()),
            false => Fate::Dull,
        };
        if self.is_cut_by_act(from, to) {
            return self.cut_off((from, to), message, arrives);
        }
        match matches!(fate, Fate::Dull) && !self.cluster.network.may_impair(from, to) {
            true => {
                self.world.cluster.queue.append(arrives, QueuedEvent::Message { from, to, message })
            }
            false => self.send_with_faults((from, to), message, arrives, fate),
        }
    }

    /// Sends a message that has a fault, or whose link may have one.
    #[inline(never)]
    fn send_with_faults(
        &mut self,
        (from, to): (NodeId, NodeId),
        message: <S::Machine as Machine>::Message,
        mut arrives: Time,
        mut fate: Fate,
    ) {
        if self.cluster.is_spared() {
            fate = Fate::Dull;
        }
        if !matches!(fate, Fate::Dull) {
            fate = fate.at_most(self.cluster.until_heal(arrives, Duration::MAX));
            fate = self.within_honesty(from, fate);
            if message.is_retransmitted() {
                fate = fate.if_retransmitted();
            }
            if fate != Fate::Dull {
                self.emit(Event::Fated { from, to, message: &message, fate });
            }
        }
        if !self.cluster.network.is_whole() && !self.cluster.paced.is_paused {
            let Some(later) = self.through(from, to, &message, arrives) else { return };
            arrives = later;
            fate = fate.at_most(self.cluster.until_heal(arrives, Duration::MAX));
        }
        let queue = &mut self.world.cluster.queue;
        match fate {
            Fate::Dull => queue.push(arrives, QueuedEvent::Message { from, to, message }),
            Fate::Delayed { by } => {
                queue.push(arrives + by, QueuedEvent::Message { from, to, message });
            }
            Fate::Dropped => {}
            Fate::Duplicated { by } => {
                let copy = message.clone();
                queue.push(arrives, QueuedEvent::Message { from, to, message });
                queue.push(arrives + by, QueuedEvent::Message { from, to, message: copy });
            }
            Fate::Corrupted { value } => {
                if let Some(message) = self.world.scenario.corrupt(&message, value) {
                    queue.push(arrives, QueuedEvent::Message { from, to, message });
                }
            }
        }
    }

    /// Restricts lies to the faulty nodes, if the scenario has such. A list that is made smaller then never
    /// fails because too many nodes lie.
    fn within_honesty(&self, from: NodeId, fate: Fate) -> Fate {
        let is_honest =
            || self.scenario.most_faulty(self.cluster.count()) > 0 && !self.cluster.is_faulty(from);
        match fate {
            Fate::Corrupted { .. } if is_honest() && self.settings.faults.corrupt => Fate::Dropped,
            Fate::Corrupted { .. } if is_honest() => Fate::Dull,
            Fate::Duplicated { .. } if !self.settings.faults.duplicate && is_honest() => Fate::Dull,
            _ => fate,
        }
    }

    /// Time of arrival of a message while some links are impaired; `None` if it is lost.
    fn through(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &<S::Machine as Machine>::Message,
        arrives: Time,
    ) -> Option<Time> {
        let through = self.arrival(from, to, message, arrives);
        match through {
            None => self.emit(Event::CutOff { from, to, message }),
            Some(later) if later > arrives => {
                self.emit(Event::HeldUp { from, to, message, by: later.since(arrives) });
            }
            Some(_) => {}
        }
        through
    }

    /// The same without a report.
    pub(super) fn arrival(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &<S::Machine as Machine>::Message,
        arrives: Time,
    ) -> Option<Time> {
        let latency = self.settings.latency;
        // A link that is cut after the fault phase stays so.
        let is_retransmitted = message.is_retransmitted() && self.cluster.in_fault_phase();
        if is_retransmitted && let Some(aim) = self.decisions.aim() {
            // The arrival depends on the end of the cut, so that must stay.
            aim.last_cut = None;
            if aim.long_outage.is_some() && !self.cluster.network.is_whole() {
                self.lengthen_outage();
            }
        }
        let cluster = &mut self.world.cluster;
        let (count, heal) = (cluster.count(), cluster.heal);
        let plane = message.plane();
        let sent = Sent { from, to, plane, arrives, latency, is_retransmitted };
        cluster.network.through(&cluster.plan, sent, count, heal)
    }

    #[cold]
    fn unknown_receiver(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &<S::Machine as Machine>::Message,
    ) {
        let last = self.cluster.count() - 1;
        let detail = format!("node {from} sent {message:?} to node {to}; the last node is {last}");
        self.world.fail(KNOWN_RECEIVER, Violation::new(detail).because(message.kind()));
    }

    pub(crate) fn set_timer(
        &mut self,
        node: NodeId,
        timer: <S::Machine as Machine>::Timer,
        after: Duration,
    ) {
        let cluster = &mut self.world.cluster;
        let slot = &mut cluster.nodes[node.index()];
        slot.cancel_timer(timer);
        let token = slot.next_token;
        slot.next_token += 1;
        slot.timers.push((timer, token));
        let mut due = cluster.now + slot.clock.true_span(after);
        let mut late = match cluster.in_fault_phase() {
            true => cluster.until_heal(due, self.decisions.timer(node, timer.kind())),
            false => Duration::ZERO,
        };
        if cluster.is_spared() {
            late = Duration::ZERO;
        }
        if !late.is_zero() {
            self.emit(Event::Late { node, timer, by: late });
            due = due + late;
        }
        self.world.cluster.queue.push_with(due, || QueuedEvent::Timer { node, token });
    }
}
