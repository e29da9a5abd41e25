//! [`Programs`] as the simulator sees it.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;
use std::rc::Rc;
use std::time::Duration;

use stormglass_kernel::Launch;
use stormglass_kernel::faults::{GIVE_WAY_IN_CODE, HOLD_IN_CODE};
use stormglass_kernel::files::Files;
use stormglass_kernel::internal::{Families, Family, Setting};
use stormglass_machine::{FaultFamily, FaultSwitch, Input, Kind, Machine as _, NodeId, Rng, Time};
use stormglass_simulator::internal::{AnyHooks as _, CounterKind, USUAL_STEP_LIMIT};
use stormglass_simulator::{
    AIMED_FAULTS, Asked, Checker, Clients, Cluster, Counters, Event, Faults, Isolation, Knob,
    Knobs, LONG_OUTAGES, LoggedRequest, MachineInfo, Property, Scenario, Settings, World, panic_at,
};
use stormglass_symbols::internal::OWN_EXECUTABLE;

use crate::agent::Peers;
use crate::boot::Boot;
use crate::duty::Duty;
use crate::executable::Code as Source;
use crate::groups::{node_at, nodes_of};
use crate::isolation::{Forked, Mix};
use crate::node::Tunables;
use crate::places::Places;
use crate::preemption::Limits;
use crate::program::{Code, Shared};
use crate::stop::{GRACE, INTERVAL};
use crate::{Executable, Node, Program, Programs, damage};

/// The default start date: 2026-12-01 00:00:00 UTC. Certificates that were made since are not valid yet.
const START_DATE: Time = Time::from_nanos(1_796_083_200_000_000_000);

/// Limit of the real time of a step of executables. A virtual machine for Java starts in one step.
const STEP_LIMIT: Duration = Duration::from_secs(120);

/// The default time for which a client waits for the answer to an operation.
const PATIENCE: Duration = Duration::from_secs(60);

/// The fault families for which nodes ask under these settings and switches.
pub fn families_of(faults: &Faults, switches: &[FaultSwitch]) -> Families {
    Families::of(switches, |setting| match setting {
        Setting::Sites => faults.sites,
        Setting::Delay => faults.delay,
        Setting::Pause => faults.pause,
        Setting::Crash => faults.crash,
        Setting::FullDisk => faults.full_disk,
        Setting::FailingFlush => faults.failing_flush,
    })
}

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// The files of a node at this moment of a run, for a property or a
    /// [`Watch`](stormglass_simulator::Watch): as its processes read them, or as it will find them if it is down.
    pub fn files_of(&self, cluster: &Cluster<Program<Q, A>>, node: NodeId) -> Files {
        let mut files = cluster.get(node).and_then(Program::copy_files).unwrap_or_else(|| {
            let mut program = self.tuned_machine(node, cluster.count(), cluster.knobs());
            cluster.records(node).for_each(|change| program.restore(change.clone()));
            program.take_files()
        });
        cluster.common::<Shared>().volumes.refresh(&mut files);
        files
    }

    /// The time in which nodes get ready, also after a restart.
    pub(crate) fn time_to_start(&self) -> Duration {
        self.start_facts().warm_up.max(self.servers.warm_up)
    }

    /// The time for which a client waits for an answer.
    pub(crate) fn timeout(&self) -> Duration {
        self.servers.patience.unwrap_or(PATIENCE)
    }

    pub(crate) fn usual_knobs(&self) -> Tunables {
        Tunables::Usual(self.setup.knobs.clone())
    }

    /// True if a node runs an executable file, or is prepared by one.
    pub(crate) fn has_executables(&self) -> bool {
        let is_file =
            |it: Executable| matches!(it.code, Source::File(_)) || !it.commands.is_empty();
        *self.servers.derived.has_executables.get_or_init(|| self.has_program(is_file))
    }

    fn has_program(&self, fits: impl Fn(Executable) -> bool) -> bool {
        let (groups, knobs) = (&self.servers.groups, self.usual_knobs());
        nodes_of(groups).flat_map(|(group, node)| group.programs(node, &knobs)).any(fits)
    }

    pub(crate) fn mix(&self) -> Mix {
        if !self.has_executables() {
            Mix::Functions
        } else if self.client.is_some()
            || self.has_program(|it| matches!(it.code, Source::Function(_)))
        {
            Mix::Both
        } else {
            Mix::Executables
        }
    }

    /// Creates the machine of a node.
    fn program(
        &self,
        version: usize,
        (id, count): (NodeId, u32),
        knobs: &Tunables,
    ) -> Program<Q, A> {
        let (prepared, common) = (self.prepared(), &self.servers.common);
        let families = self.families(id);
        // The run of an older log has neither timed work nor lines of Python.
        let is_instant = matches!(knobs, Tunables::Drawn(knobs) if knobs.is_work_instant());
        let mut duty = self.driver.as_ref().and_then(|driver| driver.duty(id));
        let (boot, code) = match node_at(&self.servers.groups, id) {
            Some((group, node)) => {
                let program = group.program(node, version, knobs);
                duty = duty.or_else(|| program.outside_duty());
                let all = (group.versions.len() > 1).then(|| group.programs(node, knobs));
                let all = all.as_deref().unwrap_or(std::slice::from_ref(&program));
                let boot = prepared.boot((node, count), &program, all, common);
                // Only unusual knobs can lead here.
                let boot = boot.unwrap_or_else(|error| panic_at("start", &error.problem));
                let has_lines = !is_instant && self.has_lines(&program, node, families);
                let (stops, preemption) = (
                    self.graceful_stops().filter(|_| families.has(Family::GRACEFUL_STOP)),
                    Some(Limits { has_lines, ..self.preemption(id, Some(&program), families) }),
                );
                (Boot { stops, preemption, ..boot }, Code::of(&program, knobs))
            }
            None => {
                let client = self.client.clone().expect("the further nodes are those of clients");
                let mut launch = Launch::default();
                launch.arguments.push("client".into());
                let boot = Boot::new(
                    (id, count),
                    &prepared.names,
                    common,
                    launch,
                    prepared.of_clients.clone(),
                );
                let preemption = Some(self.preemption(id, None, families));
                let main = Rc::new(move |desk| client(desk));
                (Boot { preemption, ..boot }, Code::Client(main, self.setup.settings.latency))
            }
        };
        let times_work = boot.times_work && !is_instant;
        let boot = Boot { warm_up: Scenario::warm_up(self), times_work, ..boot };
        if let Some(duty) = duty {
            if let (Duty::Agent(agent), Some(studied)) = (&duty, &prepared.studied) {
                agent.borrow_mut().learn(studied);
            }
            // It belongs to the test, so it meets no errors of calls and no signals.
            let families = families.of_clients();
            let (preemption, places) = match duty {
                Duty::Client(_) => (boot.preemption, Places::of_client(families)),
                Duty::Agent(_) => (None, Places::of_client(families)),
                Duty::Service(_) => (None, Places::of_outside(families)),
                Duty::Command { .. } => (None, Places::default()),
            };
            let boot = Boot { stops: None, preemption, families, ..boot };
            return Program::new(boot, code).on_duty(duty).with_places(places, self.is_tapped());
        }
        let places = match node_at(&self.servers.groups, id) {
            Some((group, _)) => Places::new(group.name, families, &self.servers.aims),
            None => Places::of_client(families),
        };
        Program::new(Boot { families, ..boot }, code).with_places(places, self.is_tapped())
    }

    /// True if all runs follow the connections. That would slow down the seeds of functions, which name no steps.
    fn is_tapped(&self) -> bool {
        let learns = || self.strategy().is_some_and(|it| it.learns);
        *self.servers.derived.is_tapped.get_or_init(|| learns() || self.has_executables())
    }

    /// The fault families for which any node may ask.
    pub(crate) fn all_families(&self) -> Families {
        let all = || families_of(&self.setup.settings.faults, &self.setup.switches);
        *self.servers.derived.families.get_or_init(all)
    }

    /// The fault families for which a node asks.
    fn families(&self, node: NodeId) -> Families {
        let own = self.strategy().and_then(|it| it.limits.nodes.get(node.index()));
        let families = self.all_families().without(own.map_or(&[], |it| &it.spared));
        match node_at(&self.servers.groups, node).is_some_and(|(it, _)| it.time_to_end.is_some()) {
            true => self.families_of_ending_node(families),
            false => families,
        }
    }

    /// True if the test has switched a family on.
    fn is_on<const N: usize>(&self, family: FaultFamily<N>) -> bool {
        self.switch_of(family) == Some(true)
    }

    /// The position of the last switch that the test has set for a family.
    pub(crate) fn switch_of<const N: usize>(&self, family: FaultFamily<N>) -> Option<bool> {
        family.switched_by(&self.setup.switches)
    }

    /// `None` stands for a client that is a function. A further thread wakes it for each request, and it shares their
    /// list with the simulation.
    fn preemption(&self, id: NodeId, program: Option<&Executable>, families: Families) -> Limits {
        let is_file = program.is_some_and(|it| matches!(it.code, Source::File(_)));
        let holds = [
            families.has(Family::HOLD_AT_CALL),
            families.has(Family::HOLD_IN_CODE) && is_file
                || self.is_on(HOLD_IN_CODE) && program.is_some(),
        ];
        let workload = self.strategy().and_then(|it| it.workload.as_ref());
        Limits {
            holds,
            longest_hold: self.servers.common.longest_stall.unwrap_or(Duration::MAX),
            is_job: is_file && workload.is_some_and(|it| it.jobs.contains(&id))
                || program.is_some_and(|it| it.is_directed && it.must_end),
            favours_synchronization: !is_file && program.is_some_and(|it| it.is_directed),
            helpers: program.is_none().into(),
            has_lines: false,
            until: self.setup.settings.storm + Scenario::warm_up(self),
        }
    }

    /// True if the lines of a node's Python code are places.
    fn has_lines(&self, program: &Executable, node: Node, families: Families) -> bool {
        program.python_lines.unwrap_or(program.is_job(node, &self.servers.common.rules))
            && (families.has(Family::GIVE_WAY_IN_CODE) || families.has(Family::HOLD_IN_CODE))
    }

    /// Decodes the code of functions if seeds may preempt them there. That can take longer than a step may.
    pub(crate) fn decode_functions(&self) {
        let gives_way =
            self.switch_of(GIVE_WAY_IN_CODE).unwrap_or(self.setup.settings.faults.sites);
        if (gives_way || self.is_on(HOLD_IN_CODE)) && self.mix() != Mix::Executables {
            self.servers.common.tables.of(OWN_EXECUTABLE.as_ref());
        }
    }

    /// The grace period, and the true time until which a stop may begin so that it ends in the fault phase.
    fn graceful_stops(&self) -> Option<(Duration, Duration)> {
        let Settings { faults, storm, .. } = &self.setup.settings;
        let grace = self.servers.grace.unwrap_or(GRACE);
        let slowest = 1_000_000 - faults.clock_drift_ppm;
        let longest = grace.checked_add(INTERVAL)?.checked_mul(1_000_000)? / slowest;
        let until = storm.checked_sub(longest)? + Scenario::warm_up(self);
        Some((grace, until))
    }
}

impl<Q, A, C> Scenario for Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    type Machine = Program<Q, A>;
    type Ghost = C;

    stormglass_simulator::scenario_methods!();

    fn requests(&self, count: u32, rng: &mut Rng, asked: &mut Vec<Asked<Q>>) {
        let (settings, first, warm_up) = (&self.setup.settings, asked.len(), self.time_to_start());
        self.workload.requests(settings, count, rng, asked);
        for (request, nth) in asked[first..].iter_mut().zip(0..) {
            // A node that starts at the end of the fault phase needs its time again.
            request.at += if nth < self.workload.times { warm_up } else { 2 * warm_up };
        }
        if let Some(driver) = &self.driver {
            driver.requests(warm_up, rng, asked);
        }
        asked[first..].iter_mut().for_each(|request| request.at += self.servers.age);
        if self.has_last() {
            self.plan_last(asked);
        }
    }

    #[inline(always)]
    fn observe(
        &self,
        checker: &mut C,
        cluster: &Cluster<Program<Q, A>>,
        event: Event<'_, Program<Q, A>>,
    ) {
        if let Event::Started { node } = event {
            cluster.machine(node).join(cluster.common());
        }
        if let Event::Input { node, input } = event {
            let program = cluster.machine(node);
            program.elapsed.set(cluster.now().since(Time::ZERO));
            program.extension_of_holds.set(cluster.extension_of_holds());
            program.follow_moves(cluster);
            program.watch_lookups(cluster.common());
            // An aimed partition may end sooner than its search knows, and a long outage later.
            if self.servers.waits_out_outages
                && !self.is_on(AIMED_FAULTS)
                && !self.is_on(LONG_OUTAGES)
            {
                program.restarts.rest_of_outage.set(Some(cluster.rest_of_outage()));
            }
            let is_warm = cluster.now() >= cluster.end_of_warm_up();
            program.startup().release(is_warm, |other| cluster.get(other).map(Program::startup));
            if let Some(duty) = &program.duty {
                duty.show(cluster.history(), cluster, matches!(input, Input::Request { .. }));
                duty.service().inspect(|it| it.set_healed(cluster.time_in_recovery().is_some()));
            }
        }
        if let Some(directed) = self.servers.directed {
            cluster.common::<Shared>().board.observe(cluster, event, directed.is_outline);
        }
        checker.observe(cluster, event);
        if let Some(driver) = &self.driver {
            driver.observe(checker, self.time_to_start(), cluster, event);
        }
    }

    fn counters(&self, world: &World<'_, Self>, counters: &mut Counters) {
        if let Some(driver) = &self.driver {
            driver.count(world.ghost(), world, counters);
        }
        self.count_cut_off(world, counters);
        self.count_early_ends(world, counters);
        for damaged @ (node, folder) in &self.servers.common.damaged {
            let has_target = damage::has_target(&mut self.files_of(world, *node), folder);
            counters.add(&damage::counter(damaged), has_target.into());
        }
        self.count_gaps(world, counters);
        self.count_gap_of_last(world.history(), counters);
    }

    /// A misspelt folder would silently get no damage, and a misspelt aim no fault.
    fn expected_counters(&self) -> Vec<String> {
        let aims =
            self.servers.aims.iter().map(|aim| CounterKind::PlaceSeen(&aim.name()).to_string());
        self.servers.common.damaged.iter().map(damage::counter).chain(aims).collect()
    }

    fn nodes(&self) -> std::ops::RangeInclusive<u32> {
        let all = self.setup.nodes + self.workload.clients.unwrap_or(0);
        all..=all
    }

    fn machine(&self, node: NodeId, count: u32) -> Program<Q, A> {
        self.program(0, (node, count), &self.usual_knobs())
    }

    fn tuned_machine(&self, node: NodeId, count: u32, knobs: &Knobs) -> Program<Q, A> {
        self.versioned_machine(0, node, count, knobs)
    }

    fn versioned_machine(
        &self,
        version: usize,
        node: NodeId,
        count: u32,
        knobs: &Knobs,
    ) -> Program<Q, A> {
        self.program(version, (node, count), &Tunables::Drawn(knobs.clone()))
    }

    /// Finds the executables, runs their preparations, and waits for the nodes to get ready.
    fn prepare(&self) -> Result<(), String> {
        self.preparation().as_ref().map(drop).map_err(ToString::to_string)
    }

    fn warm_up(&self) -> Duration {
        self.time_to_start() + self.servers.age
    }

    fn start_date(&self) -> Time {
        self.servers.start_date.unwrap_or(START_DATE)
    }

    /// The processor, and the hashes of the executables and libraries that were loaded.
    fn inputs(&self) -> Vec<(String, String)> {
        let mut inputs = vec![("processor".to_owned(), std::env::consts::ARCH.to_owned())];
        inputs.extend(self.servers.common.loaded.hashes());
        inputs.extend(self.driver.iter().flat_map(|driver| driver.inputs()));
        inputs
    }

    fn step_limit(&self) -> Duration {
        match self.servers.directed {
            _ if self.has_executables() => STEP_LIMIT,
            Some(_) => crate::testing::STEP_LIMIT,
            None => USUAL_STEP_LIMIT,
        }
    }

    /// Programs have statics, which a new run must find as the first one did.
    fn isolation(&self) -> Option<&dyn Isolation> {
        Some(Forked::of(self.mix(), !self.servers.avoids_snapshots))
    }

    /// Describes a program by its last output.
    fn machine_info(&self) -> MachineInfo<Self> {
        let describe = |program: &Program<Q, A>| program.output.describe();
        let (simpler, planes) = (self.workload.simpler, self.servers.planes);
        MachineInfo { describe, simpler, planes, ..MachineInfo::default() }
    }

    fn settings(&self) -> Settings {
        let mut settings = self.setup.settings.clone();
        settings.storm += Scenario::warm_up(self);
        settings.calm = settings.calm.max(self.servers.least_recovery) + self.time_to_start();
        // Requests are made on the node that asks.
        settings.faults.client_link = false;
        settings
    }

    fn clients(&self) -> Option<Clients<Program<Q, A>>> {
        if self.client.is_none() && self.driver.is_none() {
            return None;
        }
        let clients =
            Clients::new(self.reply).latency(Duration::ZERO).timeout(self.timeout()).attempts(1);
        Some(self.recall.map_or(clients, |recall| clients.recall(recall)))
    }
}

impl<Q, A> Peers for Cluster<Program<Q, A>>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
{
    fn time(&self) -> Time {
        self.now()
    }

    fn until_faults(&self) -> Duration {
        self.end_of_warm_up().since(self.now())
    }

    fn are_ready(&self) -> bool {
        self.live().all(|(_, it)| !it.is_setting_up() && !it.is_getting_ready())
    }

    fn wrong_tables(&self) -> Vec<String> {
        Cluster::wrong_tables(self).map(str::to_owned).collect()
    }

    fn files(&self, node: NodeId) -> Option<Files> {
        self.get(node)?.current_files()
    }

    fn timers(&self, node: NodeId) -> Vec<Duration> {
        let running = self.get(node).and_then(|program| program.running.as_ref());
        let deadlines = running.into_iter().flat_map(|it| it.peek_kernel().deadlines());
        deadlines.map(|deadline| deadline.since(self.clock(node))).collect()
    }

    fn read_notes(&self, node: NodeId, read: &mut dyn FnMut(&dyn Any)) {
        self.get(node).and_then(|it| it.duty.as_ref()).inspect(|duty| duty.read_notes(read));
    }
}
