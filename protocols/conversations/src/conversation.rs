//! Recognises the protocol of a connection, and passes its bytes to the reader of that protocol.

use crate::framing::Lost;
use crate::head::{Head, begins_record_of_tls};
use crate::http::{self, Http};
use crate::http2::{self, Http2};
#[cfg(feature = "kafka")]
use crate::kafka::{self, Kafka};
use crate::message::{Content, Message};
use crate::mongodb::{self, MongoDb};
use crate::mysql::{self, MySql};
use crate::postgres::{self, Postgres};
use crate::reader::Reader;
use crate::redis::{self, Redis};

/// Both directions of one connection, from its first byte.
#[derive(Default)]
pub struct Conversation {
    state: State,
    /// The first segment of the latest request, unless a reader gives the words.
    request: Head,
    /// The next segment of the client continues that request.
    is_within_request: bool,
    /// A segment of an unknown protocol has begun with a record of TLS.
    is_encrypted: bool,
}

/// The part of the messages of a connection that has no meaning, the smallest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Undecoded {
    /// The requests are known, but not the records that they carry to and from a broker.
    Records,
    /// No reader knows the protocol, or its reader has lost track of it.
    Protocol,
    /// The connection has TLS.
    Encrypted,
}

enum State {
    /// Only one side has written so far, and these are all its bytes.
    Opening {
        seen: Head,
        is_reply: bool,
    },
    Known(Box<dyn Reader>),
    Unknown,
}

impl Default for State {
    fn default() -> State {
        State::Opening { seen: Head::default(), is_reply: false }
    }
}

impl Conversation {
    /// Reads the next bytes that one side has written. The stream may be cut anywhere.
    pub fn read(&mut self, bytes: &[u8], is_reply: bool) -> Message {
        if let State::Opening { seen, is_reply: was_reply } = &self.state {
            self.state = open((seen, *was_reply), bytes, is_reply);
        }
        if let State::Known(reader) = &mut self.state {
            match (reader.read(bytes, is_reply), reader.has_own_words()) {
                (Ok(message), true) => return message,
                (Ok(message), false) => return message.with_head(self.head_of(bytes, is_reply)),
                (Err(Lost), true) => (self.request, self.is_within_request) = Default::default(),
                (Err(Lost), false) => {}
            }
            self.state = State::Unknown;
        }
        self.is_encrypted |= begins_record_of_tls(bytes);
        Message::new(Content::Unknown(self.head_of(bytes, is_reply)), is_reply)
    }

    /// True if the server waits for the next statement of an open transaction.
    pub fn is_in_transaction(&self) -> bool {
        matches!(&self.state, State::Known(reader) if reader.is_in_transaction())
    }

    /// The reason why its further messages have no meaning, if that is so.
    pub fn undecoded(&self) -> Option<Undecoded> {
        match self.state {
            State::Unknown if self.is_encrypted => Some(Undecoded::Encrypted),
            State::Unknown => Some(Undecoded::Protocol),
            State::Known(ref reader) if reader.carries_records() => Some(Undecoded::Records),
            State::Opening { .. } | State::Known(_) => None,
        }
    }

    /// The first bytes of a segment, or of the request that it answers. A request ends with a line, or when the server writes.
    fn head_of(&mut self, bytes: &[u8], is_reply: bool) -> Head {
        let head = if is_reply { self.request } else { Head::of(bytes) };
        if !self.is_within_request {
            self.request = head;
        }
        self.is_within_request = !is_reply && !bytes.ends_with(b"\n");
        head
    }
}

/// The state in which the next bytes are read, after those that were seen.
#[cold]
fn open((seen, was_reply): (&Head, bool), bytes: &[u8], is_reply: bool) -> State {
    let has_turned = was_reply != is_reply && !seen.bytes().is_empty();
    let all = seen.and(bytes);
    let mut reader: Box<dyn Reader> = match (has_turned, is_reply) {
        // Many protocols have lines such as `GET key`, so only the reply shows an inline command of Redis.
        (true, true) if redis::answers_inline(seen.bytes(), bytes) => Box::new(Redis::new()),
        (true, _) => return State::Unknown,
        (false, true) if mysql::begins(all.bytes()) => Box::new(MySql::new()),
        (false, false) if postgres::begins(all.bytes()) => Box::new(Postgres::new()),
        (false, false) if redis::begins(all.bytes()) => Box::new(Redis::new()),
        (false, _) if http2::begins(all.bytes(), is_reply) => Box::new(Http2::new()),
        (false, false) if http::begins(&all) => Box::new(Http::new()),
        (false, false) if mongodb::begins(all.bytes()) => Box::new(MongoDb::new()),
        #[cfg(feature = "kafka")]
        (false, false) if kafka::begins(all.bytes()) => Box::new(Kafka::default()),
        _ if all.is_cut => return State::Unknown,
        _ => return State::Opening { seen: all, is_reply },
    };
    match seen.bytes().is_empty() || reader.read(seen.bytes(), was_reply).is_ok() {
        true => State::Known(reader),
        false => State::Unknown,
    }
}
