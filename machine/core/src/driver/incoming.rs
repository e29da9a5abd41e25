//! Listens for peers and delivers their messages to the machine.
//!
//! The number of connections is bounded: one for each known peer, and for a few seconds some that
//! have not identified themselves yet.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::format;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::Display;
use core::mem;
use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use core::time::Duration;
use std::io::{self, BufReader, ErrorKind};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};

use serde::de::DeserializeOwned;

use super::clock::Clock;
use super::traffic::Counters;
use super::transport::{Connection, Socket, Transport};
use super::wire::{self, Hello};
use super::{DriverError, Handle, codec, spawn};
use crate::{Machine, NodeId};

/// Timeout for the hello of a new connection.
const HELLO_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of connections that have not sent a hello yet.
const MAX_UNIDENTIFIED: usize = 32;
/// The pause after a failed `accept`, which most likely lacks resources.
const ACCEPT_PAUSE: Duration = Duration::from_millis(10);
/// Timeout of the connection that wakes the listening thread to stop it.
const WAKE_TIMEOUT: Duration = Duration::from_secs(1);

/// The listening thread, which starts one thread for each connection.
pub struct Incoming {
    address: SocketAddr,
    open: Arc<Mutex<Connections>>,
    thread: Option<JoinHandle<()>>,
}

/// The open connections.
#[derive(Default)]
struct Connections {
    stopping: bool,
    next_serial: u64,
    /// By serial number.
    unidentified: BTreeMap<u64, TcpStream>,
    /// With serial numbers.
    peers: BTreeMap<NodeId, (u64, TcpStream)>,
}

impl Incoming {
    /// Starts to listen. Only the `known` nodes may connect.
    pub fn start<M>(
        node: NodeId,
        known: BTreeSet<NodeId>,
        listener: TcpListener,
        transport: Arc<dyn Transport>,
        handle: &Handle<M>,
    ) -> Result<Incoming, DriverError>
    where
        M: Machine + 'static,
        M::Message: DeserializeOwned + Send,
        M::Request: Send,
        M::Response: Send,
    {
        let address = listener.local_addr().map_err(DriverError::Network)?;
        let open = Arc::new(Mutex::new(Connections::default()));
        let reader = Reader {
            node,
            known,
            transport,
            clock: Clock::start(),
            open: open.clone(),
            handle: handle.clone(),
        };
        let thread = spawn("listener", move || Arc::new(reader).listen(&listener))?;
        Ok(Incoming { address, open, thread: Some(thread) })
    }

    /// Closes all connections and waits for their threads.
    pub fn stop(&mut self) {
        let Some(thread) = self.thread.take() else { return };
        {
            let mut open = lock(&self.open);
            open.stopping = true;
            let unidentified = mem::take(&mut open.unidentified).into_values();
            let peers = mem::take(&mut open.peers).into_values().map(|(_, stream)| stream);
            unidentified.chain(peers).for_each(|stream| close(&stream));
        }
        // Only a new connection wakes a thread that is blocked in `accept`. If it fails, the
        // backlog is full and the thread is awake.
        let _ = TcpStream::connect_timeout(&reachable(self.address), WAKE_TIMEOUT);
        thread.thread().unpark();
        // A panic of the thread was already printed.
        let _ = thread.join();
    }
}

impl Drop for Incoming {
    fn drop(&mut self) {
        self.stop();
    }
}

/// The state that the threads of all connections share.
struct Reader<M: Machine> {
    node: NodeId,
    known: BTreeSet<NodeId>,
    transport: Arc<dyn Transport>,
    clock: Clock,
    open: Arc<Mutex<Connections>>,
    handle: Handle<M>,
}

impl<M> Reader<M>
where
    M: Machine + 'static,
    M::Message: DeserializeOwned + Send,
    M::Request: Send,
    M::Response: Send,
{
    fn listen(self: &Arc<Self>, listener: &TcpListener) {
        let mut threads: Vec<JoinHandle<()>> = Vec::new();
        while !lock(&self.open).stopping {
            match listener.accept() {
                Ok((stream, _)) => threads.extend(self.admit(stream)),
                Err(_) => thread::park_timeout(ACCEPT_PAUSE),
            }
            threads.retain(|thread| !thread.is_finished());
        }
        for thread in threads {
            let _ = thread.join();
        }
    }

    /// Starts a thread for a new connection. Closes the connection instead if there are too many,
    /// if resources are short, or if the node is stopping. The peer will try again.
    fn admit(self: &Arc<Self>, stream: TcpStream) -> Option<JoinHandle<()>> {
        let serial = {
            let mut open = lock(&self.open);
            if open.stopping || open.unidentified.len() >= MAX_UNIDENTIFIED {
                return None;
            }
            let serial = open.next_serial;
            open.next_serial += 1;
            open.unidentified.insert(serial, stream.try_clone().ok()?);
            serial
        };
        let reader = self.clone();
        let thread = spawn("incoming", move || {
            let address = describe(&stream);
            match reader.greet(stream) {
                Ok((hello, connection)) => reader.serve(hello, connection, serial),
                Err(_) if lock(&reader.open).stopping => {}
                Err(reason) => reader.refuse(&address, &reason),
            }
            // The connection closes with its last socket.
            lock(&reader.open).unidentified.remove(&serial);
        });
        if thread.is_err() {
            lock(&self.open).unidentified.remove(&serial);
        }
        thread.ok()
    }

    /// Exchanges hellos with a peer. The error is the reason why the connection is refused.
    fn greet(&self, stream: TcpStream) -> Result<(Hello, Box<dyn Connection>), String> {
        let socket = Socket::new(stream, self.clock, self.clock.now() + HELLO_TIMEOUT);
        let mut connection = self.transport.accept(socket).map_err(|error| error.to_string())?;
        let hello = Hello::read(&mut *connection);
        let is_plain = hello.as_ref().is_ok_and(|hello| hello.version == wire::PLAIN);
        let accepted = self.check(hello, &*connection);
        if !is_plain {
            // If the peer is gone, reading its messages fails later.
            let _ = Hello::answer(self.node, accepted.as_ref().ok()).write(&mut *connection);
        }
        let hello = accepted?;
        connection.socket().clear_deadline().map_err(|error| error.to_string())?;
        Ok((hello, connection))
    }

    /// Reads the connection of a peer, while it is that peer's only one.
    fn serve(&self, hello: Hello, connection: Box<dyn Connection>, serial: u64) {
        lock(&self.open).add_peer(hello.from, serial);
        self.read(hello, connection);
        lock(&self.open).remove_peer(hello.from, serial);
    }

    /// Returns the hello, or the reason why the connection is refused.
    fn check(
        &self,
        hello: io::Result<Hello>,
        connection: &dyn Connection,
    ) -> Result<Hello, String> {
        let hello = hello.map_err(|error| error.to_string())?;
        self.transport.verify(connection, hello.from)?;
        if hello.to != self.node {
            return Err(format!("it looks for node {}; correct the address there", hello.to));
        }
        if !self.known.contains(&hello.from) {
            return Err(format!("node {} is none of the peers; add it to them", hello.from));
        }
        Ok(hello)
    }

    /// Delivers messages until the connection ends, a message is corrupted, or the machine stops.
    fn read(&self, hello: Hello, connection: Box<dyn Connection>) {
        let peer = format_args!("node {}", hello.from);
        let mut reader = BufReader::new(connection);
        let mut bytes = Vec::new();
        loop {
            if let Err(error) = wire::read_frame(hello.version, &mut reader, &mut bytes) {
                if error.kind() == ErrorKind::InvalidData {
                    self.refuse(&peer, &error.to_string());
                }
                return;
            }
            let message = match codec::decode(&bytes) {
                Ok(message) => message,
                Err(reason) => return self.refuse(&peer, &reason),
            };
            Counters::count(&self.handle.counters().received);
            if self.handle.deliver(hello.from, message).is_err() {
                return;
            }
        }
    }

    /// Counts a refused connection and logs the reason. Escapes control characters, since the
    /// reason may contain data from the peer.
    fn refuse(&self, peer: &dyn Display, reason: &str) {
        Counters::count(&self.handle.counters().refused);
        log::warn!(
            "node {} closes the connection from {peer}: {}",
            self.node,
            reason.escape_debug()
        );
    }
}

impl Connections {
    /// Keeps a connection as that of a peer. It replaces the old one, which may be left over from a
    /// dead process.
    fn add_peer(&mut self, from: NodeId, serial: u64) {
        // If the entry is missing, `stop` has closed the connection.
        if let Some(stream) = self.unidentified.remove(&serial)
            && let Some((_, old)) = self.peers.insert(from, (serial, stream))
        {
            close(&old);
        }
    }

    /// Removes a peer's connection, unless a newer one has replaced it.
    fn remove_peer(&mut self, from: NodeId, serial: u64) {
        if self.peers.get(&from).is_some_and(|(current, _)| *current == serial) {
            self.peers.remove(&from);
        }
    }
}

/// Ignores poisoning: no panic can leave the connections in an inconsistent state.
fn lock(open: &Mutex<Connections>) -> MutexGuard<'_, Connections> {
    open.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The peer's address, if the socket is still open.
fn describe(stream: &TcpStream) -> String {
    stream.peer_addr().map_or_else(|_| String::from("a closed socket"), |peer| peer.to_string())
}

/// Closes a connection for all clones of its stream.
fn close(stream: &TcpStream) {
    // It may already be closed.
    let _ = stream.shutdown(Shutdown::Both);
}

/// An address at which this host can reach a listener at `address`.
fn reachable(mut address: SocketAddr) -> SocketAddr {
    match address.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => address.set_ip(Ipv4Addr::LOCALHOST.into()),
        IpAddr::V6(ip) if ip.is_unspecified() => address.set_ip(Ipv6Addr::LOCALHOST.into()),
        IpAddr::V4(_) | IpAddr::V6(_) => {}
    }
    address
}
