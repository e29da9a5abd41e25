//! The protocol between two nodes.
//!
//! ```text
//! hello      magic, 8 bytes | version, u32 | sender, u32 | receiver, u32 | checksum, u32
//! message    checksum, u32 | checksum of the encoding, u32 | length, u32 | encoding
//! ```
//!
//! All numbers are little-endian, all checksums are CRC-32. The checksum of a hello covers all
//! fields before it. The first checksum of a message covers the two fields after it, so that a
//! corrupted length cannot make the receiver wait for missing bytes.
//!
//! The connecting node sends a hello, and the listener answers with its own. Then messages flow to
//! the listener, in the lower of both versions. A listener that refuses the connection names itself
//! as the receiver of its answer and closes the connection.
//!
//! Version 1 has no checksums. Its listeners never answer, and close a connection of any other
//! version. So a node that gets no answer reconnects with version 1, and a cluster can be upgraded
//! node by node. Until both ends have version 2, only TCP protects their messages. A node with
//! TLS never falls back to version 1.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use std::io::{self, ErrorKind, Read};

use serde::Serialize;

use super::codec::{self, MAX_ENCODED_BYTES};
use super::read_u32;
use super::transport::{Connection, TLS_HANDSHAKE};
use crate::NodeId;

const MAGIC: [u8; 8] = *b"STORMNET";
/// The version without checksums.
pub const PLAIN: u32 = 1;
/// The latest version.
pub const VERSION: u32 = 2;
const HELLO_BYTES: usize = 24;
const PLAIN_HELLO_BYTES: usize = 20;
/// Length of the fields before the encoding.
const FRAME_BYTES: usize = 12;
/// Length of the checksums, which version 1 omits.
const CHECKSUMS_BYTES: usize = 8;

/// The first data on a connection. It names the receiver to detect wrong addresses.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Hello {
    pub version: u32,
    pub from: NodeId,
    pub to: NodeId,
}

impl Hello {
    pub fn write(self, connection: &mut dyn Connection) -> io::Result<()> {
        let length = if self.version == PLAIN { PLAIN_HELLO_BYTES } else { HELLO_BYTES };
        send(connection, &self.encode()[..length])
    }

    /// Reads a hello. The error for any other data is [`ErrorKind::InvalidData`].
    pub fn read(connection: &mut dyn Connection) -> io::Result<Hello> {
        let mut bytes = [0; HELLO_BYTES];
        let (plain, checksum) = bytes.split_at_mut(PLAIN_HELLO_BYTES);
        connection.read_exact(plain)?;
        let hello = Hello {
            version: read_u32(&plain[8..]),
            from: NodeId(read_u32(&plain[12..])),
            to: NodeId(read_u32(&plain[16..])),
        };
        let is_ours = plain[..8] == MAGIC;
        if is_ours && hello.version == PLAIN {
            return Ok(hello);
        }
        connection.read_exact(checksum)?;
        if plain[0] == TLS_HANDSHAKE {
            return Err(invalid("it uses TLS, and this node does not; turn it on here"));
        }
        if !is_ours {
            return Err(invalid("it speaks another protocol"));
        }
        if hello.version == 0 || hello.encode() != bytes {
            return Err(invalid("its hello is corrupted"));
        }
        Ok(hello)
    }

    /// The answer of a listener to an accepted hello, or to a refused one.
    pub fn answer(node: NodeId, accepted: Option<&Hello>) -> Hello {
        Hello { version: VERSION, from: node, to: accepted.map_or(node, |hello| hello.from) }
    }

    /// Reads the listener's answer to this hello, and returns the version for the messages.
    pub fn read_answer(self, connection: &mut dyn Connection) -> io::Result<u32> {
        let answer = Hello::read(connection)?;
        if answer.from != self.to {
            let reason = format!("it is node {}; correct its address here", answer.from);
            return Err(invalid(reason));
        }
        if answer.to != self.from {
            return Err(invalid("it refuses this node; its log says why"));
        }
        Ok(self.version.min(answer.version))
    }

    fn encode(self) -> [u8; HELLO_BYTES] {
        let mut bytes = [0; HELLO_BYTES];
        bytes[..8].copy_from_slice(&MAGIC);
        bytes[8..12].copy_from_slice(&self.version.to_le_bytes());
        bytes[12..16].copy_from_slice(&self.from.0.to_le_bytes());
        bytes[16..20].copy_from_slice(&self.to.0.to_le_bytes());
        let checksum = crc32fast::hash(&bytes[..PLAIN_HELLO_BYTES]);
        bytes[PLAIN_HELLO_BYTES..].copy_from_slice(&checksum.to_le_bytes());
        bytes
    }
}

/// The reason why a message cannot be framed.
#[derive(PartialEq, Eq, Debug)]
pub enum FrameError {
    TooLong,
    Encode(String),
}

/// Encodes a message behind its checksums and length.
pub fn frame<T: Serialize>(message: &T) -> Result<Vec<u8>, FrameError> {
    let mut bytes = Vec::from([0; FRAME_BYTES]);
    let length = codec::encode_into(message, &mut bytes).map_err(FrameError::Encode)?;
    if length > MAX_ENCODED_BYTES {
        return Err(FrameError::TooLong);
    }
    let encoding = crc32fast::hash(&bytes[FRAME_BYTES..]);
    bytes[4..8].copy_from_slice(&encoding.to_le_bytes());
    bytes[8..FRAME_BYTES].copy_from_slice(&(length as u32).to_le_bytes());
    let checksum = crc32fast::hash(&bytes[4..FRAME_BYTES]);
    bytes[..4].copy_from_slice(&checksum.to_le_bytes());
    Ok(bytes)
}

/// The part of a frame that a connection of this version carries.
pub fn in_version(version: u32, frame: &[u8]) -> &[u8] {
    if version == PLAIN { &frame[CHECKSUMS_BYTES..] } else { frame }
}

/// Reads the encoding of the next message into `bytes`. The buffer grows with the received data,
/// not with the announced length. The error for a corrupted frame is [`ErrorKind::InvalidData`].
pub fn read_frame(version: u32, reader: &mut impl Read, bytes: &mut Vec<u8>) -> io::Result<()> {
    let mut frame = [0; FRAME_BYTES];
    let is_plain = version == PLAIN;
    reader.read_exact(if is_plain { &mut frame[CHECKSUMS_BYTES..] } else { &mut frame })?;
    if !is_plain && crc32fast::hash(&frame[4..]) != read_u32(&frame) {
        return Err(invalid("a message has a wrong checksum"));
    }
    let length = read_u32(&frame[CHECKSUMS_BYTES..]) as usize;
    if length > MAX_ENCODED_BYTES {
        return Err(invalid("a message is too long"));
    }
    bytes.clear();
    reader.take(length as u64).read_to_end(bytes)?;
    if bytes.len() < length {
        return Err(ErrorKind::UnexpectedEof.into());
    }
    if !is_plain && crc32fast::hash(bytes) != read_u32(&frame[4..]) {
        return Err(invalid("a message has a wrong checksum"));
    }
    Ok(())
}

fn invalid(reason: impl Into<String>) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, reason.into())
}

/// Writes all bytes, and sends them at once.
pub fn send(connection: &mut dyn Connection, bytes: &[u8]) -> io::Result<()> {
    connection.write_all(bytes)?;
    connection.flush()
}

#[cfg(test)]
mod tests {
    use alloc::vec;

    use super::*;

    #[test]
    fn a_frame_is_read_back_and_every_truncated_one_is_an_error() {
        let frame = frame(&String::from("text")).expect("it is short");
        let mut bytes = Vec::new();
        for version in [PLAIN, VERSION] {
            let whole = in_version(version, &frame);
            for length in 0..whole.len() {
                let error = read_frame(version, &mut &whole[..length], &mut bytes);
                assert_eq!(error.expect_err("it is cut").kind(), ErrorKind::UnexpectedEof);
            }
            read_frame(version, &mut &whole[..], &mut bytes).expect("it is whole");
            assert_eq!(codec::decode(&bytes), Ok(String::from("text")));
        }
    }

    /// No further bytes follow, so a reader that trusted a corrupted length would fail with another
    /// error.
    #[test]
    fn every_flipped_bit_is_detected_without_waiting_for_more_data() {
        let whole = frame(&String::from("text")).expect("it is short");
        for bit in 0..8 * whole.len() {
            let mut corrupted = whole.clone();
            corrupted[bit / 8] ^= 1 << (bit % 8);
            let error = read_frame(VERSION, &mut &corrupted[..], &mut Vec::new());
            assert_eq!(error.expect_err("it is wrong").kind(), ErrorKind::InvalidData, "bit {bit}");
        }
    }

    #[test]
    fn an_announced_length_allocates_no_memory() {
        let mut bytes = Vec::new();
        let longest = (MAX_ENCODED_BYTES as u32).to_le_bytes();
        assert!(read_frame(PLAIN, &mut &longest[..], &mut bytes).is_err());
        assert!(bytes.capacity() < 1_024, "{} bytes are allocated", bytes.capacity());

        let beyond = (MAX_ENCODED_BYTES as u32 + 1).to_le_bytes();
        let error = read_frame(PLAIN, &mut &beyond[..], &mut bytes);
        assert_eq!(error.expect_err("it is beyond the limit").kind(), ErrorKind::InvalidData);
    }

    #[test]
    #[ignore = "slow"]
    fn a_message_beyond_the_limit_is_not_framed() {
        assert_eq!(frame(&vec![0_u8; MAX_ENCODED_BYTES]), Err(FrameError::TooLong));
    }
}
