//! Estimates of the behaviour that seeds beyond those of a campaign would show.
//!
//! An order of inputs is a state of a machine with the kinds of two inputs in a row. Failures are too rare to
//! estimate anything from them, and pairs of state and input kind are all seen after a few hundred seeds. An
//! estimate of the number of all orders would only be a lower bound, so there is none.

use serde::Serialize;
use stormglass_simulator::Seeds;

/// How much of the behaviour of a scenario further seeds would probably add.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Novelty {
    /// Number of seeds that showed an order of inputs that no other seed did. Of the next seeds, about the same
    /// share shows a new one (Good and Turing).
    pub seeds: u64,
    /// Number of orders that only twice as many seeds would probably show (Good and Toulmin, with the weights of
    /// Efron and Thisted).
    pub orders: u64,
}

/// The weight of the orders that one, two, three … seeds showed, in 1,024. It is the probability that at least so
/// many of ten coins show heads. Without weights, orders that many seeds showed would only add noise.
const WEIGHTS: [i64; 10] = [1_023, 1_013, 968, 848, 638, 386, 176, 56, 11, 1];

impl Novelty {
    /// From the seeds that showed each order.
    pub(crate) fn of(orders: impl Iterator<Item = Seeds>) -> Novelty {
        let (mut alone, mut new) = (Vec::new(), 0_i64);
        for Seeds { count, one } in orders {
            let weight = count.checked_sub(1).and_then(|place| WEIGHTS.get(place as usize));
            let weight = weight.copied().unwrap_or_default();
            new += if count % 2 == 1 { weight } else { -weight };
            alone.extend((count == 1).then_some(one));
        }
        alone.sort_unstable();
        alone.dedup();
        Novelty { seeds: alone.len() as u64, orders: (new.max(0) as u64 + 512) / 1_024 }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use stormglass_machine::Rng;

    use super::*;

    /// Draws 20 of 5,000 kinds of behaviour for each seed, most of them rare.
    fn showed(seeds: std::ops::Range<u64>) -> BTreeMap<u64, Seeds> {
        let mut showed = BTreeMap::<_, Seeds>::new();
        for seed in seeds {
            let mut rng = Rng::new(seed, "behaviour", 0);
            let mut kinds: Vec<_> =
                (0..20).map(|_| rng.below(5_000) * rng.below(5_000) / 5_000).collect();
            kinds.sort_unstable();
            kinds.dedup();
            let seed = Seeds { count: 1, one: seed };
            kinds.into_iter().for_each(|kind| showed.entry(kind).or_default().add(seed));
        }
        showed
    }

    #[test]
    fn estimates_agree_with_the_seeds_that_follow() {
        let (first, all) = (showed(0..500), showed(0..1_000));
        let estimate = Novelty::of(first.values().copied());
        let new = (all.len() - first.len()) as u64;
        assert!((new / 2..new * 2).contains(&estimate.orders), "{new}: {estimate:?}");
        let is_new =
            |seed: u64| showed(seed..seed + 1).keys().any(|kind| !first.contains_key(kind));
        let next = (500..1_000).filter(|seed| is_new(*seed)).count() as u64;
        assert!((next / 2..next * 2).contains(&estimate.seeds), "{next}: {estimate:?}");
    }

    #[test]
    fn nothing_is_new_if_several_seeds_showed_everything() {
        let orders = [Seeds { count: 2, one: 1 }, Seeds { count: 4, one: 3 }];
        assert_eq!(Novelty::of(orders.into_iter()), Novelty { seeds: 0, orders: 0 });
    }
}
