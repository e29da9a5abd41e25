//! Runs a machine in production: messages over TCP, records in one append-only file.
//!
//! The driver follows the [order of effects](crate#order-of-effects). It drops messages to peers
//! that are down, slow or unknown, so the machine has to send them again.
//!
//! ```
//! use std::collections::BTreeMap;
//! use std::time::Duration;
//! use stormglass_machine::driver::Driver;
//! use stormglass_machine::{Env, Input, Machine, NodeId};
//!
//! /// Adds up all requests, durably.
//! #[derive(Default)]
//! struct Counter(u64);
//!
//! impl Machine for Counter {
//!     type Message = u64;
//!     type Request = u64;
//!     type Response = u64;
//!     type Timer = u8;
//!     type Record = u64;
//!     fn restore(&mut self, record: u64) {
//!         self.0 += record;
//!     }
//!     fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
//!         if let Input::Request { id, request } = input {
//!             self.0 += request;
//!             env.persist(request);
//!             env.respond(id, self.0);
//!         }
//!     }
//!     fn state(&self) -> &'static str {
//!         "Counting"
//!     }
//! }
//!
//! let folder = tempfile::tempdir()?;
//! let data = folder.path().join("node-0.data");
//! let running = Driver::bind(NodeId(0), "127.0.0.1:0".parse()?, data)?.start(Counter::default())?;
//! let response = running.handle().request(4)?.recv_timeout(Duration::from_secs(30))?;
//! assert_eq!(response, 4);
//! let counter = running.stop()?;
//! assert_eq!(counter.0, 4);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! The [`Handle`] also works [from async code](Handle#async-code), on any executor.
//!
//! # Messages
//!
//! Each message has a checksum. A corrupted message closes its connection and is counted in
//! [`Traffic::refused`]; the sender reconnects. Nodes of release 0.1.0 know no checksums. A
//! node still talks to them, so a cluster can be upgraded node by node.
//!
//! Each refused connection is logged as a warning, with the reason, through the crate `log`.
//!
//! # Security
//!
//! With the feature `tls`, `Driver::tls` encrypts the connections, and each node proves its
//! identity by a certificate. Without it, any client that reaches the port can pose as any peer,
//! and a node that listens beyond the loopback interface prints a warning.
//!
//! # Limitations
//!
//! * Messages and records can be nested at most 128 deep.
//! * Except on Linux, only the operating system detects dead connections. So a link may stay down
//!   for minutes after the network has recovered.
//! * Except on Linux and Windows, the clock may stop while the computer is suspended, and a machine
//!   may hold its lease for too long.
//! * Unflushed records stay in memory, to be rewritten if a flush fails. Beyond 16 MiB the driver
//!   flushes by itself; if that fails, the node ends.
//! * Byte strings are encoded compactly only if serde knows them as such, for example by the crate
//!   `serde_bytes`. Otherwise they are lists of numbers, up to twice as long.
//! * A message can have at most [`MAX_ENCODED_BYTES`], a record or checkpoint 4 GiB.
//! * A start reads the whole data file, and rewrites it in case some of it is only in the page
//!   cache. A machine limits that by its checkpoints.
//! * Symbolic links to the data file survive a checkpoint, and so do its owner and permissions. A
//!   hard link points to an old copy afterwards.
//! * Messages and records must own their data: `String` instead of `&'static str`. Serde does not
//!   support `Infallible`; use an empty enum that derives its traits.

mod clock;
mod codec;
mod engine;
mod error;
mod flush;
mod handle;
mod incoming;
mod link;
mod outgoing;
mod queue;
mod reply;
pub mod ring;
mod store;
mod timers;
#[cfg(feature = "tls")]
mod tls;
mod traffic;
mod transport;
mod wire;

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use core::panic::AssertUnwindSafe;
use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;
use std::sync::mpsc;
use std::thread::JoinHandle;

use rand::TryRng;
use rand::rngs::SysRng;
use serde::Serialize;
use serde::de::DeserializeOwned;

use self::engine::Engine;
use self::incoming::Incoming;
use self::outgoing::Outgoing;
use self::queue::Queue;
use self::ring::Recorder;
use self::store::Store;
use self::transport::{Tcp, Transport};
use crate::{Machine, NodeId, Rng};

pub use self::codec::MAX_ENCODED_BYTES;
#[doc(hidden)]
pub use self::codec::{decode, encode_into};
pub use self::error::{DriverError, RequestError, Stopped};
pub use self::handle::Handle;
pub use self::ring::Ring;
pub use self::store::Recovery;
pub use self::traffic::Traffic;

/// Capacity of the queue of messages, and of that of other events. A full queue blocks the senders,
/// and TCP passes the backpressure on to the peers.
const INPUT_QUEUE: usize = 1_024;

/// The configuration of a node: its address, its peers and its data file. [`start`](Driver::start)
/// runs a machine with it.
#[derive(Debug)]
pub struct Driver {
    node: NodeId,
    listener: TcpListener,
    peers: BTreeMap<NodeId, SocketAddr>,
    data: PathBuf,
    /// Does not change, so no panic leaves it in an inconsistent state.
    transport: AssertUnwindSafe<Arc<dyn Transport>>,
}

impl Driver {
    /// Creates a node that listens at `address` and keeps its records in the file `data`, which is
    /// created if it does not exist. Port 0 selects a free port, see [`address`](Driver::address).
    ///
    /// # Errors
    ///
    /// [`DriverError::Listen`] if the node cannot listen at this address.
    pub fn bind(
        node: NodeId,
        address: SocketAddr,
        data: impl Into<PathBuf>,
    ) -> Result<Driver, DriverError> {
        let listener =
            TcpListener::bind(address).map_err(|source| DriverError::Listen { address, source })?;
        Ok(Driver::new(node, listener, data))
    }

    /// Like [`bind`](Driver::bind), with an existing listener: for example one from a supervisor,
    /// or one that outlives the node.
    pub fn new(node: NodeId, listener: TcpListener, data: impl Into<PathBuf>) -> Driver {
        let transport = AssertUnwindSafe(Arc::new(Tcp) as _);
        Driver { node, listener, peers: BTreeMap::new(), data: data.into(), transport }
    }

    /// Adds peers. Connections from other nodes are refused, and messages to other nodes are lost.
    /// Ignores the node's own id, since messages to itself need no connection.
    pub fn peers(mut self, peers: impl IntoIterator<Item = (NodeId, SocketAddr)>) -> Driver {
        self.peers.extend(peers);
        self.peers.remove(&self.node);
        self
    }

    /// Turns on mutual TLS 1.3: the node talks only to peers with a certificate of `authority` for
    /// their own number. Needs the feature `tls`.
    ///
    /// All three files are in PEM. `authority` has one or more trusted certificates. `certificate`
    /// is that of this node, followed by any intermediate ones. It has the DNS name `node-N`, and
    /// is valid for servers and clients. These commands create the files of node 1:
    ///
    /// ```sh
    /// new='openssl req -x509 -newkey ed25519 -noenc -days 3650'
    /// $new -subj /CN=cluster -keyout ca.key -out ca.pem
    /// $new -subj /CN=node-1 -keyout node-1.key -out node-1.pem -CA ca.pem -CAkey ca.key \
    ///     -addext subjectAltName=DNS:node-1 -addext basicConstraints=CA:FALSE
    /// ```
    ///
    /// Give each cluster an authority of its own, and keep `ca.key` away from the nodes. A node
    /// with TLS does not talk to one without it, so turn it on for all nodes together.
    ///
    /// The cryptography is that of *ring*, which has no post-quantum key exchange. For another one,
    /// call rustls' `CryptoProvider::install_default` first.
    ///
    /// The files are read once, and there are no revocation lists. To replace an authority, restart
    /// the nodes one by one, three times: with both authorities, with new certificates, and with
    /// the new authority alone.
    ///
    /// # Errors
    ///
    /// [`DriverError::File`] if a file cannot be read, and [`DriverError::Tls`] if peers would refuse
    /// this node: for example if its certificate has expired or is that of another node.
    #[cfg(feature = "tls")]
    pub fn tls(
        self,
        authority: impl AsRef<std::path::Path>,
        certificate: impl AsRef<std::path::Path>,
        key: impl AsRef<std::path::Path>,
    ) -> Result<Driver, DriverError> {
        let tls =
            tls::Tls::open(self.node, authority.as_ref(), certificate.as_ref(), key.as_ref())?;
        Ok(Driver { transport: AssertUnwindSafe(Arc::new(tls)), ..self })
    }

    /// The address at which the node listens.
    ///
    /// # Errors
    ///
    /// [`DriverError::Network`] if the operating system reports an error.
    pub fn address(&self) -> Result<SocketAddr, DriverError> {
        self.listener.local_addr().map_err(DriverError::Network)
    }

    /// Restores the durable records into `machine`, which must be new, and runs it on its own
    /// thread until [`Running::stop`].
    ///
    /// # Errors
    ///
    /// If the data file cannot be used, or if the operating system provides no random numbers or no
    /// further threads.
    pub fn start<M>(self, machine: M) -> Result<Running<M>, DriverError>
    where
        M: Machine + Send + 'static,
        M::Message: Serialize + DeserializeOwned + Send,
        M::Request: Send,
        M::Response: Send,
        M::Record: Serialize + DeserializeOwned,
    {
        self.run(machine, None)
    }

    /// Like [`start`](Driver::start), and records the life of the node, so that a simulator can
    /// replay it exactly.
    ///
    /// The machine is serialised at the beginning of each segment of the ring. This must include
    /// everything on which its future depends.
    ///
    /// # Errors
    ///
    /// Those of [`start`](Driver::start), or if the folder of the ring cannot be written.
    pub fn start_recorded<M>(self, machine: M, ring: Ring) -> Result<Running<M>, DriverError>
    where
        M: Machine + Serialize + Send + 'static,
        M::Message: Serialize + DeserializeOwned + Send,
        M::Request: Serialize + Send,
        M::Response: Send,
        M::Timer: Serialize,
        M::Record: Serialize + DeserializeOwned,
    {
        let recorder = |node| Recorder::create(ring, node);
        self.run(machine, Some(Box::new(recorder)))
    }

    /// Starts the node. The recording begins once the data file is locked, so that no other process
    /// of the node can write it.
    fn run<M>(
        self,
        mut machine: M,
        recorder: Option<CreateRecorder<'_, M>>,
    ) -> Result<Running<M>, DriverError>
    where
        M: Machine + Send + 'static,
        M::Message: Serialize + DeserializeOwned + Send,
        M::Request: Send,
        M::Response: Send,
        M::Record: Serialize + DeserializeOwned,
    {
        let transport = self.transport.0.clone();
        if let Some(warning) = exposure(self.node, self.address()?, transport.authenticates()) {
            match log::log_enabled!(log::Level::Warn) {
                true => log::warn!("{warning}"),
                // A program without a logger must show it, too.
                false => std::eprintln!("warning: {warning}"),
            }
        }
        let store = Store::open(&self.data, self.node, &mut machine)?;
        let recorder = recorder.map(|create| create(self.node)).transpose()?;
        let recovery = store.recovery();
        let traffic = Arc::new(traffic::Counters::default());
        let (to_messages, messages) = mpsc::sync_channel(INPUT_QUEUE);
        let (to_events, events) = Queue::open(INPUT_QUEUE);
        let handle = Handle::new(to_messages, to_events, entropy()? >> 1, traffic.clone());

        // If a later line fails, `Drop` stops the threads that are already running.
        let outgoing = Outgoing::start(self.node, &self.peers, &transport, &traffic)?;
        let known = self.peers.keys().copied().collect();
        let incoming = Incoming::start(self.node, known, self.listener, transport, &handle)?;
        let rng = Rng::new(entropy()?, "driver", self.node.0.into());
        let (node, to_self) = (self.node, handle.clone());
        let thread = spawn("machine", move || {
            let engine = Engine::new(node, machine, rng, store, outgoing, to_self, recorder);
            engine.run(&messages, &events)
        })?;
        Ok(Running { handle, recovery, incoming, thread: Some(thread) })
    }
}

/// Creates the recorder of a node.
type CreateRecorder<'c, M> = Box<dyn FnOnce(NodeId) -> Result<Recorder<M>, DriverError> + 'c>;

/// A running machine. Dropping it stops the machine as well, but hides its errors.
pub struct Running<M: Machine> {
    handle: Handle<M>,
    recovery: Recovery,
    incoming: Incoming,
    thread: Option<JoinHandle<Result<M, DriverError>>>,
}

impl<M: Machine> Running<M> {
    /// A handle to send requests to the machine and to observe it. It can be cloned and sent to
    /// other threads.
    pub fn handle(&self) -> &Handle<M> {
        &self.handle
    }

    /// Counters of the records that were restored at the start.
    pub fn recovery(&self) -> Recovery {
        self.recovery
    }

    /// Stops the machine after the requests that are already queued, and returns it. Makes all
    /// records durable and closes all connections and the data file.
    ///
    /// # Errors
    ///
    /// The error that ended the machine earlier, most likely one of its disk.
    ///
    /// # Panics
    ///
    /// If the machine panicked, with the same panic.
    pub fn stop(mut self) -> Result<M, DriverError> {
        let thread = self.halt().expect("only `stop` and `drop` take the thread");
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    fn halt(&mut self) -> Option<JoinHandle<Result<M, DriverError>>> {
        self.handle.stop();
        self.incoming.stop();
        self.thread.take()
    }
}

impl<M: Machine> Drop for Running<M> {
    fn drop(&mut self) {
        if let Some(thread) = self.halt() {
            // `drop` cannot report a panic or an error.
            let _ = thread.join();
        }
    }
}

/// The warning for a node that other computers can reach without proving their identity.
fn exposure(node: NodeId, address: SocketAddr, authenticates: bool) -> Option<String> {
    (!authenticates && !address.ip().to_canonical().is_loopback()).then(|| {
        format!(
            "node {node} listens at {address} without TLS, so any client that reaches this port \
             can pose as a peer; use `Driver::tls`, or listen at a loopback address"
        )
    })
}

/// Draws 64 random bits from the operating system.
fn entropy() -> Result<u64, DriverError> {
    SysRng.try_next_u64().map_err(DriverError::Entropy)
}

/// Reads a little-endian number from the first four bytes. Panics if there are fewer.
fn read_u32(bytes: &[u8]) -> u32 {
    u32::from_le_bytes([bytes[0], bytes[1], bytes[2], bytes[3]])
}

/// Starts a named thread.
fn spawn<T: Send + 'static>(
    name: &str,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<JoinHandle<T>, DriverError> {
    std::thread::Builder::new().name(String::from(name)).spawn(work).map_err(DriverError::Thread)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_node_without_tls_beyond_loopback_gets_a_warning() {
        let warns = |address: &str, authenticates| {
            exposure(NodeId(0), address.parse().expect("it is an address"), authenticates).is_some()
        };
        for local in ["127.0.0.1:1", "127.8.9.1:1", "[::1]:1", "[::ffff:127.0.0.1]:1"] {
            assert!(!warns(local, false), "{local}");
        }
        for exposed in ["0.0.0.0:1", "[::]:1", "192.0.2.1:1", "[2001:db8::1]:1"] {
            assert!(warns(exposed, false) && !warns(exposed, true), "{exposed}");
        }
    }
}
