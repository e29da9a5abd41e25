use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Counts the orders of inputs: a machine's state with the kinds of two inputs that one node gets one after
/// the other. The pairs of state and input kind follow from them.
///
/// The hot path compares the addresses of the texts. The cells of a text with several addresses
/// share their counts of runs.
#[derive(Clone, Debug)]
pub(crate) struct Coverage {
    /// A hash table with open addressing. Its size is a power of two, and at most half of it is
    /// used.
    cells: Vec<Cell>,
    used: usize,
    /// The names of all kinds. The first is that of no input.
    kinds: Vec<&'static str>,
    pairs: Vec<Pair>,
    orders: Vec<Order>,
    /// Number of counted runs.
    runs: u64,
}

/// Position of a kind in the list of all kinds. Zero before the first input.
pub(crate) type KindId = u32;

/// A cell with the count zero is empty.
#[derive(Clone, Copy, Debug)]
struct Cell {
    state: &'static str,
    kind: &'static str,
    /// The kind of the input before, and this one.
    before: KindId,
    id: KindId,
    count: u64,
    /// The count at the end of the last counted run.
    counted: u64,
    /// Position of its order.
    order: usize,
}

impl Cell {
    #[inline(always)]
    fn is(&self, state: &str, before: KindId, kind: &str) -> bool {
        std::ptr::eq(self.state, state) && std::ptr::eq(self.kind, kind) && self.before == before
    }

    /// Counts an input, and returns its kind.
    #[inline(always)]
    fn count(&mut self) -> KindId {
        self.count = self.count.wrapping_add(1);
        self.id
    }
}

/// An order of inputs.
#[derive(Clone, Copy, Debug)]
struct Order {
    /// Position of its pair, and the kind of the input before.
    pair: usize,
    before: KindId,
    /// The counted runs that reached it, and the last of them.
    seeds: Seeds,
    last: u64,
}

/// A pair of state and input kind.
#[derive(Clone, Copy, Debug)]
struct Pair {
    state: &'static str,
    kind: &'static str,
    /// Number of counted runs that reached it, and the last of them.
    runs: u64,
    last: u64,
}

/// The seeds that have shown something.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seeds {
    /// How many.
    pub count: u64,
    /// One of them.
    pub one: u64,
}

impl Seeds {
    /// Adds other seeds.
    pub fn add(&mut self, others: Seeds) {
        *self = Seeds { count: self.count + others.count, ..others };
    }
}

impl Default for Coverage {
    fn default() -> Self {
        let cells = vec![EMPTY; 64];
        Coverage { cells, used: 0, kinds: vec![""], pairs: Vec::new(), orders: Vec::new(), runs: 0 }
    }
}

/// It matches no input, since no kind has its `before`.
const EMPTY: Cell =
    Cell { state: "", kind: "", before: KindId::MAX, id: 0, count: 0, counted: 0, order: 0 };

impl Coverage {
    /// Counts an input. `latest` is the kind of the node's latest input.
    #[inline(always)]
    pub(crate) fn count(&mut self, latest: &mut KindId, state: &'static str, kind: &'static str) {
        let place = place(state, *latest, kind) & self.cells.len().wrapping_sub(1);
        *latest = match self.cells.get_mut(place) {
            Some(cell) if cell.is(state, *latest, kind) => cell.count(),
            _ => self.count_elsewhere(state, *latest, kind),
        };
    }

    /// Counts an input whose cell is not in its first place, and returns its kind.
    #[inline(never)]
    fn count_elsewhere(
        &mut self,
        state: &'static str,
        before: KindId,
        kind: &'static str,
    ) -> KindId {
        let (mut place, mask) = (place(state, before, kind), self.cells.len() - 1);
        loop {
            let cell = &mut self.cells[place & mask];
            if cell.is(state, before, kind) {
                return cell.count();
            }
            if cell.count == 0 {
                return self.insert(state, before, kind);
            }
            place = place.wrapping_add(1);
        }
    }

    /// Inserts a cell, and returns its kind.
    #[cold]
    fn insert(&mut self, state: &'static str, before: KindId, kind: &'static str) -> KindId {
        let pair = self.pairs.iter().position(|pair| (pair.state, pair.kind) == (state, kind));
        let pair = pair.unwrap_or_else(|| {
            self.pairs.push(Pair { state, kind, runs: 0, last: 0 });
            self.pairs.len() - 1
        });
        let order =
            self.orders.iter().position(|order| (order.pair, order.before) == (pair, before));
        let order = order.unwrap_or_else(|| {
            self.orders.push(Order { pair, before, seeds: Seeds::default(), last: 0 });
            self.orders.len() - 1
        });
        let id = self.kinds.iter().skip(1).position(|known| *known == kind).unwrap_or_else(|| {
            self.kinds.push(kind);
            self.kinds.len() - 2
        });
        let id = id as KindId + 1;
        put(&mut self.cells, Cell { state, kind, before, id, count: 1, order, ..EMPTY });
        self.used += 1;
        if self.used * 2 > self.cells.len() {
            let larger = vec![EMPTY; self.cells.len() * 2];
            let cells = std::mem::replace(&mut self.cells, larger);
            let full = cells.into_iter().filter(|cell| cell.count > 0);
            full.for_each(|cell| put(&mut self.cells, cell));
        }
        id
    }

    /// Counts the run of a seed, which has just ended, for all that it reached.
    pub(crate) fn count_run(&mut self, seed: u64) {
        self.runs += 1;
        for cell in self.cells.iter_mut().filter(|cell| cell.count > cell.counted) {
            cell.counted = cell.count;
            let order = &mut self.orders[cell.order];
            order.seeds.add(Seeds { count: u64::from(order.last < self.runs), one: seed });
            order.last = self.runs;
            let pair = &mut self.pairs[order.pair];
            pair.runs += u64::from(pair.last < self.runs);
            pair.last = self.runs;
        }
    }

    /// Number of counted runs that reached each pair.
    pub(crate) fn runs(&self) -> BTreeMap<(&'static str, &'static str), u64> {
        let reached = self.pairs.iter().filter(|pair| pair.runs > 0);
        reached.map(|pair| ((pair.state, pair.kind), pair.runs)).collect()
    }

    pub(crate) fn pairs(&self) -> BTreeMap<(&'static str, &'static str), u64> {
        let mut pairs = BTreeMap::new();
        for cell in self.cells.iter().filter(|cell| cell.count > 0) {
            *pairs.entry((cell.state, cell.kind)).or_default() += cell.count;
        }
        pairs
    }

    /// The counted runs that reached each order of inputs: a state, and the kinds of the input before and of
    /// the input in it.
    pub(crate) fn orders(&self) -> BTreeMap<[&'static str; 3], Seeds> {
        let named = |order: &Order| {
            let Pair { state, kind, .. } = self.pairs[order.pair];
            ([state, self.kinds[order.before as usize], kind], order.seeds)
        };
        self.orders.iter().filter(|order| order.seeds.count > 0).map(named).collect()
    }
}

/// The first place of a cell in the table, to which the mask must still be applied.
#[inline]
fn place(state: &str, before: KindId, kind: &str) -> usize {
    let (state, kind) = (state.as_ptr().addr(), kind.as_ptr().addr());
    (state >> 1).wrapping_add(before as usize).wrapping_mul(31) ^ kind
}

/// Puts a cell into the first empty place for it.
fn put(cells: &mut [Cell], cell: Cell) {
    let (mut place, mask) = (place(cell.state, cell.before, cell.kind), cells.len() - 1);
    while cells[place & mask].count > 0 {
        place = place.wrapping_add(1);
    }
    cells[place & mask] = cell;
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Counts these inputs of one node in a run.
    fn run(coverage: &mut Coverage, seed: u64, inputs: &[(&'static str, &'static str)]) {
        let mut latest = 0;
        inputs.iter().for_each(|(state, kind)| coverage.count(&mut latest, state, kind));
        coverage.count_run(seed);
    }

    #[test]
    fn counts_by_content_whatever_the_addresses() {
        let (mut coverage, mut latest) = (Coverage::default(), 0);
        let words: Vec<&'static str> =
            (0..100).map(|number| &*Box::leak(number.to_string().into_boxed_str())).collect();
        let twin: &'static str = Box::leak("7".to_owned().into_boxed_str());
        for _ in 0..3 {
            words.iter().for_each(|word| coverage.count(&mut latest, word, "kind"));
        }
        coverage.count(&mut latest, twin, "kind");
        let pairs = coverage.pairs();
        assert_eq!(pairs.len(), 100);
        assert_eq!(pairs[&("7", "kind")], 4);
        assert_eq!(pairs[&("8", "kind")], 3);
    }

    #[test]
    fn counts_the_runs_that_reached_a_pair() {
        let mut coverage = Coverage::default();
        run(&mut coverage, 0, &[("always", "kind"); 5]);
        run(&mut coverage, 1, &[("always", "kind"), ("once", "kind"), ("always", "kind")]);
        run(&mut coverage, 2, &[("always", "kind")]);
        coverage.count(&mut 0, "later", "kind");
        let runs = [(("always", "kind"), 3), (("once", "kind"), 1)];
        assert_eq!(coverage.runs(), runs.into());
    }

    #[test]
    fn counts_the_seeds_that_showed_an_order_of_inputs() {
        let mut coverage = Coverage::default();
        run(&mut coverage, 4, &[("up", "a"), ("up", "b")]);
        run(&mut coverage, 5, &[("up", "a"), ("up", "b"), ("up", "a")]);
        let orders = coverage.orders();
        let seeds = |before, kind| orders.get(&["up", before, kind]).copied();
        assert_eq!(seeds("", "a").map(|seeds| seeds.count), Some(2));
        assert_eq!(seeds("a", "b").map(|seeds| seeds.count), Some(2));
        assert_eq!(seeds("b", "a"), Some(Seeds { count: 1, one: 5 }));
        assert_eq!(seeds("a", "a"), None);
    }

    #[test]
    fn counts_each_seed_once_whatever_the_addresses() {
        let (mut coverage, twin) = (Coverage::default(), &*"a".to_owned().leak());
        run(&mut coverage, 0, &[("up", "a"), ("up", "a")]);
        run(&mut coverage, 1, &[("up", "a"), ("up", twin)]);
        run(&mut coverage, 2, &[("up", "a"), ("up", "a"), ("up", twin)]);
        assert_eq!(coverage.orders()[&["up", "a", "a"]].count, 3);
    }
}
