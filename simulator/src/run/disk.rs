//! Disks: writes, flushes that succeed, fail, are slow or lie, the records that a crash leaves, and
//! those that a restart finds.

use std::hash::Hasher;
use std::time::Duration;

use stormglass_machine::{AfterFlush, AfterGap, FlushError, Gap, Machine, NodeId};

use super::{FLUSH_FAILED, FLUSHED, GAP, REPLACED, Run};
use crate::checks::fatal::announce;
use crate::decisions::{Decisions, FlushOutcome};
use crate::world::cluster::Cluster;
use crate::world::disk::{Found, Kind, RecordOutcome};
use crate::world::queued::QueuedEvent;
use crate::{DiskFault, Event, Scenario, World};

/// Shortest wait before a failed flush is tried again.
const SHORTEST_WAIT: Duration = Duration::from_millis(10);
/// After this many failures of a flush its process stops, whatever the machine says.
const MOST_FAILURES: u32 = 1_000;

impl<S: Scenario> Run<'_, '_, S> {
    #[inline(always)]
    pub(super) fn write(
        &mut self,
        node: NodeId,
        record: <S::Machine as Machine>::Record,
        kind: Kind,
    ) {
        let outcome = match self.cluster.nodes[node.index()].losable {
            true => self.record_outcome(node),
            false => RecordOutcome::Sound,
        };
        self.world.cluster.nodes[node.index()].disk.write(record, kind, outcome);
    }

    #[inline(never)]
    fn record_outcome(&mut self, node: NodeId) -> RecordOutcome {
        if !self.cluster.in_fault_phase() {
            return RecordOutcome::Sound;
        }
        let nth = self.cluster.nodes[node.index()].disk.next_number();
        let outcome = self.decisions.record(node, nth);
        let fault = match outcome {
            _ if self.cluster.is_spared() => return RecordOutcome::Sound,
            // The start that cannot read the record reports the gap.
            RecordOutcome::Sound | RecordOutcome::Cached | RecordOutcome::Misread => {
                return outcome;
            }
            RecordOutcome::Rotten => DiskFault::Rotten { nth },
            RecordOutcome::Misdirected { back } => DiskFault::Misdirected { nth, back },
        };
        self.emit(Event::Disk { node, fault });
        outcome
    }

    /// Begins a flush. The node waits unless the flush is done at once.
    #[inline]
    pub(super) fn flush(&mut self, node: NodeId) {
        let slot = &self.cluster.nodes[node.index()];
        if slot.disk.unacknowledged() == 0 {
            return;
        }
        let losable = slot.losable;
        let outcome = match self.cluster.in_fault_phase() {
            true => self.decisions.flush(node, losable),
            false => FlushOutcome::default(),
        };
        let is_sound = outcome.fails == 0 && outcome.cached == 0 && !outcome.lost;
        let is_instant = outcome.slow.is_zero() && self.settings.flush.is_zero();
        if is_sound && is_instant && self.cluster.bad_disks.is_empty() {
            let slot = &mut self.world.cluster.nodes[node.index()];
            slot.flush_outcome = FlushOutcome::default();
            return slot.disk.flush();
        }
        self.flush_with_outcome(node, outcome);
    }

    /// Begins a flush that may take time or have a fault.
    #[inline(never)]
    fn flush_with_outcome(&mut self, node: NodeId, mut outcome: FlushOutcome) {
        let due = self.cluster.now + self.settings.flush;
        if self.cluster.is_spared() {
            outcome = FlushOutcome::default();
        }
        if !self.cluster.bad_disks.is_empty() {
            outcome.slow += self.cluster.disk_delay(node);
        }
        if self.cluster.in_fault_phase() {
            outcome.slow = self.cluster.until_heal(due, outcome.slow);
        }
        if !outcome.slow.is_zero() {
            self.emit(Event::Slow { node, by: outcome.slow });
        }
        let done = due + outcome.slow;
        let cluster = &mut self.world.cluster;
        let slot = &mut cluster.nodes[node.index()];
        slot.flush_outcome = outcome;
        if done == cluster.now {
            return self.try_to_flush(node);
        }
        slot.flushing = true;
        let boot = slot.boot;
        cluster.queue.push(done, QueuedEvent::Flushed { node, boot });
    }

    /// Why the current flush fails, if it does.
    #[inline]
    fn flush_error(&self, node: NodeId) -> Option<FlushError> {
        let slot = &self.cluster.nodes[node.index()];
        if !self.cluster.bad_disks.is_empty()
            && slot.disk.unacknowledged() > 0
            && self.cluster.is_disk_full(node)
        {
            return Some(FlushError::Full);
        }
        let outcome = &slot.flush_outcome;
        let fails = (outcome.fails > 0 || outcome.cached > 0) && self.cluster.in_fault_phase();
        fails.then_some(FlushError::Io)
    }

    /// Makes the records durable, or tells the machine why that fails.
    #[inline]
    fn try_to_flush(&mut self, node: NodeId) {
        match self.flush_error(node) {
            None => self.flush_succeeds(node),
            Some(error) => self.flush_fails(node, error),
        }
    }

    #[inline]
    fn flush_succeeds(&mut self, node: NodeId) {
        let faulty = self.cluster.in_fault_phase();
        let slot = &mut self.world.cluster.nodes[node.index()];
        if !slot.flush_outcome.lost || !faulty {
            slot.disk.flush();
        } else if slot.disk.unacknowledged() > 0 {
            slot.disk.pretend_to_flush();
            self.emit(Event::Disk { node, fault: DiskFault::FlushLost });
        }
    }

    #[cold]
    fn flush_fails(&mut self, node: NodeId, error: FlushError) {
        let slot = &mut self.world.cluster.nodes[node.index()];
        let is_cached = error == FlushError::Io && slot.flush_outcome.cached > 0;
        if is_cached {
            slot.flush_outcome.cached -= 1;
            slot.disk.fail_write_back();
        }
        match self.after_failed_flush(node, error) {
            AfterFlush::Retry => self.retry(node, error == FlushError::Io && !is_cached),
            AfterFlush::Stop => self.stop(node),
        }
    }

    /// Asks the machine what to do about a failed flush.
    pub(super) fn after_failed_flush(&mut self, node: NodeId, error: FlushError) -> AfterFlush {
        announce();
        let slot = &mut self.world.cluster.nodes[node.index()];
        let machine = slot.machine.as_mut().expect("only a running machine flushes");
        let mut after = machine.flush_failed(error);
        slot.flush_failures += 1;
        if slot.flush_failures >= MOST_FAILURES {
            after = AfterFlush::Stop;
        }
        self.count_event(node);
        let chain = &mut self.world.chain;
        chain.write_u8(FLUSH_FAILED);
        chain.write_u8((error == FlushError::Full) as u8 * 2 + (after == AfterFlush::Stop) as u8);
        self.emit(Event::Disk { node, fault: DiskFault::FlushFailed { error, after } });
        after
    }

    /// Ends a process whose machine stops after a failed flush.
    fn stop(&mut self, node: NodeId) {
        let ended = self.go_down(node, self.settings.restart, 0);
        self.crashed(node, ended);
    }

    /// Flushes the records that a start has read and written again. False if that fails and the
    /// machine stops.
    #[cold]
    pub(super) fn write_back(&mut self, node: NodeId) -> bool {
        let faulty = self.cluster.in_fault_phase();
        while faulty && self.world.cluster.nodes[node.index()].disk.start_fails() {
            if self.after_failed_flush(node, FlushError::Io) == AfterFlush::Stop {
                self.stop(node);
                return false;
            }
        }
        let slot = &mut self.world.cluster.nodes[node.index()];
        // A flush that is tried again succeeds without writing anything.
        if std::mem::take(&mut slot.flush_failures) == 0 {
            slot.disk.write_back();
        }
        true
    }

    /// Schedules the next attempt of a failed flush. If `forgets`, the disk drops records that it
    /// has not written.
    fn retry(&mut self, node: NodeId, forgets: bool) {
        let again = self.cluster.now + self.settings.flush.max(SHORTEST_WAIT);
        let cluster = &mut self.world.cluster;
        let slot = &mut cluster.nodes[node.index()];
        slot.flushing = true;
        let boot = slot.boot;
        cluster.queue.push(again, QueuedEvent::Flushed { node, boot });
        if forgets {
            slot.flush_outcome.fails -= 1;
            let records = slot.disk.forget(slot.flush_outcome.lose);
            if records > 0 {
                self.emit(Event::Disk { node, fault: DiskFault::Forgotten { records } });
            }
        }
    }

    /// Completes the current flush. The effects that waited for it follow, unless it fails.
    pub(super) fn flush_is_due(&mut self, node: NodeId, boot: u32) {
        let slot = &mut self.world.cluster.nodes[node.index()];
        if slot.boot != boot {
            return;
        }
        if let Some((goes_on, _)) = slot.paused {
            // The disk writes, but the paused process does not notice yet.
            if self.flush_error(node).is_none() {
                self.flush_succeeds(node);
            }
            self.world.cluster.queue.push(goes_on, QueuedEvent::Flushed { node, boot });
            return;
        }
        slot.flushing = false;
        self.try_to_flush(node);
        let World { cluster, effects, .. } = &mut *self.world;
        let slot = &mut cluster.nodes[node.index()];
        if slot.flushing || slot.machine.is_none() {
            return self.world.check(node);
        }
        slot.flush_failures = 0;
        let crash = slot.striking.take();
        effects.append(&mut slot.waiting);
        self.count_event(node);
        let World { chain, effects, .. } = &mut *self.world;
        chain.write_u8(FLUSHED);
        chain.write_usize(effects.len());
        self.carry_out(node, crash);
        self.world.check(node);
        self.release(node);
    }

    /// Removes the records that a crash loses. There are records that are not durable.
    #[inline(never)]
    pub(super) fn lose(&mut self, node: NodeId, mut lose: u32) -> usize {
        if !self.cluster.bad_disks.is_empty() && self.cluster.is_disk_full(node) {
            // There was no room for them.
            lose = u32::MAX;
        }
        let faulty = self.cluster.in_fault_phase()
            && self.scenario.hooks().strategy().is_none_or(|it| it.limits.may_tear(node, lose));
        let disk = &mut self.world.cluster.nodes[node.index()].disk;
        if disk.has_lost_flush() || !faulty {
            return disk.crash(lose);
        }
        let (next, unflushed) = (disk.next_number(), disk.unflushed() as u32);
        let last = (next - lose.min(unflushed)).min(next - 1);
        let Some(nth) = self.decisions.torn(node, next - unflushed, last) else {
            return disk.crash(lose);
        };
        let lost = disk.crash_and_tear(next - nth);
        self.emit(Event::Disk { node, fault: DiskFault::Torn { nth } });
        lost
    }

    /// Removes the records that only the page cache has, since the power fails.
    #[cold]
    pub(super) fn lose_cache(&mut self, node: NodeId) {
        let records = self.world.cluster.nodes[node.index()].disk.lose_cache();
        if records > 0 {
            self.emit(Event::Disk { node, fault: DiskFault::Forgotten { records } });
        }
    }

    /// Restores a machine from a disk with unreadable records. False if the machine refuses; it
    /// starts again a while later if the next start can read more.
    #[cold]
    pub(super) fn restore_with_gaps(&mut self, node: NodeId, machine: &mut S::Machine) -> bool {
        if !self.cluster.in_fault_phase() {
            self.world.cluster.nodes[node.index()].disk.end_read_errors();
        }
        let mut place = 0;
        while let Some((found, next)) = self.cluster.nodes[node.index()].disk.found(place) {
            match found {
                Found::Record(record) => machine.restore(record.clone()),
                Found::Gap(gap) => {
                    let after = machine.restore_gap(gap);
                    self.count_gap(node, gap, after);
                    let restart = self.settings.restart;
                    let cluster = &mut self.world.cluster;
                    let slot = &mut cluster.nodes[node.index()];
                    if after == AfterGap::Refuse {
                        slot.boot += 1;
                        slot.refused = !slot.disk.end_read_errors();
                        if !slot.refused {
                            let boot = slot.boot;
                            let again = (cluster.now + restart).min(cluster.heal);
                            cluster.queue.push(again, QueuedEvent::Start { node, boot });
                        }
                        return false;
                    }
                    if gap.at_end {
                        slot.disk.cut_off(place);
                    }
                }
            }
            place = next;
        }
        self.world.cluster.nodes[node.index()].disk.end_read_errors();
        true
    }

    fn count_gap(&mut self, node: NodeId, gap: Gap, after: AfterGap) {
        self.count_event(node);
        let chain = &mut self.world.chain;
        chain.write_u8(GAP);
        chain.write_u32(gap.records);
        chain.write_u8(gap.at_end as u8 * 2 + (after == AfterGap::Refuse) as u8);
        self.emit(Event::Gap { node, gap, after });
    }

    /// Makes a disk full or slow for a while.
    pub(super) fn bad_disk_begins(&mut self, position: usize, lasts: Duration) {
        let cluster = &mut self.world.cluster;
        cluster.bad_disks.push(position);
        let ends = (cluster.now + lasts).min(cluster.heal);
        cluster.queue.push(ends, QueuedEvent::BadDiskEnds(position));
        self.apply(position);
    }

    pub(super) fn bad_disk_ends(&mut self, position: usize) {
        let bad_disks = &mut self.world.cluster.bad_disks;
        let before = bad_disks.len();
        bad_disks.retain(|bad| *bad != position);
        if bad_disks.len() < before {
            self.emit(Event::Ended(position));
        }
    }

    /// Ends the episodes of a disk that is taken away.
    fn disk_is_gone(&mut self, node: NodeId) {
        let Cluster { plan, bad_disks, .. } = &self.cluster;
        let ended = bad_disks.iter().copied();
        let ended = ended.filter(|position| plan[*position].last_node() == Some(node));
        for position in ended.collect::<Vec<_>>() {
            self.bad_disk_ends(position);
        }
    }

    /// Replaces the disk of a node by an empty one. If the node is up, it goes down for that.
    pub(super) fn replace_disk(&mut self, node: NodeId, position: usize, down: Duration) {
        if !self.cluster.nodes[node.index()].losable
            || !self.cluster.beyond && !self.scenario.replaceable(self.world, node)
        {
            return;
        }
        self.apply(position);
        if self.cluster.is_up(node) {
            let ended = self.go_down(node, down, u32::MAX);
            self.crashed(node, ended);
        }
        self.disk_is_gone(node);
        let cluster = &mut self.world.cluster;
        let starts = (cluster.now + down).min(cluster.heal);
        let slot = &mut cluster.nodes[node.index()];
        let (lost, boot) = (slot.disk.replace(), slot.boot);
        if std::mem::take(&mut slot.refused) {
            cluster.queue.push(starts, QueuedEvent::Start { node, boot });
        }
        self.count_event(node);
        self.world.chain.write_u8(REPLACED);
        self.world.chain.write_usize(lost);
        self.emit(Event::Replaced { node, lost });
    }
}
