//! The connection to one peer, with reconnects and protocol versions.

use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::sync::atomic::{AtomicUsize, Ordering};
use core::time::Duration;
use std::io::{self, ErrorKind};
use std::net::{SocketAddr, TcpStream};
use std::sync::OnceLock;
use std::sync::mpsc::Receiver;

#[cfg(target_os = "linux")]
use rustix::net::sockopt::set_tcp_user_timeout;

use super::clock::Clock;
use super::traffic::Counters;
use super::transport::{Connection, Socket, Transport};
use super::wire::{self, Hello, PLAIN, VERSION};
use crate::{NodeId, Time};

/// Timeout to connect, and again to wait for the answer to the hello.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// Timeout to write a message, and for the peer's host to acknowledge the data.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// The pause after a failed attempt to connect. It doubles with each further failure.
const FIRST_PAUSE: Duration = Duration::from_millis(10);
const MAX_PAUSE: Duration = Duration::from_secs(1);

/// Time until a link without checksums tries the latest version again. The peer may have been too
/// busy to answer, or was upgraded.
const UPGRADE_PAUSE: Duration = Duration::from_secs(60);

pub struct Link {
    node: NodeId,
    peer: NodeId,
    address: SocketAddr,
    transport: Arc<dyn Transport>,
    connection: Option<Box<dyn Connection>>,
    /// Protocol version of the last connection.
    version: u32,
    /// Earliest time of the next attempt to use the latest version.
    upgrade: Time,
    /// The last warning. It is not repeated until another one comes.
    warning: Option<String>,
    /// Earliest time of the next attempt to connect.
    retry: Time,
    pause: Duration,
    clock: Clock,
    end: Arc<OnceLock<Time>>,
    counters: Arc<Counters>,
    queued_bytes: Arc<AtomicUsize>,
}

impl Link {
    /// Creates a link from `node` to `peer`, without a connection.
    ///
    /// No message is sent after `end` is set and has passed. `queued_bytes` is decremented by the
    /// length of each frame that was sent or lost.
    pub fn new(
        node: NodeId,
        (peer, address): (NodeId, SocketAddr),
        transport: Arc<dyn Transport>,
        clock: Clock,
        end: Arc<OnceLock<Time>>,
        counters: Arc<Counters>,
        queued_bytes: Arc<AtomicUsize>,
    ) -> Link {
        Link {
            node,
            peer,
            address,
            transport,
            connection: None,
            version: VERSION,
            upgrade: Time::ZERO,
            warning: None,
            retry: Time::ZERO,
            pause: FIRST_PAUSE,
            clock,
            end,
            counters,
            queued_bytes,
        }
    }

    /// Sends frames until their queue is closed.
    pub fn run(mut self, frames: &Receiver<Vec<u8>>) {
        while let Ok(frame) = frames.recv() {
            let counter = match self.transmit(&frame) {
                Ok(()) => &self.counters.sent,
                Err(_) => &self.counters.lost,
            };
            Counters::count(counter);
            self.queued_bytes.fetch_sub(frame.len(), Ordering::Relaxed);
        }
    }

    fn transmit(&mut self, frame: &[u8]) -> io::Result<()> {
        let mut connection = match self.connection.take_if(|open| is_open(&mut **open)) {
            Some(open) if self.version == PLAIN && self.upgrade <= self.clock.now() => {
                self.upgrade = self.clock.now() + UPGRADE_PAUSE;
                self.greet(VERSION).unwrap_or(open)
            }
            Some(open) => open,
            None => {
                self.connection = None;
                self.connect()?
            }
        };
        // After an error the connection is dropped, since nothing may follow half a frame.
        connection.socket().set_deadline(self.deadline());
        wire::send(&mut *connection, wire::in_version(self.version, frame))?;
        self.connection = Some(connection);
        Ok(())
    }

    /// Connects, unless the last failure is too recent.
    fn connect(&mut self) -> io::Result<Box<dyn Connection>> {
        if self.clock.now() < self.retry {
            return Err(ErrorKind::NotConnected.into());
        }
        let attempt = self.greet(VERSION).or_else(|error| match error.kind() {
            // A node with version 1 closes the connection if the hello has another version.
            ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset
                if !self.transport.authenticates() =>
            {
                self.upgrade = self.clock.now() + UPGRADE_PAUSE;
                self.greet(PLAIN)
            }
            _ => Err(error),
        });
        match &attempt {
            Ok(_) => {
                self.pause = FIRST_PAUSE;
                let warning = "messages to it have no checksums; upgrade it if it runs version 1";
                self.warn((self.version == PLAIN).then(|| String::from(warning)));
            }
            Err(error) => {
                self.retry = self.clock.now() + self.pause;
                self.pause = (self.pause * 2).min(MAX_PAUSE);
                if error.kind() == ErrorKind::InvalidData {
                    self.warn(Some(error.to_string()));
                }
            }
        }
        attempt
    }

    /// Opens a connection with this protocol version, or an earlier one if the peer answers with
    /// it.
    fn greet(&mut self, version: u32) -> io::Result<Box<dyn Connection>> {
        let stream = self.dial()?;
        let deadline = self.deadline().min(self.clock.now() + CONNECT_TIMEOUT);
        let socket = Socket::new(stream, self.clock, deadline);
        let mut connection = self.transport.connect(socket, self.peer)?;
        let hello = Hello { version, from: self.node, to: self.peer };
        hello.write(&mut *connection)?;
        self.version = match version {
            PLAIN => PLAIN,
            _ => hello.read_answer(&mut *connection)?,
        };
        Ok(connection)
    }

    fn dial(&self) -> io::Result<TcpStream> {
        let stream = TcpStream::connect_timeout(&self.address, CONNECT_TIMEOUT)?;
        stream.set_nodelay(true)?;
        // By default Linux retransmits on a dead connection at growing intervals, so a link would
        // stay down for minutes after the network has recovered.
        #[cfg(target_os = "linux")]
        set_tcp_user_timeout(&stream, WRITE_TIMEOUT.as_millis() as u32)?;
        Ok(stream)
    }

    /// Logs a warning unless it repeats the last one. `None` means that all is well.
    fn warn(&mut self, warning: Option<String>) {
        if let Some(warning) = warning.as_ref().filter(|_| warning != self.warning) {
            log::warn!("node {}: node {} at {}: {warning}", self.node, self.peer, self.address);
        }
        self.warning = warning;
    }

    fn deadline(&self) -> Time {
        let deadline = self.clock.now() + WRITE_TIMEOUT;
        self.end.get().map_or(deadline, |end| deadline.min(*end))
    }
}

/// Returns false if the peer has closed the connection. The first write to a closed connection
/// would succeed, and the message would be lost. The peer never writes, so any readable data is the
/// end of the stream.
fn is_open(connection: &mut dyn Connection) -> bool {
    let stream = &connection.socket().stream;
    let peek = stream.set_nonblocking(true).and_then(|()| stream.peek(&mut [0]));
    let quiet = peek.is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
    quiet && stream.set_nonblocking(false).is_ok()
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;
    use crate::driver::codec;
    use crate::driver::transport::Tcp;

    fn link(listener: &TcpListener) -> Link {
        let address = listener.local_addr().expect("a listener has an address");
        let (end, counters, queued_bytes) = (Arc::default(), Arc::default(), Arc::default());
        let peer = (NodeId(1), address);
        Link::new(NodeId(0), peer, Arc::new(Tcp), Clock::start(), end, counters, queued_bytes)
    }

    /// Checks the socket option, since only a failing network would show its effect.
    #[cfg(target_os = "linux")]
    #[test]
    fn unacknowledged_data_closes_a_connection_after_the_write_timeout() {
        let listener = TcpListener::bind("127.0.0.1:0").expect("loopback has a free port");
        let stream = link(&listener).dial().expect("there is a listener");
        let timeout = rustix::net::sockopt::tcp_user_timeout(&stream);
        assert_eq!(timeout, Ok(WRITE_TIMEOUT.as_millis() as u32));
    }

    /// The peer closes the first connection, like a node with version 1 or a busy one.
    #[test]
    fn a_link_without_checksums_tries_the_latest_version_again() {
        let listener = TcpListener::bind("127.0.0.1:0").expect("loopback has a free port");
        let mut link = link(&listener);
        let peer = std::thread::spawn(move || {
            let clock = Clock::start();
            let accept = || {
                let (stream, _) = listener.accept().expect("the link connects");
                let mut socket = Socket::new(stream, clock, clock.now() + WRITE_TIMEOUT);
                let hello = Hello::read(&mut socket).expect("the link sends a hello");
                (socket, hello)
            };
            let receive = |socket: &mut Socket, version| {
                let mut bytes = Vec::new();
                wire::read_frame(version, socket, &mut bytes).expect("a message arrives");
                codec::decode::<u64>(&bytes).expect("it is intact")
            };
            drop(accept());
            let (mut plain, hello) = accept();
            assert_eq!((hello.version, receive(&mut plain, PLAIN)), (PLAIN, 1));
            let (mut socket, hello) = accept();
            let answer = Hello::answer(NodeId(1), Some(&hello));
            answer.write(&mut socket).expect("the link reads");
            assert_eq!((hello.version, receive(&mut socket, VERSION)), (VERSION, 2));
        });
        for message in [1_u64, 2] {
            let frame = wire::frame(&message).expect("it has an encoding");
            link.transmit(&frame).expect("the peer takes it");
            link.upgrade = Time::ZERO;
        }
        peer.join().expect("the peer got both messages");
    }
}
