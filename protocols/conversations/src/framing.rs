//! Cuts a stream into lines, or into frames with a length. Only a line or frame that spans segments is copied.

/// The bytes break the rules of their protocol, or the connection changes to one that cannot be followed.
pub(crate) struct Lost;

/// A larger buffer is freed after its use.
const KEPT_CAPACITY: usize = 4096;

/// Takes the first bytes, as far as they are there.
pub(crate) fn take_at_most<'b>(bytes: &mut &'b [u8], most: usize) -> &'b [u8] {
    let (taken, rest) = bytes.split_at(most.min(bytes.len()));
    *bytes = rest;
    taken
}

/// The number that some digits spell.
pub(crate) fn number(digits: &[u8], radix: u32) -> Result<usize, Lost> {
    usize::from_str_radix(str::from_utf8(digits).or(Err(Lost))?, radix).or(Err(Lost))
}

/// Reads lines.
#[derive(Default)]
pub(crate) struct Lines {
    buffer: Vec<u8>,
    pub(crate) is_within_line: bool,
}

impl Lines {
    /// The rest of a longer line is dropped.
    pub(crate) const LONGEST: usize = 4096;

    /// The next line without its end. Returns nothing once all bytes are used.
    pub(crate) fn next<'l, 'b: 'l>(&'l mut self, bytes: &mut &'b [u8]) -> Option<&'l [u8]> {
        if !self.is_within_line {
            self.buffer.clear();
        }
        let end = bytes.iter().position(|byte| *byte == b'\n');
        let mut part = take_at_most(bytes, end.unwrap_or(usize::MAX));
        take_at_most(bytes, 1);
        let mut line = take_at_most(&mut part, Self::LONGEST - self.buffer.len());
        if self.is_within_line || end.is_none() {
            self.buffer.extend_from_slice(line);
            line = &self.buffer;
        }
        self.is_within_line = end.is_none() && !line.is_empty();
        end.map(|_| line.strip_suffix(b"\r").unwrap_or(line))
    }
}

/// The layout of the frames in one direction.
pub(crate) struct Format {
    /// Length of a header.
    pub(crate) header: usize,
    /// Gives the length of the content, from the header.
    pub(crate) length: fn(&[u8]) -> Option<usize>,
    /// Gives the number of bytes of the content that matter, from the header and the first byte after it. At least 1.
    pub(crate) kept: fn(&[u8]) -> usize,
}

pub(crate) struct Frame<'f> {
    pub(crate) header: &'f [u8],
    /// The beginning of the content.
    pub(crate) content: &'f [u8],
    /// Length of the whole content.
    pub(crate) length: usize,
}

impl<'f> Frame<'f> {
    fn new(bytes: &'f [u8], length: usize, format: &Format) -> Frame<'f> {
        let (header, mut content) = bytes.split_at(format.header);
        let kept = if length == 0 { 0 } else { (format.kept)(bytes) };
        Frame { header, content: take_at_most(&mut content, kept), length }
    }

    pub(crate) fn is_cut(&self) -> bool {
        self.content.len() < self.length
    }
}

/// Reads frames.
#[derive(Default)]
pub(crate) struct Frames {
    buffer: Vec<u8>,
    /// Number of bytes of the current frame that have been read.
    seen: usize,
}

impl Frames {
    pub(crate) fn is_within_frame(&self) -> bool {
        self.seen > 0
    }

    /// The next frame that is complete. Returns nothing once all bytes are used.
    pub(crate) fn next<'f, 'b: 'f>(
        &'f mut self,
        bytes: &mut &'b [u8],
        format: &Format,
    ) -> Result<Option<Frame<'f>>, Lost> {
        let header = format.header;
        if self.seen == 0 {
            self.buffer.clear();
            self.buffer.shrink_to(KEPT_CAPACITY);
            if let Some(length) = bytes.get(..header).and_then(format.length)
                && let Some(whole) = bytes.split_off(..header + length)
            {
                return Ok(Some(Frame::new(whole, length, format)));
            }
        }
        self.copy(bytes, header, header);
        let Some(length) = self.buffer.get(..header).map(format.length) else { return Ok(None) };
        let length = length.ok_or(Lost)?;
        self.copy(bytes, header + length.min(1), usize::MAX);
        if self.seen > header {
            self.copy(bytes, header + length, header + (format.kept)(&self.buffer));
        }
        if self.seen < header + length {
            return Ok(None);
        }
        self.seen = 0;
        Ok(Some(Frame::new(&self.buffer, length, format)))
    }

    /// Reads up to a position in the frame, and fills the buffer up to a length.
    fn copy(&mut self, bytes: &mut &[u8], end: usize, most: usize) {
        let mut part = take_at_most(bytes, end.saturating_sub(self.seen));
        self.seen += part.len();
        let free = most.saturating_sub(self.buffer.len());
        self.buffer.extend_from_slice(take_at_most(&mut part, free));
    }
}
