//! Names requests and responses of HTTP and gRPC.

use std::ops::Range;

use stormglass_machine::internal::is_number;

use super::http2::Request;
use super::name::Name;

/// That of WebDAV's `UPDATEREDIRECTREF`.
const LONGEST_METHOD: usize = 17;

const VERSION: &[u8] = b"HTTP/1.";
/// The position of the status code in a response.
const STATUS: Range<usize> = 9..12;

/// The latest name of one direction of a connection. The next message often has the same name.
#[derive(Default)]
pub(super) struct Latest {
    name: Option<&'static str>,
    /// The first bytes of its message, as far as the name depends on them.
    head: Vec<u8>,
    /// For a response, the name of its request.
    request: Option<&'static str>,
}

impl Latest {
    /// `GET /order/#`: method and path, with identifiers as `#`.
    pub(super) fn name_request(&mut self, bytes: &[u8]) -> Option<&'static str> {
        if self.name.is_none() || !bytes.starts_with(&self.head) {
            let (method, path) = method_and_path(bytes)?;
            bytes[..method.len() + 1 + path.len() + 1 + VERSION.len()].clone_into(&mut self.head);
            self.name = target(method, path).kept();
        }
        self.name
    }

    /// `HTTP 404 for GET /order/#`.
    pub(super) fn name_response(
        &mut self,
        bytes: &[u8],
        request: Option<&'static str>,
    ) -> Option<&'static str> {
        if self.name.is_none() || !bytes.starts_with(&self.head) || request != self.request {
            (self.name, self.request) = (status(bytes)?.answering(request).kept(), request);
            bytes[..STATUS.end].clone_into(&mut self.head);
        }
        self.name
    }
}

fn method_and_path(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    bytes.first().filter(|first| first.is_ascii_uppercase())?;
    let mut words = bytes.splitn(3, |byte| *byte == b' ');
    let (method, path, rest) = (words.next()?, words.next()?, words.next()?);
    let is_method =
        (3..=LONGEST_METHOD).contains(&method.len()) && method.iter().all(u8::is_ascii_uppercase);
    (is_method && rest.starts_with(VERSION)).then_some((method, path))
}

/// The name of an HTTP/2 request. One of gRPC is named by its service and method.
pub(super) fn call(request: &Request) -> Name {
    let mut parts = request.path.rsplitn(3, |byte| *byte == b'/');
    let (method, service) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
    match service.rsplit(|byte| *byte == b'.').next() {
        Some(short)
            if request.method == b"POST" && parts.next() == Some(b"") && short != service =>
        {
            Name::new(short).and(b"/").and(method)
        }
        _ => target(&request.method, &request.path),
    }
}

/// That name as text, such as `Payments/Charge` or `GET /orders/#`.
pub fn name_of_call(request: &Request) -> String {
    String::from_utf8_lossy(call(request).bytes()).into_owned()
}

fn target(method: &[u8], target: &[u8]) -> Name {
    let path = target.split(|byte| *byte == b'?').next().unwrap_or_default();
    path.split(|byte| *byte == b'/').enumerate().fold(Name::new(method), |name, (nth, part)| {
        let is_identifier = is_number(part) && !is_version(part);
        name.and(if nth == 0 { b" " } else { b"/" }).and(if is_identifier { b"#" } else { part })
    })
}

/// `v2` is a part of an interface, and not an identifier.
fn is_version(part: &[u8]) -> bool {
    part.strip_prefix(b"v").is_some_and(|number| number.iter().all(u8::is_ascii_digit))
}

/// `HTTP 404`.
fn status(bytes: &[u8]) -> Option<Name> {
    let status = bytes.get(STATUS).filter(|_| bytes.starts_with(VERSION))?;
    status.iter().all(u8::is_ascii_digit).then(|| Name::new(b"HTTP ").and(status))
}
