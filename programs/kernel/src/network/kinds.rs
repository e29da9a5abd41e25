//! Names of packets in logs: by the port of the service, and by what they say if the protocol is known.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};

use crate::Kernel;
use crate::faults::{CONNECTION_FORGOTTEN, CONNECTION_RESET, SPLIT_SEGMENT};
use crate::network::http2::Request;

/// Names a datagram, or the bytes of one write to a connection. `None` leaves the usual name.
pub type Classifier = fn(&[u8]) -> Option<&'static str>;

impl Kernel {
    /// Names the data to and from these ports.
    #[must_use]
    pub fn with_classifiers(mut self, classifiers: Vec<(u16, Classifier)>) -> Self {
        self.classifiers = classifiers;
        self
    }

    /// The name that the user gives to data of a service.
    pub(crate) fn classify(&self, names: &Names, bytes: &[u8]) -> Option<&'static str> {
        let mut of_port = self.classifiers.iter().filter(|(port, _)| *port == names.port);
        of_port.find_map(|(_, classifier)| classifier(bytes))
    }
}

/// The plane of the packets to and from the port of a service.
pub fn plane_of(port: u16) -> &'static str {
    // Not from the kept names: a process that another thread forks would find their lock taken.
    format!("port {port}").leak()
}

/// The names of the packets of a service.
pub(crate) struct Names {
    port: u16,
    pub(crate) connect: &'static str,
    pub(crate) accept: &'static str,
    pub(crate) confirm: &'static str,
    pub(crate) read: &'static str,
    pub(crate) reset: &'static str,
    pub(crate) to: Direction,
    pub(crate) from: Direction,
    pub(crate) plane: &'static str,
}

/// The names in one direction.
pub(crate) struct Direction {
    pub(crate) data: &'static str,
    pub(crate) end: &'static str,
}

/// The names for the port of a service.
pub(crate) fn names_of(port: u16) -> &'static Names {
    static KEPT: Mutex<BTreeMap<u16, &'static Names>> = Mutex::new(BTreeMap::new());
    let mut kept = KEPT.lock().unwrap_or_else(PoisonError::into_inner);
    kept.entry(port).or_insert_with(|| {
        let name = |text: &str| &*format!("{text} {port}").leak();
        Box::leak(Box::new(Names {
            port,
            connect: name("connect to"),
            accept: name("accept from"),
            confirm: name("confirm to"),
            read: name("window of"),
            reset: name("reset of"),
            to: Direction { data: name("to"), end: name("end to") },
            from: Direction { data: name("from"), end: name("end from") },
            plane: name("port"),
        }))
    })
}

/// The names of the faults that a stream may meet with a packet.
pub struct StreamFaults {
    /// Both sides learn that the connection is gone.
    pub reset: &'static str,
    /// Nothing that one side sends reaches the other any more, and neither learns it.
    pub forget: &'static str,
    /// The bytes arrive in two parts.
    pub split: &'static str,
}

/// The names of the faults that a stream may meet with a packet of this kind.
pub(crate) fn faults_of(kind: &'static str) -> &'static StreamFaults {
    static KEPT: Mutex<BTreeMap<&str, &'static StreamFaults>> = Mutex::new(BTreeMap::new());
    let mut kept = KEPT.lock().unwrap_or_else(PoisonError::into_inner);
    kept.entry(kind).or_insert_with(|| {
        let name = |fault: &str| &*format!("{kind}: {fault}").leak();
        Box::leak(Box::new(StreamFaults {
            reset: name(CONNECTION_RESET.name()),
            forget: name(CONNECTION_FORGOTTEN.name()),
            split: name(SPLIT_SEGMENT.name()),
        }))
    })
}

/// Most different names that are made of the contents of packets. Others are named by their port.
const MOST_NAMES: usize = 4096;
/// Longest name. The rest is cut off.
const LONGEST: usize = 64;

/// The name of data that a client sends.
pub(crate) fn kind_of(names: &'static Names, bytes: &[u8]) -> &'static str {
    let mut name = Name::default();
    let is_known = name.http_request(bytes) || name.redis_command(bytes);
    is_known.then(|| name.kept()).flatten().unwrap_or(names.to.data)
}

/// The name of data that a service sends. A response is named with its request, so that requests to other routes
/// do not change its number.
pub(crate) fn kind_of_response(
    names: &'static Names,
    request: Option<&str>,
    bytes: &[u8],
) -> &'static str {
    let mut name = Name::default();
    if !name.http_status(bytes) {
        return names.from.data;
    }
    if let Some(request) = request {
        name.extend(b" for ");
        name.extend(request.as_bytes());
    }
    name.kept().unwrap_or(names.from.data)
}

/// The name of an HTTP/2 request. One of gRPC is named by its service and method.
pub(crate) fn kind_of_request(names: &'static Names, request: &Request) -> &'static str {
    let mut name = Name::default();
    let mut parts = request.path.rsplitn(3, |byte| *byte == b'/');
    let (method, service) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
    match service.rsplit(|byte| *byte == b'.').next() {
        Some(short)
            if request.method == b"POST" && parts.next() == Some(b"") && short != service =>
        {
            [short, b"/", method].into_iter().for_each(|part| name.extend(part));
        }
        _ => name.target(&request.method, &request.path),
    }
    name.kept().unwrap_or(names.to.data)
}

/// A name under construction, without allocation.
struct Name {
    bytes: [u8; LONGEST],
    length: usize,
}

impl Default for Name {
    fn default() -> Self {
        Name { bytes: [0; LONGEST], length: 0 }
    }
}

impl Name {
    fn push(&mut self, byte: u8) {
        if let Some(place) = self.bytes.get_mut(self.length) {
            *place = byte;
            self.length += 1;
        }
    }

    fn extend(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.push(*byte));
    }

    /// `GET /order/#`: method and path, with identifiers as `#`.
    fn http_request(&mut self, bytes: &[u8]) -> bool {
        let mut words = bytes.splitn(3, |byte| *byte == b' ');
        let (Some(method), Some(target), Some(rest)) = (words.next(), words.next(), words.next())
        else {
            return false;
        };
        let is_method =
            (3..=7).contains(&method.len()) && method.iter().all(u8::is_ascii_uppercase);
        if !is_method || !rest.starts_with(b"HTTP/1.") {
            return false;
        }
        self.target(method, target);
        true
    }

    /// Adds a method and a path.
    fn target(&mut self, method: &[u8], target: &[u8]) {
        self.extend(method);
        let path = target.split(|byte| *byte == b'?').next().unwrap_or_default();
        for (nth, part) in path.split(|byte| *byte == b'/').enumerate() {
            self.push(if nth == 0 { b' ' } else { b'/' });
            if part.iter().any(u8::is_ascii_digit) && !is_version(part) {
                self.push(b'#');
            } else {
                self.extend(part);
            }
        }
    }

    /// `HTTP 404`.
    fn http_status(&mut self, bytes: &[u8]) -> bool {
        let status = bytes.strip_prefix(b"HTTP/1.").and_then(|rest| rest.get(2..5));
        let Some(status) = status.filter(|status| status.iter().all(u8::is_ascii_digit)) else {
            return false;
        };
        self.extend(b"HTTP ");
        self.extend(status);
        true
    }

    /// `SET`: the command of an array of strings, as clients of redis send it.
    fn redis_command(&mut self, bytes: &[u8]) -> bool {
        let mut lines = bytes.splitn(4, |byte| *byte == b'\n');
        let (count, length) = (lines.next().unwrap_or_default(), lines.next().unwrap_or_default());
        let command = lines.next().unwrap_or_default();
        let Some(command) = command.strip_suffix(b"\r") else { return false };
        let is_word = !command.is_empty() && command.iter().all(u8::is_ascii_alphabetic);
        if !count.starts_with(b"*") || !length.starts_with(b"$") || !is_word {
            return false;
        }
        command.iter().for_each(|byte| self.push(byte.to_ascii_uppercase()));
        true
    }

    /// The name for as long as the process lives, unless there are too many.
    fn kept(&self) -> Option<&'static str> {
        static KEPT: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
        let name = std::str::from_utf8(&self.bytes[..self.length]).ok()?;
        let mut kept = KEPT.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = kept.get(name) {
            return Some(known);
        }
        let new = (kept.len() < MOST_NAMES).then(|| &*name.to_owned().leak())?;
        kept.insert(new);
        Some(new)
    }
}

/// `v2` is a part of an interface, and not the identifier of something.
fn is_version(part: &[u8]) -> bool {
    part.strip_prefix(b"v").is_some_and(|number| number.iter().all(u8::is_ascii_digit))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_of_grpc_is_named_by_service_and_method() {
        let kind = |method: &str, path: &str| {
            let request = Request { method: method.into(), path: path.into() };
            kind_of_request(names_of(7000), &request)
        };
        assert_eq!(kind("POST", "/grpc.health.v1.Health/Watch"), "Health/Watch");
        assert_eq!(kind("GET", "/orders/17"), "GET /orders/#");
        assert_eq!(kind("POST", "/orders/17"), "POST /orders/#");
    }

    #[test]
    fn data_is_named_by_what_it_says() {
        let names = names_of(7000);
        let to = |text: &str| kind_of(names, text.as_bytes());
        assert_eq!(to("GET /v2/orders/17?full=1 HTTP/1.1\r\nhost: a\r\n\r\n"), "GET /v2/orders/#");
        assert_eq!(to("POST / HTTP/1.1\r\n\r\n"), "POST /");
        assert_eq!(to("*3\r\n$3\r\nset\r\n$1\r\na\r\n$1\r\nb\r\n"), "SET");
        assert_eq!(to("something else"), "to 7000");
        assert_eq!(to(""), "to 7000");
        let from = |text: &str| kind_of_response(names, Some("GET /"), text.as_bytes());
        assert_eq!(from("HTTP/1.1 404 Not Found\r\n"), "HTTP 404 for GET /");
        assert_eq!(from("+OK\r\n"), "from 7000");
        let long = format!("GET /{} HTTP/1.1\r\n", "a".repeat(99));
        assert_eq!(to(&long).len(), LONGEST);
    }
}
