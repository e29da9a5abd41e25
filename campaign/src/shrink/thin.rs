//! Removes deviations from a cheap run with all passes of the shrinker, and simplifies none.

use stormglass_shrinker::{Budget, Item, Verdict, shrink_with_lookahead};
use stormglass_simulator::Deviation;

use super::candidates::Failing;
use super::item::DeviationItem;

/// Removes the deviations that a failure does not need, and counts the runs. Returns nothing if none has failed in that way.
pub(super) fn thin(
    failing: &Failing<'_>,
    budget: Budget<'_>,
    most_events: u64,
    attempts: &mut u64,
) -> Option<Vec<Deviation>> {
    let Failing { world, deviations, .. } = *failing;
    let item = |(deviation, position)| Removable(DeviationItem { deviation, world }, position);
    let plan_of =
        |items: &[Removable<'_>]| Vec::from_iter(items.iter().map(|it| it.0.deviation.clone()));
    let (items, mut has_failed) = (deviations.iter().cloned().zip(0..).map(item).collect(), false);
    let shrunk = shrink_with_lookahead(items, budget, |items, next| {
        let ahead = &mut next.map(|items| (plan_of(&items), most_events));
        let verdict = failing.verdict(&plan_of(items), most_events, ahead);
        has_failed |= !matches!(verdict, Verdict::Passes);
        *attempts += 1;
        verdict
    });
    Some(plan_of(&shrunk.ok().filter(|_| has_failed)?.items))
}

/// A deviation that the shrinker may remove, and not simplify, with its position in the first list.
#[derive(Clone, Hash)]
struct Removable<'w>(DeviationItem<'w>, usize);

impl Item for Removable<'_> {
    fn labels(&self, labels: &mut Vec<u64>) {
        self.0.labels(labels);
    }

    fn simpler(&self) -> Vec<Self> {
        Vec::new()
    }
}
