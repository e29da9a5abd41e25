//! A replicated register in several releases. They share the machine, and differ in their messages,
//! records and rules.

use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};

pub const NODES: u32 = 3;

/// A value, with the number of writes up to it.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub struct Write {
    pub nth: u64,
    pub value: u64,
}

/// The differences between releases.
pub trait Release: 'static {
    type Message: Kind + From<Write> + Into<Write> + Data;
    type Record: From<Write> + Into<Write> + Data;

    /// True if a node rewrites its records at the start.
    const MIGRATES: bool = false;

    /// True if a write replaces another.
    fn wins(write: Write, over: Write) -> bool {
        write > over
    }
}

pub trait Data: Clone + Hash + Debug + Serialize + DeserializeOwned {}

impl<T: Clone + Hash + Debug + Serialize + DeserializeOwned> Data for T {}

/// Copies the latest write to all other nodes, ten times a second.
pub struct Register<R> {
    pub latest: Write,
    release: PhantomData<R>,
}

impl<R> Default for Register<R> {
    fn default() -> Self {
        Register { latest: Write::default(), release: PhantomData }
    }
}

impl<R: Release> Register<R> {
    pub fn value(&self) -> u64 {
        self.latest.value
    }

    fn write(&mut self, write: Write, env: &mut Env<'_, Self>) {
        if R::wins(write, self.latest) {
            self.latest = write;
            env.persist(write.into());
        }
    }
}

impl<R: Release> Machine for Register<R> {
    type Message = R::Message;
    type Request = u64;
    type Response = u64;
    type Timer = ();
    type Record = R::Record;

    fn restore(&mut self, record: R::Record) {
        self.latest = record.into();
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if R::MIGRATES && matches!(input, Input::Start) {
            env.checkpoint(self.latest.into());
        }
        match input {
            Input::Message { message, .. } => self.write(message.into(), env),
            Input::Request { id, request: value } => {
                self.write(Write { nth: self.latest.nth + 1, value }, env);
                env.respond(id, self.latest.nth);
            }
            Input::Start | Input::Timer(()) => {
                let own = env.node();
                for node in (0..NODES).map(NodeId).filter(|node| *node != own) {
                    env.send(node, self.latest.into());
                }
                env.set_timer((), Duration::from_millis(100));
            }
        }
    }

    fn state(&self) -> &'static str {
        if self.latest.nth == 0 { "Empty" } else { "Written" }
    }
}

/// The first release.
pub enum First {}

#[derive(Clone, Hash, Debug, Kind, Serialize, Deserialize)]
pub enum Message<W> {
    Copy(W),
}

impl<W: From<Write>> From<Write> for Message<W> {
    fn from(write: Write) -> Self {
        Message::Copy(write.into())
    }
}

impl<W: Into<Write>> From<Message<W>> for Write {
    fn from(Message::Copy(write): Message<W>) -> Self {
        write.into()
    }
}

impl Release for First {
    type Message = Message<Write>;
    type Record = Write;
}

/// Compatible: its messages have an optional field more.
pub enum FieldMore {}

#[derive(Clone, Hash, Debug, Serialize, Deserialize)]
pub struct Checked {
    nth: u64,
    value: u64,
    #[serde(default)]
    sum: Option<u64>,
}

impl From<Write> for Checked {
    fn from(Write { nth, value }: Write) -> Self {
        Checked { nth, value, sum: Some(nth + value) }
    }
}

impl From<Checked> for Write {
    fn from(Checked { nth, value, sum }: Checked) -> Self {
        assert!(sum.is_none_or(|sum| sum == nth + value));
        Write { nth, value }
    }
}

impl Release for FieldMore {
    type Message = Message<Checked>;
    type Record = Write;
}

/// The fields of its messages are in a struct of their own.
pub enum FieldMoved {}

#[derive(Clone, Hash, Debug, Serialize, Deserialize)]
pub struct Nested {
    write: Write,
}

impl From<Write> for Nested {
    fn from(write: Write) -> Self {
        Nested { write }
    }
}

impl From<Nested> for Write {
    fn from(Nested { write }: Nested) -> Self {
        write
    }
}

impl Release for FieldMoved {
    type Message = Message<Nested>;
    type Record = Write;
}

/// Has a message more, for the value 0.
pub enum VariantMore {}

#[derive(Clone, Hash, Debug, Kind, Serialize, Deserialize)]
pub enum MoreMessages {
    Copy(Write),
    Erase { nth: u64 },
}

impl From<Write> for MoreMessages {
    fn from(write: Write) -> Self {
        match write {
            Write { nth, value: 0 } if nth > 0 => MoreMessages::Erase { nth },
            write => MoreMessages::Copy(write),
        }
    }
}

impl From<MoreMessages> for Write {
    fn from(message: MoreMessages) -> Self {
        match message {
            MoreMessages::Copy(write) => write,
            MoreMessages::Erase { nth } => Write { nth, value: 0 },
        }
    }
}

impl Release for VariantMore {
    type Message = MoreMessages;
    type Record = Write;
}

/// Reads the records of the first release, and writes others.
pub enum OtherRecords {}

#[derive(Clone, Hash, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Stored {
    New { write: Write },
    Old(Write),
}

impl From<Write> for Stored {
    fn from(write: Write) -> Self {
        Stored::New { write }
    }
}

impl From<Stored> for Write {
    fn from((Stored::New { write } | Stored::Old(write)): Stored) -> Self {
        write
    }
}

impl Release for OtherRecords {
    type Message = Message<Write>;
    type Record = Stored;
}

/// Decides otherwise between writes of the same number.
pub enum OtherRule {}

impl Release for OtherRule {
    type Message = Message<Write>;
    type Record = Write;

    fn wins(write: Write, over: Write) -> bool {
        write.nth > over.nth || write.nth == over.nth && write.value < over.value
    }
}
