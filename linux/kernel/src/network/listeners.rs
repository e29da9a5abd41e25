//! TCP sockets that listen, and their side of the handshake.

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr, SocketAddrV4};

use super::Connection;
use super::address::{Route, wildcard};
use super::kinds::names_of;
use super::sockets::as_v4;
use super::streams::{Listener, Phase, Stream};
use crate::descriptors::{Object, ObjectId};
use crate::{Errno, Kernel, Result, Segment};

/// The longest backlog, as on Linux.
pub(crate) const MOST_BACKLOG: usize = 4096;

impl Kernel {
    /// Lets a TCP socket accept connections.
    pub fn listen(&mut self, descriptor: i32) -> Result<()> {
        self.listen_tcp(self.descriptors.find(descriptor)?, MOST_BACKLOG)
    }

    pub(crate) fn listen_tcp(&mut self, id: ObjectId, backlog: usize) -> Result<()> {
        let open = self.descriptors.get_mut(id);
        let is_v6 = open.is_v6();
        let bound = match &mut open.object {
            Object::Stream(stream) if stream.phase == Phase::New => stream.bound,
            Object::Listener(listener) => {
                listener.backlog = backlog;
                return Ok(());
            }
            Object::Stream(_) => return Err(Errno::EINVAL),
            _ => return Err(Errno::EOPNOTSUPP),
        };
        let local = match bound {
            Some(local) => self.check_free(id, local).map(|()| local)?,
            None => SocketAddr::new(wildcard(is_v6), self.free_port(id)?),
        };
        self.descriptors.get_mut(id).object =
            Object::Listener(Listener { local, waiting: VecDeque::new(), backlog });
        Ok(())
    }

    /// The addresses of the TCP sockets that listen at this port.
    pub fn listeners_at(&self, port: u16) -> impl Iterator<Item = IpAddr> {
        self.listened().filter(move |it| it.port() == port).map(|it| it.ip().to_canonical())
    }

    /// The addresses of all TCP sockets that listen.
    #[doc(hidden)]
    pub fn listened(&self) -> impl Iterator<Item = SocketAddr> {
        self.descriptors.iter().filter_map(|(_, open)| match &open.object {
            Object::Listener(Listener { local, .. }) => Some(*local),
            _ => None,
        })
    }

    /// Accepts a connection. Returns its descriptor, and the address of the other side.
    pub fn accept(&mut self, descriptor: i32) -> Result<(i32, SocketAddrV4)> {
        let (accepted, remote) = self.accept_tcp(self.descriptors.find(descriptor)?)?;
        Ok((accepted, as_v4(remote)?))
    }

    pub(crate) fn accept_tcp(&mut self, id: ObjectId) -> Result<(i32, SocketAddr)> {
        let new = *self.listener(id)?.waiting.front().ok_or(Errno::EAGAIN)?;
        let descriptor = self.descriptors.refer(new)?;
        self.listener(id)?.waiting.pop_front();
        self.accepted += 1;
        Ok((descriptor, self.stream(new).route().remote))
    }

    /// Turns a listener back into a socket that is only bound.
    pub(super) fn stop_listening(&mut self, id: ObjectId) -> Result<()> {
        let listener = self.listener(id)?;
        let (bound, waiting) = (Some(listener.local), std::mem::take(&mut listener.waiting));
        self.renew(id, bound);
        self.close_waiting(waiting);
        self.changed(id);
        Ok(())
    }

    /// Resets the connections that a listener has not accepted.
    pub(crate) fn close_waiting(&mut self, waiting: VecDeque<ObjectId>) {
        for id in waiting {
            self.abort(id);
            self.close_object(id);
        }
    }

    /// Resets the connection that has waited longest at a listener.
    pub(crate) fn abort_oldest(&mut self, id: ObjectId) {
        let oldest = self.listener(id).ok().and_then(|listener| listener.waiting.pop_front());
        self.close_waiting(oldest.into_iter().collect());
    }

    /// Answers a request for a connection. `small` is the size to which a fault shrinks its buffers.
    pub(super) fn asked_to_connect(&mut self, route: Route, connection: u32, small: Option<u32>) {
        match self.network.connections.get(&route.key()).copied() {
            Some(Connection::Closed { number, .. }) if number == connection => return,
            Some(Connection::Open(id)) if self.stream(id).connection != connection => {
                // The other side has started again, and uses its port again.
                self.break_stream(id, None);
            }
            Some(Connection::Open(id)) if self.stream(id).is_service => return,
            _ => {}
        }
        let Some(listening) = self.listener_at(route) else {
            return self.refuse(route, connection);
        };
        if self.listener(listening).is_ok_and(|it| it.waiting.len() > it.backlog) {
            return;
        }
        let names = names_of(route.local.port());
        let mut stream = Stream::new(None);
        stream.begin(route, connection, Phase::Accepting, names);
        stream.dialogue.names_replies = self.descriptors.table.counts_from_zero();
        let id = self.descriptors.add(Object::Stream(Box::new(stream)));
        let listener = self.descriptors.get(listening);
        let inherited = (listener.options.clone(), listener.timeouts);
        let open = self.descriptors.get_mut(id);
        (open.options, open.timeouts) = inherited;
        self.apply_options(id);
        self.network.connections.insert(route.key(), Connection::Open(id));
        self.announce_window(id);
        if let Some(size) = small {
            self.shrink_buffer(id, size);
        }
        self.transmit(id, Segment::Accept(connection), names.accept);
    }

    /// Opens a confirmed connection for the program that listens. If the listener has closed during the
    /// handshake, resets the connection, removes it and returns false.
    pub(super) fn hand_to_listener(&mut self, id: ObjectId) -> bool {
        let route = self.stream(id).route();
        let Some(listening) = self.listener_at(route) else {
            self.close_object(id);
            return false;
        };
        self.stream(id).phase = Phase::Open;
        self.listener(listening).expect("it listens").waiting.push_back(id);
        self.changed(listening);
        true
    }

    pub(super) fn listener(&mut self, id: ObjectId) -> Result<&mut Listener> {
        match &mut self.descriptors.get_mut(id).object {
            Object::Listener(listener) => Ok(listener),
            Object::Datagrams(_) => Err(Errno::EOPNOTSUPP),
            _ => Err(Errno::EINVAL),
        }
    }

    fn listener_at(&self, route: Route) -> Option<ObjectId> {
        self.receiver(route, |object| matches!(object, Object::Listener(_)))
    }
}
