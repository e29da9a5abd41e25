//! Counts the steps of a swept run, lists them, and finds those that get a fault.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use stormglass_history::Outcome;
use stormglass_machine::{NodeId, Sites, Time};

use super::{Break, Sequel, Step, Swept, SweptRun, Way};
use crate::strategy::Class;
use crate::strategy::places::{Aims, Pass};
use crate::{Scenario, World};

/// Of equal steps, so many of the first ones are listed, and the last one. Those between them behave like the second.
const FIRST_PASSES: u32 = 2;
/// The same for late changes of files. A batch job may commit its own bookkeeping before and after its work.
const FIRST_LATE_PASSES: u32 = 8;
/// Most steps that a run lists. Names with random words would have no end.
const MOST_STEPS: usize = 2_000;
/// So many messages follow a change of a file closely: the answer and the next statement, as each is sent and received.
const CLOSE_MESSAGES: u32 = 4;
/// A node plans its graceful stop at most so long before the signal.
pub const NOTICE: Duration = Duration::from_millis(250);

/// The key of a step, and whether the step is late work.
type StepKind = (u64, bool);

/// The state of a swept run.
#[derive(Clone, Debug)]
pub struct Tracker {
    run: SweptRun,
    /// The request has begun, or the run has none.
    has_begun: bool,
    /// Number of steps since then, or since the latest fault.
    passed: u32,
    /// Number of the faults that were chosen.
    chosen: u32,
    /// The step of the first fault, and the end of the latest one.
    broken: Option<(Pass, Duration)>,
    /// Number of the further messages that follow the latest change of a file closely.
    close_messages: u32,
    /// Number of passes of each kind.
    passes: BTreeMap<StepKind, u32>,
    /// The listed steps, by their kinds and the numbers of their passes.
    steps: BTreeMap<(StepKind, u32), Step>,
    /// Number of the passes of each node's system calls, as far as they are listed.
    calls: BTreeMap<(NodeId, u32), u32>,
}

/// The treatment of a step.
#[derive(Clone, Copy, Debug)]
pub enum Visit {
    /// It needs no attention.
    Skip,
    /// The program must [list](Aims::list_step) its faults.
    List,
    /// It gets this fault.
    Break(Break),
}

impl Tracker {
    pub(crate) fn new(run: SweptRun) -> Tracker {
        let (passes, steps, calls, broken) = Default::default();
        let has_begun = run.request.is_none();
        let (passed, chosen, close_messages) = Default::default();
        Tracker { run, has_begun, passed, chosen, broken, close_messages, passes, steps, calls }
    }

    /// Continues as a run that has been the same so far.
    pub(crate) fn continue_as(&mut self, run: SweptRun) {
        self.run = run;
    }

    /// True if nodes must count their system calls.
    pub fn counts_calls(&self) -> bool {
        self.run.counts_calls()
    }

    /// The system call before which a thread of a node is held, the number of its earlier passes, and the duration.
    pub fn hold(&self, node: NodeId) -> Option<(u32, u32, Duration)> {
        let fault = self.run.fault.filter(|it| it.node == node)?;
        let Way::HoldBefore { call, nth } = fault.way else { return None };
        Some((call, nth, fault.lasts))
    }

    /// True if the run lists the system calls at which a thread can be held.
    pub fn lists_calls(&self) -> bool {
        self.run.only_lists()
    }

    /// Notes how often a node has passed a system call. Returns the new passes that may be steps.
    pub fn new_passes(&mut self, node: NodeId, call: u32, count: u32) -> Range<u32> {
        let earlier = self.calls.insert((node, call), count).unwrap_or(0);
        if self.has_begun { earlier..count } else { 0..0 }
    }

    /// Begins to count once the clients have made so many calls that the request of the run is among them.
    pub(crate) fn note_calls(&mut self, calls: usize) {
        self.has_begun |= calls > self.run.earlier as usize;
    }

    /// The next fault of the run, or else its last one.
    fn current(&self, chosen: u32) -> Option<Break> {
        match self.run.sequel {
            Sequel::Fault(second) if chosen > 0 => Some(second),
            _ => self.run.fault,
        }
    }

    /// The duration of the fault that was chosen last.
    pub(crate) fn lasts(&self) -> Option<Duration> {
        Some(self.current(self.chosen.saturating_sub(1))?.lasts)
    }

    /// Counts a step.
    pub fn visit(&mut self, now: Duration, pass: Pass) -> Visit {
        if !self.has_begun {
            return Visit::Skip;
        }
        self.passed += 1;
        match pass.class {
            Class::File => self.close_messages = CLOSE_MESSAGES + 1,
            Class::Arrival | Class::Sending => {
                self.close_messages = self.close_messages.saturating_sub(1);
            }
            _ => {}
        }
        if let Some(fault) = self.due(now, pass) {
            self.choose();
            self.broken = Some((self.broken.map_or(pass, |(first, _)| first), now + fault.lasts));
            return Visit::Break(fault);
        }
        let is_listing = self.run.sequel == Sequel::Nothing
            && self.chosen == u32::from(self.run.fault.is_some())
            && self.steps.len() < MOST_STEPS;
        let passes = self.passes.entry(self.kind(now, pass)).or_default();
        *passes += 1;
        // A recovery has many steps, so only their first passes count.
        if is_listing && (self.chosen == 0 || *passes == 1) { Visit::List } else { Visit::Skip }
    }

    /// Late steps count by themselves, so that none takes the place of a request's last pass.
    fn kind(&self, now: Duration, pass: Pass) -> StepKind {
        (pass.key, self.run.late_from.is_some_and(|time| now > time))
    }

    fn due(&self, now: Duration, pass: Pass) -> Option<Break> {
        let is_counted = |it: &Break| !matches!(it.way, Way::Stop | Way::HoldBefore { .. });
        let fault = self.current(self.chosen).filter(is_counted)?;
        let is_due = match (self.chosen, self.run.sequel, self.broken) {
            (0, ..) | (1, Sequel::Fault(_), _) => self.passed == fault.step + 1,
            (_, Sequel::Repetition { times, interval, is_only_pass }, Some((first, end))) => {
                let is_same = pass.key == first.key || is_only_pass && pass.place == first.place;
                is_same && self.chosen < times && now > end && now < fault.at + interval * times
            }
            _ => false,
        };
        is_due.then_some(fault)
    }

    fn choose(&mut self) {
        (self.chosen, self.passed) = (self.chosen + 1, 0);
        self.passes.clear();
    }

    /// The time until a node must get its signal to stop, if that is shorter than the [`NOTICE`].
    pub fn stop(&mut self, node: NodeId, now: Duration) -> Option<Duration> {
        let is_due = |it: &Break| it.way == Way::Stop && it.node == node && self.chosen == 0;
        let delay = self.run.fault.filter(is_due)?.at.checked_sub(now).filter(|it| *it < NOTICE)?;
        self.choose();
        self.has_begun = true;
        Some(delay)
    }
}

impl Aims {
    /// Lists the step that was [visited](Tracker::visit) last, with the kind of each fault that fits it.
    pub fn list_step(&mut self, (node, at): (NodeId, Duration), pass: Pass, ways: Vec<Way>) {
        let Some(tracker) = self.sweep.as_mut().filter(|_| !ways.is_empty()) else { return };
        let (Pass { place, key, .. }, number) = (pass, tracker.passed.saturating_sub(1));
        let name = self.places.get(&place).map(|it| it.name.clone()).unwrap_or_default();
        let kind = tracker.kind(at, pass);
        let first =
            if kind.1 && pass.class == Class::File { FIRST_LATE_PASSES } else { FIRST_PASSES };
        let slot = tracker.passes[&kind].min(first + 1);
        let (is_call, follows_change) = (pass.class == Class::Call, tracker.close_messages > 0);
        let is_change = pass.class == Class::File;
        let step =
            Step { number, place, key, name, at, node, is_call, is_change, follows_change, ways };
        tracker.steps.insert((kind, slot), step);
    }

    /// Lists one of the [new passes](Tracker::new_passes) of a system call. Other steps keep their numbers.
    pub fn list_call(&mut self, step: (NodeId, Duration), pass: Pass, call: u32, nth: u32) {
        if let Some(tracker) = self.sweep.as_mut().filter(|it| it.steps.len() < MOST_STEPS) {
            *tracker.passes.entry(tracker.kind(step.1, pass)).or_default() += 1;
            self.list_step(step, pass, vec![Way::HoldBefore { call, nth }]);
        }
    }
}

#[doc(hidden)]
impl<S: Scenario> World<'_, S> {
    /// Lets all further searches make this run of a sweep in place of their seeds, or their seeds again.
    pub fn select_swept(&mut self, run: Option<SweptRun>) {
        self.swept = run;
    }

    /// The run that is [selected](World::select_swept).
    pub fn selected_swept(&self) -> Option<SweptRun> {
        self.swept
    }

    /// The observations of the last search, if it was a swept run.
    pub fn swept(&self) -> Option<Swept> {
        let aims = self.sites.as_deref().and_then(Sites::search_state::<Aims>)?;
        let tracker = aims.sweep.as_ref()?;
        let mut steps = Vec::from_iter(tracker.steps.values().cloned());
        steps.sort_by_key(|step| step.number);
        let call =
            tracker.run.request.and(self.history().calls().get(tracker.run.earlier as usize));
        let request = call.map(|call| {
            let end = match call.outcome {
                Outcome::Completed { at, .. } | Outcome::Failed { at } => Some(at),
                Outcome::Unknown { at } => at,
            };
            let end = end.map_or(self.cluster.heal.since(Time::ZERO), |it| {
                Duration::from_nanos(it.nanoseconds)
            });
            (Duration::from_nanos(call.invoked.nanoseconds), end)
        });
        let ends_in_time = request.is_some_and(|(_, end)| Time::ZERO + end <= self.cluster.heal);
        let is_whole = steps.len() < MOST_STEPS && ends_in_time == tracker.run.request.is_some();
        Some(Swept { steps, request, faults: aims.tries, is_whole, scope: self.scope_of_run() })
    }
}
