//! Runs the [cached](crate::Executable::cache) set-up jobs beside the servers on which they depend, and keeps the files of
//! all these nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_kernel::Errno;
use stormglass_machine::{NodeId, Rng, Time};

use super::actor::Actor;
use super::archive::Archive;
use super::commands::LATENCY;
use super::readiness::await_nodes;
use super::rehearsal::{Rehearsal, Steps, elsewhere};
use super::{Prepared, Stage, Unprepared};
use crate::cache::{Moment, Sources};
use crate::executable::Code as Source;
use crate::files::reason;
use crate::groups::Versions;
use crate::program::Code;

/// A job may take ten minutes, and its rows must not have future dates.
const LEAD: Duration = Duration::from_secs(15 * 60);

/// The files of a server that has not stopped after this time are taken as a kill would leave them.
const GRACE: Duration = Duration::from_secs(10);

/// The nodes whose files are kept.
type Cast = BTreeSet<NodeId>;

/// The files of a node, and the lines that its SDKs have reported.
type Product = (Archive, String);

impl Prepared {
    /// Adds the result of the set-up to the files of the nodes. Returns the real files that the set-up has read.
    pub(super) fn set_up(
        &mut self,
        all: &[Versions],
        stage: &Stage<'_>,
    ) -> Result<Sources, Unprepared> {
        let cast = &self.cast(all)?;
        if cast.is_empty() {
            return Ok(Sources::default());
        }
        let key = self.inputs.key_of_start((self, stage), with_providers(cast, all), ());
        let (products, sources) = self.inputs.entry("set-up", key).read_or_compute(|| {
            elsewhere(stage.mix, "runs the set-up".to_owned(), |steps| {
                self.run_setup(cast, all, stage, steps)
            })
        })?;
        // New files take this way, too, so that no run depends on the state of the cache.
        for (node, (archive, reports)) in cast.iter().zip(products) {
            let base = &mut self.bases[node.index()];
            let mut files = base.layout.clone().preparing().files();
            files.unchecked(|it| archive.unpack(it)).map_err(|it| not_kept(all, *node, it))?;
            let layout = base.layout.clone().prepared(&files);
            base.reports = [&*base.reports, &reports].concat().into();
            // A job leaves only its volumes, since a deploy runs it again in a new container.
            if !all[node.index()].1[0].runs_once {
                base.layout = layout.clone();
            }
            self.bases.iter_mut().for_each(|other| other.layout.adopt_volumes(&layout));
        }
        for twin in (1..all.len()).filter(|node| all[*node].1[0].disks.is_twin) {
            self.bases[twin] = self.bases[twin - 1].clone();
        }
        Ok(sources)
    }

    /// The cached jobs, and all nodes on which they depend.
    fn cast(&self, all: &[Versions]) -> Result<Cast, Unprepared> {
        let jobs = all.iter().filter(|(_, it)| it[0].startup.is_cached);
        let (mut open, mut cast) = (Vec::from_iter(jobs.map(|(node, _)| node.id)), Cast::new());
        while let Some(next) = open.pop() {
            let (node, programs) = &all[next.index()];
            if let Some(problem) = programs[0].obstacle_to_setup() {
                return Err(Unprepared::of(node.name(), problem));
            }
            if cast.insert(next) {
                open.extend(self.dependencies[next.index()].iter().map(|(other, _)| *other));
            }
        }
        Ok(cast)
    }

    /// Returns a product for each node of the cast.
    fn run_setup(
        &self,
        cast: &Cast,
        all: &[Versions],
        stage: &Stage<'_>,
        steps: &mut Steps<'_>,
    ) -> Result<(Vec<Product>, Sources), Unprepared> {
        let (mut actors, mut layouts, began) = (BTreeMap::new(), BTreeMap::new(), Moment::now());
        for (node, programs) in with_providers(cast, all) {
            let mut boot = self.boot((*node, stage.nodes), &programs[0], programs, stage.common)?;
            (boot.layout, boot.startup.is_cached) = (boot.layout.preparing(), false);
            layouts.insert(node.id, boot.layout.clone());
            let actor = Actor::new(boot, Code::of(&programs[0], stage.knobs));
            actors.insert(
                node.id,
                programs[0].outside_duty().into_iter().fold(actor, Actor::on_duty),
            );
        }
        let date = date_of_preparation(all, stage);
        let rehearsal = &mut Rehearsal::new(actors, date, LATENCY, Rng::new(0, "set-up", 0));
        rehearsal.back_off();
        await_nodes(all, rehearsal, stage, steps).map_err(|mut error| {
            error.problem += "\nThis fails without any fault. Only the jobs with `cache` and their `depends_on` run at this point.";
            rehearsal.trace.add_to(error)
        })?;
        // A spare node has no process that could stop.
        let running = cast.iter().copied().filter(|node| !all[node.index()].1[0].is_spare);
        rehearsal.stop(&running.collect(), GRACE).map_err(|failed| {
            let problem = format!("has failed while it stopped after the set-up: {failed}");
            Unprepared::of(all[failed.node.index()].0.name(), problem)
        })?;
        let sources = Sources::of(&Vec::from_iter(layouts.values().cloned()), began);
        let product = |node: &NodeId| {
            let files = rehearsal.actor(*node).current_files().expect("it has made a step");
            let [before, after] = [layouts[node].clone(), layouts[node].clone().prepared(&files)];
            let archive = Archive::of(&before.files(), &after.files());
            let reports = rehearsal.reports.remove(node).unwrap_or_default();
            Ok((archive.map_err(|it| not_kept(all, *node, it))?, reports))
        };
        Ok((cast.iter().map(product).collect::<Result<_, Unprepared>>()?, sources))
    }
}

pub(super) fn has_cached_jobs(all: &[Versions]) -> bool {
    all.iter().any(|(_, it)| it[0].startup.is_cached)
}

/// The date at which the commands of `prepare` and the cached jobs begin.
pub(super) fn date_of_preparation(all: &[Versions], stage: &Stage<'_>) -> Time {
    let lead = if has_cached_jobs(all) { LEAD } else { Duration::ZERO };
    Time::ZERO + stage.date.since(Time::ZERO).saturating_sub(lead)
}

/// The cast, and the node of the outside world: a job that creates an account may send a mail.
fn with_providers<'v>(cast: &Cast, all: &'v [Versions]) -> impl Iterator<Item = &'v Versions> {
    all.iter()
        .filter(|(node, it)| cast.contains(&node.id) || matches!(it[0].code, Source::Outside(_)))
}

fn not_kept(all: &[Versions], node: NodeId, error: Errno) -> Unprepared {
    let problem = format!("has files that cannot be cached: {}; remove `cache`", reason(error));
    Unprepared::of(all[node.index()].0.name(), problem)
}
