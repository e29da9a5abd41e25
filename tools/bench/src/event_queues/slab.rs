/// Storage for items in numbered slots, which are reused.
pub struct Slab<T> {
    slots: Vec<Option<T>>,
    free: Vec<usize>,
}

impl<T> Slab<T> {
    pub fn new() -> Self {
        Slab { slots: Vec::new(), free: Vec::new() }
    }

    pub fn clear(&mut self) {
        self.slots.clear();
        self.free.clear();
    }

    /// Stores an item and returns its slot.
    #[inline]
    pub fn put(&mut self, item: T) -> usize {
        match self.free.pop() {
            Some(slot) => {
                self.slots[slot] = Some(item);
                slot
            }
            None => {
                self.slots.push(Some(item));
                self.slots.len() - 1
            }
        }
    }

    /// Removes the item of a slot.
    #[inline]
    pub fn take(&mut self, slot: usize) -> T {
        self.free.push(slot);
        self.slots[slot].take().expect("each key has an item")
    }
}
