//! Asks the copies of [kept starts](super::kept) for runs. Each method returns nothing if no process keeps the start of
//! its run, or if the copy fails. The caller then starts the system itself.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use stormglass_machine::internal::hash_of;
use stormglass_simulator::Signature;
use stormglass_simulator::internal::strategy::Profile;
use stormglass_simulator::internal::{Link, Sharing, Snapshots, Start, cancel};

use crate::child::wire::{receive, send};
use crate::dynamic::world::Simulate;

/// The work of one copy.
#[derive(Serialize, Deserialize)]
pub(super) enum Query {
    /// Makes the fault-free run.
    Learn { is_whole: bool },
    /// Becomes the first process of a [stack of snapshots](super::snapshots).
    Orders { known: Vec<Signature>, profile: Option<Box<Profile>> },
    /// Runs a seed, and returns its plan in JSON.
    Seed { seed: u64, profile: Option<Box<Profile>> },
    /// Makes the run of a plan in JSON.
    Plan { seed: u64, plan: String, most_events: u64, wanted: Wanted },
}

/// The methods of [`AnyWorld`](crate::AnyWorld) that run a plan.
#[derive(Serialize, Deserialize)]
pub(super) enum Wanted {
    Replay,
    ReplayPast(Vec<String>),
    Trace { ends_exactly: bool, digests: Option<String> },
    Threads,
}

/// Completes the preparation before this process forks a run, since a worker postpones it while kept starts make its runs.
pub(super) fn prepare_own_start(scenario: &dyn Simulate) {
    if scenario.is_expensive()
        && let Err(error) = scenario.prepare()
    {
        cancel::abandon(&format!("{}: {error}", scenario.name()));
    }
}

/// The kept starts of a scenario, as any process of the command sees them.
#[derive(Clone, Copy)]
pub(super) struct Starts<'s> {
    pub(super) scenario: &'s dyn Simulate,
    pub(super) snapshots: &'s dyn Snapshots,
    pub(super) sharing: Sharing<'s>,
}

impl<'s> Starts<'s> {
    pub(super) fn of(scenario: &'s dyn Simulate) -> Option<Self> {
        let sharing = scenario.sharing()?;
        Some(Starts { scenario, snapshots: scenario.isolation()?.snapshots()?, sharing })
    }

    /// The name of the process that keeps a start.
    pub(super) fn name(&self, start: &Start) -> String {
        format!("stormglass-start-{:x}-{:x}", self.sharing.instance, hash_of(format!("{start:?}")))
    }

    /// Waits for the warm-up, and returns the link to a new copy. A read can be cancelled meanwhile, but a write cannot.
    pub(super) fn connect(&self, name: &str) -> Option<Box<dyn Link>> {
        let mut link = self.snapshots.connect(name)?;
        link.read_exact(&mut [0]).inspect_err(|_| cancel::check()).ok().map(|()| link)
    }

    /// Returns the first answer of a new copy, and the link to that copy.
    pub(super) fn ask<T: DeserializeOwned>(
        &self,
        start: &Start,
        query: &Query,
    ) -> Option<(T, Box<dyn Link>)> {
        let mut link = self.connect(&self.name(start))?;
        send(query, &mut link);
        let answer = receive(&mut link, |_| {}).next();
        if answer.is_none() {
            cancel::check();
        }
        Some((answer?, link))
    }

    /// The link to a copy that takes orders.
    pub(super) fn open_stack(&self, start: &Start, known: &[Signature]) -> Option<Box<dyn Link>> {
        let query = Query::Orders { known: known.to_vec(), profile: self.profile() };
        self.ask(start, &query).map(|((), link)| link)
    }

    /// The profile for a copy, whose original may be older.
    pub(super) fn profile(&self) -> Option<Box<Profile>> {
        self.sharing.profile.get().cloned().map(Box::new)
    }

    /// Gives the scenario its profile, and the result of the fault-free run if that `is_whole`.
    pub(super) fn learn(&self, is_whole: bool) -> Option<()> {
        let Sharing { profile, baseline, cache, .. } = self.sharing;
        let is_known = if is_whole { baseline.get().is_some() } else { profile.get().is_some() };
        self.scenario.strategy().filter(|it| it.learns && !is_known)?;
        let learned = cache.read(is_whole).or_else(|| {
            let start = self.scenario.world_here(false).draw_start(None)?;
            Some(self.ask(&start, &Query::Learn { is_whole })?.0)
        })?;
        profile.get_or_init(|| learned.0);
        is_whole.then(|| _ = baseline.set(learned.1))
    }
}
