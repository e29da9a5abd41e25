//! An event queue: a heap of keys, with the events in a slab.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// Events ordered by time, and first in, first out at equal times.
pub struct EventQueue<T> {
    keys: BinaryHeap<Reverse<(u64, u64, u32)>>,
    slots: Vec<Option<T>>,
    free: Vec<u32>,
    sequence: u64,
}

impl<T> EventQueue<T> {
    pub fn new() -> Self {
        EventQueue { keys: BinaryHeap::new(), slots: Vec::new(), free: Vec::new(), sequence: 0 }
    }

    pub fn push(&mut self, time: u64, event: T) {
        let slot = match self.free.pop() {
            Some(slot) => {
                self.slots[slot as usize] = Some(event);
                slot
            }
            None => {
                self.slots.push(Some(event));
                self.slots.len() as u32 - 1
            }
        };
        self.keys.push(Reverse((time, self.sequence, slot)));
        self.sequence += 1;
    }

    pub fn pop(&mut self) -> Option<(u64, T)> {
        let Reverse((time, _, slot)) = self.keys.pop()?;
        self.free.push(slot);
        Some((time, self.slots[slot as usize].take().expect("a key has its slot")))
    }
}
