//! Episodes of the plan: when they begin, what they do, and when they end.

use std::hash::Hasher;
use std::time::Duration;

use stormglass_machine::{Input, NodeId, Sites};

use super::down::Ended;
use super::{CRASHED, Run};
use crate::checks::fatal::announce;
use crate::decisions::Decisions;
use crate::decisions::deviation::Deviation;
use crate::faults::{Crash, Episode, Onset};
use crate::strategy::Outage;
use crate::world::cluster::request_id;
use crate::world::node::Armed;
use crate::world::operations::Operation;
use crate::world::queued::QueuedEvent;
use crate::{Event, Scenario, World};

impl<S: Scenario> Run<'_, '_, S> {
    /// Begins an episode, or makes a request. Returns the request if the node takes it now.
    pub(super) fn planned(&mut self, position: usize) -> Option<(NodeId, Input<S::Machine>)> {
        let cluster = &mut self.world.cluster;
        if cluster.is_warming_up() {
            return None;
        }
        if let Some(Operation { client, nth, node, .. }) = cluster.request_at(position) {
            if cluster.clients.clients.is_some() {
                self.operation_is_due(position);
                return None;
            }
            let slot = &mut cluster.nodes[node.index()];
            if !slot.takes_input() {
                slot.hold(QueuedEvent::Planned(position));
                return None;
            }
            let (id, request) =
                (request_id(client, nth), cluster.operation(position).request.clone());
            self.world.mark_requested(position);
            return Some((node, Input::Request { id, request }));
        }
        self.pace();
        let cluster = &mut self.world.cluster;
        if cluster.paced.is_paused {
            cluster.paced.postponed.extend(cluster.plan[position].impairment().map(|_| position));
        } else if cluster.in_fault_phase() {
            self.begin_episode(position);
            self.note_long_outage(position);
        }
        None
    }

    pub(super) fn begin_episode(&mut self, position: usize) {
        let World { scenario, cluster, .. } = &mut *self.world;
        let Some(Onset::At(_, episode)) = cluster.plan[position].onset() else {
            unreachable!("only episodes have a time")
        };
        match episode {
            Episode::Links(impairment) => {
                let ends = impairment.ends(cluster.heal);
                cluster.impair(position);
                cluster.queue.push(ends, QueuedEvent::ImpairmentEnds(position));
                self.apply(position);
            }
            Episode::Crash(_) => self.crashes(position),
            Episode::Disk { lasts, .. } => self.bad_disk_begins(position, lasts),
            Episode::ReplacedDisk { node, down } => self.replace_disk(node, position, down),
            Episode::Upgrade { node, version, down } => {
                let versions = scenario.versions();
                if let Some(version) = versions.iter().position(|other| *other == version) {
                    self.upgrade(node, version as u16, position, down);
                }
            }
            Episode::ClockStep { node, ahead_ns } => {
                cluster.nodes[node.index()].clock.step(ahead_ns);
                self.apply(position);
            }
            Episode::Pause { node, lasts } => {
                let strategy = scenario.hooks().strategy();
                if cluster.is_up(node)
                    && strategy.is_none_or(|it| cluster.admits(it, node, Outage::Pause))
                {
                    if strategy.is_some() {
                        cluster.note_outage(node, Outage::Pause, lasts);
                    }
                    let ends = (cluster.now + lasts).min(cluster.heal);
                    let slot = &mut cluster.nodes[node.index()];
                    slot.paused = slot.paused.max(Some((ends, position)));
                    cluster.queue.push(ends, QueuedEvent::PauseEnds { node, plan: position });
                    self.apply(position);
                }
            }
        }
    }

    /// Lets a node start again with another version.
    fn upgrade(&mut self, node: NodeId, version: u16, position: usize, down: Duration) {
        if self
            .scenario
            .hooks()
            .strategy()
            .is_some_and(|it| !self.cluster.admits(it, node, Outage::Crash))
        {
            return;
        }
        let slot = &mut self.world.cluster.nodes[node.index()];
        if std::mem::replace(&mut slot.version, version) == version {
            return;
        }
        self.apply(position);
        if self.cluster.is_up(node) {
            let ended = self.go_down(node, down, 0);
            self.crashed(node, ended);
        }
    }

    pub(super) fn impairment_ends(&mut self, position: usize) {
        if self.world.cluster.network.ends(position) {
            self.emit(Event::Ended(position));
        }
    }

    /// Ends a pause, unless the node has crashed meanwhile or a longer pause has begun.
    pub(super) fn pause_ends(&mut self, node: NodeId, position: usize) {
        let slot = &mut self.world.cluster.nodes[node.index()];
        if slot.paused.take_if(|(_, pause)| *pause == position).is_some() {
            self.emit(Event::Ended(position));
            self.release(node);
        }
    }

    /// Crashes each node of a planned crash now, or arms the crash for a later step.
    fn crashes(&mut self, position: usize) {
        for nth in 0.. {
            let cluster = &mut self.world.cluster;
            let Deviation::Crash(Crash { nodes, after_effects, .. }) = &cluster.plan[position]
            else {
                unreachable!("only a crash crashes")
            };
            let Some(node) = nodes.get(nth).copied() else { break };
            match *after_effects {
                None => self.crash(node, position),
                Some(after_effects) => {
                    // Of several armed crashes, the one that needs the fewest effects comes first
                    // and replaces the others.
                    let armed = &mut cluster.nodes[node.index()].armed;
                    if armed.is_none_or(|other| after_effects < other.after_effects) {
                        *armed = Some(Armed { after_effects, plan: position });
                    }
                }
            }
        }
    }

    /// True unless the crash at a position of the plan would exceed a bound.
    pub(super) fn admits_crash(&self, node: NodeId, position: usize) -> bool {
        self.scenario.hooks().strategy().is_none_or(|strategy| {
            matches!(&self.cluster.plan[position], Deviation::Crash(crash)
                if self.cluster.admits(strategy, node, Outage::of_crash(crash.lose)))
        })
    }

    pub(super) fn crash(&mut self, node: NodeId, position: usize) {
        let Deviation::Crash(Crash { down, lose, .. }) = self.cluster.plan[position] else {
            unreachable!("only a crash crashes")
        };
        if !self.cluster.is_up(node) || !self.admits_crash(node, position) {
            return;
        }
        // It has taken effect even if the machine panics at its end.
        let is_first = !std::mem::replace(&mut self.world.applied[position], true);
        let ended = self.go_down(node, down, lose);
        if is_first {
            self.emit(Event::Struck(position));
        }
        self.crashed(node, ended);
    }

    /// Crashes a node before the next effect of its step.
    #[cold]
    pub(super) fn crash_before_effect(&mut self, node: NodeId, position: usize) {
        let World { chain, effects, .. } = &mut *self.world;
        // The place of the cut is part of the run, even if the machine never notices.
        chain.write_usize(effects.len() - 1);
        self.crash(node, position);
        self.world.effects.clear();
    }

    /// Ends a process, which will start again. [`crashed`](Self::crashed) must follow.
    pub(super) fn go_down(
        &mut self,
        node: NodeId,
        down: Duration,
        mut lose: u32,
    ) -> Ended<S::Machine> {
        announce();
        if self.scenario.hooks().strategy().is_some() {
            self.world.cluster.note_outage(node, Outage::of_crash(lose), down);
        }
        let (now, heal) = (self.cluster.now, self.cluster.heal);
        // If only the process dies, the page cache survives.
        let loses_power = lose > 0;
        let messages = self.disconnect(node, lose);
        let slot = &mut self.world.cluster.nodes[node.index()];
        if slot.flush_failures > 0 {
            // Records that could not be flushed are gone, however the process ends.
            lose = lose.max(slot.flush_outcome.lose);
            if slot.disk.is_cached() {
                slot.disk.fail_starts(slot.flush_outcome.cached);
            }
        }
        slot.stop();
        slot.boot += 1;
        slot.stopped_at = now;
        let boot = slot.boot;
        if slot.disk.is_cached() && loses_power {
            self.lose_cache(node);
        }
        let lost = match self.cluster.nodes[node.index()].disk.unflushed() {
            0 => 0,
            _ => self.lose(node, lose),
        };
        let starts = if now < heal { (now + down).min(heal) } else { now + down };
        self.world.cluster.queue.push(starts, QueuedEvent::Start { node, boot });
        self.count_event(node);
        self.world.chain.write_u8(CRASHED);
        self.world.chain.write_usize(lost);
        Ended { lost, messages }
    }

    /// Ends the fault phase: every fault is over, except on the nodes that stay broken.
    pub(super) fn heal(&mut self) {
        self.decisions.sites().into_iter().for_each(Sites::close);
        let cluster = &mut self.world.cluster;
        cluster.network.mend();
        cluster.bad_disks.clear();
        for slot in &mut cluster.nodes {
            slot.armed = None;
            slot.striking = None;
        }
        self.emit(Event::Healed);
        for nth in 0..self.cluster.unhealed.len() {
            self.keep_broken(self.cluster.unhealed[nth]);
        }
    }

    /// Applies a deviation that outlasts the fault phase: nodes crash for good, or their links or
    /// disks are impaired.
    fn keep_broken(&mut self, position: usize) {
        self.apply(position);
        for nth in 0.. {
            let cluster = &mut self.world.cluster;
            let node = match cluster.plan[position].onset().and_then(Onset::episode) {
                Some(Episode::Crash(nodes)) => nodes.get(nth).copied(),
                Some(Episode::Links(_)) => return cluster.impair(position),
                _ => return cluster.bad_disks.push(position),
            };
            let Some(node) = node else { return };
            if cluster.is_up(node) {
                let ended = self.go_down(node, Duration::ZERO, 0);
                self.crashed(node, ended);
            }
        }
    }
}
