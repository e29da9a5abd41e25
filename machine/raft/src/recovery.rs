//! Recovery of a node: restoring its records, and its first step.

use stormglass_machine::flawed_by;

use crate::{
    CorruptSnapshot, Entries, Image, Log, LogIndex, Memberships, Raft, Record, SnapshotMetadata,
    StateMachine, Step,
};

impl<S: StateMachine> Raft<S> {
    pub(crate) fn restore_record(&mut self, record: Record<S::Command, S::Response>) {
        match record {
            Record::Ballot { term, voted_for } => (self.term, self.voted_for) = (term, voted_for),
            Record::Append { first, entries } => {
                self.log.truncate_after(first - 1);
                self.memberships.truncate_after(first - 1);
                self.log.append(&entries);
                self.restore_configurations(None, first, &entries);
            }
            Record::Commit(index) => self.commit_index = self.commit_index.max(index),
            Record::Chunk(chunk) => {
                if chunk.offset == 0 {
                    self.incoming.clear();
                }
                self.incoming.push(chunk);
            }
            Record::Image(image) => self
                .restore_image(image)
                .expect("the state machine reads the snapshots that it has written"),
        }
    }

    /// Replaces the whole state by an image. Changes nothing if the state machine cannot read its
    /// snapshot.
    pub(crate) fn restore_image(
        &mut self,
        image: Image<S::Command, S::Response>,
    ) -> Result<(), CorruptSnapshot> {
        if let Some(snapshot) = &image.snapshot {
            self.machine.restore(&snapshot.data)?;
            let metadata = &snapshot.metadata;
            self.sessions = (*snapshot.sessions).clone();
            self.commit_index = metadata.last_included_index;
            self.last_applied = metadata.last_included_index;
        }
        (self.term, self.voted_for) = (image.term, image.voted_for);
        self.log = Log::new(image.base, image.base_term);
        self.log.append(&image.entries);
        let metadata = image.snapshot.as_ref().map(|snapshot| &snapshot.metadata);
        self.restore_configurations(metadata, image.base + 1, &image.entries);
        (self.snapshot, self.incoming) = (image.snapshot, image.incoming);
        Ok(())
    }

    #[flawed_by(ConfigurationForgotten)]
    fn restore_configurations(
        &mut self,
        snapshot: Option<&SnapshotMetadata>,
        first: LogIndex,
        entries: &Entries<S::Command>,
    ) {
        if let Some(SnapshotMetadata { configuration_index, configuration, .. }) = snapshot {
            self.memberships = Memberships::new(*configuration_index, configuration.clone());
        }
        self.memberships.append(first, entries);
    }
}

impl<S: StateMachine> Step<'_, '_, S> {
    /// Starts the node. Before a crash it may have heard a leader, whose lease relies on this
    /// node's vote. So it acts as if it had heard one just now.
    #[cold]
    pub(crate) fn start(&mut self) {
        assert_eq!(self.env.node(), self.id(), "a node runs with its own options");
        self.durable_index = self.log.last_index();
        self.leader_heard_at = (self.term > 0).then(|| self.env.now());
        // Random, so that no response from before a restart matches a new ticket.
        self.raft.next_ticket = self.env.rng().next_u64();
        self.reset_election_timer();
        self.replay_log();
        self.abstain_if_disk_was_empty();
    }

    /// Applies the committed entries after the snapshot again.
    #[flawed_by(AppliedBeforeEffect)]
    fn replay_log(&mut self) {
        self.apply();
    }
}
