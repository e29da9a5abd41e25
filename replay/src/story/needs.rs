//! The deviations in a summary.

use stormglass_simulator::Deviation;
use stormglass_simulator::internal::Gravity;

use crate::dynamic::world::AnyWorld;
use crate::story::deviations::in_words;
use crate::story::programs::lanes::MANY;
use crate::story::similar_runs::SimilarRuns;
use crate::story::stored::{Need, Without};
use crate::text::escape::shown;
use crate::text::plural::counted;
use crate::trace::entries::Trace;
use crate::trace::gravity::MOST_UNCROWDED;

/// Maximum number of deviations that are listed.
const MOST_NEEDS: usize = MOST_UNCROWDED;
/// Most deviations of a crowded run that are listed after its outages.
const MOST_AFTER_OUTAGES: usize = 10;

fn is_request(deviation: &Deviation) -> bool {
    matches!(deviation, Deviation::Request { .. })
}

/// The deviations of a list, each with the outcome without it. Of long lists, requests are only counted.
pub(super) fn tried(
    world: &dyn AnyWorld,
    plan: &[Deviation],
    runs: &mut SimilarRuns<'_>,
) -> Vec<Need> {
    let [listed, rest] = listed_and_counted(world, plan);
    let mut needs = Vec::from_iter(listed.into_iter().map(|position| {
        let mut deviation = shown(&in_words(&plan[position], world));
        if let Some((_, others)) = many_alike(world, plan, position).split_last() {
            deviation += &format!(", and at {}", counted(others.len(), "other call"));
        }
        Need { deviation, without: runs.without(position) }
    }));
    needs.extend(count(plan, &rest));
    if !plan.is_empty()
        && plan
            .iter()
            .all(|it| is_request(it) || it.is_bound() || matches!(it, Deviation::Nodes { .. }))
    {
        needs.push(Need::remark("no fault"));
    }
    needs
}

/// The deviations of a crowded run: all outages in order of time, then other faults and settings, and then the counts of
/// the noise and of the requests. Those that are not `matched` have had no effect, and are left out.
pub(super) fn by_gravity(
    world: &dyn AnyWorld,
    plan: &[Deviation],
    (trace, matched): (&Trace, &[bool]),
) -> Vec<Need> {
    let gravity = |position: usize| trace.gravities[position].as_ref();
    let is_noise = |it: usize| matches!(gravity(it), Some(Gravity::Noise(_))) && trace.is_noisy();
    let mut all =
        Vec::from_iter((0..plan.len()).filter(|it| !is_noise(*it) && !plan[*it].is_bound()));
    all.retain(|it| matched.get(*it) != Some(&false) || gravity(*it).is_none());
    all.sort_by_key(|&it| {
        let at = plan[it].at();
        (is_request(&plan[it]), gravity(it).is_none(), gravity(it), at.is_none(), at)
    });
    let outages = all.partition_point(|it| gravity(*it) == Some(&Gravity::Outage));
    let requests = all.partition_point(|it| !is_request(&plan[*it]));
    let (listed, rest) = all.split_at(requests.min(outages + MOST_AFTER_OUTAGES));
    let need = |it: &usize| Need { deviation: shown(&in_words(&plan[*it], world)), without: None };
    let noise = trace.noise().map(|noise| Need::remark(&noise));
    listed.iter().map(need).chain(noise).chain(count(plan, rest)).collect()
}

/// Counts the deviations at these positions, if there are any.
fn count(plan: &[Deviation], positions: &[usize]) -> Option<Need> {
    let requests = positions.iter().filter(|it| is_request(&plan[**it])).count();
    let noun = if requests == plan.iter().filter(|it| is_request(it)).count() {
        "request"
    } else {
        "more request"
    };
    let parts = [(positions.len() - requests, "more fault"), (requests, noun)];
    let parts = parts.iter().filter(|(count, _)| *count > 0);
    let parts = Vec::from_iter(parts.map(|(count, noun)| counted(*count, noun)));
    (!parts.is_empty()).then(|| Need::remark(&parts.join(" and ")))
}

/// The positions of the preemptions that differ from this one only in their numbers, if they are many.
fn many_alike(world: &dyn AnyWorld, plan: &[Deviation], position: usize) -> Vec<usize> {
    let Some(strategy) = world.scenario().hooks().strategy() else { return Vec::new() };
    if !strategy.is_preemption(&plan[position]) {
        return Vec::new();
    }
    let is_alike = |other: &usize| strategy.are_alike(&plan[position], &plan[*other]);
    let all = Vec::from_iter((0..plan.len()).filter(is_alike));
    if all.len() >= MANY { all } else { Vec::new() }
}

/// The positions of the deviations that have a [`Need`] of their own, and of the others. The last of many equal
/// preemptions stands for all.
fn listed_and_counted(world: &dyn AnyWorld, plan: &[Deviation]) -> [Vec<usize>; 2] {
    let mut order = Vec::from_iter((0..plan.len()).filter(|it| !plan[*it].is_bound()));
    order.retain(|it| many_alike(world, plan, *it).last().is_none_or(|last| last == it));
    order.sort_by_key(|position| is_request(&plan[*position]));
    let rest = match order.len() > MOST_NEEDS {
        true => order.split_off(MOST_NEEDS - 1),
        false => Vec::new(),
    };
    order.sort_unstable();
    [order, rest]
}

/// The position of the last fault, or else request, without which the run of a plan was seen to pass.
pub(crate) fn closest_passing<'n>(
    world: &dyn AnyWorld,
    plan: &[Deviation],
    needs: &'n [Need],
) -> Option<(usize, &'n Need)> {
    let [listed, _] = listed_and_counted(world, plan);
    let passing = listed.into_iter().zip(needs).filter(|(_, it)| it.has_outcome(Without::Passes));
    passing.max_by_key(|(position, _)| !is_request(&plan[*position]))
}
