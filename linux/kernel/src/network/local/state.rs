//! The state of a Unix socket.

use std::collections::VecDeque;

use stormglass_machine::NodeId;

use crate::Errno;
use crate::descriptors::ObjectId;
use crate::files::Ino;
use crate::process::credentials::Peer;

/// A socket whose messages stay on the computer.
pub(crate) struct Local {
    pub(crate) kind: LocalKind,
    /// A path, or an abstract name with its leading zero. Empty if the socket has none.
    pub(crate) name: Vec<u8>,
    /// The place at which other sockets find it.
    pub(super) place: Option<BoundName>,
    pub(super) link: Link,
    pub(crate) peer_name: Vec<u8>,
    /// The process of the other side. For a listener, its own.
    pub(crate) peer_process: Option<Peer>,
    pub(crate) error: Option<Errno>,
    pub(super) is_read_shut: bool,
    pub(super) is_write_shut: bool,
    pub(super) queue: VecDeque<Message>,
    /// The part of the senders' buffers that the queue occupies.
    pub(super) size: usize,
    /// The sockets that wait for room in its queue or its backlog.
    pub(super) blocked: Vec<ObjectId>,
    /// The socket of another node for which this one stands.
    pub(super) remote: Option<Remote>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LocalKind {
    Stream,
    Datagrams,
    /// A connection that keeps the borders of messages.
    Packets,
}

#[derive(PartialEq, Eq)]
pub(super) enum BoundName {
    File(Ino),
    Abstract(Vec<u8>),
}

pub(super) enum Link {
    None,
    Listening {
        waiting: VecDeque<ObjectId>,
        backlog: usize,
    },
    To(ObjectId),
    /// The other side is closed.
    Gone,
}

impl Local {
    pub(crate) fn new(kind: LocalKind) -> Box<Local> {
        Box::new(Local {
            kind,
            name: Vec::new(),
            place: None,
            link: Link::None,
            peer_name: Vec::new(),
            peer_process: None,
            error: None,
            is_read_shut: false,
            is_write_shut: false,
            queue: VecDeque::new(),
            size: 0,
            blocked: Vec::new(),
            remote: None,
        })
    }

    pub(crate) fn is_listening(&self) -> bool {
        matches!(self.link, Link::Listening { .. })
    }

    /// True if the socket is connected, or was until the other side closed.
    pub(crate) fn has_peer(&self) -> bool {
        matches!(self.link, Link::To(_) | Link::Gone)
    }

    pub(super) fn peer(&self) -> Option<ObjectId> {
        if let Link::To(peer) = self.link { Some(peer) } else { None }
    }
}

/// The data of one write.
#[derive(Default)]
pub(crate) struct Message {
    pub(crate) bytes: Vec<u8>,
    /// Number of its bytes that were read.
    pub(crate) taken: usize,
    /// The name of the sender of a datagram.
    pub(crate) from: Vec<u8>,
    pub(crate) process: Peer,
    /// The objects that it passes. It holds a reference to each.
    pub(crate) rights: Vec<ObjectId>,
}

/// The other side of a proxy.
#[derive(Clone, Copy)]
pub(super) struct Remote {
    pub(super) node: NodeId,
    pub(super) connection: u32,
    /// The size in its [`Letter::Full`](crate::network::local::Letter::Full), until that is answered.
    pub(super) full: Option<u32>,
}

/// A socket that takes connections or datagrams at a file of a shared volume.
#[derive(Clone, Debug)]
pub(crate) struct Bound {
    pub(super) inode: Ino,
    pub(super) kind: LocalKind,
    pub(super) name: Vec<u8>,
    pub(super) process: Option<Peer>,
}
