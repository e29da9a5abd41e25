//! Sends messages to the peers, with one thread and one bounded queue for each.
//!
//! Sending never blocks the machine: messages to an unreachable peer, or beyond a full queue, are
//! lost.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::sync::atomic::{AtomicUsize, Ordering};
use core::time::Duration;
use std::net::SocketAddr;
use std::sync::OnceLock;
use std::sync::mpsc::{self, SyncSender};
use std::thread::JoinHandle;

use super::clock::Clock;
use super::codec::MAX_ENCODED_BYTES;
use super::link::Link;
use super::traffic::Counters;
use super::transport::Transport;
use super::{DriverError, spawn};
use crate::{NodeId, Time};

/// Maximum number of messages in the queue of a peer.
const MAX_QUEUED: usize = 1_024;
/// Maximum number of bytes in the queue of a peer: four messages of maximum length.
const MAX_QUEUED_BYTES: usize = 4 * MAX_ENCODED_BYTES;
/// Time to send the queued messages after the node has stopped.
const STOP_TIMEOUT: Duration = Duration::from_secs(1);

/// The queues of all peers. Dropping it sends the queued messages, within a timeout, and ends the
/// threads.
pub struct Outgoing {
    queues: BTreeMap<NodeId, Queue>,
    threads: Vec<JoinHandle<()>>,
    counters: Arc<Counters>,
    clock: Clock,
    /// The time at which the threads give up, once the node has stopped.
    end: Arc<OnceLock<Time>>,
}

impl Outgoing {
    /// Starts one thread for each peer.
    pub fn start(
        node: NodeId,
        peers: &BTreeMap<NodeId, SocketAddr>,
        transport: &Arc<dyn Transport>,
        counters: &Arc<Counters>,
    ) -> Result<Outgoing, DriverError> {
        let mut outgoing = Outgoing {
            queues: BTreeMap::new(),
            threads: Vec::new(),
            counters: counters.clone(),
            clock: Clock::start(),
            end: Arc::default(),
        };
        for (peer, address) in peers {
            let (frames, queued) = mpsc::sync_channel(MAX_QUEUED);
            let bytes = Arc::new(AtomicUsize::new(0));
            let link = Link::new(
                node,
                (*peer, *address),
                transport.clone(),
                outgoing.clock,
                outgoing.end.clone(),
                counters.clone(),
                bytes.clone(),
            );
            outgoing.threads.push(spawn("outgoing", move || link.run(&queued))?);
            outgoing.queues.insert(*peer, Queue { frames, bytes });
        }
        Ok(outgoing)
    }

    /// Queues a framed message. It is lost if the peer is unknown or its queue is full.
    pub fn send(&self, to: NodeId, frame: Vec<u8>) {
        let queued = self.queues.get(&to).is_some_and(|queue| queue.push(frame));
        if !queued {
            Counters::count(&self.counters.lost);
        }
    }
}

impl Drop for Outgoing {
    fn drop(&mut self) {
        self.end.get_or_init(|| self.clock.now() + STOP_TIMEOUT);
        self.queues.clear();
        for thread in self.threads.drain(..) {
            // A panic of the thread was already printed.
            let _ = thread.join();
        }
    }
}

/// The messages to one peer.
struct Queue {
    frames: SyncSender<Vec<u8>>,
    /// Total length of the frames, including the one that is being sent.
    bytes: Arc<AtomicUsize>,
}

impl Queue {
    /// Adds a frame. Returns false if the queue is full.
    fn push(&self, frame: Vec<u8>) -> bool {
        let length = frame.len();
        let before = self.bytes.fetch_add(length, Ordering::Relaxed);
        let pushed = before + length <= MAX_QUEUED_BYTES && self.frames.try_send(frame).is_ok();
        if !pushed {
            self.bytes.fetch_sub(length, Ordering::Relaxed);
        }
        pushed
    }
}
