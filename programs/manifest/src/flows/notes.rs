//! The notes in requests that ask a client for a part of a [script](Script), or for the end of a replay.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use stormglass_oracle::script::Script;
use stormglass_replay::RawLog;
use stormglass_simulator::internal::execution::{Occasion, Variation};

use crate::protocol::body;
use crate::requests::{Request, Text};

/// The key with which a request ends the open replay of its number before the next write. Logs contain it.
const STOP: &str = "stop";

/// The variation whose user stops after the step that meets a fault.
pub(crate) fn stop(kind: u32, flow: &str) -> Variation {
    let (name, note) = (format!("an early end of `{flow}`"), serde_json::json!({ STOP: true }));
    Variation { kind, name, occasion: Occasion::EachEffect, notes: vec![note.to_string()] }
}

pub(super) fn asks_to_stop(fields: &Value) -> bool {
    fields[STOP] == true
}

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

/// False if no request of a log has a note or a [detour](super::detours), so that its replay needs no scripts.
pub(crate) fn may_have_script(log: &RawLog) -> bool {
    let has_key = |key| ["\"", "\\\""].iter().any(|quote| log.contains(&format!("{key}{quote}")));
    ["script", "detour"].into_iter().any(has_key)
}

/// A request with the further fields of a note in JSON.
pub(crate) fn with_note(request: &Request, note: &str) -> Option<Request> {
    let mut fields = body(request)?;
    fields.as_object_mut()?.append(&mut serde_json::from_str(note).ok()?);
    Some(Request::Listed(Text(fields.to_string())))
}
