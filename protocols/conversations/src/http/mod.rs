//! Follows the requests and responses of HTTP/1.

mod parts;
mod request;

use std::sync::Arc;

use stormglass_simulator::internal::steps::{Protocol, Status};

use self::parts::{Event, Parts};
use self::request::{HttpRequest, method_of, target_of};
use crate::exchanges::Exchanges;
use crate::framing::{Lines, Lost, number};
use crate::head::Head;
use crate::message::{Content, Message};
use crate::reader::Reader;
use crate::request::{Mode, Part};

const SWITCHING_PROTOCOLS: u16 = 101;

/// True if these are the first bytes of a client.
pub(crate) fn begins(head: &Head) -> bool {
    let bytes = head.bytes();
    let Some(method) = method_of(bytes) else { return false };
    match bytes.iter().position(|byte| *byte == b'\n') {
        Some(end) => target_of(bytes[..end].trim_ascii_end(), false).is_some(),
        None => head.is_cut && bytes[method.len()..].starts_with(b" /"),
    }
}

/// The status code of a response that begins with these bytes.
pub(crate) fn status(bytes: &[u8]) -> Option<u16> {
    let [_, b' ', rest @ ..] = bytes.strip_prefix(b"HTTP/1.")? else { return None };
    number(rest.get(..3)?, 10).ok()?.try_into().ok()
}

/// True for a response that says nothing about the result, such as `100 Continue`.
fn is_interim(status: u16) -> bool {
    status < 200 && status != SWITCHING_PROTOCOLS
}

/// The methods differ in the framing of their responses.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Method {
    Head,
    Connect,
    Other,
}

pub(crate) struct Http {
    requests: Parts,
    responses: Parts,
    exchanges: Exchanges<Method>,
    /// The status code of the response that is being read.
    status: u16,
    /// The connection has changed to another protocol.
    is_upgraded: bool,
}

impl Http {
    pub(crate) fn new() -> Http {
        let (requests, responses) = Default::default();
        let exchanges = Exchanges::new(Protocol::Http);
        Http { requests, responses, exchanges, status: 0, is_upgraded: false }
    }

    fn add(&mut self, request: Option<HttpRequest>) {
        let part = request.map(|request| Part::Executed(Arc::new(request), Mode::Alone));
        part.into_iter().for_each(|part| self.exchanges.request.add(part));
    }

    fn begin_response(&mut self, status: u16) {
        self.status = status;
        if self.exchanges.is_idle() || is_interim(status) {
            self.exchanges.push(Some(Status::Http(status)));
        } else {
            self.exchanges.answer(Status::Http(status));
        }
    }

    fn begin_response_body(&mut self) {
        let method = self.exchanges.next().copied();
        self.is_upgraded = self.status == SWITCHING_PROTOCOLS
            || method == Some(Method::Connect) && (200..300).contains(&self.status);
        if method == Some(Method::Head) || matches!(self.status, ..200 | 204 | 304) {
            self.responses.omit_body();
        } else {
            self.responses.begin_body(true);
        }
    }
}

impl Reader for Http {
    fn read_request(&mut self, segment: &[u8]) -> Result<Message, Lost> {
        if self.is_upgraded {
            return Err(Lost);
        }
        let continued =
            self.exchanges.latest().filter(|_| self.requests.is_after_first_line()).cloned();
        let is_within_line = self.requests.is_within_line();
        let (mut bytes, mut begun) = (segment, None);
        while let Some(event) = self.requests.next(&mut bytes)? {
            match event {
                Event::FirstLine(line) => {
                    let request = HttpRequest::new(line, line.len() + 1 >= Lines::LONGEST)?;
                    self.exchanges.expect(match request.method() {
                        b"HEAD" => Method::Head,
                        b"CONNECT" => Method::Connect,
                        _ => Method::Other,
                    })?;
                    self.add(begun.replace(request));
                }
                Event::HeadEnd => self.requests.begin_body(false),
                Event::Body(data) => begun.iter_mut().for_each(|request| request.add_body(data)),
                Event::End => {}
            }
        }
        if let (None, Some(request)) = (&begun, continued) {
            let message = Message::new(Content::WithHead(request, Head::of(segment)), false);
            return Ok(Message { is_continuation: true, ..message });
        }
        self.add(begun);
        self.exchanges.end_request(segment.len(), is_within_line)
    }

    fn read_reply(&mut self, mut bytes: &[u8]) -> Result<Message, Lost> {
        if self.is_upgraded {
            return Err(Lost);
        }
        while !self.is_upgraded
            && let Some(event) = self.responses.next(&mut bytes)?
        {
            match event {
                Event::FirstLine(line) => {
                    let status = status(line).ok_or(Lost)?;
                    self.begin_response(status);
                }
                Event::HeadEnd => self.begin_response_body(),
                Event::Body(_) => {}
                Event::End if is_interim(self.status) => {}
                Event::End => _ = self.exchanges.complete(),
            }
        }
        Ok(self.exchanges.end_reply())
    }

    fn is_in_transaction(&self) -> bool {
        false
    }
}
