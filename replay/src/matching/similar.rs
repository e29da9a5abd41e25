//! The deviations that are similar to a given one, for a repair.

use std::rc::Rc;
use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::Names;
use stormglass_simulator::{Crash, Deviation, LONGEST_SPAN};

use crate::matching::places::kind_mut;
use crate::trace::steps::Steps;

/// The largest distance. Numbers and times are varied by at most this many steps to each side.
pub(super) const FARTHEST: u32 = 8;
/// Distance to another kind, another node or another size of the cluster.
const ELSEWHERE: u32 = 3;

/// The difference between two similar deviations. Keeps no copy: a request may take many megabytes,
/// and there are dozens of similar deviations for each.
pub(super) enum Change {
    LeftOut,
    /// Another seed for the nodes' random numbers.
    Seed(u64),
    /// Another number of nodes.
    Count(u32),
    /// Another event of its kind.
    Nth(u32),
    /// Another kind, and the number of the event if that changes, too.
    Kind(Rc<str>, Option<u32>),
    /// Another beginning with the same duration.
    Begins(Duration),
    /// Another beginning with the same end.
    BeginsAlone(Duration),
    Ends(Duration),
    Node(NodeId),
    /// Another number of effects before a crash, or none.
    AfterEffects(Option<u32>),
    Loses(u32),
}

impl Change {
    /// Changes a deviation, if it has such a value.
    pub(super) fn make(&self, deviation: &mut Deviation) {
        match (self, &mut *deviation) {
            (Change::Count(other), Deviation::Nodes { count }) => *count = *other,
            (Change::AfterEffects(effects), Deviation::Crash(crash)) => {
                crash.after_effects = *effects;
            }
            (Change::Loses(records), Deviation::Crash(crash)) => crash.lose = *records,
            (Change::Nth(number), _) => set(deviation.nth_mut(), *number),
            (Change::Kind(name, first), _) => {
                let Some((_, kind)) = kind_mut(deviation) else { return };
                name.as_ref().clone_into(kind);
                if let Some(first) = first {
                    set(deviation.nth_mut(), *first);
                }
            }
            (Change::Begins(at), _) => set(deviation.at_mut(), *at),
            (Change::BeginsAlone(at), _) => {
                let then = deviation.at().unwrap_or_default();
                set(deviation.at_mut(), *at);
                if let Some(lasts) = deviation.lasts_mut() {
                    *lasts = (then + *lasts).saturating_sub(*at).min(LONGEST_SPAN);
                }
            }
            (Change::Ends(end), _) => {
                let at = deviation.at().unwrap_or_default();
                set(deviation.lasts_mut(), end.saturating_sub(at));
            }
            (Change::Node(node), Deviation::Message(fault)) => {
                if *node == fault.from {
                    // The other way round.
                    fault.from = fault.to;
                }
                fault.to = *node;
            }
            (Change::Node(node), _) => set(node_mut(deviation), *node),
            _ => {}
        }
        keep_duration(deviation);
    }
}

/// Lets a slow link last longer than 0 s. One of 0 s would delay a message beyond its end, which no search does.
pub(super) fn keep_duration(deviation: &mut Deviation) {
    if let Deviation::SlowLink(link) = deviation {
        link.lasts = link.lasts.max(Duration::from_nanos(1));
    }
}

fn set<T>(place: Option<&mut T>, value: T) {
    if let Some(place) = place {
        *place = value;
    }
}

/// The only node that a deviation affects.
fn node_mut(deviation: &mut Deviation) -> Option<&mut NodeId> {
    match deviation {
        Deviation::Crash(Crash { nodes, .. }) => match &mut nodes[..] {
            [node] => Some(node),
            _ => None,
        },
        other => other.node_mut(),
    }
}

/// The run around a deviation.
pub(super) struct Surroundings<'t> {
    scenario: &'t dyn AnyScenario,
    names: Names,
    steps: &'t Steps,
    /// The times of all steps, without duplicates.
    times: Vec<Duration>,
    /// The most effects of a step.
    most_effects: u32,
    /// Number of nodes.
    count: u32,
}

/// Changes, each with its distance.
type Near = Vec<(u32, Change)>;

impl<'t> Surroundings<'t> {
    pub(super) fn of(scenario: &'t dyn AnyScenario, all: &[Deviation], steps: &'t Steps) -> Self {
        let count = Deviation::cluster_size(all).unwrap_or(*scenario.nodes().start());
        let mut times: Vec<_> = steps.all.iter().map(|step| step.time.since(Time::ZERO)).collect();
        times.sort_unstable();
        times.dedup();
        let most_effects = steps.all.iter().map(|step| step.effects.len()).max().unwrap_or(0);
        let names = scenario.hooks().node_names();
        Surroundings { scenario, names, steps, times, most_effects: most_effects as u32, count }
    }

    /// Small changes of a deviation.
    pub(super) fn near(&self, deviation: &Deviation) -> Near {
        let mut near = Vec::new();
        if let Deviation::Nodes { count } = deviation {
            let far = |other: u32| ELSEWHERE.saturating_mul(other.abs_diff(*count));
            near.extend(self.scenario.nodes().map(|other| (far(other), Change::Count(other))));
        }
        self.numbers(deviation, &mut near);
        self.kinds(deviation, &mut near);
        self.times(deviation, &mut near);
        near.extend((0..self.count).map(|node| (ELSEWHERE, Change::Node(NodeId(node)))));
        if let Deviation::Crash(crash) = deviation {
            self.crashes(crash, &mut near);
        }
        near.retain(|(_, change)| {
            let mut other = deviation.clone();
            change.make(&mut other);
            other != *deviation && self.allows(change, &other)
        });
        near
    }

    /// False if the scenario excludes a change. It could make correct code fail.
    fn allows(&self, change: &Change, changed: &Deviation) -> bool {
        match (change, changed) {
            (Change::Node(_), Deviation::Request { client, .. }) => {
                self.names.node_of(*client).is_none()
            }
            // These keep its nodes and its length.
            (Change::Nth(_) | Change::Begins(_), _) => true,
            _ => changed.is_switched_on(self.scenario),
        }
    }

    fn numbers(&self, deviation: &Deviation, near: &mut Near) {
        let Some(nth) = deviation.clone().nth_mut().copied() else { return };
        for far in 1..=FARTHEST {
            let moved = [nth.checked_add(far), nth.checked_sub(far)];
            near.extend(moved.into_iter().flatten().map(|nth| (far, Change::Nth(nth))));
        }
    }

    /// The same number, and the first, of other kinds.
    fn kinds(&self, deviation: &Deviation, near: &mut Near) {
        let Some(sort) = kind_mut(&mut deviation.clone()).map(|(sort, _)| sort) else { return };
        for (_, name, _) in self.steps.kinds.iter().filter(|(of, ..)| *of == sort) {
            let name: Rc<str> = name.as_str().into();
            near.push((ELSEWHERE, Change::Kind(Rc::clone(&name), None)));
            for first in 0..ELSEWHERE {
                near.push((ELSEWHERE + 1 + first, Change::Kind(Rc::clone(&name), Some(first))));
            }
        }
    }

    /// Just before and just after the steps nearest to its beginning and to its end.
    fn times(&self, deviation: &Deviation, near: &mut Near) {
        let Some(at) = deviation.at() else { return };
        near.extend(self.moments(at).map(|(far, other)| (far, Change::Begins(other))));
        let Some(lasts) = deviation.clone().lasts_mut().copied() else { return };
        near.extend(self.moments(at).map(|(far, other)| (far, Change::BeginsAlone(other))));
        near.extend(self.moments(at + lasts).map(|(far, end)| (far, Change::Ends(end))));
    }

    /// Times around another at which steps make a difference, each with its distance.
    fn moments(&self, around: Duration) -> impl Iterator<Item = (u32, Duration)> {
        let after = self.times.partition_point(|time| *time < around);
        let (before, after) = self.times.split_at(after);
        let nearest = before.iter().rev().zip(1..=FARTHEST).chain(after.iter().zip(1..=FARTHEST));
        nearest.flat_map(|(time, far)| [(far, *time), (far, *time + Duration::from_nanos(1))])
    }

    /// Crashes after more or fewer effects, or with more or fewer lost records.
    fn crashes(&self, crash: &Crash, near: &mut Near) {
        // With more effects than any step has, the crash never happens, however many more there
        // are.
        let now = crash.after_effects.map(|effects| effects.min(self.most_effects));
        let around = now.unwrap_or(0);
        let others = around.saturating_sub(FARTHEST)..=(around + FARTHEST).min(self.most_effects);
        near.extend(others.map(|other| {
            let far = now.map_or(1 + other, |now| now.abs_diff(other));
            (far, Change::AfterEffects(Some(other)))
        }));
        near.push((1, Change::AfterEffects(None)));
        near.extend(
            [0, 1, 2, 1_000]
                .map(|lose: u32| (lose.abs_diff(crash.lose).min(ELSEWHERE), Change::Loses(lose))),
        );
    }
}

#[cfg(test)]
mod tests {
    use stormglass_simulator::{Shape, SlowLink};

    use super::*;

    #[test]
    fn no_change_makes_a_slow_link_of_no_length() {
        let second = Duration::from_secs(1);
        for change in [Change::Ends(second), Change::BeginsAlone(3 * second)] {
            let shape = Shape::Split(vec![NodeId(0)]);
            let mut link =
                Deviation::SlowLink(SlowLink { shape, at: second, lasts: second, by: second });
            change.make(&mut link);
            assert_eq!(link.lasts_mut().copied(), Some(Duration::from_nanos(1)));
        }
    }
}
