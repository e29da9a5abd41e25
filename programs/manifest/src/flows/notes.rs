//! The notes in requests that ask a client for a part of a [script](Script).

use serde::{Deserialize, Serialize};
use serde_json::Value;
use stormglass_oracle::script::Script;

use crate::protocol::body;
use crate::requests::{Request, Text};

/// Logs contain these names, so they are final.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Part {
    Before,
    First,
    Second,
    /// No note asks for it. It continues the request of the side that ends last.
    #[serde(skip)]
    After,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Note {
    pub(super) script: Script,
    pub(super) part: Part,
}

impl Note {
    /// The note among the fields of a request.
    pub(super) fn of(fields: &Value) -> Option<Note> {
        Note::deserialize(fields).ok()
    }
}

/// A request with the further fields of a note in JSON.
pub(crate) fn with_note(request: &Request, note: &str) -> Option<Request> {
    let mut fields = body(request)?;
    fields.as_object_mut()?.append(&mut serde_json::from_str(note).ok()?);
    Some(Request::Listed(Text(fields.to_string())))
}
