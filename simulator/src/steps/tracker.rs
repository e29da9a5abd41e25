//! Names the steps of a run under way, lists them, and finds those that get a fault.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use stormglass_machine::NodeId;

use super::{Listing, Step, StepFault, StepId, Way};

/// Most steps that a run lists. Names with random words would have no end.
const MOST_STEPS: usize = 20_000;
/// A node plans its graceful stop at most so long before the signal.
pub const NOTICE: Duration = Duration::from_millis(250);

/// The key of a step, and whether the step is late work.
type Kind = (u64, bool);

/// The state of a run that lists its steps, or has faults at them.
#[derive(Clone, Debug, Default)]
pub struct Tracker {
    faults: Vec<Pending>,
    listing: Option<Listing>,
    /// Number of the requests that the clients have begun.
    requests: u32,
    /// Number of the steps of each node, by their keys.
    counts: BTreeMap<(NodeId, u64), u32>,
    /// Number of the steps of each kind since the list has begun.
    passes: BTreeMap<Kind, u32>,
    /// The listed steps by their kinds and their passes, each with the number of the steps that were listed before it.
    steps: BTreeMap<(Kind, u32), (u32, Step)>,
    listed: u32,
    /// A client has got an answer since the last fault.
    is_answered: bool,
    /// Number of the passes of each node's system calls, as far as they are listed.
    calls: BTreeMap<(NodeId, u32), u32>,
}

/// A fault with its progress.
#[derive(Clone, Copy, Debug)]
struct Pending {
    fault: StepFault,
    /// Number of the steps that it has hit.
    hits: u32,
    /// The end of the latest hit.
    ends: Duration,
}

/// The treatment of a step.
#[derive(Clone, Copy, Debug)]
pub enum Visit {
    /// It needs no attention.
    Skip,
    /// The program must [list](Tracker::list) it under this identity.
    List(StepId),
    /// It gets this fault.
    Break(StepFault),
}

impl Pending {
    fn is_due(&self, now: Duration, id: StepId, place: u64) -> bool {
        let StepFault { step, at, way, repetition, .. } = self.fault;
        match repetition {
            _ if way == Way::Stop || way.is_preemption() => false,
            _ if self.hits == 0 => id == step,
            Some(it) => {
                let is_same = id.key == step.key || it.place == Some(place);
                is_same && self.hits < it.times && now > self.ends && now < at + it.within
            }
            None => false,
        }
    }

    fn hit(&mut self, now: Duration) -> StepFault {
        (self.hits, self.ends) = (self.hits + 1, now + self.fault.lasts);
        self.fault
    }
}

impl Tracker {
    /// Takes the faults and the listing of a run that has been the same so far.
    pub(crate) fn follow(&mut self, faults: &[StepFault], listing: Option<Listing>) {
        let pending = |fault: &StepFault| {
            let earlier = self.faults.iter().find(|it| it.fault == *fault).copied();
            earlier.unwrap_or(Pending { fault: *fault, hits: 0, ends: Duration::ZERO })
        };
        (self.faults, self.listing) = (faults.iter().map(pending).collect(), listing);
    }

    /// True if nodes must count their system calls, since the run lists or holds some.
    pub fn counts_calls(&self) -> bool {
        self.lists_calls() || self.faults.iter().any(|it| it.fault.way.is_preemption())
    }

    /// True if the run lists the system calls at which a thread can be held.
    pub fn lists_calls(&self) -> bool {
        self.listing.is_some_and(|it| it.holds)
    }

    /// True if the run lists the callers of locks, clocks and calls on files.
    pub fn lists_code(&self) -> bool {
        self.listing.is_some_and(|it| it.code)
    }

    /// The fault that preempts a thread of a node.
    pub fn hold(&self, node: NodeId) -> Option<StepFault> {
        self.faults
            .iter()
            .map(|it| it.fault)
            .find(|it| it.way.is_preemption() && it.step.node == node)
    }

    /// Notes how often a node has passed a system call. Returns the new passes.
    pub fn new_passes(&mut self, node: NodeId, call: u32, count: u32) -> Range<u32> {
        self.calls.insert((node, call), count).unwrap_or(0)..count
    }

    pub(crate) fn note_requests(&mut self, begun: usize) {
        self.requests = begun as u32;
    }

    /// Notes that a client has got an answer.
    pub fn note_answer(&mut self) {
        self.is_answered = self.is_past_faults();
    }

    fn is_past_faults(&self) -> bool {
        self.faults.iter().all(|it| it.hits > 0)
    }

    /// True if the [reaction](Listing::reaction) that the run lists has ended before a time.
    pub(crate) fn has_reacted(&self, now: Duration) -> bool {
        let both = self.listing.and_then(|it| it.reaction).zip(self.faults.last());
        both.is_some_and(|(within, last)| self.is_answered || now > last.fault.at + within)
    }

    /// The listing, if it has begun and not ended.
    fn current_listing(&self, now: Duration) -> Option<Listing> {
        let is_due = self.is_past_faults() && !self.has_reacted(now);
        self.listing.filter(|it| is_due && self.requests >= it.after_requests)
    }

    /// Counts a step of a node by its [key](StepId::key) and its [place](Step::place).
    pub fn visit(&mut self, now: Duration, node: NodeId, (key, place): (u64, u64)) -> Visit {
        let count = self.counts.entry((node, key)).or_default();
        let id = StepId { node, key, nth: std::mem::replace(count, *count + 1) };
        if let Some(pending) = self.faults.iter_mut().find(|it| it.is_due(now, id, place)) {
            return Visit::Break(pending.hit(now));
        }
        let Some(listing) = self.current_listing(now).filter(|_| self.steps.len() < MOST_STEPS)
        else {
            return Visit::Skip;
        };
        let passes = self.passes.entry(kind_of(listing, key, now)).or_default();
        *passes += 1;
        if listing.last || *passes <= listing.first { Visit::List(id) } else { Visit::Skip }
    }

    /// Lists the step that was [visited](Tracker::visit) last.
    pub fn list(&mut self, step: Step) {
        let Some(listing) = self.listing else { return };
        let kind = kind_of(listing, step.id.key, step.at);
        let slot = self.passes[&kind].min(listing.first.saturating_add(1));
        self.steps.insert((kind, slot), (self.listed, step));
        self.listed += 1;
    }

    /// The time until a node must get its signal to stop, if that is shorter than the [`NOTICE`].
    pub fn stop(&mut self, node: NodeId, now: Duration) -> Option<Duration> {
        let is_own =
            |it: &&mut Pending| (it.fault.way, it.fault.step.node, it.hits) == (Way::Stop, node, 0);
        let pending = self.faults.iter_mut().find(is_own)?;
        let delay = pending.fault.at.checked_sub(now).filter(|it| *it < NOTICE)?;
        pending.hit(now);
        Some(delay)
    }

    /// The listed steps in their order, and whether the list has had room for all.
    pub(crate) fn take_steps(&mut self) -> (Vec<Step>, bool) {
        let is_whole = self.steps.len() < MOST_STEPS;
        let mut steps = Vec::from_iter(std::mem::take(&mut self.steps).into_values());
        steps.sort_by_key(|(position, _)| *position);
        (steps.into_iter().map(|(_, step)| step).collect(), is_whole)
    }
}

fn kind_of(listing: Listing, key: u64, now: Duration) -> Kind {
    (key, listing.late_from.is_some_and(|time| now > time))
}
