//! The files of a ledger: an object of JSON on each line.

use std::path::Path;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use stormglass_campaign::Signature;
use stormglass_replay::{EMPTY_FILE, LogError, read_text};

use super::{Added, LedgerError};
use crate::Subject;

/// The version of the format, which each line has.
const FORMAT: u32 = 1;
/// Limit of the size of a file, in bytes.
const LARGEST: u64 = 256 << 20;

#[derive(Serialize, Deserialize)]
#[serde(expecting = "an object")]
struct Line<T> {
    format: u32,
    #[serde(flatten)]
    entry: T,
}

/// Reads the entries of a file, each with its added fields. A missing file has none.
pub(super) fn read<T: Serialize + DeserializeOwned>(
    path: &Path,
) -> Result<Vec<(T, Added)>, LedgerError> {
    if !path.exists() {
        return Ok(Vec::new());
    }
    let text = match read_text(path, "a ledger", LARGEST) {
        Err(LogError::Foreign { found: EMPTY_FILE, .. }) => String::new(),
        text => text?,
    };
    let lines = text.lines().zip(1..).filter(|(text, _)| !text.trim().is_empty());
    let read = |(text, line)| {
        parse(text).map_err(|problem| LedgerError::Line { path: path.to_owned(), line, problem })
    };
    lines.map(read).collect()
}

fn parse<T: Serialize + DeserializeOwned>(text: &str) -> Result<(T, Added), String> {
    let invalid = |problem| format!("{problem}; correct or remove this line");
    let line: Value = serde_json::from_str(text)
        .map_err(|error| invalid(error.to_string().replace(" at line 1 column ", " at column ")))?;
    let Line::<Value> { format, entry: fields } = typed(&line).map_err(invalid)?;
    if format != FORMAT {
        return Err(format!("format {format}, and this program reads {FORMAT}; use a newer one"));
    }
    let entry =
        typed(&fields).map_err(|problem| invalid(in_flattened(&fields).unwrap_or(problem)))?;
    let added = Added::of_line(&fields, &json(&entry));
    Ok((entry, added))
}

/// Converts JSON to a type. The error names the field.
pub(super) fn typed<T: DeserializeOwned>(value: &Value) -> Result<T, String> {
    serde_path_to_error::deserialize(value).map_err(|error| match error.path().iter().len() {
        0 => error.inner().to_string(),
        _ => format!("the field \"{}\": {}", error.path(), error.inner()),
    })
}

/// The error in a field of a flattened struct, which serde only names if the struct is read by itself.
fn in_flattened(fields: &Value) -> Option<String> {
    let signature = || typed::<Signature>(fields).err().filter(|_| fields.get("cause").is_some());
    typed::<Subject>(fields).err().or_else(signature)
}

fn json(entry: &impl Serialize) -> Value {
    serde_json::to_value(entry).expect("its keys are strings")
}

/// The text of a file with these entries and their added fields.
pub(super) fn text<'e, T: Serialize + 'e>(
    entries: impl Iterator<Item = (&'e T, &'e Added)>,
) -> String {
    let line = |(entry, added): (&T, &Added)| {
        let line = Line { format: FORMAT, entry };
        if added.is_empty() {
            // Unlike a `Value`, this keeps the order of the fields.
            return serde_json::to_string(&line).expect("its keys are strings") + "\n";
        }
        let mut line = json(&line);
        added.restore(&mut line);
        format!("{line}\n")
    };
    entries.map(line).collect()
}
