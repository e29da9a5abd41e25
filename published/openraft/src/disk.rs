//! Storage of `openraft` in a `redb` database.

use std::fmt::Debug;
use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::Arc;

use openraft::storage::{LogState, RaftStorage, Snapshot};
use openraft::{
    Entry, EntryPayload, LogId, RaftLogReader, RaftSnapshotBuilder, SnapshotMeta, StorageError,
    StoredMembership, Vote,
};
use openraft_memstore::{ClientResponse, TypeConfig};
use redb::{
    Database, ReadableDatabase as _, ReadableTable as _, TableDefinition, WriteTransaction,
};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::database;

const LOG: TableDefinition<u64, &[u8]> = TableDefinition::new("log");
/// Everything else, as JSON by name.
const REST: TableDefinition<&str, &[u8]> = TableDefinition::new("rest");

type Result<T> = std::result::Result<T, StorageError<u64>>;

/// A database. Without its disk, a node cannot continue: errors end the program.
#[derive(Clone)]
pub struct Disk(Arc<Database>);

/// The state machine only counts what it has applied.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct State {
    applied: Option<LogId<u64>>,
    membership: StoredMembership<u64, ()>,
}

impl Disk {
    pub fn open() -> Disk {
        let tables = |new: &WriteTransaction| {
            new.open_table(LOG)?;
            new.open_table(REST)?;
            Ok(())
        };
        Disk(database::open("log.redb", tables).unwrap().into())
    }

    fn get<T: DeserializeOwned>(&self, name: &str) -> Option<T> {
        let table = self.0.begin_read().unwrap().open_table(REST).unwrap();
        let value = table.get(name).unwrap()?;
        Some(serde_json::from_slice(value.value()).unwrap())
    }

    /// Makes changes durable, all or none.
    fn write(&self, change: impl FnOnce(&WriteTransaction)) {
        let transaction = self.0.begin_write().unwrap();
        change(&transaction);
        transaction.commit().unwrap();
    }

    fn put(&self, name: &str, value: &impl Serialize) {
        let value = serde_json::to_vec(value).unwrap();
        self.write(|transaction| {
            transaction.open_table(REST).unwrap().insert(name, &*value).unwrap();
        });
    }

    fn remove(&self, entries: impl RangeBounds<u64>) {
        self.write(|transaction| {
            transaction.open_table(LOG).unwrap().retain_in(entries, |_, _| false).unwrap();
        });
    }

    fn state(&self) -> State {
        self.get("state").unwrap_or_default()
    }
}

impl RaftLogReader<TypeConfig> for Disk {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Result<Vec<Entry<TypeConfig>>> {
        let table = self.0.begin_read().unwrap().open_table(LOG).unwrap();
        let entries = table.range(range).unwrap();
        Ok(entries.map(|entry| serde_json::from_slice(entry.unwrap().1.value()).unwrap()).collect())
    }
}

impl RaftSnapshotBuilder<TypeConfig> for Disk {
    async fn build_snapshot(&mut self) -> Result<Snapshot<TypeConfig>> {
        let state = self.state();
        let meta = SnapshotMeta {
            last_log_id: state.applied,
            last_membership: state.membership.clone(),
            snapshot_id: format!("{:?}", state.applied),
        };
        self.put("snapshot", &(&meta, &state));
        let snapshot = Box::new(Cursor::new(serde_json::to_vec(&state).unwrap()));
        Ok(Snapshot { meta, snapshot })
    }
}

impl RaftStorage<TypeConfig> for Disk {
    type LogReader = Disk;
    type SnapshotBuilder = Disk;

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<()> {
        self.put("vote", vote);
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>> {
        Ok(self.get("vote"))
    }

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>> {
        let purged = self.get("purged");
        let table = self.0.begin_read().unwrap().open_table(LOG).unwrap();
        let last = table.last().unwrap().map(|(_, entry)| {
            serde_json::from_slice::<Entry<TypeConfig>>(entry.value()).unwrap().log_id
        });
        Ok(LogState { last_purged_log_id: purged, last_log_id: last.or(purged) })
    }

    async fn get_log_reader(&mut self) -> Disk {
        self.clone()
    }

    async fn append_to_log<I: IntoIterator<Item = Entry<TypeConfig>> + Send>(
        &mut self,
        entries: I,
    ) -> Result<()> {
        self.write(|transaction| {
            let mut table = transaction.open_table(LOG).unwrap();
            for entry in entries {
                let value = serde_json::to_vec(&entry).unwrap();
                table.insert(entry.log_id.index, &*value).unwrap();
            }
        });
        Ok(())
    }

    async fn delete_conflict_logs_since(&mut self, log_id: LogId<u64>) -> Result<()> {
        self.remove(log_id.index..);
        Ok(())
    }

    async fn purge_logs_upto(&mut self, log_id: LogId<u64>) -> Result<()> {
        self.put("purged", &log_id);
        self.remove(..=log_id.index);
        Ok(())
    }

    async fn last_applied_state(
        &mut self,
    ) -> Result<(Option<LogId<u64>>, StoredMembership<u64, ()>)> {
        let State { applied, membership } = self.state();
        Ok((applied, membership))
    }

    async fn apply_to_state_machine(
        &mut self,
        entries: &[Entry<TypeConfig>],
    ) -> Result<Vec<ClientResponse>> {
        let mut state = self.state();
        for entry in entries {
            state.applied = Some(entry.log_id);
            if let EntryPayload::Membership(members) = &entry.payload {
                state.membership = StoredMembership::new(Some(entry.log_id), members.clone());
            }
        }
        self.put("state", &state);
        Ok(entries.iter().map(|_| ClientResponse(None)).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Disk {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, ()>,
        snapshot: Box<Cursor<Vec<u8>>>,
    ) -> Result<()> {
        let state: State = serde_json::from_slice(snapshot.get_ref()).unwrap();
        self.put("snapshot", &(meta, &state));
        self.put("state", &state);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<TypeConfig>>> {
        let snapshot: Option<(SnapshotMeta<u64, ()>, State)> = self.get("snapshot");
        Ok(snapshot.map(|(meta, state)| Snapshot {
            meta,
            snapshot: Box::new(Cursor::new(serde_json::to_vec(&state).unwrap())),
        }))
    }
}
