//! The operations that all kinds of sockets have.

use std::net::{SocketAddr, SocketAddrV4};
use std::time::Duration;

use super::address::wildcard;
use super::claims::local_address;
use super::datagrams::{Datagrams, Sending};
use super::options::{BUFFER, FAMILY, Name, RECEIVE_ERRORS, RECEIVE_ERRORS_V6, V6, default_of};
use crate::descriptors::{Object, ObjectId, Open};
use crate::{Errno, Kernel, Result};

impl Object {
    pub(crate) fn is_socket(&self) -> bool {
        use Object::{Datagrams, Listener, Local, Stream};
        matches!(self, Stream(_) | Listener(_) | Datagrams(_) | Local(_))
    }
}

/// An address for the functions that know only IPv4.
pub(crate) fn as_v4(address: SocketAddr) -> Result<SocketAddrV4> {
    match address {
        SocketAddr::V4(address) => Ok(address),
        SocketAddr::V6(_) => Err(Errno::EAFNOSUPPORT),
    }
}

impl Kernel {
    /// Creates a TCP socket.
    pub fn stream_socket(&mut self) -> Result<i32> {
        let descriptor = self.open(Object::Null)?;
        self.renew(self.descriptors.find(descriptor)?, None);
        Ok(descriptor)
    }

    /// Creates a UDP socket.
    pub fn datagram_socket(&mut self) -> Result<i32> {
        self.open(Object::Datagrams(Box::<Datagrams>::default()))
    }

    /// Begins to connect a socket. A TCP connection is open or has failed when the socket is ready
    /// for writing; until then the error is [`Errno::EINPROGRESS`].
    pub fn connect(&mut self, descriptor: i32, to: SocketAddrV4) -> Result<()> {
        self.connect_ip(self.descriptors.find(descriptor)?, to.into())
    }

    pub(crate) fn connect_ip(&mut self, id: ObjectId, to: SocketAddr) -> Result<()> {
        match self.descriptors.get(id).object {
            Object::Stream(_) => {
                let is_command = self.processes[self.processes.running].inherited.command.is_some();
                self.stream(id).is_of_program = !is_command;
                self.connect_stream(id, to)
            }
            Object::Datagrams(_) => self.connect_datagrams(id, Some(to)),
            Object::Listener(_) => Err(Errno::EISCONN),
            _ => Err(Errno::ENOTSOCK),
        }
    }

    /// Resets the connection of a TCP socket, which can then connect again.
    pub(crate) fn disconnect_tcp(&mut self, id: ObjectId) -> Result<()> {
        let Object::Stream(stream) = &self.descriptors.get(id).object else {
            return self.stop_listening(id);
        };
        let bound = stream.bound;
        if stream.route.is_some() {
            self.abort(id);
        }
        self.renew(id, bound);
        Ok(())
    }

    /// Longest time that reading or writing may wait, if the program has set one.
    pub fn timeout(&self, descriptor: i32, is_reading: bool) -> Option<Duration> {
        let id = self.descriptors.find(descriptor).ok()?;
        self.descriptors.get(id).timeouts[usize::from(is_reading)]
    }

    /// Sets the longest time that reading or writing may wait.
    pub fn set_timeout(
        &mut self,
        descriptor: i32,
        is_reading: bool,
        timeout: Option<Duration>,
    ) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        self.descriptors.get_mut(id).timeouts[usize::from(is_reading)] = timeout;
        Ok(())
    }

    /// The value that the program has given to an option of a socket, by its level and name.
    pub fn option(&self, descriptor: i32, option: (i32, i32)) -> Result<Option<i32>> {
        let id = self.descriptors.find(descriptor)?;
        Ok(self.descriptors.get(id).options.get(&option).copied())
    }

    /// Sets an option of a socket, without a check. Accepted sockets have the options of their listener.
    pub fn set_option(&mut self, descriptor: i32, option: (i32, i32), value: i32) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        self.descriptors.get_mut(id).options.insert(option, value);
        self.apply_options(id);
        Ok(())
    }

    /// True for a UDP socket.
    pub fn is_datagrams(&self, descriptor: i32) -> Result<bool> {
        Ok(matches!(self.descriptors.object(descriptor)?, Object::Datagrams(_)))
    }

    /// Sends a datagram, to the connected address if there is no other.
    pub fn send_to(
        &mut self,
        descriptor: i32,
        bytes: &[u8],
        to: Option<SocketAddrV4>,
    ) -> Result<usize> {
        if !self.is_datagrams(descriptor)? {
            return self.write(descriptor, bytes);
        }
        let how = Sending { to: to.map(SocketAddr::V4), ..Sending::default() };
        self.send_datagram(self.descriptors.find(descriptor)?, bytes, how)
    }

    /// Ends one direction of a connection, or both.
    pub fn shut_down(&mut self, descriptor: i32, reading: bool, writing: bool) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        match &mut self.descriptors.get_mut(id).object {
            Object::Stream(_) => self.shut_down_stream(id, reading, writing),
            Object::Listener(_) if reading => self.stop_listening(id),
            Object::Listener(_) => Ok(()),
            Object::Datagrams(socket) => {
                socket.is_shut = [socket.is_shut[0] || reading, socket.is_shut[1] || writing];
                let result = socket.route.map(drop).ok_or(Errno::ENOTCONN);
                self.changed(id);
                result
            }
            Object::Local(_) => {
                self.shut_down_local(id, reading, writing);
                Ok(())
            }
            _ => Err(Errno::ENOTSOCK),
        }
    }

    /// The address of a socket.
    pub fn local_address(&self, descriptor: i32) -> Result<SocketAddrV4> {
        as_v4(self.local_ip(self.descriptors.find(descriptor)?)?)
    }

    pub(crate) fn local_ip(&self, id: ObjectId) -> Result<SocketAddr> {
        let open = self.descriptors.get(id);
        let unbound = open.object.is_socket().then(|| SocketAddr::new(wildcard(open.is_v6()), 0));
        local_address(&open.object).or(unbound).ok_or(Errno::ENOTSOCK)
    }

    pub(crate) fn remote_ip(&self, id: ObjectId) -> Result<SocketAddr> {
        let route = match &self.descriptors.get(id).object {
            Object::Stream(stream) if stream.is_connected() => stream.route,
            Object::Datagrams(socket) => socket.route,
            _ => None,
        };
        route.map(|route| route.remote).ok_or(Errno::ENOTCONN)
    }

    /// Returns the pending error of a socket, once.
    pub fn take_error(&mut self, descriptor: i32) -> Result<Option<Errno>> {
        let id = self.descriptors.find(descriptor)?;
        Ok(match &mut self.descriptors.get_mut(id).object {
            Object::Stream(stream) => stream.error.take(),
            Object::Datagrams(socket) => socket.error.take(),
            Object::Local(socket) => socket.error.take(),
            _ => None,
        })
    }

    /// Number of bytes that a read of a socket could return now.
    pub(crate) fn unread(&self, id: ObjectId) -> Result<usize> {
        match &self.descriptors.get(id).object {
            Object::Stream(stream) => Ok(stream.unread_before_mark()),
            Object::Datagrams(socket) => Ok(socket.unread()),
            Object::Local(socket) => socket.unread(),
            _ => Err(Errno::EINVAL),
        }
    }
}

impl Open {
    /// The value of an option, unless it is off or unset.
    pub(crate) fn option(&self, name: Name) -> Option<u32> {
        let set = self.options.get(&name).and_then(|value| u32::try_from(*value).ok());
        set.filter(|value| *value > 0).or_else(|| default_of(name))
    }

    pub(crate) fn is_on(&self, name: Name) -> bool {
        self.option(name).is_some()
    }

    /// True for a socket of IPv6.
    pub(crate) fn is_v6(&self) -> bool {
        self.options.get(&FAMILY) == Some(&V6)
    }

    /// True if it queues the errors of the datagrams of a family.
    pub(super) fn queues_errors(&self, is_v6: bool) -> bool {
        self.is_on(if is_v6 { RECEIVE_ERRORS_V6 } else { RECEIVE_ERRORS })
    }

    /// The size of a buffer of a UDP or Unix socket.
    pub(super) fn buffer(&self, name: Name) -> usize {
        self.option(name).unwrap_or(BUFFER) as usize
    }
}
