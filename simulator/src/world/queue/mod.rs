//! The event queue.

use stormglass_machine::Time;

use self::radix_heap::RadixHeap;
use self::ring::Ring;

mod radix_heap;
mod ring;

/// Queue of future events, ordered by time, and at one time by insertion.
///
/// Most events are messages with the base latency. They are due in the order in which they are sent, so they
/// wait in a ring buffer. All others wait in a radix heap.
///
/// Ties between the two need no sequence numbers. Times in the ring never fall. So an item that enters the heap
/// for a time before `ring_until` is younger than all items of that time in the ring, and one for a later time is
/// older than all of them. An item for exactly that time enters the ring.
pub(crate) struct EventQueue<T> {
    ring: Ring<T>,
    /// Time of the latest item that has entered the ring.
    ring_until: Time,
    /// The tag is true if the item is younger than those of its time in the ring.
    heap: RadixHeap<T, bool>,
    /// Not later than any item of the heap.
    heap_from: Time,
    /// Time of the last item taken out.
    last: Time,
}

impl<T> EventQueue<T> {
    pub(crate) fn new() -> Self {
        let (ring, heap) = (Ring::new(), RadixHeap::new());
        EventQueue { ring, ring_until: Time::ZERO, heap, heap_from: Time::MAX, last: Time::ZERO }
    }

    pub(crate) fn clear(&mut self) {
        self.clear_at(Time::ZERO);
    }

    /// Removes all items, and continues at this time.
    pub(crate) fn clear_at(&mut self, now: Time) {
        self.ring.clear();
        self.heap.clear_at(now);
        (self.ring_until, self.heap_from, self.last) = (now, Time::MAX, now);
    }

    /// Adds an item. Its time must not be before that of the last item taken out.
    #[inline]
    pub(crate) fn push(&mut self, time: Time, item: T) {
        self.push_with(time, || item);
    }

    /// Like [`push`](Self::push), for hot paths: the item is built in its slot.
    #[inline(always)]
    pub(crate) fn push_with(&mut self, time: Time, item: impl FnOnce() -> T) {
        assert!(time >= self.last, "an event is queued for a time that is over");
        if time == self.ring_until {
            return self.ring.push(time, item());
        }
        self.heap_from = self.heap_from.min(time);
        *self.heap.link(time, time < self.ring_until) = Some(item());
    }

    /// Adds an item faster. Its time must not be before that of any other item that was added in this way.
    #[inline(always)]
    pub(crate) fn append(&mut self, time: Time, item: T) {
        debug_assert!(time >= self.last, "an event is queued for a time that is over");
        assert!(time >= self.ring_until, "events are appended in the order of their times");
        self.ring_until = time;
        self.ring.push(time, item);
    }

    /// Removes the earliest item.
    #[inline(never)]
    pub(crate) fn pop(&mut self) -> Option<(Time, T)> {
        let (time, slot) = self.unlink()?;
        Some((time, slot.take().expect("a slot in the queue is full")))
    }

    /// Frees the slot of the earliest item, and returns its content, which the caller must take.
    #[inline(always)]
    pub(crate) fn unlink(&mut self) -> Option<(Time, &mut Option<T>)> {
        let first = self.ring.first_time();
        if first >= self.heap_from {
            let ring = &self.ring;
            match self.heap.unlink_before(first, |is_younger| is_younger && !ring.is_empty()) {
                Ok((time, slot)) => {
                    self.last = time;
                    return Some((time, slot));
                }
                Err(_) if ring.is_empty() => return None,
                Err(from) => self.heap_from = from,
            }
        }
        self.last = first;
        Some((first, self.ring.unlink()))
    }

    /// Time of the earliest item. Reads a whole list, so the event loop does without.
    pub(crate) fn next_time(&self) -> Option<Time> {
        let first = self.ring.iter().next().map(|(time, _)| time);
        first.into_iter().chain(self.heap.next_time()).min()
    }

    /// The time of the latest item that was taken out.
    pub(crate) fn latest_taken(&self) -> Time {
        self.last
    }

    /// True if an item has this time. Reads all of them.
    pub(crate) fn has(&self, time: Time) -> bool {
        self.heap.has(time) || self.ring.iter().any(|(other, _)| other == time)
    }

    /// Finds an item of those that were pushed for a later time than any appended one.
    pub(crate) fn find_pushed(&mut self, is_wanted: impl Fn(&T) -> bool) -> Option<&mut T> {
        self.heap.items_mut().find(|item| is_wanted(item))
    }

    /// All items, in any order.
    pub(crate) fn items(&self) -> impl Iterator<Item = &T> {
        self.heap.items().chain(self.ring.iter().map(|(_, item)| item))
    }

    /// All items, in order.
    pub(crate) fn in_order(&self) -> impl Iterator<Item = (Time, &T)> {
        let (mut ring, mut heap) = (self.ring.iter().peekable(), self.heap.in_order().peekable());
        std::iter::from_fn(move || {
            let first = ring.peek().map(|(time, _)| *time);
            let precedes = |(time, is_younger, _): &(Time, bool, &T)| {
                first.is_none_or(|first| (*time, *is_younger) <= (first, false))
            };
            heap.next_if(precedes).map(|(time, _, item)| (time, item)).or_else(|| ring.next())
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use stormglass_machine::Rng;

    use super::*;

    #[test]
    fn events_are_ordered_by_time_and_then_by_insertion() {
        let mut queue = EventQueue::new();
        for (time, name) in [(5, "c"), (1, "a"), (5, "d"), (1, "b")] {
            queue.push(Time::from_nanos(time), name);
        }
        queue.pop();
        queue.push(Time::from_nanos(5), "e");
        let rest: Vec<_> = std::iter::from_fn(|| queue.pop()).map(|(_, name)| name).collect();
        assert_eq!(rest, ["b", "c", "d", "e"]);
    }

    /// Compares with a map ordered by time and number. Delays have every size in even rounds. In odd rounds they
    /// are near the latency, so that the ring and the heap have many items of the same time.
    #[test]
    fn agrees_with_an_ordered_map() {
        let mut rng = Rng::new(0, "events", 0);
        let mut queue = EventQueue::new();
        for round in 0..400 {
            let mut twin = BTreeMap::new();
            let (mut now, mut number) = (0_u64, 0_u32);
            let unit = 1 << rng.below(20);
            let latency = unit * rng.below(5);
            queue.clear();
            for _ in 0..500 {
                if rng.below(100) < 55 {
                    let is_appended = rng.below(3) == 0;
                    let span = match (is_appended, round % 2) {
                        (true, _) => latency,
                        (_, 0) => rng.next_u64() >> rng.below(64) & !(rng.next_u64() % 16),
                        _ => unit * rng.below(8),
                    };
                    let time = now.saturating_add(span);
                    match is_appended {
                        true => queue.append(Time::from_nanos(time), number),
                        false => queue.push(Time::from_nanos(time), number),
                    }
                    twin.insert((time, number), ());
                    number += 1;
                } else {
                    let next = queue.next_time().map(Time::as_nanos);
                    assert_eq!(next, twin.keys().next().map(|(time, _)| *time));
                    let expected = twin.pop_first().map(|((time, number), ())| (time, number));
                    let popped = queue.pop().map(|(time, number)| (time.as_nanos(), number));
                    assert_eq!(popped, expected, "round {round}");
                    now = popped.map_or(now, |(time, _)| time);
                }
            }
            assert_eq!(queue.items().count(), twin.len());
            let listed = queue.in_order();
            let listed: Vec<_> = listed.map(|(time, item)| (time.as_nanos(), *item)).collect();
            let rest: Vec<_> = std::iter::from_fn(|| queue.pop())
                .map(|(time, item)| (time.as_nanos(), item))
                .collect();
            assert_eq!(listed, rest);
            assert_eq!(rest, twin.into_keys().collect::<Vec<_>>());
        }
    }

    #[test]
    #[should_panic(expected = "a time that is over")]
    fn an_event_in_the_past_is_refused() {
        let mut queue = EventQueue::new();
        queue.append(Time::from_nanos(7), ());
        queue.pop();
        queue.push(Time::from_nanos(6), ());
    }

    #[test]
    #[should_panic(expected = "in the order of their times")]
    fn an_event_is_not_appended_behind_a_later_one() {
        let mut queue = EventQueue::new();
        queue.append(Time::from_nanos(7), ());
        queue.append(Time::from_nanos(6), ());
    }

    #[test]
    fn clearing_removes_all_items() {
        let mut queue = EventQueue::new();
        for time in 1..20 {
            queue.append(Time::from_nanos(time), ());
            queue.push(Time::from_nanos(2 * time), ());
        }
        queue.clear();
        assert_eq!((queue.items().count(), queue.pop()), (0, None));
    }
}
