//! Looks for a log near one that no longer reproduces. Either the bug is gone, or the run has only
//! shifted a little.
//!
//! A caller may have [another search](OtherSearch) that comes first, with at most half of the runs.
//!
//! The search starts from the log as it is written and from each way to adapt it. It replaces one
//! deviation after the other by a similar one, then two at a time, the most similar ones first.
//! Nothing is drawn at random, so that the same log and the same code give the same answer.

use stormglass_simulator::Deviation;
use stormglass_simulator::internal::cancel;
use stormglass_simulator::internal::strategy::leaves_room;

use crate::dynamic::runs::{Until, most_events};
use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::matching::adapter::{Adaptations, Adapter, Reproduction, adapt};
use crate::matching::align;
use crate::matching::similar::{Change, FARTHEST, Surroundings};
use crate::matching::verdict::{Verdict, verdict};

/// The result of a search.
pub struct RepairedLog {
    /// The failure of the given log, as it is today.
    pub verdict: Verdict,
    /// Number of lists that were run.
    pub tried: u64,
    /// A log that fails today as the old one did.
    pub log: Option<Log>,
    /// The search has tried everything near the log.
    pub exhausted: bool,
}

/// Looks for the seed and the deviations of a run that fails like a log. Its argument permits each further run.
pub type OtherSearch<'s> = &'s dyn Fn(&mut dyn FnMut() -> bool) -> Option<(u64, Vec<Deviation>)>;

/// The most lists from which the search starts.
const MOST_BASES: usize = 6;
/// The most adaptations that are considered for them.
const MOST_LOOKED_AT: usize = 16;
/// The most deviations of a list that are replaced.
const MOST_REPLACED: usize = 2_000;

/// A small change of a list.
struct Edit {
    /// The deviation that is changed. The seed counts as the one after the last.
    position: usize,
    change: Change,
}

/// A list from which the search starts, and its small changes, by distance from 1.
struct Base {
    deviations: Vec<Deviation>,
    near: [Vec<Edit>; FARTHEST as usize],
}

impl dyn AnyWorld + '_ {
    /// Looks for a log near this one that fails today in the same way, unless this one still does
    /// exactly. Calls `keep_going` before each run with the number of runs so far, and stops if it
    /// returns false.
    pub fn repair(&self, log: &Log, keep_going: &dyn Fn(u64) -> bool) -> RepairedLog {
        self.repair_after(log, keep_going, &|_| None)
    }

    /// The same after another search.
    #[doc(hidden)]
    pub fn repair_after(
        &self,
        log: &Log,
        keep_going: &dyn Fn(u64) -> bool,
        first: OtherSearch<'_>,
    ) -> RepairedLog {
        let verdict = Verdict::Absent;
        let mut search = Search { world: self, log, verdict, tried: 0, keep_going };
        let found = cancel::catch(|| search.search(first)).unwrap_or(Err(Stopped));
        let (exhausted, found) = match found {
            Ok(found) => (true, found),
            Err(Stopped) => (false, None),
        };
        let log = found.and_then(|(seed, plan)| self.log_of(seed, plan, None));
        let whole = search.log.deviations.len() <= MOST_REPLACED;
        let exhausted = exhausted && whole && log.is_none();
        RepairedLog { verdict: search.verdict, tried: search.tried, log, exhausted }
    }
}

/// The search was asked to end.
struct Stopped;

struct Search<'s> {
    world: &'s (dyn AnyWorld + 's),
    log: &'s Log,
    verdict: Verdict,
    tried: u64,
    keep_going: &'s dyn Fn(u64) -> bool,
}

impl Search<'_> {
    fn search(&mut self, first: OtherSearch<'_>) -> Result<Reproduction, Stopped> {
        let as_written = self.log.plan_for(self.world.scenario());
        self.verdict = self.run(self.log.seed, &as_written)?;
        match self.verdict {
            Verdict::Exact => return Ok(None),
            Verdict::Drifted => return Ok(Some((self.log.seed, as_written))),
            Verdict::Absent => {}
        }
        if let Some(found) =
            first(&mut || (self.keep_going)(2 * self.tried) && self.one_more().is_ok())
        {
            return Ok(Some(found));
        }
        let (before, keep_going) = (self.tried, self.keep_going);
        let go_on = |runs| keep_going(before + runs);
        let Adaptations { found: adapted, runs, .. } = adapt(self.world, self.log, &go_on, None);
        self.tried += runs;
        if adapted.is_some() {
            self.verdict = Verdict::Drifted;
            return Ok(adapted);
        }
        let lists = self.adaptations(as_written);
        let bases = lists.into_iter().map(|list| self.base(list));
        let bases = bases.collect::<Result<Vec<_>, Stopped>>()?;
        let farthest = FARTHEST as usize;
        for distance in 0..farthest {
            for base in &bases {
                for edit in &base.near[distance] {
                    if let Some(found) = self.attempt(base, &[edit])? {
                        return Ok(Some(found));
                    }
                }
            }
        }
        // Two at a time, by the sum of their distances.
        for sum in 0..2 * farthest - 1 {
            for base in &bases {
                if let Some(found) = self.pairs(base, sum)? {
                    return Ok(Some(found));
                }
            }
        }
        Ok(None)
    }

    fn pairs(&mut self, base: &Base, sum: usize) -> Result<Reproduction, Stopped> {
        for distance in 0..=sum {
            let (Some(ones), Some(others)) =
                (base.near.get(distance), base.near.get(sum - distance))
            else {
                continue;
            };
            for one in ones {
                for other in others.iter().filter(|other| one.position < other.position) {
                    if let Some(found) = self.attempt(base, &[one, other])? {
                        return Ok(Some(found));
                    }
                }
            }
        }
        Ok(None)
    }

    /// The log as it is written, and as it can be adapted to the current code, without duplicates.
    fn adaptations(&mut self, as_written: Vec<Deviation>) -> Vec<Vec<Deviation>> {
        let mut lists = vec![as_written];
        let Some(context) = self.log.places() else { return lists };
        let (before, keep_going) = (self.tried, self.keep_going);
        let go_on = |runs| keep_going(before + runs);
        let mut adapter = Adapter::new(self.world, self.log, context, &go_on);
        let adaptations = align::plain_adaptations(context, *self.world.scenario().nodes().start());
        for adaptation in adaptations.into_iter().take(MOST_LOOKED_AT) {
            let list = adapter.apply(adaptation).deviations;
            if lists.len() < MOST_BASES && !lists.contains(&list) {
                lists.push(list);
            }
        }
        self.tried += adapter.runs;
        lists
    }

    /// The small changes of a list. They depend on its run.
    fn base(&mut self, deviations: Vec<Deviation>) -> Result<Base, Stopped> {
        self.one_more()?;
        let most_events = most_events(self.log.expected.event);
        let steps = self.world.run(self.log.seed, &deviations, Until::Events(most_events)).steps;
        let surroundings = Surroundings::of(self.world.scenario(), &deviations, &steps);
        let mut near = [const { Vec::new() }; FARTHEST as usize];
        let mut put = |distance: u32, position: usize, change: Change| {
            near[distance.clamp(1, FARTHEST) as usize - 1].push(Edit { position, change });
        };
        for (position, deviation) in deviations.iter().enumerate().take(MOST_REPLACED) {
            put(1, position, Change::LeftOut);
            for (distance, change) in surroundings.near(deviation) {
                put(distance, position, change);
            }
        }
        for distance in 1..=FARTHEST {
            let seed = self.log.seed.wrapping_add(distance.into());
            put(distance, deviations.len(), Change::Seed(seed));
        }
        Ok(Base { deviations, near })
    }

    fn attempt(&mut self, base: &Base, edits: &[&Edit]) -> Result<Reproduction, Stopped> {
        let (mut seed, mut list) = (self.log.seed, base.deviations.clone());
        // From the back, so that removing one does not move those that are still to be changed.
        for Edit { position, change } in edits.iter().rev() {
            match change {
                Change::LeftOut => drop(list.remove(*position)),
                Change::Seed(other) => seed = *other,
                change => change.make(&mut list[*position]),
            }
        }
        if !leaves_room(&base.deviations, &list, self.world.scenario()) {
            return Ok(None);
        }
        Ok((self.run(seed, &list)? != Verdict::Absent).then_some((seed, list)))
    }

    /// Runs a list, if the search may go on.
    fn run(&mut self, seed: u64, deviations: &[Deviation]) -> Result<Verdict, Stopped> {
        self.one_more()?;
        let expected = &self.log.expected;
        let most_events = most_events(expected.event);
        let outcome = self.world.replay(seed, deviations, most_events).outcome;
        Ok(verdict(expected, &outcome))
    }

    fn one_more(&mut self) -> Result<(), Stopped> {
        if !(self.keep_going)(self.tried) {
            return Err(Stopped);
        }
        self.tried += 1;
        Ok(())
    }
}
