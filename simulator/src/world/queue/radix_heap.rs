use stormglass_machine::Time;

/// Items ordered by time, and at one time by insertion. Each has a small tag, which can be read without
/// taking it out.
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
pub(crate) struct RadixHeap<T, Tag = ()> {
    /// Not later than any item.
    last: u64,
    /// A bit for each level that is not empty.
    levels: u16,
    /// For each level, a bit for each list that is not empty.
    occupied: [u64; LEVELS],
    lists: Box<[List; LEVELS * DIGITS]>,
    slots: Vec<Slot<T, Tag>>,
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

struct Slot<T, Tag> {
    time: u64,
    next: u32,
    tag: Tag,
    item: Option<T>,
}

impl<T, Tag: Copy> RadixHeap<T, Tag> {
    pub(crate) fn new() -> Self {
        let empty = List { first: NONE, last: NONE };
        RadixHeap {
            last: 0,
            levels: 0,
            occupied: [0; LEVELS],
            lists: Box::new([empty; LEVELS * DIGITS]),
            slots: Vec::new(),
            free: NONE,
        }
    }

    /// Removes all items, and continues at this time.
    pub(crate) fn clear_at(&mut self, now: Time) {
        self.last = now.as_nanos();
        self.levels = 0;
        self.occupied = [0; LEVELS];
        self.slots.clear();
        self.free = NONE;
    }

    /// Adds a slot, and returns its content, which the caller must fill. The time must not be before that of
    /// the last item taken out.
    #[inline(always)]
    pub(crate) fn link(&mut self, time: Time, tag: Tag) -> &mut Option<T> {
        let time = time.as_nanos();
        assert!(time >= self.last, "an event is queued for a time that is over");
        let slot = match self.slots.get_mut(self.free as usize) {
            Some(empty) => {
                let slot = self.free;
                self.free = empty.next;
                (empty.time, empty.next, empty.tag) = (time, NONE, tag);
                slot
            }
            None => {
                self.slots.push(Slot { time, next: NONE, tag, item: None });
                self.slots.len() as u32 - 1
            }
        };
        self.place(slot, time);
        &mut self.slots[slot as usize].item
    }

    /// Frees the slot of the earliest item, and returns its content, which the caller must take.
    ///
    /// The caller has another item at the time `rival`. If both have the same time, `yields` gets the tag, and
    /// returns true if the rival comes first.
    ///
    /// # Errors
    ///
    /// If the rival comes first, or the heap is empty: a time that is not after any item. From then on, no item
    /// may be added before `rival`.
    #[inline(always)]
    pub(crate) fn unlink_before(
        &mut self,
        rival: Time,
        yields: impl Fn(Tag) -> bool,
    ) -> Result<(Time, &mut Option<T>), Time> {
        let rival = rival.as_nanos();
        loop {
            let level = self.levels.trailing_zeros() as usize;
            let digit = self.occupied.get(level).ok_or(Time::MAX)?.trailing_zeros() as usize;
            let list = &mut self.lists[level * DIGITS + digit];
            let List { first, last } = *list;
            // A list of the lowest level holds one time only.
            if level == 0 || first == last {
                let slot = &mut self.slots[first as usize];
                let time = slot.time;
                if time > rival || time == rival && yields(slot.tag) {
                    return Err(Time::from_nanos(time));
                }
                list.first = slot.next;
                slot.next = self.free;
                self.free = first;
                self.last = time;
                if first == last {
                    self.vacate(level, digit);
                }
                return Ok((Time::from_nanos(time), &mut self.slots[first as usize].item));
            }
            let shift = level as u32 * BITS;
            let begins = (self.last >> shift & !(DIGITS as u64 - 1) | digit as u64) << shift;
            if begins > rival {
                return Err(Time::from_nanos(begins));
            }
            self.vacate(level, digit);
            self.split(List { first, last }, rival);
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

    pub(crate) fn items_mut(&mut self) -> impl Iterator<Item = &mut T> {
        self.slots.iter_mut().filter_map(|slot| slot.item.as_mut())
    }

    /// True if an item has this time.
    pub(crate) fn has(&self, time: Time) -> bool {
        self.slots.iter().any(|slot| slot.time == time.as_nanos() && slot.item.is_some())
    }

    /// All items, in order.
    pub(crate) fn in_order(&self) -> impl Iterator<Item = (Time, Tag, &T)> {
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
            let Slot { tag, item, .. } = &self.slots[slot as usize];
            (time, *tag, item.as_ref().expect("a slot in a list is full"))
        })
    }

    /// Appends a slot to its list.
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

    /// Moves the items of the first list to lower levels. Items can still be added at `rival`, which is not
    /// before the beginning of that list.
    #[inline(never)]
    fn split(&mut self, List { first, last }: List, rival: u64) {
        let (mut earliest, mut latest) = (rival, 0);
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
