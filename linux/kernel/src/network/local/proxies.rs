//! Unix sockets between nodes that share a volume.
//!
//! On each side, a proxy stands for the socket of the other node. It is an ordinary peer without a descriptor, which
//! turns all that happens to it into [`Letter`]s.

use stormglass_machine::NodeId;

use super::letters::{DATA, PLANE, UNLOCKED, foreign, with_sender};
use super::state::{Bound, BoundName, Link, Remote};
use super::{Letter, Local, LocalKind, Message};
use crate::descriptors::{Object, ObjectId};
use crate::files::Ino;
use crate::internal::Reason;
use crate::process::credentials::Peer;
use crate::{Action, Errno, Kernel, Packet, Result, Segment};

impl Kernel {
    pub(crate) fn shared_sockets(&self) -> Vec<Bound> {
        let bound = |(_, it): (_, &Local)| {
            let Some(BoundName::File(inode)) = it.place else { return None };
            let process = it.peer_process.map(|(_, user, group)| foreign((user, group)));
            let is_open =
                (it.is_listening() || it.kind == LocalKind::Datagrams) && !it.is_read_shut;
            (is_open && inode.is_shared() && it.remote.is_none()).then(|| Bound {
                inode,
                kind: it.kind,
                name: it.name.clone(),
                process,
            })
        };
        self.locals().filter_map(bound).collect()
    }

    fn bound_by_neighbour(&self, inode: Ino) -> Option<(NodeId, &Bound)> {
        self.files.neighbours().iter().find_map(|neighbour| {
            Some((neighbour.node, neighbour.sockets.iter().find(|it| it.inode == inode)?))
        })
    }

    /// The socket of another node to which a name leads.
    pub(super) fn remote_at(&self, name: &[u8]) -> Option<(NodeId, Bound)> {
        self.files.sharing.as_ref().filter(|_| !name.starts_with(&[0]))?;
        let (node, bound) = self.bound_by_neighbour(self.files.socket_at(name.into()).ok()?)?;
        Some((node, bound.clone()))
    }

    /// True if a write to a Unix socket, with or without an address, goes to another node.
    pub(crate) fn writes_to_neighbour(&self, id: ObjectId, to: Option<&[u8]>) -> bool {
        match to {
            Some(name) => self.remote_at(name).is_some(),
            None => self.local(id).peer().is_some_and(|peer| self.local(peer).remote.is_some()),
        }
    }

    fn add_proxy(
        &mut self,
        node: NodeId,
        connection: u32,
        kind: LocalKind,
        name: Vec<u8>,
    ) -> ObjectId {
        let mut proxy = Local::new(kind);
        (proxy.name, proxy.remote) = (name, Some(Remote { node, connection, full: None }));
        self.descriptors.add(Object::Local(proxy))
    }

    /// Opens a connection for a socket with a name. Returns the proxy, which serves all senders of datagrams.
    pub(super) fn dial_neighbour(
        &mut self,
        (node, bound): (NodeId, Bound),
        kind: LocalKind,
        name: Vec<u8>,
    ) -> Result<ObjectId> {
        let sharing = self.files.sharing.as_mut().filter(|_| bound.kind == kind);
        let connections = &mut sharing.ok_or(Errno::EPROTOTYPE)?.connections;
        let connection = std::mem::replace(connections, *connections + 1);
        self.post(node, connection, Letter::Connect(bound.inode, name, self.as_peer()));
        let proxy = self.add_proxy(node, connection, kind, bound.name);
        self.local_mut(proxy).place =
            (kind == LocalKind::Datagrams).then_some(BoundName::File(bound.inode));
        Ok(proxy)
    }

    /// Connects to the listener of another node.
    pub(super) fn connect_neighbour(&mut self, id: ObjectId, to: (NodeId, Bound)) -> Result<()> {
        let (own, peer_name, process) = (self.local(id), to.1.name.clone(), to.1.process);
        let proxy = match own.link {
            Link::None => self.dial_neighbour(to, own.kind, own.name.clone())?,
            Link::Listening { .. } => return Err(Errno::EINVAL),
            Link::To(_) | Link::Gone => return Err(Errno::EISCONN),
        };
        self.local_mut(proxy).link = Link::To(id);
        let own = self.local_mut(id);
        (own.link, own.peer_name, own.peer_process) = (Link::To(proxy), peer_name, process);
        self.changed(id);
        Ok(())
    }

    /// Sends a letter to the other side, if a socket is a proxy.
    pub(super) fn forward(&mut self, id: ObjectId, letter: Letter) {
        if let Some(Remote { node, connection, .. }) = self.local(id).remote {
            self.post(node, connection, letter);
        }
    }

    fn proxies(&self, is_meant: impl Fn(&Local, Remote) -> bool) -> Vec<ObjectId> {
        let is_meant = |it: &Local| it.remote.is_some_and(|remote| is_meant(it, remote));
        self.locals().filter(|(_, socket)| is_meant(socket)).map(|(id, _)| id).collect()
    }

    /// Handles a [letter](Packet::is_letter).
    #[doc(hidden)]
    pub fn deliver_letter(&mut self, from: NodeId, packet: Packet) {
        let Some((connection, letter)) = packet.into_letter() else { return };
        match letter {
            Letter::Connect(inode, name, process) => {
                self.accept_neighbour(from, connection, inode, name, process)
            }
            Letter::Gone => {
                let ended = self.proxies(|_, it| it.node == from && it.connection < connection);
                ended.into_iter().for_each(|proxy| self.close_object(proxy));
                self.wake_for(Reason::FileLock, usize::MAX);
            }
            Letter::Unlocked => _ = self.wake_for(Reason::FileLock, usize::MAX),
            // The step has begun with the changes.
            Letter::Changed => {}
            _ => {
                if let Some(proxy) = self.proxies(|_, it| it.connection == connection).pop() {
                    self.act_for_remote(proxy, letter);
                }
            }
        }
    }

    fn accept_neighbour(
        &mut self,
        node: NodeId,
        connection: u32,
        inode: Ino,
        name: Vec<u8>,
        process: Peer,
    ) {
        let Some(bound) = self.local_at(&BoundName::File(inode), LocalKind::Stream) else {
            return self.post(node, connection, Letter::Close { is_reset: true });
        };
        let kind = self.local(bound).kind;
        let (proxy, mut peer) = (self.add_proxy(node, connection, kind, name), bound);
        if kind != LocalKind::Datagrams {
            peer = self.add_waiting(bound, proxy, process);
        }
        self.local_mut(proxy).link = Link::To(peer);
    }

    fn act_for_remote(&mut self, proxy: ObjectId, letter: Letter) {
        match (letter, self.local(proxy).peer()) {
            (Letter::Data(message), Some(peer)) => self.enqueue(peer, message),
            (Letter::Full(size), Some(peer)) => {
                self.local_mut(proxy).remote.iter_mut().for_each(|it| it.full = Some(size));
                self.report_drained(peer);
            }
            (Letter::Drained(size), _) => {
                let socket = self.local_mut(proxy);
                socket.size -= size as usize;
                match socket.size as u32 {
                    0 => self.wake_blocked(proxy),
                    // The waiters stay listed until the later writes are read, too.
                    rest => self.forward(proxy, Letter::Full(rest)),
                }
            }
            (Letter::Shut { reading, writing }, _) => self.shut_down_local(proxy, reading, writing),
            (Letter::Close { is_reset }, peer) => {
                peer.into_iter().for_each(|peer| self.hang_up(peer, is_reset));
                self.close_object(proxy);
            }
            _ => {}
        }
    }

    /// Gives the writers on other nodes room again, if a socket has read all.
    pub(super) fn report_drained(&mut self, id: ObjectId) {
        if self.files.sharing.is_some() && self.local(id).queue.is_empty() {
            for proxy in self.proxies(|it, remote| remote.full.is_some() && it.peer() == Some(id)) {
                let size = self.local_mut(proxy).remote.as_mut().and_then(|it| it.full.take());
                size.into_iter().for_each(|size| self.forward(proxy, Letter::Drained(size)));
            }
        }
    }

    /// Removes the proxies whose peer is closed, or whose receiver of datagrams is.
    pub(crate) fn close_stale_proxies(&mut self) {
        let stale = self.proxies(|it, _| match it.place {
            Some(BoundName::File(inode)) => self.bound_by_neighbour(inode).is_none(),
            _ => it.peer().is_none(),
        });
        stale.into_iter().for_each(|proxy| self.close_object(proxy));
    }

    /// Tells the neighbours that all processes have ended.
    pub(crate) fn leave_neighbours(&mut self) {
        let connections = self.files.sharing.as_ref().map_or(0, |sharing| sharing.connections);
        for nth in 0..self.files.neighbours().len() {
            self.post(self.files.neighbours()[nth].node, connections, Letter::Gone);
        }
    }

    pub(crate) fn post(&mut self, to: NodeId, connection: u32, letter: Letter) {
        let none = Vec::new();
        let (tag, kind, value, bytes) = match letter {
            Letter::Connect(inode, name, process) => {
                (0, "Unix connect", 8, with_sender(&inode.0.to_le_bytes(), &name, process))
            }
            Letter::Data(Message { bytes, from, process, .. }) => {
                (1, DATA, bytes.len() as u32, with_sender(&bytes, &from, process))
            }
            Letter::Full(size) => (2, "Unix buffer full", size, none),
            Letter::Drained(size) => (3, "Unix buffer read", size, none),
            Letter::Shut { reading, writing } => {
                (4, "Unix shutdown", u32::from(reading) | u32::from(writing) << 1, none)
            }
            Letter::Close { is_reset } => (5, "Unix close", is_reset.into(), none),
            Letter::Gone => (6, "shared files closed", 0, none),
            Letter::Unlocked => (7, UNLOCKED, 0, none),
            Letter::Changed => (8, "shared file changed", 0, none),
        };
        let segment = Segment::Data { connection, nth: value, bytes };
        let packet = Packet { from: tag, to: 0, segment, kind, plane: PLANE };
        self.actions.push(Action::Send { to, packet });
        // Later data must not join a segment from before.
        self.step += 1;
    }
}
