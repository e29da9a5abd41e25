//! Descriptors, and the objects to which they refer.

pub(crate) mod buffer;
mod console;
pub(crate) mod counters;
pub(crate) mod discipline;
pub(crate) mod epoll;
pub(crate) mod forbidden;
mod ids;
mod io;
mod io_signals;
mod lifetime;
pub(crate) mod lines;
pub(crate) mod pipes;
pub(crate) mod tables;
pub(crate) mod terminals;
pub(crate) mod watches;

use std::collections::BTreeMap;
use std::time::Duration;

use self::counters::Counter;
use self::epoll::Epoll;
pub(crate) use self::ids::ObjectId;
use self::pipes::PipeEnd;
use self::tables::{Entry, Table};
use crate::Result;
use crate::files::FileId;
use crate::files::watches::Inotify;
use crate::network::datagrams::Datagrams;
use crate::network::local::Local;
use crate::network::streams::{Listener, Stream};
use crate::process::signals::state::Recipient;

/// An object that is open. Several descriptors may refer to it.
pub(crate) struct Open {
    pub(crate) object: Object,
    /// Calls that would wait return [`EAGAIN`](crate::Errno::EAGAIN) to the program.
    pub(crate) is_nonblocking: bool,
    /// Longest time that writing and reading may wait.
    pub(crate) timeouts: [Option<Duration>; 2],
    /// The options of a socket, by level and name.
    pub(crate) options: BTreeMap<(i32, i32), i32>,
    /// Number of descriptors that refer to it.
    references: u32,
    /// The epoll objects that watch it, each with the descriptor by which they know it.
    pub(crate) watchers: Vec<(ObjectId, i32)>,
    /// A thread in `poll` or `select` waits for it.
    pub(crate) is_polled: bool,
    signals: Option<Box<IoSignals>>,
}

pub(crate) enum Object {
    /// A TCP socket that does not listen.
    Stream(Box<Stream>),
    /// A TCP socket that listens.
    Listener(Listener),
    /// A UDP socket.
    Datagrams(Box<Datagrams>),
    /// A Unix socket, or one of netlink.
    Local(Box<Local>),

    /// A file or a folder.
    File(FileId),
    /// The file `/dev/urandom`.
    Random,
    /// The file `/dev/null`.
    Null,
    /// The file `/dev/zero`.
    Zeros,
    /// The file `/dev/full`.
    Full,
    /// The events of watched files.
    Inotify(Inotify),

    /// The standard output and error of a node. See [`Kernel::take_printed`](crate::Kernel::take_printed).
    Console,
    /// Lines that the simulation reads.
    Lines(lines::LineWriter),
    Counter(Counter),
    Pipe(PipeEnd),
    Terminal(terminals::Side),
    /// A set of watched descriptors.
    Epoll(Epoll),
    /// The pending signals of a set: signalfd(2).
    Signals(u64),
    /// A timer of `timerfd_create(2)`. The kernel keeps its state with the other timers.
    Timer,
    /// A process: pidfd_open(2).
    Process(crate::ProcessId),

    /// An object of another node, whose descriptor this one has found in a static. Never ready.
    Foreign,
}

/// The open objects of a node, and the descriptors of the process that runs.
pub(crate) struct Descriptors {
    /// The other processes keep their tables, and exchange them with this one to run.
    pub(crate) table: Table,
    objects: Vec<Option<Open>>,
    /// No place of `objects` before this one is free.
    dense: usize,
}

impl Descriptors {
    /// Opens an empty standard input, and the console as standard output and error.
    pub(crate) fn new() -> Self {
        let mut descriptors =
            Descriptors { table: Table::distinct(), objects: Vec::new(), dense: 0 };
        for (number, object) in (0..).zip([Object::Null, Object::Console, Object::Console]) {
            let id = descriptors.add(object);
            descriptors.refer_by(id, number).expect("the number is valid");
        }
        descriptors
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
            is_polled: false,
            signals: None,
        };
        let id = (self.dense..self.objects.len())
            .find(|id| self.objects[*id].is_none())
            .unwrap_or_else(|| {
                self.objects.push(None);
                self.objects.len() - 1
            });
        (self.objects[id], self.dense) = (Some(open), id + 1);
        id
    }

    /// Creates the lowest free descriptor for an object.
    pub(crate) fn refer(&mut self, id: ObjectId) -> Result<i32> {
        self.refer_by(id, self.table.free(0)?)
    }

    /// Lets a free number refer to an object.
    fn refer_by(&mut self, id: ObjectId, descriptor: i32) -> Result<i32> {
        *self.table.slot(descriptor)? = Some(Entry { object: id, closes_on_exec: false });
        self.get_mut(id).references += 1;
        Ok(descriptor)
    }

    #[inline]
    pub(crate) fn find(&self, descriptor: i32) -> Result<ObjectId> {
        Ok(self.table.get(descriptor)?.object)
    }

    /// The object of a descriptor.
    #[inline]
    pub(crate) fn object(&self, descriptor: i32) -> Result<&Object> {
        Ok(&self.get(self.find(descriptor)?).object)
    }

    #[inline]
    pub(crate) fn get(&self, id: ObjectId) -> &Open {
        self.objects[id].as_ref().expect("the object is open")
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, id: ObjectId) -> &mut Open {
        self.objects[id].as_mut().expect("the object is open")
    }

    /// An object, if it is still open.
    pub(crate) fn object_mut(&mut self, id: ObjectId) -> Option<&mut Object> {
        self.objects.get_mut(id)?.as_mut().map(|open| &mut open.object)
    }

    pub(crate) fn remove(&mut self, id: ObjectId) -> Open {
        self.dense = self.dense.min(id);
        self.objects[id].take().expect("the object is open")
    }

    /// The open objects, with their places.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (ObjectId, &Open)> {
        self.objects.iter().enumerate().filter_map(|(id, open)| Some((id, open.as_ref()?)))
    }

    /// The objects that are open now.
    pub(crate) fn ids(&self) -> Vec<ObjectId> {
        (0..self.objects.len()).filter(|id| self.objects[*id].is_some()).collect()
    }
}

/// The settings of an object for its signals.
#[derive(Default)]
pub(crate) struct IoSignals {
    /// The descriptor by which `O_ASYNC` was set, while it is set.
    descriptor: Option<i32>,
    pub(crate) owner: Option<Recipient>,
    /// 0 stands for a `SIGIO` without details.
    pub(crate) signal: i32,
    /// A write or a connect is incomplete. Only then does room for output raise a signal.
    awaits_room: bool,
}
