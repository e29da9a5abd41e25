//! The strategies of proptest as workloads.

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use stormglass_simulator::Generator;

/// Most simpler values that are tried in place of one.
const MOST_SIMPLER: usize = 256;

/// Turns a proptest strategy into a generator of requests for `ask_from`. The shrinker simplifies its requests
/// as proptest does, so they stay values of the strategy.
///
/// Seeds run on several threads, so use `sboxed` in place of `boxed`.
pub fn strategy<S: Strategy + Send + Sync>(strategy: S) -> impl Generator<S::Value> {
    Strategic(strategy)
}

struct Strategic<S>(S);

impl<S: Strategy> Strategic<S> {
    fn tree(&self, key: u64) -> S::Tree {
        let mut seed = [0; 32];
        seed[..8].copy_from_slice(&key.to_le_bytes());
        let config = Config { failure_persistence: None, ..Config::default() };
        let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &seed);
        let tree = self.0.new_tree(&mut TestRunner::new_with_rng(config, rng));
        tree.unwrap_or_else(|reason| panic!("the strategy has no value: {reason}"))
    }
}

impl<S: Strategy + Send + Sync> Generator<S::Value> for Strategic<S> {
    fn generate(&self, key: u64) -> S::Value {
        self.tree(key).current()
    }

    fn simpler(&self, key: u64, path: &[usize]) -> Vec<S::Value> {
        let mut tree = self.tree(key);
        for position in path {
            candidates(&mut tree).nth(*position);
        }
        candidates(&mut tree).take(MOST_SIMPLER).collect()
    }
}

/// The values that proptest tries if the current one fails, and each of them passes. The tree stays at the
/// last one that is taken.
fn candidates<T: ValueTree>(tree: &mut T) -> impl Iterator<Item = T::Value> {
    let (failing, mut has_failed) = (format!("{:?}", tree.current()), true);
    std::iter::from_fn(move || {
        while if has_failed { tree.simplify() } else { tree.complicate() } {
            let value = tree.current();
            // A tree returns to the failing value before it simplifies another part.
            has_failed = format!("{value:?}") == failing;
            if !has_failed {
                return Some(value);
            }
        }
        None
    })
}
