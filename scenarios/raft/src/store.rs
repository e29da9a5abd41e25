//! The replicated state machine: a small key-value store with lists, counters and registers. No
//! command is idempotent, so repeated commands are always visible.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use stormglass_machine::internal::mix;
use stormglass_raft::{CorruptSnapshot, StateMachine};

/// Number of lists, of counters and of registers.
pub const KEYS: usize = 4;
/// An append with this key counts as half a megabyte.
pub const LARGE_KEY: u8 = u8::MAX - 1;
/// An append with this key counts as two megabytes.
pub const HUGE_KEY: u8 = u8::MAX;

/// A command. Every key is mapped to an existing one.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "what the fields mean is in their names")]
pub enum Command {
    /// Appends to a list.
    Append { key: u8, value: u32 },
    /// Adds to a counter.
    Add { key: u8, amount: u32 },
    /// Sets a register if it has the expected value.
    CompareAndSet { key: u8, expected: u32, new: u32 },
}

/// A query.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "what the fields mean is in their names")]
pub enum Query {
    /// A list.
    List { key: u8 },
    /// A counter.
    Counter { key: u8 },
    /// A register.
    Register { key: u8 },
}

/// The response to a command or query.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "what the fields mean is in their names")]
pub enum Answer {
    /// New length of the list.
    Length(u32),
    /// New value of the counter.
    Sum(u64),
    /// The result of a compare-and-set, and the value before it.
    Swapped { done: bool, before: u32 },
    /// The list.
    List(Arc<[u32]>),
    /// Value of the counter.
    Counter(u64),
    /// Value of the register.
    Register(u32),
}

/// The state of the store.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Store {
    lists: [Vec<u32>; KEYS],
    counters: [u64; KEYS],
    registers: [u32; KEYS],
    /// Number of applied commands.
    applied: u64,
    /// Hash of all applied commands in order.
    past: u64,
    /// Hash of the content, which does not depend on the history.
    content: u64,
}

/// A summary that is equal only for equal stores with equal histories.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Summary {
    /// Number of applied commands.
    pub applied: u64,
    /// Hash of all applied commands in order.
    pub past: u64,
    /// Hash of the content.
    pub content: u64,
}

impl Summary {
    /// Describes how it differs from the expected one.
    pub(crate) fn instead_of(self, expected: Summary) -> String {
        match (self.applied, expected.applied) {
            (found, expected) if found != expected => {
                format!("has the effects of {found} commands instead of {expected}")
            }
            _ if self.past != expected.past => {
                "comes from other commands than the log's".to_owned()
            }
            _ => "has other values than the log's commands give".to_owned(),
        }
    }
}

const HEAD: usize = 16 + KEYS * 12;
const ELEMENT: usize = 5;

impl Store {
    /// The summary of the store.
    pub fn summary(&self) -> Summary {
        Summary { applied: self.applied, past: self.past, content: self.content }
    }

    /// Adds an element to the hash of the content, or removes it.
    fn toggle(&mut self, what: u8, key: usize, position: usize, value: u64) {
        let place = u64::from(what) << 56 | (key as u64) << 48 | position as u64;
        self.content ^= mix(mix(place) ^ value);
    }

    fn set_counter(&mut self, key: usize, value: u64) {
        self.toggle(1, key, 0, self.counters[key]);
        self.counters[key] = value;
        self.toggle(1, key, 0, value);
    }

    fn set_register(&mut self, key: usize, value: u32) {
        self.toggle(2, key, 0, self.registers[key].into());
        self.registers[key] = value;
        self.toggle(2, key, 0, value.into());
    }

    fn push(&mut self, key: usize, value: u32) {
        self.toggle(0, key, self.lists[key].len(), value.into());
        self.lists[key].push(value);
    }
}

fn place(key: u8) -> usize {
    usize::from(key) % KEYS
}

impl Command {
    fn number(&self) -> u64 {
        let (what, key, one, other) = match *self {
            Command::Append { key, value } => (0, key, value, 0),
            Command::Add { key, amount } => (1, key, amount, 0),
            Command::CompareAndSet { key, expected, new } => (2, key, new, expected),
        };
        mix(u64::from(one) << 16 | u64::from(key) << 8 | what) ^ u64::from(other)
    }
}

impl StateMachine for Store {
    type Command = Command;
    type Query = Query;
    type Response = Answer;
    type Observer = ();

    fn command_bytes(command: &Command) -> usize {
        match command {
            Command::Append { key: LARGE_KEY, .. } => 1 << 19,
            Command::Append { key: HUGE_KEY, .. } => 1 << 21,
            _ => size_of::<Command>(),
        }
    }

    fn apply(&mut self, command: &Command) -> Answer {
        self.applied += 1;
        self.past = mix(self.past.wrapping_mul(31).wrapping_add(command.number()));
        match *command {
            Command::Append { key, value } => {
                self.push(place(key), value);
                Answer::Length(self.lists[place(key)].len() as u32)
            }
            Command::Add { key, amount } => {
                let sum = self.counters[place(key)].wrapping_add(amount.into());
                self.set_counter(place(key), sum);
                Answer::Sum(sum)
            }
            Command::CompareAndSet { key, expected, new } => {
                let before = self.registers[place(key)];
                let done = before == expected;
                if done {
                    self.set_register(place(key), new);
                }
                Answer::Swapped { done, before }
            }
        }
    }

    fn query(&self, query: &Query) -> Answer {
        match *query {
            Query::List { key } => Answer::List(Arc::from(&self.lists[place(key)][..])),
            Query::Counter { key } => Answer::Counter(self.counters[place(key)]),
            Query::Register { key } => Answer::Register(self.registers[place(key)]),
        }
    }

    /// The elements of lists come last, starting with the newest. So the beginning of one snapshot
    /// never fits the end of another.
    fn snapshot(&self) -> Vec<u8> {
        let elements: usize = self.lists.iter().map(Vec::len).sum();
        let mut bytes = Vec::with_capacity(HEAD + elements * ELEMENT);
        bytes.extend(self.applied.to_le_bytes());
        bytes.extend(self.past.to_le_bytes());
        self.counters.iter().for_each(|counter| bytes.extend(counter.to_le_bytes()));
        self.registers.iter().for_each(|register| bytes.extend(register.to_le_bytes()));
        for (key, list) in (0..).zip(&self.lists) {
            for value in list.iter().rev() {
                bytes.push(key);
                bytes.extend(value.to_le_bytes());
            }
        }
        bytes
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), CorruptSnapshot> {
        let mut rest = snapshot;
        let applied = u64::from_le_bytes(take(&mut rest)?);
        let past = u64::from_le_bytes(take(&mut rest)?);
        let mut store = Store { applied, past, ..Store::default() };
        for key in 0..KEYS {
            store.set_counter(key, u64::from_le_bytes(take(&mut rest)?));
        }
        for key in 0..KEYS {
            store.set_register(key, u32::from_le_bytes(take(&mut rest)?));
        }
        let (elements, odd) = rest.as_chunks::<ELEMENT>();
        if !odd.is_empty() {
            return Err(CorruptSnapshot);
        }
        for [key, value @ ..] in elements.iter().rev() {
            store.push(place(*key), u32::from_le_bytes(*value));
        }
        *self = store;
        Ok(())
    }
}

fn take<const LENGTH: usize>(bytes: &mut &[u8]) -> Result<[u8; LENGTH], CorruptSnapshot> {
    let (taken, rest) = bytes.split_first_chunk().ok_or(CorruptSnapshot)?;
    *bytes = rest;
    Ok(*taken)
}
