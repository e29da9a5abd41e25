//! The candidates for a smaller list of deviations: those that could happen in the run, those of its
//! log, and simpler versions of these.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_replay::AnyWorld;
use stormglass_shrinker::{Run, Space, Verdict};
use stormglass_simulator::{Deviation, Failure, Menu, Replayed, RequestNumber, Signature};

use super::item::{DeviationItem, simpler};
use super::observer::Observer;
use super::runs::{Ahead, Runs};
use crate::needs::any_forgets;
use crate::progress::Counting;

/// Most versions of one deviation of the log that are candidates. Those closest to it come first.
const MOST_VERSIONS: usize = 64;
/// The same for a request, each version of which is a candidate at every moment.
const MOST_REQUESTS: usize = 8;

/// A failing run.
pub(crate) struct Failing<'w> {
    pub(crate) world: &'w (dyn AnyWorld + 'w),
    pub(crate) seed: u64,
    /// Property and cause of the failure.
    pub(crate) signature: &'w Signature,
    pub(crate) deviations: &'w [Deviation],
    pub(crate) observer: &'w dyn Observer,
    pub(crate) runs: &'w Runs<'w>,
}

impl<'w> Failing<'w> {
    pub(crate) fn new(
        runs: &'w Runs<'w>,
        (seed, deviations): (u64, &'w [Deviation]),
        signature: &'w Signature,
        observer: &'w dyn Observer,
    ) -> Self {
        Failing { world: runs.world(), seed, signature, deviations, observer, runs }
    }

    /// Runs a list. If it fails in the same way, returns the number of its events, and the deviations
    /// that took effect.
    pub(crate) fn verdict(&self, list: &[Deviation], most_events: u64, ahead: Ahead) -> Verdict {
        self.observer.attempt(self.seed, list);
        let Replayed { outcome, matched } = self.runs.replay(self.seed, list, most_events, ahead);
        match &outcome.failure {
            Some(failure) if self.is_same(failure, list) => {
                self.observer.fails(self.seed, list, &outcome);
                let used = matched.iter().enumerate().filter(|(_, matched)| **matched);
                let used = used.map(|(position, _)| position).collect();
                Verdict::FailsAt { cost: outcome.events, used }
            }
            _ => Verdict::Passes,
        }
    }

    /// Runs a list that adds one of the latest [offers](Space::offers) to their base. Returns true if it fails in
    /// the same way before this number of events.
    pub(crate) fn fails_before(&self, list: &[Deviation], events: u64, ahead: Ahead) -> bool {
        self.observer.attempt(self.seed, list);
        let outcome = self.runs.extend(self.seed, list, events, ahead);
        outcome.events < events
            && outcome.failure.is_some_and(|failure| self.is_same(&failure, list))
    }

    /// Returns true if a list fails in the same way. One without [`Deviation::Beyond`] must not have clocks
    /// beyond tolerance. With a first forgotten connection, it would be [another failure](crate::needs),
    /// and likewise without the symptom of the first run.
    pub(super) fn is_same(&self, failure: &Failure, list: &[Deviation]) -> bool {
        let concealed = || {
            let bounds = self.world.scenario().settings().faults;
            Deviation::goes_beyond(self.deviations)
                && !Deviation::goes_beyond(list)
                && !list.iter().all(|deviation| bounds.allow_clock(deviation))
        };
        let has_new_need =
            || any_forgets(self.world, list) && !any_forgets(self.world, self.deviations);
        failure.signature() == *self.signature
            && !concealed()
            && !has_new_need()
            && self.runs.shows_symptom(self.seed, list)
    }
}

/// Lists of candidates, each added to a base.
pub(crate) struct Candidates<'w> {
    failing: &'w Failing<'w>,
    base: &'w [Deviation],
    within_events: u64,
    /// The deviations of the log and their simpler versions.
    own: Vec<Deviation>,
    /// The requests of the log and their simpler versions, each with its client.
    requests: Vec<(u32, RequestNumber)>,
    list: Vec<Deviation>,
    /// The list for which candidates were last listed. The next runs are mostly this one with one more
    /// deviation.
    stem: Option<Vec<Deviation>>,
    progress: Counting,
}

impl<'w> Space<DeviationItem<'w>> for Candidates<'w> {
    fn run(&mut self, items: &[DeviationItem<'w>], below: u64) -> Run {
        self.take(items);
        self.progress.one_more(items.len());
        let most = self.within_events.min(below);
        let Failing { seed, world, .. } = *self.failing;
        let stem = self.stem.as_ref().zip(self.list.split_last());
        let outcome = match stem {
            Some((stem, (last, before))) if before == stem => world.replay_with(last, most),
            _ => world.replay(seed, &self.list, most).outcome,
        };
        let same =
            outcome.failure.is_some_and(|failure| self.failing.is_same(&failure, &self.list));
        Run { which: outcome.chain, cost: same.then_some(outcome.events) }
    }

    fn offers(&mut self, items: &[DeviationItem<'w>], below: u64) -> Vec<DeviationItem<'w>> {
        self.take(items);
        let (seed, most) = (self.failing.seed, self.within_events.min(below));
        let world = self.failing.world;
        let Menu { deviations, moments } = world.menu(seed, &self.list, most);
        world.keep_checkpoints(seed, &self.list, most);
        self.stem = Some(self.list.clone());
        let is_asked = |offer: &Deviation<_>| {
            let asked = client_and_nth(offer);
            asked.is_some() && self.list.iter().any(|one| client_and_nth(one) == asked)
        };
        let mut offers: Vec<_> = self.own.iter().filter(|own| !is_asked(own)).cloned().collect();
        offers.extend(deviations);
        self.ask(&moments, &mut offers);
        offers.into_iter().map(|deviation| DeviationItem { deviation, world }).collect()
    }
}

impl<'w> Candidates<'w> {
    pub(crate) fn new(failing: &'w Failing<'w>, base: &'w [Deviation], within_events: u64) -> Self {
        let own = with_simpler(failing.world, failing.deviations);
        let requests = requests(failing.world, failing.deviations);
        let (list, stem, progress) = (Vec::new(), None, Counting::new(false));
        Candidates { failing, base, within_events, own, requests, list, stem, progress }
    }

    pub(crate) fn show(&mut self, progress: Counting) {
        self.progress = progress;
    }

    /// Sets the list that is run next.
    fn take(&mut self, items: &[DeviationItem<'w>]) {
        self.list.clear();
        self.list.extend_from_slice(self.base);
        self.list.extend(items.iter().map(|item| item.deviation.clone()));
        self.failing.observer.attempt(self.failing.seed, &self.list);
    }

    /// Adds each request at each moment of each node. Its number among the requests of its client is the
    /// first one in the log that is not in the list: any would do.
    fn ask(&self, moments: &[(NodeId, Duration)], offers: &mut Vec<Deviation>) {
        for (client, request) in &self.requests {
            let of_client = |deviation: &Deviation<_>| {
                let (_, nth) = client_and_nth(deviation).filter(|(of, _)| of == client)?;
                Some(nth)
            };
            let asked: BTreeSet<u32> = self.list.iter().filter_map(of_client).collect();
            let in_log = self.failing.deviations.iter().filter_map(of_client);
            let Some(nth) = in_log.filter(|nth| !asked.contains(nth)).min() else { continue };
            offers.extend(moments.iter().map(|&(node, at)| {
                let (client, request) = (*client, request.clone());
                Deviation::Request { client, nth, at, node, request }
            }));
        }
    }
}

/// The client and the number of a request; nothing for other deviations.
fn client_and_nth<R>(deviation: &Deviation<R>) -> Option<(u32, u32)> {
    match deviation {
        Deviation::Request { client, nth, .. } => Some((*client, *nth)),
        _ => None,
    }
}

/// The requests of a list and their simpler versions, each once for each client.
fn requests(world: &dyn AnyWorld, deviations: &[Deviation]) -> Vec<(u32, RequestNumber)> {
    let mut all: Vec<(u32, RequestNumber)> = Vec::new();
    for deviation in deviations {
        let Deviation::Request { client, request, .. } = deviation else { continue };
        let mut versions = vec![request.clone()];
        closure(&mut versions, MOST_REQUESTS, |request| world.simpler(request));
        for request in versions {
            if !all.contains(&(*client, request.clone())) {
                all.push((*client, request));
            }
        }
    }
    all
}

/// The deviations of a list and their simpler versions.
fn with_simpler(world: &dyn AnyWorld, deviations: &[Deviation]) -> Vec<Deviation> {
    let mut all = Vec::new();
    for deviation in deviations {
        let mut versions = vec![deviation.clone()];
        closure(&mut versions, MOST_VERSIONS, |deviation| simpler(deviation, world));
        all.append(&mut versions);
    }
    all
}

/// Adds simpler versions, and simpler versions of these, until there are `most`.
pub(crate) fn closure<T: PartialEq>(all: &mut Vec<T>, most: usize, simpler: impl Fn(&T) -> Vec<T>) {
    let mut next = 0;
    while next < all.len() && all.len() < most {
        for one in simpler(&all[next]) {
            if all.len() < most && !all.contains(&one) {
                all.push(one);
            }
        }
        next += 1;
    }
}

/// A list without the items at these positions.
pub(crate) fn without<T: Clone>(all: &[T], places: &[usize]) -> Vec<T> {
    let kept = all.iter().enumerate().filter(|(place, _)| !places.contains(place));
    kept.map(|(_, one)| one.clone()).collect()
}
