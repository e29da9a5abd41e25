//! Shrinks a failing run: by the passes of the shrinker, and by replacements that they cannot find.
//!
//! The passes leave deviations out and make others simpler. They cannot replace several by another one: if
//! a seed failed by three faults, and a fourth that it never drew would do alone, they end with the three.
//! So single [candidates](Candidates) are tried in their place, as far as that is quick, and a list that
//! fails is shrunk in turn. All this prefers short runs, which are quick to try. At the end the list is made
//! [plain](super::plain), also at the price of more events.

use std::iter::{empty, once};
use std::rc::Rc;

use stormglass_replay::{LogOf, TypedWorld, most_events};
use stormglass_shrinker::{Budget, Space, Verdict, shrink_with_lookahead};
use stormglass_simulator::{Deviation, RequestNumber, RequestOf, Scenario, Signature};

use super::candidates::{Candidates, Failing, without};
use super::cuts::lists_with_cut;
use super::item::DeviationItem;
use super::observer::Observer;
use super::patience::Patience;
use super::plain::{Burden, is_outage, rounded, shortened};
use super::runs::Runs;
use super::shrunk::{ShrunkLog, ShrunkSize, Size};
use super::stalls::simplify_holds;
use crate::clock::Stopwatch;
use crate::needs::{Forgotten, keeps_need};
use crate::tested::Tested;

/// A shrunk run that fails.
pub struct Shrunk<S: Scenario> {
    /// Its log.
    pub log: LogOf<S>,
    /// The size before and after.
    pub size: ShrunkSize,
}

/// Limit of the events of all runs that look for one kind of replacement: some thousand runs of some
/// hundred events each.
const REPLACEMENT_EVENTS: u64 = 1_000_000;
/// The same limit for their [cost](stormglass_simulator::Isolation::cost), which ends the search sooner if each run takes a process.
const REPLACEMENT_COST: u64 = 10_000_000;

/// No replacement is looked for if the run of a list has more events: its candidates would fill the memory,
/// and hardly any of them could be tried.
const LONGEST_RUN: u64 = 20_000;

/// A list of at most so many deviations has few pairs, so that each gets enough arbitrary candidates.
const SHORT_LIST: usize = 5;

/// Number of lost messages that are tried in the place of an outage.
const MOST_LOSSES: usize = 8;

/// The number of events after which a run is cut off that may replace one of so many.
pub(crate) fn within_events(events: u64) -> u64 {
    events.saturating_mul(2).saturating_add(100)
}

/// Shrinks a failing run. The same property stays violated, for the same cause.
///
/// Returns nothing if the run of these deviations does not fail.
pub fn shrink<S: Scenario>(
    scenario: &S,
    seed: u64,
    deviations: Vec<Deviation<RequestOf<S>>>,
    budget: Budget<'_>,
) -> Option<Shrunk<S>> {
    let world = Rc::new(TypedWorld::new(scenario));
    let plan = world.plan(&deviations);
    let any = world.any();
    let shrunk =
        shrink_plan(Tested::new(scenario), &Runs::unlimited(&*any), seed, plan, budget, &())?;
    Some(Shrunk { log: world.typed(shrunk.log), size: shrunk.size })
}

/// [`shrink`] without types, and with an observer.
pub(crate) fn shrink_plan(
    scenario: Tested<'_>,
    runs: &Runs<'_>,
    seed: u64,
    deviations: Vec<Deviation>,
    budget: Budget<'_>,
    observer: &dyn Observer,
) -> Option<ShrunkLog> {
    let (watch, world) = (Stopwatch::start(), runs.world());
    world.scenario().hooks().prepare_shrinking(seed);
    let original = world.replay(seed, &deviations, u64::MAX).outcome;
    let failure = original.failure.as_ref()?;
    let signature = failure.signature();
    let before = Size { deviations: deviations.len(), events: original.events };
    let most_events = most_events(original.events);
    // A forgotten connection that stayed could replace the cause of this failure.
    let announce = |plan: &[Deviation]| observer.attempt(seed, plan);
    let deviations = match Forgotten::of(world, (seed, &deviations), failure, &announce) {
        Forgotten::Needless(rest) => rest,
        Forgotten::Absent | Forgotten::Suspected => deviations,
    };
    let patience = Patience::new(runs, deviations.len());
    let mut shrinking =
        Shrinking { seed, signature, runs, most_events, budget, attempts: 0, observer, patience };
    let (mut best, mut minimal) = shrinking.passes(deviations.clone(), false)?;
    while minimal && let Some(other) = shrinking.replacement(&best) {
        let (smaller, is_minimal) = shrinking.passes(other, false)?;
        let size = |best: &Best| (best.deviations.len(), best.events);
        assert!(size(&smaller) < size(&best), "what is found is simpler than what it replaces");
        (best, minimal) = (smaller, is_minimal);
    }
    if minimal {
        (best, minimal) = shrinking.plainest(Best { deviations, events: original.events }, best)?;
    }
    if minimal && shrinking.simplify_holds(&mut best) {
        (best, minimal) = shrinking.passes(best.deviations, true)?;
        if minimal {
            (best, minimal) = shrinking.plainest(best.clone(), best)?;
        }
    }
    let log = scenario.log_of(world, seed, best.deviations, None)?;
    let after = Size::of(&log);
    let elapsed_s = watch.elapsed().as_secs_f64();
    let attempts = shrinking.attempts;
    Some(ShrunkLog { log, size: ShrunkSize { before, after, attempts, elapsed_s, minimal } })
}

/// A list that fails, with the number of its events.
#[derive(Clone, PartialEq)]
struct Best {
    deviations: Vec<Deviation>,
    events: u64,
}

struct Shrinking<'b> {
    observer: &'b dyn Observer,
    seed: u64,
    signature: Signature,
    runs: &'b Runs<'b>,
    most_events: u64,
    budget: Budget<'b>,
    attempts: u64,
    patience: Patience<'b>,
}

impl Shrinking<'_> {
    /// Runs the passes of the shrinker. Returns the shrunk list, and true if it is minimal; nothing if the
    /// list does not fail. A list that `stays_plain` gets no greater [`Burden`], unless it gets shorter.
    fn passes(&mut self, deviations: Vec<Deviation>, stays_plain: bool) -> Option<(Best, bool)> {
        let Shrinking { seed, observer, ref signature, runs, most_events, budget, .. } = *self;
        let world = runs.world();
        let failing = Failing::new(runs, (seed, &deviations), signature, observer);
        let items = deviations.iter().cloned().map(|deviation| DeviationItem { deviation, world });
        let plan_of = |items: &[DeviationItem<'_>]| -> Vec<_> {
            items.iter().map(|item| item.deviation.clone()).collect()
        };
        let (mut fewest, mut events, mut tried) = (usize::MAX, 0, TriedRequests::default());
        let mut burden = Burden::of(&deviations);
        let keep_going = || runs.is_below(100) && budget.allows(0);
        let budget = budget.less(self.attempts).keep_going(&keep_going);
        let shrunk = shrink_with_lookahead(items.collect(), budget, |items, next| {
            // A list of as many deviations is no better unless it fails as soon as the best.
            let within = |length| if length < fewest { most_events } else { events + 1 };
            let ahead = &mut next.map(|items| (plan_of(&items), within(items.len())));
            let candidate = plan_of(items);
            tried.keep(&candidate);
            if stays_plain && items.len() == fewest && Burden::of(&candidate) > burden {
                return Verdict::Passes;
            }
            let verdict = failing.verdict(&candidate, within(items.len()), ahead);
            if let Verdict::FailsAt { cost, .. } = verdict {
                (fewest, events, burden) = (items.len(), cost, Burden::of(&candidate));
                self.patience.note(fewest);
                observer.better(seed, &candidate);
            }
            verdict
        });
        let shrunk = shrunk.ok()?;
        self.attempts += shrunk.attempts;
        let deviations = plan_of(&shrunk.items);
        let events = world.replay(seed, &deviations, most_events).outcome.events;
        Some((Best { deviations, events }, shrunk.minimal))
    }

    /// The plain version of a minimal list, or the original list if that is as short and was plain already: a shrunk
    /// list shrinks no further. Returns true, too, if the budget has sufficed.
    fn plainest(&mut self, original: Best, minimal: Best) -> Option<(Best, bool)> {
        if original.deviations.len() == minimal.deviations.len() && original != minimal {
            let (simplified, _) = self.passes(original.deviations.clone(), true)?;
            if simplified == original && self.plainer(&mut original.clone()) == Some(false) {
                return Some((original, true));
            }
        }
        let mut best = minimal;
        loop {
            match self.plainer(&mut best) {
                Some(true) => {}
                complete => return Some((best, complete.is_some())),
            }
            let (simplified, is_minimal) = self.passes(best.deviations, true)?;
            best = simplified;
            if !is_minimal {
                return Some((best, false));
            }
        }
    }

    /// Returns true if the list has changed.
    fn simplify_holds(&mut self, best: &mut Best) -> bool {
        let Shrinking { seed, observer, ref signature, runs, most_events, budget, .. } = *self;
        let first = best.clone();
        let failing = Failing::new(runs, (seed, &first.deviations), signature, observer);
        simplify_holds(&failing, (first.deviations.clone(), first.events), &mut |list| {
            if !(runs.is_below(100) && budget.allows(self.attempts)) {
                return false;
            }
            self.attempts += 1;
            let Verdict::FailsAt { cost, .. } = failing.verdict(list, most_events, &mut empty())
            else {
                return false;
            };
            observer.better(seed, list);
            *best = Best { deviations: list.to_vec(), events: cost };
            true
        })
    }

    /// Lowers the [`Burden`] of each deviation as far as possible. Returns true if the list has changed, and nothing
    /// if the budget has ended.
    fn plainer(&mut self, best: &mut Best) -> Option<bool> {
        let world = self.runs.world();
        let (settings, before) = (world.scenario().settings(), Burden::of(&best.deviations));
        for place in 0..best.deviations.len() {
            self.replace(best, place, &shortened)?;
            if settings.faults.drop && is_outage(&best.deviations[place]) {
                self.observer.attempt(self.seed, &best.deviations);
                self.runs.count(best.events);
                let mut losses = world.lost_messages(self.seed, &best.deviations);
                losses.truncate(MOST_LOSSES);
                self.replace(best, place, &|_| losses.clone())?;
            }
            self.replace(best, place, &|deviation| rounded(deviation, settings.storm))?;
        }
        Some(Burden::of(&best.deviations) < before)
    }

    /// Replaces a deviation by the first of its plainer versions that fails, and so on. Returns nothing if the budget
    /// has ended.
    fn replace(
        &mut self,
        best: &mut Best,
        place: usize,
        versions: &dyn Fn(&Deviation) -> Vec<Deviation>,
    ) -> Option<()> {
        let Shrinking { seed, observer, ref signature, runs, .. } = *self;
        let (mut tried, mut open) = (Vec::new(), versions(&best.deviations[place]).into_iter());
        while let Some(version) = open.next() {
            let mut list = best.deviations.clone();
            list[place] = version.clone();
            if Burden::of(&list) >= Burden::of(&best.deviations) || tried.contains(&version) {
                continue;
            }
            (runs.is_below(100) && self.budget.allows(self.attempts)).then_some(())?;
            self.attempts += 1;
            tried.push(version);
            let failing = Failing::new(runs, (seed, &best.deviations), signature, observer);
            let within = most_events(best.events).min(self.most_events);
            if let Verdict::FailsAt { cost, .. } = failing.verdict(&list, within, &mut empty()) {
                observer.better(seed, &list);
                open = versions(&list[place]).into_iter();
                *best = Best { deviations: list, events: cost };
            }
        }
        Some(())
    }

    /// A better list, in which another deviation replaces all of these, two of them, or one if the list then
    /// fails sooner.
    fn replacement(&mut self, best: &Best) -> Option<Vec<Deviation>> {
        let list = &best.deviations;
        let size = list.len();
        let mut without_all = once(Vec::new());
        let pairs = (0..size).flat_map(|place| (0..place).map(move |other| [other, place]));
        let mut without_two = pairs.map(|pair| without(list, &pair));
        let mut without_one = (0..size).map(|place| without(list, &[place]));
        let pairs = size * size.saturating_sub(1) / 2;
        // The passes would not accept a longer run as a failure.
        let within = within_events(best.events).min(self.most_events);
        self.cut(best, within)
            .or_else(|| self.one_more(best, (&mut without_all, usize::from(size > 2)), within))
            .or_else(|| self.one_more(best, (&mut without_two, pairs), within))
            .or_else(|| self.one_more(best, (&mut without_one, size), best.events))
    }

    /// True if a replacement may be looked for. The other half of the budget is for the passes, so that what is
    /// found becomes minimal, too.
    fn may_replace(&self, best: &Best) -> bool {
        self.runs.is_below(50)
            && self.patience.lasts(self.full_cost(best.events))
            && self.budget.half().allows(self.attempts)
    }

    /// The cost of a full search for one kind of replacement, with runs of so many events.
    fn full_cost(&self, events: u64) -> u64 {
        let cost = self.runs.world().cost(events);
        (REPLACEMENT_COST / cost).min(REPLACEMENT_EVENTS / events.max(1)) * cost
    }

    /// The number of runs of so many events that look for one kind of replacement.
    fn replacement_runs(&self, events: u64) -> usize {
        (self.patience.share(self.full_cost(events)) / self.runs.world().cost(events)) as usize
    }

    /// A list in which a cut replaces two successive faults, if it fails within this number of events.
    fn cut(&mut self, best: &Best, within: u64) -> Option<Vec<Deviation>> {
        let Shrinking { seed, observer, ref signature, runs, .. } = *self;
        let is_long = best.deviations.len() > SHORT_LIST && within <= LONGEST_RUN;
        if !is_long || !runs.world().scenario().settings().faults.cut || !self.may_replace(best) {
            return None;
        }
        let failing = Failing::new(runs, (seed, &best.deviations), signature, observer);
        let lists = lists_with_cut(&failing, best.events, &|| self.may_replace(best));
        let lists = lists.filter(|list| keeps_need(runs.world(), &best.deviations, list));
        for list in lists.take(self.replacement_runs(within)) {
            if !self.may_replace(best) {
                break;
            }
            self.attempts += 1;
            if matches!(failing.verdict(&list, within, &mut empty()), Verdict::FailsAt { .. }) {
                return Some(list);
            }
        }
        None
    }

    /// One of so many lists with one more deviation, if it fails before this number of events.
    ///
    /// There are more candidates than can be tried: the crash of a node is one at each moment, for each
    /// span. They are tried in a scattered order, since those that fail are often neighbours.
    fn one_more(
        &mut self,
        best: &Best,
        (bases, count): (&mut dyn Iterator<Item = Vec<Deviation>>, usize),
        before: u64,
    ) -> Option<Vec<Deviation>> {
        let each = self.replacement_runs(before).checked_div(count)?;
        if before > LONGEST_RUN || each == 0 {
            return None;
        }
        let Shrinking { seed, observer, ref signature, runs, .. } = *self;
        let failing = Failing::new(runs, (seed, &best.deviations), signature, observer);
        for base in bases.filter(|base| keeps_need(runs.world(), &best.deviations, base)) {
            let offers = Candidates::new(&failing, &base, before).offers(&[], before);
            // One run has listed the offers, and another one has kept snapshots.
            (0..2).for_each(|_| runs.count(before));
            let with = |place: &usize| [&base[..], &[offers[*place].deviation.clone()]].concat();
            let places = Vec::from_iter(scattered(offers.len()).take(each));
            for (nth, place) in places.iter().enumerate() {
                if !self.may_replace(best) {
                    return None;
                }
                self.attempts += 1;
                let ahead = &mut places[nth + 1..].iter().map(|place| (with(place), before));
                let list = with(place);
                if failing.fails_before(&list, before, ahead) {
                    return Some(list);
                }
            }
        }
        None
    }
}

/// Keeps the requests of all lists that were tried. The shrinker recognises these lists by the numbers of their
/// requests, and a world gives the number of a request that is not kept to another one.
#[derive(Default)]
#[expect(clippy::disallowed_types, reason = "its order is never used")]
struct TriedRequests(std::collections::HashSet<RequestNumber>);

impl TriedRequests {
    fn keep(&mut self, list: &[Deviation]) {
        for deviation in list {
            if let Deviation::Request { request, .. } = deviation {
                self.0.insert(request.clone());
            }
        }
    }
}

/// All positions of a list of this length, each once, with successive ones far apart.
fn scattered(length: usize) -> impl Iterator<Item = usize> {
    // Steps of the golden ratio spread over a circle most evenly.
    let section = (length as f64 * 0.618_033_988_749_895) as usize;
    let step = (section.max(1)..).find(|step| greatest_common_divisor(*step, length) == 1);
    let step = step.expect("one after a multiple of the length is one");
    (0..length).map(move |nth| nth * step % length)
}

fn greatest_common_divisor(a: usize, b: usize) -> usize {
    if b == 0 { a } else { greatest_common_divisor(b, a % b) }
}

#[cfg(test)]
mod tests {
    use super::scattered;

    #[test]
    fn each_place_is_met_once_and_the_first_ones_are_spread() {
        for length in 0..300 {
            let mut places = Vec::from_iter(scattered(length));
            let first = places[..length.min(10)].to_vec();
            places.sort_unstable();
            assert_eq!(places, Vec::from_iter(0..length));
            let near = |place| first.iter().any(|met| place + 40 >= *met && *met + 40 >= place);
            assert!(places.into_iter().all(near), "{length}: {first:?}");
        }
    }
}
