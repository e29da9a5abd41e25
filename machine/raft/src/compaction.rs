//! Log compaction: every node replaces the beginning of its log by a snapshot.

use alloc::sync::Arc;

use stormglass_machine::flawed_by;

use crate::{
    Entries, Image, Observation, Raft, Record, Snapshot, SnapshotMetadata, StateMachine, Step, Term,
};

impl<S: StateMachine> Raft<S> {
    /// The whole durable state as one record, which can replace all earlier records.
    pub fn image(&self) -> Image<S::Command, S::Response> {
        Image {
            term: self.term,
            voted_for: self.voted_for,
            snapshot: self.snapshot.clone(),
            base: self.log.base(),
            base_term: self.log.term_at(self.log.base()).unwrap_or(0),
            entries: Entries::from(self.log.entries()),
            incoming: self.incoming.clone(),
        }
    }
}

impl<S: StateMachine> Step<'_, '_, S> {
    pub(crate) fn snapshot_if_due(&mut self) {
        let applied = self.last_applied.saturating_sub(self.snapshot_index());
        if applied >= self.options.snapshot_threshold {
            self.create_snapshot();
        }
    }

    /// Creates a snapshot at `last_applied`. One checkpoint contains both the snapshot and the
    /// compacted log, so that no crash can separate them.
    #[cold]
    fn create_snapshot(&mut self) {
        let last_included_index = self.last_applied;
        self.incoming.retain(|chunk| chunk.last_included_index > last_included_index);
        let last_included_term = self.last_applied_term();
        let (configuration_index, configuration) = self.memberships.at(last_included_index).clone();
        let snapshot = Arc::new(Snapshot {
            metadata: SnapshotMetadata {
                last_included_index,
                last_included_term,
                configuration,
                configuration_index,
            },
            sessions: Arc::new(self.sessions.clone()),
            data: Arc::from(self.machine.snapshot()),
        });
        let retained = last_included_index.saturating_sub(self.options.trailing_entries);
        self.raft.log.compact(retained.max(self.raft.log.base()));
        self.memberships.forget_before(last_included_index);
        self.replace_snapshot(snapshot);
        self.observe(Observation::SnapshotCreated { last_included_index });
    }

    #[flawed_by(SnapshotTermWrong)]
    fn last_applied_term(&self) -> Term {
        self.log.term_at(self.last_applied).expect("what was applied last is in the log")
    }

    #[flawed_by(CompactsBeforeSnapshot)]
    fn replace_snapshot(&mut self, snapshot: Arc<Snapshot<S::Response>>) {
        self.snapshot = Some(snapshot);
        self.checkpoint();
    }

    /// Replaces all records by an image of the current state. Later effects wait until it is on
    /// disk.
    pub(crate) fn checkpoint(&mut self) {
        self.env.checkpoint(Record::Image(self.raft.image()));
        self.mark_durable();
    }
}
