//! The crate's storage in memory, whose content is written to the simulated disk after each step.

use std::cell::RefCell;
use std::fmt::{self, Debug};
use std::rc::Rc;

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{Entry, StopSign, Storage, StorageOp, StorageResult};
use omnipaxos_storage::memory_storage::MemoryStorage;

/// The content of the storage.
#[derive(Clone)]
pub struct Saved<T: Entry>(MemoryStorage<T>);

impl<T: Entry> Debug for Saved<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let compacted = self.0.get_compacted_idx().unwrap_or_default();
        let decided = (self.0.get_decided_idx().ok(), self.0.get_snapshot().ok());
        let ballots = (self.0.get_promise().ok(), self.0.get_accepted_round().ok());
        let log = self.0.get_suffix(compacted).unwrap_or_default();
        write!(formatter, "{log:?}, decided {decided:?}, ballots {ballots:?}")
    }
}

/// The storage of a server, which shares it with its replica, and whether it is saved.
#[derive(Clone, Default)]
pub struct Disk<T: Entry>(Rc<RefCell<(MemoryStorage<T>, bool)>>);

impl<T: Entry> Disk<T> {
    pub fn new(Saved(storage): Saved<T>) -> Self {
        Disk(Rc::new(RefCell::new((storage, false))))
    }

    /// The content, if it is new or has changed since the last call.
    pub fn changed(&self) -> Option<Saved<T>> {
        let (storage, is_saved) = &mut *self.0.borrow_mut();
        (!std::mem::replace(is_saved, true)).then(|| Saved(storage.clone()))
    }
}

macro_rules! forward {
    (reads { $($read:ident($($index:ident),*) -> $value:ty;)* }
     writes { $($write:ident($($new:ident: $type:ty),*);)* }) => {
        $(fn $read(&self, $($index: usize),*) -> StorageResult<$value> {
            self.0.borrow().0.$read($($index),*)
        })*
        $(fn $write(&mut self, $($new: $type),*) -> StorageResult<()> {
            let (storage, is_saved) = &mut *self.0.borrow_mut();
            *is_saved = false;
            storage.$write($($new),*)
        })*
    };
}

impl<T: Entry> Storage<T> for Disk<T> {
    forward! {
        reads {
            get_decided_idx() -> usize;
            get_accepted_round() -> Option<Ballot>;
            get_entries(from, to) -> Vec<T>;
            get_log_len() -> usize;
            get_suffix(from) -> Vec<T>;
            get_promise() -> Option<Ballot>;
            get_stopsign() -> Option<StopSign>;
            get_compacted_idx() -> usize;
            get_snapshot() -> Option<T::Snapshot>;
        }
        writes {
            write_atomically(operations: Vec<StorageOp<T>>);
            append_entry(entry: T);
            append_entries(entries: Vec<T>);
            append_on_prefix(from: usize, entries: Vec<T>);
            set_promise(promise: Ballot);
            set_decided_idx(index: usize);
            set_accepted_round(round: Ballot);
            set_stopsign(sign: Option<StopSign>);
            trim(index: usize);
            set_compacted_idx(index: usize);
            set_snapshot(snapshot: Option<T::Snapshot>);
        }
    }
}
