//! Connections between nodes, below the [protocol](super::wire).

use alloc::boxed::Box;
use alloc::string::String;
use core::fmt::Debug;
use core::time::Duration;
use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;

use super::clock::Clock;
use crate::{NodeId, Time};

/// The first byte of a TLS handshake.
pub const TLS_HANDSHAKE: u8 = 22;

/// Turns sockets into connections: plain [`Tcp`], or TLS.
pub trait Transport: Debug + Send + Sync {
    /// Begins a connection to `peer`.
    fn connect(&self, socket: Socket, peer: NodeId) -> io::Result<Box<dyn Connection>>;

    /// Accepts a connection from any client.
    fn accept(&self, socket: Socket) -> io::Result<Box<dyn Connection>>;

    /// Checks that an accepted connection comes from `peer`. Returns the reason if it does not.
    fn verify(&self, connection: &dyn Connection, peer: NodeId) -> Result<(), String>;

    /// True if only nodes of the cluster pass [`verify`](Transport::verify).
    fn authenticates(&self) -> bool;
}

/// A stream of bytes between two nodes. Written bytes may wait for a flush.
pub trait Connection: Read + Write + Send {
    fn socket(&mut self) -> &mut Socket;

    /// The certificate of the other end, in DER.
    #[cfg(feature = "tls")]
    fn certificate(&self) -> Option<&[u8]> {
        None
    }
}

/// TCP without encryption. It believes each peer.
#[derive(Debug)]
pub struct Tcp;

impl Transport for Tcp {
    fn connect(&self, socket: Socket, _: NodeId) -> io::Result<Box<dyn Connection>> {
        Ok(Box::new(socket))
    }

    fn accept(&self, socket: Socket) -> io::Result<Box<dyn Connection>> {
        Ok(Box::new(socket))
    }

    fn verify(&self, _: &dyn Connection, _: NodeId) -> Result<(), String> {
        Ok(())
    }

    fn authenticates(&self) -> bool {
        false
    }
}

/// A TCP socket whose reads and writes end at a deadline, however slow the peer is.
pub struct Socket {
    pub stream: TcpStream,
    clock: Clock,
    deadline: Option<Time>,
}

impl Socket {
    pub fn new(stream: TcpStream, clock: Clock, deadline: Time) -> Socket {
        Socket { stream, clock, deadline: Some(deadline) }
    }

    pub fn set_deadline(&mut self, deadline: Time) {
        self.deadline = Some(deadline);
    }

    /// Lets reads wait for ever.
    pub fn clear_deadline(&mut self) -> io::Result<()> {
        self.deadline = None;
        self.stream.set_read_timeout(None)
    }

    /// Waits for the next byte, and leaves it in the socket.
    #[cfg(feature = "tls")]
    pub fn peek(&mut self) -> io::Result<u8> {
        let mut byte = [0];
        match self.timed(TcpStream::set_read_timeout, |stream| stream.peek(&mut byte))? {
            0 => Err(ErrorKind::UnexpectedEof.into()),
            _ => Ok(byte[0]),
        }
    }

    /// Makes a call with the time that is left as its timeout.
    fn timed(
        &self,
        set_timeout: fn(&TcpStream, Option<Duration>) -> io::Result<()>,
        mut call: impl FnMut(&TcpStream) -> io::Result<usize>,
    ) -> io::Result<usize> {
        loop {
            if let Some(deadline) = self.deadline {
                let left = deadline.since(self.clock.now());
                // A socket has no timeout of zero.
                if left.is_zero() {
                    return Err(ErrorKind::TimedOut.into());
                }
                set_timeout(&self.stream, Some(left))?;
            }
            match call(&self.stream) {
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                // Unix reports a timeout in this way. TLS would take it for a non-blocking socket.
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    return Err(ErrorKind::TimedOut.into());
                }
                result => return result,
            }
        }
    }
}

impl Read for Socket {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        self.timed(TcpStream::set_read_timeout, |mut stream| stream.read(bytes))
    }
}

impl Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.timed(TcpStream::set_write_timeout, |mut stream| stream.write(bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Connection for Socket {
    fn socket(&mut self) -> &mut Socket {
        self
    }
}
