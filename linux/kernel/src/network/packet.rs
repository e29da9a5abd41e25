use std::fmt;
use std::time::Duration;

use stormglass_decoders::protocols::{is_greeting, readable};
use stormglass_decoders::secrets::piece_without_secrets;
use stormglass_decoders::shown::{briefly, is_opaque, shown};
use stormglass_machine::Kind;

use crate::faults::subjects::Subject;
use crate::network::kinds::StreamFaults;

/// A packet on the network between two nodes, whose addresses it lacks.
///
/// A datagram from port 0 ends with further fields of the kernel. This is the form of the probes of TCP, and
/// of the UDP datagrams that want a refusal, use IPv6, go to a group, or have a traffic class or a hop limit.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Packet {
    /// Port of the sender.
    pub from: u16,
    /// Port of the receiver.
    pub to: u16,
    /// The contents.
    pub segment: Segment,
    /// The name in logs and stories.
    pub kind: &'static str,
    /// The port of the service, which both directions share.
    pub plane: &'static str,
}

/// The contents of a packet. Those of a connection contain its number, which both sides know.
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum Segment {
    /// Asks for a connection.
    Connect(u32),
    /// Accepts it.
    Accept(u32),
    /// Confirms that it has been accepted.
    Confirm(u32),
    /// Bytes of a connection.
    Data {
        /// The connection.
        connection: u32,
        /// Position among the segments of this direction.
        nth: u32,
        /// The bytes.
        bytes: Vec<u8>,
    },
    /// The sender writes no more.
    End {
        /// The connection.
        connection: u32,
        /// Position among the segments of this direction.
        nth: u32,
    },
    /// The receiver has room again: it has read so many bytes since the beginning.
    Read {
        /// The connection.
        connection: u32,
        /// Number of bytes.
        bytes: u64,
    },
    /// The connection does not exist, or no longer.
    Reset(u32),
    /// A UDP datagram.
    Datagram(Vec<u8>),
}

impl Segment {
    /// The number of the connection, except for datagrams.
    pub(crate) fn connection(&self) -> Option<u32> {
        match *self {
            Segment::Connect(connection)
            | Segment::Accept(connection)
            | Segment::Confirm(connection)
            | Segment::Data { connection, .. }
            | Segment::End { connection, .. }
            | Segment::Read { connection, .. }
            | Segment::Reset(connection) => Some(connection),
            Segment::Datagram(_) => None,
        }
    }
}

impl Packet {
    /// The faults that a stream may meet with this packet, if it has data of one.
    pub fn faults(&self) -> Option<&'static StreamFaults> {
        matches!(self.segment, Segment::Data { .. })
            .then(|| Subject::of(Some(self.kind)).stream_faults())
    }
}

impl Kind for Packet {
    fn kind(&self) -> &'static str {
        self.kind
    }

    fn plane(&self) -> &'static str {
        self.plane
    }

    fn is_retransmitted(&self) -> bool {
        !matches!(self.segment, Segment::Datagram(_)) && !self.is_letter()
    }

    #[inline]
    fn local_latency(&self) -> Option<Duration> {
        self.is_letter().then(|| self.latency_of_letter())
    }
}

/// Most bytes that are printed of a packet.
const PRINTED: usize = 200;

/// For stories and summaries.
#[doc(hidden)]
impl Packet {
    /// True unless it goes to the port of its service.
    pub fn is_reply(&self) -> bool {
        self.plane.strip_prefix("port ").and_then(|it| it.parse().ok()) != Some(self.to)
    }

    /// Its data in brief, and whether that is only a count of bytes. `None` if it has none, or only opens a session.
    pub fn data_in_brief(&self) -> Option<(String, bool)> {
        let bytes = self.data().filter(|bytes| !is_greeting(bytes, self.is_reply()))?;
        let bytes = &piece_without_secrets(bytes);
        Some(match readable(bytes, self.is_reply()) {
            Some(text) => (format!("\"{text}\""), false),
            None if is_opaque(&bytes[..bytes.len().min(PRINTED)]) => {
                (format!("{} <{} bytes>", self.kind, bytes.len()), true)
            }
            // A line of text needs no port beside it.
            None if bytes.len() <= PRINTED && bytes.is_ascii() && bytes.ends_with(b"\n") => {
                (briefly(bytes.trim_ascii_end()), false)
            }
            None => (self.with_data(bytes, briefly), false),
        })
    }

    /// Its kind, and the beginning of its data in this form.
    fn with_data(&self, bytes: &[u8], form: fn(&[u8]) -> String) -> String {
        let (first, rest) = bytes.split_at(bytes.len().min(PRINTED));
        match rest.len() {
            0 => format!("{} {}", self.kind, form(first)),
            more => format!("{} {} and {more} bytes more", self.kind, form(first)),
        }
    }
}

impl fmt::Debug for Packet {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.data().map(piece_without_secrets), &self.segment) {
            (Some(bytes), _) => match readable(bytes, self.is_reply()) {
                Some(text) => write!(formatter, "{} \"{text}\"", self.kind),
                None => formatter.write_str(&self.with_data(bytes, shown)),
            },
            (None, Segment::Read { bytes, .. }) => write!(formatter, "has read {bytes} bytes"),
            (None, _) => formatter.write_str(self.kind),
        }
    }
}
