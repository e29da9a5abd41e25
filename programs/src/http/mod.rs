//! A client of HTTP/1.1 that needs no process: it uses the TCP of a node's kernel. Not a stable API.
//!
//! Each request has a connection of its own and is never repeated, so its outcome depends on no earlier one.

mod url;

use std::fmt;
use std::net::SocketAddr;

use stormglass_http::{Response, ResponseReader};
use stormglass_kernel::internal::Dialed;
use stormglass_kernel::{Errno, Kernel};
use stormglass_machine::Time;

pub use self::url::Url;
use crate::files::reason;

/// Largest response, in bytes.
const LARGEST: usize = 16 << 20;

/// A request.
#[derive(Clone, Debug)]
pub struct HttpRequest {
    /// In capital letters.
    pub method: String,
    /// The server and the resource.
    pub url: Url,
    /// Names and values, without line breaks. Of equal names, the last one counts.
    pub headers: Vec<(String, String)>,
    /// May be empty.
    pub body: Vec<u8>,
}

impl HttpRequest {
    /// The request as it is sent.
    pub fn bytes(&self) -> Vec<u8> {
        let HttpRequest { method, url, headers, body } = self;
        let (host, length) = (url.authority(), body.len().to_string());
        let mut all = vec![("Host", &*host), ("Connection", "close")];
        for (name, value) in headers {
            all.retain(|(earlier, _)| !earlier.eq_ignore_ascii_case(name));
            all.push((name, value));
        }
        if !body.is_empty() || matches!(&**method, "POST" | "PUT" | "PATCH") {
            all.push(("Content-Length", &length));
        }
        let lines = all.iter().flat_map(|(name, value)| [name, ": ", value, "\r\n"]);
        let head = format!("{method} {} HTTP/1.1\r\n{}\r\n", url.target, String::from_iter(lines));
        [head.as_bytes(), body].concat()
    }
}

/// The end of a request without a response.
#[derive(Clone, Debug)]
pub enum Failure {
    /// No byte has left the client.
    NotSent(String),
    /// The server may have the request.
    Broken(String),
    /// The deadline has passed.
    TimedOut,
}

impl fmt::Display for Failure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Failure::NotSent(text) | Failure::Broken(text) => text,
            Failure::TimedOut => "no answer has come in time",
        })
    }
}

/// A request on its way.
#[derive(Debug)]
pub struct Exchange {
    request: HttpRequest,
    connection: Option<Dialed>,
    bytes: Vec<u8>,
    sent: usize,
    received: Vec<u8>,
    reader: ResponseReader,
    deadline: Time,
}

impl Exchange {
    /// Creates one that gives up at a time. It begins with the first [`advance`](Exchange::advance).
    pub fn new(request: HttpRequest, deadline: Time) -> Exchange {
        let (bytes, reader) = (request.bytes(), ResponseReader::default());
        Exchange {
            request,
            connection: None,
            bytes,
            sent: 0,
            received: Vec::new(),
            reader,
            deadline,
        }
    }

    /// The time at which it gives up.
    pub fn deadline(&self) -> Time {
        self.deadline
    }

    /// Sends and receives without waiting. After a result, the connection is closed or [abandoned](Dialed::abandon).
    pub fn advance(&mut self, kernel: &mut Kernel, now: Time) -> Option<Result<Response, Failure>> {
        let late = (now >= self.deadline).then_some(Err(Failure::TimedOut));
        let result = self.transfer(kernel).transpose().or(late)?;
        if let Some(connection) = self.connection.take() {
            let is_unanswered = self.sent == self.bytes.len() && self.received.is_empty();
            match result {
                Err(Failure::TimedOut) if is_unanswered => connection.abandon(kernel),
                _ => connection.close(kernel),
            }
        }
        Some(result)
    }

    /// Closes its connection without waiting for the answer.
    pub fn hang_up(&mut self, kernel: &mut Kernel) -> Failure {
        self.connection.take().into_iter().for_each(|connection| connection.close(kernel));
        Failure::Broken("the user has left".to_owned())
    }

    fn transfer(&mut self, kernel: &mut Kernel) -> Result<Option<Response>, Failure> {
        let not_sent = |error| Failure::NotSent(reason(error).kind().to_string());
        let connection = match &mut self.connection {
            Some(connection) => connection,
            none => {
                let Url { host, port, .. } = &self.request.url;
                let unknown = || Failure::NotSent(format!("no node has the name {host}"));
                let address = SocketAddr::new(kernel.look_up(host).ok_or_else(unknown)?, *port);
                none.insert(Dialed::open(kernel, address).map_err(not_sent)?)
            }
        };
        while self.sent < self.bytes.len() {
            match connection.write(kernel, &self.bytes[self.sent..]) {
                Ok(count) => self.sent += count,
                Err(error) if error != Errno::EAGAIN && self.sent == 0 => {
                    return Err(not_sent(error));
                }
                // A server may answer before it has read the whole request.
                Err(_) => break,
            }
        }
        let mut block = [0; 4096];
        let error = loop {
            match connection.read(kernel, &mut block) {
                Ok(0) => break None,
                Ok(count) => self.received.extend_from_slice(&block[..count]),
                Err(error) => break Some(error),
            }
        };
        let is_head = self.request.method == "HEAD";
        Err(Failure::Broken(
            match (self.reader.read(&self.received, is_head, error.is_none()), error) {
                _ if self.received.len() > LARGEST => "the answer exceeds 16 MiB".to_owned(),
                (Ok(Some(response)), _) => return Ok(Some(response)),
                (Ok(None), Some(Errno::EAGAIN)) => return Ok(None),
                (Ok(None), Some(error)) => reason(error).kind().to_string(),
                (Ok(None), None) => "the connection was closed before the whole answer".to_owned(),
                (Err(problem), _) => format!("the answer is no HTTP/1.1: {problem}"),
            },
        ))
    }
}

/// Its method and URL.
impl fmt::Display for Exchange {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.request.method, self.request.url)
    }
}
