//! Follows a session of PostgreSQL.
//!
//! The meaning of a request assumes that all earlier requests succeed. `ReadyForQuery` corrects that assumption.

mod replies;
mod requests;

use std::sync::Arc;

use stormglass_simulator::internal::steps::{Protocol, Status};

use crate::exchanges::Exchanges;
use crate::framing::{Format, Frames, Lost};
use crate::message::Message;
use crate::reader::Reader;
use crate::sql::{Dialect, LONGEST_TEXT, Prepared, Session, Statement};

/// Enough for the names at the start of a message. The server uses only 63 bytes of each.
const NAMES: usize = 512;

/// The first messages of a client, which have no type.
const STARTUP: Format = Format { header: 4, length: content_length, kept: |_| 4 };
const REQUESTS: Format = Format {
    header: 5,
    length: content_length,
    kept: |start| match start[0] {
        b'Q' | b'P' => LONGEST_TEXT,
        b'd' => 1,
        _ => NAMES,
    },
};
const REPLIES: Format = Format {
    header: 5,
    length: content_length,
    kept: |start| if matches!(start[0], b'A' | b'C') { NAMES } else { 4 },
};

fn content_length(header: &[u8]) -> Option<usize> {
    usize::try_from(i32::from_be_bytes(*header.last_chunk()?)).ok()?.checked_sub(4)
}

/// True if these are the first bytes of a client.
pub(crate) fn begins(bytes: &[u8]) -> bool {
    matches!(bytes, [0, 0, _, _, 0, 3, 0, _, ..] | [0, 0, _, _, 4, 210, 22, 46..=48, ..])
}

/// The types of the messages, if the bytes consist of whole messages of these types.
fn whole_messages(mut bytes: &[u8], types: &[u8], mut visit: impl FnMut(u8)) -> Option<()> {
    loop {
        let header = bytes.get(..5).filter(|header| types.contains(&header[0]))?;
        bytes = bytes.get(5 + content_length(header)?..)?;
        visit(header[0]);
        if bytes.is_empty() {
            return Some(());
        }
    }
}

/// A request from an unknown point of a session.
pub(crate) fn request_alone(bytes: &[u8]) -> Option<Message> {
    if begins(bytes) {
        return Postgres::new().read_request(bytes).ok();
    }
    let mut has_statement = false;
    whole_messages(bytes, b"QPBDECSHXp", |kind| has_statement |= b"QPBXp".contains(&kind))?;
    let mut postgres = Postgres { phase: Phase::Messages, ..has_statement.then(Postgres::new)? };
    postgres.state.session.is_followed = false;
    postgres.read_request(bytes).ok()
}

/// The status of a reply from an unknown point of a session.
pub(crate) fn status_alone(bytes: &[u8]) -> Option<Status> {
    let mut is_refused = false;
    whole_messages(bytes, b"123ACDEIKNRSTZnst", |kind| is_refused |= kind == b'E')?;
    Some(if is_refused { Status::Refused } else { Status::Done })
}

pub(crate) struct Postgres {
    phase: Phase,
    requests: Frames,
    replies: Frames,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Startup,
    /// The client has asked for encryption. The server answers with a single byte.
    Negotiation,
    Messages,
}

/// The state above the framing.
struct State {
    exchanges: Exchanges<Expected>,
    session: Session,
    portals: Prepared,
    /// After an error in the extended protocol, the server drops all messages up to the next `Sync`.
    is_skipping: bool,
    copy: Option<CopyIn>,
}

/// A `COPY FROM STDIN` whose data is not complete.
struct CopyIn {
    statement: Arc<Statement>,
    /// It is part of a simple query, so the end of the data commits it.
    is_simple: bool,
    /// The server has asked for the data.
    has_begun: bool,
}

/// A message that waits for its reply.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Expected {
    Login,
    Query,
    /// `Parse`, `Bind` or `Close`.
    Step,
    Describe,
    Execute,
    Sync,
    /// A `Sync` that the server ignores if the `COPY` before it begins.
    SyncInCopy,
    /// The end of the data of a simple query.
    CopyEnd,
}

impl Postgres {
    pub(crate) fn new() -> Postgres {
        let state = State {
            exchanges: Exchanges::new(Protocol::Postgres),
            session: Session::new(Dialect::Postgres),
            portals: Prepared::default(),
            is_skipping: false,
            copy: None,
        };
        let (requests, replies) = Default::default();
        Postgres { phase: Phase::Startup, requests, replies, state }
    }

    fn read_startup(&mut self, bytes: &mut &[u8]) -> Result<(), Lost> {
        let Some(frame) = self.requests.next(bytes, &STARTUP)? else { return Ok(()) };
        self.phase = match frame.content {
            [0, 3, 0, _] | [4, 210, 22, 46] => Phase::Messages,
            [4, 210, 22, 47 | 48] => Phase::Negotiation,
            _ => return Err(Lost),
        };
        self.state.exchanges.expect(Expected::Login)
    }
}

impl Reader for Postgres {
    fn read_request(&mut self, segment: &[u8]) -> Result<Message, Lost> {
        let (mut bytes, is_within_frame) = (segment, self.requests.is_within_frame());
        while !bytes.is_empty() {
            match self.phase {
                Phase::Startup => self.read_startup(&mut bytes)?,
                Phase::Negotiation => return Err(Lost),
                Phase::Messages => {
                    if let Some(frame) = self.requests.next(&mut bytes, &REQUESTS)? {
                        self.state.read_request(&frame)?;
                    }
                }
            }
        }
        self.state.end_request(segment.len(), is_within_frame)
    }

    fn read_reply(&mut self, mut bytes: &[u8]) -> Result<Message, Lost> {
        if self.phase == Phase::Negotiation && !bytes.is_empty() {
            bytes = bytes.strip_prefix(b"N").ok_or(Lost)?;
            self.phase = Phase::Startup;
            self.state.exchanges.complete();
        }
        while let Some(frame) = self.replies.next(&mut bytes, &REPLIES)? {
            self.state.read_reply(&frame)?;
        }
        Ok(self.state.exchanges.end_reply())
    }

    fn is_in_transaction(&self) -> bool {
        let State { session, exchanges, copy, .. } = &self.state;
        session.transactions.is_open() && exchanges.is_idle() && copy.is_none()
    }
}
