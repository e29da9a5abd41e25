//! The ghost state of a run: the knowledge about all groups and disks.

use std::cell::Cell;

use stormglass_machine::{Effect, Input, NodeId, RequestId};
use stormglass_raft::{LogIndex, Role, Timer};
use stormglass_simulator::{Cluster, Event, Verdict};

use super::findings::{Findings, Judge};
use super::group::{Group, Tally};
use super::host::{GroupEffect, GroupInput, Host};
use super::properties::LAST_REQUEST;
use super::witness::MOST_NODES;

/// The ghost state of a run.
#[derive(Clone, Debug, Default)]
pub struct Ghost {
    pub(super) groups: Vec<Group>,
    /// The group that last violated a liveness property, which is checked first.
    pub(super) unfinished: Cell<usize>,
    /// The groups of the current step, if there are many.
    touched: Vec<usize>,
    /// The nodes that wait for a flush.
    flushing: [bool; MOST_NODES],
    /// The nodes whose disks have been slow or have failed since the end of the fault phase.
    pub(super) has_bad_disk: [bool; MOST_NODES],
    /// The commit index of the first group at [`LAST_REQUEST`].
    pub(super) committed_by_last_request: LogIndex,
    /// The request of the current step, if it is for an unknown group.
    pub(super) unknown_group: Option<RequestId>,
    pub(super) findings: Findings,
}

impl Ghost {
    /// The verdict of a judge.
    #[inline]
    pub fn verdict(&self, judge: Judge) -> Verdict {
        self.findings.verdict(judge)
    }

    /// The counters of the first group.
    #[inline]
    pub fn tally(&self) -> Tally {
        self.groups.first().map_or_else(Tally::default, |group| group.tally)
    }

    /// True if a node still has to answer a read or a command, which has a time limit.
    pub fn owes_answers(&self) -> bool {
        let witnesses = self.groups.iter().flat_map(|group| &group.witnesses);
        let mut pending = witnesses.flat_map(|witness| &witness.pending);
        pending.any(|pending| !pending.asked.is_by_operator())
    }

    /// All violations.
    pub fn findings(&self) -> &Findings {
        &self.findings
    }

    /// Processes an event of the simulation. Each caller has one kind of event, so that inlining
    /// removes the match.
    #[inline(always)]
    pub fn observe<M: Host>(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        match event {
            Event::Started { node } => self.started(cluster, node),
            Event::Input { node, input } => self.input(cluster, node, input),
            Event::Stepped { node, effects } => self.stepped(cluster, node, effects),
            Event::Effect { node, effect } => self.effect(node, effect),
            Event::Crashed { node, .. } => self.crashed(cluster, node, false),
            Event::Replaced { node, .. } => self.crashed(cluster, node, true),
            Event::Slow { node, .. } | Event::Disk { node, .. } if cluster.calm().is_some() => {
                self.has_bad_disk[node.index()] = true;
            }
            Event::Client { .. } if cluster.calm() < Some(LAST_REQUEST) => {
                self.committed_by_last_request =
                    self.groups.first().map_or(0, |one| one.history.last());
            }
            Event::Healed => self.healed(),
            _ => {}
        }
    }

    #[cold]
    fn crashed<M: Host>(&mut self, cluster: &Cluster<M>, node: NodeId, replaced: bool) {
        self.flushing[node.index()] = false;
        // If more disks are lost than the scenario tolerates, the node still counts as the same
        // server.
        if replaced && !cluster.is_beyond_tolerance() {
            self.groups.iter_mut().for_each(|group| group.replaced(node));
        }
        self.read_disk(cluster, node);
        for group in 0..self.groups.len() {
            self.in_group(group, |group| group.crashed(node));
        }
    }

    #[cold]
    fn healed(&mut self) {
        for group in &mut self.groups {
            let terms = group.witnesses.iter().map(|witness| witness.seen.term);
            group.term_at_heal = terms.max().unwrap_or(0);
            group.takeovers_at_heal = group.tally.takeovers;
            group.elections_at_heal = group.tally.elections;
        }
    }

    #[inline(always)]
    fn in_group(&mut self, group: usize, look: impl FnOnce(&mut Group)) {
        let Some(group) = self.groups.get_mut(group) else { return };
        look(group);
        if !group.findings.is_empty() {
            self.findings.append(&mut group.findings);
        }
    }

    #[cold]
    fn started<M: Host>(&mut self, cluster: &Cluster<M>, node: NodeId) {
        let machine = cluster.machine(node);
        if self.groups.is_empty() {
            let new = |group| Group::new(machine.raft(group), M::hosts(cluster.count()));
            self.groups = (0..machine.groups()).map(new).collect();
            let many = self.groups.len() > 1;
            for (number, group) in self.groups.iter_mut().enumerate() {
                (group.number, group.has_neighbours) = (number, many);
            }
        }
        self.read_disk(cluster, node);
        for group in 0..self.groups.len() {
            self.in_group(group, |state| state.started(node, machine.raft(group)));
        }
        for record in cluster.records(node) {
            M::written(record, |group, record| {
                self.in_group(group, |state| state.took_back(node, record));
            });
        }
    }

    /// Reads the durable records of a node.
    fn read_disk<M: Host>(&mut self, cluster: &Cluster<M>, node: NodeId) {
        self.groups.iter_mut().for_each(|group| group.of_mut(node).disk.clear());
        for record in cluster.records(node) {
            M::written(record, |group, record| {
                self.in_group(group, |state| state.of_mut(node).disk.keep(record));
            });
        }
    }

    /// The records are on disk as soon as the node continues after its flush.
    #[inline(always)]
    fn settle(&mut self, node: NodeId) {
        if self.flushing[node.index()] {
            self.flushed(node);
        }
    }

    #[inline(never)]
    fn flushed(&mut self, node: NodeId) {
        self.flushing[node.index()] = false;
        for group in 0..self.groups.len() {
            self.in_group(group, |group| group.flushed(node));
        }
    }

    #[inline(never)]
    fn input<M: Host>(&mut self, cluster: &Cluster<M>, node: NodeId, input: &Input<M>) {
        self.settle(node);
        self.touched.clear();
        let (machine, count) = (cluster.machine(node), self.groups.len());
        let (now, clock) = (cluster.now(), cluster.clock(node));
        M::given(input, count, |group, given| {
            let raft = machine.raft(group);
            // All groups share one heartbeat timer, which has no effect on those that the node does
            // not lead.
            let beats = matches!(given, GroupInput::Timer(Timer::Heartbeat));
            if M::HAS_MANY && beats && raft.role() != Role::Leader {
                return self.groups[group].of_mut(node).arm(Timer::Heartbeat, false);
            }
            self.in_group(group, |state| state.given(node, raft, &given, now, clock));
            if M::HAS_MANY && self.touched.last() != Some(&group) && !self.touched.contains(&group)
            {
                self.touched.push(group);
            }
        });
    }

    #[inline(never)]
    fn stepped<M: Host>(&mut self, cluster: &Cluster<M>, node: NodeId, effects: &[Effect<M>]) {
        let (machine, count) = (cluster.machine(node), self.groups.len());
        let (now, clock) = (cluster.now(), cluster.clock(node));
        let mut senders = None;
        for effect in effects {
            M::acts(effect, count, |group, act| {
                if M::HAS_MANY && matches!(act, GroupEffect::Send { .. }) {
                    let (lowest, highest) = senders.unwrap_or((group, group));
                    senders = Some((lowest.min(group), highest.max(group)));
                }
                let raft = machine.raft(group);
                self.in_group(group, |state| state.planned(node, raft, act, clock));
            });
        }
        if !M::HAS_MANY {
            return self
                .in_group(0, |state| state.stepped(node, machine.raft(0), now, clock, cluster));
        }
        for position in 0..self.touched.len() {
            let (group, addressed) = (self.touched[position], self.touched.len());
            self.in_group(group, |state| {
                (state.addressed, state.senders) = (addressed, senders);
                state.stepped(node, machine.raft(group), now, clock, cluster);
            });
        }
    }

    #[inline(always)]
    fn effect<M: Host>(&mut self, node: NodeId, effect: &Effect<M>) {
        self.settle(node);
        if matches!(effect, Effect::Flush) {
            self.flushing[node.index()] = true;
            return;
        }
        let count = self.groups.len();
        M::acts(effect, count, |group, act| self.in_group(group, |state| state.done(node, act)));
    }
}
