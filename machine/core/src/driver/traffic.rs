//! Network counters, which make message loss visible.

use core::sync::atomic::{AtomicU64, Ordering};

/// Counters of messages and connections since the start.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Traffic {
    /// Messages written to a connection. The network may still lose them.
    pub sent: u64,
    /// Messages dropped by the sender: the peer is unknown or not connected, or its queue is full.
    pub lost: u64,
    /// Messages dropped because they exceed [`MAX_ENCODED_BYTES`](super::MAX_ENCODED_BYTES). A
    /// retry does not help: the machine has to send smaller messages.
    pub too_long: u64,
    /// Messages received.
    pub received: u64,
    /// Connections closed because of invalid data: another protocol, an unknown node, a wrong
    /// certificate, or a corrupted or too long message.
    pub refused: u64,
}

/// The live counters behind [`Traffic`].
#[derive(Debug, Default)]
pub struct Counters {
    pub sent: AtomicU64,
    pub lost: AtomicU64,
    pub too_long: AtomicU64,
    pub received: AtomicU64,
    pub refused: AtomicU64,
}

impl Counters {
    /// Adds one to a counter.
    pub fn count(counter: &AtomicU64) {
        counter.fetch_add(1, Ordering::Relaxed);
    }

    /// Reads the counters one by one, so they may belong to slightly different times.
    pub fn read(&self) -> Traffic {
        Traffic {
            sent: self.sent.load(Ordering::Relaxed),
            lost: self.lost.load(Ordering::Relaxed),
            too_long: self.too_long.load(Ordering::Relaxed),
            received: self.received.load(Ordering::Relaxed),
            refused: self.refused.load(Ordering::Relaxed),
        }
    }
}
