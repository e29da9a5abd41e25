//! Runs whose events are observed: as steps, as a trace, or one by one.

use std::cell::RefCell;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind as _;
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::with_announcements;
use stormglass_simulator::{Deviation, Event, FatalStep, Outcome, Replayed};

use crate::child::events::Reported;
use crate::log::format::Log;
use crate::trace::entries::Trace;
use crate::trace::recorder::Recorder;
use crate::trace::steps::Steps;
use crate::trace::untyped::{Moment, Observer, Untyped};

/// Makes a run with an observer.
type Observe<'f> = &'f dyn Fn(&mut dyn Observer) -> Replayed;

/// The run of a seed or of a plan.
#[derive(Clone, Copy, Debug)]
pub enum RunOf<'a> {
    /// Of a seed, with the faults that it draws.
    Seed(u64),
    /// Of these deviations, with the seed of the nodes' random numbers.
    Plan(u64, &'a [Deviation]),
    /// Of a log as written.
    Log(&'a Log),
}

impl RunOf<'_> {
    /// The seed, and the plan unless the seed draws it.
    pub(crate) fn seed_and_plan(self, scenario: &dyn AnyScenario) -> (u64, Option<Vec<Deviation>>) {
        match self {
            RunOf::Seed(seed) => (seed, None),
            RunOf::Plan(seed, plan) => (seed, Some(plan.to_vec())),
            RunOf::Log(log) => (log.seed, Some(log.plan_for(scenario))),
        }
    }
}

/// The end of a run that has not failed before.
#[doc(hidden)]
#[derive(Clone, Copy)]
pub enum Until<'a> {
    /// After this many events, at the next step of a machine.
    Events(u64),
    /// After exactly this many events.
    Exactly(u64),
    /// At a fatal step.
    Fatal(&'a FatalStep),
}

impl<'a> Until<'a> {
    /// The run comes to its end.
    pub const END: Until<'static> = Until::Events(u64::MAX);

    /// At the fatal step if there is one, otherwise at the end.
    pub(crate) fn of(fatal: Option<&'a FatalStep>) -> Self {
        fatal.map_or(Until::END, Until::Fatal)
    }
}

/// A run and its steps.
#[doc(hidden)]
#[derive(Serialize, Deserialize)]
pub struct Run {
    pub(crate) replayed: Replayed,
    pub(crate) steps: Steps,
}

/// A run as text, and its steps.
#[doc(hidden)]
#[derive(Serialize, Deserialize)]
pub struct Traced {
    pub(crate) replayed: Replayed,
    pub(crate) trace: Trace,
    pub(crate) steps: Steps,
    /// See [`Scenario::inputs`](stormglass_simulator::Scenario::inputs).
    pub(crate) inputs: Vec<(String, String)>,
}

impl Run {
    pub(crate) fn of(observe: Observe<'_>) -> Run {
        let mut steps = Steps::names_only();
        Run { replayed: observe(&mut steps), steps }
    }
}

impl Traced {
    pub(crate) fn of(mut observers: (Recorder, Steps), observe: Observe<'_>) -> Traced {
        let replayed = observe(&mut observers);
        let (recorder, steps) = observers;
        let trace = recorder.end(replayed.outcome.failure.as_ref(), replayed.outcome.time);
        Traced { replayed, trace, steps, inputs: Vec::new() }
    }
}

/// Makes a run and reports each event before the next.
pub(crate) fn report(each: &mut dyn FnMut(Reported<'_>), observe: Observe<'_>) -> Outcome {
    let each = RefCell::new(each);
    let report = |event: Reported<'_>| each.borrow_mut()(event);
    with_announcements(&|| report(Reported::Other), || observe(&mut Reporter(&report)).outcome)
}

/// Reports each event to a function, unless it was announced.
struct Reporter<'f>(&'f dyn Fn(Reported<'_>));

impl Observer for Reporter<'_> {
    fn event(&mut self, _: &Moment<'_>, event: Event<'_, Untyped<'_>>) {
        (self.0)(match event {
            _ if event.is_announced() => return,
            Event::Input { node, input } => Reported::Input { node, kind: input.kind(), input },
            Event::Stepped { .. } => Reported::Stepped,
            _ => Reported::Other,
        });
    }
}

/// Factor and constant by which a run may be longer than the one it should reproduce.
const LONGER: u64 = 4;
const AND_THEN_SOME: u64 = 1_000;

/// Maximum number of events for a run that should fail like one with this many.
pub fn most_events(events: u64) -> u64 {
    events.saturating_mul(LONGER).saturating_add(AND_THEN_SOME)
}
