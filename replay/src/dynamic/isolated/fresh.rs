//! Runs that begin in a new process.

use std::io::{Read, Write};
use std::process::ExitStatus;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_simulator::internal::cancel;
use stormglass_simulator::{Deviation, FatalStep, Outcome};

use super::{Isolated, PlanWork, Work, numbered, portable};
use crate::child::events::{LatestStep, Reported};
use crate::child::wire::{FromChild, receive, send_answer, send_event};
use crate::dynamic::queries::prepare_own_start;
use crate::dynamic::runs::RunOf;
use crate::dynamic::totals::Totals;
use crate::dynamic::world::AnyWorld;

impl Isolated<'_> {
    /// Lets a new process do some work. If that ends the process, returns its exit status.
    pub(super) fn call<T: Serialize + DeserializeOwned>(
        &self,
        work: &Work<'_, T>,
        each: &mut dyn FnMut(Reported<'_>),
    ) -> Result<T, ExitStatus> {
        cancel::check();
        prepare_own_start(self.scenario);
        let (scenario, beyond, known) = (self.scenario, self.beyond, &*self.known.borrow());
        let selected = self.selected.get();
        let mut child = |to: &mut dyn Write| {
            // Never dropped: the process ends now, and machines may run long destructors.
            let world: &dyn AnyWorld = Box::leak(scenario.world_here(beyond));
            world.continue_after(known);
            world.select_swept(selected);
            let result = work(world, &mut |event| send_event(event, to));
            send_answer(&(result, world.totals()), to);
        };
        let mut result: Option<(T, Totals)> = None;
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
        let status =
            ended.unwrap_or_else(|error| panic!("cannot start a process for a run: {error}"));
        let (result, totals) = result.ok_or(status)?;
        self.totals.borrow_mut().add(totals);
        Ok(result)
    }

    /// Makes a run and reports its events. If a step ends the process, returns that step.
    pub(super) fn follow(
        &self,
        run: RunOf<'_>,
        each: &mut dyn FnMut(Reported<'_>),
    ) -> Result<Outcome, FatalStep> {
        let (seed, plan) = run.seed_and_plan(self.scenario());
        if plan.is_none() {
            self.learn();
        }
        let plan = plan.map(|plan| portable(&*self.here, &plan));
        let mut latest = LatestStep::default();
        let work: &Work<'_, _> = &|world, each| match &plan {
            Some(plan) => world.report(RunOf::Plan(seed, &numbered(world, plan)), each),
            None => world.report(RunOf::Seed(seed), each),
        };
        let ended = self.call(work, &mut |event| {
            latest.follow(event);
            each(event);
        });
        ended.map_err(|status| latest.fatal(&status.to_string()))
    }

    /// Makes a run. If that ends its process, makes the run up to the fatal step.
    pub(super) fn make<T: Serialize + DeserializeOwned>(
        &self,
        run: RunOf<'_>,
        work: &(dyn Fn(&dyn AnyWorld, Option<&FatalStep>) -> T + Sync),
    ) -> T {
        let call =
            |fatal: Option<&FatalStep>| self.call(&|world, _| work(world, fatal), &mut |_| {});
        call(None).unwrap_or_else(|status| {
            let unknown = || LatestStep::default().fatal(&status.to_string());
            let fatal = self.follow(run, &mut |_| {}).err().unwrap_or_else(unknown);
            // If the machine is not deterministic, it may end the process earlier than before.
            let ended =
                call(Some(&fatal)).or_else(|_| call(Some(&FatalStep { events: 0, ..fatal })));
            ended.unwrap_or_else(|status| {
                panic!("the process of a run ends before its first event: {status}")
            })
        })
    }

    /// Makes the run of a plan, or up to the fatal step.
    pub(super) fn make_plan<T: Serialize + DeserializeOwned>(
        &self,
        seed: u64,
        plan: &[Deviation],
        work: &PlanWork<'_, T>,
    ) -> T {
        let portable = portable(&*self.here, plan);
        self.make(RunOf::Plan(seed, plan), &|world, fatal| {
            work(world, &numbered(world, &portable), fatal)
        })
    }
}
