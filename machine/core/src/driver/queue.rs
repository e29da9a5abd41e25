//! The queue of the calls of handles, for threads and async tasks alike.
//!
//! Each call takes its place at once, so neither kind of caller can starve the other. A thread
//! then waits until its call is near the front. A task does not wait, but withdraws its call when
//! it gives up. So the length is at most the capacity plus the number of waiting callers.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use core::mem;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};

use super::Stopped;

pub struct Queue<T> {
    state: Mutex<State<T>>,
    /// Notified when the front moves, and when the queue is closed.
    moved: Condvar,
    capacity: u64,
}

struct State<T> {
    items: BTreeMap<Ticket, T>,
    next: Ticket,
    /// Number of threads that wait for room.
    blocked: usize,
    /// The front at the time when the consumer was dropped.
    closed_at: Option<Ticket>,
}

/// The place of an item in the queue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(u64);

/// Takes items from a queue. Dropping it closes the queue, and drops the remaining items.
pub struct Consumer<T>(Arc<Queue<T>>);

impl<T> Queue<T> {
    pub fn open(capacity: usize) -> (Arc<Queue<T>>, Consumer<T>) {
        let state = State { items: BTreeMap::new(), next: Ticket(0), blocked: 0, closed_at: None };
        let (state, capacity) = (Mutex::new(state), capacity as u64);
        let queue = Arc::new(Queue { state, moved: Condvar::new(), capacity });
        (queue.clone(), Consumer(queue))
    }

    /// Adds an item, even beyond the capacity.
    pub fn push(&self, item: T) -> Result<Ticket, Stopped> {
        let mut state = self.lock();
        if state.closed_at.is_some() {
            return Err(Stopped);
        }
        let ticket = state.next;
        state.next.0 += 1;
        state.items.insert(ticket, item);
        Ok(ticket)
    }

    /// Blocks until an item is within the capacity, or has been taken.
    pub fn wait_for_room(&self, ticket: Ticket) -> Result<(), Stopped> {
        let mut state = self.lock();
        while ticket.0 >= state.front().0 + self.capacity {
            if state.closed_at.is_some() {
                return Err(Stopped);
            }
            state.blocked += 1;
            state = self.moved.wait(state).unwrap_or_else(PoisonError::into_inner);
            state.blocked -= 1;
        }
        Ok(())
    }

    /// Removes an item, unless it has been taken.
    pub fn withdraw(&self, ticket: Ticket) -> Option<T> {
        let mut state = self.lock();
        let item = state.items.remove(&ticket)?;
        self.notify(&state);
        Some(item)
    }

    fn notify(&self, state: &State<T>) {
        // Saves a system call for each item.
        if state.blocked > 0 {
            self.moved.notify_all();
        }
    }

    /// No item is dropped under this lock, since its destructor may use the queue.
    fn lock(&self) -> MutexGuard<'_, State<T>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T> State<T> {
    fn front(&self) -> Ticket {
        let first = self.items.keys().next().copied();
        self.closed_at.or(first).unwrap_or(self.next)
    }
}

impl<T> Consumer<T> {
    /// Takes the oldest item. Does not wait.
    pub fn pop(&self) -> Option<T> {
        let mut state = self.0.lock();
        let (_, item) = state.items.pop_first()?;
        self.0.notify(&state);
        Some(item)
    }
}

impl<T> Drop for Consumer<T> {
    fn drop(&mut self) {
        let mut state = self.0.lock();
        state.closed_at = Some(state.front());
        let items = mem::take(&mut state.items);
        self.0.notify(&state);
        drop(state);
        drop(items);
    }
}

#[cfg(test)]
mod tests {
    use std::thread::{self, JoinHandle};

    use super::*;

    /// Fills a queue of capacity 1, and returns when a thread waits behind its first item.
    fn block(queue: &Arc<Queue<u8>>) -> (Ticket, JoinHandle<Result<(), Stopped>>) {
        let [first, second] = [1, 2].map(|item| queue.push(item).expect("the queue is open"));
        let shared = queue.clone();
        let waiter = thread::spawn(move || shared.wait_for_room(second));
        while queue.lock().blocked == 0 {
            assert!(!waiter.is_finished(), "the queue is full");
            thread::yield_now();
        }
        (first, waiter)
    }

    #[test]
    fn a_blocked_thread_keeps_its_place_before_later_items() {
        let (queue, consumer) = Queue::open(1);
        let (_, waiter) = block(&queue);
        queue.push(3).expect("the queue is open");
        assert_eq!(consumer.pop(), Some(1));
        assert_eq!(waiter.join().expect("it does not panic"), Ok(()));
        assert_eq!([consumer.pop(), consumer.pop(), consumer.pop()], [Some(2), Some(3), None]);
    }

    #[test]
    fn a_withdrawn_item_makes_room() {
        let (queue, consumer) = Queue::open(1);
        let (first, waiter) = block(&queue);
        assert_eq!(queue.withdraw(first), Some(1));
        assert_eq!(waiter.join().expect("it does not panic"), Ok(()));
        assert_eq!(consumer.pop(), Some(2));
    }

    #[test]
    fn closing_fails_only_the_items_that_had_no_room() {
        let (queue, consumer) = Queue::open(1);
        let (first, waiter) = block(&queue);
        drop(consumer);
        assert_eq!(waiter.join().expect("it does not panic"), Err(Stopped));
        assert_eq!(queue.wait_for_room(first), Ok(()));
        assert!(queue.push(3).is_err());
    }
}
