//! Checks of 100,000 and 1,000,000 transactions of ten clients, one in a hundred of unknown outcome.
//! The reported items are transactions.

#[path = "../tests/support/mod.rs"]
mod support;

use divan::counter::ItemsCount;
use divan::{AllocProfiler, Bencher};
use stormglass_history::isolation::{Level, Step, TransactionHistory, check};
use support::database::{Data, Database};
use support::rng::TestRng;
use support::script::add_call;

#[global_allocator]
static ALLOCATIONS: AllocProfiler = AllocProfiler::system();

fn main() {
    divan::main();
}

const SIZES: [usize; 2] = [100_000, 1_000_000];

fn simulated(level: Level, data: Data, size: usize) -> TransactionHistory {
    Database::large(level, data, size).history(&mut TestRng::new(1))
}

fn judge(bencher: Bencher, history: &TransactionHistory, level: Level, is_valid: bool) {
    bencher.counter(ItemsCount::new(history.calls().len())).bench_local(|| {
        let anomalies = check(history, level).expect("it can be judged");
        assert_eq!(anomalies.is_empty(), is_valid);
    });
}

#[divan::bench(args = SIZES, sample_count = 3)]
fn valid_lists(bencher: Bencher, size: usize) {
    let level = Level::StrictSerializable;
    judge(bencher, &simulated(level, Data::Lists, size), level, true);
}

#[divan::bench(args = SIZES, sample_count = 3)]
fn valid_registers(bencher: Bencher, size: usize) {
    let level = Level::StrictSerializable;
    judge(bencher, &simulated(level, Data::Registers, size), level, true);
}

/// Snapshot isolation, judged as strict serializable: many small components.
#[divan::bench(args = SIZES, sample_count = 3)]
fn write_skew(bencher: Bencher, size: usize) {
    let history = simulated(Level::SnapshotIsolation, Data::Lists, size);
    judge(bencher, &history, Level::StrictSerializable, false);
}

/// One component of all transactions, with only long cycles. They form layers of ten, and the last
/// layer precedes the first. Each misses or reads the appends of two in the next layer. The search
/// for a shortest cycle uses up its budget twice.
#[divan::bench(args = SIZES, sample_count = 3)]
fn one_huge_component(bencher: Bencher, size: usize) {
    let (mut history, size) = (TransactionHistory::new(), size as u64);
    for number in 0..size {
        let layer = number / 10;
        let first = (layer + 1) * 10 % size;
        let before = (layer * 10 + size - 10) % size;
        let pair = |first| [first + number % 10, first + (number + 1) % 10];
        let (mut steps, mut results) = (vec![Step::Append(number, 1)], Vec::new());
        if layer % 2 == 0 {
            steps.extend(pair(first).into_iter().chain(pair(before)).map(Step::Read));
            results = vec![vec![], vec![], vec![1], vec![1]];
        }
        add_call(&mut history, 0, steps, results);
    }
    judge(bencher, &history, Level::StrictSerializable, false);
}
