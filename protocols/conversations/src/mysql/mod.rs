//! Follows a session of MySQL or MariaDB.
//!
//! The meaning of a request assumes that all earlier requests succeed. The status flags of replies correct that assumption.

mod fields;
mod login;
mod replies;
mod requests;
mod state;

use stormglass_simulator::internal::steps::Protocol;

use self::login::Capabilities;
use self::requests::{PREPARE, QUERY};
use self::state::{LONGEST_PACKET, Next, Phase, State};
use crate::exchanges::Exchanges;
use crate::framing::{Format, Frame, Frames, Lost};
use crate::message::Message;
use crate::reader::Reader;
use crate::sql::{Dialect, LONGEST_TEXT, Session};

const REQUESTS: Format = Format {
    header: 4,
    length: content_length,
    kept: |start| if matches!(start[3..], [0, QUERY | PREPARE, ..]) { LONGEST_TEXT } else { 32 },
};
/// Only the greeting has the sequence number 0, apart from every 256th row.
const REPLIES: Format = Format {
    header: 4,
    length: content_length,
    kept: |start| if start[3] == 0 { 256 } else { 32 },
};

fn content_length(header: &[u8]) -> Option<usize> {
    Some(u32::from_le_bytes(*header.first_chunk()?) as usize & LONGEST_PACKET)
}

/// True if these are the first bytes of a server: the version 10 of the protocol, and the server's own version.
pub(crate) fn begins(bytes: &[u8]) -> bool {
    matches!(bytes, [32..=255, 0, 0, 0, 10, b'0'..=b'9', b'.' | b'0'..=b'9', ..])
}

/// A query from an unknown point of a session.
pub(crate) fn request_alone(bytes: &[u8]) -> Option<Message> {
    let [_, _, _, 0, QUERY | PREPARE, content @ ..] = bytes else { return None };
    let without_attributes = content.strip_prefix(&[0, 1]);
    let start = without_attributes.unwrap_or(content).trim_ascii_start().get(..3)?;
    let is_text = start.iter().all(u8::is_ascii_alphabetic) || start.starts_with(b"/*");
    let mut mysql = (is_text && content_length(bytes)? == content.len() + 1).then(MySql::new)?;
    mysql.state.phase = Phase::Commands;
    mysql.state.capabilities = Capabilities::with_query_attributes(without_attributes.is_some());
    mysql.state.session.is_followed = false;
    mysql.read_request(bytes).ok()
}

pub(crate) struct MySql {
    requests: Frames,
    replies: Frames,
    /// For the client and the server, whether the next packet continues a long one.
    is_continued: [bool; 2],
    state: State,
}

impl MySql {
    pub(crate) fn new() -> MySql {
        let state = State {
            phase: Phase::Greeting,
            capabilities: Capabilities::default(),
            exchanges: Exchanges::new(Protocol::MySql),
            next: Next::First,
            session: Session::new(Dialect::MySql),
            is_in_transaction: false,
        };
        let (requests, replies, is_continued) = Default::default();
        MySql { requests, replies, is_continued, state }
    }
}

/// True unless the packet only continues a long one.
fn is_first(packet: &Frame<'_>, is_continued: &mut bool) -> bool {
    !std::mem::replace(is_continued, packet.length == LONGEST_PACKET)
}

impl Reader for MySql {
    fn read_request(&mut self, segment: &[u8]) -> Result<Message, Lost> {
        let is_within_message = self.requests.is_within_frame()
            || self.is_continued[0]
            || self.state.phase == Phase::File;
        let mut bytes = segment;
        while let Some(packet) = self.requests.next(&mut bytes, &REQUESTS)? {
            if is_first(&packet, &mut self.is_continued[0]) {
                self.state.read_request(&packet)?;
            }
        }
        let State { exchanges, session, capabilities, .. } = &mut self.state;
        exchanges.request.has_attributes = capabilities.has_query_attributes();
        exchanges.request.transaction =
            exchanges.request.transaction.or(session.transactions.number());
        exchanges.end_request(segment.len(), is_within_message)
    }

    fn read_reply(&mut self, mut bytes: &[u8]) -> Result<Message, Lost> {
        while let Some(packet) = self.replies.next(&mut bytes, &REPLIES)? {
            if is_first(&packet, &mut self.is_continued[1]) {
                self.state.read_reply(&packet).ok_or(Lost)?;
            }
        }
        Ok(self.state.exchanges.end_reply())
    }

    fn is_in_transaction(&self) -> bool {
        self.state.is_in_transaction && self.state.exchanges.is_idle()
    }
}
