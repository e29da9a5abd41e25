//! The state of a TCP socket that does not listen.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

use stormglass_decoders::protocols::Dialogue;
use stormglass_machine::Time;

use super::address::Route;
use super::division::{Division, PART_INTERVAL};
use super::kinds::{Names, names_of};
use super::options::TCP_BUFFER;
use super::timers::Timers;
use crate::descriptors::ObjectId;
use crate::descriptors::buffer::Buffer;
use crate::descriptors::epoll::Readiness;
use crate::{Errno, Result};

/// Number of bytes after which small buffers have grown to the default size, as Linux tunes them.
const GROWN_AFTER: u64 = 256 * 1024;
/// Number of unacknowledged bytes that the smallest send buffer of Linux takes.
const ALWAYS_TAKEN: u64 = 2048;

/// A TCP socket.
pub(crate) struct Stream {
    /// The address that the program has given it.
    pub(super) bound: Option<SocketAddr>,
    pub(super) route: Option<Route>,
    pub(super) phase: Phase,
    /// Identifies the connection, also after a restart that uses its ports again.
    pub(super) connection: u32,
    pub(super) names: &'static Names,
    /// The socket accepted the connection; the other side asked for it.
    pub(super) is_service: bool,
    /// A program has asked for the connection, and no command or probe of the test.
    pub(super) is_of_program: bool,
    /// The acceptance of the other side has arrived.
    pub(super) is_accepted: bool,
    /// `connect` or `accept` has told the program that the connection exists.
    pub(super) is_reported: bool,
    /// The network has forgotten the connection: no packet reaches the other side.
    pub(super) is_forgotten: bool,
    pub(super) error: Option<Errno>,
    pub(super) dialogue: Dialogue,
    pub(super) timers: Timers,
    pub(super) input: Input,
    pub(super) output: Output,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// Not connected yet.
    New,
    /// Asks for a connection.
    Connecting,
    /// Has accepted it, and waits for the confirmation.
    Accepting,
    Open,
    /// Reset, refused or timed out.
    Broken,
}

/// The direction to this node.
#[derive(Default)]
pub(super) struct Input {
    /// Number of the next segment.
    next: u32,
    /// Segments that came before earlier ones. `None` is the end.
    early: BTreeMap<u32, Option<Vec<u8>>>,
    /// The missing parts of the last segment, the last part first, with the time at which the next one arrives. Later
    /// segments wait for them.
    pub(super) late: Option<(Time, Vec<Vec<u8>>)>,
    pub(super) buffer: Buffer,
    /// The size to which a fault has shrunk the receive buffer.
    pub(super) small: Option<u32>,
    /// The size of the receive buffer that the other side has been told.
    pub(super) window: u32,
    pub(super) is_ended: bool,
    /// The program reads no more.
    pub(super) is_shut: bool,
    /// Number of bytes that the program has read, and that the other side knows of.
    pub(super) read: u64,
    reported: u64,
    pub(super) urgent: Option<Urgent>,
    /// The next byte that arrives is urgent.
    pub(super) expects_urgent: bool,
    /// `SO_OOBINLINE` is on.
    pub(super) has_urgent_inline: bool,
}

/// The direction from this node.
#[derive(Default)]
pub(super) struct Output {
    /// Number of the next segment.
    pub(super) next: u32,
    pub(super) written: u64,
    /// Number of bytes that were written before the last packet of the other side.
    pub(super) acknowledged: u64,
    /// Number of bytes that the other side has read, as far as known.
    pub(super) read: u64,
    /// The size of the send buffer, if the program has chosen one.
    pub(super) buffer: Option<u32>,
    /// The size to which a fault has shrunk both buffers.
    pub(super) small: Option<u32>,
    /// The size of the other side's receive buffer.
    pub(super) window: u32,
    pub(super) is_ended: bool,
    /// It has ended before the other direction, which leads to `TIME_WAIT`.
    pub(super) has_ended_first: bool,
    /// The last segment, as long as it can take more: step and place among the actions.
    pub(super) unsent: Option<(u64, usize)>,
    /// The fault of the next segment to this node.
    pub(super) division: Option<Division>,
}

impl Stream {
    /// Linux's number of its state. An end counts as acknowledged as soon as it is sent.
    pub(crate) fn state(&self) -> u8 {
        const ESTABLISHED: u8 = 1;
        const SYN_SENT: u8 = 2;
        const SYN_RECV: u8 = 3;
        const FIN_WAIT2: u8 = 5;
        const CLOSE: u8 = 7;
        const CLOSE_WAIT: u8 = 8;
        match (self.phase, self.input.is_ended, self.output.is_ended) {
            (Phase::Connecting, ..) => SYN_SENT,
            (Phase::Accepting, ..) => SYN_RECV,
            (Phase::Open, false, false) => ESTABLISHED,
            (Phase::Open, false, true) => FIN_WAIT2,
            (Phase::Open, true, false) => CLOSE_WAIT,
            _ => CLOSE,
        }
    }

    pub(super) fn new(bound: Option<SocketAddr>) -> Self {
        Stream {
            bound,
            route: None,
            phase: Phase::New,
            connection: 0,
            names: names_of(0),
            is_service: false,
            is_of_program: false,
            is_accepted: false,
            is_reported: false,
            is_forgotten: false,
            error: None,
            dialogue: Dialogue::default(),
            timers: Timers::default(),
            input: Input { window: TCP_BUFFER, ..Input::default() },
            output: Output { window: TCP_BUFFER, ..Output::default() },
        }
    }

    /// Begins the handshake, on either side.
    pub(super) fn begin(&mut self, route: Route, number: u32, phase: Phase, names: &'static Names) {
        (self.route, self.connection, self.phase, self.names) = (Some(route), number, phase, names);
        self.is_service = phase == Phase::Accepting;
        self.is_reported = self.is_service;
    }

    pub(super) fn route(&self) -> Route {
        self.route.expect("a connection has two sides")
    }

    /// True if both sides are on this node.
    #[inline]
    pub(super) fn is_internal(&self) -> bool {
        self.route.as_ref().is_some_and(Route::is_internal)
    }

    /// True if the connection is open in at least one direction.
    pub(crate) fn is_connected(&self) -> bool {
        self.phase == Phase::Open && !(self.input.is_ended && self.output.is_ended)
    }

    /// Takes a segment, which may come too early or for the second time. `None` is the end.
    #[inline(always)]
    pub(super) fn receive(&mut self, nth: u32, bytes: Option<Vec<u8>>, kind: &'static str) {
        if nth < self.input.next {
            return;
        }
        if self.is_service && bytes.is_some() && kind != self.names.to.data {
            self.dialogue.request = Some(kind);
        }
        if nth > self.input.next || self.input.late.is_some() {
            self.input.early.insert(nth, bytes);
        } else {
            self.advance(bytes);
        }
    }

    /// Takes these bytes, and treats all further data as duplicates. Returns the number that the end of the stream must have.
    pub(super) fn receive_last(&mut self, bytes: Vec<u8>) -> u32 {
        if !bytes.is_empty() {
            self.append(bytes);
        }
        self.input.next = u32::MAX - 1;
        self.input.next
    }

    /// Takes the next late part of a segment, if its time has come. False otherwise.
    pub(super) fn receive_late(&mut self, now: Time) -> bool {
        let Some((_, mut parts)) = self.input.late.take_if(|(due, _)| *due <= now) else {
            return false;
        };
        self.append(parts.pop().expect("a late segment has a part"));
        if !parts.is_empty() {
            self.input.late = Some((now + PART_INTERVAL, parts));
        } else if let Some(next) = self.input.early.remove(&self.input.next) {
            self.advance(next);
        }
        true
    }

    /// Takes all late parts at once, and the segments that have waited for them.
    pub(super) fn receive_all_late(&mut self) {
        while let Some((due, _)) = self.input.late {
            self.receive_late(due);
        }
    }

    /// True if no data has passed in either direction.
    pub(super) fn is_unused(&self) -> bool {
        self.output.written == 0 && self.input.read == 0 && self.unread() == 0
    }

    /// Takes the next segment, and those that have waited for it.
    #[inline(always)]
    fn advance(&mut self, mut bytes: Option<Vec<u8>>) {
        loop {
            self.input.next += 1;
            match bytes {
                Some(bytes) => self.append(bytes),
                None => self.input.is_ended = true,
            }
            if self.input.early.is_empty() {
                return;
            }
            let Some(next) = self.input.early.remove(&self.input.next) else { return };
            bytes = next;
        }
    }

    /// True if a segment is the next one, and no later one waits for it.
    pub(super) fn is_next(&self, nth: u32) -> bool {
        nth == self.input.next && self.input.early.is_empty() && self.input.late.is_none()
    }

    /// Takes the next bytes of the other side.
    #[inline(always)]
    pub(super) fn append(&mut self, bytes: Vec<u8>) {
        if bytes.is_empty() || self.input.expects_urgent {
            self.input.note_urgent(&bytes);
        }
        if self.is_service {
            self.dialogue.hear(&bytes);
        }
        self.input.buffer.push(bytes);
    }

    /// The error that a reset leaves.
    pub(super) fn error_of_reset(&self) -> Option<Errno> {
        match (self.input.is_ended, self.output.is_ended) {
            _ if self.phase == Phase::Connecting => Some(Errno::ECONNREFUSED),
            (true, true) => None,
            (true, false) => Some(Errno::EPIPE),
            (false, _) => Some(Errno::ECONNRESET),
        }
    }

    /// Number of bytes that wait to be read.
    pub(crate) fn unread(&self) -> usize {
        self.input.buffer.len()
    }

    /// The bytes that a read of at most `length` returns, if they lie together. None of them if it would wait. `None`
    /// for any other result.
    #[inline(always)]
    pub(crate) fn readable(&self, length: usize) -> Option<&[u8]> {
        let Input { buffer, is_ended, is_shut, urgent, .. } = &self.input;
        let is_open = self.phase == Phase::Open && !is_ended && !is_shut && self.error.is_none();
        buffer.front().get(..length.min(buffer.len())).filter(|_| is_open && urgent.is_none())
    }

    /// Counts so many bytes as read.
    pub(super) fn skip(&mut self, count: usize) {
        self.input.buffer.skip(count);
        self.input.read += count as u64;
    }

    /// Reads bytes. Returns their number; 0 is the end.
    pub(super) fn read(&mut self, into: &mut [u8], peek: bool) -> Result<usize> {
        let has_mark = self.input.urgent.is_some();
        if has_mark && let Some(count) = self.input.read_around_mark(into, peek) {
            return Ok(count);
        }
        let Input { buffer, is_ended, is_shut, read, .. } = &mut self.input;
        if !buffer.is_empty() && !has_mark {
            if peek {
                return Ok(buffer.peek(into));
            }
            let count = buffer.read(into);
            *read += count as u64;
            return Ok(count);
        }
        // The end of the data has come before any reset.
        if let Some(error) = self.error.take_if(|_| !*is_ended) {
            return Err(error);
        }
        match self.phase {
            Phase::Broken => Ok(0),
            _ if *is_ended || *is_shut => Ok(0),
            Phase::New => Err(Errno::ENOTCONN),
            _ => Err(Errno::EAGAIN),
        }
    }

    /// The number of bytes that this side has read, if the other side should learn it.
    #[inline(always)]
    pub(super) fn report_read(&mut self) -> Option<u64> {
        let most = self.default_buffer(true);
        let Input { read, reported, window, .. } = &mut self.input;
        // The network may have lost the notice of a larger buffer.
        let is_due = *read - *reported >= u64::from(most.min(*window));
        (is_due && self.phase == Phase::Open).then(|| {
            *reported = *read;
            *read
        })
    }

    /// The number of these bytes that can be written now. Counts them as written.
    pub(super) fn write(&mut self, length: usize) -> Result<usize> {
        match self.phase {
            Phase::Connecting | Phase::Accepting => return Err(Errno::EAGAIN),
            Phase::Open if !self.output.is_ended => {}
            _ => return Err(self.error.take().unwrap_or(Errno::EPIPE)),
        }
        let most = self.output.buffer.map_or(u64::MAX, u64::from);
        let count = (length as u64).min(self.room()).min(most);
        self.output.written += count;
        if count == 0 && length > 0 { Err(Errno::EAGAIN) } else { Ok(count as usize) }
    }

    /// True if a [write](Stream::write) takes all of so many bytes, and they go to another node.
    #[inline(always)]
    pub(crate) fn sends_whole(&self, length: usize) -> bool {
        let most = self.output.buffer.map_or(u64::MAX, u64::from);
        self.sends() && length as u64 <= self.room().min(most)
    }

    /// True if its direction to another node is open.
    #[inline(always)]
    fn sends(&self) -> bool {
        self.phase == Phase::Open && !self.output.is_ended && !self.is_internal()
    }

    /// Number of bytes that the buffers of both sides still take.
    #[inline(always)]
    pub(super) fn room(&self) -> u64 {
        let Output { buffer, window, written, read, .. } = self.output;
        let default = self.default_buffer(false);
        let window = if default < TCP_BUFFER { default } else { window };
        let size = u64::from(buffer.unwrap_or(default)) + u64::from(window);
        size.saturating_sub(written.saturating_sub(read))
    }

    /// The size of the receive or the send buffer, unless the program chooses one.
    pub(crate) fn default_buffer(&self, is_reading: bool) -> u32 {
        // Both sides count the reported bytes, so the reader never grows long before the writer learns it.
        let (small, reported) = match is_reading {
            true => (self.input.small, self.input.reported),
            false => (self.output.small, self.output.read),
        };
        small.filter(|_| reported < GROWN_AFTER).unwrap_or(TCP_BUFFER)
    }

    /// The fewest bytes that Linux could take of a write that does not block. `None` if the write cannot be
    /// shorter than it is without a fault.
    pub(crate) fn shortest_write(&self, length: usize) -> Option<usize> {
        let Output { written, acknowledged, .. } = self.output;
        let least = ALWAYS_TAKEN.saturating_sub(written - acknowledged).max(1);
        (self.sends() && least < self.room().min(length as u64)).then_some(least as usize)
    }

    #[inline(always)]
    pub(crate) fn readiness(&self) -> Readiness {
        let ended = self.input.is_ended || self.input.is_shut;
        match self.phase {
            Phase::New => Readiness::OUT | Readiness::HUP,
            Phase::Connecting | Phase::Accepting => Readiness::default(),
            Phase::Broken => {
                Readiness::IN
                    | Readiness::OUT
                    | Readiness::HUP
                    | Readiness::RDHUP
                    | Readiness::ERR.when(self.error.is_some())
                    | Readiness::PRI.when(self.input.has_urgent_byte())
            }
            Phase::Open => {
                let input = match self.input.urgent {
                    None => Readiness::IN.when(self.unread() > 0 || ended),
                    Some(_) => {
                        Readiness::IN.when(self.input.has_ordinary_data() || ended)
                            | Readiness::PRI.when(self.input.has_urgent_byte())
                    }
                };
                input
                    | Readiness::OUT.when(self.room() > 0 || self.output.is_ended)
                    | Readiness::RDHUP.when(ended)
                    | Readiness::HUP.when(ended && self.output.is_ended)
            }
        }
    }
}

/// A TCP socket that listens.
pub(crate) struct Listener {
    pub(crate) local: SocketAddr,
    /// Connections that the program has not accepted yet, the oldest first.
    pub(crate) waiting: VecDeque<ObjectId>,
    /// If more connections than this wait, further ones get no answer.
    pub(super) backlog: usize,
}

impl Listener {
    /// Names the event for which a thread waits at it.
    pub(crate) fn describe(&self) -> String {
        let event = format!("a new connection on port {}", self.local.port());
        match self.waiting.len() {
            0 => event,
            count if count > self.backlog => {
                format!("{event} (but its backlog is full: it has not accepted {count})")
            }
            count => format!("{event} (but it has not accepted {count})"),
        }
    }
}

/// The latest urgent byte of a connection, until the program has read past its place, the *mark*.
#[derive(Clone, Copy)]
pub(super) struct Urgent {
    /// Number of the bytes before it, since the beginning.
    pub(super) mark: u64,
    /// `None` once the program has received it with `MSG_OOB`.
    pub(super) byte: Option<u8>,
    /// The owner of the socket still has to get `SIGURG`.
    pub(super) is_new: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn segments_are_put_in_order_and_repeated_ones_ignored() {
        let mut stream = Stream { phase: Phase::Open, ..Stream::new(None) };
        stream.receive(1, Some(b"cd".to_vec()), "");
        stream.receive(2, None, "");
        let mut read = [0; 8];
        assert_eq!(stream.read(&mut read, false), Err(Errno::EAGAIN));
        stream.receive(0, Some(b"ab".to_vec()), "");
        stream.receive(1, Some(b"cd".to_vec()), "");
        assert_eq!((stream.read(&mut read, false), &read[..4]), (Ok(4), &b"abcd"[..]));
        assert_eq!(stream.read(&mut read, false), Ok(0));
    }

    #[test]
    fn a_writer_waits_for_a_reader_that_is_slow() {
        let mut stream = Stream { phase: Phase::Open, ..Stream::new(None) };
        assert_eq!(stream.write(usize::MAX), Ok(256 * 1024));
        assert_eq!(stream.write(1), Err(Errno::EAGAIN));
        assert!((stream.readiness() & Readiness::OUT).is_none());
        stream.output.read = 100;
        assert_eq!(stream.write(200), Ok(100));
    }
}
