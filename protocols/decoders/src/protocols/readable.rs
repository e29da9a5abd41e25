//! Shows the data of known protocols as text, without their framing.

use super::values::{HIDDEN, value, without_middle};
use super::{mongodb, sql};
use crate::shown::text_of;

/// Most characters of a packet.
const LONGEST: usize = 300;

/// SQL with its results, the commands and replies of Redis and MongoDB, the requests of Kafka, and HTTP/1 as its first line
/// and its body. `None` for other data.
pub fn readable(bytes: &[u8], is_reply: bool) -> Option<String> {
    #[cfg(feature = "kafka")]
    if let Some(request) = super::kafka::Request::alone(bytes).filter(|_| !is_reply) {
        return Some(request.name());
    }
    let text = mongodb::Message::parse(bytes)
        .map(|it| it.text(is_reply))
        .or_else(|| http(bytes))
        .or_else(|| redis(bytes))
        .or_else(|| sql::postgres(bytes, is_reply))
        .or_else(|| sql::mysql(bytes).filter(|_| !is_reply))?;
    (!text.is_empty()).then(|| without_middle(text, LONGEST))
}

fn split_once<'b>(bytes: &'b [u8], separator: &[u8]) -> Option<(&'b [u8], &'b [u8])> {
    let position = bytes.windows(separator.len()).position(|part| part == separator)?;
    Some((&bytes[..position], &bytes[position + separator.len()..]))
}

fn http(bytes: &[u8]) -> Option<String> {
    let (first, _) = split_once(bytes, b"\r\n")?;
    let first = [b"HTTP/1.1", b"HTTP/1.0"].iter().find_map(|version| {
        first.strip_prefix(*version).or_else(|| first.strip_suffix(*version))
    })?;
    let (head, body) = split_once(bytes, b"\r\n\r\n")?;
    let is_chunked =
        split_once(&head.to_ascii_lowercase(), b"transfer-encoding: chunked").is_some();
    let body = if is_chunked { &chunks(body) } else { body };
    Some(text_of(&[first, b" ", body].concat()))
}

/// The data of a chunked body, as far as it is there.
fn chunks(mut body: &[u8]) -> Vec<u8> {
    let mut data = Vec::new();
    while let Some((size, rest)) = split_once(body, b"\r\n")
        && let Ok(size) = u32::from_str_radix(&text_of(size), 16)
    {
        data.extend(rest.iter().take(size as usize));
        body = rest.get(size as usize + 2..).unwrap_or_default();
    }
    data
}

/// The words of each command or reply. The last one may be incomplete.
fn redis(mut bytes: &[u8]) -> Option<String> {
    let (mut messages, mut missing) = (Vec::<Vec<String>>::new(), 0_usize);
    while let Some((line, rest)) = split_once(bytes, b"\r\n") {
        messages.extend((missing == 0).then(Vec::new));
        (bytes, missing) = (rest, missing.saturating_sub(1));
        let (kind, content) = line.split_first()?;
        let length = str::from_utf8(content).ok()?.parse::<u32>().ok().map(|it| it as usize);
        let word = match (kind, length) {
            (b'*' | b'~' | b'%', Some(0)) => "(empty)".to_owned(),
            (b'*' | b'~' | b'>' | b'%', Some(count)) => {
                missing += if *kind == b'%' { 2 * count } else { count };
                continue;
            }
            (b'$' | b'=', Some(length)) => {
                bytes = rest.get(length + 2..).unwrap_or_default();
                value(&rest[..length.min(rest.len())])
            }
            _ if matches!(line, b"$-1" | b"*-1" | b"_") => "nil".to_owned(),
            (b'+' | b':' | b',', _) => text_of(content),
            (b'-', _) => text_of(line),
            _ => return None,
        };
        messages.last_mut()?.push(word);
    }
    let text = |words: &Vec<String>| {
        let is = |nth: usize, name| words.get(nth).is_some_and(|it| it.eq_ignore_ascii_case(name));
        let command = if is(0, "HELLO") { 2 } else { 0 };
        match is(command, "AUTH") {
            true => format!("{} {HIDDEN}", words[..=command].join(" ")),
            false => words.join(" "),
        }
    };
    (!messages.is_empty()).then(|| Vec::from_iter(messages.iter().map(text)).join("; "))
}
