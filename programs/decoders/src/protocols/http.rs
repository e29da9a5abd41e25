//! Names requests and responses of HTTP and gRPC.

use stormglass_machine::internal::is_number;

use super::http2::Request;
use super::name::Name;

/// That of WebDAV's `UPDATEREDIRECTREF`.
const LONGEST_METHOD: usize = 17;

/// `GET /order/#`: method and path, with identifiers as `#`.
pub(super) fn request(bytes: &[u8]) -> Option<Name> {
    bytes.first().filter(|first| first.is_ascii_uppercase())?;
    let mut words = bytes.splitn(3, |byte| *byte == b' ');
    let (method, path, rest) = (words.next()?, words.next()?, words.next()?);
    let is_method =
        (3..=LONGEST_METHOD).contains(&method.len()) && method.iter().all(u8::is_ascii_uppercase);
    (is_method && rest.starts_with(b"HTTP/1.")).then(|| target(method, path))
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
pub(super) fn status(bytes: &[u8]) -> Option<Name> {
    let status = bytes.strip_prefix(b"HTTP/1.")?.get(2..5)?;
    status.iter().all(u8::is_ascii_digit).then(|| Name::new(b"HTTP ").and(status))
}
