use std::fmt;
use std::io::{self, Read};

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::error::{Error, Result};

const PREFIX: &str = "sha256:";

/// `sha256:` and 64 hexadecimal digits. So it is safe in paths and URLs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Digest(String);

impl Digest {
    pub(crate) fn of(bytes: &[u8]) -> Digest {
        Digest::finish(Sha256::new_with_prefix(bytes))
    }

    fn finish(hasher: Sha256) -> Digest {
        let hex = String::from_iter(hasher.finalize().iter().map(|byte| format!("{byte:02x}")));
        Digest(format!("{PREFIX}{hex}"))
    }

    pub(crate) fn parse(text: &str) -> Option<Digest> {
        Digest::from_hex(text.strip_prefix(PREFIX)?)
    }

    pub(crate) fn from_hex(hex: &str) -> Option<Digest> {
        let is_valid =
            hex.len() == 64 && hex.bytes().all(|it| matches!(it, b'0'..=b'9' | b'a'..=b'f'));
        is_valid.then(|| Digest(format!("{PREFIX}{hex}")))
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    pub(crate) fn hex(&self) -> &str {
        &self.0[PREFIX.len()..]
    }

    /// The digits that `docker images` prints.
    pub(crate) fn short(&self) -> &str {
        &self.hex()[..12]
    }

    /// Fails unless the content that it names has this digest.
    pub(crate) fn check(&self, found: &Digest) -> Result<()> {
        match self == found {
            true => Ok(()),
            false => {
                Err(Error::damaged(format!("the content of {self} does not match that digest")))
            }
        }
    }
}

impl TryFrom<String> for Digest {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Digest, &'static str> {
        Digest::parse(&text).ok_or("a digest is not of SHA-256")
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

/// Computes the digest of the bytes that pass.
pub(crate) struct Hashing<R>(R, Sha256);

impl<R: Read> Hashing<R> {
    pub(crate) fn new(reader: R) -> Self {
        Hashing(reader, Sha256::new())
    }

    /// Reads the rest.
    pub(crate) fn finish(mut self) -> io::Result<Digest> {
        io::copy(&mut self, &mut io::sink())?;
        Ok(Digest::finish(self.1))
    }
}

impl<R: Read> Read for Hashing<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).inspect(|count| self.1.update(&buffer[..*count]))
    }
}
