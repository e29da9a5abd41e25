//! The common view of a statement of SQL, a command of Redis or MongoDB, and a request of HTTP or Kafka.

use std::borrow::Cow;
use std::collections::BTreeSet;

use stormglass_decoders::secrets::without_secrets;
use stormglass_machine::internal::{Numbers, without_numbers};

use crate::words::Words;

/// One statement, command or request. Reading a connection calls only [`size`](Work::size).
pub(crate) trait Work: Send + Sync {
    /// The data that it uses.
    fn access(&self) -> Cow<'_, Access>;

    /// True for a statement of SQL that can meet a deadlock. Runs depend on it, so it never asks the parser.
    fn writes_or_locks(&self) -> bool {
        false
    }

    /// A hash that does not depend on its values.
    fn key(&self) -> u64;

    fn add_words(&self, words: &mut Words);

    /// Its name for people, if its protocol names its calls.
    fn name(&self) -> Option<String> {
        None
    }

    /// Number of bytes that it keeps.
    fn size(&self) -> usize;
}

/// The use of tables or keys, regardless of transactions.
#[derive(Clone, Default)]
pub(crate) struct Access {
    pub(crate) level: Level,
    pub(crate) reads: BTreeSet<String>,
    /// Includes the locks.
    pub(crate) writes: BTreeSet<String>,
    pub(crate) is_blocking: bool,
    pub(crate) is_acknowledgement: bool,
}

/// The strongest use of data.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Level {
    #[default]
    Read,
    Lock,
    Write,
    Unknown,
}

impl Access {
    pub(crate) fn unknown() -> Access {
        Access { level: Level::Unknown, ..Access::default() }
    }

    pub(crate) fn add(&mut self, level: Level, name: String) {
        self.level = self.level.max(level);
        if level == Level::Read { &mut self.reads } else { &mut self.writes }.insert(name);
    }
}

/// Stands for work that was not seen, or not kept.
pub(crate) struct UnknownWork;

impl Work for UnknownWork {
    fn access(&self) -> Cow<'_, Access> {
        Cow::Owned(Access::unknown())
    }

    fn key(&self) -> u64 {
        0
    }

    fn add_words(&self, _: &mut Words) {}

    fn size(&self) -> usize {
        0
    }
}

/// A key of Redis or another name, without secrets and with `#` for each identifier.
pub(crate) fn pattern(name: &[u8]) -> String {
    // The zero says that the name does not end within a secret.
    let masked = without_secrets(&[name, b"\0"].concat());
    without_numbers(&masked[..name.len()], Numbers::Words)
}

/// The name of a channel of notifications among the tables or keys.
pub(crate) fn channel(name: &[u8]) -> String {
    format!("channel {}", pattern(name))
}
