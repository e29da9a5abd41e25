//! Learns where the texts of a replay are stored, and what its pages show after each write.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_flows::{Flow, Replay, Sign};
use stormglass_http::Response;

use super::bench::QUIET;
use super::student::Student;
use super::waiting::Waiting as _;
use super::{INTERNAL_ERROR, Studied};
use crate::automatic::footprint::gaps::Trial;
use crate::automatic::footprint::novelties::Usual;
use crate::automatic::footprint::serials;
use crate::automatic::footprint::snapshot::Snapshot;
use crate::automatic::footprint::values::{DENIED, Values, foreign_in, places_of_texts};
use crate::flows::StepId;
use crate::flows::detour::Page;

/// Most reads and writes of one flow that are tried together.
const MOST_PAGES: usize = 3;
pub(super) const MOST_WRITES: usize = 8;
/// Number of the first whole replays whose texts are looked for. Later replays may have overwritten them.
const WITNESSES: usize = 6;

/// The signs of each page after each write.
type Sights = BTreeMap<(usize, usize), BTreeSet<Sign>>;

/// The fresh values in the answers of all trials.
#[derive(Default)]
pub(super) struct Seen {
    /// Those of all replays.
    pub(super) fresh: BTreeSet<String>,
    /// The own texts that each step has always shown.
    own: BTreeMap<StepId, BTreeSet<Sign>>,
    /// The steps that have shown a value of another replay.
    shared: BTreeSet<StepId>,
    /// The replays that have reached their ends.
    whole: Vec<Replay>,
}

impl Seen {
    pub(super) fn add(&mut self, step: StepId, replay: &Replay, answer: &Response) {
        let texts = BTreeSet::from_iter(
            replay.signs(answer).into_iter().filter(|it| matches!(it, Sign::Text(_))),
        );
        self.own.entry(step).and_modify(|it| *it = &*it & &texts).or_insert(texts);
        if !self.shared.contains(&step) && foreign_in(answer, replay, &self.fresh).is_some() {
            self.shared.insert(step);
        }
        self.whole.extend(replay.step().is_none().then(|| replay.clone()));
    }

    fn replays_of(&self, flow: &Flow) -> impl Iterator<Item = &Replay> {
        self.whole
            .iter()
            .filter(|it| (it.flow().name(), it.flow().reading()) == (flow.name(), flow.reading()))
    }

    /// Any replay that has all values of a flow.
    pub(super) fn whole_replay(&self, flow: &Flow) -> Option<Replay> {
        self.replays_of(flow).next().cloned()
    }

    /// Forgets the answers of a flow, which has had other readings.
    pub(super) fn forget(&mut self, flow: usize) {
        self.own.retain(|it, _| it.flow != flow);
        self.shared.retain(|it| it.flow != flow);
    }

    /// See [`Values::private`]. Where users share data, any page may list them in a state that no trial has had.
    /// A page without own texts may be a public list from a cache.
    pub(super) fn private(&self, are_data_shared: bool) -> Vec<(StepId, BTreeSet<Sign>)> {
        let all = self.own.iter().filter(|(step, own)| {
            !(are_data_shared || self.shared.contains(step) || own.is_empty())
        });
        all.map(|(step, own)| (*step, own.clone())).collect()
    }
}

fn status(signs: &BTreeSet<Sign>) -> Option<u16> {
    if let Some(Sign::Status(it @ ..INTERNAL_ERROR)) = signs.first() { Some(*it) } else { None }
}

impl Student<'_, '_> {
    /// The columns that keep the texts of replays, that name files, or that number their rows. The names and the usual values in rows count from
    /// the `earlier` data on.
    pub(super) fn stored_values(&mut self, earlier: &Snapshot) -> Result<Values, String> {
        self.bench.measure()?;
        let (bench, mut kept) = (&self.bench, Vec::new());
        for read in &self.read {
            let places = bench
                .seen
                .replays_of(read)
                .take(WITNESSES)
                .map(|it| places_of_texts(it, &bench.latest, &|_| true));
            let mut places = places.reduce(|all, it| &all & &it).unwrap_or_default();
            places.retain(|(_, it)| {
                !bench.conduct.tokens.contains(&it.table)
                    && !bench.conduct.restless_tables.contains(&it.table)
            });
            kept.push(places);
        }
        let written = bench.latest.since(earlier, &bench.survey.base).written;
        self.references.add(&written, &bench.file_names());
        self.usual = Usual::of(&written);
        Ok(Values {
            kept,
            serials: serials::columns(&bench.latest, &bench.survey.base),
            balances: serials::balances(&bench.latest, &bench.survey.base),
            exclusive: self.trials.exclusive(&bench.latest),
            files: self.references.columns(),
            has_shared_pages: !bench.seen.shared.is_empty(),
            private: Vec::new(),
        })
    }

    /// The steps that are meant to change data.
    pub(super) fn writes(&self, flow: usize, studied: &Studied) -> Vec<usize> {
        let is_write = |it: &StepId| {
            !self.flows.step(*it).is_query() || studied.footprints.has_lasting_effect(*it)
        };
        self.steps(flow).filter(is_write).map(|it| it.step).collect()
    }

    /// Reads the pages after each write, in two replays.
    pub(super) fn read_pages(&mut self, flow: usize, studied: &mut Studied) -> Result<(), String> {
        let (all, seen) = (self.writes(flow, studied), &self.bench.seen);
        let mut reads = Vec::from_iter(
            self.visits.iter().filter(|it| it.step.flow == flow && it.answer.status == 200),
        );
        let mut requests = BTreeSet::new();
        reads.retain(|it| !all.contains(&it.step.step) && all.first() < Some(&it.step.step));
        reads.retain(|it| {
            requests.insert((
                &it.request.url.target,
                &it.request.body,
                self.flows.step(it.step).user(),
            ))
        });
        reads.sort_by_key(|it| {
            (seen.own.get(&it.step).is_none_or(BTreeSet::is_empty), seen.shared.contains(&it.step))
        });
        let reads = Vec::from_iter(reads.iter().map(|it| it.step.step));
        if reads.is_empty() || self.in_turns.has_failure() {
            return Ok(());
        }
        let reads = self.at_most(MOST_PAGES, (Trial::Pages, flow), reads);
        let latest_first = all.into_iter().rev().collect();
        let mut writes = self.at_most(MOST_WRITES, (Trial::PagesAfterWrites, flow), latest_first);
        writes.reverse();
        studied.detours[flow].lasting = self.lasting(StepId { flow, step: reads[0] })?;
        // A message that appears only once is missing from the second reading.
        let [one, other] =
            [self.sights(flow, (&reads, &writes), 1)?, self.sights(flow, (&reads, &writes), 2)?];
        let both =
            |key| Some((one.get(&key)? & other.get(&key)?, one.get(&key)? | other.get(&key)?));
        for &(read, write) in one.keys() {
            let before = writes
                .iter()
                .rfind(|it| **it < write)
                .and_then(|it| both((read, *it)))
                .unwrap_or_default();
            let Some((always, ever, after)) =
                both((read, write)).and_then(|it| status(&it.0).map(|after| (it.0, it.1, after)))
            else {
                continue;
            };
            let (mut new, mut old) = (&always - &before.1, &before.0 - &ever);
            // States change with time or with other users.
            let is_shared = self.bench.seen.shared.contains(&StepId { flow, step: read });
            for signs in
                [&mut new, &mut old].into_iter().filter(|_| studied.has_late_work || is_shared)
            {
                signs.retain(|it| match it {
                    Sign::Text(_) => true,
                    Sign::Status(_) => DENIED.contains(&after),
                    Sign::Field(..) => false,
                });
            }
            if !new.is_empty() {
                new.extend(always.into_iter().filter(|it| matches!(it, Sign::Text(_))));
            }
            // The items of others may push an item off a list.
            new.retain(|_| !is_shared || !old.is_empty());
            studied.detours[flow].pages.push(Page {
                read,
                write,
                statuses: (status(&before.0), after),
                new,
                old,
            });
        }
        Ok(())
    }

    /// The texts that a page of the very first user still shows, unless it lists the items of others.
    fn lasting(&mut self, read: StepId) -> Result<Option<(usize, BTreeSet<Sign>)>, String> {
        let seen = &self.bench.seen;
        let Some(first) =
            seen.whole_replay(&self.read[read.flow]).filter(|_| !seen.shared.contains(&read))
        else {
            return Ok(None);
        };
        let usual = seen.own.get(&read).cloned().unwrap_or_default();
        Ok(self
            .look(&first, read.step)?
            .map(|it| (read.step, &it & &usual))
            .filter(|it| !it.1.is_empty()))
    }

    fn sights(
        &mut self,
        flow: usize,
        (reads, writes): (&[usize], &[usize]),
        times: usize,
    ) -> Result<Sights, String> {
        let (mut replay, mut all) = (self.replay(flow), Sights::new());
        while let Some(step) = replay.step()
            && self.needed_step(flow, &mut replay)?
        {
            if writes.contains(&step) {
                self.bench.sleep(QUIET)?;
                for &read in reads.iter().cycle().take(reads.len() * times) {
                    all.extend(self.look(&replay, read)?.map(|it| ((read, step), it)));
                }
            }
        }
        Ok(all)
    }

    /// The signs of a page, if a replay has the values to ask for it.
    pub(super) fn look(
        &mut self,
        replay: &Replay,
        read: usize,
    ) -> Result<Option<BTreeSet<Sign>>, String> {
        let Some(page) = replay.at(read) else { return Ok(None) };
        Ok(self.bench.ask(self.flows.request(0, &page))?.ok().map(|it| replay.signs(&it)))
    }
}
