//! Turns a statement into the victim of a deadlock. The real server ends its transaction, so both sides agree about the session.

use stormglass_simulator::internal::steps::Protocol;

use crate::message::{Content, Message};

/// PostgreSQL then waits for a rollback, as after a real deadlock.
const RAISE: &[u8] = b"DO $$BEGIN RAISE 'deadlock detected' USING ERRCODE = '40P01'; END$$\0";
/// MySQL rolls the whole transaction back.
const ROLLBACK: &[u8] = b"ROLLBACK";
/// The content of its packet for the error 1213.
const REFUSAL: &[u8] =
    b"\xff\xbd\x04#40001Deadlock found when trying to get lock; try restarting transaction";

/// The bytes that take the places of a statement and of its reply.
pub struct Victim {
    /// The server gets these.
    pub request: Vec<u8>,
    /// The client gets these, unless the server's own reply is the error.
    pub reply: Option<Vec<u8>>,
}

impl Message {
    /// The replacement of this request with its bytes, if it is a single write within an open transaction.
    pub fn as_victim(&self, bytes: &[u8]) -> Option<Victim> {
        let Content::Known(request) = &self.content else { return None };
        let is_whole = !self.is_reply && !self.is_continuation;
        (is_whole && request.is_one_write_of_transaction()).then_some(())?;
        match request.protocol {
            Protocol::Postgres => Some(Victim { request: of_postgres(bytes)?, reply: None }),
            Protocol::MySql => {
                let is_one_packet = bytes.get(..4)? == packet(0, bytes.get(4..)?).get(..4)?;
                let start: &[u8] = if request.has_attributes { b"\x03\0\x01" } else { b"\x03" };
                let request = packet(0, &[start, ROLLBACK].concat());
                is_one_packet.then(|| Victim { request, reply: Some(packet(1, REFUSAL)) })
            }
            _ => None,
        }
    }
}

fn packet(sequence: u8, content: &[u8]) -> Vec<u8> {
    [&(content.len() as u32).to_le_bytes()[..3], &[sequence], content].concat()
}

/// Keeps the messages that prepare and bind the statement. A simple query takes the place of its execution and of its `Sync`.
fn of_postgres(bytes: &[u8]) -> Option<Vec<u8>> {
    let (mut kinds, mut starts, mut start) = (Vec::new(), Vec::new(), 0);
    while let Some((&kind, rest)) = bytes.get(start..)?.split_first() {
        kinds.push(kind);
        starts.push(start);
        start += 1 + (u32::from_be_bytes(*rest.first_chunk()?) as usize).max(4);
    }
    let execution = kinds.iter().position(|kind| b"QE".contains(kind))?;
    // A `Flush` has no reply.
    kinds.retain(|kind| *kind != b'H');
    (kinds == b"Q" || kinds.ends_with(b"ES")).then_some(())?;
    let length = (4 + RAISE.len() as u32).to_be_bytes();
    Some([&bytes[..starts[execution]], b"Q", &length, RAISE].concat())
}
