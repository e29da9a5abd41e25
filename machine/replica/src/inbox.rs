//! The queue of a node: two lanes, and the tick between them.
//!
//! Answers and shutdowns go first, then a tick that is due, then heartbeats and requests. So after
//! a long pause, the tick checks the leader's silence before the node handles the heartbeats that
//! have arrived in the meantime.

use alloc::collections::VecDeque;

use stormglass_machine::{NodeId, RequestId};

use crate::message::Message;

/// An item in a lane.
#[derive(Clone, Debug)]
pub enum Item {
    /// A message.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: Message,
    },
    /// A request to close the channel.
    Shutdown(RequestId),
}

impl Item {
    fn goes_first(&self) -> bool {
        match self {
            Item::Message { message, .. } => {
                matches!(message, Message::SyncResponse(_) | Message::SyncNack(_))
            }
            Item::Shutdown(_) => true,
        }
    }
}

/// The next task of a node.
#[derive(Clone, Debug)]
pub enum Work {
    /// An item of a lane.
    Item(Item),
    /// The tick is due.
    Tick,
}

/// The lane was full, and the item is lost.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LaneFull;

/// The queue.
///
/// Invariant: neither lane is longer than its capacity.
#[derive(Clone, Debug)]
pub struct Inbox {
    high: VecDeque<Item>,
    low: VecDeque<Item>,
    high_capacity: usize,
    low_capacity: usize,
    single_lane: bool,
    tick_due: bool,
    dropped_high: u64,
    dropped_low: u64,
}

impl Inbox {
    /// An empty queue. With `single_lane`, all items share the lane for heartbeats and requests.
    pub fn new(high_capacity: usize, low_capacity: usize, single_lane: bool) -> Inbox {
        Inbox {
            high: VecDeque::new(),
            low: VecDeque::new(),
            high_capacity,
            low_capacity,
            single_lane,
            tick_due: false,
            dropped_high: 0,
            dropped_low: 0,
        }
    }

    /// Adds an item to its lane.
    pub fn push(&mut self, item: Item) -> Result<(), LaneFull> {
        let first = item.goes_first();
        let (lane, capacity) = if first && !self.single_lane {
            (&mut self.high, self.high_capacity)
        } else {
            (&mut self.low, self.low_capacity)
        };
        if lane.len() < capacity {
            lane.push_back(item);
            return Ok(());
        }
        let dropped = if first { &mut self.dropped_high } else { &mut self.dropped_low };
        *dropped += 1;
        Err(LaneFull)
    }

    /// Removes and returns the oldest heartbeat or request, if this item is one and finds its lane
    /// full.
    pub(crate) fn make_room(&mut self, item: &Item) -> Option<Item> {
        let is_full = !item.goes_first() && self.low.len() == self.low_capacity;
        self.low.pop_front_if(|_| is_full)
    }

    /// Makes a tick due. A second tick has no effect until the first is taken.
    pub fn tick_is_due(&mut self) {
        self.tick_due = true;
    }

    /// Removes and returns the next task.
    pub fn pop(&mut self) -> Option<Work> {
        if let Some(item) = self.high.pop_front() {
            return Some(Work::Item(item));
        }
        if core::mem::take(&mut self.tick_due) {
            return Some(Work::Tick);
        }
        self.low.pop_front().map(Work::Item)
    }

    /// True if there is no task.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.high.is_empty() && self.low.is_empty() && !self.tick_due
    }

    /// The waiting shutdowns.
    pub fn shutdowns(&self) -> impl Iterator<Item = RequestId> {
        self.high.iter().chain(&self.low).filter_map(|item| match item {
            Item::Shutdown(id) => Some(*id),
            Item::Message { .. } => None,
        })
    }

    /// Number of waiting answers and shutdowns.
    #[inline]
    pub fn high_len(&self) -> usize {
        self.high.len()
    }

    /// Number of waiting heartbeats and requests.
    #[inline]
    pub fn low_len(&self) -> usize {
        self.low.len()
    }

    /// Number of answers and shutdowns lost because their lane was full.
    #[inline]
    pub fn dropped_high(&self) -> u64 {
        self.dropped_high
    }

    /// Number of heartbeats and requests lost because their lane was full.
    #[inline]
    pub fn dropped_low(&self) -> u64 {
        self.dropped_low
    }

    /// Removes all tasks.
    pub fn clear(&mut self) {
        self.high.clear();
        self.low.clear();
        self.tick_due = false;
    }
}
