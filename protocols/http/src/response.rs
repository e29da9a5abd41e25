//! Reads a response from the bytes that have arrived.

use std::fmt;

use httparse::{EMPTY_HEADER, Header, ParserConfig, Status};

use crate::body::{self, Framing};

const MOST_HEADERS: usize = 200;

/// Largest body after decompression, in bytes.
const LARGEST: usize = 16 << 20;

/// Number of characters of a body that a message repeats.
const QUOTED: usize = 160;

/// A whole response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    /// Its status code.
    pub status: u16,
    /// Names and values, in their order.
    pub headers: Vec<(String, String)>,
    /// Without the sizes of its chunks, and decompressed.
    pub body: Vec<u8>,
    /// The compressions of a body that could not be decompressed.
    pub codings: Vec<String>,
    /// Only the end of the connection has marked the end of the body. A crash of the server looks the same.
    pub may_be_cut: bool,
}

impl Response {
    /// Its body as [text](body::text), without a byte order mark and the spaces around it.
    ///
    /// # Errors
    ///
    /// The problem with its remedy, if the body is still compressed.
    pub fn text(&self) -> Result<String, String> {
        match self.codings.is_empty() {
            true => Ok(body::text(&self.body).trim_start_matches('\u{feff}').trim().to_owned()),
            false => Err(
                "the client can decompress only valid gzip, deflate, br and zstd, up to 16 MiB; \
                add Accept-Encoding = \"identity\" to `clients.headers`"
                    .to_owned(),
            ),
        }
    }
}

/// Reads one response. It keeps its position, so that it reads a long body only once.
#[derive(Debug, Default)]
pub struct ResponseReader {
    position: usize,
    /// The response so far, once its head is complete.
    begun: Option<(Response, Framing)>,
}

impl ResponseReader {
    /// Continues with all `bytes` that have arrived. Returns `None` if more are needed.
    ///
    /// `is_ended` says that the server has closed the connection.
    ///
    /// # Errors
    ///
    /// If the bytes are no HTTP.
    pub fn read(
        &mut self,
        bytes: &[u8],
        is_head: bool,
        is_ended: bool,
    ) -> Result<Option<Response>, String> {
        if self.begun.is_none() {
            self.begun = self.read_head(bytes, is_head)?;
        }
        let Some((response, framing)) = &mut self.begun else { return Ok(None) };
        let mut rest = &bytes[self.position..];
        let is_whole = framing.read(&mut rest, &mut response.body)?
            || *framing == Framing::Trailers
            || *framing == Framing::Close && is_ended;
        self.position = bytes.len() - rest.len();
        if !is_whole {
            return Ok(None);
        }
        if let Some(plain) = body::decompressed(&response.body, &response.codings, LARGEST) {
            (response.body, response.codings) = (plain, Vec::new());
        }
        Ok(self.begun.take().map(|(response, _)| response))
    }

    /// Skips interim responses, and reads the head of the final one.
    fn read_head(
        &mut self,
        bytes: &[u8],
        is_head: bool,
    ) -> Result<Option<(Response, Framing)>, String> {
        let mut parser = ParserConfig::default();
        parser
            .allow_obsolete_multiline_headers_in_responses(true)
            .allow_spaces_after_header_name_in_responses(true)
            .allow_multiple_spaces_in_response_status_delimiters(true);
        loop {
            let mut headers = [EMPTY_HEADER; MOST_HEADERS];
            let mut head = httparse::Response::new(&mut headers);
            let parsed = parser.parse_response(&mut head, &bytes[self.position..]);
            let parsed = parsed.map_err(|error| error.to_string())?;
            let (Status::Complete(length), Some(status)) = (parsed, head.code) else {
                return Ok(None);
            };
            self.position += length;
            if status < 200 {
                continue;
            }
            let text = |it: &Header<'_>| (it.name.into(), String::from_utf8_lossy(it.value).into());
            let (headers, body) = (Vec::from_iter(head.headers.iter().map(text)), Vec::new());
            let framing = Framing::of_response(is_head, status, &headers)?;
            let (codings, may_be_cut) = (body::codings(&headers), framing == Framing::Close);
            return Ok(Some((Response { status, headers, body, codings, may_be_cut }, framing)));
        }
    }
}

/// Its status and the beginning of its body, on one line.
impl fmt::Display for Response {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(coding) = self.codings.last().filter(|_| !self.body.is_empty()) {
            return write!(formatter, "HTTP {} with a body in {coding:?}", self.status);
        }
        let body = String::from_utf8_lossy(&self.body);
        let mut letters = body.split_whitespace().flat_map(|word| " ".chars().chain(word.chars()));
        let quoted = String::from_iter(letters.by_ref().take(QUOTED));
        write!(formatter, "HTTP {}{quoted}{}", self.status, letters.next().map_or("", |_| "…"))
    }
}
