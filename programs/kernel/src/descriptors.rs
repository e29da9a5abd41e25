//! Descriptors, and the objects to which they refer.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::Duration;

use crate::connections::Listener;
use crate::datagrams::Datagrams;
use crate::epoll::Epoll;
use crate::files::FileId;
use crate::streams::Stream;
use crate::{Errno, Result};

/// An object that is open. Several descriptors may refer to it.
pub(crate) struct Open {
    pub(crate) object: Object,
    /// Calls that would wait return [`Errno::EAGAIN`] to the program.
    pub(crate) is_nonblocking: bool,
    /// Longest time that reading and writing may wait.
    pub(crate) timeouts: [Option<Duration>; 2],
    /// The options of a socket that have no effect here, by level and name.
    pub(crate) options: BTreeMap<(i32, i32), i32>,
    /// Number of descriptors that refer to it.
    references: u32,
    /// The epoll objects that watch it, each with the descriptor by which they know it.
    pub(crate) watchers: Vec<(ObjectId, i32)>,
}

pub(crate) enum Object {
    /// A TCP socket that does not listen.
    Stream(Stream),
    /// A TCP socket that listens.
    Listener(Listener),
    /// A UDP socket.
    Datagrams(Datagrams),
    /// The counter of `eventfd(2)`.
    Counter(u64),
    /// A file or a folder.
    File(FileId),
    /// The file `/dev/urandom`.
    Random,
    /// An end of a pipe, or of a pair of sockets.
    Pipe(crate::buffer::Pipe),
    /// A set of watched descriptors.
    Epoll(Epoll),
    /// An object of another process, whose descriptor this one has found in a static. Never ready.
    Foreign,
}

/// Place of an object in the table.
pub(crate) type ObjectId = usize;

/// The descriptors of a process. Their numbers differ from those of all other processes, since programs
/// keep descriptors in statics, which nodes share and which outlive a crash.
pub(crate) struct Descriptors {
    first: i32,
    numbers: Vec<Option<ObjectId>>,
    objects: Vec<Option<Open>>,
}

/// Most descriptors of a process. Lower numbers are those of real files.
const MOST: i32 = 1 << 16;

/// True if the number is one of a simulated process, and not one of a real file.
pub fn is_simulated(descriptor: i32) -> bool {
    descriptor >= MOST
}

/// The first free place of a table, which grows if it has none.
fn free_place<T>(table: &mut Vec<Option<T>>) -> usize {
    table.iter().position(Option::is_none).unwrap_or_else(|| {
        table.push(None);
        table.len() - 1
    })
}

impl Descriptors {
    pub(crate) fn new() -> Self {
        static PROCESSES: AtomicI32 = AtomicI32::new(0);
        let earlier = PROCESSES.fetch_add(1, Ordering::Relaxed);
        let first = MOST * (1 + earlier.rem_euclid(i32::MAX / MOST - 1));
        Descriptors { first, numbers: Vec::new(), objects: Vec::new() }
    }

    /// Adds an object to which no descriptor refers yet.
    pub(crate) fn add(&mut self, object: Object) -> ObjectId {
        let open = Open {
            object,
            is_nonblocking: false,
            timeouts: [None; 2],
            options: BTreeMap::new(),
            references: 0,
            watchers: Vec::new(),
        };
        let id = free_place(&mut self.objects);
        self.objects[id] = Some(open);
        id
    }

    /// Creates the lowest free descriptor for an object.
    pub(crate) fn refer(&mut self, id: ObjectId) -> Result<i32> {
        let place = free_place(&mut self.numbers);
        if place >= MOST as usize {
            return Err(Errno::EMFILE);
        }
        self.numbers[place] = Some(id);
        self.get_mut(id).references += 1;
        Ok(self.first + place as i32)
    }

    /// True if the number is one of another process.
    pub(crate) fn is_foreign(&self, descriptor: i32) -> bool {
        is_simulated(descriptor) && !(self.first..self.first + MOST).contains(&descriptor)
    }

    pub(crate) fn find(&self, descriptor: i32) -> Result<ObjectId> {
        let place =
            descriptor.checked_sub(self.first).and_then(|place| usize::try_from(place).ok());
        place.and_then(|place| *self.numbers.get(place)?).ok_or(Errno::EBADF)
    }

    pub(crate) fn get(&self, id: ObjectId) -> &Open {
        self.objects[id].as_ref().expect("the object is open")
    }

    pub(crate) fn get_mut(&mut self, id: ObjectId) -> &mut Open {
        self.objects[id].as_mut().expect("the object is open")
    }

    /// An object, if it is still open.
    pub(crate) fn object_mut(&mut self, id: ObjectId) -> Option<&mut Object> {
        self.objects.get_mut(id)?.as_mut().map(|open| &mut open.object)
    }

    /// Closes a descriptor. Returns its object, and true if it was the last one.
    pub(crate) fn close(&mut self, descriptor: i32) -> Result<(ObjectId, bool)> {
        let id = self.find(descriptor)?;
        self.numbers[(descriptor - self.first) as usize] = None;
        let open = self.get_mut(id);
        open.references -= 1;
        Ok((id, open.references == 0))
    }

    pub(crate) fn remove(&mut self, id: ObjectId) -> Open {
        self.objects[id].take().expect("the object is open")
    }

    /// The first object for which this is true.
    pub(crate) fn position(&self, is_it: impl Fn(&Object) -> bool) -> Option<ObjectId> {
        self.objects.iter().position(|open| open.as_ref().is_some_and(|open| is_it(&open.object)))
    }

    /// The objects that are open now.
    pub(crate) fn ids(&self) -> Vec<ObjectId> {
        (0..self.objects.len()).filter(|id| self.objects[*id].is_some()).collect()
    }
}
