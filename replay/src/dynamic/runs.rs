//! Runs whose events are observed: as steps, as a trace, or one by one.

use std::cell::RefCell;
use std::fmt;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Kind as _, NodeId};
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::{Deviation, Event, FatalStep, Outcome, Replayed, with_announcements};

use crate::log::format::Log;
use crate::matching::adapter::fitting;
use crate::trace::entries::Trace;
use crate::trace::recorder::Recorder;
use crate::trace::steps::Steps;
use crate::trace::untyped::{Moment, Observer, Untyped};

/// A world whose runs take place in this process.
pub(crate) trait Observable {
    fn scenario(&self) -> &dyn AnyScenario;
    fn recorder(&self, plan: &[Deviation]) -> Recorder;
    fn observe_seed(&self, seed: u64, observer: &mut dyn Observer) -> Outcome;
    fn observe_plan(
        &self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        observer: &mut dyn Observer,
    ) -> Replayed;
}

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

/// An event of a run, as it is reported to another process.
#[derive(Clone, Copy, Debug)]
pub enum Reported<'a> {
    /// A machine is about to handle an input.
    Input {
        /// The node.
        node: NodeId,
        /// Kind of the input.
        kind: &'a str,
        /// `Debug` form of the input.
        input: &'a dyn fmt::Debug,
    },
    /// A machine has handled its input.
    Stepped,
    /// Any other event.
    Other,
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

impl Until<'_> {
    /// The run comes to its end.
    pub const END: Until<'static> = Until::Events(u64::MAX);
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
}

/// Runs a plan and keeps its steps.
pub(crate) fn run(world: &dyn Observable, seed: u64, plan: &[Deviation], until: Until<'_>) -> Run {
    let mut steps = Steps::names_only();
    let replayed = world.observe_plan(seed, plan, until, &mut steps);
    Run { replayed, steps }
}

/// Runs a plan, and keeps its trace and its steps. These are
/// compared with the digests of another run if there are any.
pub(crate) fn trace(
    world: &dyn Observable,
    seed: u64,
    plan: &[Deviation],
    until: Until<'_>,
    digests: Option<&str>,
) -> Traced {
    let steps = digests.map_or_else(Steps::default, Steps::compared_with);
    let mut observers = (world.recorder(plan), steps);
    let replayed = world.observe_plan(seed, plan, until, &mut observers);
    let (recorder, steps) = observers;
    let outcome = &replayed.outcome;
    let trace = recorder.end(outcome.failure.as_ref(), outcome.time);
    Traced { replayed, trace, steps }
}

/// Makes a run and reports each event before the next.
pub(crate) fn report(
    world: &dyn Observable,
    run: RunOf<'_>,
    each: &mut dyn FnMut(Reported<'_>),
) -> Outcome {
    let each = RefCell::new(each);
    let report = |event: Reported<'_>| each.borrow_mut()(event);
    let (reporter, until) = (&mut Reporter(&report), Until::END);
    with_announcements(&|| report(Reported::Other), || match run {
        RunOf::Seed(seed) => world.observe_seed(seed, reporter),
        RunOf::Plan(seed, plan) => world.observe_plan(seed, plan, until, reporter).outcome,
        RunOf::Log(log) => {
            let plan = fitting(world.scenario(), &log.deviations);
            world.observe_plan(log.seed, &plan, until, reporter).outcome
        }
    })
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
