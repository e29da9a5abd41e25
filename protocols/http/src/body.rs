//! The end of a body, its chunks, its compression and its text.

use std::io::Read;

use httparse::{Status, parse_chunk_size};

use crate::Headers;

/// The part of a body that comes next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Framing {
    /// So many bytes, which are the last ones.
    Length(usize),
    Chunks,
    /// The headers after the last chunk. The content is complete.
    Trailers,
    /// All bytes up to the end of the connection.
    Close,
}

impl Framing {
    pub fn of_request(headers: &Headers) -> Result<Framing, &'static str> {
        Framing::of(headers).map(|it| if it == Framing::Close { Framing::Length(0) } else { it })
    }

    pub fn of_response(
        is_head: bool,
        status: u16,
        headers: &Headers,
    ) -> Result<Framing, &'static str> {
        if is_head || matches!(status, 204 | 304) {
            Ok(Framing::Length(0))
        } else {
            Framing::of(headers)
        }
    }

    fn of(headers: &Headers) -> Result<Framing, &'static str> {
        if let Some(last) = items(headers, "transfer-encoding").last() {
            return Ok(if last == "chunked" { Framing::Chunks } else { Framing::Close });
        }
        let number = |text: String| text.parse().ok().filter(|_| !text.starts_with('+'));
        let lengths: Option<Vec<usize>> = items(headers, "content-length").map(number).collect();
        match &lengths.ok_or("invalid Content-Length")?[..] {
            [] => Ok(Framing::Close),
            [first, others @ ..] if others.iter().all(|it| it == first) => {
                Ok(Framing::Length(*first))
            }
            _ => Err("its values of Content-Length differ"),
        }
    }

    /// Moves the arrived content from the input to the body. Returns true at the end of the message.
    ///
    /// A chunk stays in the input until it is whole.
    pub fn read(&mut self, input: &mut &[u8], body: &mut Vec<u8>) -> Result<bool, &'static str> {
        loop {
            match self {
                Framing::Close => {
                    body.extend_from_slice(std::mem::take(input));
                    return Ok(false);
                }
                Framing::Length(left) => {
                    let (part, rest) = input.split_at(input.len().min(*left));
                    body.extend_from_slice(part);
                    (*input, *left) = (rest, *left - part.len());
                    return Ok(*left == 0);
                }
                Framing::Chunks => {
                    let size = parse_chunk_size(input).map_err(|_| "a chunk has no size")?;
                    let Status::Complete((start, size)) = size else { return Ok(false) };
                    match input[start..].split_at_checked(size as usize) {
                        Some(([], rest)) => (*input, *self) = (rest, Framing::Trailers),
                        Some((chunk, [b'\r', b'\n', rest @ ..])) => {
                            body.extend_from_slice(chunk);
                            *input = rest;
                        }
                        Some((_, [_, _, ..])) => return Err("a chunk exceeds its size"),
                        _ => return Ok(false),
                    }
                }
                Framing::Trailers => match take_line(input) {
                    Some([_, ..]) => {}
                    last => return Ok(last.is_some()),
                },
            }
        }
    }
}

/// Takes a whole line, and returns it without its end.
pub fn take_line<'i>(input: &mut &'i [u8]) -> Option<&'i [u8]> {
    let end = input.iter().position(|byte| *byte == b'\n')?;
    let line = &input.split_off(..=end)?[..end];
    Some(line.strip_suffix(b"\r").unwrap_or(line))
}

/// The items of all headers with this name, in small letters. The coding `identity` changes nothing, and is left out.
fn items(headers: &Headers, name: &str) -> impl Iterator<Item = String> {
    let named = headers.iter().filter(move |it| it.0.eq_ignore_ascii_case(name));
    let all = named.flat_map(|it| it.1.split(',')).map(|it| it.trim().to_ascii_lowercase());
    all.filter(|item| !item.is_empty() && item != "identity")
}

/// The compressions of a body, in the order in which its sender has applied them.
pub fn codings(headers: &Headers) -> Vec<String> {
    let all = items(headers, "content-encoding").chain(items(headers, "transfer-encoding"));
    all.filter(|it| it != "chunked").collect()
}

/// Undoes the codings. Returns nothing if one is unknown, if the body is damaged, or if it exceeds the `largest` size.
pub fn decompressed(body: &[u8], codings: &[String], largest: usize) -> Option<Vec<u8>> {
    codings.iter().rev().try_fold(body.to_vec(), |packed, coding| {
        let (packed, mut plain) = (&packed[..], Vec::new());
        let decoder = decoder(packed, coding)?;
        let size = decoder.take(largest as u64 + 1).read_to_end(&mut plain).ok()?;
        (size <= largest).then_some(plain)
    })
}

/// Without the feature `compression`, each coding is unknown.
fn decoder<'b>(packed: &'b [u8], coding: &str) -> Option<Box<dyn Read + 'b>> {
    match coding {
        _ if packed.is_empty() => Some(Box::new(packed)),
        #[cfg(feature = "compression")]
        "gzip" | "x-gzip" => Some(Box::new(flate2::read::MultiGzDecoder::new(packed))),
        #[cfg(feature = "compression")]
        "deflate" => Some(Box::new(flate2::read::ZlibDecoder::new(packed))),
        #[cfg(feature = "compression")]
        "br" => Some(Box::new(brotli_decompressor::Decompressor::new(packed, 4096))),
        #[cfg(feature = "compression")]
        "zstd" => Some(Box::new(ruzstd::decoding::StreamingDecoder::new(packed).ok()?)),
        _ => None,
    }
}

/// A body as text. Bytes that are no UTF-8 count as Latin-1, so that different ids stay different.
pub fn text(body: &[u8]) -> String {
    let mut text = String::with_capacity(body.len());
    for chunk in body.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().iter().copied().map(char::from));
    }
    text
}

/// True for the types of content that arrive as a stream of lines or events.
pub fn has_lines(content_type: &str) -> bool {
    ["event-stream", "ndjson", "jsonl", "json-seq", "stream+json"]
        .iter()
        .any(|it| content_type.contains(it))
}
