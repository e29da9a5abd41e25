//! Describes bytes without their connection.

use std::sync::Arc;

use stormglass_simulator::internal::steps::{Protocol, Status};

use crate::head::Head;
use crate::http::{self, Http};
use crate::message::{Content, Message};
use crate::reader::Reader;
use crate::request::Request;
use crate::{mongodb, mysql, postgres, redis};

impl Message {
    /// Describes bytes whose connection was not followed, as far as they show their protocol.
    ///
    /// A write counts as durable, and a commit as unknown. A reply is an unknown change without words.
    pub fn alone(bytes: &[u8], is_reply: bool) -> Message {
        let head = Head::of(bytes);
        match is_reply {
            true => reply(bytes).unwrap_or(Message::new(Content::Unrequested(head), true)),
            false => request(bytes, &head).unwrap_or(Message::new(Content::Unknown(head), false)),
        }
    }
}

fn request(bytes: &[u8], head: &Head) -> Option<Message> {
    if http::begins(head) {
        return Http::new().read_request(bytes).ok();
    }
    redis::request_alone(bytes)
        .or_else(|| mongodb::request_alone(bytes))
        .or_else(|| postgres::request_alone(bytes))
        .or_else(|| mysql::request_alone(bytes))
}

fn reply(bytes: &[u8]) -> Option<Message> {
    let (protocol, status) = match http::status(bytes) {
        Some(code) => (Protocol::Http, Status::Http(code)),
        None => (postgres::status_alone(bytes).map(|status| (Protocol::Postgres, status)))
            .or_else(|| Some((Protocol::MongoDb, mongodb::status_alone(bytes)?)))
            .or_else(|| Some((Protocol::Redis, redis::status_alone(bytes)?)))?,
    };
    let mut request = Request::new(protocol);
    request.add_unknown();
    Some(Message { status: Some(status), ..Message::new(Content::Known(Arc::new(request)), true) })
}
