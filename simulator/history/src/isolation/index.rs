//! A history in which numbers stand for keys, writes and reads.

use std::fmt::Debug;
use std::hash::Hash;
use std::ops::Range;

use foldhash::fast::FixedState;
use hashbrown::HashMap;

use super::{Data, Step, TransactionError, TransactionHistory};
use crate::CallId;

/// Stands for no write, read, transaction or event. It is larger than all their numbers.
pub(super) const NONE: u32 = u32::MAX;

/// Maximum number of steps in a history. With it, nodes and edges of the graph have 32-bit numbers.
const MAX_STEPS: usize = 1 << 28;

/// Transactions, writes and reads are numbered in the order of invocations, and then of steps.
#[derive(Default)]
pub(super) struct Index {
    pub(super) transactions: Vec<Transaction>,
    /// The type of each key. `None` if no step writes it.
    pub(super) keys: Vec<Option<Data>>,
    pub(super) writes: Vec<Write>,
    /// The reads of completed transactions.
    pub(super) reads: Vec<Read>,
    /// The results of reads, as writes. `NONE` stands for a value that has no write.
    results: Vec<u32>,
}

pub(super) struct Transaction {
    /// Number of the event that invoked it.
    pub(super) invoked: u32,
    /// Number of the event that completed it, or `NONE`.
    pub(super) completed: u32,
    pub(super) failed: bool,
}

pub(super) struct Write {
    pub(super) transaction: u32,
    pub(super) key: u32,
    /// The previous write of the transaction to the key, or `NONE`.
    pub(super) previous: u32,
    /// The transaction does not write the key again.
    pub(super) is_last: bool,
}

pub(super) struct Read {
    pub(super) transaction: u32,
    pub(super) key: u32,
    /// The previous write of the transaction to the key, or `NONE`.
    pub(super) own: u32,
    /// The transaction writes the key, before or after this read.
    pub(super) updates: bool,
    result: Range<usize>,
}

/// The keys and values behind the numbers.
pub(super) struct Names<'h, K, V> {
    pub(super) keys: Vec<&'h K>,
    pub(super) writes: Vec<&'h V>,
    pub(super) reads: Vec<&'h [V]>,
}

impl Index {
    pub(super) fn read(&self, read: u32) -> &Read {
        &self.reads[read as usize]
    }

    pub(super) fn write(&self, write: u32) -> &Write {
        &self.writes[write as usize]
    }

    pub(super) fn transaction(&self, transaction: u32) -> &Transaction {
        &self.transactions[transaction as usize]
    }

    /// The transaction of a write.
    pub(super) fn writer(&self, write: u32) -> u32 {
        self.write(write).transaction
    }

    /// The writes that a read has returned.
    pub(super) fn result(&self, read: u32) -> &[u32] {
        &self.results[self.read(read).result.clone()]
    }

    pub(super) fn is_register(&self, key: u32) -> bool {
        self.keys[key as usize] == Some(Data::Registers)
    }
}

pub(super) fn number<K: Eq + Hash + Debug, V: Eq + Hash + Debug>(
    history: &TransactionHistory<K, V>,
) -> Result<(Index, Names<'_, K, V>), TransactionError> {
    if history.calls().iter().map(|call| call.operation.len()).sum::<usize>() > MAX_STEPS {
        return Err(TransactionError::TooLong { most: MAX_STEPS });
    }
    let mut numbering = Numbering {
        index: Index::default(),
        names: Names { keys: Vec::new(), writes: Vec::new(), reads: Vec::new() },
        numbers: HashMap::default(),
        keys: Vec::new(),
    };
    // A read can return the write of a transaction that was invoked later.
    let mut results = Vec::new();
    for (id, call) in history.numbered() {
        numbering.index.transactions.push(Transaction {
            invoked: call.invoked.event,
            completed: call.completion().map_or(NONE, |(at, _)| at.event),
            failed: !call.may_have_happened(),
        });
        numbering.add_steps(id, &call.operation, call.result())?;
        results.extend(call.result().into_iter().flatten().map(Vec::as_slice));
    }
    numbering.names.reads = results;
    (0..numbering.index.reads.len()).try_for_each(|read| numbering.add_result(read))?;
    Ok((numbering.index, numbering.names))
}

struct Numbering<'h, K, V> {
    index: Index,
    names: Names<'h, K, V>,
    numbers: HashMap<&'h K, u32, FixedState>,
    keys: Vec<Key<'h, V>>,
}

struct Key<'h, V> {
    writes: HashMap<&'h V, u32, FixedState>,
    last_write: u32,
    /// An earlier read. Most reads of a list begin like it, and need not look these values up.
    last_read: u32,
}

impl<'h, K: Eq + Hash + Debug, V: Eq + Hash + Debug> Numbering<'h, K, V> {
    fn key(&mut self, key: &'h K) -> u32 {
        *self.numbers.entry(key).or_insert_with(|| {
            self.names.keys.push(key);
            self.index.keys.push(None);
            self.keys.push(Key { writes: HashMap::default(), last_write: NONE, last_read: NONE });
            self.keys.len() as u32 - 1
        })
    }

    /// The latest write of the transaction to the key, or `NONE`.
    fn own_write(&self, transaction: u32, key: u32) -> u32 {
        let write = self.keys[key as usize].last_write;
        if write != NONE && self.index.writer(write) == transaction { write } else { NONE }
    }

    fn add_steps(
        &mut self,
        call: CallId,
        steps: &'h [Step<K, V>],
        result: Option<&Vec<Vec<V>>>,
    ) -> Result<(), TransactionError> {
        let (transaction, first) = (call.0, self.index.reads.len());
        for step in steps {
            let key = self.key(step.key());
            match step {
                Step::Append(_, value) => self.add_write(call, key, value, Data::Lists)?,
                Step::Write(_, value) => self.add_write(call, key, value, Data::Registers)?,
                Step::Read(_) if result.is_some() => {
                    let own = self.own_write(transaction, key);
                    let read = Read { transaction, key, own, updates: false, result: 0..0 };
                    self.index.reads.push(read);
                }
                Step::Read(_) => {}
            }
        }
        for read in first..self.index.reads.len() {
            let own = self.own_write(transaction, self.index.reads[read].key);
            self.index.reads[read].updates = own != NONE;
        }
        let (reads, results) = (self.index.reads.len() - first, result.map_or(0, Vec::len));
        match reads == results {
            true => Ok(()),
            false => Err(TransactionError::Results { call, reads, results }),
        }
    }

    fn add_write(
        &mut self,
        call: CallId,
        key: u32,
        value: &'h V,
        used_as: Data,
    ) -> Result<(), TransactionError> {
        if *self.index.keys[key as usize].get_or_insert(used_as) != used_as {
            return Err(self.mixed(call, key, used_as));
        }
        let (write, previous) = (self.index.writes.len() as u32, self.own_write(call.0, key));
        if let Some(first) = self.keys[key as usize].writes.insert(value, write) {
            return Err(TransactionError::RepeatedValue {
                first: CallId(self.index.writer(first)),
                second: call,
                key: brief(self.names.keys[key as usize]),
                value: brief(value),
            });
        }
        if previous != NONE {
            self.index.writes[previous as usize].is_last = false;
        }
        self.keys[key as usize].last_write = write;
        self.index.writes.push(Write { transaction: call.0, key, previous, is_last: true });
        self.names.writes.push(value);
        Ok(())
    }

    fn add_result(&mut self, read: usize) -> Result<(), TransactionError> {
        let Read { transaction, key, .. } = self.index.reads[read];
        let values = self.names.reads[read];
        if values.len() > 1 && self.index.is_register(key) {
            return Err(self.mixed(CallId(transaction), key, Data::Lists));
        }
        let (key, index) = (&mut self.keys[key as usize], &mut self.index);
        let (mut start, mut common) = (0, 0);
        if key.last_read != NONE {
            let known = self.names.reads[key.last_read as usize];
            start = index.read(key.last_read).result.start;
            common = known.iter().zip(values).take_while(|(known, value)| known == value).count();
        }
        if common < values.len() {
            let shared = start..start + common;
            start = index.results.len();
            index.results.extend_from_within(shared);
            let writes = values[common..].iter().map(|value| key.writes.get(value));
            index.results.extend(writes.map(|write| write.copied().unwrap_or(NONE)));
            key.last_read = read as u32;
        }
        index.reads[read].result = start..start + values.len();
        Ok(())
    }

    fn mixed(&self, call: CallId, key: u32, used_as: Data) -> TransactionError {
        let used_as = if used_as == Data::Lists { "list" } else { "register" };
        TransactionError::MixedKey { call, key: brief(self.names.keys[key as usize]), used_as }
    }
}

/// Prints a key or value and truncates it, since imported ones can be long.
pub(super) fn brief(value: &dyn Debug) -> String {
    const MAX_CHARACTERS: usize = 60;
    let text = format!("{value:?}");
    match text.char_indices().nth(MAX_CHARACTERS) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text,
    }
}
