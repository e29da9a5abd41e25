//! The monitor of queues with unique values.
//!
//! Henzinger, Sezgin and Vafeiadis (2013) show that a complete history of a queue is linearizable
//! unless a value is dequeued before it is enqueued, is dequeued twice, or overtakes another, or a
//! dequeue finds the queue empty although some value is in it throughout. A violation needs a
//! witness of the prefix before it, so this monitor builds the order instead of matching patterns.
//!
//! **Calls of unknown outcome** are resolved first. An enqueue has taken effect only if its value is
//! dequeued. Values that were enqueued and never returned go to the dequeues of unknown outcome:
//! the value whose enqueue completed first goes to the dequeue that was invoked first.
//!
//! **The order** is built item by item. The *deadline* is the first completion among the calls of
//! the remaining items, and the next item must be enqueued before it. Of those that can be, the one
//! that can leave first delays the others least. An empty dequeue is placed as soon as all placed
//! items can have left before the deadline: this delays no remaining item beyond its own.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::hash::Hash;

use crate::models::queue::QueueOperation::{self, Dequeue, Enqueue};
use crate::models::queue::QueueResult::{self, Enqueued};
use crate::sort::order_by;

use super::{Monitored, Schedule, Span, unique_sources};

/// A value that has been in the queue.
struct Item {
    enqueue: usize,
    /// `None` if the value stays in the queue.
    dequeue: Option<usize>,
    /// Earliest instant of the enqueue.
    enters: u32,
    /// Earliest instant of the dequeue, `u32::MAX` without one.
    leaves: u32,
    /// The first completion of the two calls.
    deadline: u32,
}

pub(crate) fn monitor<V: Eq + Hash>(
    calls: &[Span<'_, QueueOperation<V>, QueueResult<V>>],
) -> Monitored {
    let enqueued = calls.iter().enumerate().filter_map(|(index, call)| match call.operation {
        Enqueue(value) => Some((value, index)),
        Dequeue => None,
    });
    let Some(sources) = unique_sources(enqueued) else { return Monitored::Undecided };
    // The dequeue of each enqueue.
    let mut dequeues = vec![None; calls.len()];
    let (mut completed, mut empty, mut unknown) = (Vec::new(), Vec::new(), Vec::new());
    for (index, call) in calls.iter().enumerate() {
        match (call.operation, call.result) {
            (Enqueue(_), None) => {}
            (Enqueue(_), Some(Enqueued)) => completed.push(index),
            (Dequeue, None) => unknown.push(index),
            (Dequeue, Some(QueueResult::Item(None))) => empty.push((call.invoked, index)),
            (Dequeue, Some(QueueResult::Item(Some(value)))) => match sources.get(value) {
                Some(&enqueue) if dequeues[enqueue].is_none() => dequeues[enqueue] = Some(index),
                _ => return Monitored::NotLinearizable,
            },
            _ => return Monitored::NotLinearizable,
        }
    }
    completed.retain(|&enqueue| dequeues[enqueue].is_none());
    let unreturned = order_by(completed.iter().map(|&enqueue| calls[enqueue].completed.into()));
    for (position, dequeue) in unreturned.into_iter().zip(unknown) {
        dequeues[completed[position]] = Some(dequeue);
    }
    let Some(schedule) = schedule(&items(calls, &dequeues), &empty) else {
        return Monitored::NotLinearizable;
    };
    let mut answer = schedule.answer(calls);
    if let Monitored::Linearizable(order) = &mut answer {
        // Dequeues of unknown outcome after the last completed one explain nothing.
        let is_dequeue = |call: &usize| matches!(calls[*call].operation, Dequeue);
        let last = order.iter().rposition(|it| is_dequeue(it) && calls[*it].result.is_some());
        let rest = order.split_off(last.map_or(0, |last| last + 1));
        order.extend(rest.into_iter().filter(|call| !is_dequeue(call)));
    }
    answer
}

/// The items in the order in which their enqueues were invoked.
fn items<V>(
    calls: &[Span<'_, QueueOperation<V>, QueueResult<V>>],
    dequeues: &[Option<usize>],
) -> Vec<Item> {
    let items = calls.iter().zip(dequeues).enumerate().filter_map(|(enqueue, (call, &dequeue))| {
        let (invoked, completed) = match (dequeue, call.result) {
            (Some(dequeue), _) => (calls[dequeue].invoked, calls[dequeue].completed),
            (None, Some(Enqueued)) => (u32::MAX, u32::MAX),
            (None, _) => return None,
        };
        let (leaves, deadline) = (invoked.max(call.invoked), completed.min(call.completed));
        Some(Item { enqueue, dequeue, enters: call.invoked, leaves, deadline })
    });
    items.collect()
}

/// Gives the calls their earliest instants. `empty` has the invocations and indices of the empty
/// dequeues. Returns `None` if a value is returned before its enqueue is invoked.
fn schedule(items: &[Item], empty: &[(u32, usize)]) -> Option<Schedule> {
    let by_deadline = order_by(items.iter().map(|item| item.deadline.into()));
    let mut by_deadline = by_deadline.into_iter().peekable();
    let mut waiting = items.iter().enumerate().peekable();
    let mut empty = empty.iter().peekable();
    let mut ready = BinaryHeap::new();
    let mut is_placed = vec![false; items.len()];
    let mut schedule = Schedule::default();
    // The instants of the last enqueue and of the last dequeue.
    let (mut entered, mut left) = (0_u32, 0_u32);
    loop {
        while by_deadline.next_if(|&index| is_placed[index]).is_some() {}
        let deadline = by_deadline.peek().map_or(u32::MAX, |&index| items[index].deadline);
        while let Some(&(invoked, call)) = empty.next_if(|(at, _)| left.max(*at) <= deadline) {
            left = left.max(invoked);
            entered = left;
            schedule.entries.push((left, call));
        }
        while let Some((index, item)) = waiting.next_if(|(_, item)| item.enters < deadline) {
            ready.push(Reverse((item.leaves, index)));
        }
        let Some(Reverse((_, index))) = ready.pop() else {
            return by_deadline.peek().is_none().then_some(schedule);
        };
        let item = &items[index];
        is_placed[index] = true;
        (entered, left) = (entered.max(item.enters), left.max(item.leaves));
        schedule.entries.push((entered, item.enqueue));
        schedule.entries.extend(item.dequeue.map(|dequeue| (left, dequeue)));
    }
}
