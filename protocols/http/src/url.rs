//! The parts of URLs, and their encoding. A target keeps its bytes, since a replay must send it as it was recorded.

use http::uri::Authority;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

pub fn encode(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Encodes only the characters that a request line cannot hold.
pub fn encode_target(text: &str) -> String {
    const UNFIT: &AsciiSet = &percent_encoding::CONTROLS.add(b' ');
    utf8_percent_encode(text, UNFIT).to_string()
}

pub fn decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

pub fn decode_form(text: &str) -> String {
    decode(&text.replace('+', " "))
}

/// Splits a URL into its origin, which is empty if the URL is relative, and its target. Drops the fragment.
pub fn split_origin(url: &str) -> (&str, &str) {
    let url = url.split('#').next().unwrap_or(url);
    let Some(rest) = ["http://", "https://", "//"].iter().find_map(|start| url.strip_prefix(start))
    else {
        return ("", url);
    };
    url.split_at(url.len() - rest.len() + rest.find(['/', '?']).unwrap_or(rest.len()))
}

pub fn split_query(target: &str) -> (&str, &str) {
    target.split_once('?').unwrap_or((target, ""))
}

pub fn path(url: &str) -> &str {
    split_query(split_origin(url).1).0
}

/// The decoded fields of a form or a query.
pub fn fields(form: &str) -> impl Iterator<Item = (String, String)> {
    form.split('&')
        .filter_map(|pair| pair.split_once('='))
        .map(|(k, v)| (decode_form(k), decode_form(v)))
}

/// A URL with a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Absolute<'u> {
    /// Empty if the URL begins with its host.
    pub scheme: &'u str,
    pub has_user: bool,
    /// In small letters. An address of IPv6 has its brackets.
    pub host: String,
    pub port: Option<u16>,
    /// The path and the query, each of which may be empty.
    pub target: &'u str,
}

impl Absolute<'_> {
    /// Reads a URL of HTTP or HTTPS, whose scheme is optional.
    pub fn parse(url: &str) -> Option<Absolute<'_>> {
        let known = url.split_once("://").filter(|it| ["http", "https"].contains(&it.0));
        let (scheme, rest) = known.unwrap_or(("", url));
        let rest = rest.split('#').next()?;
        let (text, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let authority = Authority::try_from(text).ok().filter(|it| !it.host().is_empty())?;
        let port = match text.rsplit('@').next() == Some(authority.host()) {
            true => None,
            false => Some(authority.port_u16().filter(|port| *port > 0)?),
        };
        let (has_user, host) = (text.contains('@'), authority.host().to_ascii_lowercase());
        Some(Absolute { scheme, has_user, host, port, target })
    }

    /// The target for a request line.
    pub fn rooted_target(&self) -> String {
        format!("/{}", self.target.strip_prefix('/').unwrap_or(self.target))
    }
}
