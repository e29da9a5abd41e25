//! Carries out the [acts](Act) of a test that runs inside the cluster.

use std::mem::take;
use std::time::Duration;

use stormglass_machine::{Kind as _, Machine, NodeId, Time};

use super::Run;
use crate::decisions::Decisions;
use crate::world::acts::{Act, Waiting};
use crate::world::network::retransmission;
use crate::world::queued::QueuedEvent;
use crate::{Event, Scenario};

impl<S: Scenario> Run<'_, '_, S> {
    /// Carries out the acts for which the latest step has asked.
    #[inline(always)]
    pub(super) fn follow_acts(&mut self) {
        while let Some(act) = self.scenario.hooks().next_act(&self.cluster) {
            self.act(act);
        }
    }

    /// True if acts keep a node from a start. A crash and an act may both have queued one.
    #[inline(always)]
    pub(super) fn is_kept_from_start(&self, node: NodeId) -> bool {
        self.scenario.hooks().has_acts()
            && (!self.cluster.acted.may_run(node) || self.cluster.is_up(node))
    }

    #[inline(always)]
    pub(super) fn is_cut_by_act(&self, from: NodeId, to: NodeId) -> bool {
        self.scenario.hooks().has_acts() && self.cluster.acted.cut.contains(&(from, to))
    }

    /// Loses a message on such a link, or keeps it for its retransmission.
    #[cold]
    pub(super) fn cut_off(
        &mut self,
        link: (NodeId, NodeId),
        message: <S::Machine as Machine>::Message,
        due: Time,
    ) {
        self.emit(Event::CutOff { from: link.0, to: link.1, message: &message });
        if message.is_retransmitted() {
            self.world.cluster.acted.waiting.push(Waiting { link, message, due });
        }
    }

    #[cold]
    fn act(&mut self, act: Act) {
        let cluster = &mut self.world.cluster;
        match act {
            Act::Start(node) => {
                cluster.acted.started.insert(node);
                self.crash_by_act(node, 0);
                let cluster = &mut self.world.cluster;
                let boot = cluster.nodes[node.index()].boot;
                cluster.queue.push(cluster.now, QueuedEvent::Start { node, boot });
            }
            Act::Crash { node, loses_power } => {
                cluster.acted.started.remove(&node);
                // Only a running computer retransmits.
                cluster.acted.waiting.retain(|it| !loses_power || it.link.0 != node);
                self.crash_by_act(node, if loses_power { u32::MAX } else { 0 });
            }
            Act::Cut(from, to) => _ = cluster.acted.cut.insert((from, to)),
            Act::Isolate(node) => {
                let others = cluster.ids().filter(|other| *other != node);
                cluster.acted.cut.extend(others.flat_map(|other| [(node, other), (other, node)]));
            }
            Act::Heal(node) => {
                cluster.acted.cut.retain(|(from, to)| *from != node && *to != node);
                self.retransmit();
            }
            Act::PauseFaults(is_paused) => self.set_paused(is_paused),
            Act::End => {
                cluster.queue.clear_at(cluster.now);
                cluster.queue.push(cluster.now, QueuedEvent::End);
                self.set_paused(true);
            }
        }
    }

    fn set_paused(&mut self, is_paused: bool) {
        self.world.cluster.paced.is_paused = is_paused;
        if let Some(sites) = self.decisions.sites() {
            sites.pause(is_paused);
        }
    }

    fn crash_by_act(&mut self, node: NodeId, lose: u32) {
        if self.cluster.is_up(node) {
            let ended = self.go_down(node, Duration::ZERO, lose);
            self.crashed(node, ended);
        }
    }

    /// Lets the messages whose links are whole again arrive with their next retransmission.
    fn retransmit(&mut self) {
        let lost_until = self.cluster.now + self.settings.latency;
        for waiting in take(&mut self.world.cluster.acted.waiting) {
            let (from, to) = waiting.link;
            if self.is_cut_by_act(from, to) {
                self.world.cluster.acted.waiting.push(waiting);
                continue;
            }
            let due = retransmission(waiting.due, lost_until);
            if let Some(arrives) = self.arrival(from, to, &waiting.message, due) {
                let arrival = QueuedEvent::Message { from, to, message: waiting.message };
                self.world.cluster.queue.push(arrives, arrival);
            }
        }
    }
}
