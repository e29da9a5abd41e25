//! The snapshots of one executor.
//!
//! A snapshot is a process that waits at a pause of its run. For each run with the same beginning, it forks a copy. That copy
//! may become a snapshot itself at a later pause, so the snapshots form a tree, and each run continues from the latest one that
//! fits. Only one process of a tree runs at a time. The root is a copy of a [kept start](super::kept), or has started the
//! system itself.
//!
//! A snapshot holds the memory that its run has changed since its parent. Beyond a budget, the leaves end that have not been
//! used for longest. A sweep moves through a run, so its snapshots form one chain that soon fills the budget. The chain is then
//! replaced by a single later snapshot, which has each changed page only once.
//!
//! The first use of a large application loads and compiles much code. That alone may exceed the budget, and costs several times
//! as much as a later use. So one such [milestone](Tree::milestone) of a chain is outside of the budget, and stays.

use std::hash::{BuildHasher as _, RandomState};
use std::time::Duration;

use stormglass_simulator::internal::execution::{Fallback, Plan, RunSpec};
use stormglass_simulator::internal::{Link, Snapshots};

use crate::executor::protocol::{Done, Order, Reply, Slot, Task};
use crate::executor::serve::LAST_COPY;

/// Most bytes of all snapshots, apart from a root that has started the system itself.
const BUDGET: u64 = 192 << 20;
/// The same for runs with faults at steps, which need only the latest snapshots.
const BUDGET_OF_SWEEP: u64 = 96 << 20;
/// Most snapshots. Each has a process for each process of each node.
const MOST_SNAPSHOTS: usize = 16;

struct Snapshot {
    /// It also names the snapshot within its tree.
    lane: u32,
    parent: Option<u32>,
    /// The digest of its start.
    start: u64,
    events: u64,
    bytes: u64,
    /// The time of the fault at a step for which it was made.
    fault_at: Option<Duration>,
    /// The simulated time that runs have repeated after it, since it has had no room for a child.
    repeated: Duration,
    /// The number of the latest run that has continued from it or from a descendant.
    used: u64,
    link: Box<dyn Link>,
    /// Only a root has one.
    origin: Option<Origin>,
}

/// The first process of a run that no snapshot fits.
pub(super) struct Origin {
    /// Dropping it ends the process.
    pub(super) link: Box<dyn Link>,
    /// It shares its memory with no kept start.
    pub(super) has_own_start: bool,
    pub(super) purpose: Purpose,
}

/// The kinds of runs that take turns in a campaign, each with other starts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Seed,
    StepsOfSeed,
    /// A scheduled run that needs other settings than the sweep.
    OwnSettings,
    Other,
}

impl Purpose {
    pub(super) fn of(spec: &RunSpec) -> Purpose {
        match spec.plan {
            Plan::Drawn if spec.names_steps() => Purpose::StepsOfSeed,
            Plan::Drawn => Purpose::Seed,
            Plan::Scheduled(_) if spec.seed > 0 => Purpose::OwnSettings,
            _ => Purpose::Other,
        }
    }
}

/// The snapshots, the oldest first.
pub(super) struct Tree<'s> {
    snapshots: &'s dyn Snapshots,
    all: Vec<Snapshot>,
    /// Tells the names of its snapshots from those of other trees. No run depends on it.
    instance: u64,
    /// Number of its orders so far.
    orders: u64,
    previous: Option<RunSpec>,
    /// The earliest fault of any snapshot. Runs do little before it.
    earliest_fault: Duration,
    /// Number of events that all runs have skipped.
    pub(super) skipped: u64,
}

/// The end of an order. Without a result or a reason, the run needs a process of its own.
pub(super) type Made = Result<Done, Option<Fallback>>;

fn fault_at(task: &Task) -> Option<Duration> {
    task.spec.faults.first().map(|it| it.at)
}

impl<'s> Tree<'s> {
    pub(super) fn new(snapshots: &'s dyn Snapshots) -> Self {
        let instance = RandomState::new().hash_one(std::process::id());
        Tree {
            snapshots,
            all: Vec::new(),
            instance,
            orders: 0,
            previous: None,
            earliest_fault: Duration::MAX,
            skipped: 0,
        }
    }

    /// Continues a run from the latest snapshot that fits it. Returns nothing if none does.
    pub(super) fn resume(&mut self, start: u64, task: &Task) -> Option<Made> {
        let of_start = self.all.iter().filter(|it| it.start == start);
        let mut latest_first = Vec::from_iter(of_start.map(|it| (it.events, it.lane)));
        latest_first.sort_by(|one, other| other.cmp(one));
        latest_first.into_iter().find_map(|(events, lane)| {
            let (reply, slot) = self.order(Some(lane), task, None);
            if matches!(reply, Some(Reply::Declined)) {
                return None;
            }
            self.skipped += events;
            let is_full = slot.is_none();
            let made = self.follow((reply, slot), (Some(lane), None), start, task);
            fault_at(task).filter(|_| is_full).and_then(|it| self.note_repetition(lane, it));
            Some(made)
        })
    }

    /// Notes that a run has gone from the end of a full chain to its fault. Ends the chain once such runs have cost as much as a
    /// new one.
    fn note_repetition(&mut self, lane: u32, fault: Duration) -> Option<()> {
        let (kept, first) = match self.milestone(Some(lane)).filter(|it| it.lane != lane) {
            Some(milestone) => (milestone.lane, milestone.fault_at?),
            None => (self.path(Some(lane)).last()?.lane, self.earliest_fault),
        };
        let last = self.all.iter_mut().find(|it| it.lane == lane)?;
        last.repeated += fault.saturating_sub(last.fault_at?);
        (last.repeated > fault.saturating_sub(first)).then(|| self.end_descendants(kept))
    }

    /// The largest snapshot of a sweep's chain, if it would take half of the budget.
    fn milestone(&self, lane: Option<u32>) -> Option<&Snapshot> {
        let at_faults = self.path(lane).filter(|it| it.fault_at.is_some());
        at_faults.max_by_key(|it| it.bytes).filter(|it| it.bytes >= BUDGET_OF_SWEEP / 2)
    }

    /// The budget of a task, with the room for the milestone of its chain.
    fn budget(&self, lane: Option<u32>, task: &Task) -> u64 {
        match task.spec.faults.is_empty() {
            true => BUDGET,
            false => BUDGET_OF_SWEEP + self.milestone(lane).map_or(0, |it| it.bytes),
        }
    }

    fn end_descendants(&mut self, lane: u32) {
        for position in (0..self.all.len()).rev() {
            if self.path(self.all[position].parent).any(|it| it.lane == lane) {
                self.all.remove(position).end();
            }
        }
    }

    /// Ends some snapshots with all their descendants. The condition also gets the root of each.
    fn end_where(&mut self, is_ended: impl Fn(&Snapshot, &Snapshot) -> bool) {
        for position in (0..self.all.len()).rev() {
            let own = &self.all[position];
            if self.path(Some(own.lane)).last().is_some_and(|root| is_ended(own, root)) {
                self.all.remove(position).end();
            }
        }
    }

    /// Makes a run in a new process, which becomes a root at its first pause.
    pub(super) fn grow(&mut self, start: u64, task: &Task, mut origin: Origin) -> Made {
        let answer = self.order(None, task, Some(&mut *origin.link));
        self.follow(answer, (None, Some(origin)), start, &Task { profile: None, ..task.clone() })
    }

    /// Sends a task to a snapshot or to a new process, with a slot if the budget has room for its child.
    fn order(
        &mut self,
        lane: Option<u32>,
        task: &Task,
        new: Option<&mut dyn Link>,
    ) -> (Option<Reply>, Option<Slot>) {
        self.orders += 1;
        let path = Vec::from_iter(self.path(lane).map(|it| it.bytes));
        let has_room =
            path.len() < MOST_SNAPSHOTS && path.iter().sum::<u64>() < self.budget(lane, task);
        let slot = has_room.then(|| Slot {
            name: format!("stormglass-snapshot-{:x}-{}", self.instance, self.orders),
            lane: (LAST_COPY + 1..).find(|it| self.get(Some(*it)).is_none()).unwrap_or_default(),
            previous: self.previous.as_ref().unwrap_or(&task.spec).clone(),
        });
        let order = Order::Run(Box::new(Task { slot: slot.clone(), ..task.clone() }));
        let reply = match new {
            Some(link) => order.ask(link),
            None => self
                .all
                .iter_mut()
                .find(|it| Some(it.lane) == lane)
                .and_then(|it| order.ask(&mut *it.link)),
        };
        (reply, slot)
    }

    /// Adopts the snapshots that a run leaves, until it ends.
    fn follow(
        &mut self,
        mut answer: (Option<Reply>, Option<Slot>),
        (mut parent, mut origin): (Option<u32>, Option<Origin>),
        start: u64,
        task: &Task,
    ) -> Made {
        let reason = loop {
            self.mark_used(parent);
            let (events, bytes, Slot { name, lane, .. }) = match answer {
                (Some(Reply::Done(done)), _) => {
                    self.previous = Some(task.spec.clone());
                    return Ok(*done);
                }
                (Some(Reply::Paused(events, bytes)), Some(slot)) => (events, bytes, slot),
                (Some(Reply::Declined), _) => return Err(None),
                (Some(Reply::Failed(Fallback::WarmUp)), _) => return Err(Some(Fallback::WarmUp)),
                (Some(Reply::Failed(reason)), _) => break reason,
                _ => break Fallback::CopyDied,
            };
            let Some(link) = self.snapshots.connect(&name) else { break Fallback::NoCopy };
            let origin = origin.take();
            let bytes = if origin.as_ref().is_some_and(|it| it.has_own_start) { 0 } else { bytes };
            let (fault_at, repeated) = (fault_at(task), Duration::ZERO);
            self.earliest_fault = self.earliest_fault.min(fault_at.unwrap_or(Duration::MAX));
            self.all.push(Snapshot {
                lane,
                parent,
                start,
                events,
                bytes,
                fault_at,
                repeated,
                used: 0,
                link,
                origin,
            });
            parent = Some(lane);
            self.keep_budget(lane, self.budget(parent, task));
            answer = self.order(parent, task, None);
        };
        // A process of the run may be left, and could write to the files that all copies share.
        self.clear();
        Err(Some(reason))
    }

    fn get(&self, lane: Option<u32>) -> Option<&Snapshot> {
        self.all.iter().find(|it| Some(it.lane) == lane)
    }

    /// A snapshot and its ancestors.
    fn path(&self, lane: Option<u32>) -> impl Iterator<Item = &Snapshot> {
        std::iter::successors(self.get(lane), |it| self.get(it.parent))
    }

    fn mark_used(&mut self, lane: Option<u32>) {
        let path = Vec::from_iter(self.path(lane).map(|it| it.lane));
        self.all
            .iter_mut()
            .filter(|it| path.contains(&it.lane))
            .for_each(|it| it.used = self.orders);
    }

    /// Ends leaves, except for the newest one, until the others are within the budget.
    fn keep_budget(&mut self, newest: u32, budget: u64) {
        while self.all.len() > MOST_SNAPSHOTS
            || self.all.iter().map(|it| it.bytes).sum::<u64>() > budget
        {
            let is_leaf =
                |lane| lane != newest && self.all.iter().all(|it| it.parent != Some(lane));
            let leaves = (0..self.all.len()).filter(|it| is_leaf(self.all[*it].lane));
            let Some(oldest) = leaves.min_by_key(|it| self.all[*it].used) else { return };
            self.all.remove(oldest).end();
        }
    }

    /// Ends the snapshots with a start of their own, to make room for another such start. Each purpose keeps one.
    pub(super) fn end_own_start(&mut self, purpose: Purpose) {
        self.end_where(|_, root| {
            root.origin.as_ref().is_some_and(|it| it.has_own_start && it.purpose == purpose)
        });
    }

    /// Ends all snapshots, the children before their parents.
    pub(super) fn clear(&mut self) {
        self.all.drain(..).rev().for_each(Snapshot::end);
    }
}

impl Drop for Tree<'_> {
    fn drop(&mut self) {
        self.clear();
    }
}

impl Snapshot {
    fn end(mut self) {
        let has_ended = matches!(Order::End.ask(&mut *self.link), Some(Reply::Ended));
        drop(self.link);
        // After a cancellation, the read kills a process that still waits for its copy.
        if let Some(mut origin) = self.origin.filter(|it| it.has_own_start && !has_ended) {
            let _ = origin.link.read(&mut [0]);
        }
    }
}
