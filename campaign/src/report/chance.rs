//! Statistics for campaigns over different seeds: which of their differences chance explains.

/// The probability that a comparison of two equal campaigns finds any difference at all.
const FALSE_POSITIVE: f64 = 0.01;

/// The bounds of recovery times allow for the comparison of so many figures.
const MOST_FIGURES: f64 = 1_000.0;

/// Limit of the work of a test. More seeds matter only against a campaign with a millionth of the seeds.
const MOST_FACTORS: u64 = 1 << 24;

/// Returns true if chance explains that `count` of `seeds` show a feature and none of `others` does, when
/// so many features are compared.
///
/// Fisher's exact test, one-sided: if all seeds are alike, this is the probability that those `count` are
/// all among the first. The significance level is divided by the number of features (Bonferroni).
pub fn explains(count: u64, seeds: u64, others: u64, features: usize) -> bool {
    let level = FALSE_POSITIVE / features.max(1) as f64;
    let mut probability = 1.0;
    for before in 0..count.min(seeds).min(MOST_FACTORS) {
        if probability <= level {
            return false;
        }
        probability *= (seeds - before) as f64 / (seeds - before).saturating_add(others) as f64;
    }
    probability > level
}

/// Number of other seeds from which on chance does not [explain](explains) that none of them shows a feature.
pub(crate) fn enough(count: u64, seeds: u64, features: usize) -> u64 {
    let (mut too_few, mut enough) = (0, 1);
    while explains(count, seeds, enough, features) {
        (too_few, enough) = (enough, enough * 2);
    }
    while enough - too_few > 1 {
        let middle = too_few + (enough - too_few) / 2;
        match explains(count, seeds, middle, features) {
            true => too_few = middle,
            false => enough = middle,
        }
    }
    enough
}

/// If none of so many seeds fails, fewer than one seed in this number does, at 95 % confidence.
pub fn rarest_failure(seeds: u64) -> u64 {
    let probability = 1.0 - 0.05_f64.powf(1.0 / seeds as f64);
    (1.0 / probability) as u64
}

/// The confidence interval of a quantile, as ranks of `count` sorted samples, counted from one. Rank zero,
/// or one above `count`, means that there are too few samples for that bound.
///
/// The number of samples below a quantile is binomial, and Bernstein's inequality bounds its distance
/// from the mean. Both bounds of two campaigns are wrong with a probability that allows for the
/// comparison of a thousand figures.
pub(crate) fn ranks(count: u64, quantile: f64) -> (u64, u64) {
    let mean = count as f64 * quantile;
    let variance = mean * (1.0 - quantile);
    let nats = (2.0 * MOST_FIGURES / FALSE_POSITIVE).ln();
    let far = nats / 3.0 + (nats * nats / 9.0 + 2.0 * variance * nats).sqrt();
    let lower = if mean > far { (mean - far) as u64 + 1 } else { 0 };
    (lower, ((mean + far).ceil() as u64).min(count + 1))
}

#[cfg(test)]
mod tests {
    use stormglass_machine::Rng;

    use super::*;

    #[test]
    fn few_of_many_seeds_are_chance_and_many_are_not() {
        // 2^-6 > 1 % > 2^-7, and a hundred features ask for a hundred times as much.
        assert!(explains(6, 1_000_000, 1_000_000, 1) && !explains(7, 1_000_000, 1_000_000, 1));
        assert!(
            explains(13, 1_000_000, 1_000_000, 100) && !explains(14, 1_000_000, 1_000_000, 100)
        );
        // In a campaign of a tenth of the size most features may be missing.
        assert!(explains(48, 1_000_000, 100_000, 1) && !explains(49, 1_000_000, 100_000, 1));
        assert!(explains(0, 10, 10, 1) && explains(1, 1, 1, 1) && explains(5, 5, 0, 1));
    }

    #[test]
    fn one_more_seed_than_too_few_is_enough() {
        for (count, seeds, features) in [(1, 1_000, 1), (7, 1_000, 1), (3, 20_000, 200)] {
            let enough = enough(count, seeds, features);
            assert!(explains(count, seeds, enough - 1, features));
            assert!(!explains(count, seeds, enough, features), "{enough}");
        }
        // Of 1,000 seeds one failed: it is one in 100 that it comes first of 100,000.
        assert_eq!(enough(1, 1_000, 1), 99_000);
    }

    #[test]
    fn more_seeds_without_a_failure_make_it_rarer() {
        assert_eq!([1, 10, 20_000].map(rarest_failure), [1, 3, 6_676]);
    }

    #[test]
    fn a_quantile_is_between_its_ranks() {
        assert_eq!(ranks(10, 0.5), (0, 11));
        let mut dice = Rng::new(0, "quantiles", 0);
        for (count, quantile, percent) in [(200, 0.5, 50), (1_000, 0.5, 50), (5_000, 0.99, 99)] {
            let (lower, upper) = ranks(count, quantile);
            assert!(0 < lower && upper <= count, "{lower} {upper} of {count}");
            for _ in 0..200 {
                let below = (0..count).filter(|_| dice.below(100) < percent).count() as u64;
                assert!((lower..upper).contains(&below), "{below} of {count}");
            }
        }
    }
}
