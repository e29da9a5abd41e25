//! Runs that begin in a new process.
//!
//! If a machine ends the process, by an abort for example, this is a failure of the run like any other. The run is repeated up to
//! that step.

use std::io::{Read, Write};
use std::process::ExitStatus;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_simulator::internal::cancel;
use stormglass_simulator::internal::execution::{End, RunSpec, Spec};
use stormglass_simulator::{FatalStep, Isolation, Outcome, Signature};

use crate::child::events::{LatestStep, Reported};
use crate::child::wire::{FromChild, receive, send_answer, send_event};
use crate::dynamic::totals::Totals;
use crate::dynamic::world::{AnyWorld, Simulate};
use crate::executor::interface::{Executed, View};
use crate::executor::protocol::Done;

/// Work for a process: makes a run in a world, and may report its events.
type Work<'w, T> = dyn Fn(&dyn AnyWorld, &Spec<'_>, &mut dyn FnMut(Reported<'_>)) -> T + Sync + 'w;

/// Starts the processes of one scenario.
#[derive(Clone, Copy)]
pub(super) struct Fresh<'s> {
    pub(super) scenario: &'s dyn Simulate,
    pub(super) isolation: &'s dyn Isolation,
    pub(super) beyond: bool,
    pub(super) known: &'s [Signature],
}

/// Completes the preparation before this process forks a run, since a worker postpones it while kept starts make its runs.
pub(super) fn prepare_own_start(scenario: &dyn Simulate) {
    if scenario.hooks().is_expensive()
        && let Err(error) = scenario.prepare()
    {
        cancel::abandon(&format!("{}: {error}", scenario.name()));
    }
}

/// Makes a run in this process. The lists of its result are in the form that other processes can read.
pub(super) fn execute_portably(
    world: &dyn AnyWorld,
    spec: &Spec<'_>,
    view: &View,
) -> Executed<String> {
    world.runs().execute(spec, view).with_lists(|list| world.portable(&list))
}

impl Fresh<'_> {
    /// Lets a new process do some work. If that ends the process, returns its exit status.
    pub(super) fn call<T: Serialize + DeserializeOwned>(
        &self,
        spec: &RunSpec,
        work: &Work<'_, T>,
        each: &mut dyn FnMut(Reported<'_>),
    ) -> Result<(T, Totals), ExitStatus> {
        cancel::check();
        prepare_own_start(self.scenario);
        let Fresh { scenario, beyond, known, .. } = *self;
        let mut child = |to: &mut dyn Write| {
            // Never dropped: the process ends now, and machines may run long destructors.
            let world: &dyn AnyWorld = Box::leak(scenario.world_here(beyond));
            world.continue_after(known);
            let spec = spec.with_list(|json| world.numbered(json));
            let result = work(world, &spec.borrowed(), &mut |event| send_event(event, to));
            send_answer(&(result, world.totals()), to);
        };
        let mut result = None;
        let mut parent = |from: &mut dyn Read| {
            for message in receive(from, |_| {}) {
                match message {
                    FromChild::Event(event) => event.report(each),
                    FromChild::Answer(answer) => result = Some(answer),
                    FromChild::Printed(_) => {}
                }
            }
        };
        let ended = self.isolation.run(&mut child, &mut parent);
        result.ok_or(
            ended.unwrap_or_else(|error| panic!("cannot start a process for a run: {error}")),
        )
    }

    /// Makes a run and reports its events. If a step ends the process, returns that step.
    pub(super) fn follow(
        &self,
        spec: &RunSpec,
        each: &mut dyn FnMut(Reported<'_>),
    ) -> Result<(Outcome, Totals), FatalStep> {
        let mut latest = LatestStep::default();
        let ended =
            self.call(spec, &|world, spec, each| world.runs().follow(spec, each), &mut |event| {
                latest.follow(event);
                each(event);
            });
        ended.map_err(|status| latest.fatal(&status.to_string()))
    }

    /// Makes a run. If that ends its process, makes the run up to the fatal step.
    pub(super) fn execute(&self, spec: &RunSpec, view: &View) -> Done {
        let work: &Work<'_, _> = &|world, spec, _| execute_portably(world, spec, view);
        let call = |spec: &RunSpec| self.call(spec, work, &mut |_| {});
        let up_to = |fatal| call(&spec.clone().ending(End::Fatal(fatal)));
        let (executed, totals) = call(spec).unwrap_or_else(|status| {
            let unknown = || LatestStep::default().fatal(&status.to_string());
            let whole = spec.clone().ending(End::WHOLE);
            let fatal = self.follow(&whole, &mut |_| {}).err().unwrap_or_else(unknown);
            // If the machine is not deterministic, it may end the process earlier than before.
            let ended = up_to(fatal.clone()).or_else(|_| up_to(FatalStep { events: 0, ..fatal }));
            ended.unwrap_or_else(|status| {
                panic!("the process of a run ends before its first event: {status}")
            })
        });
        Done { executed, totals }
    }
}
