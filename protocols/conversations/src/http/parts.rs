//! Finds the heads, bodies and ends of the messages in one direction, and keeps none of them.

use crate::framing::{Lines, Lost, number, take_at_most};

pub(super) enum Event<'e> {
    FirstLine(&'e [u8]),
    /// The reader must now begin or omit the body.
    HeadEnd,
    /// A piece of the body, without the sizes of its chunks.
    Body(&'e [u8]),
    End,
}

#[derive(Default)]
pub(super) struct Parts {
    lines: Lines,
    next: Next,
    /// The value of `Content-Length`.
    length: Option<usize>,
    is_chunked: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Next {
    #[default]
    FirstLine,
    Header,
    /// So many bytes of the body or of a chunk.
    Data(usize),
    ChunkSize,
    Trailer,
}

impl Parts {
    pub(super) fn is_after_first_line(&self) -> bool {
        self.next != Next::FirstLine
    }

    pub(super) fn is_within_line(&self) -> bool {
        self.lines.is_within_line
    }

    /// Without a length, the body of a response ends with the connection, and a request has none.
    pub(super) fn begin_body(&mut self, is_response: bool) {
        self.next = match self.is_chunked {
            true => Next::ChunkSize,
            false => Next::Data(self.length.unwrap_or(if is_response { usize::MAX } else { 0 })),
        };
    }

    pub(super) fn omit_body(&mut self) {
        (self.next, self.is_chunked) = (Next::Data(0), false);
    }

    /// Returns nothing once all bytes are used.
    pub(super) fn next<'e, 'b: 'e>(
        &'e mut self,
        bytes: &mut &'b [u8],
    ) -> Result<Option<Event<'e>>, Lost> {
        loop {
            match self.next {
                Next::FirstLine => return Ok(self.read_first_line(bytes)),
                Next::Data(0) if self.is_chunked => self.next = Next::ChunkSize,
                Next::Data(0) => {
                    self.next = Next::FirstLine;
                    return Ok(Some(Event::End));
                }
                _ if bytes.is_empty() => return Ok(None),
                Next::Data(missing) => {
                    let data = take_at_most(bytes, missing);
                    self.next = Next::Data(missing - data.len());
                    return Ok(Some(Event::Body(data)));
                }
                Next::Header => {
                    if self.read_header(bytes)? {
                        return Ok(Some(Event::HeadEnd));
                    }
                }
                Next::ChunkSize => self.read_chunk_size(bytes)?,
                Next::Trailer if self.lines.next(bytes).is_some_and(<[u8]>::is_empty) => {
                    self.omit_body();
                }
                Next::Trailer => {}
            }
        }
    }

    fn read_first_line<'e, 'b: 'e>(&'e mut self, bytes: &mut &'b [u8]) -> Option<Event<'e>> {
        if !self.lines.is_within_line {
            // Some clients write an empty line after a body.
            *bytes = bytes.trim_ascii_start();
        }
        let line = self.lines.next(bytes)?;
        (self.next, self.length, self.is_chunked) = (Next::Header, None, false);
        Some(Event::FirstLine(line))
    }

    /// Returns true at the end of the head.
    fn read_header(&mut self, bytes: &mut &[u8]) -> Result<bool, Lost> {
        let Some(line) = self.lines.next(bytes) else { return Ok(false) };
        let value = |name: &[u8]| {
            let (start, value) = line.split_at_checked(name.len())?;
            start.eq_ignore_ascii_case(name).then(|| value.trim_ascii())
        };
        if let Some(length) = value(b"content-length:") {
            self.length = Some(number(length, 10)?);
        } else if let Some(codings) = value(b"transfer-encoding:") {
            self.is_chunked =
                codings.last_chunk::<7>().is_some_and(|it| it.eq_ignore_ascii_case(b"chunked"));
        }
        Ok(line.is_empty())
    }

    fn read_chunk_size(&mut self, bytes: &mut &[u8]) -> Result<(), Lost> {
        // An empty line ends the previous chunk.
        let Some(line @ [_, ..]) = self.lines.next(bytes) else { return Ok(()) };
        let size = line.split(|byte| *byte == b';').next().unwrap_or_default();
        self.next = match number(size.trim_ascii(), 16)? {
            0 => Next::Trailer,
            size => Next::Data(size),
        };
        Ok(())
    }
}
