//! Names the data of a connection by what it says, if its protocol is known.

mod http;
pub mod http2;
#[cfg(feature = "kafka")]
pub mod kafka;
pub mod mongodb;
mod name;
mod nats;
mod postgres;
mod readable;
mod redis;
mod sql;
mod values;

use std::collections::BTreeMap;

pub use self::http::name_of_call;
use self::http2::Http2;
use self::name::Name;
pub use self::readable::readable;
pub use self::sql::first_statement;

/// Most calls of one HTTP/2 connection whose names are kept for their responses.
const MOST_CALLS: usize = 1024;

/// True for the messages of PostgreSQL and MongoDB that only open or close a session.
pub fn is_greeting(bytes: &[u8], is_reply: bool) -> bool {
    match mongodb::Message::parse(bytes) {
        Some(message) => message.is_greeting(is_reply),
        None => sql::is_greeting(bytes, is_reply),
    }
}

/// One side's knowledge of the conversation on a connection.
#[derive(Default)]
pub struct Dialogue {
    protocol: Protocol,
    http_requests: http::Latest,
    http_responses: http::Latest,
    /// The name of the latest request to this side.
    pub request: Option<&'static str>,
    /// Replies of Redis and responses of HTTP/2 get names. The logs of functions know them by their ports.
    pub names_replies: bool,
}

#[derive(Default)]
enum Protocol {
    /// There has been no data yet.
    #[default]
    Unknown,
    /// With the names of the latest calls, by stream.
    Http2(Box<Http2>, BTreeMap<u32, &'static str>),
    Nats,
    Postgres,
    Redis,
    Other,
}

impl Protocol {
    /// The protocol that begins with these bytes.
    #[cold]
    fn of(bytes: &[u8]) -> Protocol {
        match Http2::begins(bytes) {
            Some(http2) => Protocol::Http2(Box::new(http2), BTreeMap::new()),
            None if nats::begins(bytes) => Protocol::Nats,
            None if postgres::startup(bytes).is_some() => Protocol::Postgres,
            None if bytes.starts_with(b"*") => Protocol::Redis,
            None => Protocol::Other,
        }
    }
}

impl Dialogue {
    #[inline]
    fn detect(&mut self, bytes: &[u8]) {
        if let Protocol::Unknown = self.protocol {
            self.protocol = Protocol::of(bytes);
        }
    }

    /// Reads the next bytes that a service receives.
    pub fn hear(&mut self, bytes: &[u8]) {
        self.detect(bytes);
        if let (Protocol::Http2(http2, calls), true) = (&mut self.protocol, self.names_replies) {
            http2.read(bytes, |request| {
                calls.extend(http::call(&request).kept().map(|name| (request.stream, name)));
                if calls.len() > MOST_CALLS {
                    calls.pop_first();
                }
            });
        }
    }

    /// The name of the next bytes that a client writes.
    pub fn name_request(&mut self, bytes: &[u8]) -> Option<&'static str> {
        self.detect(bytes);
        let name = match &mut self.protocol {
            Protocol::Http2(http2, _) => {
                let mut first = None;
                http2.read(bytes, |request| first = first.take().or(Some(request)));
                first.as_ref().map(http::call)
            }
            Protocol::Nats => nats::operation(bytes),
            Protocol::Postgres => postgres::request(bytes),
            _ if bytes.starts_with(b"*") => redis::command(bytes),
            _ => return self.http_requests.name_request(bytes),
        };
        name?.kept()
    }

    /// The name of the next bytes that a service writes.
    pub fn name_response(&mut self, bytes: &[u8]) -> Option<&'static str> {
        self.detect(bytes);
        let name = match &self.protocol {
            Protocol::Http2(_, calls) => {
                let call = calls.get(&http2::answered_stream(bytes)?)?;
                Name::new(b"response").answering(Some(call))
            }
            Protocol::Nats => nats::operation(bytes)?,
            Protocol::Postgres => postgres::response(bytes)?,
            Protocol::Redis if self.names_replies => redis::reply(bytes, self.request)?,
            _ => return self.http_responses.name_response(bytes, self.request),
        };
        name.kept()
    }
}
