//! The work before the first run: finds the executables, prepares their files, and measures how long the nodes
//! take to get ready.

mod activity;
mod actor;
mod archive;
mod branches;
mod commands;
mod error;
mod inputs;
mod measurements;
mod readiness;
mod rehearsal;
mod scenario;
mod setup;
mod state;
mod study;
mod trace;

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_host::{Scans, reuse_scans};
use stormglass_kernel::files::{FileOrder, Layout};
use stormglass_machine::Rng;
use stormglass_simulator::internal::strategy::Profile;

pub use self::activity::observe_activities;
use self::actor::Actor;
pub use self::branches::{Branch, Outlet};
use self::commands::Commands;
pub use self::error::Unprepared;
pub(crate) use self::measurements::{Measurements, StartFacts};
use self::readiness::{failed_start, time_until_ready};
use self::rehearsal::Rehearsal;
pub(crate) use self::rehearsal::{Steps, elsewhere};
use self::state::Base;
pub(crate) use self::state::{Inputs, Prepared, Stage};
pub use self::study::{Commits, Laboratory, Study, SweepFacts};
use crate::boot::{Boot, Common};
use crate::cache::{Moment, Sources};
use crate::executable::Code as Source;
use crate::groups::{Group, Names, Versions, nodes_of};
use crate::program::Code;
use crate::startup::{Dependencies, Startup, dependencies};
use crate::{Executable, Node, volumes};

/// The warm-up is a multiple of this, so that small changes of a program do not move the faults of its logs.
const WARM_UP_UNIT: Duration = Duration::from_millis(250);

/// Least margin of a warm-up with an order of starts. Another seed may need a further probe or restart.
const MARGIN_OF_ORDER: Duration = Duration::from_secs(1);

/// Ends the error of a start that follows cached jobs.
const ADVICE_ON_CACHE: &str =
    "\nIf a job's result is missing, remove its `cache`, which keeps nothing that lives in memory.";

/// The result of a rehearsal in which all nodes have started.
#[derive(Serialize, Deserialize)]
struct Rehearsed {
    warm_up: Duration,
    calls: u64,
    scans: Scans,
    studied: Option<String>,
}

/// The reason why a rehearsal has no result.
enum Unrehearsed {
    Failed(Unprepared),
    /// The seeds need no warm-up, and show the step that loops or crashes.
    LeftToSeeds,
}

impl From<Unprepared> for Unrehearsed {
    fn from(error: Unprepared) -> Self {
        Unrehearsed::Failed(error)
    }
}

impl Prepared {
    pub(crate) fn new(groups: &[Group], stage: &Stage<'_>) -> Result<Prepared, Unprepared> {
        if let Some((node, _)) = stage.common.damaged.iter().find(|(node, _)| node.0 >= stage.nodes)
        {
            return Err(format!(
                "damage_files names node {}, but the cluster has {} nodes",
                node.0, stage.nodes
            )
            .into());
        }
        let all = nodes_of(groups).map(|(group, node)| (node, group.programs(node, stage.knobs)));
        let (all, mut names) = (Vec::from_iter(all), Names::default());
        all.iter().try_for_each(|(node, programs)| names.add(*node, programs))?;
        crate::topology::make_room(Arc::make_mut(&mut names.zone), stage.nodes);
        let dependencies = dependencies(&all)?;
        let inputs = Inputs::new(&all, stage);
        let order = FileOrder::of(inputs.mounted());
        let early = &Stage { date: setup::date_of_preparation(&all, stage), ..*stage };
        let bases = Base::of_all(&all, &dependencies, &order, early)?;
        let temporary = all.last().map(|(_, programs)| programs[0].temporary.clone());
        let of_clients = temporary.unwrap_or_default().mount(Layout::system().package("."));
        let (scans, studied) = Default::default();
        let instance = RandomState::new().hash_one(std::process::id());
        let start = StartFacts { instance, ..StartFacts::default() };
        let mut prepared =
            Prepared { names, bases, dependencies, of_clients, start, scans, studied, inputs };
        let read_by_setup = prepared.set_up(&all, stage)?;
        if let Some(Measurements { start, scans, studied, .. }) = stage.inherited {
            let (scans, studied) = (Scans::from_iter(scans.clone()), studied.clone());
            return Ok(Prepared { start: *start, scans, studied, ..prepared });
        }
        prepared.measure(&all, stage, read_by_setup)?;
        Ok(prepared)
    }

    pub(crate) fn measurements(&self, scenario: String, profile: Option<Profile>) -> Measurements {
        let (scans, studied) = (Vec::from_iter(self.scans.clone()), self.studied.clone());
        Measurements { scenario, start: self.start, scans, studied, profile }
    }

    /// Adds the result of a new rehearsal, or of an earlier one, if the nodes need any.
    fn measure(
        &mut self,
        all: &[Versions],
        stage: &Stage<'_>,
        read_by_setup: Sources,
    ) -> Result<(), Unprepared> {
        let is_awaited = stage.study.is_some()
            || all.iter().any(|(_, it)| it[0].is_awaited() || it[0].is_of_antithesis);
        if !is_awaited && !all.iter().any(|(_, programs)| programs[0].restarts) {
            return Ok(());
        }
        let key = self.inputs.key_of_rehearsal(self, stage);
        let entry = self.inputs.entry("rehearsed", key);
        let is_enough = |Rehearsed { studied, .. }: &Rehearsed| {
            stage.study.zip(studied.as_deref()).is_none_or(|(study, it)| study.is_enough(it))
        };
        let (Rehearsed { warm_up, calls, scans, studied }, mut read) =
            match entry.read_or_replace(is_enough, || self.rehearse(all, stage, is_awaited)) {
                Ok(result) => result,
                Err(Unrehearsed::LeftToSeeds) => return Ok(()),
                Err(Unrehearsed::Failed(mut error)) => {
                    error.problem.extend(setup::has_cached_jobs(all).then_some(ADVICE_ON_CACHE));
                    return Err(error);
                }
            };
        read.extend(read_by_setup);
        // Unlike the key of the rehearsal, these have the order of the mounted files.
        let files = Vec::from_iter(self.bases.iter().map(|it| it.layout.fingerprint()));
        self.inputs.add_rehearsal(key, (&studied, (warm_up, calls, files)), read);
        self.start = StartFacts { warm_up, calls, ..self.start };
        (self.scans, self.studied) = (scans, studied);
        Ok(())
    }

    /// Checks that the nodes start, and measures the warm-up.
    fn rehearse(
        &self,
        all: &[Versions],
        stage: &Stage<'_>,
        is_awaited: bool,
    ) -> Result<(Rehearsed, Sources), Unrehearsed> {
        let began = Moment::now();
        let rehearsed = elsewhere(stage.mix, "starts the nodes".to_owned(), |steps| {
            let (rehearsal, layouts) = &mut self.rehearsal(all, stage)?;
            rehearsal.back_off();
            let ready = time_until_ready(all, rehearsal, stage, steps).map_err(|mut error| {
                error.problem += "\nThis fails without any fault.";
                rehearsal.trace.add_to(error)
            })?;
            let ready = ((!rehearsal.has_backed_off()).then_some(ready), rehearsal.most_calls());
            let problem =
                failed_start(all, rehearsal, stage, steps).map(|it| rehearsal.trace.add_to(it));
            let study = stage.study.filter(|_| problem.is_none());
            let show = &mut |activity| steps.show(activity);
            let studied = study
                .map(|it| Laboratory::run(it, rehearsal, all, stage.least_warm_up, show))
                .transpose()?;
            Ok((ready, problem, (stormglass_host::scans(), studied, Sources::of(layouts, began))))
        });
        let ((ready, calls), (scans, studied, mut sources)) = match rehearsed {
            Ok((ready, None, files)) => (ready, files),
            Err(_) if !is_awaited => return Err(Unrehearsed::LeftToSeeds),
            Ok((_, Some(problem), _)) | Err(problem) => return Err(problem.into()),
        };
        let mut warm_up = Duration::ZERO;
        if is_awaited {
            let without_back_off = || {
                elsewhere(stage.mix, "starts the nodes again".to_owned(), |steps| {
                    let (rehearsal, layouts) = &mut self.rehearsal(all, stage)?;
                    Ok((
                        time_until_ready(all, rehearsal, stage, steps)?,
                        Sources::of(layouts, began),
                    ))
                })
            };
            let (ready, further) =
                ready.map_or_else(without_back_off, |it| Ok((it, Sources::default())))?;
            sources.extend(further);
            let has_order = self.dependencies.iter().any(|it| !it.is_empty())
                || all.iter().any(|(_, programs)| programs[0].runs_once);
            let margin = if has_order { ready.max(MARGIN_OF_ORDER) } else { ready };
            let units = (ready + margin).as_nanos() / WARM_UP_UNIT.as_nanos() + 1;
            warm_up = WARM_UP_UNIT * units as u32;
        }
        Ok((Rehearsed { warm_up, calls, scans, studied }, sources))
    }

    /// The settings for a start of a node with one of its `programs`.
    pub(crate) fn boot(
        &self,
        (node, nodes): (Node, u32),
        program: &Executable,
        programs: &[Executable],
        common: &Common,
    ) -> Result<Boot, Unprepared> {
        reuse_scans(&self.scans);
        let base = &self.bases[node.id.index()];
        // Only an executable file can lie elsewhere in another version or with other knobs.
        let is_plain = matches!(program.code, Source::Function(_))
            && programs.len() == 1
            && program.mounts.is_empty();
        let layout = match is_plain {
            true => base.layout.clone(),
            false => program.real_files()?.ordered(&base.order).prepared(&base.layout.files()),
        };
        let launch = program.launch(node, &layout.files())?;
        let others: Vec<_> = programs.iter().map(Executable::given).collect();
        let mut rewritten = program.given();
        rewritten.retain(|path, content| {
            others.iter().chain([&base.given]).any(|other| other.get(path) != Some(content))
        });
        let mut boot = Boot::new((node.id, nodes), &self.names, common, launch, layout);
        (boot.inner_commands, boot.is_spare) =
            (program.launch_inner(node, &boot.layout)?, program.is_spare);
        if let Some(rules) = &program.rules {
            boot.common.rules.clone_from(rules);
        }
        boot.startup =
            Startup::new(program, node, &boot.layout, self.dependencies[node.id.index()].clone())
                .map_err(|problem| Unprepared::from(problem).in_node(node.name()))?;
        (boot.stop_signal, boot.ports) = (program.stop_signal, program.declared_ports());
        boot.common.rules.restarts = program.restarts;
        boot.common.rules.must_end = program.must_end;
        boot.is_directed = program.is_directed;
        boot.times_work = program.times_work(node, &common.rules);
        boot.is_recreated = programs[0].disks.is_recreated();
        boot.common.limits = program.limits.unwrap_or(common.limits);
        Ok(Boot { rewritten, prepared_reports: base.reports.clone(), ..boot })
    }

    /// Starts the first version of all nodes. Also returns their layouts.
    fn rehearsal(
        &self,
        all: &[Versions],
        stage: &Stage<'_>,
    ) -> Result<(Rehearsal, Vec<Layout>), Unprepared> {
        let (mut actors, mut layouts) = (BTreeMap::new(), Vec::new());
        let studies = |node: &Node| stage.study.is_some_and(|it| it.node() == node.id);
        let takes_part = |it: &Executable| !it.is_driven && !it.is_directed && !it.starts_late();
        for (node, programs) in all.iter().filter(|(node, it)| takes_part(&it[0]) || studies(node))
        {
            let boot = self.boot((*node, stage.nodes), &programs[0], programs, stage.common)?;
            layouts.push(boot.layout.clone());
            let actor = Actor::new(boot, Code::of(&programs[0], stage.knobs));
            let duty = studies(node).then(study::duty).or_else(|| programs[0].outside_duty());
            actors.insert(node.id, duty.into_iter().fold(actor, Actor::on_duty));
        }
        let rng = Rng::new(0, "rehearsal", 0);
        Ok((Rehearsal::new(actors, stage.date, stage.settings.latency, rng), layouts))
    }
}

impl Base {
    fn of_all(
        all: &[Versions],
        dependencies: &[Dependencies],
        order: &FileOrder,
        stage: &Stage<'_>,
    ) -> Result<Vec<Base>, Unprepared> {
        let (mountings, mut bases) = (volumes::plan(all)?, BTreeMap::<usize, Base>::new());
        let mut waiting = Vec::from_iter(0..all.len());
        // The first node of a shared volume fills it, and Compose creates containers in this order.
        while let Some(position) = waiting.iter().position(|next| {
            (!all[*next].1[0].disks.is_twin || bases.contains_key(&(next - 1)))
                && dependencies[*next].iter().all(|(it, _)| bases.contains_key(&it.index()))
        }) {
            let next = waiting.remove(position);
            let (node, programs) = &all[next];
            if programs[0].disks.is_twin {
                bases.insert(next, bases[&(next - 1)].clone());
                continue;
            }
            // A node without volumes shares no files with the earlier ones.
            let sharing = if mountings[next].is_empty() { 0 } else { bases.len() };
            let earlier = Vec::from_iter(bases.values().take(sharing).map(|base| &base.layout));
            let base = volumes::mount(&programs[0], &mountings[next], &earlier)
                .map_err(Unprepared::from)
                .and_then(|layout| Base::new(*node, programs, layout, stage, order.clone()));
            let base = base.map_err(|error| error.in_node(node.name()))?;
            bases.values_mut().take(sharing).for_each(|it| it.layout.adopt_volumes(&base.layout));
            bases.insert(next, base);
        }
        Ok(bases.into_values().collect())
    }

    /// Lays out the files of a node, and checks that each of its versions can start with them.
    fn new(
        node: Node,
        programs: &[Executable],
        layout: Layout,
        stage: &Stage<'_>,
        order: FileOrder,
    ) -> Result<Base, Unprepared> {
        let first = &programs[0];
        // The files of later versions exist from the start, since a program cannot create those in `/etc`.
        let given = programs.iter().rev().try_fold(layout, |layout, it| it.give(layout))?;
        let given = first.give_antithesis(given)?;
        let (date, limits) = (stage.date, first.limits.unwrap_or(stage.common.limits));
        let (layout, reports) =
            Commands { node, program: first, date, limits, common: stage.common }
                .apply(given.ordered(&order))?;
        first.launch_inner(node, &layout)?;
        for program in programs {
            let files = program.real_files()?.prepared(&layout.files()).files();
            crate::format::check(&program.launch(node, &files)?, &files)?;
        }
        Ok(Base { layout, order, reports: reports.into(), given: first.given() })
    }
}
