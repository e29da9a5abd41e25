//! Starts a system once for all threads and workers of a command.
//!
//! A large application takes longer to start than to run. So the command keeps a process that has made the warm-up, and
//! that forks a copy for each run or [tree](super::tree). Its name follows from its [`Start`], so every executor finds it without
//! being told. The copies run at the same time, and share the memory that they do not change.

use std::any::Any;

use stormglass_machine::internal::hash_of;
use stormglass_simulator::internal::execution::{Spec, Start};
use stormglass_simulator::internal::strategy::Baseline;
use stormglass_simulator::internal::{Link, Sharing, Snapshots, cancel};
use stormglass_simulator::{Deviation, Signature};

use crate::dynamic::world::Simulate;
use crate::executor::protocol::{Order, Reply};
use crate::executor::serve::Server;
use crate::executor::traces::Traces;
use crate::log::format::Log;

/// A process that makes a warm-up at its first connection. It ends when this is dropped.
///
/// The constructors return nothing if the scenario cannot share its start, or if that start is kept already.
pub struct KeptStart {
    name: String,
    _process: Box<dyn Any>,
}

impl KeptStart {
    /// Keeps the start of the runs without random faults. Without `known` failures, the fault-free run has that start, too.
    pub fn of_sweep(scenario: &dyn Simulate, known: &[Signature]) -> Option<KeptStart> {
        let starts = Starts::of(scenario)?;
        KeptStart::new(starts, &starts.start_for(&Baseline::spec(), known), None)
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
        let start = starts.start_for(&Spec::of_seed(seed), &[]);
        usual
            .filter(|it| it.name == starts.name(&start))
            .or_else(|| KeptStart::new(starts, &start, None))
    }

    /// Makes the warm-up of the [sweep](KeptStart::of_sweep), if any caller keeps that start.
    pub fn warm_up_sweep(scenario: &dyn Simulate, known: &[Signature]) {
        Starts::of(scenario)
            .and_then(|it| it.connect(&it.name(&it.start_for(&Baseline::spec(), known))));
    }

    /// Makes the fault-free run of a scenario if its start is kept. Otherwise the scenario makes that run when it is asked.
    pub fn run_baseline(scenario: &dyn Simulate) {
        Starts::of(scenario).and_then(|starts| starts.learn(true));
    }

    fn new(starts: Starts<'_>, start: &Start, digests: Option<&str>) -> Option<KeptStart> {
        let (name, snapshots) = (starts.name(start), starts.snapshots);
        let process = snapshots.listen(&name, &mut |copies| {
            // Never dropped: the process ends after this.
            let (world, traces) = (&*Box::leak(starts.scenario.world_here(false)), Traces::new());
            let Some(run) = world.runs().engine().watched_warm_up(start, digests) else { return };
            let run = std::cell::RefCell::new(Box::leak(run));
            run.borrow_mut().freeze();
            if let Some(mut link) = copies(&|| run.borrow_mut().detach())
                && link.write_all(&[0]).is_ok()
            {
                let server = Server { world, snapshots, traces: Some(&traces) };
                server.serve(&mut *link, Some(run.into_inner()));
            }
        });
        Some(KeptStart { name, _process: process? })
    }
}

/// The kept starts of a scenario, as any process of the command sees them.
#[derive(Clone, Copy)]
pub(super) struct Starts<'s> {
    scenario: &'s dyn Simulate,
    snapshots: &'s dyn Snapshots,
    pub(super) sharing: Sharing<'s>,
}

impl<'s> Starts<'s> {
    pub(super) fn of(scenario: &'s dyn Simulate) -> Option<Self> {
        let sharing = scenario.hooks().sharing()?;
        Some(Starts { scenario, snapshots: scenario.isolation()?.snapshots()?, sharing })
    }

    fn start_for(&self, spec: &Spec<'_>, known: &[Signature]) -> Start {
        let world = self.scenario.world_here(false);
        world.continue_after(known);
        world.runs().engine().start_for(spec)
    }

    /// The name of the process that keeps a start.
    fn name(&self, start: &Start) -> String {
        format!("stormglass-start-{:x}-{:x}", self.sharing.instance, hash_of(start))
    }

    /// Waits for the warm-up, and returns the link to a new copy. A read can be cancelled meanwhile, but a write cannot.
    fn connect(&self, name: &str) -> Option<Box<dyn Link>> {
        let mut link = self.snapshots.connect(name)?;
        link.read_exact(&mut [0]).inspect_err(|_| cancel::check()).ok().map(|()| link)
    }

    /// The link to a new copy of a start, if a process keeps that start.
    pub(super) fn copy(&self, start: &Start) -> Option<Box<dyn Link>> {
        self.connect(&self.name(start))
    }

    /// Gives the scenario its profile, and the result of the fault-free run if that `is_whole`.
    pub(super) fn learn(&self, is_whole: bool) -> Option<()> {
        let Sharing { profile, baseline, cache, .. } = self.sharing;
        let is_known = if is_whole { baseline.get().is_some() } else { profile.get().is_some() };
        self.scenario.hooks().strategy().filter(|it| it.learns && !is_known)?;
        let learned = cache.read(is_whole).or_else(|| {
            let mut copy = self.copy(&self.start_for(&Baseline::spec(), &[]))?;
            let reply = Order::Learn { is_whole }.ask(&mut *copy);
            cancel::check();
            if let Some(Reply::Learned(learned)) = reply { Some(*learned) } else { None }
        })?;
        profile.get_or_init(|| learned.0);
        is_whole.then(|| _ = baseline.set(learned.1))
    }
}
