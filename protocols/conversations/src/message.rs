//! One segment of a connection, with all that is needed to describe it later.

use std::fmt;
use std::sync::Arc;

use stormglass_machine::internal::hash_of;
use stormglass_simulator::internal::steps::{Meaning, Operation, Protocol, Status};

use crate::head::Head;
use crate::request::Request;

/// The bytes that one side of a connection has written at once.
///
/// A statement belongs to the segment that completes it, and a request of HTTP to the one that completes its first line.
/// So each effect is in exactly one request that is no continuation, wherever the stream is cut.
#[derive(Clone, Default)]
pub struct Message {
    pub(crate) content: Content,
    pub(crate) is_reply: bool,
    pub(crate) is_continuation: bool,
    pub(crate) status: Option<Status>,
    pub(crate) has_no_rows: bool,
}

/// The request that a message is, continues or answers.
#[derive(Clone, Default)]
pub(crate) enum Content {
    #[default]
    Empty,
    /// A request of an unknown protocol.
    Unknown(Head),
    /// A reply of an unknown protocol whose request was not seen.
    Unrequested(Head),
    Known(Arc<Request>),
    /// Its words come from these bytes, as in a later segment of a request of HTTP.
    WithHead(Arc<Request>, Head),
}

impl Message {
    pub(crate) fn new(content: Content, is_reply: bool) -> Message {
        Message { content, is_reply, ..Message::default() }
    }

    /// The part that stays the same in other runs. It needs only a scan of the statements.
    pub fn operation(&self) -> Operation {
        let (mut key, mut words) = match &self.content {
            Content::Empty => (0, None),
            Content::Unknown(head) => (head.key(), head.words()),
            Content::Unrequested(head) => (head.key(), None),
            Content::Known(request) => (request.key(), request.words()),
            Content::WithHead(request, head) => (request.key(), head.words()),
        };
        if self.is_reply || self.is_continuation {
            key = hash_of((key, self.is_reply, self.is_continuation));
        }
        if self.is_reply {
            words = words.map(|words| format!("reply to {words}"));
        }
        Operation { key, words }
    }

    /// The names of its calls of gRPC or its requests of Kafka, such as `Payments/Charge` or `reply to Produce to orders`.
    pub fn name(&self) -> Option<String> {
        let names = self.request()?.names()?;
        Some(if self.is_reply { format!("reply to {names}") } else { names })
    }

    /// The numbers of the calls that it begins, or whose answers it ends. Only HTTP/2 and Kafka number their calls.
    pub fn calls(&self) -> &[u32] {
        self.request().map_or(&[], |it| &it.calls)
    }

    fn request(&self) -> Option<&Arc<Request>> {
        match &self.content {
            Content::Known(request) | Content::WithHead(request, _) => Some(request),
            Content::Empty | Content::Unknown(_) | Content::Unrequested(_) => None,
        }
    }

    /// Gives it the words of some bytes.
    pub(crate) fn with_head(self, head: Head) -> Message {
        let Some(request) = self.request().cloned() else { return self };
        Message { content: Content::WithHead(request, head), ..self }
    }

    /// See [`Meaning::is_continuation`].
    pub fn is_continuation(&self) -> bool {
        self.is_continuation
    }

    /// True if it has SQL, and this build lacks the parser for its [meaning](Message::meaning).
    pub fn has_guessed_tables(&self) -> bool {
        let Content::Known(request) = &self.content else { return false };
        !cfg!(feature = "parser")
            && matches!(request.protocol, Protocol::Postgres | Protocol::MySql)
    }

    /// The work that it asks for or answers. Each statement is parsed at the first call that needs it.
    pub fn meaning(&self) -> Meaning {
        let meaning = self.request().map(|it| it.meaning()).unwrap_or_default();
        let Message { status, has_no_rows, is_continuation, .. } = *self;
        Meaning { status, has_no_rows, is_continuation, ..meaning }
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("Message").field(&self.operation().words).finish()
    }
}
