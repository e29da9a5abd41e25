//! The operations that all kinds of sockets have.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use super::datagrams::Datagrams;
use super::kinds::names_of;
use super::streams::{Phase, Stream};
use crate::descriptors::Object;
use crate::descriptors::pipes::Pipe;
use crate::{Errno, Kernel, Result};

impl Kernel {
    /// Creates a TCP socket.
    pub fn stream_socket(&mut self) -> Result<i32> {
        self.open(Object::Stream(Stream::new(names_of(0))))
    }

    /// Creates a UDP socket.
    pub fn datagram_socket(&mut self) -> Result<i32> {
        self.open(Object::Datagrams(Datagrams::default()))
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

    /// Keeps the value of an option that has no effect here. Accepted sockets have those of their listener.
    pub fn set_option(&mut self, descriptor: i32, option: (i32, i32), value: i32) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        self.descriptors.get_mut(id).options.insert(option, value);
        Ok(())
    }

    /// True for a UDP socket.
    pub fn is_datagrams(&self, descriptor: i32) -> Result<bool> {
        let id = self.descriptors.find(descriptor)?;
        Ok(matches!(self.descriptors.get(id).object, Object::Datagrams(_)))
    }

    /// Reads a datagram. Returns its whole length, of which the buffer has the beginning, and its
    /// sender.
    pub fn read_from(
        &mut self,
        descriptor: i32,
        into: &mut [u8],
        peek: bool,
    ) -> Result<(usize, Option<SocketAddrV4>)> {
        let id = self.descriptors.find(descriptor)?;
        match &mut self.descriptors.get_mut(id).object {
            Object::Datagrams(socket) => {
                let (length, from) = socket.read(into, peek)?;
                Ok((length, Some(from)))
            }
            _ => Ok((self.read(descriptor, into, peek)?, None)),
        }
    }

    /// Ends one direction of a connection, or both.
    pub fn shut_down(&mut self, descriptor: i32, reading: bool, writing: bool) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        match &mut self.descriptors.get_mut(id).object {
            Object::Stream(stream) => {
                stream.input.is_shut |= reading;
                self.changed(id);
                if writing { self.end_stream(id) } else { Ok(()) }
            }
            &mut Object::Pipe(Pipe { other: Some(other), .. }) if writing => {
                if let Object::Pipe(pipe) = &mut self.descriptors.get_mut(other).object {
                    pipe.is_ended = true;
                }
                self.changed(other);
                Ok(())
            }
            Object::Listener(listener) if reading => {
                let (local, waiting) =
                    (Some(listener.local), std::mem::take(&mut listener.waiting));
                let idle = Stream { local, ..Stream::new(names_of(0)) };
                self.descriptors.get_mut(id).object = Object::Stream(idle);
                waiting.into_iter().for_each(|waiting| self.close_object(waiting));
                self.changed(id);
                Ok(())
            }
            Object::Pipe(_) | Object::Listener(_) => Ok(()),
            _ => Err(Errno::ENOTCONN),
        }
    }

    /// The address of a socket.
    pub fn local_address(&self, descriptor: i32) -> Result<SocketAddrV4> {
        let local = self.local_of(self.descriptors.find(descriptor)?)?;
        Ok(local.unwrap_or(SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0)))
    }

    /// The address to which a socket is connected.
    pub fn remote_address(&self, descriptor: i32) -> Result<SocketAddrV4> {
        let id = self.descriptors.find(descriptor)?;
        let remote = match &self.descriptors.get(id).object {
            Object::Stream(stream) if stream.phase == Phase::Open => stream.remote,
            Object::Datagrams(socket) => socket.remote,
            _ => None,
        };
        remote.ok_or(Errno::ENOTCONN)
    }

    /// Returns the pending error of a socket, once.
    pub fn take_error(&mut self, descriptor: i32) -> Result<Option<Errno>> {
        let id = self.descriptors.find(descriptor)?;
        Ok(match &mut self.descriptors.get_mut(id).object {
            Object::Stream(stream) => stream.error.take(),
            _ => None,
        })
    }
}
