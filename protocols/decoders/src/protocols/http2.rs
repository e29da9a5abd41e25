//! The frames of one direction of an HTTP/2 connection, such as one of gRPC.

use httlib_hpack::Decoder;

/// The first bytes of a client.
pub const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// Length of a frame's head.
const HEAD: usize = 9;
const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const CONTINUATION: u8 = 9;
const END_STREAM: u8 = 0x1;
const END_HEADERS: u8 = 0x4;
const PADDED: u8 = 0x8;
const PRIORITY: u8 = 0x20;

/// Size of the table of headers until a client asks for more. None does.
const TABLE: u32 = 4096;

/// Longest frame that is kept until it is complete.
const LONGEST: usize = 64 * 1024;

/// One direction of a connection, of which all bytes are read in order.
pub struct Http2 {
    decoder: Decoder<'static>,
    /// The beginning of a frame.
    rest: Vec<u8>,
    /// Number of bytes of the current frame that are of no interest.
    skip: usize,
    /// The headers of a request, which several frames can contain.
    block: Vec<u8>,
    /// The stream ends with these headers.
    is_last_block: bool,
}

/// A frame of a stream. Headers count as one frame.
pub struct Frame {
    pub stream: u32,
    pub content: Content,
    /// Its sender writes no more to this stream.
    pub is_last: bool,
}

pub enum Content {
    /// Headers that cannot be decoded are empty.
    Headers(Headers),
    /// The beginning of so many bytes of a body.
    Data(usize),
    Reset,
}

/// The names and the values of headers.
#[derive(Default)]
pub struct Headers(Vec<(Vec<u8>, Vec<u8>, u8)>);

impl Headers {
    pub fn get(&self, name: &str) -> Option<&[u8]> {
        self.0.iter().rfind(|it| it.0 == name.as_bytes()).map(|it| &*it.1)
    }
}

impl Frame {
    /// The request that it begins. Headers that follow a body begin none.
    pub fn request(&self) -> Option<Request> {
        let Content::Headers(headers) = &self.content else { return None };
        let path = headers.get(":path").filter(|it| !it.is_empty())?.to_vec();
        let method = headers.get(":method").unwrap_or_default().to_vec();
        Some(Request { stream: self.stream, method, path })
    }
}

/// True if these are the first bytes of a server: its settings, of six bytes each.
pub fn begins_server(bytes: &[u8]) -> bool {
    matches!(bytes, [0, 0, length, SETTINGS, 0, 0, 0, 0, 0, ..] if length % 6 == 0)
}

/// A request.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Request {
    pub stream: u32,
    pub method: Vec<u8>,
    pub path: Vec<u8>,
}

impl Http2 {
    /// The direction of a client, if it begins with these bytes.
    pub fn begins(bytes: &[u8]) -> Option<Self> {
        bytes.starts_with(PREFACE).then(Http2::of_client)
    }

    pub fn of_client() -> Self {
        Http2 { skip: PREFACE.len(), ..Http2::of_server() }
    }

    pub fn of_server() -> Self {
        let (rest, skip, block, is_last_block) = Default::default();
        Http2 { decoder: Decoder::with_dynamic_size(TABLE), rest, skip, block, is_last_block }
    }

    /// Reads the next bytes of a client. Passes each request that is complete with them to `found`.
    pub fn read(&mut self, bytes: &[u8], mut found: impl FnMut(Request)) {
        self.read_frames(bytes, |frame| frame.request().into_iter().for_each(&mut found));
    }

    /// Reads the next bytes, and passes the frames of streams to `found`.
    pub fn read_frames(&mut self, mut bytes: &[u8], mut found: impl FnMut(Frame)) {
        loop {
            let skipped = self.skip.min(bytes.len());
            self.skip -= skipped;
            bytes = &bytes[skipped..];
            if bytes.is_empty() {
                return;
            }
            let missing = (HEAD - self.rest.len().min(HEAD)).min(bytes.len());
            self.rest.extend_from_slice(&bytes[..missing]);
            bytes = &bytes[missing..];
            if self.rest.len() < HEAD {
                return;
            }
            let length = u32::from_be_bytes([0, self.rest[0], self.rest[1], self.rest[2]]) as usize;
            let (kind, flags) = (self.rest[3], self.rest[4]);
            let (stream, is_last) = (stream_of(&self.rest), flags & END_STREAM != 0);
            if !matches!(kind, HEADERS | CONTINUATION) || length > LONGEST {
                match kind {
                    DATA => found(Frame { stream, content: Content::Data(length), is_last }),
                    RST_STREAM => found(Frame { stream, content: Content::Reset, is_last: true }),
                    _ => {}
                }
                self.skip = length;
                self.rest.clear();
                continue;
            }
            let missing = (HEAD + length - self.rest.len()).min(bytes.len());
            self.rest.extend_from_slice(&bytes[..missing]);
            bytes = &bytes[missing..];
            if self.rest.len() < HEAD + length {
                return;
            }
            let frame = std::mem::take(&mut self.rest);
            self.block.extend_from_slice(headers_in(&frame[HEAD..], kind, flags));
            if kind == HEADERS {
                self.is_last_block = is_last;
            }
            if flags & END_HEADERS != 0 {
                let content = Content::Headers(self.decode_block().unwrap_or_default());
                found(Frame { stream, content, is_last: self.is_last_block });
            }
        }
    }

    fn decode_block(&mut self) -> Option<Headers> {
        let (mut block, mut headers) = (std::mem::take(&mut self.block), Vec::new());
        // The decoder panics at a field that is cut off.
        skip_fields(&block)?;
        self.decoder.decode(&mut block, &mut headers).ok()?;
        Some(Headers(headers))
    }
}

fn stream_of(frame: &[u8]) -> u32 {
    u32::from_be_bytes([frame[5], frame[6], frame[7], frame[8]])
}

/// The stream of the first response in bytes that begin with a frame.
pub(super) fn answered_stream(mut bytes: &[u8]) -> Option<u32> {
    loop {
        let head = bytes.first_chunk::<HEAD>()?;
        if matches!(head[3], DATA | HEADERS) {
            return Some(stream_of(head));
        }
        bytes = bytes.get(HEAD + u32::from_be_bytes([0, head[0], head[1], head[2]]) as usize..)?;
    }
}

/// Reads past all fields of a block of headers (RFC 7541, section 6). Nothing if one is incomplete.
fn skip_fields(mut block: &[u8]) -> Option<()> {
    while let Some(first) = block.first() {
        let (bits, is_literal) = match first {
            0x80.. => (7, false),
            0x40.. => (6, true),
            0x20.. => (5, false),
            _ => (4, true),
        };
        let has_name = take_integer(&mut block, bits)? == 0;
        let strings = if is_literal { 1 + usize::from(has_name) } else { 0 };
        for _ in 0..strings {
            let length = take_integer(&mut block, 7)?;
            block = block.get(length..)?;
        }
    }
    Some(())
}

/// Takes an integer that begins in the lowest bits of a byte, and has at most four further bytes.
fn take_integer(bytes: &mut &[u8], bits: u32) -> Option<usize> {
    let most = (1 << bits) - 1;
    let mut value = usize::from(*bytes.split_off_first()?) & most;
    if value < most {
        return Some(value);
    }
    for shift in [0, 7, 14, 21] {
        let byte = *bytes.split_off_first()?;
        value += usize::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(value);
        }
    }
    None
}

/// The part of a frame's contents that consists of headers.
fn headers_in(contents: &[u8], kind: u8, flags: u8) -> &[u8] {
    let (mut before, mut after) = (0, 0);
    if kind == HEADERS && flags & PADDED != 0 {
        (before, after) = (1, usize::from(contents.first().copied().unwrap_or_default()));
    }
    if kind == HEADERS && flags & PRIORITY != 0 {
        before += 5;
    }
    contents.get(before..contents.len().saturating_sub(after)).unwrap_or_default()
}
