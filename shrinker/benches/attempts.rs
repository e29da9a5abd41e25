//! Overhead of the shrinker per attempt, with a test that only inspects the list. The reported
//! items are attempts.

#[path = "../tests/shrinker/entry.rs"]
#[expect(dead_code, reason = "the tests use the rest")]
mod entry;

use divan::Bencher;
use divan::counter::ItemsCount;
use entry::{Entry, PLENTY};
use stormglass_shrinker::{Budget, Shrunk, shrink};

fn main() {
    divan::main();
}

/// Shrinks a list whose failure needs three distant items, each with a value of at least 100.
fn shrunk(length: u64) -> Shrunk<Entry> {
    let needed = [length / 7, length / 2, length - 1];
    let items = (0..length).map(|id| Entry { id, group: id % 16, value: 1_000 }).collect();
    let fails = |items: &[Entry]| {
        needed.iter().all(|id| items.iter().any(|item| item.id == *id && item.value >= 100))
    };
    shrink(items, Budget::new(PLENTY), fails).expect("the initial list fails")
}

#[divan::bench(args = [10, 100, 1_000, 10_000])]
fn three_of(bencher: Bencher, length: u64) {
    let attempts = shrunk(length).attempts;
    bencher.counter(ItemsCount::new(attempts)).bench_local(|| shrunk(length).attempts);
}
