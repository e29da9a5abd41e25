//! Readiness of descriptors, and the sets of descriptors whose readiness a program waits for.

use std::collections::{BTreeMap, VecDeque};
use std::ops::{BitAnd, BitOr};

use super::ObjectId;
use crate::{Errno, Result};

/// Operations of a descriptor that would not wait, by the flags of `epoll(7)`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Readiness(pub u32);

#[expect(missing_docs, reason = "the names are those of epoll_ctl(2)")]
impl Readiness {
    pub const IN: Readiness = Readiness(0x1);
    pub(crate) const PRI: Readiness = Readiness(0x2);
    pub const OUT: Readiness = Readiness(0x4);
    pub const ERR: Readiness = Readiness(0x8);
    pub const HUP: Readiness = Readiness(0x10);
    pub const RDHUP: Readiness = Readiness(0x2000);
    pub(crate) const ANY: Readiness = Readiness(u32::MAX);

    /// These flags if the condition is true, otherwise none.
    pub(crate) fn when(self, condition: bool) -> Readiness {
        if condition { self } else { Readiness(0) }
    }

    /// The flags that a program gets if it asks for these. It always gets errors and hang-ups.
    pub(crate) fn wanted(self, events: u32) -> Readiness {
        const RDNORM: Readiness = Readiness(0x40);
        const WRNORM: Readiness = Readiness(0x100);
        let has = |flag| !(self & flag).is_none();
        let all = self | RDNORM.when(has(Readiness::IN)) | WRNORM.when(has(Readiness::OUT));
        all & (Readiness(events) | Readiness::ERR | Readiness::HUP)
    }

    /// True if no flag is set.
    pub fn is_none(self) -> bool {
        self.0 == 0
    }
}

impl BitOr for Readiness {
    type Output = Readiness;

    fn bitor(self, other: Readiness) -> Readiness {
        Readiness(self.0 | other.0)
    }
}

impl BitAnd for Readiness {
    type Output = Readiness;

    fn bitand(self, other: Readiness) -> Readiness {
        Readiness(self.0 & other.0)
    }
}

/// Reports a descriptor once for each change.
const EDGE: u32 = 1 << 31;
/// Reports a descriptor once, until the program asks again.
const ONCE: u32 = 1 << 30;

/// The interest of a program in a descriptor.
#[derive(Clone, Copy, Debug)]
pub struct Interest {
    /// Flags of `epoll_ctl(2)`.
    pub events: u32,
    /// The program's own name for the descriptor.
    pub data: u64,
}

/// A descriptor that is ready.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reported {
    /// The operations that would not wait.
    pub readiness: Readiness,
    /// The program's own name for the descriptor.
    pub data: u64,
}

/// A watched descriptor with its object. The descriptors of other nodes have none.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key(u64);

impl Key {
    #[inline]
    pub(crate) fn new(descriptor: i32, object: Option<ObjectId>) -> Key {
        Key((descriptor as u64) << u32::BITS | object.map_or(0, |object| object as u64 + 1))
    }

    #[inline]
    pub(crate) fn object(self) -> Option<ObjectId> {
        (self.0 as u32 as ObjectId).checked_sub(1)
    }
}

#[derive(Default)]
pub(crate) struct Epoll {
    interests: BTreeMap<Key, Watched>,
    /// Descriptors that may be ready, the first one first.
    ready: VecDeque<Key>,
}

struct Watched {
    interest: Interest,
    is_queued: bool,
    /// True if it was reported, and the program wanted that once.
    is_muted: bool,
}

impl Epoll {
    pub(crate) fn add(&mut self, key: Key, interest: Interest) -> Result<()> {
        if self.interests.contains_key(&key) {
            return Err(Errno::EEXIST);
        }
        let watched = Watched { interest, is_queued: false, is_muted: false };
        self.interests.insert(key, watched);
        Ok(())
    }

    pub(crate) fn change(&mut self, key: Key, interest: Interest) -> Result<()> {
        let watched = self.interests.get_mut(&key).ok_or(Errno::ENOENT)?;
        (watched.interest, watched.is_muted) = (interest, false);
        Ok(())
    }

    pub(crate) fn remove(&mut self, key: Key) -> Result<()> {
        self.interests.remove(&key).ok_or(Errno::ENOENT)?;
        self.ready.retain(|ready| *ready != key);
        Ok(())
    }

    /// Notes that the readiness of a descriptor has changed. Returns true if a program that waits has
    /// to look.
    #[inline]
    pub(crate) fn changed(&mut self, key: Key, readiness: Readiness) -> bool {
        let Some(watched) = self.interests.get_mut(&key) else { return false };
        if watched.wanted(readiness).is_none() {
            return false;
        }
        if !std::mem::replace(&mut watched.is_queued, true) {
            self.ready.push_back(key);
        }
        true
    }

    /// True if a watched descriptor is ready.
    pub(crate) fn is_ready(&self, readiness: impl Fn(ObjectId) -> Readiness) -> bool {
        let is_ready = |key: &Key, id| !self.interests[key].wanted(readiness(id)).is_none();
        self.ready.iter().any(|key| key.object().is_some_and(|id| is_ready(key, id)))
    }

    /// The watched objects.
    pub(crate) fn objects(&self) -> impl Iterator<Item = ObjectId> {
        self.interests.keys().filter_map(|key| key.object())
    }

    /// Number of descriptors that may be ready.
    pub(crate) fn queued(&self) -> usize {
        self.ready.len()
    }

    /// Takes the first of them, for [`report`](Epoll::report).
    #[inline]
    pub(crate) fn take_next(&mut self) -> Option<Key> {
        self.ready.pop_front()
    }

    /// Returns the event of a descriptor with this readiness, if the program wants it.
    #[inline]
    pub(crate) fn report(&mut self, key: Key, readiness: Readiness) -> Option<Reported> {
        let watched = self.interests.get_mut(&key)?;
        let (ready, Interest { events, data }) = (watched.wanted(readiness), watched.interest);
        watched.is_muted |= !ready.is_none() && events & ONCE != 0;
        // Without edges, it is reported again for as long as it is ready.
        watched.is_queued = !ready.is_none() && events & (EDGE | ONCE) == 0;
        if watched.is_queued {
            self.ready.push_back(key);
        }
        (!ready.is_none()).then_some(Reported { readiness: ready, data })
    }
}

impl Watched {
    /// The part of this readiness in which the program is interested.
    fn wanted(&self, readiness: Readiness) -> Readiness {
        if self.is_muted {
            return Readiness(0);
        }
        readiness.wanted(self.interest.events)
    }
}
