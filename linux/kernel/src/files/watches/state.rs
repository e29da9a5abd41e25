//! The events of inotify, their queues, and the watches that raise them.

use std::collections::VecDeque;

use stormglass_machine::NodeId;

use crate::descriptors::ObjectId;
use crate::files::{Bytes, Ino};
use crate::{Errno, Readiness, Result};

pub(crate) const IN_ACCESS: u32 = 0x1;
pub(super) const IN_MODIFY: u32 = 0x2;
pub(super) const IN_ATTRIB: u32 = 0x4;
pub(crate) const IN_CLOSE_WRITE: u32 = 0x8;
pub(crate) const IN_CLOSE_NOWRITE: u32 = 0x10;
pub(crate) const IN_OPEN: u32 = 0x20;
pub(super) const IN_MOVED_FROM: u32 = 0x40;
pub(super) const IN_MOVED_TO: u32 = 0x80;
pub(super) const IN_CREATE: u32 = 0x100;
pub(super) const IN_DELETE: u32 = 0x200;
pub(super) const IN_DELETE_SELF: u32 = 0x400;
pub(super) const IN_MOVE_SELF: u32 = 0x800;
pub(super) const IN_ALL_EVENTS: u32 = 0xfff;
const IN_Q_OVERFLOW: u32 = 0x4000;
pub(super) const IN_IGNORED: u32 = 0x8000;
pub(super) const IN_EXCL_UNLINK: u32 = 0x400_0000;
pub(super) const IN_MASK_CREATE: u32 = 0x1000_0000;
pub(super) const IN_MASK_ADD: u32 = 0x2000_0000;
pub(super) const IN_ISDIR: u32 = 0x4000_0000;
pub(super) const IN_ONESHOT: u32 = 0x8000_0000;

/// Most events that wait to be read.
pub(crate) const MOST_EVENTS: usize = 16_384;
/// Size of an event without its name. Names are padded to a multiple of it.
const HEADER: usize = 16;

/// The object behind a descriptor of `inotify_init`.
#[derive(Default)]
pub(crate) struct Inotify {
    events: VecDeque<Event>,
    /// The number of its newest watch.
    pub(super) last: i32,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Event {
    pub(super) watch: i32,
    pub(super) mask: u32,
    /// The two events of a rename have the same one.
    pub(super) cookie: u32,
    pub(super) name: Option<Bytes>,
}

#[derive(Clone, Debug)]
pub(crate) struct Watch {
    pub(super) object: Watcher,
    pub(super) number: i32,
    pub(super) inode: Ino,
    pub(super) mask: u32,
}

/// An [`Inotify`], with its node if that is another one.
type Watcher = (ObjectId, Option<NodeId>);

/// An event on its way.
#[derive(Clone, Debug)]
pub(crate) struct Notice(pub(super) Watcher, pub(super) Event);

impl Notice {
    pub(crate) fn node(&self) -> Option<NodeId> {
        self.0.1
    }
}

/// The watches of all processes, and those of other nodes on shared volumes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Watches {
    pub(super) all: Vec<Watch>,
    pub(super) pending: Vec<Notice>,
    pub(crate) renames: u32,
}

impl Event {
    fn size(&self) -> usize {
        HEADER + self.name.as_ref().map_or(0, |name| (name.len() + 1).next_multiple_of(HEADER))
    }
}

impl Inotify {
    pub(crate) fn readiness(&self) -> Readiness {
        Readiness::IN.when(!self.events.is_empty())
    }

    /// Number of bytes that can be read.
    pub(crate) fn unread(&self) -> usize {
        self.events.iter().map(Event::size).sum()
    }

    /// Reads whole events.
    pub(crate) fn read(&mut self, into: &mut [u8]) -> Result<usize> {
        let mut done = 0;
        while let Some(event) = self.events.pop_front_if(|event| done + event.size() <= into.len())
        {
            let (header, name) = into[done..done + event.size()].split_at_mut(HEADER);
            let fields = [event.watch as u32, event.mask, event.cookie, name.len() as u32];
            header.copy_from_slice(fields.map(u32::to_le_bytes).as_flattened());
            let text = event.name.as_deref().unwrap_or_default();
            name.fill(0);
            name[..text.len()].copy_from_slice(text);
            done += event.size();
        }
        match done {
            0 if self.events.is_empty() => Err(Errno::EAGAIN),
            0 => Err(Errno::EINVAL),
            _ => Ok(done),
        }
    }

    pub(super) fn push(&mut self, mut event: Event) {
        if self.events.len() >= MOST_EVENTS {
            event = Event { watch: -1, mask: IN_Q_OVERFLOW, cookie: 0, name: None };
        }
        if self.events.back() != Some(&event) {
            self.events.push_back(event);
        }
    }
}
