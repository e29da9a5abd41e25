//! The identity of the inputs of a result.

use std::fmt;
use std::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};

/// The BLAKE3 hash of a typed value. It holds for one build, since Rust may change its `Hash`.
///
/// The types in a key derive `Hash`, or take themselves apart without `..`. So no later field is left out unnoticed.
/// Note that a [`Path`](std::path::Path) hashes `/a` like `a`, and that a function pointer differs between processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Key([u8; blake3::OUT_LEN]);

impl Key {
    /// The key of a value, such as a tuple of inputs and further keys.
    pub fn of(value: impl Hash) -> Key {
        let mut hasher = Framed(blake3::Hasher::new());
        value.hash(&mut hasher);
        Key(hasher.0.finalize().into())
    }

    pub(crate) fn as_bytes(&self) -> &[u8; blake3::OUT_LEN] {
        &self.0
    }
}

/// Hexadecimal digits. A precision limits their number.
impl fmt::Display for Key {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(&blake3::Hash::from(self.0).to_hex())
    }
}

/// Hashes each part with its length. Otherwise the paths `ab/c` and `a/bc` would write the same bytes.
struct Framed(blake3::Hasher);

impl Hasher for Framed {
    fn write(&mut self, bytes: &[u8]) {
        self.0.update(&bytes.len().to_le_bytes()).update(bytes);
    }

    fn finish(&self) -> u64 {
        u64::from_le_bytes(*self.0.finalize().as_bytes().first_chunk().expect("it is longer"))
    }
}
