//! Chooses the [detours](Detour) that the sweep asks for, each with the occasion for its fault.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_flows::{Flow, Once, Step};
use stormglass_simulator::internal::execution::{Occasion, Stage, Variation};

use super::detour::{Conflict, Crossing, Detour, Detours, Edge, Order, Page, Pair};
use super::study::Studied;
use super::{Flows, StepId};
use crate::automatic::footprint::gaps::{Gap, Trial};

/// Most [gatherings](Studied::gatherings) of a flow that are tried.
const MOST_GATHERINGS: usize = 4;

/// The detours of one run, with their step and their occasion.
type Planned = (usize, Occasion, Vec<Detour>);

fn stage(steps: &[Step], step: usize) -> Stage {
    Stage {
        writes: steps[..step].iter().filter(|it| !it.is_safe()).count(),
        is_write: !steps[step].is_safe(),
    }
}

/// The overlaps of writes with their pages.
fn around_pages(pages: &[Page], steps: &[Step]) -> Vec<Planned> {
    let mut all = Vec::new();
    for write in BTreeSet::from_iter(pages.iter().map(|it| it.write)) {
        let changed = || {
            pages
                .iter()
                .filter(|it| it.write == write && it.statuses.0.is_some() && !it.new.is_empty())
        };
        all.extend(
            changed()
                .next()
                .map(|_| (write, Occasion::Stall(stage(steps, write)), vec![Detour::Looks(write)])),
        );
        let earlier = (0..write)
            .rev()
            .take_while(|it| steps[*it].is_query())
            .find(|it| changed().any(|page| steps[page.read].label() == steps[*it].label()));
        all.extend(earlier.map(|read| {
            (write, Occasion::Stall(stage(steps, read)), vec![Detour::Overtakes(write)])
        }));
    }
    all
}

impl Detours {
    /// The overlaps of neighbouring writes, and the other orders of events.
    fn in_other_orders(&self, steps: &[Step]) -> Vec<Planned> {
        let mut all = Vec::new();
        for &Order { first, second, .. } in &self.orders {
            let occasion = Occasion::Stall(stage(steps, first));
            all.push((first, occasion, vec![Detour::Overtakes(second)]));
            let are_events =
                [first, second].iter().all(|it| steps[*it].once() == Some(Once::Event));
            all.extend(
                (are_events && steps[second].is_newer_than(&steps[first]))
                    .then(|| (first, Occasion::Alone, vec![Detour::Swaps(first, second)])),
            );
        }
        let again = |step| (step, Occasion::Alone, vec![Detour::Redelivers(step)]);
        all.extend(self.events.iter().map(|it| again(it.0)));
        all.extend(self.is_reversible.then(|| (0, Occasion::EqualWrites, vec![Detour::Reversed])));
        all
    }

    /// The races that need a preparation.
    fn prepared(&self) -> impl Iterator<Item = Planned> {
        let edges = self.edges.iter().map(|(step, edge)| {
            let (rival, seconds) = match edge {
                Edge::LastUnit(_) => (Detour::Second, 0),
                Edge::Repeated(times) => (Detour::Repeats, u64::from(*times)),
                Edge::Expired(seconds) => (Detour::Repeats, u64::from(*seconds)),
            };
            (*step, seconds, Detour::Approaches(*step, edge.clone()), rival)
        });
        let forks = self.pairs.iter().map(|&Pair { fork, .. }| {
            (fork.step, fork.earlier.into(), Detour::Forks(fork), Detour::Second)
        });
        let crossings = self.conflicts.iter().flat_map(|&Conflict { crossing, .. }| {
            let Crossing { first, second, is_repeated } = crossing;
            // A write is stalled anyway while the next one overtakes it.
            let is_covered = !is_repeated
                && self.orders.iter().any(|it| (it.first, it.second) == (first, second));
            let stalled = [second].into_iter().chain((!is_covered).then_some(first));
            stalled.map(move |step| (step, 0, Detour::Crosses(crossing, step), Detour::Second))
        });
        edges.chain(forks).chain(crossings).map(|(step, seconds, first, rival)| {
            let occasion = Occasion::Prepared(Duration::from_secs(seconds));
            (step, occasion, vec![first, Detour::Resumes, rival])
        })
    }

    /// The detours that have gone wrong even in the study.
    fn harmful(&self) -> impl Iterator<Item = Planned> {
        let resent = self.breakage.map(|it| (it.write, Detour::Resends(it.write)));
        let all = resent.into_iter().chain(self.jam.map(|it| (it, Detour::Floods(it))));
        all.map(|(step, detour)| (step, Occasion::Alone, vec![detour]))
    }
}

impl Studied {
    pub(super) fn variations(&self, flows: &Flows) -> Vec<Variation> {
        (0..self.detours.len()).flat_map(|flow| self.variations_of(flows, flow)).collect()
    }

    /// The races of two users at the later writes of a flow. A stalled write to SQLite holds the only lock, so a second user
    /// must have made the earlier writes before.
    fn gatherings(&self, steps: &[Step]) -> impl Iterator<Item = Planned> {
        let has_sqlite = !self.stores.files.is_empty();
        let writes = (0..steps.len()).filter(move |step| has_sqlite && !steps[*step].is_query());
        writes.skip(1).map(|step| {
            let detours = vec![Detour::Gathers(step), Detour::Resumes, Detour::Second];
            (step, Occasion::Prepared(Duration::ZERO), detours)
        })
    }

    /// The gaps of the flows that have too many gatherings.
    pub(super) fn gaps_of_gatherings(&self, flows: &Flows) -> Vec<Gap> {
        let of_flow = |flow: &Flow| {
            let (tried, all) = (MOST_GATHERINGS, self.gatherings(flow.steps()).count());
            let flow = flow.name().to_owned();
            (all > tried).then_some(Gap::Capped { trials: Trial::Gatherings, flow, tried, all })
        };
        flows.listed.iter().filter_map(|flow| of_flow(flow)).collect()
    }

    /// The detours that can show the harm of a step's failure, where the footprints cannot.
    fn after_failure(&self, id @ StepId { flow, step }: StepId) -> impl Iterator<Item = Detour> {
        let pages = Vec::from_iter(self.detours[flow].pages.iter().filter(|it| it.write == step));
        let gives_up = !pages.is_empty() || self.footprints.dips_of(id).next().is_some();
        // The retry of a step that adds up does all of its work again.
        let retries = pages.iter().any(|it| !it.new.is_empty())
            && self.footprints.has_unseen_commit(id)
            && !self.footprints.adds_up(id);
        gives_up
            .then_some(Detour::GivesUp(step))
            .into_iter()
            .chain(retries.then_some(Detour::Retries(step)))
    }

    fn variations_of(&self, flows: &Flows, flow: usize) -> Vec<Variation> {
        let (known, steps) = (&self.detours[flow], flows.listed[flow].steps());
        let stage = |step| stage(steps, step);
        let failures = (0..steps.len()).flat_map(|step| {
            let detours = self.after_failure(StepId { flow, step });
            detours.map(move |it| (step, Occasion::Failure(stage(step)), vec![it]))
        });
        let mut all = Vec::from_iter(failures);
        all.extend(around_pages(&known.pages, steps));
        all.extend(known.in_other_orders(steps));
        let private =
            self.values.private.iter().filter(|(it, own)| {
                it.flow == flow && !own.is_empty() && steps[it.step].is_query()
            });
        all.extend(
            private
                .take(1)
                .map(|(it, _)| (it.step, Occasion::Wait(stage(it.step)), vec![Detour::Second])),
        );
        all.extend(known.prepared().chain(known.harmful()));
        all.extend(self.gatherings(steps).take(MOST_GATHERINGS));
        let variation = |(step, occasion, detours): Planned| {
            let notes = detours.iter().map(|it| serde_json::json!(it).to_string()).collect();
            Variation {
                kind: flow as u32,
                name: format!("a detour at {}", flows.describe(StepId { flow, step })),
                occasion,
                notes,
            }
        };
        all.into_iter().map(variation).collect()
    }
}
