//! The data and the descriptors that Unix sockets pass.

use super::state::{Link, Message};
use super::{Letter, Local, LocalKind};
use crate::descriptors::{Object, ObjectId};
use crate::network::options::{OVERHEAD, SEND_BUFFER};
use crate::{Errno, Kernel, Readiness, Result};

/// A socket takes datagrams of strangers until more than so many wait, as on Linux.
const MOST_DATAGRAMS: usize = 10;

impl Local {
    /// Number of bytes that wait, or the length of the next datagram.
    pub(crate) fn unread(&self) -> Result<usize> {
        let mut lengths = self.queue.iter().map(|message| message.bytes.len() - message.taken);
        match self.kind {
            _ if self.is_listening() => Err(Errno::EINVAL),
            LocalKind::Datagrams => Ok(lengths.next().unwrap_or(0)),
            LocalKind::Stream | LocalKind::Packets => Ok(lengths.sum()),
        }
    }

    /// Copies the next message, or as much of a stream as fits. Returns the length, and the number of the
    /// messages that it has read from.
    fn copy(&mut self, into: &mut [u8], peek: bool) -> (usize, usize) {
        let (mut count, mut messages) = (0, 0);
        for message in &mut self.queue {
            let rest = &message.bytes[message.taken..];
            let (whole, fits) = (rest.len(), rest.len().min(into.len() - count));
            into[count..count + fits].copy_from_slice(&rest[..fits]);
            let length = if self.kind == LocalKind::Stream { fits } else { whole };
            if !peek {
                message.taken += length;
                self.size -= length;
            }
            (count, messages) = (count + length, messages + 1);
            if self.kind != LocalKind::Stream || count == into.len() || !message.rights.is_empty() {
                break;
            }
        }
        (count, messages)
    }
}

impl Kernel {
    /// Fails if a datagram socket is connected to another one than the sender.
    pub(super) fn check_sender(&self, sender: ObjectId, receiver: ObjectId) -> Result<()> {
        let receiver = self.local(receiver);
        let takes = !receiver.has_peer() || receiver.peer() == Some(sender);
        if takes { Ok(()) } else { Err(Errno::EPERM) }
    }

    /// True if a datagram socket takes no more from this sender.
    fn is_crowded(&self, sender: ObjectId, receiver: ObjectId) -> bool {
        let receiver = self.local(receiver);
        receiver.peer() != Some(sender) && receiver.queue.len() > MOST_DATAGRAMS
    }

    /// The socket that gets the next write.
    fn local_receiver(&mut self, id: ObjectId, to: Option<&[u8]>) -> Result<ObjectId> {
        let socket = self.local_mut(id);
        if socket.kind == LocalKind::Packets {
            socket.error.take().map_or(Ok(()), Err)?;
        }
        let (kind, is_shut) = (socket.kind, socket.is_write_shut);
        let receiver = match (to, &socket.link) {
            (Some(_), Link::To(_) | Link::Gone) if kind == LocalKind::Stream => Err(Errno::EISCONN),
            (Some(_), _) if kind == LocalKind::Stream => Err(Errno::EOPNOTSUPP),
            (Some(name), _) if kind == LocalKind::Datagrams => self.find_local(name, kind),
            _ if is_shut && kind == LocalKind::Datagrams => Err(Errno::EPIPE),
            (_, Link::None | Link::Listening { .. }) => Err(Errno::ENOTCONN),
            (_, Link::To(peer)) => Ok(*peer),
            (_, Link::Gone) if is_shut => Err(Errno::EPIPE),
            (_, Link::Gone) => {
                let queue = std::mem::take(&mut socket.queue);
                (socket.link, socket.size) = (Link::None, 0);
                queue.into_iter().for_each(|message| self.drop_rights(message.rights));
                Err(Errno::ECONNREFUSED)
            }
        }?;
        self.check_sender(id, receiver)?;
        if is_shut || self.local(receiver).is_read_shut { Err(Errno::EPIPE) } else { Ok(receiver) }
    }

    /// Sends bytes, and objects with them. Returns the number of bytes that were taken.
    pub(crate) fn send_local(
        &mut self,
        id: ObjectId,
        mut bytes: &[u8],
        to: Option<&[u8]>,
        rights: &[ObjectId],
    ) -> Result<usize> {
        let receiver = self.local_receiver(id, to)?;
        let (kind, most) = (self.local(id).kind, self.descriptors.get(id).buffer(SEND_BUFFER));
        let room = most.saturating_sub(self.local(receiver).size);
        match kind {
            LocalKind::Stream if bytes.is_empty() => return Ok(0),
            LocalKind::Stream => bytes = &bytes[..bytes.len().min(room)],
            // Linux keeps 32 bytes of the buffer for itself.
            _ if bytes.len() + 32 > most => return Err(Errno::EMSGSIZE),
            _ => {}
        }
        if room == 0 || self.is_crowded(id, receiver) {
            return self.block_at(id, receiver);
        }
        rights.iter().for_each(|right| self.retain(*right));
        let from =
            if kind == LocalKind::Datagrams { self.local(id).name.clone() } else { Vec::new() };
        let (process, rights) = (self.as_sender(self.processes.running), rights.to_vec());
        self.enqueue(receiver, Message { bytes: bytes.to_vec(), taken: 0, from, process, rights });
        if !self.is_writable(id) {
            // It learns when it is writable again.
            let _ = self.block_at::<()>(id, receiver);
        }
        Ok(bytes.len())
    }

    pub(crate) fn enqueue(&mut self, id: ObjectId, message: Message) {
        let socket = self.local_mut(id);
        socket.size += message.bytes.len() + OVERHEAD;
        if socket.remote.is_some() {
            return self.forward(id, Letter::Data(message));
        }
        socket.queue.push_back(message);
        self.changed_for(id, Readiness::IN);
    }

    /// Reads a message, or bytes of a stream. Returns the whole length, and a message without bytes that describes
    /// the sender. The caller takes over its rights.
    pub(crate) fn receive_local(
        &mut self,
        id: ObjectId,
        into: &mut [u8],
        peek: bool,
    ) -> Result<(usize, Message)> {
        let socket = self.local_mut(id);
        match socket.kind {
            LocalKind::Stream if !socket.has_peer() => return Err(Errno::EINVAL),
            LocalKind::Packets if !socket.has_peer() => return Err(Errno::ENOTCONN),
            LocalKind::Stream if !socket.queue.is_empty() => {}
            _ => socket.error.take().map_or(Ok(()), Err)?,
        }
        if socket.queue.is_empty() {
            let has_ended = socket.is_read_shut && socket.kind != LocalKind::Datagrams;
            return if has_ended { Ok((0, Message::default())) } else { Err(Errno::EAGAIN) };
        }
        let (length, messages) = socket.copy(into, peek);
        let last = &mut socket.queue[messages - 1];
        let rights = if peek { last.rights.clone() } else { std::mem::take(&mut last.rights) };
        let is_datagram = socket.kind == LocalKind::Datagrams;
        let from = if is_datagram { last.from.clone() } else { socket.peer_name.clone() };
        let head = Message { from, process: last.process, rights, ..Message::default() };
        if peek {
            head.rights.iter().for_each(|right| self.retain(*right));
            return Ok((length, head));
        }
        let is_whole = last.taken == last.bytes.len();
        socket.size -= socket.queue.drain(..messages - usize::from(!is_whole)).len() * OVERHEAD;
        if socket.blocked.first().copied().is_some_and(|first| self.has_room(first, id)) {
            self.wake_blocked(id);
        }
        self.report_drained(id);
        Ok((length, head))
    }

    /// Reads bytes, and drops the objects that come with them.
    pub(crate) fn read_local(
        &mut self,
        id: ObjectId,
        into: &mut [u8],
        peek: bool,
    ) -> Result<usize> {
        let (length, head) = self.receive_local(id, into, peek)?;
        self.drop_rights(head.rights);
        Ok(length.min(into.len()))
    }

    pub(crate) fn drop_rights(&mut self, rights: Vec<ObjectId>) {
        rights.into_iter().for_each(|right| self.release(right));
    }

    /// True if a sender that waits should try again. It may be closed by now.
    fn has_room(&mut self, sender: ObjectId, receiver: ObjectId) -> bool {
        let is_open = matches!(self.descriptors.object_mut(sender), Some(Object::Local(_)));
        !is_open || self.local(sender).peer() != Some(receiver) || self.is_writable(sender)
    }

    /// True if at most a quarter of the send buffer is in use, as on Linux.
    fn is_writable(&self, id: ObjectId) -> bool {
        let most = self.descriptors.get(id).buffer(SEND_BUFFER);
        let has_room = |peer| self.local(peer).size * 4 <= most && !self.is_crowded(id, peer);
        self.local(id).peer().is_none_or(has_room)
    }

    pub(crate) fn local_readiness(&self, id: ObjectId) -> Readiness {
        let socket = self.local(id);
        let own = match &socket.link {
            Link::Listening { waiting, .. } => Readiness::IN.when(!waiting.is_empty()),
            Link::None if socket.kind != LocalKind::Datagrams => Readiness::OUT | Readiness::HUP,
            _ => Readiness::OUT.when(self.is_writable(id)),
        };
        own | Readiness::IN.when(!socket.queue.is_empty() || socket.is_read_shut)
            | Readiness::RDHUP.when(socket.is_read_shut)
            | Readiness::HUP.when(socket.is_read_shut && socket.is_write_shut)
            | Readiness::ERR.when(socket.error.is_some())
    }
}
