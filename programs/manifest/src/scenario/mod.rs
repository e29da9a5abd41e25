//! Turns a manifest into a cluster of executables. It is the top layer of the crate.

mod draw;
mod driver;
mod executables;
mod properties;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use stormglass_kernel::faults::RANDOM_CHOICE;
use stormglass_machine::NodeId;
use stormglass_oracle::finding;
use stormglass_process::Programs;
use stormglass_process::internal::Unprepared;
use stormglass_replay::{Build, Listed};
use stormglass_simulator::{Scenario, Settings};

use crate::checkers::Checkers;
use crate::flows::study::Studied;
use crate::manifest::{Clients, Group};
use crate::options::ClusterOption;
use crate::requests::{Answer, Request};
use crate::workload::numbered;
use crate::{Error, Manifest, work};

/// Follows the problem of a command that may be meant as a word of another.
const LIST_HINT: &str = "\nNote that each item of this list is a command; write the words of a single one as [[\"…\", \"…\"]]";
/// The same for a command with a variable.
const VARIABLE_HINT: &str =
    "\nNote that no shell expands the variables of this command; write sh -c 'exec …'";

/// The name of the version whose groups run their `upgrade` commands, or the new side of a deploy.
const UPGRADE: &str = "upgrade";

/// Counts the seeds in which the clients have had a result.
const SUCCESS: &str = "a request of a client succeeds";

pub(crate) type Simulated = Programs<Request, Answer, Checkers>;

/// Scenarios and properties have names that live for ever.
fn leaked(name: &str) -> &'static str {
    name.to_owned().leak()
}

impl Manifest {
    /// Creates its scenario: finds the executables, runs the `prepare` commands, and waits until the nodes are
    /// ready.
    ///
    /// # Errors
    ///
    /// If an executable is missing, a preparation fails, or a node does not get ready.
    pub fn scenario(&self) -> Result<impl Scenario + use<>, Error> {
        self.prepared(self.programs())
    }

    /// Its [`scenario`](Manifest::scenario) for a registry.
    ///
    /// # Errors
    ///
    /// The same.
    pub fn listed(&self) -> Result<Listed, Error> {
        Ok(self.listed_with_deferral()?.0)
    }

    /// A copy whose study leaves out the scripts if it has taken so long without them. `None` requires the scripts.
    ///
    /// The reference runs of scripts take about half of a study, and no run without a script needs them.
    #[doc(hidden)]
    #[must_use]
    pub fn deferring_scripts(&self, after: Option<Duration>) -> Manifest {
        Manifest { defers_scripts_after: after, ..self.clone() }
    }

    /// Like [`listed`](Manifest::listed), with true if the study has [deferred](Manifest::deferring_scripts) the scripts.
    #[doc(hidden)]
    pub fn listed_with_deferral(&self) -> Result<(Listed, bool), Error> {
        let first = self.prepared(self.programs())?;
        let is_deferred = self.defers_scripts_after.is_some()
            && first.studied().is_some_and(|it| Studied::read(it).lacks_scripts);
        let manifest = self.deferring_scripts(is_deferred.then_some(Duration::ZERO));
        // Most commands build it only once, and so need no second preparation.
        let first = Mutex::new(Some(first));
        let build: Build = Box::new(move |_| {
            let first = first.lock().ok().and_then(|mut first| first.take());
            Box::new(first.unwrap_or_else(|| manifest.programs()))
        });
        let about = "the executables of a manifest";
        Ok((Listed { name: leaked(&self.name), about, bugs: Vec::new(), build }, is_deferred))
    }

    pub(crate) fn prepared(&self, programs: Simulated) -> Result<Simulated, Error> {
        match programs.unprepared() {
            Some(error) => Err(self.located(error)),
            None => match programs.studied().and_then(|it| Studied::read(it).failure) {
                Some(failure) => {
                    let command = self.flow_command();
                    Err(Error::new(
                        &self.file,
                        None,
                        format!("{failure}\n`{command}` lists all steps."),
                    ))
                }
                None => Ok(programs),
            },
        }
    }

    pub(crate) fn programs(&self) -> Simulated {
        let (first, others) = self.groups.split_first().expect("a manifest has a group");
        let count = |group: &Group| group.nodes.len() as u32;
        let mut programs =
            Programs::executables(leaked(&self.name), count(first), self.describe(first, false))
                .named(leaked(&first.name));
        for group in others {
            programs =
                programs.beside(leaked(&group.name), count(group), self.describe(group, false));
        }
        for group in self
            .groups
            .iter()
            .filter(|it| it.nodes[0].upgrade.is_some() || it.nodes[0].old.is_some())
        {
            programs = programs.upgrade_group(&group.name, UPGRADE, self.describe(group, true));
        }
        for group in &self.groups {
            if let Some(time) = group.nodes[0].time_to_end {
                programs = programs.must_end_within(&group.name, time);
            }
        }
        let has_clients = self.clients.is_some();
        let mut programs = programs
            .with_services(self.compose.as_ref().map_or(0, |it| it.services.len()))
            .driven(Arc::new(self.clone()), self.client_nodes(), |_, answer| answer.reply())
            .settings(self.settings.apply(self.settings()))
            .patience(if has_clients { self.phases.patience } else { self.phases.check })
            .simpler(Request::simpler)
            .wait_out_outages(self.flows.is_some())
            // Choices belong to the workload, so `only` keeps them.
            .switch(RANDOM_CHOICE.on())
            .settled(|world| {
                world.ghost().are_done() && !world.ghost().operators.delays(world.now(), None)
            })
            .tuned(Vec::from_iter(
                self.varied.iter().flat_map(|it| &it.others).map(|(knob, _)| knob.clone()),
            ));
        programs = self.with_set_up(self.with_operators(self.with_platform(programs)));
        if let Some(checker) = self.clients.as_ref().and_then(|it| it.workload.checker.clone()) {
            programs =
                programs.finally(checker.property(), move |it| checker.verdict(&it.judged()));
        }
        if let Some(Clients { workload, operations, load: Some(rate), .. }) = self.clients.clone() {
            programs = programs
                .steady_load(rate, move |number, rng| {
                    numbered(rng.pick(&workload.listed), operations + number as u32)
                })
                .throughput_returns(self.phases.recovery, self.phases.patience);
        }
        if let Some(last) = self.last() {
            programs = programs.with_last(last);
        }
        if has_clients {
            programs = programs.sometimes(SUCCESS, |world, _| world.ghost().has_succeeded);
        }
        let of_work = work::PROPERTIES.into_iter().filter(|_| !self.work.is_empty());
        let of_data = finding::PROPERTIES.into_iter().filter(|_| self.data_checker().is_some());
        for property in of_work.chain(of_data) {
            programs = programs
                .always(property, move |world, _| Checkers::verdict(world.ghost(), property));
        }
        programs = self.with_outside(self.with_timers(self.with_watch(self.with_uptime(programs))));
        for message in self.checks.sometimes.iter().map(|message| leaked(message)) {
            programs = programs
                .sometimes(message, move |world, _| world.ghost().assertions.has_met(message));
        }
        programs = self.options.iter().cloned().fold(programs, with_option);
        self.switches.iter().copied().fold(programs, Programs::switch)
    }

    fn settings(&self) -> Settings {
        // The run lasts longer if its last requests need that.
        let rest = if self.has_finally() { self.phases.check } else { self.phases.patience };
        let settings = Settings {
            latency: self.phases.latency,
            faults: self.faults.clone(),
            ..Settings::default()
        };
        settings
            .with_fault_phase(self.phases.faults)
            .with_recovery_phase(self.time_of_finally() + rest)
    }

    /// Adds the line of the command to the problem of a node.
    fn located(&self, Unprepared { host, problem, .. }: &Unprepared) -> Error {
        let position = self.hosts().iter().position(|name| Some(name) == host.as_ref());
        let command = position.map(|position| {
            let (_, node) = self.node(NodeId(position as u32));
            let summary = problem.lines().next().unwrap_or_default();
            let named = node.commands().find(|command| summary.contains(&self.words(command)[0]));
            named.unwrap_or(&node.run)
        });
        let hint = match command {
            Some(it) if it.may_be_word => LIST_HINT,
            Some(it) if it.has_unexpanded_variable() => VARIABLE_HINT,
            _ => "",
        };
        Error::new(
            command.map_or(&self.file, |it| &it.file),
            command.map(|it| it.line),
            self.with_image_names(problem) + hint,
        )
    }
}

fn with_option(programs: Simulated, option: ClusterOption) -> Simulated {
    match option {
        ClusterOption::SeedsPerStart(seeds) => programs.seeds_per_start(seeds),
        ClusterOption::Snapshots(on) => programs.snapshots(on),
        ClusterOption::StartDate(date) => programs.start_date(date),
        ClusterOption::WarmUp(time) => programs.warm_up(time),
        ClusterOption::Age(time) => programs.age(time),
        ClusterOption::Faulty(count) => programs.faulty(count),
        ClusterOption::Switch(switch) => programs.switch(switch),
        ClusterOption::WaitOutOutages(on) => programs.wait_out_outages(on),
        ClusterOption::LearnedPlan(on) => programs.learned_plan(on),
        ClusterOption::CrashModel(model) => programs.crash_model(model),
        ClusterOption::GracePeriod(time) => programs.grace_period(time),
        ClusterOption::LongestStall(time) => programs.longest_stall(time),
        ClusterOption::IdleTimeout(time) => programs.idle_timeout(time),
        ClusterOption::Loopback(on) => programs.loopback(on),
        ClusterOption::Ports(ports) => programs.ports(&ports),
        ClusterOption::Places(on) => programs.places(on),
        ClusterOption::Domains(all) => all.into_iter().fold(programs, Programs::domain),
        ClusterOption::DamageFiles(all) => {
            all.into_iter().fold(programs, |it, (node, folder)| it.damage_files(node, folder))
        }
        ClusterOption::Aims(all) => all.into_iter().fold(programs, Programs::aim),
        ClusterOption::LimitFaults { limits, extends } => programs.limit_faults(limits, extends),
    }
}
