//! An object of S3, and the conditions that a request may set on it.

use std::ops::Range;
use std::time::SystemTime;

use md5::{Digest as _, Md5};

use super::error::{Error, NO_SUCH_KEY, PRECONDITION_FAILED};
use super::order::Order;
use crate::answers::Answer;

/// The headers that an object keeps, beside `x-amz-meta-*`.
const KEPT: [&str; 6] = [
    "cache-control",
    "content-disposition",
    "content-encoding",
    "content-language",
    "content-type",
    "expires",
];

pub(super) struct Object {
    pub(super) content: Vec<u8>,
    /// Its `ETag`, with the quotes.
    pub(super) tag: String,
    /// In whole seconds, as in the dates of HTTP.
    pub(super) modified: SystemTime,
    pub(super) headers: Vec<(String, String)>,
}

/// The MD5 of some bytes in hexadecimal digits.
pub(super) fn digits_of(bytes: &[u8]) -> String {
    Md5::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// The headers of a request that its object keeps.
pub(super) fn kept_headers(order: &Order) -> Vec<(String, String)> {
    let kept = |(name, value): (&String, &String)| {
        let is_kept = KEPT.contains(&&**name) || name.starts_with("x-amz-meta-");
        // This coding belongs to the upload.
        let codings = value.split(',').filter(|coding| coding.trim() != "aws-chunked");
        let value = match &**name {
            "content-encoding" => Vec::from_iter(codings).join(","),
            _ => value.clone(),
        };
        (is_kept && (!value.is_empty() || name != "content-encoding"))
            .then(|| (name.clone(), value))
    };
    order.options.iter().filter_map(kept).filter(is_one_line).collect()
}

/// False for a parameter that would add lines to the head of an answer.
fn is_one_line((name, value): &(String, String)) -> bool {
    ![name, value].iter().any(|text| text.contains(['\r', '\n']))
}

/// Checks `If-Match` and `If-None-Match` of a write or a deletion against the present object.
pub(super) fn check_write(order: &Order, present: Option<&Object>) -> Result<(), Error> {
    match (order.option("if-match"), present) {
        (Some(_), None) => Err(NO_SUCH_KEY),
        (Some(tags), Some(object)) if !object.has_any(tags) => Err(PRECONDITION_FAILED),
        (_, Some(_)) if order.option("if-none-match").is_some() => Err(PRECONDITION_FAILED),
        _ => Ok(()),
    }
}

impl Object {
    pub(super) fn new(content: Vec<u8>, headers: Vec<(String, String)>, now: SystemTime) -> Object {
        Object { tag: format!("\"{}\"", digits_of(&content)), content, modified: now, headers }
    }

    /// True if a list of entity tags names its tag. S3 also takes a tag without quotes.
    pub(super) fn has_any(&self, tags: &str) -> bool {
        let is_own = |tag: &str| tag == "*" || tag.trim_matches('"') == self.tag.trim_matches('"');
        tags.split(',').map(str::trim).any(is_own)
    }

    /// Its time, as XML has it.
    pub(super) fn date(&self) -> String {
        humantime::format_rfc3339_millis(self.modified).to_string()
    }

    /// Checks the conditions of a read, whose names have a prefix. Returns false if the reader has the object already.
    ///
    /// By RFC 9110, section 13.2.2, a tag overrules the date of its pair, and an invalid date is no condition.
    pub(super) fn check_read(&self, order: &Order, prefix: &str) -> Result<bool, Error> {
        let option = |name| order.option(&format!("{prefix}{name}"));
        let is_newer = |name| Some(self.modified > httpdate::parse_http_date(option(name)?).ok()?);
        let is_other = option("if-match").map(|tags| !self.has_any(tags));
        if is_other.or(is_newer("if-unmodified-since")) == Some(true) {
            return Err(PRECONDITION_FAILED);
        }
        // This comparison is weak.
        let is_new = option("if-none-match").map(|tags| !self.has_any(&tags.replace("W/", "")));
        Ok(is_new.or(is_newer("if-modified-since")) != Some(false))
    }

    /// The bytes that a header asks for. S3 sends the whole object for a list of ranges, or for an invalid one.
    pub(super) fn range(&self, header: Option<&str>) -> Result<Option<Range<usize>>, Error> {
        let size = self.content.len();
        let asked = || match header?.strip_prefix("bytes=")?.split_once('-')? {
            ("", length) => Some(size.saturating_sub(length.parse().ok()?)..size),
            (first, "") => Some(first.parse().ok()?..size),
            (first, last) => {
                let (first, last) = (first.parse().ok()?, last.parse::<usize>().ok()?);
                (first <= last).then(|| first..size.min(last.saturating_add(1)))
            }
        };
        match asked() {
            Some(range) if range.is_empty() => Err(Error(416, "InvalidRange")),
            range => Ok(range),
        }
    }

    /// The answer to `GET` or `HEAD`.
    pub(super) fn answer(&self, order: &Order) -> Result<Answer, Error> {
        let mut headers = self.headers.clone();
        for name in KEPT {
            let asked = order.option(&format!("response-{name}"));
            if let Some(header) = asked.map(|it| (name.into(), it.into())).filter(is_one_line) {
                headers.retain(|(own, _)| own != name);
                headers.push(header);
            }
        }
        let modified = httpdate::fmt_http_date(self.modified);
        let own = [("ETag", &*self.tag), ("Last-Modified", &modified), ("Accept-Ranges", "bytes")];
        headers.extend(own.map(|(name, value)| (name.to_owned(), value.to_owned())));
        if !self.check_read(order, "")? {
            return Ok(Answer { status: 304, headers, body: Vec::new() });
        }
        let Some(range) = self.range(order.option("range"))? else {
            return Ok(Answer { status: 200, headers, body: self.content.clone() });
        };
        let part = format!("bytes {}-{}/{}", range.start, range.end - 1, self.content.len());
        headers.push(("Content-Range".to_owned(), part));
        Ok(Answer { status: 206, headers, body: self.content[range].to_vec() })
    }
}
