//! TCP sockets that do not listen.

use std::collections::BTreeMap;
use std::net::SocketAddrV4;

use crate::descriptors::buffer::Buffer;
use crate::descriptors::epoll::Readiness;
use crate::network::http2::Http2;
use crate::network::kinds::{Names, kind_of, kind_of_request, kind_of_response};
use crate::{Errno, Result};

/// Most bytes that one side writes before the other has read them.
pub(crate) const WINDOW: u64 = 256 * 1024;

/// A TCP socket.
pub(crate) struct Stream {
    pub(crate) local: Option<SocketAddrV4>,
    pub(crate) remote: Option<SocketAddrV4>,
    pub(crate) phase: Phase,
    /// Identifies the connection, also after a restart that uses its ports again.
    pub(crate) connection: u32,
    pub(crate) names: &'static Names,
    /// The socket accepted the connection; the other side asked for it.
    pub(crate) is_service: bool,
    pub(crate) error: Option<Errno>,
    /// The other side has refused the connection, so the socket may connect again.
    pub(crate) is_refused: bool,
    /// The network has forgotten the connection: no packet reaches the other side.
    pub(crate) is_forgotten: bool,
    /// The requests that this side writes, if it speaks HTTP/2.
    pub(crate) http2: Option<Box<Http2>>,
    /// The name of the latest request to this side.
    pub(crate) request: Option<&'static str>,
    pub(crate) input: Input,
    pub(crate) output: Output,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Not connected yet.
    New,
    /// Asks for a connection.
    Connecting,
    /// Has accepted it, and waits for the confirmation.
    Accepting,
    Open,
    /// Reset.
    Broken,
}

/// The direction to this node.
#[derive(Default)]
pub(crate) struct Input {
    /// Number of the next segment.
    next: u32,
    /// Segments that came before earlier ones. Nothing is the end.
    early: BTreeMap<u32, Option<Vec<u8>>>,
    buffer: Buffer,
    is_ended: bool,
    /// The program reads no more.
    pub(crate) is_shut: bool,
    /// Number of bytes that the program has read, and that the other side knows of.
    read: u64,
    reported: u64,
}

/// The direction from this node.
#[derive(Default)]
pub(crate) struct Output {
    /// Number of the next segment.
    pub(crate) next: u32,
    written: u64,
    /// Number of bytes that the other side has read, as far as known.
    pub(crate) read: u64,
    pub(crate) is_ended: bool,
    /// The last segment, as long as it can take more: step and place among the actions.
    pub(crate) unsent: Option<(u64, usize)>,
}

impl Stream {
    pub(crate) fn new(names: &'static Names) -> Self {
        Stream {
            local: None,
            remote: None,
            phase: Phase::New,
            connection: 0,
            names,
            is_service: false,
            error: None,
            is_refused: false,
            is_forgotten: false,
            http2: None,
            request: None,
            input: Input::default(),
            output: Output::default(),
        }
    }

    /// Takes a segment, which may come too early or for the second time. Nothing is the end.
    pub(crate) fn receive(&mut self, nth: u32, bytes: Option<Vec<u8>>) {
        let input = &mut self.input;
        if nth < input.next {
            return;
        }
        input.early.insert(nth, bytes);
        while let Some(segment) = input.early.remove(&input.next) {
            input.next += 1;
            match segment {
                Some(bytes) => input.buffer.push(bytes),
                None => input.is_ended = true,
            }
        }
    }

    /// True if a segment is the next one, and no later one waits for it.
    pub(crate) fn is_next(&self, nth: u32) -> bool {
        nth == self.input.next && self.input.early.is_empty()
    }

    /// Takes bytes that belong to the last segment.
    pub(crate) fn receive_rest(&mut self, bytes: Vec<u8>) {
        self.input.buffer.push(bytes);
    }

    /// Keeps the name of an arriving segment if it begins a new request.
    pub(crate) fn note_request(&mut self, nth: u32, kind: &'static str) {
        if self.is_service && nth >= self.input.next && kind != self.names.to.data {
            self.request = Some(kind);
        }
    }

    /// The name of data that this side writes next.
    pub(crate) fn name_of(&mut self, bytes: &[u8]) -> &'static str {
        if self.output.next == 0 && !self.is_service {
            self.http2 = Http2::begins(bytes).map(Box::new);
        }
        match &mut self.http2 {
            Some(http2) => match http2.read(bytes) {
                Some(request) => kind_of_request(self.names, &request),
                None => self.names.to.data,
            },
            None if self.is_service => kind_of_response(self.names, self.request, bytes),
            None => kind_of(self.names, bytes),
        }
    }

    /// Breaks the connection, since the other side has reset it.
    pub(crate) fn reset(&mut self) {
        self.is_refused = self.phase == Phase::Connecting;
        self.error = Some(match self.phase {
            Phase::Connecting => Errno::ECONNREFUSED,
            _ if self.input.is_ended && !self.output.is_ended => Errno::EPIPE,
            _ => Errno::ECONNRESET,
        });
        self.phase = Phase::Broken;
    }

    pub(crate) fn has_unread(&self) -> bool {
        !self.input.buffer.is_empty()
    }

    /// Reads bytes. Returns their number; 0 is the end.
    pub(crate) fn read(&mut self, into: &mut [u8], peek: bool) -> Result<usize> {
        let Input { buffer, is_ended, is_shut, read, .. } = &mut self.input;
        if !buffer.is_empty() {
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
    pub(crate) fn report_read(&mut self) -> Option<u64> {
        let Input { read, reported, .. } = &mut self.input;
        let is_due = *read - *reported >= WINDOW / 2;
        is_due.then(|| {
            *reported = *read;
            *read
        })
    }

    /// The number of these bytes that can be written now. Counts them as written.
    pub(crate) fn write(&mut self, length: usize) -> Result<usize> {
        match self.phase {
            Phase::New => return Err(Errno::ENOTCONN),
            Phase::Connecting | Phase::Accepting => return Err(Errno::EAGAIN),
            Phase::Broken => return Err(self.error.take().unwrap_or(Errno::EPIPE)),
            Phase::Open if self.output.is_ended => return Err(Errno::EPIPE),
            Phase::Open => {}
        }
        let count = (length as u64).min(self.room());
        self.output.written += count;
        if count == 0 && length > 0 { Err(Errno::EAGAIN) } else { Ok(count as usize) }
    }

    fn room(&self) -> u64 {
        WINDOW.saturating_sub(self.output.written.saturating_sub(self.output.read))
    }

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
            }
            Phase::Open => {
                Readiness::IN.when(self.has_unread() || ended)
                    | Readiness::OUT.when(self.room() > 0)
                    | Readiness::RDHUP.when(ended)
                    | Readiness::HUP.when(ended && self.output.is_ended)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::kinds::names_of;

    #[test]
    fn segments_are_put_in_order_and_repeated_ones_ignored() {
        let mut stream = Stream { phase: Phase::Open, ..Stream::new(names_of(1)) };
        stream.receive(1, Some(b"cd".to_vec()));
        stream.receive(2, None);
        let mut read = [0; 8];
        assert_eq!(stream.read(&mut read, false), Err(Errno::EAGAIN));
        stream.receive(0, Some(b"ab".to_vec()));
        stream.receive(1, Some(b"cd".to_vec()));
        assert_eq!((stream.read(&mut read, false), &read[..4]), (Ok(4), &b"abcd"[..]));
        assert_eq!(stream.read(&mut read, false), Ok(0));
    }

    #[test]
    fn a_writer_waits_for_a_reader_that_is_slow() {
        let mut stream = Stream { phase: Phase::Open, ..Stream::new(names_of(1)) };
        assert_eq!(stream.write(usize::MAX), Ok(WINDOW as usize));
        assert_eq!(stream.write(1), Err(Errno::EAGAIN));
        assert!((stream.readiness() & Readiness::OUT).is_none());
        stream.output.read = 100;
        assert_eq!(stream.write(200), Ok(100));
    }
}
