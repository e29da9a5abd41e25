use stormglass_machine::Time;

/// A ring buffer of items with their times. Unlike a `VecDeque`, it lets the caller take an item from its slot.
pub(super) struct Ring<T> {
    /// Their number is a power of two. At least one is empty, and the empty ones have the time `Time::MAX`.
    slots: Vec<(Time, Option<T>)>,
    /// Positions of the first item and behind the last.
    head: usize,
    tail: usize,
}

impl<T> Ring<T> {
    pub(super) fn new() -> Self {
        Ring { slots: vec![(Time::MAX, None)], head: 0, tail: 0 }
    }

    pub(super) fn clear(&mut self) {
        while self.head != self.tail {
            *self.unlink() = None;
        }
    }

    /// Time of the first item; `Time::MAX` if there is none.
    #[inline(always)]
    pub(super) fn first_time(&self) -> Time {
        self.slots[self.head].0
    }

    pub(super) fn is_empty(&self) -> bool {
        self.head == self.tail
    }

    #[inline(always)]
    pub(super) fn push(&mut self, time: Time, item: T) {
        let slot = &mut self.slots[self.tail];
        slot.0 = time;
        // The slot is empty, so there is nothing to drop.
        std::mem::forget(slot.1.replace(item));
        self.tail = self.after(self.tail);
        if self.tail == self.head {
            self.grow();
        }
    }

    /// Frees the slot of the first item, and returns its content, which the caller must take.
    #[inline(always)]
    pub(super) fn unlink(&mut self) -> &mut Option<T> {
        let (first, next) = (self.head, self.after(self.head));
        let (time, item) = &mut self.slots[first];
        (*time, self.head) = (Time::MAX, next);
        item
    }

    /// All items, in order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (Time, &T)> {
        let (wrapped, first) = self.slots.split_at(self.head);
        first.iter().chain(wrapped).map_while(|(time, item)| Some((*time, item.as_ref()?)))
    }

    #[inline(always)]
    fn after(&self, position: usize) -> usize {
        position.wrapping_add(1) & self.slots.len().wrapping_sub(1)
    }

    /// Doubles a ring that is full. The items before the head move behind the others.
    #[cold]
    fn grow(&mut self) {
        let count = self.slots.len();
        self.slots.resize_with(2 * count, || (Time::MAX, None));
        let (old, new) = self.slots.split_at_mut(count);
        old[..self.head].swap_with_slice(&mut new[..self.head]);
        self.tail = count + self.head;
    }
}
