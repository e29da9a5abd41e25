//! Starts a system once for all threads and workers of a command.
//!
//! A large application takes longer to start than to run. So the command keeps a process that has made the warm-up, and
//! that forks a copy for each [query](super::queries). Its name follows from its [`Start`], so every world finds it without
//! being told. The copies run at the same time, and share the memory that they do not change.

use std::any::Any;

use stormglass_simulator::internal::{Link, Start};
use stormglass_simulator::{Deviation, Recorded, Signature};

use crate::child::wire::{receive, send};
use crate::dynamic::queries::{Query, Starts, Wanted};
use crate::dynamic::runs::{Traced, Until};
use crate::dynamic::snapshots::serve;
use crate::dynamic::traces::Traces;
use crate::dynamic::warm::Warm;
use crate::dynamic::world::{AnyWorld, Simulate};
use crate::log::format::Log;

/// A process that makes a warm-up at its first query. It ends when this is dropped.
///
/// The constructors return nothing if the scenario cannot share its start, or if that start is kept already.
pub struct KeptStart {
    name: String,
    _process: Box<dyn Any>,
}

impl KeptStart {
    /// Keeps the start of the sweep. Without `known` failures, the fault-free run has that start, too.
    pub fn of_sweep(scenario: &dyn Simulate, known: &[Signature]) -> Option<KeptStart> {
        let starts = Starts::of(scenario)?;
        let world = scenario.world_here(false);
        world.continue_after(known);
        KeptStart::new(starts, &world.draw_start(None)?, None)
    }

    /// Keeps the start of the run of a plan.
    pub fn of_plan(scenario: &dyn Simulate, seed: u64, plan: &[Deviation]) -> Option<KeptStart> {
        KeptStart::new(Starts::of(scenario)?, &Start::of(scenario, seed, plan), None)
    }

    /// Keeps the start of the run of a log.
    pub fn of_log(scenario: &dyn Simulate, log: &Log) -> Option<KeptStart> {
        let (starts, plan) = (Starts::of(scenario)?, log.plan_for(scenario));
        let digests = log.context.as_ref().map(|context| &*context.steps);
        KeptStart::new(starts, &Start::of(scenario, log.seed, &plan), digests)
    }

    /// Keeps the start of a seed. If the seed needs a fault-free run first, that may share the start.
    pub fn of_seed(scenario: &dyn Simulate, seed: u64) -> Option<KeptStart> {
        let (starts, usual) = (Starts::of(scenario)?, KeptStart::of_sweep(scenario, &[]));
        starts.learn(false);
        let start = scenario.world_here(false).draw_start(Some(seed))?;
        usual
            .filter(|it| it.name == starts.name(&start))
            .or_else(|| KeptStart::new(starts, &start, None))
    }

    /// Makes its warm-up, unless a query has done so.
    pub fn warm_up(&self, scenario: &dyn Simulate) {
        Starts::of(scenario).and_then(|starts| starts.connect(&self.name));
    }

    /// Makes the fault-free run of a scenario if its start is kept. Otherwise the scenario makes that run when it is asked.
    pub fn run_baseline(scenario: &dyn Simulate) {
        Starts::of(scenario).and_then(|starts| starts.learn(true));
    }

    fn new(starts: Starts<'_>, start: &Start, digests: Option<&str>) -> Option<KeptStart> {
        let name = starts.name(start);
        let process = starts.snapshots.listen(&name, &mut |copies| {
            // Never dropped: the process ends after this.
            let world = Box::leak(starts.scenario.world_here(false));
            let traces = Traces::new();
            if let Some(warm) = world.warm_up(start, digests).map(Box::leak)
                && let Some(mut link) = copies(&|| warm.detach())
            {
                answer(starts, world, warm, &traces, &mut *link);
            }
        });
        Some(KeptStart { name, _process: process? })
    }
}

/// The life of a copy. It gives no answer if the run needs a warm-up of its own.
fn answer(
    starts: Starts<'_>,
    world: &dyn AnyWorld,
    warm: &mut dyn Warm,
    traces: &Traces,
    link: &mut dyn Link,
) -> Option<()> {
    link.write_all(&[0]).ok()?;
    let query = receive(&mut *link, |_| {}).next()?;
    match query {
        Query::Learn { is_whole } => send(&warm.learn(is_whole)?, link),
        Query::Orders { known, profile } => {
            profile.into_iter().for_each(|it| _ = starts.sharing.profile.set(*it));
            world.continue_after(&known);
            send(&(), link);
            serve(world, starts.snapshots, link, warm.events());
        }
        Query::Seed { seed, profile } => {
            profile.into_iter().for_each(|it| _ = starts.sharing.profile.set(*it));
            let Recorded { outcome, deviations } = warm.record(seed)?;
            send(&((outcome, world.to_json(&deviations).ok()?), world.totals()), link);
        }
        Query::Plan { seed, plan: json, most_events: most, wanted } => {
            let plan = &world.of_json(&json).ok().filter(|_| warm.events() < most)?;
            let is_whole = |it: &Traced| it.replayed.outcome.events < most;
            let earlier = || traces.get(seed, &json).filter(is_whole);
            match wanted {
                Wanted::Replay => {
                    let replayed =
                        earlier().map_or_else(|| world.replay(seed, plan, most), |it| it.replayed);
                    send(&(replayed, world.totals()), link);
                }
                Wanted::ReplayPast(properties) => {
                    send(&(world.replay_past(seed, plan, &properties, most), world.totals()), link);
                }
                Wanted::Trace { ends_exactly, digests } => {
                    let until =
                        if ends_exactly { Until::Exactly(most) } else { Until::Events(most) };
                    let digests = digests.as_deref();
                    let compared = |it: Traced| {
                        Some(Traced { steps: it.steps.continued_with(digests)?, ..it })
                    };
                    let traced = earlier().and_then(compared).or_else(|| {
                        let new = warm.trace(seed, plan, until, digests)?;
                        is_whole(&new).then(|| traces.add(seed, &json, &new));
                        Some(new)
                    })?;
                    send(&(traced, world.totals()), link);
                }
                Wanted::Threads => send(&(world.threads(seed, plan), world.totals()), link),
            }
        }
    }
    Some(())
}
