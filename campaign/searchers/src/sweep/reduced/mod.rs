//! The reduced sweep of an application: faults at its durable effects, and a probe at each other statement.
//!
//! All errors between two effects leave the same data, unless the application catches them. A *probe* looks for that: it breaks
//! a statement, and ends with the next answer. Only a new reaction gets a whole run.
//!
//! | module | job |
//! |---|---|
//! | `trace` | finds the statements and the effects among the steps |
//! | `commits` | the commits that a database shows by its syncs |
//! | `services` | the requests between two services that cause effects |
//! | `uses` | one use of a request |
//! | `plan` | the runs that its work gets |
//! | `passes` | the order of the runs, and the runs that are brief |
//! | `variations` | the runs in which a user leaves the course of a flow |
//! | `links` | the runs that each connection between two nodes gets once |
//! | `embedded` | the crashes between two commits of SQLite |
//! | `reactions` | the classes of errors |
//! | `cells` | the place of each run in the table of a report |
//! | `gaps` | the places at which it gives up |

mod cells;
mod commits;
mod embedded;
mod gaps;
mod links;
mod passes;
mod plan;
mod reactions;
mod services;
#[cfg(test)]
mod tests;
mod trace;
mod uses;
mod variations;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_simulator::internal::execution::{End, Observed};
use stormglass_simulator::internal::steps::{Step, Way};
use stormglass_simulator::internal::strategy::whole_millis;

use self::gaps::Gaps;
use self::links::Links;
use self::reactions::{Phase, Reaction, Site, has_effect};
use self::trace::Item;
pub(super) use self::trace::{drop_needless, has_stock_database};
use self::uses::Use;
use super::lists::Listed;
use super::procedures::procedures;
use super::trial::Trial;
use super::waves::{Planned, Targets};
use crate::searcher::{RESTART, WHOLE};
use crate::{Claim, Coverage, Hazard, Pass, System};

/// The time from the end of a first use to the beginning of a later one.
const PAUSE: Duration = Duration::from_millis(500);

/// A run of the first wave, with the runs that may follow from its result.
struct Entry {
    run: Planned,
    /// The work that its fault hits.
    item: Option<Item>,
    pass: Pass,
    /// The number of the earlier predictions of its kind, if its list predicts a bug.
    prediction: Option<usize>,
    /// The place of its error, if it lists the reaction.
    site: Option<Site>,
    /// Its work runs changed code.
    is_changed: bool,
    /// Its work is a message of an opaque protocol, which may write nothing.
    may_be_read: bool,
    follow_up: Option<(FollowUp, Planned)>,
    /// For a probe, the run that repeats its error.
    repetition: Option<Planned>,
}

/// The kinds of runs that follow an entry which has passed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FollowUp {
    /// The whole run of a probe, if its reaction is new.
    OfProbe,
    /// The whole run of a brief one.
    Whole,
    /// The kill after the effect whose answer the entry loses.
    Kill,
    /// That kill, if the reaction to the lost answer has an effect. Otherwise both leave the same data.
    KillAfterReaction,
}

impl Entry {
    fn of(run: Planned) -> Entry {
        Entry {
            run,
            item: None,
            pass: Pass::Rest,
            prediction: None,
            site: None,
            is_changed: false,
            may_be_read: false,
            follow_up: None,
            repetition: None,
        }
    }

    fn is_probe(&self) -> bool {
        self.run.spec.end == End::Reaction
    }

    fn next_run(&self) -> Option<&Planned> {
        self.follow_up.as_ref().map(|(_, run)| run)
    }

    fn is_followed_by(&self, kind: FollowUp) -> bool {
        self.follow_up.as_ref().is_some_and(|(its, _)| *its == kind)
    }
}

#[derive(Default)]
pub(super) struct Reduction {
    /// The later use of each type of request that has one.
    later: BTreeMap<u32, (Trial, Listed)>,
    /// The uses for which a variation has prepared the system, by its position.
    prepared: BTreeMap<u32, (Trial, Listed)>,
    /// The keys of the steps of the idle system.
    idle: BTreeSet<u64>,
    claims: Vec<Claim>,
    gaps: Gaps,
    entries: Vec<Entry>,
    /// The topics that have had a run, or will get one.
    covered: BTreeSet<Topic>,
    /// The runs that may follow. One with a topic is needless if that is covered.
    follow_ups: Vec<(Option<Topic>, Planned)>,
}

/// The errors for which one run can stand.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Topic {
    /// The [class](Reaction::class) of an error that gets a whole run.
    Class(u64),
    /// The [path](Reaction::path) of an error that is repeated.
    Path(u64),
}

impl Reduction {
    /// Returns nothing unless the system is an application. The steps of a server under test all count.
    pub(super) fn of(system: &System, lists: &[Listed]) -> Option<Reduction> {
        let all = Vec::from_iter(lists.iter().flat_map(|it| it.steps.iter().cloned()));
        let is_application =
            system.workload.is_self_contained || system.types() > 0 && has_stock_database(&all);
        let idle = lists[0].steps.iter().map(|it| it.id.key).collect();
        is_application.then(|| Reduction { idle, ..Reduction::default() })
    }

    /// The runs without faults in which each type of request is used a second time.
    pub(super) fn later_uses(system: &System, lists: &[Listed]) -> Vec<Trial> {
        let trial = |(listed, request): (&Listed, u32)| {
            let later = Some(whole_millis(listed.took().filter(|_| listed.is_whole)?) + PAUSE);
            Some(Trial { request: Some(request), later, is_alone: true, ..Trial::default() })
        };
        let plain = Vec::from_iter(lists[1..].iter().zip(0..).filter_map(trial));
        let prepared = variations::prepared(system, &plain);
        [plain, prepared].concat()
    }

    pub(super) fn add_later_use(&mut self, request: u32, later: (Trial, Listed)) {
        if later.1.is_whole {
            match later.0.variation {
                Some(variation) => self.prepared.insert(variation, later),
                None => self.later.insert(request, later),
            };
        }
    }

    /// The first wave. Changed code has its first two passes before all other code.
    ///
    /// In each pass, the predicted bugs come first, and the messages that may be reads come last. The other runs follow in the
    /// order of their faults, so that each continues from a snapshot of the one before.
    pub(super) fn plan(
        &mut self,
        system: &System,
        lists: &[Listed],
        targets: &mut Targets,
    ) -> Vec<Planned> {
        let ([early, late], mut links) = (procedures(system, targets), Links::default());
        let (mut all, mut beginnings) = (Vec::new(), BTreeSet::new());
        self.find_missing_uses(system, lists);
        let gaps = &mut self.gaps;
        for request in (0..system.types()).map(Some).chain([None]) {
            let listed = &lists[request.map_or(0, |it| it as usize + 1)];
            let first = Use::new(
                system,
                lists,
                Trial { request, is_alone: true, ..Trial::default() },
                listed,
            );
            let later = request.and_then(|it| self.later.get(&it));
            let later = later.map(|(trial, listed)| Use::new(system, lists, trial.clone(), listed));
            let shared = first.shared_steps(&mut beginnings);
            let mut own = first.entries(later.as_ref(), shared, targets, gaps);
            // The other work that only a first use has would not come again.
            let reconnects = |it: &Entry| it.site.is_some_and(|it| it.phase == Phase::Connecting);
            for entry in own.iter_mut().filter(|it| later.is_some() && !reconnects(it)) {
                entry.repetition = None;
            }
            own.extend(later.iter().flat_map(|it| it.entries(None, shared, targets, gaps)));
            own.extend(later.iter().chain([&first]).flat_map(|it| links.entries(it, targets)));
            own.sort_by_key(|it| (it.run.trial.later.is_some(), it.run.trial.faults[0].at));
            let prepared = self.prepared.values().filter(|it| it.0.request == request);
            own.extend(prepared.flat_map(|(trial, listed)| {
                Use::new(system, lists, trial.clone(), listed).last_races(targets, gaps)
            }));
            let effects = request.map(|it| first.claim(it, later.as_ref(), shared));
            let steps = later.iter().chain([&first]).flat_map(|it| it.steps());
            self.claims.extend(effects.map(|it| claim(it, &own, steps)));
            all.extend(own);
        }
        all.sort_by_key(|it| it.prediction.unwrap_or(usize::MAX));
        let scripts = variations::alone(system, targets).into_iter();
        self.entries = scripts
            .map(|run| Entry { pass: Pass::Races, ..Entry::of(run) })
            .chain(early.into_iter().map(Entry::of))
            .chain(all)
            .chain(late.into_iter().map(Entry::of))
            .collect();
        self.entries
            .sort_by_key(|it| (it.pass == Pass::Rest, !it.is_changed, it.pass, it.may_be_read));
        self.entries.iter().map(|it| it.run.clone().in_pass(it.pass)).collect()
    }

    /// Adds the gaps of the uses that have no list. A first use without a whole list already makes the sweep incomplete.
    fn find_missing_uses(&mut self, system: &System, lists: &[Listed]) {
        let types = system.workload.requests.iter().zip(&lists[1..]).zip(0..);
        for ((name, first), request) in types {
            if first.is_whole && !self.later.contains_key(&request) {
                let text = format!(
                    "only the first use of `{name}` gets faults, since a second one fails or takes too long"
                );
                self.gaps.add(&text, "if it needs more time, raise `faults.lasts`");
            }
        }
        if lists.iter().all(|it| it.is_whole) {
            variations::find_gaps(system, |it| self.prepared.contains_key(&it), &mut self.gaps);
        }
    }

    /// Takes a result of the first wave.
    pub(super) fn observe(&mut self, position: usize, observed: &mut Observed, has_failed: bool) {
        let entry = &mut self.entries[position];
        let reaction =
            entry.site.map(|site| (Reaction::of(&mut observed.steps, &site, &self.idle), site));
        let class = reaction.as_ref().map(|(it, site)| Topic::Class(it.class(site)));
        if !entry.is_probe() || has_failed {
            self.covered.extend(class);
        }
        let has_reacted = entry.is_followed_by(FollowUp::KillAfterReaction)
            && has_effect(&mut observed.steps, &self.idle);
        // After a failure, a kill would leave the same data, and so end with the same failure.
        match entry.follow_up.take().filter(|_| !has_failed) {
            Some((FollowUp::OfProbe, run)) => self.follow_ups.push((class, run)),
            Some((FollowUp::KillAfterReaction, _)) if !has_reacted => {}
            Some((_, run)) => self.follow_ups.push((None, run)),
            None => {}
        }
        if let Some((reaction, site)) = reaction.filter(|_| !has_failed)
            && let Some(repetition) = entry.repetition.take()
        {
            let path = Topic::Path(reaction.path(&site));
            // Commits come first, but a statement inside their transaction stands for more code.
            if !entry.is_probe() && site.phase == Phase::WithinTransaction {
                self.follow_ups.push((Some(path), repetition));
            } else if self.covered.insert(path) {
                self.follow_ups.push((None, repetition));
            }
        }
    }

    /// The second wave.
    pub(super) fn take_follow_ups(&mut self) -> Vec<Planned> {
        self.entries.clear();
        let all = std::mem::take(&mut self.follow_ups).into_iter();
        let new = all.filter(|(topic, _)| topic.is_none_or(|it| self.covered.insert(it)));
        new.map(|(_, run)| run.in_pass(Pass::Rest)).collect()
    }

    pub(super) fn coverage(&self) -> Coverage {
        let followed_by = |kind| self.entries.iter().filter(move |it| it.is_followed_by(kind));
        let [kills, whole] = [FollowUp::Kill, FollowUp::Whole].map(|it| followed_by(it).count());
        let sites = followed_by(FollowUp::OfProbe);
        // Most stretches between two effects have one reaction.
        let stretches =
            BTreeSet::from_iter(sites.filter_map(|it| it.site).map(|it| (it.request, it.effects)));
        let known = self.follow_ups.iter().filter(|it| it.0.is_none()).count();
        let weight_to_come =
            (kills + known) as u64 * (WHOLE + RESTART) + (whole + stretches.len()) as u64 * WHOLE;
        let claim = |it: &Claim| Claim { to_come: self.most_follow_ups(it.request), ..it.clone() };
        Coverage {
            weight_to_come,
            claims: self.claims.iter().map(claim).collect(),
            gaps: self.gaps.0.clone(),
            ..Coverage::default()
        }
    }

    /// Most runs that a type of request may get in the second wave, until that is proposed.
    fn most_follow_ups(&self, request: u32) -> u64 {
        let possible = self.entries.iter().filter_map(Entry::next_run);
        let is_new = |topic: &Option<Topic>| topic.is_none_or(|it| !self.covered.contains(&it));
        let due = self.follow_ups.iter().filter(|it| is_new(&it.0)).map(|it| &it.1);
        possible.chain(due).filter(|it| it.trial.request == Some(request)).count() as u64
    }
}

/// Adds the numbers of the runs to the effects of a type of request, whose uses have these steps.
fn claim<'s>(effects: Claim, entries: &[Entry], steps: impl Iterator<Item = &'s Step>) -> Claim {
    let messages =
        BTreeSet::from_iter(steps.filter(|it| it.action.passage().is_some()).map(|it| it.id.key));
    let runs = || entries.iter().flat_map(|it| [&it.run].into_iter().chain(it.next_run()));
    let count = |has: &dyn Fn(&Planned) -> bool| runs().filter(|it| has(it)).count() as u64;
    let errors = |is_reset: bool| {
        count(&|it| {
            let fault = &it.trial.faults[0];
            fault.way == Way::Error && messages.contains(&fault.step.key) == is_reset
        })
    };
    let hits_application = |run: &Planned| {
        let cell = run.target.as_ref().and_then(|it| it.cell.as_ref());
        cell.is_none_or(|it| it.hazard != Hazard::Outage)
    };
    Claim {
        resets: errors(true),
        errors: errors(false),
        crashes: count(&|it| it.trial.faults[0].way.is_crash() && hits_application(it)),
        races: count(&|it| it.trial.is_race()),
        ..effects
    }
}
