//! Holds a thread at each lock, clock and file that a request or an operator passes, while other requests and operators go on.
//!
//! A *trial* holds one thread, and may crash or isolate its node meanwhile. The recovery and the checks of a run cost as much as
//! several trials, so each run makes a series of them. A large server passes thousands of locks, so these runs are samples.
//!
//! | module | job |
//! |---|---|
//! | `places` | the callers that the runs without faults have passed, and their order |
//! | `series` | the schedule of one run |

mod places;
mod series;
#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, VecDeque};

use stormglass_machine::Rng;
use stormglass_simulator::internal::execution::{Observed, RunSpec, Schedule};
use stormglass_simulator::internal::steps::{Listing, PlaceKind};

use self::places::{Fault, Place, in_order};
use self::series::Series;
use super::general::operators;
use super::roles::{Roles, first_run, is_application};
use super::samples::{Samples, size_of_wave};
use super::trial::{Trial, spec_of};
use super::waves::Targets;
use crate::{Coverage, Proposal, Searcher, System};

/// Of the equal calls of a request or an operator, so many of the first ones are listed.
const PASSES: u32 = 4;
/// A campaign makes one of its runs for so many runs of the sweep, if the fault phase has room for only one trial.
const SWEPT_RUNS: u64 = 5;
/// A series of trials counts as so many of those runs.
const COST_OF_SERIES: u64 = 4;
/// Number of the trials of a store's place with one fault. The held thread may stop the others, or they may be too late.
const ATTEMPTS: usize = 4;
/// Most trials of a run. A longer run would take too long to shrink.
const TRIALS: usize = 12;
/// Number of the series between two lists. A list costs as much as a series.
const BETWEEN_LISTS: u64 = 6;
/// The share of its runs for a store, whose seeds seldom meet a short window, and that for any other system.
const SHARES: (u64, u64) = (400, 33);

#[derive(Clone, Copy, PartialEq)]
enum Wave {
    /// A cheap run shows whether the system is an application, whose databases need no test.
    Probe,
    /// The run without faults of the next subject.
    List,
    Trials,
}

/// The places of one subject that still need a trial with one fault.
struct Queue {
    fault: Fault,
    places: VecDeque<Place>,
    /// It gets one run for so many runs of a queue with the weight 1.
    weight: u64,
    runs: u64,
}

struct Holds {
    system: System,
    wave: Option<Wave>,
    /// Known after the probe, unless the system needs no holds.
    roles: Option<Roles>,
    /// Number of the subjects that have had their list.
    listed: usize,
    /// The keys of the listed steps.
    known: BTreeSet<u64>,
    queues: Vec<Queue>,
    samples: Samples,
    /// Number of the places, and of the proposed series.
    places: u64,
    series: u64,
}

pub(crate) fn searcher(system: &System) -> Option<Box<dyn Searcher>> {
    system.has_open_sweep().then_some(())?;
    let (wave, roles, listed, known, queues, samples, places, series) = Default::default();
    Some(Box::new(Holds {
        system: system.clone(),
        wave,
        roles,
        listed,
        known,
        queues,
        samples,
        places,
        series,
    }))
}

/// The runs without faults whose places get holds. One list has all requests, since it is expensive.
fn subjects(system: &System) -> impl Iterator<Item = Trial> {
    [Trial::of_all_types(system)].into_iter().chain(operators::trials(system))
}

fn listing(system: &System, trial: &Trial) -> RunSpec {
    // The list of an operator begins after the requests.
    let after_requests = system.types().min(if trial.operator.is_some() { u32::MAX } else { 1 });
    let listing =
        Listing { after_requests, first: PASSES, last: true, code: true, ..Listing::default() };
    RunSpec { listing: Some(listing), ..with_usual_settings(trial.schedule(system)) }
}

/// The other values of settings often make maintenance frequent. Its places would outnumber those of the requests, and its
/// work would repair the damage of earlier trials.
fn with_usual_settings(schedule: Schedule) -> RunSpec {
    spec_of(Schedule { has_usual_settings: true, ..schedule })
}

impl Holds {
    /// Queues the new places of a list.
    fn add_list(&mut self, observed: &mut Observed) -> Option<()> {
        let Holds { system, roles, listed, known, .. } = self;
        let (roles, operator) = (roles.as_ref()?, subjects(system).nth(*listed - 1)?.operator);
        let places = places::of_list((system, roles), operator, observed, known);
        // All operators together get half as many runs as the requests.
        let weight = operator.map_or(1, |_| 2 * system.workload.operators.len() as u64);
        let attempts = if roles.is_store { ATTEMPTS } else { 1 };
        for (fault, stream) in Fault::ALL.into_iter().zip(0..) {
            let fitting = places.iter().filter(|it| fault.fits(system, roles, it.node()));
            let rng = &mut Rng::new(system.first_seed, "order of holds", stream);
            let (places, weight) =
                (in_order(fitting, (fault, attempts), rng), weight * fault.weight());
            self.queues.push(Queue { fault, places, weight, runs: 0 });
        }
        self.places += places.len() as u64;
        Some(())
    }

    /// The next run of the queue whose turn it is.
    fn next_series(&mut self) -> Option<RunSpec> {
        let open = self.queues.iter_mut().filter(|it| !it.places.is_empty());
        let queue = open.min_by_key(|it| (it.runs + 1) * it.weight)?;
        let rng = Rng::new(self.system.first_seed, "series of holds", self.series);
        let mut series = Series::new(&self.system, self.roles.as_ref()?, queue.fault, rng);
        // Each reading of a clock costs a trap, until the last hold at a clock.
        let next = queue.places.len().min(TRIALS);
        queue.places.make_contiguous()[..next].sort_by_key(|it| it.caller.kind != PlaceKind::Clock);
        for _ in 0..next {
            let Some(place) = queue.places.pop_front_if(|it| series.has_room_for(it)) else {
                break;
            };
            series.add(&place);
        }
        (queue.runs, self.series) = (queue.runs + 1, self.series + 1);
        Some(with_usual_settings(series.finish()))
    }
}

impl Searcher for Holds {
    fn propose(&mut self) -> Vec<Proposal> {
        let unlisted = subjects(&self.system).nth(self.listed).filter(|_| self.roles.is_some());
        let has_places = self.queues.iter().any(|it| !it.places.is_empty());
        let is_due = self.series >= self.listed as u64 * BETWEEN_LISTS;
        let (wave, spec) = match (self.wave, unlisted) {
            (None, _) => (Wave::Probe, first_run(&self.system)),
            (Some(_), Some(subject)) if is_due || !has_places => {
                self.listed += 1;
                (Wave::List, listing(&self.system, &subject))
            }
            _ => {
                let runs =
                    (0..size_of_wave(self.series)).map_while(|_| self.next_series()).collect();
                self.wave = Some(Wave::Trials);
                return self
                    .samples
                    .begin_wave(runs, Targets::default().add("threads are held under load"));
            }
        };
        self.wave = Some(wave);
        vec![Proposal::sample(spec, None)]
    }

    fn observe(&mut self, position: usize, observed: &mut Observed, has_failed: bool) {
        match self.wave {
            Some(Wave::Trials) => self.samples.observe(&self.system, position, &observed.outcome),
            _ if has_failed => observed.steps.clear(),
            Some(Wave::Probe) if is_application(&self.system, &observed.steps) => {}
            Some(Wave::Probe) => self.roles = Some(Roles::of(&self.system, observed.steps.iter())),
            Some(Wave::List) => _ = self.add_list(observed),
            None => {}
        }
    }

    fn coverage(&self) -> Coverage {
        Coverage { held: self.places, ..Coverage::default() }
    }

    fn share(&self) -> u64 {
        if self.roles.as_ref().is_some_and(|it| it.is_store) { SHARES.0 } else { SHARES.1 }
    }

    fn most_runs(&self, of_sweep: u64) -> u64 {
        let System { workload, settings, .. } = &self.system;
        let is_long = self.system.latest() > settings.storm && !workload.is_drawn;
        of_sweep / SWEPT_RUNS / if is_long { COST_OF_SERIES } else { 1 }
    }
}
