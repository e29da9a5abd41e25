//! The collections, the key and the words of one command.

use std::borrow::Cow;
use std::collections::BTreeSet;

use stormglass_decoders::bson::{Document, Value};
use stormglass_decoders::protocols::mongodb::Message;
use stormglass_machine::internal::{Numbers, hash_of, without_numbers};

use crate::words::{Words, public_text};
use crate::work::{Access, Level, Work};

/// The beginning of a message of a client, with its header.
pub(super) struct Command(pub(super) Vec<u8>);

/// The use that a command makes of its collection. `None` if it uses no data.
pub(super) fn level_of(name: &str) -> Option<Level> {
    Some(match name {
        "find" | "getMore" | "aggregate" | "count" | "distinct" | "listIndexes" => Level::Read,
        "insert" | "update" | "delete" | "findAndModify" | "findandmodify" | "create" | "drop"
        | "createIndexes" | "dropIndexes" | "collMod" => Level::Write,
        "ping" | "buildInfo" | "buildinfo" | "killCursors" | "listCollections" | "explain"
        | "listDatabases" | "serverStatus" | "dbStats" | "collStats" | "getParameter"
        | "connectionStatus" | "replSetGetStatus" | "refreshSessions" | "logout" => return None,
        _ => Level::Unknown,
    })
}

impl Command {
    pub(super) fn message(&self) -> Option<Message<'_>> {
        Message::parse(&self.0)
    }

    fn known_access(&self) -> Option<Access> {
        // The fields of the transaction are at the end of the body.
        let message = self.message().filter(|it| it.body.is_whole())?;
        let (name, body) = (message.name(), &message.body);
        let timeout = if name == "getMore" { "maxTimeMS" } else { "maxAwaitTimeMS" };
        let mut access = Access { is_blocking: body.get(timeout).is_some(), ..Access::default() };
        match level_of(name).filter(|_| !message.is_greeting(false)) {
            Some(Level::Unknown) => return None,
            Some(level) => access.add(level, public_text(message.collection()?.as_bytes(), false)),
            None => {}
        }
        add_stages(body.inner("pipeline").unwrap_or_default(), &mut access);
        Some(access)
    }
}

/// Adds the collections that the stages of a pipeline join or fill.
fn add_stages(fields: Document, access: &mut Access) {
    for (name, value) in fields {
        let level = match name {
            b"$lookup" | b"$graphLookup" | b"$unionWith" => Some(Level::Read),
            b"$out" | b"$merge" => Some(Level::Write),
            _ => None,
        };
        if let Some(level) = level
            && let Some(collection) = collection_of(&value)
        {
            access.add(level, public_text(collection.as_bytes(), false));
        }
        add_stages(value.inner().unwrap_or_default(), access);
    }
}

fn collection_of<'b>(stage: &Value<'b>) -> Option<&'b str> {
    let Some(fields) = stage.inner() else { return stage.text() };
    collection_of(&["from", "into", "coll"].iter().find_map(|name| fields.get(name))?)
}

/// Adds a hash for the path of each field in a value. Positions in arrays do not count.
fn add_paths(path: u64, value: Value, paths: &mut BTreeSet<u64>) {
    paths.insert(path);
    match value {
        Value::Array(items) => items.for_each(|(_, item)| add_paths(path, item, paths)),
        Value::Document(fields) => fields.for_each(|(name, value)| {
            add_paths(hash_of((path, without_numbers(name, Numbers::Words))), value, paths);
        }),
        _ => {}
    }
}

impl Work for Command {
    fn access(&self) -> Cow<'_, Access> {
        Cow::Owned(self.known_access().unwrap_or_else(Access::unknown))
    }

    /// Its name, its collection, and the names of its fields and operators.
    fn key(&self) -> u64 {
        let Some(message) = self.message() else { return 0 };
        let mut paths = BTreeSet::new();
        for (name, value) in message.arguments().filter(|_| !message.is_greeting(false)) {
            add_paths(hash_of(name), value, &mut paths);
        }
        hash_of((message.name(), message.collection(), paths))
    }

    fn add_words(&self, words: &mut Words) {
        let Some(message) = self.message() else { return };
        for word in [message.name()].into_iter().chain(message.collection()) {
            words.add(&public_text(word.as_bytes(), false));
        }
    }

    fn size(&self) -> usize {
        self.0.len()
    }
}
