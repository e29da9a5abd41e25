//! Groups the failures of a campaign by their probable cause.
//!
//! Each sign of a common cause also occurs between two bugs now and then. So signs give points to a pair of
//! failures, and two groups merge only if their pairs have enough points on average (average linkage).
//! `stormglass-bench causes` measures the result with planted bugs.

use stormglass_replay::Timeline;
use stormglass_simulator::{BOUNDED_EVENTS, NO_PANIC, SIMULATED_CALLS, STEP_RETURNS};

use super::data::{Found, Report};
use crate::needs::Need;

/// Points if the run of one failure violates the property of the other next, and more if it does so soon.
const FOLLOWS: u32 = 1;
const FOLLOWS_SOON: u32 = 3;
/// Points if variants of one run fail like the other, more often than seeds do.
const REPLACES: u32 = 4;
const SAME_PROPERTY: u32 = 2;
/// Points if both runs continue with the same violation.
const SAME_CONSEQUENCE: u32 = 2;
/// Points if both runs end with the same kind of input, and more if that is a request, which is rarer.
const SAME_LAST_INPUT: u32 = 1;
const SAME_LAST_REQUEST: u32 = 1;
/// The average at which two groups merge.
const ENOUGH: f64 = 2.0;

impl Report {
    /// For each failure, the position of the first one that probably has the same cause.
    pub fn causes(&self) -> Vec<usize> {
        // One checker of an application's data finds unrelated bugs in different tables.
        let are_apart = |one: &Found, other: &Found| {
            one.property == other.property
                && self.swept_failures(one) + self.swept_failures(other) > 0
        };
        causes(&self.failures, self.seeds_run, &are_apart)
    }

    /// Number of probable [causes](Report::causes) of the failures.
    pub fn cause_count(&self) -> usize {
        self.causes().into_iter().enumerate().filter(|(place, first)| place == first).count()
    }
}

fn causes(
    failures: &[Found],
    seeds: u64,
    are_apart: &dyn Fn(&Found, &Found) -> bool,
) -> Vec<usize> {
    let (shrunk, others): (Vec<_>, Vec<_>) =
        (0..failures.len()).partition(|place| failures[*place].deviations.is_some());
    let mut groups: Vec<_> = shrunk.into_iter().map(|place| vec![place]).collect();
    let may_merge = |one: usize, other: usize| !are_apart(&failures[one], &failures[other]);
    let points = |one: usize, other: usize| {
        u32::from(may_merge(one, other)) * points(&failures[one], &failures[other], seeds)
    };
    while let Some((first, second)) = closest(&groups, &points) {
        let merged = groups.remove(second);
        groups[first].extend(merged);
    }
    // There may be thousands without a shrunk run. Only their properties are known.
    for place in others {
        let is_alike = |other: &usize| {
            has_same_property(&failures[place], &failures[*other]) && may_merge(place, *other)
        };
        match groups.iter_mut().find(|group| group.iter().any(is_alike)) {
            Some(group) => group.push(place),
            None => groups.push(vec![place]),
        }
    }
    let mut causes = vec![0; failures.len()];
    for mut group in groups {
        group.sort_unstable();
        group.iter().for_each(|place| causes[*place] = group[0]);
    }
    causes
}

/// The positions of the two groups with the highest average, in order, if that is enough.
fn closest(groups: &[Vec<usize>], points: &dyn Fn(usize, usize) -> u32) -> Option<(usize, usize)> {
    let average = |ones: &[usize], others: &[usize]| {
        let all = ones.iter().flat_map(|one| others.iter().map(|other| points(*one, *other)));
        f64::from(all.sum::<u32>()) / (ones.len() * others.len()) as f64
    };
    (0..groups.len())
        .flat_map(|second| (0..second).map(move |first| (first, second)))
        .map(|(first, second)| (average(&groups[first], &groups[second]), (first, second)))
        .filter(|(average, _)| *average >= ENOUGH)
        .max_by(|(one, _), (other, _)| one.total_cmp(other))
        .map(|(_, pair)| pair)
}

fn points(one: &Found, other: &Found, seeds: u64) -> u32 {
    if !has_same_need(one, other) {
        return 0;
    }
    let input = one.symptoms.last_input.as_ref();
    let same_input = input.filter(|_| input == other.symptoms.last_input.as_ref());
    let signs = [
        (FOLLOWS, is_among(one, &other.next)),
        (FOLLOWS, is_among(other, &one.next)),
        (FOLLOWS_SOON, is_among(one, &other.symptoms.soon)),
        (FOLLOWS_SOON, is_among(other, &one.symptoms.soon)),
        (REPLACES, replaces(one, other, seeds)),
        (REPLACES, replaces(other, one, seeds)),
        (SAME_PROPERTY, has_same_property(one, other)),
        (SAME_CONSEQUENCE, has_same_consequence(one, other)),
        (SAME_LAST_INPUT, same_input.is_some()),
        (SAME_LAST_REQUEST, same_input.is_some_and(|input| Timeline::is_request(input))),
    ];
    signs.into_iter().filter(|(_, holds)| *holds).map(|(points, _)| points).sum()
}

/// True if the property of a failure is among the later violations of another run.
fn is_among(later: &Found, violations: &[String]) -> bool {
    let is_later = |next: &String| match has_specific_property(later) {
        true => violates(next, &later.property),
        false => *next == later.signature,
    };
    needs_deviations(later) && violations.iter().any(is_later)
}

fn replaces(other: &Found, original: &Found, seeds: u64) -> bool {
    let symptoms = &original.symptoms;
    let count = symptoms.instead.get(&other.signature).copied().unwrap_or_default();
    needs_deviations(other)
        && count.saturating_mul(seeds) > other.count.saturating_mul(symptoms.variants)
}

fn has_same_property(one: &Found, other: &Found) -> bool {
    one.property == other.property && has_specific_property(one) && has_same_need(one, other)
}

fn has_same_need(one: &Found, other: &Found) -> bool {
    Need::of_printed(&one.signature) == Need::of_printed(&other.signature)
}

fn has_same_consequence(one: &Found, other: &Found) -> bool {
    let is_shared = |next: &String| other.next.contains(next) && !violates(next, BOUNDED_EVENTS);
    needs_deviations(one) && needs_deviations(other) && one.next.iter().any(is_shared)
}

/// False for panics and steps that never return: two of them have little in common.
fn has_specific_property(found: &Found) -> bool {
    ![NO_PANIC, SIMULATED_CALLS, STEP_RETURNS].contains(&&*found.property)
}

/// False for a failure of the fault-free run, which also shows in the runs of unrelated bugs.
fn needs_deviations(found: &Found) -> bool {
    found.deviations != Some(0)
}

/// True if a signature has this property, with any cause.
fn violates(signature: &str, property: &str) -> bool {
    signature.strip_prefix(property).is_some_and(|rest| rest.is_empty() || rest.starts_with(" ["))
}

#[cfg(test)]
mod tests {
    use stormglass_simulator::Signature;

    use super::*;

    const SEEDS: u64 = 100;

    /// A shrunk failure of ten seeds.
    fn found(property: &str, cause: &str, next: &[&str]) -> Found {
        let signature = Signature { property: property.to_owned(), cause: cause.to_owned() };
        let next = next.iter().map(|next| (*next).to_owned()).collect();
        Found { deviations: Some(2), next, ..Found::new(&signature, String::new(), 0, 10) }
    }

    #[test]
    fn a_property_has_one_cause_but_each_panic_has_its_own() {
        let all = [("a", "x"), (NO_PANIC, "x"), (NO_PANIC, "y"), ("a", "y")];
        let mut failures = all.map(|(property, cause)| found(property, cause, &[]));
        assert_eq!(causes(&failures, SEEDS, &|_, _| false), [0, 1, 2, 0]);
        assert_eq!(causes(&failures, SEEDS, &|_, _| true), [0, 1, 2, 3]);
        failures[0].deviations = None;
        assert_eq!(causes(&failures, SEEDS, &|_, _| false), [0, 1, 2, 0]);
        assert_eq!(causes(&failures, SEEDS, &|_, _| true), [0, 1, 2, 3]);
    }

    #[test]
    fn a_later_violation_counts_if_it_comes_soon_and_needs_deviations() {
        let mut failures =
            [found("a", "", &["bc [x]"]), found("b", "", &[]), found("bc", "y", &[])];
        assert_eq!(causes(&failures, SEEDS, &|_, _| false), [0, 1, 2]);
        failures[0].symptoms.soon = failures[0].next.clone();
        assert_eq!(causes(&failures, SEEDS, &|_, _| false), [0, 1, 0]);
        failures[2].deviations = Some(0);
        assert_eq!(causes(&failures, SEEDS, &|_, _| false), [0, 1, 2]);
    }

    #[test]
    fn variants_count_if_they_fail_more_often_than_seeds() {
        let mut failures = [found("a", "", &[]), found("b", "", &[])];
        failures[0].symptoms.variants = 20;
        for (count, expected) in [(2, [0, 1]), (3, [0, 0])] {
            failures[0].symptoms.instead.insert("b".to_owned(), count);
            assert_eq!(causes(&failures, SEEDS, &|_, _| false), expected);
        }
    }

    #[test]
    fn a_single_link_joins_two_groups_only_with_the_same_last_input() {
        let mut failures =
            [found("a", "x", &["a", "z"]), found("a", "y", &[]), found("c", "", &["z"])];
        assert_eq!(causes(&failures, SEEDS, &|_, _| false), [0, 0, 2]);
        failures.iter_mut().for_each(|found| found.symptoms.last_input = Some("starts".to_owned()));
        assert_eq!(causes(&failures, SEEDS, &|_, _| false), [0, 0, 0]);
    }
}
