//! Runs whose events are observed: as steps, as a trace, or one by one.

use std::cell::RefCell;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind as _;
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::execution::{End, Further, Plan, RunSpec, Spec};
use stormglass_simulator::internal::{Anchors, with_announcements};
use stormglass_simulator::{Deviation, Event, FatalStep, Outcome, Replayed};

use crate::child::events::Reported;
use crate::dynamic::future::{Future, Orders};
use crate::executor::interface::{Executed, Executor, Seen, View};
use crate::log::format::Log;
use crate::trace::entries::Trace;
use crate::trace::steps::Steps;
use crate::trace::untyped::{Moment, Observer, Untyped};

/// Makes a run with an observer.
type Observe<'f> = &'f dyn Fn(&mut dyn Observer) -> Outcome;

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
    /// Its description.
    pub(crate) fn spec(self, scenario: &dyn AnyScenario) -> RunSpec<Vec<Deviation>> {
        match self {
            RunOf::Seed(seed) => RunSpec::of_seed(seed),
            RunOf::Plan(seed, plan) => RunSpec::of_list(seed, plan.to_vec()),
            RunOf::Log(log) => RunSpec::of_list(log.seed, log.plan_for(scenario)),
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

    /// The description of the run of a plan with this end.
    fn spec(self, seed: u64, plan: &[Deviation]) -> Spec<'_> {
        Spec::of_list(seed, plan).ending(match self {
            Until::Events(most) => End::Within(most),
            Until::Exactly(events) => End::Exactly(events),
            Until::Fatal(fatal) => End::Fatal(fatal.clone()),
        })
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
    /// See [`AnyWorld::run`](crate::AnyWorld::run).
    pub(crate) fn of(runs: &dyn Executor, seed: u64, plan: &[Deviation], until: Until<'_>) -> Run {
        let Executed { observed, seen } = runs.execute(&until.spec(seed, plan), &View::Names);
        let Seen::Names(steps) = seen else { unreachable!("the view has them") };
        Run { replayed: observed.replayed(), steps }
    }
}

impl Traced {
    /// See [`AnyWorld::trace`](crate::AnyWorld::trace).
    pub(crate) fn of(
        runs: &dyn Executor,
        (seed, plan): (u64, &[Deviation]),
        until: Until<'_>,
        digests: Option<&str>,
    ) -> Traced {
        let view = View::Trace(digests.map(str::to_owned));
        Traced::from(runs.execute(&until.spec(seed, plan), &view))
    }

    /// Traces the whole run of a plan, and finds the anchors of its counted faults.
    pub(crate) fn with_anchors(
        runs: &dyn Executor,
        seed: u64,
        plan: &[Deviation],
    ) -> (Traced, Anchors) {
        let spec = Spec::new(seed, Plan::Listed(plan, vec![None; plan.len()]));
        let mut executed = runs.execute(&spec, &View::Trace(None));
        let anchors = std::mem::take(&mut executed.observed.anchors);
        (Traced::from(executed), anchors)
    }

    fn from(Executed { observed, seen }: Executed) -> Traced {
        let Seen::Trace(traced) = seen else { unreachable!("the view has it") };
        let (trace, steps, inputs) = *traced;
        Traced { replayed: observed.replayed(), trace, steps, inputs }
    }
}

/// See [`AnyWorld::future`](crate::AnyWorld::future).
pub(crate) fn future(runs: &dyn Executor, future: &Future<'_>, orders: bool) -> (Outcome, Orders) {
    let Future { seed, plan, after, other, most_events } = *future;
    let further = Some(Further { after, seed: other });
    let spec = Spec { further, ..Until::Events(most_events).spec(seed, plan) };
    let Executed { observed, seen } =
        runs.execute(&spec, if orders { &View::Orders } else { &View::Outcome });
    (observed.outcome, if let Seen::Orders(orders) = seen { orders } else { Orders::new() })
}

/// See [`AnyWorld::replay_past`](crate::AnyWorld::replay_past).
pub(crate) fn replay_past(
    runs: &dyn Executor,
    (seed, plan): (u64, &[Deviation]),
    overlooked: &[String],
    most_events: u64,
) -> Outcome {
    let spec =
        Spec { overlooked: overlooked.to_vec(), ..Until::Events(most_events).spec(seed, plan) };
    runs.execute(&spec, &View::Outcome).observed.outcome
}

/// Makes a run and reports each event before the next.
pub(crate) fn report(each: &mut dyn FnMut(Reported<'_>), observe: Observe<'_>) -> Outcome {
    let each = RefCell::new(each);
    let report = |event: Reported<'_>| each.borrow_mut()(event);
    with_announcements(&|| report(Reported::Other), || observe(&mut Reporter(&report)))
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
