//! The state that the kernel keeps for calls: their questions for faults, the missing features, and the contexts of
//! asynchronous I/O.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::Errno;
use crate::descriptors::ObjectId;
use crate::disk::state::Target;
use crate::files::FileId;
use crate::internal::Family;
use crate::network::division::LoopbackWrite;

/// The families that a call may meet. If several would fail it, the first one does.
#[derive(Clone, Copy)]
pub(crate) struct Question {
    pub(super) families: &'static [Family],
    pub(super) about: About,
}

/// The subject of a question. Its name is found outside of the program's thread, since that allocates.
#[derive(Clone, Copy)]
pub(super) enum About {
    Nothing,
    File(FileId),
    Socket(ObjectId),
    Port(u16),
    Sync(Target),
    SynchronousWrite,
    Loopback(LoopbackWrite),
}

/// `io_event`: the program's value, the address of the request, and two results.
pub(super) type Event = (u64, u64, [i64; 2]);

/// The completed requests of a process, by the addresses of their contexts.
pub(crate) type Contexts = BTreeMap<u64, VecDeque<Event>>;

/// Most names that are kept. A program may try all numbers.
pub(super) const MOST_NAMES: usize = 64;

/// The features that the programs of a node have asked for in vain.
#[derive(Default)]
pub(crate) struct MissingFeatures {
    /// In the order of their first use.
    pub(super) names: Vec<(String, Errno)>,
    /// Number of those that the simulation has taken.
    pub(super) taken: usize,
    /// A call that would be refused fails instead.
    pub(super) allows_unsimulated: bool,
    /// The calls that have failed so.
    pub(super) unsimulated: BTreeSet<String>,
}

impl MissingFeatures {
    pub(super) fn note(&mut self, name: &str, error: Errno) {
        if self.names.len() < MOST_NAMES && self.names.iter().all(|(known, _)| known != name) {
            self.names.push((name.to_owned(), error));
        }
    }
}
