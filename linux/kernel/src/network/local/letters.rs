//! The messages between nodes that share a volume. They travel as packets that meet no faults of the network.

use std::time::Duration;

use super::Message;
use crate::files::Ino;
use crate::process::credentials::Peer;
use crate::{Packet, Segment};

/// The plane of all letters. Their port is 0.
pub(super) const PLANE: &str = "shared volume";
pub(super) const DATA: &str = "Unix socket";
pub(super) const UNLOCKED: &str = "lock released";

/// A real computer is faster, but then a loop of requests would fill the run with events.
const LATENCY: Duration = Duration::from_micros(500);
/// A waiter must get its turn before the former holder takes the lock again.
const LATENCY_OF_LOCKS: Duration = Duration::from_micros(1);

/// Each comes with the number of a connection.
pub(crate) enum Letter {
    /// Connects a socket with this name to the one that is bound to an inode.
    Connect(Ino, Vec<u8>, Peer),
    /// A write without rights.
    Data(Message),
    /// So many bytes occupy the buffer of the sender, which waits for room.
    Full(u32),
    /// The receiver has read them.
    Drained(u32),
    Shut {
        reading: bool,
        writing: bool,
    },
    Close {
        is_reset: bool,
    },
    /// The processes of the sender have ended, and with them all its connections with lower numbers.
    Gone,
    Unlocked,
    /// A watched file or a pipe has changed.
    Changed,
}

impl Packet {
    /// True if it passes between nodes that share a volume, and not through the network.
    #[doc(hidden)]
    #[inline]
    pub fn is_letter(&self) -> bool {
        self.to == 0 && self.plane == PLANE
    }

    pub(crate) fn latency_of_letter(&self) -> Duration {
        if self.kind == UNLOCKED { LATENCY_OF_LOCKS } else { LATENCY }
    }

    /// The bytes that a program has sent with a letter.
    pub(crate) fn data_of_letter(&self) -> Option<&[u8]> {
        let Segment::Data { nth: length, bytes, .. } = &self.segment else { return None };
        bytes.get(..*length as usize).filter(|_| self.kind == DATA)
    }

    pub(super) fn into_letter(self) -> Option<(u32, Letter)> {
        let Segment::Data { connection, nth: value, bytes } = self.segment else { return None };
        let letter = match self.from {
            0 => {
                let Message { bytes, from, process, .. } = split_sender(&bytes, value)?;
                Letter::Connect(Ino(u64::from_le_bytes(*bytes.first_chunk()?)), from, process)
            }
            1 => Letter::Data(split_sender(&bytes, value)?),
            2 => Letter::Full(value),
            3 => Letter::Drained(value),
            4 => Letter::Shut { reading: value & 1 != 0, writing: value & 2 != 0 },
            5 => Letter::Close { is_reset: value != 0 },
            6 => Letter::Gone,
            7 => Letter::Unlocked,
            _ => Letter::Changed,
        };
        Some((connection, letter))
    }
}

/// A process as other containers see it. It has no number there.
pub(super) fn foreign((user, group): (u32, u32)) -> Peer {
    (0, user, group)
}

pub(super) fn with_sender(bytes: &[u8], name: &[u8], (_, user, group): Peer) -> Vec<u8> {
    [bytes, &user.to_le_bytes(), &group.to_le_bytes(), name].concat()
}

/// Reverses [`with_sender`] for so many bytes.
fn split_sender(all: &[u8], length: u32) -> Option<Message> {
    let (bytes, rest) = all.split_at_checked(length as usize)?;
    let (user, rest) = rest.split_first_chunk()?;
    let (group, name) = rest.split_first_chunk()?;
    let process = foreign((u32::from_le_bytes(*user), u32::from_le_bytes(*group)));
    Some(Message { bytes: bytes.to_vec(), from: name.to_vec(), process, ..Message::default() })
}
