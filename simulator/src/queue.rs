use stormglass_machine::Time;

/// Queue of future events, ordered by time, and at one time by insertion.
///
/// A radix heap (Ahuja, Mehlhorn, Orlin and Tarjan 1990) in base 64. It has the shape of a
/// hierarchical timing wheel (Varghese and Lauck 1987) without ticks. The place of an item depends
/// on the first base-64 digit in which its time differs from that of the last item taken out: the
/// level is the position of the digit, the list is its value. So the first list of the lowest level
/// holds the earliest items. If that list has several times, its items are moved to lower levels.
///
/// Only times of one list are ever compared. The place of an item follows from its time and from
/// `last` alone, so items of one time always share a list. They stay in their order, because lists
/// are appended to and read from the front. Lists are linked through the slots, so the queue
/// allocates nothing once it has been as long as it gets.
pub(crate) struct EventQueue<T> {
    /// Not later than any item.
    last: u64,
    /// A bit for each level that is not empty.
    levels: u16,
    /// For each level, a bit for each list that is not empty.
    occupied: [u64; LEVELS],
    lists: Box<[List; LEVELS * DIGITS]>,
    slots: Vec<Slot<T>>,
    /// The first of the empty slots, which are linked.
    free: u32,
}

/// The base is `1 << BITS`.
const BITS: u32 = 6;
const DIGITS: usize = 1 << BITS;
const LEVELS: usize = u64::BITS.div_ceil(BITS) as usize;

/// No slot has this number.
const NONE: u32 = u32::MAX;

/// The first and the last slot of a list that is not empty.
#[derive(Clone, Copy)]
struct List {
    first: u32,
    last: u32,
}

struct Slot<T> {
    time: u64,
    next: u32,
    item: Option<T>,
}

impl<T> EventQueue<T> {
    pub(crate) fn new() -> Self {
        let empty = List { first: NONE, last: NONE };
        EventQueue {
            last: 0,
            levels: 0,
            occupied: [0; LEVELS],
            lists: Box::new([empty; LEVELS * DIGITS]),
            slots: Vec::new(),
            free: NONE,
        }
    }

    pub(crate) fn clear(&mut self) {
        self.last = 0;
        self.levels = 0;
        self.occupied = [0; LEVELS];
        self.slots.clear();
        self.free = NONE;
    }

    /// Removes all items, and continues at this time.
    pub(crate) fn clear_at(&mut self, now: Time) {
        self.clear();
        self.last = now.as_nanos();
    }

    /// Adds an item. Its time must not be before that of the last item taken out.
    #[inline(always)]
    pub(crate) fn push(&mut self, time: Time, item: T) {
        let time = time.as_nanos();
        assert!(time >= self.last, "an event is queued for a time that is over");
        let full = Slot { time, next: NONE, item: Some(item) };
        let slot = match self.slots.get_mut(self.free as usize) {
            Some(empty) => {
                let slot = self.free;
                self.free = empty.next;
                *empty = full;
                slot
            }
            None => {
                self.slots.push(full);
                self.slots.len() as u32 - 1
            }
        };
        self.place(slot, time);
    }

    /// Removes the earliest item.
    #[inline(always)]
    pub(crate) fn pop(&mut self) -> Option<(Time, T)> {
        let (time, slot) = self.unlink()?;
        Some((time, self.unlinked(slot).take().expect("a slot in a list is full")))
    }

    /// The content of a slot that was just [unlinked](Self::unlink).
    #[inline(always)]
    pub(crate) fn unlinked(&mut self, slot: u32) -> &mut Option<T> {
        &mut self.slots[slot as usize].item
    }

    /// Frees the slot of the earliest item, and returns it. The item must be taken before any other use of the queue.
    #[inline(always)]
    pub(crate) fn unlink(&mut self) -> Option<(Time, u32)> {
        loop {
            let level = self.levels.trailing_zeros() as usize;
            let digit = self.occupied.get(level)?.trailing_zeros() as usize;
            let list = &mut self.lists[level * DIGITS + digit];
            let List { first, last } = *list;
            // A list of the lowest level holds one time only.
            if level == 0 || first == last {
                let slot = &mut self.slots[first as usize];
                list.first = slot.next;
                slot.next = self.free;
                self.free = first;
                self.last = slot.time;
                if first == last {
                    self.vacate(level, digit);
                }
                return Some((Time::from_nanos(self.last), first));
            }
            self.vacate(level, digit);
            self.split(List { first, last });
        }
    }

    /// Time of the earliest item. Reads a whole list, so the event loop does without.
    pub(crate) fn next_time(&self) -> Option<Time> {
        let level = self.levels.trailing_zeros() as usize;
        let digit = self.occupied.get(level)?.trailing_zeros() as usize;
        let (mut earliest, mut next) = (u64::MAX, self.lists[level * DIGITS + digit].first);
        while let Some(slot) = self.slots.get(next as usize) {
            earliest = earliest.min(slot.time);
            next = slot.next;
        }
        Some(Time::from_nanos(earliest))
    }

    /// All items, in any order.
    pub(crate) fn items(&self) -> impl Iterator<Item = &T> {
        self.slots.iter().filter_map(|slot| slot.item.as_ref())
    }

    /// All items, in order.
    pub(crate) fn in_order(&self) -> impl Iterator<Item = (Time, &T)> {
        let mut all = Vec::new();
        for (position, List { first, last }) in self.lists.iter().enumerate() {
            if self.occupied[position / DIGITS] >> (position % DIGITS) & 1 == 0 {
                continue;
            }
            let mut next = *first;
            while let Some(slot) = self.slots.get(next as usize) {
                all.push((Time::from_nanos(slot.time), next));
                next = if next == *last { NONE } else { slot.next };
            }
        }
        sort(&mut all);
        all.into_iter().map(|(time, slot)| {
            (time, self.slots[slot as usize].item.as_ref().expect("a slot in a list is full"))
        })
    }

    /// Appends a full slot to its list.
    #[inline(always)]
    fn place(&mut self, slot: u32, time: u64) {
        let difference = (time ^ self.last) | 1;
        let level = (difference.ilog2() / BITS) as usize;
        let digit = (time >> (level as u32 * BITS)) as usize % DIGITS;
        let list = &mut self.lists[level * DIGITS + digit];
        if self.occupied[level] >> digit & 1 == 1 {
            self.slots[list.last as usize].next = slot;
        } else {
            list.first = slot;
            self.occupied[level] |= 1 << digit;
            self.levels |= 1 << level;
        }
        list.last = slot;
    }

    #[inline(always)]
    fn vacate(&mut self, level: usize, digit: usize) {
        self.occupied[level] &= !(1 << digit);
        if self.occupied[level] == 0 {
            self.levels &= !(1 << level);
        }
    }

    /// Moves the items of the first list to lower levels.
    #[inline(never)]
    fn split(&mut self, List { first, last }: List) {
        let (mut earliest, mut latest) = (u64::MAX, 0);
        let mut next = first;
        while let Some(slot) = self.slots.get(next as usize) {
            earliest = earliest.min(slot.time);
            latest = latest.max(slot.time);
            next = slot.next;
        }
        self.last = earliest;
        if earliest == latest {
            let digit = earliest as usize % DIGITS;
            self.lists[digit] = List { first, last };
            self.occupied[0] = 1 << digit;
            self.levels |= 1;
            return;
        }
        next = first;
        while let Some(slot) = self.slots.get_mut(next as usize) {
            let (moved, time) = (next, slot.time);
            next = std::mem::replace(&mut slot.next, NONE);
            self.place(moved, time);
        }
    }
}

/// Sorts slots by time. Items of one time are in one list, in their order, and stay in it. Not generic, so
/// that sorting is not compiled again for each scenario.
fn sort(slots: &mut [(Time, u32)]) {
    slots.sort_by_key(|(time, _)| *time);
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use stormglass_machine::Dice;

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

    /// Compares with a map ordered by time and number, for delays of every size, many of them
    /// equal.
    #[test]
    fn agrees_with_an_ordered_map() {
        let mut rng = Dice::new(0, "events", 0);
        let mut queue = EventQueue::new();
        for round in 0..200 {
            let mut twin = BTreeMap::new();
            let (mut now, mut number) = (0_u64, 0_u32);
            queue.clear();
            for _ in 0..500 {
                if rng.below(100) < 55 {
                    let span = rng.next_u64() >> rng.within(1..=63) & !(rng.next_u64() % 16);
                    let time = now.saturating_add(span);
                    queue.push(Time::from_nanos(time), number);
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
        queue.push(Time::from_nanos(7), ());
        queue.pop();
        queue.push(Time::from_nanos(6), ());
    }
}
