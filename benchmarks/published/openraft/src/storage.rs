//! The log and the state machine. After a restart, the snapshot and the committed entries restore the state.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

use openraft::storage::{LogState, RaftStorage, Snapshot};
use openraft::{
    Entry, EntryPayload, LogId, RaftLogReader, RaftSnapshotBuilder, SnapshotMeta, StorageError,
    StoredMembership, Vote,
};
use serde::{Deserialize, Serialize};
use stormglass_process::publish;

use crate::Types;
use crate::medium::{Medium, load};

type Result<T> = std::result::Result<T, StorageError<u64>>;

/// The storage of a node.
#[derive(Clone)]
pub struct Storage {
    medium: Medium,
    /// Avoids the two bugs of openraft in `tests/alone.rs`.
    has_workarounds: bool,
    content: Arc<Mutex<Content>>,
}

struct Content {
    vote: Option<Vote<u64>>,
    committed: Option<LogId<u64>>,
    log: Log,
    snapshot: Option<State>,
    state: State,
}

#[derive(Default, Serialize, Deserialize)]
struct Log {
    purged: Option<LogId<u64>>,
    entries: BTreeMap<u64, Entry<Types>>,
}

/// The state machine.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct State {
    applied: Option<LogId<u64>>,
    membership: StoredMembership<u64, ()>,
    values: BTreeMap<u64, u64>,
}

impl State {
    /// True if both have applied the same number of entries, with different results.
    pub fn contradicts(&self, other: &State) -> bool {
        self.applied.map(|id| id.index) == other.applied.map(|id| id.index)
            && (self.applied, &self.values) != (other.applied, &other.values)
    }

    fn snapshot(&self) -> Snapshot<Types> {
        let meta = SnapshotMeta {
            last_log_id: self.applied,
            last_membership: self.membership.clone(),
            snapshot_id: format!("{:?}", self.applied),
        };
        Snapshot { meta, snapshot: Box::new(Cursor::new(serde_json::to_vec(self).unwrap())) }
    }
}

impl Storage {
    pub fn open(medium: Medium, has_workarounds: bool) -> Storage {
        let snapshot: Option<State> = load("snapshot");
        let state = snapshot.clone().unwrap_or_default();
        let (vote, committed, log) = (load("vote"), load("committed"), load("log"));
        let content = Content { vote, committed, log, snapshot, state };
        Storage { medium, has_workarounds, content: Arc::new(content.into()) }
    }

    pub fn get(&self, key: u64) -> Option<u64> {
        self.lock().state.values.get(&key).copied()
    }

    fn lock(&self) -> MutexGuard<'_, Content> {
        self.content.lock().unwrap()
    }

    fn change_log(&self, change: impl FnOnce(&mut Log)) {
        let log = &mut self.lock().log;
        change(log);
        self.medium.save("log", log);
    }

    fn save_snapshot(&self) {
        let mut content = self.lock();
        content.snapshot = Some(content.state.clone());
        self.medium.save("snapshot", &content.snapshot);
    }
}

impl RaftLogReader<Types> for Storage {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Result<Vec<Entry<Types>>> {
        Ok(self.lock().log.entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry<Types>>> {
        // A former leader would send the rest as if it began at `start`.
        if self.has_workarounds && !self.lock().log.entries.contains_key(&start) {
            return Ok(Vec::new());
        }
        self.try_get_log_entries(start..end).await
    }
}

impl RaftSnapshotBuilder<Types> for Storage {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>> {
        self.save_snapshot();
        Ok(self.lock().state.snapshot())
    }
}

impl RaftStorage<Types> for Storage {
    type LogReader = Storage;
    type SnapshotBuilder = Storage;

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<()> {
        self.medium.save("vote", vote);
        self.lock().vote = Some(*vote);
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>> {
        Ok(self.lock().vote)
    }

    async fn save_committed(&mut self, committed: Option<LogId<u64>>) -> Result<()> {
        self.medium.save("committed", &committed);
        self.lock().committed = committed;
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId<u64>>> {
        Ok(self.lock().committed)
    }

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let Log { purged, entries } = &self.lock().log;
        let last = entries.values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: *purged, last_log_id: last.or(*purged) })
    }

    async fn get_log_reader(&mut self) -> Storage {
        self.clone()
    }

    async fn append_to_log<I: IntoIterator<Item = Entry<Types>> + Send>(
        &mut self,
        entries: I,
    ) -> Result<()> {
        let entries = entries.into_iter().map(|entry| (entry.log_id.index, entry));
        self.change_log(|log| log.entries.extend(entries));
        Ok(())
    }

    async fn delete_conflict_logs_since(&mut self, first: LogId<u64>) -> Result<()> {
        self.change_log(|log| log.entries.retain(|index, _| *index < first.index));
        Ok(())
    }

    async fn purge_logs_upto(&mut self, last: LogId<u64>) -> Result<()> {
        let Content { log, state, .. } = &mut *self.lock();
        log.purged = Some(last);
        log.entries.retain(|index, _| *index > last.index);
        // The file must keep the entries until the snapshot that replaces them is installed.
        if !self.has_workarounds || state.applied >= log.purged {
            self.medium.save("log", log);
        }
        Ok(())
    }

    async fn last_applied_state(
        &mut self,
    ) -> Result<(Option<LogId<u64>>, StoredMembership<u64, ()>)> {
        let state = &self.lock().state;
        Ok((state.applied, state.membership.clone()))
    }

    async fn apply_to_state_machine(&mut self, entries: &[Entry<Types>]) -> Result<Vec<()>> {
        let state = &mut self.lock().state;
        for entry in entries {
            state.applied = Some(entry.log_id);
            match &entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal((key, value)) => {
                    state.values.insert(*key, *value);
                }
                EntryPayload::Membership(members) => {
                    state.membership = StoredMembership::new(state.applied, members.clone());
                }
            }
        }
        publish(state.clone());
        Ok(vec![(); entries.len()])
    }

    async fn get_snapshot_builder(&mut self) -> Storage {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        _: &SnapshotMeta<u64, ()>,
        snapshot: Box<Cursor<Vec<u8>>>,
    ) -> Result<()> {
        self.lock().state = serde_json::from_slice(snapshot.get_ref()).unwrap();
        self.save_snapshot();
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>> {
        Ok(self.lock().snapshot.as_ref().map(State::snapshot))
    }
}
