use std::collections::VecDeque;

use stormglass_machine::Time;

use super::Queue;

/// A calendar queue (Brown 1988): each item is on the page of its day, regardless of the year, and
/// the queue turns the pages day by day. The number of pages is adapted to the number of items, and
/// the length of a day to the spans between the next items.
pub struct CalendarQueue<T> {
    /// Their number is a power of two. Items of a page are sorted by time, and by insertion at
    /// equal times.
    pages: Vec<VecDeque<(u64, T)>>,
    /// Binary logarithm of the length of a day in nanoseconds.
    day_bits: u32,
    /// The current day; all items are on this day or later.
    today: u64,
    items: usize,
}

const FEWEST_PAGES: usize = 2;

/// Initial length of a day, about a millisecond.
const FIRST_DAY_BITS: u32 = 20;

/// Number of spans between items from which the length of a day is computed.
const SAMPLE: usize = 25;

impl<T> Queue<T> for CalendarQueue<T> {
    fn new() -> Self {
        let pages = (0..FEWEST_PAGES).map(|_| VecDeque::new()).collect();
        CalendarQueue { pages, day_bits: FIRST_DAY_BITS, today: 0, items: 0 }
    }

    fn clear(&mut self) {
        self.pages.iter_mut().for_each(VecDeque::clear);
        self.today = 0;
        self.items = 0;
    }

    #[inline]
    fn push(&mut self, time: Time, item: T) {
        self.write(time.as_nanos(), item);
        self.items += 1;
        if self.items > 2 * self.pages.len() {
            self.resize(2 * self.pages.len());
        }
    }

    #[inline]
    fn pop(&mut self) -> Option<(Time, T)> {
        if self.items == 0 {
            return None;
        }
        self.turn_pages();
        let page = self.page(self.today);
        let (time, item) = self.pages[page].pop_front().expect("pages are turned to an item");
        self.items -= 1;
        if self.items < self.pages.len() / 2 && self.pages.len() > FEWEST_PAGES {
            self.resize(self.pages.len() / 2);
        }
        Some((Time::from_nanos(time), item))
    }
}

impl<T> CalendarQueue<T> {
    #[inline]
    fn page(&self, day: u64) -> usize {
        day as usize % self.pages.len()
    }

    /// Inserts an item into its page, behind items of the same time.
    #[inline]
    fn write(&mut self, time: u64, item: T) {
        let page = self.page(time >> self.day_bits);
        let page = &mut self.pages[page];
        let later = page.iter().rev().take_while(|(other, _)| *other > time).count();
        page.insert(page.len() - later, (time, item));
    }

    /// Turns the pages to the day of the earliest item. The queue must not be empty.
    #[inline]
    fn turn_pages(&mut self) {
        for day in self.today..self.today.saturating_add(self.pages.len() as u64) {
            let first = self.pages[self.page(day)].front();
            if first.is_some_and(|(time, _)| time >> self.day_bits == day) {
                self.today = day;
                return;
            }
        }
        // There is no item within a year.
        let firsts = self.pages.iter().filter_map(VecDeque::front);
        let earliest = firsts.map(|(time, _)| *time).min().expect("there is an item");
        self.today = earliest >> self.day_bits;
    }

    #[cold]
    fn resize(&mut self, count: usize) {
        let mut all: Vec<_> = self.pages.drain(..).flatten().collect();
        // Items of the same time come from one page, and a stable sort keeps their order.
        all.sort_by_key(|(time, _)| *time);
        let today = self.today << self.day_bits;
        if let Some(bits) = day_bits(&all) {
            self.day_bits = bits;
        }
        self.today = today >> self.day_bits;
        self.pages.resize_with(count, VecDeque::new);
        all.into_iter().for_each(|(time, item)| self.write(time, item));
    }
}

/// Length of a day: three times the average span between the first items, without spans of more
/// than twice the average. None if all items have the same time.
fn day_bits<T>(items: &[(u64, T)]) -> Option<u32> {
    let spans = || items.windows(2).take(SAMPLE).map(|pair| pair[1].0 - pair[0].0);
    let average = |bound: u64| {
        let usual = || spans().filter(|span| *span <= bound);
        usual().map(u128::from).sum::<u128>().checked_div(usual().count() as u128)
    };
    let all = average(u64::MAX)? as u64;
    let usual = average(all.saturating_mul(2))? as u64;
    usual.saturating_mul(3).checked_ilog2()
}
