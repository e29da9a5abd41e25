//! Removes deviations from a failing run, and keeps the times of the others unless a move allows a removal.
//!
//! Most runs of a whole shrinking come after its last removal, and only make times earlier and shorter. If each run
//! takes a second, a campaign leaves those to `shrink LOG`.
//!
//! Counted faults follow their [anchors](stormglass_simulator::internal::Anchor), so that a removal does not move them.

mod guesses;
mod holds;
mod prefix;
mod suspicion;

use std::collections::{BTreeMap, BTreeSet};
use std::iter::{empty, from_fn};
use std::time::Duration;

use stormglass_replay::internal::{Clues, Role};
use stormglass_replay::most_events;
use stormglass_shrinker::Budget;
use stormglass_simulator::internal::Anchors;
use stormglass_simulator::{Deviation, Outcome, Replayed};

use self::guesses::{Item, List, cores, guesses, touched_by};
use self::suspicion::Suspicion;
use super::candidates::Failing;
use super::helper::{Made, Mode};
use super::observer::Observer;
use super::runs::Runs;
use super::shrunk::{ShrunkLog, ShrunkSize, Size};
use crate::clock::Stopwatch;
use crate::needs::Severity;
use crate::tested::Tested;

/// So few requests are removed one by one, and get no roles.
const FEW_REQUESTS: usize = 4;
/// A summary runs a log of at most so many deviations without each of them.
pub(super) const FEW: usize = 10;

/// A list of so few deviations is shrunk fastest by removing each one.
const LARGEST_CORE: usize = 6;
/// Long lists are nearly the same if one has at most so many further deviations.
const SIMILAR: usize = 2;

/// Removals stall if so many runs in a row pass.
const STALLED: usize = 4;

/// The usual number of runs for a list of this length.
pub(super) fn expected_runs(deviations: usize) -> u64 {
    2 + 6 * u64::from(deviations.max(1).ilog2())
}

/// Shrinks an expensive run. Returns nothing if it does not fail.
pub(super) fn remove_only(
    (scenario, runs): (Tested<'_>, &Runs<'_>),
    (seed, plan): (u64, Vec<Deviation>),
    clues: Option<Clues>,
    budget: Budget<'_>,
    observer: &dyn Observer,
) -> Option<ShrunkLog> {
    let (watch, world) = (Stopwatch::start(), runs.world());
    world.scenario().hooks().prepare_shrinking(seed);
    let Clues { replayed: Replayed { outcome, matched }, anchors, roles, symptom } =
        clues.unwrap_or_else(|| Clues::of(world, seed, &plan));
    runs.keep(symptom);
    let (signature, events) = (outcome.failure.as_ref()?.signature(), outcome.events);
    let before = Size { deviations: plan.len(), events };
    let keep_going = || runs.is_below(100) && budget.allows(0);
    let failing = Failing::new(runs, (seed, &plan), &signature, observer);
    let items = plan.iter().zip(anchors).map(|(it, anchor)| Item::new(world, it.clone(), anchor));
    let mut removal = Removal {
        failing: &failing,
        budget: budget.keep_going(&keep_going),
        most_events: most_events(events),
        best: items.enumerate().collect(),
        unused: (0..plan.len()).filter(|it| !matched[*it]).collect(),
        outcome,
        passing: Vec::new(),
        attempts: 0,
    };
    removal.run(&roles);
    let (plan, attempts) = (plan_of(&removal.best), removal.attempts);
    let log = match observer.needs_story() {
        true => scenario.log_of(world, seed, plan, None),
        false => world.bare_log(seed, plan, removal.outcome),
    }?;
    let (after, elapsed_s) = (Size::of(&log), watch.elapsed().as_secs_f64());
    let minimal = after.deviations == 0;
    Some(ShrunkLog { log, size: ShrunkSize { before, after, attempts, elapsed_s, minimal } })
}

fn plan_of(list: &List) -> Vec<Deviation> {
    list.values().map(|item| item.deviation.clone()).collect()
}

fn mode_of(list: &List) -> Mode {
    let anchors = Anchors::from_iter(list.values().map(|item| item.anchor));
    if anchors.iter().any(Option::is_some) { Mode::Anchored(anchors) } else { Mode::Plain }
}

fn without(list: &List, positions: &[usize]) -> List {
    let mut rest = list.clone();
    rest.retain(|position, _| !positions.contains(position));
    rest
}

struct Removal<'r> {
    failing: &'r Failing<'r>,
    budget: Budget<'r>,
    most_events: u64,
    best: List,
    /// Its deviations that have not taken effect, such as the requests after the violation.
    unused: Vec<usize>,
    /// The end of its run.
    outcome: Outcome,
    /// The lists that have not failed.
    passing: Vec<List>,
    attempts: u64,
}

impl Removal<'_> {
    fn run(&mut self, roles: &[Option<Role>]) {
        // A forgotten connection that stayed could replace the cause of this failure.
        self.remove(&self.positions(|it| it.severity == Severity::Forgotten));
        if !self.keep_core() {
            self.assign(roles);
            self.remove_in_groups();
        }
        if self.best.len() <= FEW {
            // The summary needs the last round of these runs, too, and a log has no anchors.
            self.best.values_mut().for_each(|item| item.anchor = None);
            while self.remove_each() || self.replace_holds() {}
            if self.simplify_holds() {
                while self.remove_each() {}
            }
        }
    }

    /// Adopts the first of the [cores] that fails.
    fn keep_core(&mut self) -> bool {
        let mut cores = cores(&without(&self.best, &self.unused), self.end_of_faults()).into_iter();
        cores.any(|it| it.len() <= LARGEST_CORE && self.adopt(it, &mut empty()))
    }

    /// Faults come before requests, since the needed faults show which requests matter.
    fn remove_in_groups(&mut self) {
        self.guess();
        let decisive = self.keep_failing_prefix();
        self.loosen_crashes();
        self.remove_faults(decisive);
        if self.keep_core() {
            return;
        }
        self.loosen_crashes();
        self.remove_earlier_requests();
        self.remove_requests();
        self.remove(&self.positions(|it| matches!(it.deviation, Deviation::Clock(_))));
        while self.best.len() > FEW && (self.remove_each() || self.replace_holds()) {}
    }

    fn positions(&self, is_wanted: impl Fn(&Item) -> bool) -> Vec<usize> {
        self.best.iter().filter(|it| is_wanted(it.1)).map(|it| *it.0).collect()
    }

    fn end_of_faults(&self) -> Duration {
        self.end_of_faults_in(&self.best)
    }

    fn end_of_faults_in(&self, list: &List) -> Duration {
        Deviation::end_of_faults(&plan_of(list), &self.failing.world.scenario().settings())
    }

    /// Gives the requests their roles in the first run, unless they are few.
    fn assign(&mut self, roles: &[Option<Role>]) {
        if self.positions(Item::is_request).len() > FEW_REQUESTS {
            self.best.iter_mut().for_each(|(position, item)| item.role = roles[*position]);
        }
    }

    /// Adopts the first guess that fails.
    fn guess(&mut self) {
        let used = without(&self.best, &self.unused);
        let mut guesses = guesses(&used, self.end_of_faults());
        // The unused deviations go with the next removal.
        guesses.retain(|it| *it != used);
        for (nth, guess) in guesses.iter().enumerate() {
            if self.adopt(guess.clone(), &mut guesses[nth + 1..].iter().cloned()) {
                break;
            }
        }
    }

    /// Lets crashes come at their times, and not within certain steps. They then need no request that causes the step.
    fn loosen_crashes(&mut self) {
        let mut list = self.best.clone();
        for item in list.values_mut() {
            if let Deviation::Crash(crash) = &mut item.deviation {
                crash.after_effects = None;
            }
        }
        self.adopt(list, &mut empty());
    }

    /// The faults by their kinds. Each kind is as suspect as any other, so that hundreds of late packets count as much as one crash.
    fn kinds_of_faults(&self) -> Vec<Vec<usize>> {
        let mut kinds = BTreeMap::<_, Vec<_>>::new();
        for position in self.positions(|it| !it.is_request() && !it.is_setting()) {
            let Item { deviation, severity, .. } = &self.best[&position];
            kinds.entry((deviation.variant(), *severity)).or_default().push(position);
        }
        kinds.into_values().collect()
    }

    /// Removes the needless faults, apart from the last one of the shortest failing prefix.
    fn remove_faults(&mut self, decisive: Option<usize>) {
        let (kinds, mut suspicion) = (self.kinds_of_faults(), Suspicion::default());
        kinds.iter().for_each(|kind| suspicion.add(kind, 1.0 / kinds.len() as f64));
        match decisive {
            Some(decisive) => suspicion.retain(|it| it != decisive),
            // The last round of single removals shows if even the last fault is needless.
            None => suspicion.passes_without(kinds.concat()),
        }
        if !self.remove_by(&mut suspicion, STALLED) {
            // A race may need most of its faults. The requests far from them are then the easier gain.
            let mut bystanders = Suspicion::default();
            let (group, expected) = &self.requests_by_suspicion()[0];
            bystanders.add(group, *expected);
            self.remove_by(&mut bystanders, STALLED);
            self.remove_by(&mut suspicion, usize::MAX);
        }
    }

    fn remove_requests(&mut self) {
        let mut suspicion = Suspicion::default();
        let groups @ [_, (last, _), ..] = &self.requests_by_suspicion();
        groups.iter().for_each(|(group, expected)| suspicion.add(group, *expected));
        suspicion.add(&self.idle_knobs(), 0.1);
        // The last round of single removals shows if the failure needs none of the last requests.
        suspicion.passes_without(last.clone());
        self.remove_by(&mut suspicion, usize::MAX);
    }

    /// The knobs that change neither the start nor any fault. A removal in the last round would repeat all runs of that round.
    fn idle_knobs(&self) -> Vec<usize> {
        let mut knobs = self
            .positions(|it| matches!(&it.deviation, Deviation::Knob(it) if it.changes_only_end()));
        let last = self.time_of_faults().map(|it| *it.end());
        knobs.retain(|it| last < Some(self.end_of_faults_in(&without(&self.best, &[*it]))));
        knobs
    }

    /// Groups of requests, each with the number of them that the failure probably needs. The first meets no fault.
    fn requests_by_suspicion(&self) -> [(Vec<usize>, f64); 4] {
        let touched =
            BTreeSet::from_iter(self.best.values().flat_map(|it| touched_by(it, &self.best)));
        let faults = self.positions(|it| !it.is_request() && it.span().is_some()).len() as f64;
        let (mut requests, end) = (self.positions(Item::is_request), self.end_of_faults());
        // The removal of a late request changes nothing before it.
        requests.sort_by_key(|it| self.best[it].deviation.at());
        let [mut bystanders, mut last, mut struck, mut named]: [Vec<usize>; 4] = Default::default();
        for position in requests {
            match &self.best[&position] {
                request if request.is_named() => named.push(position),
                _ if touched.contains(&position) => struck.push(position),
                request if request.is_last(end) => last.push(position),
                _ => bystanders.push(position),
            }
        }
        [(bystanders, 0.4), (last, 0.5), (struck, faults), (named, 4.0)]
    }

    /// Removes suspects until each is known to be needed. Returns false if so many runs in a row have passed before.
    fn remove_by(&mut self, suspicion: &mut Suspicion, patience: usize) -> bool {
        let mut passed = 0;
        while passed < patience {
            suspicion.retain(|it| self.best.contains_key(&it));
            let removal = suspicion.clear(&self.unused).next_removal();
            let Some(removal) = removal.filter(|_| self.budget.allows(self.attempts)) else {
                return true;
            };
            let (best, mut otherwise) = (self.best.clone(), suspicion.clone());
            otherwise.passes_without(removal.clone());
            let ahead = &mut from_fn(|| {
                let next = otherwise.next_removal()?;
                let list = without(&best, &next);
                otherwise.passes_without(next);
                Some(list)
            });
            if self.adopt(without(&best, &removal), ahead) {
                suspicion.fails_without_some();
                passed = 0;
            } else {
                suspicion.passes_without(removal);
                passed += 1;
            }
        }
        false
    }

    /// Tries the list without each single deviation. Returns true if one was needless.
    fn remove_each(&mut self) -> bool {
        let mut all = self.positions(|_| true);
        all.retain(|it| self.best.len() <= FEW || !self.was_needed(*it));
        all.sort_by_key(|it| self.best[it].is_setting());
        all.into_iter().rev().filter(|it| self.remove(&[*it])).count() > 0
    }

    /// True if nearly the same list has passed without this one deviation. Otherwise each late removal from a long list
    /// would cost a run for each of its other deviations.
    fn was_needed(&self, position: usize) -> bool {
        self.passing.iter().any(|list| {
            let missing = self.best.keys().filter(|it| !list.contains_key(it));
            list.len() < self.best.len() + SIMILAR && missing.eq([&position])
        })
    }

    fn remove(&mut self, positions: &[usize]) -> bool {
        self.adopt(without(&self.best, positions), &mut empty())
    }

    /// Makes a list the best one if it fails in the same way. The lists `ahead` are probably tried if it passes.
    fn adopt(&mut self, list: List, ahead: &mut dyn Iterator<Item = List>) -> bool {
        self.adopt_in(mode_of, list, ahead)
    }

    /// [Adopts](Removal::adopt) a list, whose counted faults the run finds in a given way.
    fn adopt_in(
        &mut self,
        mode_of: fn(&List) -> Mode,
        list: List,
        ahead: &mut dyn Iterator<Item = List>,
    ) -> bool {
        if list == self.best || self.passing.contains(&list) || !self.budget.allows(self.attempts) {
            return false;
        }
        self.attempts += 1;
        let (&Failing { seed, runs, observer, .. }, most) = (self.failing, self.most_events);
        let plan = plan_of(&list);
        observer.attempt(seed, &plan);
        let ahead = &mut ahead.map(|list| (plan_of(&list), most, mode_of(&list)));
        let Made { outcome, matched, anchors, .. } =
            runs.make(seed, (&plan, most, &mode_of(&list)), ahead);
        let (numbered, unused) = numbered(&list, &matched, &anchors);
        let plan = plan_of(&numbered);
        if !outcome.failure.as_ref().is_some_and(|it| self.failing.is_same(it, &plan)) {
            self.passing.push(list);
            return false;
        }
        observer.fails(seed, &plan, &outcome);
        observer.better(seed, &plan);
        (self.best, self.unused, self.outcome) = (numbered, unused, outcome);
        true
    }
}

/// Gives the counted faults of a list the numbers of their steps in its run. Also returns the deviations that have had no effect.
fn numbered(list: &List, matched: &[bool], anchors: &Anchors) -> (List, Vec<usize>) {
    let (mut numbered, mut unused) = (List::new(), Vec::new());
    for ((index, (position, mut item)), has_matched) in
        list.clone().into_iter().enumerate().zip(matched)
    {
        match anchors.get(index).copied().flatten().zip(item.deviation.nth_mut()) {
            Some((anchor, nth)) => (*nth, item.anchor) = (anchor.nth, Some(anchor)),
            // Its step has not come, so it has no number.
            None if item.anchor.is_some() && !has_matched => continue,
            None => {}
        }
        unused.extend((!has_matched).then_some(position));
        numbered.insert(position, item);
    }
    (numbered, unused)
}
