//! Follows a connection of MongoDB, until it compresses a message.
//!
//! A transaction belongs to a session, and each of its commands may take another connection of a pool. So a commit is
//! an unknown change, unless its own connection has carried the start of the transaction and a write.

mod command;

use std::collections::VecDeque;
use std::sync::Arc;

use stormglass_decoders::bson::{Document, Value};
pub(crate) use stormglass_decoders::protocols::mongodb::begins;
use stormglass_decoders::protocols::mongodb::{self as wire, HEADER, content_length};
use stormglass_machine::internal::hash_of;
use stormglass_simulator::internal::steps::{Protocol, Status};

use self::command::{Command, level_of};
use crate::exchanges::Exchanges;
use crate::framing::{Format, Frames, Lost};
use crate::message::Message;
use crate::reader::Reader;
use crate::request::{Mode, Part};
use crate::transactions::Transactions;
use crate::work::Level;

const REQUESTS: Format = Format { header: HEADER, length: content_length, kept: |_| 1 << 20 };
/// An error is at the start of its reply.
const REPLIES: Format = Format { kept: |_| 4096, ..REQUESTS };
/// Older transactions are forgotten. They may have ended on other connections.
const MOST_OPEN: usize = 16;

/// Whole commands from an unknown point of a connection.
pub(crate) fn request_alone(bytes: &[u8]) -> Option<Message> {
    let mut reader = begins(bytes).then(MongoDb::new)?;
    reader.read_request(bytes).ok().filter(|_| !reader.requests.is_within_frame())
}

/// The status of the reply at the start of some bytes.
pub(crate) fn status_alone(bytes: &[u8]) -> Option<Status> {
    Some(wire::Message::parse(bytes)?.refusal().map_or(Status::Done, |_| Status::Refused))
}

/// A transaction whose end has not been seen.
struct Open {
    id: u64,
    /// Its number on this connection.
    number: u32,
    has_write: bool,
    commands: Transactions,
}

pub(crate) struct MongoDb {
    requests: Frames,
    replies: Frames,
    exchanges: Exchanges<()>,
    open: VecDeque<Open>,
    /// Number of the transactions so far.
    count: u32,
}

/// Identifies the transaction of a command. A retryable write has a `txnNumber`, too, but no `autocommit`.
fn transaction_id(body: &Document) -> Option<u64> {
    body.get("autocommit")?;
    let Value::Bytes(session) = body.inner("lsid")?.get("id")? else { return None };
    Some(hash_of((session, body.integer("txnNumber")?)))
}

impl MongoDb {
    pub(crate) fn new() -> MongoDb {
        let (requests, replies, open, count) = Default::default();
        MongoDb { requests, replies, exchanges: Exchanges::new(Protocol::MongoDb), open, count }
    }

    fn read_command(&mut self, command: &Arc<Command>) -> Result<(), Lost> {
        let (message, work) = (command.message().ok_or(Lost)?, command.clone());
        if !message.is_one_way {
            self.exchanges.expect(())?;
        }
        let Some(mut open) = self.take_transaction(&message.body) else {
            self.exchanges.request.add(Part::Executed(work, Mode::Alone));
            return Ok(());
        };
        let request = &mut self.exchanges.request;
        request.transaction.get_or_insert(open.number);
        match message.name() {
            "abortTransaction" => open.commands.control(work, request),
            "commitTransaction" if open.has_write => {
                open.commands.control(work, request);
                open.commands.commit(request);
            }
            "commitTransaction" => request.add(Part::Executed(work, Mode::Alone)),
            name => {
                open.has_write |= level_of(name) == Some(Level::Write);
                open.commands.execute(work, Mode::Explicit, request);
                self.open.push_front(open);
                self.open.truncate(MOST_OPEN);
            }
        }
        Ok(())
    }

    /// Removes the transaction of a command from the open ones, or begins it.
    fn take_transaction(&mut self, body: &Document) -> Option<Open> {
        let id = transaction_id(body)?;
        if let Some(position) = self.open.iter().position(|it| it.id == id) {
            return self.open.remove(position);
        }
        let mut commands = Transactions::default();
        match body.get("startTransaction") {
            Some(_) => commands.begin(),
            None => commands.confirm_open(false),
        }
        self.count = self.count.saturating_add(1);
        Some(Open { id, number: self.count, has_write: false, commands })
    }
}

impl Reader for MongoDb {
    fn read_request(&mut self, segment: &[u8]) -> Result<Message, Lost> {
        let (mut bytes, is_within_message) = (segment, self.requests.is_within_frame());
        while let Some(frame) = self.requests.next(&mut bytes, &REQUESTS)? {
            let command = Command([frame.header, frame.content].concat());
            self.read_command(&Arc::new(command))?;
        }
        self.exchanges.end_request(segment.len(), is_within_message)
    }

    fn read_reply(&mut self, mut bytes: &[u8]) -> Result<Message, Lost> {
        while let Some(frame) = self.replies.next(&mut bytes, &REPLIES)? {
            let status = status_alone(&[frame.header, frame.content].concat()).ok_or(Lost)?;
            self.exchanges.answer(status);
            // The server keeps answering one `hello` of a driver that watches it.
            if self.exchanges.complete().is_none() {
                self.exchanges.push(Some(status));
            }
        }
        if self.replies.is_within_frame() {
            self.exchanges.answer(Status::Done);
        }
        Ok(self.exchanges.end_reply())
    }

    fn is_in_transaction(&self) -> bool {
        !self.open.is_empty() && self.exchanges.is_idle()
    }
}
