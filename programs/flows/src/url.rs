//! The parts of URLs, and their encoding.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use crate::words::is_id;

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

pub(crate) fn encode(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Encodes only the characters that a request line cannot hold.
pub(crate) fn encode_target(text: &str) -> String {
    const UNFIT: &AsciiSet = &percent_encoding::CONTROLS.add(b' ');
    utf8_percent_encode(text, UNFIT).to_string()
}

pub(crate) fn decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

pub(crate) fn decode_form(text: &str) -> String {
    decode(&text.replace('+', " "))
}

/// Splits a URL into its origin, which is empty if the URL is relative, and its target. Drops the fragment.
pub(crate) fn split_origin(url: &str) -> (&str, &str) {
    let url = url.split('#').next().unwrap_or(url);
    let Some(rest) = ["http://", "https://", "//"].iter().find_map(|start| url.strip_prefix(start))
    else {
        return ("", url);
    };
    url.split_at(url.len() - rest.len() + rest.find(['/', '?']).unwrap_or(rest.len()))
}

pub(crate) fn split_query(target: &str) -> (&str, &str) {
    target.split_once('?').unwrap_or((target, ""))
}

pub(crate) fn path(url: &str) -> &str {
    split_query(split_origin(url).1).0
}

/// Splits a segment such as `7.json` into the id and the rest. Other segments stay whole.
pub(crate) fn split_extension(segment: &str) -> (&str, &str) {
    match segment.rsplit_once('.') {
        Some((stem, end))
            if is_id(stem) && end.len() <= 4 && end.bytes().all(|b| b.is_ascii_lowercase()) =>
        {
            segment.split_at(stem.len())
        }
        _ => (segment, ""),
    }
}

/// The decoded segments of a URL's path.
pub(crate) fn segments(url: &str) -> Vec<String> {
    let segments = path(url).split('/').filter(|segment| !segment.is_empty());
    segments.map(|segment| decode(split_extension(segment).0)).collect()
}

/// The decoded parameters of a URL's query.
pub(crate) fn parameters(url: &str) -> impl Iterator<Item = (String, String)> {
    let pairs = split_query(split_origin(url).1).1.split('&');
    pairs.filter_map(|pair| pair.split_once('=')).map(|(k, v)| (decode_form(k), decode_form(v)))
}

/// The path of a URL with `{id}` in place of its ids.
pub(crate) fn route(url: &str) -> String {
    let masked = |segment| match split_extension(segment) {
        (stem, extension) if is_id(stem) => format!("{{id}}{extension}"),
        _ => segment.to_owned(),
    };
    match path(url) {
        "" => "/".to_owned(),
        path => path.split('/').map(masked).collect::<Vec<_>>().join("/"),
    }
}
