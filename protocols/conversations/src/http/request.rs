//! The method and the route of a request.

use std::borrow::Cow;

use stormglass_machine::internal::{hash_of, is_number};

use crate::framing::Lost;
use crate::head::Head;
use crate::words::{Words, public_text};
use crate::work::{Access, Work};

/// That of WebDAV's `UPDATEREDIRECTREF`.
const LONGEST_METHOD: usize = 17;

/// The method at the start of a request.
pub(super) fn method_of(bytes: &[u8]) -> Option<&[u8]> {
    let length = bytes.iter().take(LONGEST_METHOD + 1).position(|it| !it.is_ascii_uppercase())?;
    (length >= 3 && bytes[length] == b' ').then(|| &bytes[..length])
}

/// The target in the first line of a request. A line that `is_cut` has lost its version.
pub(super) fn target_of(line: &[u8], is_cut: bool) -> Option<&[u8]> {
    let mut words = line[method_of(line)?.len() + 1..].splitn(2, |byte| *byte == b' ');
    let target = words.next()?;
    (is_cut || matches!(words.next(), Some(b"HTTP/1.0" | b"HTTP/1.1"))).then_some(target)
}

pub(super) struct HttpRequest {
    /// The method and the target.
    line: Box<[u8]>,
    method_length: usize,
    /// The part of the body that is in the same segment.
    body: Head,
}

impl HttpRequest {
    pub(super) fn new(line: &[u8], is_cut: bool) -> Result<HttpRequest, Lost> {
        let (method, target) = method_of(line).zip(target_of(line, is_cut)).ok_or(Lost)?;
        let line = line[..method.len() + 1 + target.len()].into();
        Ok(HttpRequest { line, method_length: method.len(), body: Head::default() })
    }

    pub(super) fn method(&self) -> &[u8] {
        &self.line[..self.method_length]
    }

    pub(super) fn add_body(&mut self, data: &[u8]) {
        self.body = self.body.and(data);
    }
}

impl Work for HttpRequest {
    fn access(&self) -> Cow<'_, Access> {
        let is_safe = matches!(self.method(), b"GET" | b"HEAD" | b"OPTIONS");
        Cow::Owned(if is_safe { Access::default() } else { Access::unknown() })
    }

    /// The method and the path, with `#` for identifiers. The query does not count.
    fn key(&self) -> u64 {
        let route = self.line.split(|byte| *byte == b'?').next().unwrap_or_default();
        let parts = route[self.method_length + 1..].split(|byte| *byte == b'/');
        let parts =
            parts.map(|part| if is_number(part) && !is_version(part) { b"#" } else { part });
        parts.fold(hash_of(self.method()), |key, part| hash_of((key, part)))
    }

    fn add_words(&self, words: &mut Words) {
        words.add(&public_text(&self.line, false));
        if !words.is_full() {
            words.add(&public_text(self.body.bytes(), true));
        }
    }

    fn size(&self) -> usize {
        self.line.len()
    }
}

/// `v2` is a part of an interface, and not an identifier.
fn is_version(part: &[u8]) -> bool {
    part.strip_prefix(b"v").is_some_and(|number| number.iter().all(u8::is_ascii_digit))
}
