//! Unix sockets, as in unix(7): their names and connections.

mod letters;
mod messages;
mod proxies;
mod state;

use std::collections::VecDeque;

pub(crate) use self::letters::Letter;
pub(crate) use self::state::{Bound, Local, LocalKind, Message};
use self::state::{BoundName, Link};
use super::options::SEND_BUFFER;
use crate::descriptors::{Object, ObjectId};
use crate::files::PathAt;
use crate::process::credentials::Peer;
use crate::{Errno, Kernel, Result};

impl Kernel {
    /// Creates two connected ends, each of which can write to the other.
    pub fn pair(&mut self) -> Result<(i32, i32)> {
        self.local_pair(LocalKind::Stream)
    }

    pub(crate) fn local_pair(&mut self, kind: LocalKind) -> Result<(i32, i32)> {
        let first = self.open(Object::Local(Local::new(kind)))?;
        let second = match self.open(Object::Local(Local::new(kind))) {
            Ok(second) => second,
            Err(error) => return self.close(first).and(Err(error)),
        };
        let (one, other) = (self.descriptors.find(first)?, self.descriptors.find(second)?);
        let process = Some(self.as_peer());
        for (id, peer) in [(one, other), (other, one)] {
            let socket = self.local_mut(id);
            (socket.link, socket.peer_process) = (Link::To(peer), process);
        }
        Ok((first, second))
    }

    pub(crate) fn local(&self, id: ObjectId) -> &Local {
        match &self.descriptors.get(id).object {
            Object::Local(socket) => socket,
            _ => unreachable!("the object is a Unix socket"),
        }
    }

    fn local_mut(&mut self, id: ObjectId) -> &mut Local {
        match &mut self.descriptors.get_mut(id).object {
            Object::Local(socket) => socket,
            _ => unreachable!("the object is a Unix socket"),
        }
    }

    fn locals(&self) -> impl Iterator<Item = (ObjectId, &Local)> {
        self.descriptors.iter().filter_map(|(id, open)| match &open.object {
            Object::Local(socket) => Some((id, &**socket)),
            _ => None,
        })
    }

    /// The socket at a place. Each kind has its own abstract names.
    fn local_at(&self, place: &BoundName, kind: LocalKind) -> Option<ObjectId> {
        let is_file = matches!(place, BoundName::File(_));
        let is_it = |it: &Local| it.place.as_ref() == Some(place) && (is_file || it.kind == kind);
        self.locals().find(|(_, socket)| is_it(socket)).map(|(id, _)| id)
    }

    /// The socket that a name leads to.
    fn find_local(&mut self, name: &[u8], kind: LocalKind) -> Result<ObjectId> {
        let place = match name {
            [] => return Err(Errno::EINVAL),
            [0, ..] => BoundName::Abstract(name.to_vec()),
            path => BoundName::File(self.files.socket_at(PathAt { folder: None, path })?),
        };
        let Some(id) = self.local_at(&place, kind) else {
            let remote = self.remote_at(name).ok_or(Errno::ECONNREFUSED)?;
            return self.dial_neighbour(remote, kind, Vec::new());
        };
        if self.local(id).kind == kind { Ok(id) } else { Err(Errno::EPROTOTYPE) }
    }

    /// Gives a socket a name. An empty one stands for a free abstract name.
    pub(crate) fn bind_local(&mut self, id: ObjectId, mut name: Vec<u8>) -> Result<()> {
        let (kind, is_named) = (self.local(id).kind, !self.local(id).name.is_empty());
        if is_named {
            return if name.is_empty() { Ok(()) } else { Err(Errno::EINVAL) };
        }
        let is_free =
            |name: &Vec<u8>| self.local_at(&BoundName::Abstract(name.clone()), kind).is_none();
        if name.is_empty() {
            let mut names = (0..1 << 20).map(|number| format!("\0{number:05x}").into_bytes());
            name = names.find(is_free).ok_or(Errno::ENOSPC)?;
        }
        let place = if name[0] == 0 {
            is_free(&name).then(|| BoundName::Abstract(name.clone())).ok_or(Errno::EADDRINUSE)?
        } else {
            match self.files(|files| files.create_socket(PathAt { folder: None, path: &name })) {
                Err(Errno::EEXIST) => return Err(Errno::EADDRINUSE),
                inode => BoundName::File(inode?),
            }
        };
        if let Some(peer) = self.local(id).peer()
            && self.local(peer).peer() == Some(id)
        {
            self.local_mut(peer).peer_name.clone_from(&name);
        }
        let socket = self.local_mut(id);
        (socket.name, socket.place) = (name, Some(place));
        Ok(())
    }

    pub(crate) fn listen_local(&mut self, id: ObjectId, most: usize) -> Result<()> {
        let process = self.as_peer();
        let socket = self.local_mut(id);
        match &mut socket.link {
            _ if socket.kind == LocalKind::Datagrams => return Err(Errno::EOPNOTSUPP),
            Link::Listening { backlog, .. } => *backlog = most,
            Link::None if !socket.name.is_empty() => {
                socket.link = Link::Listening { waiting: VecDeque::new(), backlog: most };
            }
            _ => return Err(Errno::EINVAL),
        }
        socket.peer_process = Some(process);
        self.wake_blocked(id);
        Ok(())
    }

    /// Connects a socket. Fails with `EAGAIN` while the backlog of the listener is full.
    pub(crate) fn connect_local(&mut self, id: ObjectId, name: &[u8]) -> Result<()> {
        let kind = self.local(id).kind;
        if let Some(remote) = self.remote_at(name).filter(|_| kind != LocalKind::Datagrams) {
            return self.connect_neighbour(id, remote);
        }
        let found = self.find_local(name, kind)?;
        let (own, other) = (self.local(id), self.local(found));
        let (peer_name, peer_process) = (other.name.clone(), other.peer_process);
        let peer = match &other.link {
            _ if kind == LocalKind::Datagrams => self.check_sender(id, found).map(|()| found)?,
            Link::Listening { .. } if other.is_read_shut => return Err(Errno::ECONNREFUSED),
            Link::Listening { waiting, backlog } if waiting.len() > *backlog => {
                return self.block_at(id, found);
            }
            Link::Listening { .. } if own.has_peer() => return Err(Errno::EISCONN),
            Link::Listening { .. } if own.is_listening() => return Err(Errno::EINVAL),
            Link::Listening { .. } => self.add_waiting(found, id, self.as_peer()),
            _ => return Err(Errno::ECONNREFUSED),
        };
        let socket = self.local_mut(id);
        (socket.link, socket.peer_name) = (Link::To(peer), peer_name);
        if kind != LocalKind::Datagrams {
            socket.peer_process = peer_process;
        }
        self.changed(id);
        Ok(())
    }

    /// Ends the connection of a datagram socket.
    pub(crate) fn disconnect_local(&mut self, id: ObjectId) {
        self.local_mut(id).link = Link::None;
    }

    /// Creates the listener's end of a connection.
    fn add_waiting(&mut self, listener: ObjectId, client: ObjectId, process: Peer) -> ObjectId {
        let mut socket = Local::new(self.local(listener).kind);
        socket.name.clone_from(&self.local(listener).name);
        socket.peer_name.clone_from(&self.local(client).name);
        (socket.link, socket.peer_process) = (Link::To(client), Some(process));
        let id = self.descriptors.add(Object::Local(socket));
        let mut options = self.descriptors.get(listener).options.clone();
        options.remove(&SEND_BUFFER);
        self.descriptors.get_mut(id).options = options;
        if let Link::Listening { waiting, .. } = &mut self.local_mut(listener).link {
            waiting.push_back(id);
        }
        self.changed(listener);
        id
    }

    /// Accepts a connection. Returns its descriptor, and the name of the other side.
    pub(crate) fn accept_local(&mut self, id: ObjectId) -> Result<(i32, Vec<u8>)> {
        let new = match &self.local(id).link {
            _ if self.local(id).kind == LocalKind::Datagrams => return Err(Errno::EOPNOTSUPP),
            Link::Listening { waiting, .. } => *waiting.front().ok_or(Errno::EAGAIN)?,
            _ => return Err(Errno::EINVAL),
        };
        let descriptor = self.descriptors.refer(new)?;
        if let Link::Listening { waiting, .. } = &mut self.local_mut(id).link {
            waiting.pop_front();
        }
        self.wake_blocked(id);
        Ok((descriptor, self.local(new).peer_name.clone()))
    }

    /// Fails with `EAGAIN`, and notes that a socket waits for room at another one.
    fn block_at<T>(&mut self, id: ObjectId, full: ObjectId) -> Result<T> {
        if self.local(full).blocked.is_empty() {
            self.forward(full, Letter::Full(self.local(full).size as u32));
        }
        let blocked = &mut self.local_mut(full).blocked;
        if !blocked.contains(&id) {
            blocked.push(id);
        }
        Err(Errno::EAGAIN)
    }

    fn wake_blocked(&mut self, id: ObjectId) {
        for blocked in std::mem::take(&mut self.local_mut(id).blocked) {
            if let Some(Object::Local(_)) = self.descriptors.object_mut(blocked) {
                self.changed(blocked);
            }
        }
    }

    pub(super) fn shut_down_local(&mut self, id: ObjectId, reading: bool, writing: bool) {
        let socket = self.local_mut(id);
        socket.is_read_shut |= reading;
        socket.is_write_shut |= writing;
        if let Some(peer) = socket.peer().filter(|_| socket.kind != LocalKind::Datagrams) {
            let other = self.local_mut(peer);
            other.is_read_shut |= writing;
            other.is_write_shut |= reading;
            self.forward(peer, Letter::Shut { reading, writing });
            self.changed(peer);
        }
        self.changed(id);
    }

    /// Ends the connections of a socket that is about to be removed.
    pub(crate) fn close_local(&mut self, id: ObjectId) {
        self.wake_blocked(id);
        let socket = self.local_mut(id);
        let (kind, queue) = (socket.kind, std::mem::take(&mut socket.queue));
        match std::mem::replace(&mut socket.link, Link::None) {
            _ if kind == LocalKind::Datagrams => {
                let senders = self.locals().filter(|(_, socket)| socket.peer() == Some(id));
                for sender in senders.map(|(sender, _)| sender).collect::<Vec<_>>() {
                    self.forward(sender, Letter::Close { is_reset: false });
                    self.local_mut(sender).link = Link::Gone;
                }
            }
            Link::To(peer) => self.hang_up(peer, !queue.is_empty()),
            Link::Listening { waiting, .. } => {
                for waiting in waiting {
                    if let Some(client) = self.local(waiting).peer() {
                        self.hang_up(client, true);
                    }
                    self.close_object(waiting);
                }
            }
            Link::None | Link::Gone => {}
        }
        queue.into_iter().for_each(|message| self.drop_rights(message.rights));
    }

    /// Tells a socket that its other side is closed.
    fn hang_up(&mut self, id: ObjectId, is_reset: bool) {
        self.forward(id, Letter::Close { is_reset });
        let socket = self.local_mut(id);
        (socket.link, socket.is_read_shut, socket.is_write_shut) = (Link::Gone, true, true);
        socket.error = socket.error.or(is_reset.then_some(Errno::ECONNRESET));
        self.changed(id);
    }
}
