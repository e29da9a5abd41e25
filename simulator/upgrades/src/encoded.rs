//! Messages and records as bytes.

use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_machine::Kind;
use stormglass_machine::driver::{decode, encode_into};

use crate::Incompatible;

/// A message or record in the format in which the production driver sends and stores it.
#[derive(Clone)]
pub struct Encoded {
    bytes: Arc<[u8]>,
    /// The version that has written it.
    writer: &'static str,
    kind: &'static str,
    plane: &'static str,
    is_retransmitted: bool,
    /// Prints it in the words of its writer.
    print: fn(&[u8], &mut fmt::Formatter<'_>) -> fmt::Result,
}

impl Encoded {
    /// Encodes a record. The content of `buffer` is replaced.
    pub(crate) fn record<T: Serialize + DeserializeOwned + Debug>(
        record: &T,
        writer: &'static str,
        buffer: &mut Vec<u8>,
    ) -> Result<Encoded, Incompatible> {
        buffer.clear();
        encode_into(record, buffer).map_err(|reason| Incompatible {
            cause: "not written".to_owned(),
            detail: format!("version {writer} cannot write {record:?}: {reason}"),
        })?;
        let bytes = Arc::from(&buffer[..]);
        let (kind, plane, is_retransmitted) = ("", "", false);
        Ok(Encoded { bytes, writer, kind, plane, is_retransmitted, print: print::<T> })
    }

    /// Encodes a message. The content of `buffer` is replaced.
    pub(crate) fn message<T: Kind + Serialize + DeserializeOwned + Debug>(
        message: &T,
        writer: &'static str,
        buffer: &mut Vec<u8>,
    ) -> Result<Encoded, Incompatible> {
        let (kind, plane) = (message.kind(), message.plane());
        let is_retransmitted = message.is_retransmitted();
        let encoded = Encoded::record(message, writer, buffer)?;
        Ok(Encoded { kind, plane, is_retransmitted, ..encoded })
    }

    /// Reads it as another version does.
    ///
    /// # Errors
    ///
    /// The field or variant that this version cannot read.
    pub(crate) fn read<T: DeserializeOwned>(&self, reader: &str) -> Result<T, Incompatible> {
        decode(&self.bytes)
            .map_err(|reason| self.unreadable(reader, place::<T>(&self.bytes), reason))
    }

    #[cold]
    fn unreadable(&self, reader: &str, place: Option<String>, reason: String) -> Incompatible {
        let what = match self.kind {
            "" => "record".to_owned(),
            kind => format!("message {kind}"),
        };
        let place = place.map(|place| format!("{place}: ")).unwrap_or_default();
        let detail = format!(
            "version {reader} cannot read a {what} of version {}: {place}{reason}: {self:?}",
            self.writer
        );
        Incompatible { cause: what, detail }
    }
}

/// The field that cannot be read, such as `entries[0].value`, if it is a part of the whole.
fn place<T: DeserializeOwned>(bytes: &[u8]) -> Option<String> {
    let mut decoder = rmp_serde::Deserializer::new(bytes);
    let error = serde_path_to_error::deserialize::<_, T>(&mut decoder).err()?;
    let path = error.path();
    (path.iter().len() > 0).then(|| path.to_string())
}

fn print<T: DeserializeOwned + Debug>(
    bytes: &[u8],
    formatter: &mut fmt::Formatter<'_>,
) -> fmt::Result {
    match decode::<T>(bytes) {
        Ok(value) => value.fmt(formatter),
        // Its type reads less than it writes.
        Err(_) => write!(formatter, "{bytes:?}"),
    }
}

impl Debug for Encoded {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        (self.print)(&self.bytes, formatter)
    }
}

impl Hash for Encoded {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.bytes.hash(hasher);
    }
}

impl Kind for Encoded {
    #[inline]
    fn kind(&self) -> &'static str {
        self.kind
    }

    fn plane(&self) -> &'static str {
        self.plane
    }

    #[inline]
    fn is_retransmitted(&self) -> bool {
        self.is_retransmitted
    }
}
