//! Turns a manifest into a cluster of executables.

use std::cell::RefCell;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use stormglass_kernel::faults::RANDOM_CHOICE;
use stormglass_machine::{NodeId, Rng, Time};
use stormglass_oracle::finding;
use stormglass_process::internal::{Agent, Driver, Duty, Key, Study, Unprepared};
use stormglass_process::{Executable, Programs};
use stormglass_replay::{Build, Listed};
use stormglass_simulator::internal::Pacing;
use stormglass_simulator::internal::Witness;
use stormglass_simulator::internal::strategy::{Damage, Ignored, Operator};
use stormglass_simulator::{Asked, Cluster, Counters, Event, Failure, Scenario, Settings, Tuned};

use crate::audit::Audit;
use crate::automatic::timers::TIMERS;
use crate::automatic::watch::{ANSWERED, CAUSED, NO_LEAK};
use crate::checkers::{self, CHECKS, CHECKS_END, Checkers, PROGRESS, PROTOCOL};
use crate::findings;
use crate::flows::checker::Checker;
use crate::http::client::Client;
use crate::manifest::{Clients, Command, Content, Group, Node, Role};
use crate::operators::{EQUAL, FINISH, HEALTHY, UP};
use crate::protocol::Session;
use crate::requests::{Answer, Request, Text};
use crate::workload::numbered;
use crate::{Error, Manifest, flows, platform, work};

/// The working folder of each node, which shows the folder of the manifest.
pub(crate) const FOLDER: &str = "/project";

/// The home folder of each node.
pub(crate) const HOME: &str = "/tmp";

/// Follows the problem of a command that may be meant as a word of another.
const LIST_HINT: &str = "\nNote that each item of this list is a command; write the words of a single one as [[\"…\", \"…\"]]";
/// The same for a command with a variable.
const VARIABLE_HINT: &str =
    "\nNote that no shell expands the variables of this command; write sh -c 'exec …'";

/// The name of the version whose groups run their `upgrade` commands, or the new side of a deploy.
const UPGRADE: &str = "upgrade";

/// The variable that only a faulty node has.
const FAULTY: &str = "STORMGLASS_FAULTY";

/// Counts the seeds in which the clients have had a result.
const SUCCESS: &str = "a request of a client succeeds";

/// The variables of each node, unless the manifest sets them.
const VARIABLES: [(&str, &str); 3] = [
    ("ANTITHESIS_OUTPUT_DIR", "/dev"),
    ("ANTITHESIS_SDK_LOCAL_OUTPUT", "/dev/sdk.jsonl"),
    // Otherwise Python keeps its output until it exits.
    ("PYTHONUNBUFFERED", "1"),
];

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
        // Most commands build it only once, and so need no second preparation.
        let (first, manifest) = (Mutex::new(Some(self.prepared(self.programs())?)), self.clone());
        let build: Build = Box::new(move |_| {
            let first = first.lock().ok().and_then(|mut first| first.take());
            Box::new(first.unwrap_or_else(|| manifest.programs()))
        });
        let about = "the executables of a manifest";
        Ok(Listed { name: leaked(&self.name), about, bugs: Vec::new(), build })
    }

    pub(crate) fn prepared(&self, programs: Simulated) -> Result<Simulated, Error> {
        match programs.unprepared() {
            Some(error) => Err(self.located(error)),
            None => match programs.studied().and_then(|it| flows::study::Studied::read(it).failure)
            {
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
        self.switches.iter().copied().fold(self.options.apply(programs), Programs::switch)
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

    /// The function that returns the executable of each node of a group.
    fn describe(
        &self,
        group: &Group,
        is_upgraded: bool,
    ) -> impl Fn(stormglass_process::Node) -> Executable + Send + Sync + use<> {
        let executables = Vec::from_iter(group.nodes.iter().map(|node| {
            if let (Role::Outside, Some(outside)) = (group.role, &self.outside) {
                return Executable::outside(outside.clone());
            }
            let node = node.old.as_deref().filter(|_| !is_upgraded).unwrap_or(node);
            let upgrade = node.upgrade.as_ref().filter(|_| is_upgraded);
            let executable = self.executable(node, upgrade.unwrap_or(&node.run));
            if group.role == Role::Server { executable } else { executable.driven() }
        }));
        let (varied, spares) = (self.varied.clone(), self.operators.spares.clone());
        move |node| {
            let executable = executables[node.index() as usize].clone();
            let executable = crate::settings::apply(&varied, node, executable);
            let executable =
                if spares.contains(&NodeId(node.id())) { executable.spare() } else { executable };
            if node.is_faulty() { executable.env(FAULTY, "1") } else { executable }
        }
    }

    fn executable(&self, node: &Node, command: &Command) -> Executable {
        if command.words.is_empty() {
            return Executable::none();
        }
        let words = self.words(command);
        let mut executable = Executable::new(&words[0]).args(&words[1..]);
        executable = executable.rules(node.rules.clone());
        if !node.is_service {
            executable = executable.mount(FOLDER, &self.folder).working_folder(FOLDER);
        }
        executable = self.open_ways(node, executable);
        executable = executable.sdk_library(true);
        executable = VARIABLES.iter().fold(executable, |it, (name, value)| it.env(name, value));
        executable = node.image.iter().fold(executable, crate::images::apply);
        executable = node.env.iter().fold(executable, |it, (name, value)| it.env(name, value));
        executable =
            node.secrets.0.iter().fold(executable, |it, (name, value)| it.env(name, value));
        executable =
            node.ready.iter().map(|it| self.words(it)).fold(executable, Executable::ready_if);
        for (path, content) in &node.files {
            executable = match content {
                Content::Path(real) => executable.mount(path, real),
                Content::Text(text) => executable.file(path, text),
            };
        }
        executable =
            node.prepare.iter().map(|it| self.words(it)).fold(executable, Executable::prepare);
        executable =
            node.inner.iter().map(|it| self.words(it)).fold(executable, Executable::inner_command);
        self.trusting_outside(node.options.apply(executable))
    }

    /// The code of the test that answers the requests of a node.
    fn agent(&self, node: NodeId) -> Option<Box<RefCell<dyn Agent<Request, Answer>>>> {
        Some(match (self.node(node).0, self.work_of(node)) {
            (_, Some(work)) => Box::new(RefCell::new(work::checker::Checker::new(work.clone()))),
            (Role::Finally, _) if self.data_checker() == Some(node) => {
                Box::new(RefCell::new(Checker::new(self, self.flows.clone()?)))
            }
            (Role::Finally, _) => Box::new(RefCell::new(Audit::new(self.checks.history.clone()?))),
            (Role::Client, _) => {
                let index = (node.0 - self.client_nodes().start) as usize;
                let patience = self.phases.patience;
                match self.flows.clone() {
                    Some(all) => {
                        Box::new(RefCell::new(flows::client::Client::new(self, all, index)))
                    }
                    None => Box::new(RefCell::new(Client::new(
                        self.http.clone()?,
                        self.mask(),
                        index,
                        patience,
                    ))),
                }
            }
            _ => return None,
        })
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

impl Driver<Request, Answer, Checkers> for Manifest {
    fn duty(&self, node: NodeId) -> Option<Duty<Request, Answer>> {
        if let Some(agent) = self.agent(node) {
            return Some(Duty::Agent(agent));
        }
        match self.node(node).0 {
            Role::Server | Role::Outside => None,
            Role::Client => Some(Duty::Client(Box::new(Session::default()))),
            Role::Operator => Some(Duty::Command {
                starts: |request| matches!(request, Request::Operator(_)),
                answer: |failure| failure.map_or(Answer::Done, |end| Answer::Unknown(Text(end))),
            }),
            Role::Anytime | Role::Finally => Some(Duty::Command {
                starts: |request| *request == Request::Check,
                answer: |failure| failure.map_or(Answer::Done, |end| Answer::Objection(Text(end))),
            }),
        }
    }

    /// The commands of a test template depend on each other.
    fn has_optional_requests(&self) -> bool {
        self.set_up.is_none()
    }

    fn study(&self) -> Option<&dyn Study> {
        self.flows.is_some().then_some(self)
    }

    fn witness(
        &self,
        questions: &str,
        studied: &str,
    ) -> Option<Box<dyn Witness<checkers::Node> + '_>> {
        Some(Box::new(findings::Witness::new(self, questions, studied)?))
    }

    fn explains(&self, property: &str) -> bool {
        self.flows.is_some() && findings::EXPLAINED.contains(&property)
    }

    fn recovery(&self) -> Duration {
        self.phases.recovery
    }

    fn requests(&self, warm_up: Duration, rng: &mut Rng, asked: &mut Vec<Asked<Request>>) {
        self.draw_requests(warm_up, rng, asked);
    }

    fn observe(
        &self,
        checkers: &mut Checkers,
        warm_up: Duration,
        cluster: &Cluster<checkers::Node>,
        event: Event<'_, checkers::Node>,
    ) {
        checkers.operators.observe(self, warm_up, cluster, event);
        checkers.timeline.observe(self, warm_up, cluster, event);
        self.watch(checkers, warm_up, cluster, event);
        checkers.timers.observe(self, cluster, event);
        checkers.signs.observe(&self.known, warm_up, cluster, event);
        checkers.usage.observe(self, cluster, event);
        self.observe_outside(cluster, event);
        checkers.check(self, warm_up, cluster, event);
    }

    fn properties_of_recovery(&self) -> &'static [&'static str] {
        &[
            PROGRESS,
            CHECKS,
            CHECKS_END,
            EQUAL,
            HEALTHY,
            UP,
            work::DONE,
            ANSWERED,
            NO_LEAK,
            finding::ONCE,
            finding::WHOLE,
            finding::SERIALIZABLE,
        ]
    }

    fn damages(&self) -> &'static [(&'static str, Damage)] {
        &[
            (PROGRESS, Damage::Stuck),
            (CHECKS_END, Damage::Stuck),
            (HEALTHY, Damage::Stuck),
            (UP, Damage::Stuck),
            (ANSWERED, Damage::Stuck),
            (TIMERS, Damage::Stuck),
            (NO_LEAK, Damage::Stuck),
            (CAUSED, Damage::Error),
            (FINISH, Damage::Stuck),
            (work::READABLE, Damage::Stuck),
            (PROTOCOL, Damage::Error),
            (finding::HONEST, Damage::Error),
            (platform::FINISH, Damage::Stuck),
            (platform::NO_DROPS, Damage::Error),
        ]
    }

    fn bounds(&self, checkers: &Checkers, cluster: &Cluster<checkers::Node>) -> Vec<Tuned> {
        [self.lifetimes(cluster), checkers.watch.bounds(self)].concat()
    }

    fn aims_requests(&self) -> bool {
        self.checks.automatic.fails() && self.clients.is_some()
    }

    fn lists_defects(&self) -> bool {
        !self.known.is_empty() || self.checks.automatic.fail_on.is_some()
    }

    fn known_defect(
        &self,
        checkers: &Checkers,
        cluster: &Cluster<checkers::Node>,
        failure: &Failure,
    ) -> Option<&str> {
        let listed = self.defect_of(checkers, cluster, failure).map(|it| &*self.known[it].name);
        checkers.watch.accepted.borrow_mut().extend(self.lines_of(failure).cloned());
        listed.or_else(|| Some(self.excuse(failure)?.name()))
    }

    fn meet_defect(
        &self,
        checkers: &mut Checkers,
        cluster: &Cluster<checkers::Node>,
        failure: &Failure,
    ) -> Option<Duration> {
        match self.defect_of(checkers, cluster, failure) {
            Some(_) => self.meet(checkers, cluster, failure),
            None => self.continues_after(checkers, failure).then_some(Duration::ZERO),
        }
    }

    fn delays(&self, checkers: &Checkers, now: Time, next: Option<&Request>) -> bool {
        // Commands inside a server that never starts again would be awaited for ever.
        let has_commands = || checkers.operators.delays(now, next) || checkers.timeline.is_busy();
        checkers.delay(now, next)
            || next.is_none() && checkers.watch.delays(self, now)
            || !checkers.signs.is_out_for_good() && has_commands()
    }

    fn early(&self, request: &Request) -> Option<Request> {
        match request {
            _ if !self.checks_only_data() => None,
            Request::Check => Some(Request::EarlyCheck),
            Request::Listed(_) => Some(request.clone()),
            _ => None,
        }
    }

    fn have_sufficed(&self, checkers: &Checkers) -> bool {
        checkers.is_conclusive
    }

    fn ignored(&self) -> Ignored {
        self.ignored_data()
    }

    fn pacing(&self) -> Option<&dyn Pacing<checkers::Node, Checkers>> {
        Some(self)
    }

    fn first_operator(&self) -> Option<u32> {
        (!self.operators.is_empty() || self.set_up.is_some()).then(|| self.concurrent_clients().end)
    }

    fn procedures(&self) -> Vec<(u32, NodeId, Request)> {
        self.starts_of_procedures()
    }

    fn operators(&self) -> Vec<(u32, Request, Operator)> {
        self.starts_of_operators()
    }

    fn senders(&self) -> Option<Vec<(u32, NodeId)>> {
        Some(self.all_senders())
    }

    fn has_judged(&self, checkers: &Checkers) -> bool {
        self.is_judged() || !checkers.assertions.is_empty()
    }

    fn count(
        &self,
        checkers: &Checkers,
        cluster: &Cluster<checkers::Node>,
        counters: &mut Counters,
    ) {
        crate::outside::count(cluster, counters);
        checkers.assertions.count(counters);
        checkers.operators.count(self, counters);
        checkers.watch.count(self, counters);
        checkers.timeline.count(self, counters);
        checkers.count_scope(self, cluster, counters);
        self.operators.platform.count(&checkers.operators.rollout, counters);
        checkers.count_unjudged(self, counters);
        checkers.usage.count(self, counters);
        self.count_undecoded(cluster, counters);
        checkers.warnings.count(counters);
        self.count_defects(&checkers.signs, counters);
    }

    fn inputs(&self) -> Vec<(String, String)> {
        self.log_inputs()
    }

    fn key(&self) -> Option<Key> {
        Some(Key::of(self))
    }

    fn key_and_accepted(&self) -> Option<(Key, Vec<String>)> {
        Some((self.key_without_accepted(), self.checks.automatic.accepted.clone()))
    }
}
