//! The callers at which a thread can be held, and the order in which they get their trials.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::internal::execution::Observed;
use stormglass_simulator::internal::steps::{Actor, Caller, PlaceKind, Step, Way};

use crate::System;
use crate::sweep::faults::DOWN;
use crate::sweep::roles::Roles;

/// A place that is passed so long after the end of its subject belongs to the background work.
const AFTERMATH: Duration = Duration::from_secs(2);
/// Most callers of one lock that get holds. All callers of a shared function of locks meet in one place.
const MOST_CALLERS: u64 = 32;
/// The places that only one request passes get one trial for so many trials of the others.
const RARE: u64 = 6;
/// The same for the places that follow the answer of their request, such as those of a periodic sync.
const LATE: u64 = 6;

/// A caller that a run without faults has passed.
#[derive(Clone, Debug)]
pub(super) struct Place {
    pub(super) caller: Caller,
    /// The nodes of its group. There is at least one.
    pub(super) nodes: Vec<NodeId>,
    pub(super) cause: Cause,
    /// The time from the start of its cause to its first pass.
    pub(super) delay: Duration,
    /// The time that a request of its list takes.
    pub(super) request_time: Duration,
    reach: Reach,
    /// A later request has passed it, too. The other places often belong to a first use, which no trial repeats.
    is_usual: bool,
    /// It is first passed long after the answer of its request.
    is_late: bool,
}

/// The work that has passed a place first.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Cause {
    /// A request of this type.
    Request(u32),
    /// The operator with this position.
    Operator(u32),
    /// The work of a system without clients, which recurs.
    Idle,
    /// Work that a series cannot bring about, at this time. Only the first trial of a run can meet it.
    Once(Duration),
}

/// The nodes and the times at which a place is passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Reach {
    /// Several nodes pass it for its cause, as they do when they apply a replicated change.
    Replicas,
    /// One node passes it for its cause, as a leader does.
    OneNode,
    /// It is also passed without any cause.
    Background,
}

/// The fault that a trial adds to its hold.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Fault {
    /// The node is killed during the hold.
    Kill,
    /// The node is isolated, and is back before the hold ends. Its thread then acts on knowledge from before.
    Isolation,
    /// There is only the hold. A trial with an isolation covers this one.
    None,
    /// The power fails during the hold.
    LossDuring,
    /// The power fails after the hold.
    LossAfter,
}

impl Fault {
    pub(super) const ALL: [Fault; 5] =
        [Fault::Kill, Fault::Isolation, Fault::None, Fault::LossDuring, Fault::LossAfter];

    /// It gets one run for so many runs of the most frequent fault.
    pub(super) fn weight(self) -> u64 {
        if self.loses_power() { 4 } else { 1 }
    }

    pub(super) fn loses_power(self) -> bool {
        matches!(self, Fault::LossDuring | Fault::LossAfter)
    }

    /// True if the scenario allows it for a node, and it can have an effect there.
    pub(super) fn fits(self, system: &System, roles: &Roles, node: NodeId) -> bool {
        let (at, lasts) = (system.warm_up, DOWN);
        let is_writer = roles.writers.contains(&node);
        match self {
            Fault::Kill => is_writer && system.crash_losing(0, node, at, lasts).is_some(),
            Fault::Isolation => {
                let isolations = roles.isolations(system, node, at, lasts);
                roles.members.contains(&node) && isolations.iter().any(Option::is_some)
            }
            Fault::None => !Fault::Isolation.fits(system, roles, node),
            Fault::LossDuring | Fault::LossAfter => {
                is_writer && system.crash_losing(1, node, at, lasts).is_some()
            }
        }
    }

    /// The places of a reach get one trial for so many trials of the most promising ones. A crash shows most where replicas
    /// store a change, and an isolation where one node acts for the others.
    fn weight_of(self, reach: Reach) -> u64 {
        match (self, reach) {
            (_, Reach::Background) => 32,
            (Fault::Isolation, Reach::Replicas) => 8,
            (Fault::Kill | Fault::LossDuring | Fault::LossAfter, Reach::OneNode) => 8,
            _ => 1,
        }
    }
}

impl Place {
    pub(super) fn node(&self) -> NodeId {
        self.nodes[0]
    }

    /// True if any node of its group will pass it, so that a trial can choose one.
    pub(super) fn is_replicated(&self) -> bool {
        self.reach == Reach::Replicas
    }
}

fn caller_of(step: &Step) -> Option<Caller> {
    if let [Way::HoldAtCaller(caller)] = step.ways[..] { Some(caller) } else { None }
}

/// Keeps the first pass of each new caller by each server, and its last pass. The rest tells a later campaign nothing more.
fn keep_new_callers(steps: &mut Vec<Step>, known: &BTreeSet<u64>) {
    steps.retain(|it| {
        it.actor == Actor::Server && caller_of(it).is_some() && !known.contains(&it.id.key)
    });
    let last = BTreeMap::from_iter(steps.iter().map(|it| (it.id.key, it.id)));
    let mut seen = BTreeSet::new();
    steps.retain(|it| seen.insert((it.id.key, it.id.node)) || last[&it.id.key] == it.id);
}

/// The places of a list that are not `known` yet. The list is that of an operator, or else of all types of requests.
pub(super) fn of_list(
    (system, roles): (&System, &Roles),
    operator: Option<u32>,
    observed: &mut Observed,
    known: &mut BTreeSet<u64>,
) -> Vec<Place> {
    let Observed { steps, requests, .. } = observed;
    let (end_of_phase, earliest) =
        (system.settings.storm, operator.map_or(Duration::ZERO, |_| system.after_requests()));
    // An operator may have a node of its own, which needs no test.
    let is_tested = |node| operator.is_none() || roles.groups.contains_key(&node);
    steps.retain(|it| (earliest..end_of_phase).contains(&it.at) && is_tested(it.id.node));
    keep_new_callers(steps, known);
    let mut passes = BTreeMap::<u64, Vec<&Step>>::new();
    steps.iter().for_each(|it| passes.entry(it.id.key).or_default().push(it));
    known.extend(passes.keys());
    let end = requests.iter().map(|it| it.end).max().unwrap_or_default();
    let typed = &requests[..requests.len().min(system.types() as usize)];
    let place = |passes: &Vec<&Step>| {
        let (first, last) = (passes.first()?, passes.last()?);
        let request = typed.iter().zip(0..).take_while(|(it, _)| it.start <= first.at).last();
        let reach = match passes.iter().any(|it| it.id.node != first.id.node) {
            _ if last.at > end.saturating_add(AFTERMATH) => Reach::Background,
            true => Reach::Replicas,
            false => Reach::OneNode,
        };
        let is_unasked = reach == Reach::Background || typed.is_empty();
        let (cause, start) = match (operator, request) {
            (Some(operator), _) => (Cause::Operator(operator), earliest),
            _ if system.workload.is_drawn || is_unasked && last.id.nth == 0 => {
                (Cause::Once(first.at), first.at)
            }
            (None, Some((times, kind))) => (Cause::Request(kind), times.start),
            (None, None) => (Cause::Idle, system.warm_up),
        };
        let took = request.map_or(Duration::ZERO, |(it, _)| it.end - it.start);
        let group = roles.groups.get(&first.id.node).into_iter().flatten();
        let others = group.copied().filter(|it| *it != first.id.node);
        Some(Place {
            caller: caller_of(first)?,
            nodes: [first.id.node].into_iter().chain(others).collect(),
            cause,
            delay: first.at.saturating_sub(start),
            request_time: took.min(system.workload.timeout).max(system.settings.latency),
            reach,
            is_usual: typed.iter().any(|it| first.at < it.start && it.start <= last.at),
            is_late: matches!(cause, Cause::Request(_)) && first.at > start + took * 2,
        })
    };
    passes.values().filter_map(place).collect()
}

/// Numbers the items that have equal keys, from 0.
fn numbered<T, K: Ord>(items: Vec<T>, key: impl Fn(&T) -> K) -> Vec<(u64, T)> {
    let mut counts = BTreeMap::<K, u64>::new();
    let number = |item| (*counts.entry(key(&item)).and_modify(|it| *it += 1).or_default(), item);
    items.into_iter().map(number).collect()
}

/// The order of the trials with a fault. Locks, clocks and calls take turns, and each lock gets one caller before any gets its second.
/// A lock with several callers comes later, since it usually belongs to a utility, such as a logger.
/// Each place that recurs gets so many `attempts`. A kind with few places keeps its turns until then.
pub(super) fn in_order<'p>(
    places: impl Iterator<Item = &'p Place>,
    (fault, attempts): (Fault, usize),
    rng: &mut Rng,
) -> VecDeque<Place> {
    let mut places = Vec::from_iter(places);
    rng.shuffle(&mut places);
    // All readings of clocks have one place, and so have all calls with one number.
    let lock = |it: &Place| {
        let Caller { place, kind, context } = it.caller;
        (place, (kind != PlaceKind::Lock).then_some(context))
    };
    let mut callers = numbered(places, |it| lock(it));
    let shared = BTreeSet::from_iter(callers.iter().filter(|it| it.0 > 0).map(|it| lock(it.1)));
    callers.retain(|(earlier, _)| *earlier < MOST_CALLERS);
    callers.sort_by_key(|(earlier, it)| earlier + u64::from(shared.contains(&lock(it))));
    let recurs = |(_, it): &(u64, &Place)| !matches!(it.cause, Cause::Once(_));
    let recurring = Vec::from_iter(callers.iter().copied().filter(recurs));
    callers.extend(recurring.repeat(attempts - 1));
    let mut turns =
        numbered(callers, |(_, it)| (it.reach, it.is_usual, it.is_late, it.caller.kind));
    let weight = |it: &Place| {
        let rarity = if it.is_usual { 1 } else { RARE };
        fault.weight_of(it.reach) * rarity * if it.is_late { LATE } else { 1 }
    };
    turns.sort_by_key(|(turn, (_, it))| (turn + 1) * weight(it));
    turns.into_iter().map(|(_, (_, place))| place.clone()).collect()
}
