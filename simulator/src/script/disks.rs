//! The acts of a script on disks.

use std::time::Duration;

use stormglass_machine::NodeId;

use super::Script;
use crate::Scenario;
use crate::decisions::deviation::Deviation;
use crate::faults::{
    FailedWriteBack, FailingFlush, LostFlush, MisdirectedWrite, ReadError, ReplacedDisk,
    RottenRecord, SlowFlush, TornRecord,
};

impl<S: Scenario> Script<'_, S> {
    /// Delays the next flush of a node. If called several times, each call affects one more flush.
    #[track_caller]
    pub fn slow_next_flush(&mut self, node: NodeId, slow: Duration) {
        let nth = self.next_flush(node);
        self.rule(Deviation::Flush(SlowFlush { node, nth, slow }));
    }

    /// Lets the next flush of a node fail `times` times. The latest `lose` unflushed records are
    /// gone.
    #[track_caller]
    pub fn fail_next_flush(&mut self, node: NodeId, times: u32, lose: u32) {
        let nth = self.next_flush(node);
        self.rule(Deviation::FailingFlush(FailingFlush { node, nth, times, lose }));
    }

    /// Lets the next flush of a node fail, and those of its next starts, `times` in all. Only the
    /// page cache has the records until a start has flushed them.
    #[track_caller]
    pub fn fail_next_write_back(&mut self, node: NodeId, times: u32) {
        let nth = self.next_flush(node);
        self.rule(Deviation::FailedWriteBack(FailedWriteBack { node, nth, times }));
    }

    /// Acknowledges the next flush of a node without making records durable, as far as the scenario
    /// [tolerates](Scenario::tolerates) it.
    #[track_caller]
    pub fn lose_next_flush(&mut self, node: NodeId) {
        let nth = self.next_flush(node);
        self.rule(Deviation::LostFlush(LostFlush { node, nth }));
    }

    /// Damages the next record of a node, as far as the scenario [tolerates](Scenario::tolerates)
    /// it. If called several times, each call affects one more record.
    #[track_caller]
    pub fn spoil_next_record(&mut self, node: NodeId) {
        let nth = self.next_record(node);
        self.rule(Deviation::RottenRecord(RottenRecord { node, nth }));
    }

    /// Writes the next record of a node in the place of an earlier one, at this distance, as far as
    /// the scenario [tolerates](Scenario::tolerates) it.
    #[track_caller]
    pub fn misdirect_next_record(&mut self, node: NodeId, back: u32) {
        let nth = self.next_record(node);
        self.rule(Deviation::MisdirectedWrite(MisdirectedWrite { node, nth, back }));
    }

    /// Makes the next record of a node unreadable at the next start only, as far as the scenario
    /// [tolerates](Scenario::tolerates) it.
    #[track_caller]
    pub fn misread_next_record(&mut self, node: NodeId) {
        let nth = self.next_record(node);
        self.rule(Deviation::ReadError(ReadError { node, nth }));
    }

    /// Tears the next record of a node if the node crashes before it is durable: half of it is
    /// left, and no later record.
    #[track_caller]
    pub fn tear_next_record(&mut self, node: NodeId) {
        let nth = self.next_record(node);
        self.rule(Deviation::TornRecord(TornRecord { node, nth }));
    }

    /// Crashes a node and gives it an empty disk, as far as the scenario
    /// [tolerates](Scenario::tolerates) it. The node stays down until it is
    /// [restarted](Script::restart). One that has refused its disk starts with the new one.
    #[track_caller]
    pub fn replace_disk(&mut self, node: NodeId) {
        self.settle();
        self.assert_fault_phase();
        self.assert_there(node);
        let storm = self.world.settings.storm;
        let stays_down = self.is_up(node);
        self.act(|at| {
            let down = if stays_down { storm.saturating_sub(at) } else { Duration::ZERO };
            Deviation::ReplacedDisk(ReplacedDisk { node, at, down })
        });
    }

    #[track_caller]
    fn next_flush(&self, node: NodeId) -> u32 {
        self.assert_there(node);
        self.driver.list.next_flush(node)
    }

    #[track_caller]
    fn next_record(&self, node: NodeId) -> u32 {
        self.assert_there(node);
        let written = self.nodes[node.index()].disk.next_number();
        self.driver.list.next_record(node, written)
    }
}
