//! Parses the messages of MongoDB, and shows them as text.

use super::values::HIDDEN;
use crate::bson::{Document, Value, sized, terminated};
use crate::shown::text_of;

/// Length of the header of a message.
pub const HEADER: usize = 16;
/// The operation code of all messages after the handshake.
pub const OP_MSG: u32 = 2013;
const OP_QUERY: u32 = 2004;
const OP_REPLY: u32 = 1;
const LARGEST: usize = 48_000_000;

/// Flags of `OP_MSG`.
const HAS_CHECKSUM: u8 = 1;
const MORE_TO_COME: u8 = 2;

/// The commands with which drivers open, watch and close their connections.
const GREETINGS: &[&str] =
    &["hello", "isMaster", "ismaster", "saslStart", "saslContinue", "authenticate", "endSessions"];
/// The fields that drivers and servers add to most messages, besides those that begin with `$`.
const ROUTINE: &[&str] = &[
    "lsid",
    "txnNumber",
    "autocommit",
    "startTransaction",
    "readConcern",
    "writeConcern",
    "maxTimeMS",
    "apiVersion",
    "ordered",
    "ok",
    "opTime",
    "operationTime",
    "electionId",
];

/// A command or a reply, as far as its bytes are there.
pub struct Message<'b> {
    pub body: Document<'b>,
    /// The documents of bulk writes that follow the body, each with the name of its array.
    sequences: Vec<(&'b [u8], Document<'b>)>,
    /// Its sender awaits no answer.
    pub is_one_way: bool,
}

fn operation(header: &[u8]) -> Option<u32> {
    Some(u32::from_le_bytes(*header.get(12..)?.first_chunk()?))
}

/// The length of the content after a header. `None` for a compressed message, and for other protocols.
pub fn content_length(header: &[u8]) -> Option<usize> {
    let length = u32::from_le_bytes(*header.first_chunk()?) as usize;
    let is_known = matches!(operation(header)?, OP_MSG | OP_QUERY | OP_REPLY);
    length.checked_sub(HEADER).filter(|_| is_known && length <= LARGEST)
}

/// True if the bytes begin with the header of a request.
pub fn begins(bytes: &[u8]) -> bool {
    content_length(bytes).is_some() && operation(bytes) != Some(OP_REPLY) && bytes[8..12] == [0; 4]
}

fn is_own((name, _): &(&[u8], Value)) -> bool {
    !name.starts_with(b"$") && ROUTINE.iter().all(|it| it.as_bytes() != *name)
}

impl<'b> Message<'b> {
    /// Parses the message at the start of some bytes.
    pub fn parse(bytes: &'b [u8]) -> Option<Self> {
        let (length, flags) = (content_length(bytes)?, *bytes.get(HEADER)?);
        let content = |length: usize| bytes.get(HEADER + 4..bytes.len().min(HEADER + length));
        let mut rest = content(length)?;
        let (mut body, mut sequences) = (None, Vec::new());
        if let code @ (OP_QUERY | OP_REPLY) = operation(bytes)? {
            let start = if code == OP_QUERY { terminated(&mut rest).map(|_| 8)? } else { 16 };
            let body = Document::read(&mut rest.get(start..)?).filter(Document::is_whole)?;
            return Some(Message { body, sequences, is_one_way: false });
        }
        if flags & HAS_CHECKSUM != 0 {
            rest = content(length.checked_sub(4)?)?;
        }
        while let Some(kind) = rest.split_off_first() {
            if *kind == 0 {
                body = Document::read(&mut rest);
            } else if let Some(mut section) = sized(&mut rest, -4)
                && let Some(name) = terminated(&mut section)
            {
                sequences
                    .extend(std::iter::from_fn(|| Some((name, Document::read(&mut section)?))));
            }
        }
        Some(Message { body: body?, sequences, is_one_way: flags & MORE_TO_COME != 0 })
    }

    /// The name of a command, such as `find`.
    pub fn name(&self) -> &'b str {
        self.body.clone().next().and_then(|it| str::from_utf8(it.0).ok()).unwrap_or_default()
    }

    /// The collection that a command uses.
    pub fn collection(&self) -> Option<&'b str> {
        self.body.text(self.name()).or_else(|| self.body.text("collection"))
    }

    /// The fields of a command after its name, without those of its session.
    pub fn arguments(&self) -> impl Iterator<Item = (&'b [u8], Value<'b>)> {
        let sequences =
            self.sequences.iter().map(|(name, it)| (*name, Value::Document(it.clone())));
        self.body.clone().skip(1).filter(is_own).chain(sequences)
    }

    /// True if it only opens, watches or closes a connection.
    pub fn is_greeting(&self, is_reply: bool) -> bool {
        match is_reply {
            true => self.body.get("maxWireVersion").or(self.body.get("conversationId")).is_some(),
            false => GREETINGS.contains(&self.name()),
        }
    }

    /// The document with `code` and `errmsg`, if a reply says that its command has had no effect.
    pub fn refusal(&self) -> Option<Document<'b>> {
        match (self.body.integer("ok"), self.body.integer("n")) {
            (Some(0), _) => Some(self.body.clone()),
            (_, Some(1..)) => None,
            _ => self.body.inner("writeErrors")?.documents().next(),
        }
    }

    /// The documents in the reply to a query.
    pub fn batch(&self) -> Option<Document<'b>> {
        let cursor = self.body.inner("cursor")?;
        cursor.inner("firstBatch").or_else(|| cursor.inner("nextBatch"))
    }

    /// A command with its arguments, or the documents, the counts or the error of a reply.
    pub(super) fn text(&self, is_reply: bool) -> String {
        let text = match (is_reply, self.is_greeting(is_reply)) {
            (false, true) => self.name().to_owned(),
            (false, false) => {
                let collection = self.collection().unwrap_or_default();
                format!("{} {collection} {}", self.name(), list(self.arguments()))
            }
            (true, true) => "ok".to_owned(),
            _ if let Some(error) = self.refusal() => {
                let (code, text) = (error.integer("code"), error.text("errmsg"));
                format!("error {}: {}", code.unwrap_or_default(), text.unwrap_or_default())
            }
            _ if let Some(batch) = self.batch() => Value::Array(batch).to_string(),
            _ => format!("ok {}", list(self.body.clone().filter(is_own))),
        };
        text_of(text.as_bytes())
    }
}

fn list<'b>(fields: impl Iterator<Item = (&'b [u8], Value<'b>)>) -> String {
    let texts = fields.map(|(name, value)| match name {
        b"pwd" => format!("pwd: {HIDDEN}"),
        _ => format!("{}: {value}", String::from_utf8_lossy(name)),
    });
    Vec::from_iter(texts).join(", ")
}
