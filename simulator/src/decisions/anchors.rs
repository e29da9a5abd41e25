//! Keeps a counted fault of a program at its step while other deviations are removed.
//!
//! A log names a fault by a number, as in *the 55th arrival from port 5432*. The removal of an earlier request would
//! move it to another packet. So the shrinker finds each fault by an [`Anchor`]: the time and the input of its step.
//! The run turns the anchors into numbers, and these make the same run in an ordinary replay.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::internal::{SearchState, hash_of};
use stormglass_machine::{Input, Kind as _, Machine, NodeId, Sites};

use super::{About, Replay};
use crate::faults::{Change, Onset, point_of};
use crate::internal::ProgramInfo;
use crate::strategy::{SiteKind, Strategy};
use crate::{Cluster, Deviation};

/// The number of a fault that waits for its step. No run has so many events.
const WAITING: u32 = u32::MAX;
/// A fault has no effect if its step is later than this after the time of its anchor.
const LATEST: Duration = Duration::from_secs(1);

/// The step at which a counted fault has taken effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Anchor {
    /// The time of the step.
    pub at: Duration,
    /// The number of the fault in that run.
    pub nth: u32,
    /// The middle between the step and the previous one with a like input.
    from: Duration,
    /// See [`Occasion::likeness`].
    input: u64,
    /// Number of the events in such steps that pass before the fault.
    skipped: u32,
}

/// The anchors of a list, by the positions of its deviations.
pub type Anchors = Vec<Option<Anchor>>;

impl Anchor {
    /// The list with which a replay begins: its faults with anchors wait for their steps.
    pub(crate) fn waiting<'p>(
        plan: &'p [Deviation],
        anchors: &[Option<Anchor>],
    ) -> Cow<'p, [Deviation]> {
        let mut plan = Cow::Borrowed(plan);
        for position in (0..anchors.len()).filter(|it| anchors[*it].is_some()) {
            plan.to_mut()[position].nth_mut().into_iter().for_each(|nth| *nth = WAITING);
        }
        plan
    }

    /// Number of times that anchors have changed the list of this run.
    #[inline]
    pub fn changes(sites: &Sites) -> u32 {
        sites.search_state::<Changes>().map_or(0, |it| it.0)
    }
}

#[derive(Clone, Debug)]
struct Changes(u32);

impl SearchState for Changes {
    fn copy(&self) -> Box<dyn SearchState> {
        Box::new(self.clone())
    }
}

/// An event at which counted faults occur.
pub(crate) enum Occasion<'e, M: Machine> {
    /// A node gets an input. The faults of its calls and timers belong to it.
    Input(&'e Input<M>),
    /// A message is sent to a node. It counts by itself, since any input may cause it.
    Sending(NodeId, &'e M::Message),
}

impl<M: Machine> Occasion<'_, M> {
    /// A digest that is equal for the same [operation](crate::steps::Operation) in different runs.
    pub(crate) fn likeness(&self, info: Option<ProgramInfo<M>>, cluster: &Cluster<M>) -> u64 {
        let (peer, message) = match *self {
            Occasion::Input(Input::Message { from, message }) => (*from, message),
            Occasion::Input(input) => return hash_of(input.kind()),
            Occasion::Sending(to, message) => (to, message),
        };
        let operation = info.and_then(|info| (info.operation)(cluster, message));
        hash_of((peer, message.kind(), operation.map(|it| it.key)))
    }
}

/// The events of a node that are numbered together.
#[derive(Clone, PartialEq, Eq)]
enum Counter {
    Messages(NodeId, String),
    Timers(String),
    /// The calls of a point, by its description.
    Calls(String),
    /// The passes of a place at which threads are preempted, or the polls of a task.
    Passes(u64),
}

impl Counter {
    /// The node, the counter and the number of a counted fault.
    fn of(fault: &Deviation, strategy: Option<&Strategy>) -> Option<(NodeId, Counter, u32)> {
        let Onset::Event(change) = fault.onset()? else { return None };
        Some(match change {
            Change::Message { from, to, kind, nth, .. } => {
                (from, Counter::Messages(to, kind.to_owned()), nth)
            }
            Change::Timer { node, kind, nth, .. } => (node, Counter::Timers(kind.to_owned()), nth),
            Change::Site { node, site, nth } => match strategy.and_then(|it| it.site_kind(fault)) {
                Some(SiteKind::Choice) => return None,
                Some(SiteKind::Preemption(place) | SiteKind::TaskOrder(place)) => {
                    (node, Counter::Passes(place), nth)
                }
                _ => (node, Counter::Calls(point_of(site)), nth),
            },
            _ => return None,
        })
    }

    fn read(&self, node: NodeId, replay: &mut Replay) -> u32 {
        match self {
            Counter::Messages(to, kind) => replay.sent(node, *to, kind),
            Counter::Timers(kind) => replay.names.count(kind, |kind| About::Timer(node, kind)),
            Counter::Calls(description) => replay.sites.calls(node, description),
            Counter::Passes(place) => replay.sites.passes(node).get(place).copied().unwrap_or(0),
        }
    }
}

/// Follows the counted faults of a replay: finds the anchors of those without one, and the numbers of the others.
#[derive(Clone)]
pub(crate) struct Anchoring {
    /// The plan of the world, with the current numbers.
    plan: Vec<Deviation>,
    /// The positions of the list in that plan.
    positions: Vec<usize>,
    faults: Vec<Followed>,
    /// The beginning of the fault phase.
    warm: Duration,
}

#[derive(Clone)]
struct Followed {
    /// Its position in the list.
    position: usize,
    node: NodeId,
    counter: Counter,
    nth: u32,
    state: State,
    /// The node's current step, if the fault may occur in it.
    step: Option<Step>,
}

#[derive(Clone, Copy)]
struct Step {
    at: Duration,
    input: u64,
    /// The value of the counter before the step.
    count: u32,
}

#[derive(Clone)]
enum State {
    /// It has a number. The map has the latest steps with events of its counter, by their inputs.
    Counted(BTreeMap<u64, Latest>),
    /// It has an anchor, and so many events are still to be skipped.
    Waiting(Anchor, u32),
    Applied(Anchor),
}

/// The latest steps with one input.
#[derive(Clone, Copy)]
struct Latest {
    at: Duration,
    /// Number of events at this time.
    events: u32,
    /// The time of the steps before them.
    before: Duration,
}

impl Followed {
    /// Counts the events of the step that has ended.
    fn end_step(&mut self, replay: &mut Replay, warm: Duration) {
        let Some(Step { at, input, count }) = self.step.take() else { return };
        let (numbers, nth) = (count..self.counter.read(self.node, replay), self.nth);
        let events = numbers.len() as u32;
        match &mut self.state {
            State::Counted(all) if events > 0 => {
                let latest = all.entry(input).or_insert(Latest { at, events: 0, before: warm });
                if latest.at != at {
                    *latest = Latest { at, events: 0, before: latest.at };
                }
                if numbers.contains(&nth) {
                    let from = at - at.saturating_sub(latest.before) / 2;
                    let skipped = latest.events + (nth - count);
                    self.state = State::Applied(Anchor { at, nth, from, input, skipped });
                } else {
                    latest.events = latest.events.saturating_add(events);
                }
            }
            State::Waiting(anchor, _) if numbers.contains(&nth) => {
                self.state = State::Applied(Anchor { at, nth, ..*anchor });
            }
            State::Waiting(_, left) => (*left, self.nth) = (left.saturating_sub(events), WAITING),
            State::Counted(_) | State::Applied(_) => {}
        }
    }
}

impl Anchoring {
    /// Follows the deviations at these positions of a plan.
    pub(crate) fn new(
        (plan, positions): (&[Deviation], &[usize]),
        anchors: &[Option<Anchor>],
        strategy: Option<&Strategy>,
        warm: Duration,
    ) -> Anchoring {
        let follow = |(position, anchor): (usize, &Option<Anchor>)| {
            let (node, counter, nth) = Counter::of(&plan[positions[position]], strategy)?;
            let state = anchor.map_or(State::Counted(BTreeMap::new()), |anchor| {
                State::Waiting(anchor, anchor.skipped)
            });
            Some(Followed { position, node, counter, nth, state, step: None })
        };
        let faults = anchors.iter().enumerate().filter_map(follow).collect();
        Anchoring { plan: plan.to_vec(), positions: positions.to_vec(), faults, warm }
    }

    /// The earliest time at which a list with these anchors must be followed.
    pub(crate) fn begins(
        (plan, anchors): (&[Deviation], &[Option<Anchor>]),
        strategy: Option<&Strategy>,
        warm: Duration,
    ) -> Duration {
        let counted = plan.iter().zip(anchors).filter(|it| Counter::of(it.0, strategy).is_some());
        counted.map(|it| it.1.map_or(warm, |anchor| anchor.from)).min().unwrap_or(Duration::MAX)
    }

    /// Numbers the faults whose step may be the one that a node begins now.
    pub(crate) fn begin_step(
        &mut self,
        replay: &mut Replay,
        (node, at, is_sending): (NodeId, Duration, bool),
        likeness: &dyn Fn() -> u64,
    ) {
        let is_concerned = |it: &Followed| {
            it.node == node && matches!(it.counter, Counter::Messages(..)) == is_sending
        };
        let (mut known, mut has_changed) = (None, false);
        let mut input = || *known.get_or_insert_with(likeness);
        self.faults
            .iter_mut()
            .filter(|it| is_concerned(it))
            .for_each(|it| it.end_step(replay, self.warm));
        for index in 0..self.faults.len() {
            let fault = &self.faults[index];
            let left = match fault.state {
                _ if !is_concerned(fault) => continue,
                State::Counted(_) => None,
                State::Waiting(anchor, left)
                    if (anchor.from..=anchor.at + LATEST).contains(&at)
                        && anchor.input == input() =>
                {
                    Some(left)
                }
                State::Waiting(..) | State::Applied(_) => continue,
            };
            let count = fault.counter.read(node, replay);
            // Two faults never have the same event.
            let is_free = |nth: &u32| {
                !self
                    .faults
                    .iter()
                    .any(|it| (it.node, it.nth) == (node, *nth) && it.counter == fault.counter)
            };
            let nth = left.and_then(|left| (count.saturating_add(left)..WAITING).find(is_free));
            let fault = &mut self.faults[index];
            (fault.nth, fault.step) =
                (nth.unwrap_or(fault.nth), Some(Step { at, input: input(), count }));
        }
        for fault in self.faults.iter().filter(|it| is_concerned(it)) {
            let listed =
                self.plan[self.positions[fault.position]].nth_mut().expect("it is counted");
            has_changed |= std::mem::replace(listed, fault.nth) != fault.nth;
        }
        if has_changed {
            replay.renumber(&self.plan, &self.positions);
            let changes = Changes(Anchor::changes(&replay.sites) + 1);
            replay.sites.set_search_state(changes);
        }
    }

    /// The anchors of a run that has ended.
    pub(crate) fn end(self, replay: &mut Replay) -> Anchors {
        let mut anchors = vec![None; self.positions.len()];
        for mut fault in self.faults {
            fault.end_step(replay, self.warm);
            if let State::Applied(anchor) = fault.state {
                anchors[fault.position] = Some(anchor);
            }
        }
        anchors
    }
}
