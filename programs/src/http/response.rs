//! Reads a response from the bytes that have arrived.

use std::fmt;

use httparse::{EMPTY_HEADER, Header, ParserConfig, Status, parse_chunk_size};

const MOST_HEADERS: usize = 200;

/// Number of characters of a body that a message repeats.
const QUOTED: usize = 160;

/// A whole response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    /// Its status code.
    pub status: u16,
    /// Names and values, in their order.
    pub headers: Vec<(String, String)>,
    /// Without the sizes of its chunks.
    pub body: Vec<u8>,
    /// The compressions of the body, such as `gzip`, in the order in which the server has applied them.
    pub codings: Vec<String>,
    /// Only the end of the connection has marked the end of the body. A crash of the server looks the same.
    pub may_be_cut: bool,
}

/// The way in which a response marks the end of its body.
#[derive(Clone, Copy, Debug)]
enum Framing {
    Length(usize),
    Chunks,
    Close,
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
        let rest = &bytes[self.position..];
        let end = match *framing {
            Framing::Length(length) => rest.get(..length),
            Framing::Close => is_ended.then_some(rest),
            Framing::Chunks => {
                join_chunks(bytes, &mut self.position, &mut response.body)?.then_some(&[][..])
            }
        };
        let Some(end) = end else { return Ok(None) };
        response.body.extend_from_slice(end);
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
            let mut transfer = items(head.headers, "transfer-encoding");
            let framing = match status {
                ..200 => continue,
                _ if is_head || matches!(status, 204 | 304) => Framing::Length(0),
                _ if transfer.pop_if(|last| last == "chunked").is_some() => Framing::Chunks,
                _ if !transfer.is_empty() => Framing::Close,
                _ => by_length(&items(head.headers, "content-length"))?,
            };
            let codings = [items(head.headers, "content-encoding"), transfer].concat();
            let may_be_cut = matches!(framing, Framing::Close);
            let text = |it: &Header<'_>| (it.name.into(), String::from_utf8_lossy(it.value).into());
            let (headers, body) = (head.headers.iter().map(text).collect(), Vec::new());
            return Ok(Some((Response { status, headers, body, codings, may_be_cut }, framing)));
        }
    }
}

/// The items of all headers with this name, in small letters. The coding `identity` changes nothing, and is left out.
fn items(headers: &[Header<'_>], name: &str) -> Vec<String> {
    let named = headers.iter().filter(|it| it.name.eq_ignore_ascii_case(name));
    let all = named.flat_map(|it| it.value.split(|byte| *byte == b','));
    let all = all.map(|item| String::from_utf8_lossy(item.trim_ascii()).to_ascii_lowercase());
    all.filter(|item| !item.is_empty() && item != "identity").collect()
}

fn by_length(lengths: &[String]) -> Result<Framing, &'static str> {
    let number = |text: &String| text.parse().ok().filter(|_| !text.starts_with('+'));
    let lengths: Option<Vec<usize>> = lengths.iter().map(number).collect();
    match &lengths.ok_or("invalid Content-Length")?[..] {
        [] => Ok(Framing::Close),
        [first, others @ ..] if others.iter().all(|it| it == first) => Ok(Framing::Length(*first)),
        _ => Err("its values of Content-Length differ"),
    }
}

/// Adds the whole chunks from `position` on to the body. Returns true after the last one.
fn join_chunks(bytes: &[u8], position: &mut usize, body: &mut Vec<u8>) -> Result<bool, String> {
    while let Status::Complete((start, size)) =
        parse_chunk_size(&bytes[*position..]).map_err(|it| it.to_string())?
    {
        match bytes[*position + start..].split_at_checked(size as usize) {
            Some(([], _)) => return Ok(true),
            Some((chunk, [b'\r', b'\n', rest @ ..])) => {
                body.extend_from_slice(chunk);
                *position = bytes.len() - rest.len();
            }
            Some((_, [_, _, ..])) => return Err("a chunk exceeds its size".to_owned()),
            _ => break,
        }
    }
    Ok(false)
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
