//! Event queues for a simulator. All have the same order (by time, and first in, first out at equal
//! times) and differ only in cost.

mod ball;
mod binary_heap;
mod calendar_queue;
mod four_ary_heap;
mod hold;
mod key;
#[path = "../../../../simulator/src/world/queue/radix_heap.rs"]
#[expect(dead_code, reason = "the simulator also searches its queue")]
mod radix_heap;
mod slab;

use stormglass_machine::Time;

use self::binary_heap::BinaryHeap;
use self::calendar_queue::CalendarQueue;
use self::four_ary_heap::FourAryHeap;

pub(crate) use self::ball::Ball;
use self::hold::hold;
pub use self::hold::{Delays, Hold};
pub(crate) use self::radix_heap::RadixHeap;

/// A queue of items, ordered by time.
pub(crate) trait Queue<T> {
    /// An empty queue.
    fn new() -> Self;

    /// Removes all items and starts again at time zero.
    fn clear(&mut self);

    /// Adds an item. Its time must not be earlier than that of the last item taken out.
    fn push(&mut self, time: Time, item: T);

    /// Removes the earliest item.
    fn pop(&mut self) -> Option<(Time, T)>;
}

impl<T> Queue<T> for RadixHeap<T> {
    fn new() -> Self {
        RadixHeap::new()
    }

    #[inline]
    fn clear(&mut self) {
        self.clear_at(Time::ZERO);
    }

    #[inline(always)]
    fn push(&mut self, time: Time, item: T) {
        self.push(time, (), item);
    }

    #[inline(always)]
    fn pop(&mut self) -> Option<(Time, T)> {
        let (time, slot) = self.unlink_before(Time::MAX, |()| false).ok()?;
        Some((time, slot.take().expect("a slot in a list is full")))
    }
}

/// An event queue in the table.
pub struct Structure {
    /// Name in the table.
    pub name: &'static str,
    /// Creates one with so many balls in flight.
    pub hold: fn(Delays, usize) -> Box<dyn Hold>,
}

/// All event queues. The simulator uses the first.
pub const STRUCTURES: [Structure; 4] = [
    Structure { name: "radix heap", hold: hold::<RadixHeap<Ball>> },
    Structure { name: "binary heap", hold: hold::<BinaryHeap<Ball>> },
    Structure { name: "4-ary heap", hold: hold::<FourAryHeap<Ball>> },
    Structure { name: "calendar queue", hold: hold::<CalendarQueue<Ball>> },
];

#[cfg(test)]
mod tests {
    use stormglass_machine::Dice;

    use super::*;

    /// Items in the order in which they leave a queue after random insertions, many at equal times.
    fn order<Q: Queue<u32>>(seed: u64) -> Vec<(Time, u32)> {
        let mut dice = Dice::new(seed, "agendas", 0);
        let mut queue = Q::new();
        let (mut order, mut now) = (Vec::new(), 0_u64);
        // Items of an earlier run must not matter after `clear`.
        queue.push(Time::from_nanos(1 << 40), 0);
        queue.push(Time::from_nanos(7), 0);
        queue.pop();
        queue.clear();
        let mut number = 0;
        for step in 0..4_000_u32 {
            // The queue grows first and shrinks afterwards.
            let odds = if step < 2_000 { 700_000 } else { 300_000 };
            if dice.per_million(odds) {
                let span = dice.next_u64() >> dice.within(20..=63) & !(dice.next_u64() % 16);
                queue.push(Time::from_nanos(now + span), number);
                number += 1;
            } else if let Some((time, item)) = queue.pop() {
                now = time.as_nanos();
                order.push((time, item));
            }
        }
        order.extend(std::iter::from_fn(|| queue.pop()));
        order
    }

    #[test]
    fn all_queues_have_the_same_order() {
        for seed in 0..50 {
            let expected = order::<RadixHeap<u32>>(seed);
            assert!(expected.len() > 1_500);
            assert!(expected.is_sorted_by_key(|(time, _)| *time));
            assert_eq!(order::<BinaryHeap<u32>>(seed), expected, "binary heap, seed {seed}");
            assert_eq!(order::<FourAryHeap<u32>>(seed), expected, "4-ary heap, seed {seed}");
            assert_eq!(order::<CalendarQueue<u32>>(seed), expected, "calendar queue, seed {seed}");
        }
    }

    #[test]
    fn all_queues_do_the_same_work() {
        for delays in Delays::ALL {
            for in_flight in [1, 5, 50, 500] {
                let digest = |structure: &Structure| {
                    let mut hold = (structure.hold)(delays, in_flight);
                    hold.throw(5_000);
                    hold.throw(5_000)
                };
                let digests = STRUCTURES.each_ref().map(digest);
                assert_eq!(digests, [digests[0]; 4], "{delays:?}, {in_flight} in flight");
            }
        }
    }
}
