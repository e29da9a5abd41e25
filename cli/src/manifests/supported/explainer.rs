//! Explains the replay logs of one campaign of flows, each run only once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use stormglass_campaign::Tested;
use stormglass_campaign::internal::{Diagnoser, Diagnosis, Job, Spec};
use stormglass_findings::output;
use stormglass_manifest::Manifest;
use stormglass_manifest::internal::Explained;
use stormglass_replay::{AnyWorld, RawLog};

/// The seed and the run hash of a log, and its explanation if it has one.
type Made = ((u64, u64), Option<Explained>);

/// The explanations of a campaign so far.
pub(crate) struct Explainer<'e> {
    pub(crate) manifest: &'e Manifest,
    scenario: Tested<'e>,
    made: Mutex<Vec<Made>>,
}

impl<'e> Explainer<'e> {
    pub(crate) fn new(manifest: &'e Manifest, scenario: Tested<'e>) -> Self {
        Explainer { manifest, scenario, made: Mutex::default() }
    }

    /// Continues with another scenario of its manifest.
    pub(crate) fn with_scenario(&self, scenario: Tested<'e>) -> Self {
        Explainer { manifest: self.manifest, scenario, made: self.made().clone().into() }
    }

    fn made(&self) -> MutexGuard<'_, Vec<Made>> {
        self.made.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The explanation of a log, if it still fails.
    pub(super) fn explain(&self, raw: &RawLog) -> Option<Explained> {
        let world = self.scenario.scenario().world(false);
        let log = world.read(raw).ok()?;
        let run = (log.seed, log.expected.chain);
        let earlier = self.made().iter().find(|(other, _)| *other == run).map(|it| it.1.clone());
        let mut explained = earlier.unwrap_or_else(|| {
            let new = self.manifest.explain(&*world, &log);
            self.made().push((run, new.clone()));
            new
        })?;
        explained.finding.log = Some(raw.path().to_owned());
        Some(explained)
    }

    /// The latest explanation of a failure. It may be that of an earlier log.
    pub(super) fn latest(&self, signature: &str) -> Option<Explained> {
        let made = self.made();
        let mut all = made.iter().filter_map(|(_, explained)| explained.as_ref());
        all.rfind(|it| it.finding.signatures.iter().any(|it| it == signature)).cloned()
    }
}

impl Diagnoser for Explainer<'_> {
    fn diagnose(&self, log: &Path) -> Option<Diagnosis> {
        let Explained { finding, tables, .. } = self.explain(&RawLog::open(log).ok()?)?;
        Some(Diagnosis { text: output::brief(&finding, output::WIDTH), tables })
    }

    fn jobs_in(
        &self,
        files: &BTreeSet<String>,
        world: &dyn AnyWorld,
        run: &Spec<'_>,
    ) -> BTreeMap<Job, String> {
        self.manifest.jobs_in(files, world, run)
    }
}
