//! The compact form of values in logs. Only this file uses bincode.
//!
//! bincode is pinned to 2.0.1, its last working release, and is no longer maintained
//! (RUSTSEC-2025-0141). The risk is small: the values are few and simple, and every read is
//! bounded. A new format number can replace the form without changes elsewhere.

use std::io::Cursor;

use bincode::config::{Configuration, Limit, LittleEndian, Varint};
use bincode::error::DecodeError;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::files::limits::LARGEST;

/// First bytes of a compact log.
pub(crate) const MAGIC: &[u8; 8] = b"STORMGLS";

const LIMIT: usize = LARGEST as usize;

fn configuration() -> Configuration<LittleEndian, Varint, Limit<LIMIT>> {
    bincode::config::standard().with_limit()
}

/// Appends a value.
pub(crate) fn put(value: &impl Serialize, bytes: &mut Vec<u8>) -> Result<(), String> {
    let more = bincode::serde::encode_to_vec(value, configuration());
    bytes.extend(more.map_err(|error| error.to_string())?);
    Ok(())
}

/// Reads a value at the cursor, and moves the cursor behind it.
pub(crate) fn take<T: DeserializeOwned>(from: &mut Cursor<&[u8]>) -> Result<T, String> {
    bincode::serde::decode_from_std_read(from, configuration()).map_err(|error| match error {
        DecodeError::UnexpectedEnd { .. } => "the file ends too early".to_owned(),
        DecodeError::Io { inner, .. } if inner.kind() == std::io::ErrorKind::UnexpectedEof => {
            "the file ends too early".to_owned()
        }
        DecodeError::OtherString(problem) => problem,
        _ => "invalid value; the file is damaged".to_owned(),
    })
}
