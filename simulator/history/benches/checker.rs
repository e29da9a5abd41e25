//! Checks of a large history: 10,000 calls of 10 clients on 10 keys, one in a hundred of unknown
//! outcome; and of 100,000 calls with unique values on one key. The reported items are calls.

#[path = "../tests/support/mod.rs"]
mod support;

use divan::counter::ItemsCount;
use divan::{AllocProfiler, Bencher};
use stormglass_history::models::list::List;
use stormglass_history::models::queue::Queue;
use stormglass_history::models::register::Register;
use stormglass_history::models::set::Set;
use stormglass_history::{Answer, Bounds, check, decide};
use support::large::{self, Planted};
use support::unique::{self, Unique};

#[global_allocator]
static ALLOCATIONS: AllocProfiler = AllocProfiler::system();

fn main() {
    divan::main();
}

const PLANTED: [Planted; 3] = [Planted::Nothing, Planted::NearTheStart, Planted::AtTheEnd];

fn bench_answer(bencher: Bencher, keys: usize, planted: Planted) {
    let (model, history) = (large::model(), large::history(large::SEED, keys, planted));
    let expected = match planted {
        Planted::Nothing => Answer::Linearizable,
        Planted::NearTheStart | Planted::AtTheEnd => Answer::NotLinearizable,
    };
    bencher.counter(ItemsCount::new(history.calls().len())).bench_local(|| {
        let (answer, effort) = decide(&model, &history, Bounds::default());
        assert_eq!(answer, expected);
        effort
    });
}

/// The answer alone.
#[divan::bench(args = PLANTED)]
fn answer(bencher: Bencher, planted: Planted) {
    bench_answer(bencher, 10, planted);
}

/// The answer with the witness or the explanation.
#[divan::bench(args = PLANTED)]
fn answer_and_reason(bencher: Bencher, planted: Planted) {
    let (model, history) = (large::model(), large::history(large::SEED, 10, planted));
    bencher
        .counter(ItemsCount::new(history.calls().len()))
        .bench_local(|| check(&model, &history, Bounds::default()));
}

/// The answer for as many calls on a single key, which makes nearly all clients concurrent.
#[divan::bench]
fn answer_on_one_key(bencher: Bencher) {
    bench_answer(bencher, 1, Planted::Nothing);
}

/// The answer of a monitor, with the witness or the explanation.
#[divan::bench(types = [Register, Queue, Set, List], args = PLANTED, sample_count = 5)]
fn unique_values<T: Unique>(bencher: Bencher, planted: Planted) {
    let (model, (history, wrong)) = (T::default(), unique::long_history::<T>(planted));
    bencher.counter(ItemsCount::new(history.calls().len())).bench_local(|| {
        let verdict = check(&model, &history, Bounds::default()).verdict;
        assert_eq!(verdict.witness().is_some(), wrong.is_none());
        assert_eq!(verdict.violation().map(|violation| violation.call), wrong);
    });
}
