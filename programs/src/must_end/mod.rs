//! Nodes that must end, such as test suites and jobs, and the gap of a test that should have one.
//!
//! Such a node starts when the warm-up ends, and no fault kills it. The last requests and the end of the run wait for
//! it. That wait is no event, so it costs only the steps of the programs that still have timers.

mod state;

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use stormglass_decoders::secrets::masked;
use stormglass_kernel::internal::{Families, Family};
use stormglass_machine::{Kind, Machine, NodeId, Time};
use stormglass_simulator::internal::AnyHooks as _;
use stormglass_simulator::internal::strategy::{Bound, Limits, NodeFaults, Outage};
use stormglass_simulator::{
    Checker, Cluster, Counters, GapKind, LONGEST_SPAN, LoggedRequest, Scenario, Violation, World,
    span_in_words,
};

pub(crate) use self::state::{DAMAGES, IN_TIME, MustEnd, Returned, SUCCEED};
pub use self::state::{LONGEST_TIME_TO_END, USUAL_TIME_TO_END};
use crate::executable::Code;
use crate::groups::{Group, nodes_of};
use crate::output::with_output;
use crate::program::Shared;
use crate::running::Running;
use crate::{Node, Program, Programs};

/// The shortest time between two looks at the nodes.
const POLL: Duration = Duration::from_millis(100);
/// After a long wait, the time between two looks is this fraction of the wait.
const SLOWDOWN: u32 = 256;

/// A wait ends before the last one of so many parts of `max_events`, whose failure would show no threads.
const PARTS_OF_EVENTS: u64 = 10;

/// Most threads, and lines of output, in the failure of a node that hangs.
const MOST_THREADS: usize = 8;
const LAST_LINES: usize = 3;

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// Lets the nodes of a group end, and judges them by their exit status, as for a test suite or a job. The first
    /// group is `"node"`, unless it is [named](Programs::named).
    ///
    /// The nodes start when the warm-up ends, unless they have a condition of readiness. No fault kills them, and they
    /// never [restart](crate::Executable::restart). The run waits for them, for up to ten minutes of virtual time after
    /// the faults. A status other than 0, a panic and a hang fail the run.
    ///
    /// ```no_run
    /// use stormglass_process::{Executable, Programs};
    ///
    /// let suite = Programs::executables("suite", 1, |_| Executable::new("pytest")).must_end("node");
    /// stormglass_campaign::check(&suite, 0..100);
    /// ```
    ///
    /// # Panics
    ///
    /// If there is no such group yet.
    #[must_use]
    #[track_caller]
    pub fn must_end(self, group: &str) -> Self {
        self.must_end_within(group, USUAL_TIME_TO_END)
    }

    /// Like [`must_end`](Programs::must_end), with another time after the faults for which the run waits.
    ///
    /// # Panics
    ///
    /// If there is no such group yet, or if the time is longer than half a year.
    #[must_use]
    #[track_caller]
    pub fn must_end_within(mut self, group: &str, time: Duration) -> Self {
        assert!(time <= LONGEST_SPAN / 2, "a run waits for at most half a year, not {time:?}");
        let is_first = self.ending_nodes().next().is_none();
        let Some(found) = self.servers.groups.iter_mut().find(|other| other.name == group) else {
            panic!("there is no group {group:?}: add it with `beside` or `named` first")
        };
        found.time_to_end = Some(time);
        if is_first { self.changed().with_properties_of_ends() } else { self.changed() }
    }

    /// The nodes that must end, each with its group.
    pub(crate) fn ending_nodes(&self) -> impl Iterator<Item = (&Group, Node)> {
        nodes_of(&self.servers.groups).filter(|(group, _)| group.time_to_end.is_some())
    }

    /// The nodes of executables that are the subject of the test and end, or may end in a test without clients.
    pub(crate) fn jobs(&self) -> impl Iterator<Item = NodeId> {
        let (knobs, has_clients) = (self.usual_knobs(), !self.client_nodes().is_empty());
        let servers = self.server_count(*self.nodes().end()) as usize;
        nodes_of(&self.servers.groups).take(servers).filter_map(move |(group, node)| {
            let program = group.program(node, 0, &knobs);
            let ends = program.must_end
                || !has_clients && program.is_job(node, &self.servers.common.rules);
            (ends && matches!(program.code, Code::File(_))).then_some(node.id)
        })
    }

    /// Adds both properties, if a node must end.
    pub(crate) fn with_properties_of_ends(self) -> Self {
        if self.ending_nodes().next().is_none() {
            return self;
        }
        let judged = self.always(SUCCEED, |world, node| {
            let Some(violation) = &world.machine(node).failed_end else { return Ok(()) };
            let group = world.scenario().ending_nodes().find(|(_, ending)| ending.id == node);
            let name = group.map_or("", |(group, _)| group.name);
            Err(violation.clone().because(format!("{name}: {}", violation.cause)))
        });
        // The wait reports a hang. This check only keeps a run from ending early.
        judged.finally(IN_TIME, |world| match world.scenario().unended(world).next() {
            Some((group, _)) => Err(Violation::new("it has not ended").because(group.name)),
            None => Ok(()),
        })
    }

    /// Keeps all crashes from the nodes that must end. The bound also holds for the lists of shrinkers and logs.
    pub(crate) fn spare_ending_nodes(&self, limits: &mut Limits) {
        for (_, node) in self.ending_nodes() {
            limits.nodes.resize(*self.nodes().end() as usize, NodeFaults::ALL);
            let faults = &mut limits.nodes[node.id.index()].faults;
            (faults.crash, faults.upgrade) = (false, false);
            (faults.full_disk, faults.failing_flush) = (false, false);
            let nodes = node.id()..node.id() + 1;
            limits.bounds.push(Bound { nodes, outage: Outage::Crash, most: 0 });
        }
    }

    /// Such a node meets the faults of clients, and the errors of calls that the test has switched on.
    pub(crate) fn families_of_ending_node(&self, all: Families) -> Families {
        let of_clients = all.of_clients();
        let is_spared = |family: &&Family| {
            let is_asked_for = family.row().switched_by(&self.setup.switches) == Some(true);
            matches!(family, Family::GRACEFUL_STOP | Family::KILLED_WORKER)
                || !is_asked_for && !of_clients.has(**family)
        };
        let asked = Family::ALL.iter().filter(|family| all.has(**family));
        let spared = asked.filter(is_spared).map(|family| family.row().switch(false));
        all.without(&Vec::from_iter(spared))
    }

    /// The nodes that must end, and have not.
    fn unended<'w>(
        &'w self,
        world: &'w World<'_, Self>,
    ) -> impl Iterator<Item = (&'w Group, &'w Program<Q, A>)> {
        let programs =
            self.ending_nodes().filter_map(|(group, node)| Some((group, world.get(node.id)?)));
        programs.filter(|(_, program)| program.end.is_none())
    }

    /// The time of the next look at the nodes that have yet to end, if there are any.
    ///
    /// # Errors
    ///
    /// If one of them hangs.
    pub(crate) fn await_ending_nodes(
        &self,
        world: &World<'_, Self>,
    ) -> Result<Option<Time>, Violation> {
        let waited = world.time_in_recovery().unwrap_or_default();
        let most_events = self.setup.settings.max_events;
        let least_events = self.servers.directed.map_or(0, |it| it.least_events);
        let is_cheap = world.events() < least_events && waited < LONGEST_SPAN / 2;
        let mut next = None;
        for (group, program) in self.unended(world) {
            let limit = group.time_to_end.unwrap_or_default();
            if program.is_inert {
                return Err(hang(group, program, "cannot end, since no thread can continue", ""));
            }
            let remedy = if waited >= limit && !is_cheap {
                if has_timers(world) { more_time(group, program, limit) } else { String::new() }
            } else if world.events() >= most_events - most_events / PARTS_OF_EVENTS {
                format!(
                    "\nThe run has had {} events. If it only needs more, raise `max_events`.",
                    world.events()
                )
            } else {
                let rest = limit.checked_sub(waited).filter(|rest| !rest.is_zero());
                let pause = POLL.max(waited / SLOWDOWN).min(rest.unwrap_or(Duration::MAX));
                next = Some(pause.min(next.unwrap_or(pause)));
                continue;
            };
            let problem = format!("has not ended {} after the faults", span_in_words(waited));
            return Err(hang(group, program, &problem, &remedy));
        }
        Ok(next.map(|pause| world.now() + pause))
    }

    /// Raises a gap for each node that must end, and has done so before the first fault could occur.
    pub(crate) fn count_early_ends(&self, world: &World<'_, Self>, counters: &mut Counters) {
        if self.has_acts()
            && world.common::<Shared>().board.has_missed_faults(Scenario::warm_up(self))
        {
            let text = "some runs have met none of the faults of `inject_faults`";
            let remedy = "call it in each run, for a longer time, and wait until it is over";
            counters.raise(GapKind::Unfaulted.of(text, remedy));
        }
        for (group, node) in self.ending_nodes() {
            if world.get(node.id).is_some_and(|program| program.has_ended_in_warm_up) {
                let text = format!("{} has ended before the faults began", group.name);
                counters.raise(GapKind::Unfaulted.of(&text, "remove its condition of readiness"));
            }
        }
    }

    /// Raises a gap for each program that the run has cut off, if only the end of a program could have failed the test.
    ///
    /// One such run is enough, since it may be the only one that hangs.
    pub(crate) fn count_cut_off(&self, world: &World<'_, Self>, counters: &mut Counters) {
        let is_judged = match &self.driver {
            Some(driver) => driver.has_judged(world.ghost()),
            None => {
                let mut names = self.checks.properties.iter().map(|property| property.name());
                self.client.is_some()
                    || self.has_acts()
                    || names.any(|name| ![SUCCEED, IN_TIME].contains(&name))
            }
        };
        if is_judged || world.time_in_recovery().is_none() || world.outcome().failure.is_some() {
            return;
        }
        let servers =
            nodes_of(&self.servers.groups).take(self.server_count(world.count()) as usize);
        let servers =
            Vec::from_iter(servers.filter_map(|(group, node)| Some((group, world.get(node.id)?))));
        let has_job = servers.iter().any(|(_, program)| program.is_job());
        let has_returned = |program: &Program<Q, A>| program.published::<Returned>().is_some();
        for (group, program) in servers {
            // A job would notice the hang of its server.
            let serves_job = has_job && !program.is_job() && program.is_server();
            if program.is_alive() && !has_returned(program) && !serves_job {
                let text = format!(
                    "a run has ended before {} did, and no client or check would notice a hang",
                    group.name
                );
                let remedy = match self.driver {
                    Some(_) => {
                        "if it is a test or a job, set its `must_end` to true; otherwise add clients or checks"
                    }
                    None => {
                        "if it is a test or a job, call `must_end` for it; otherwise add clients or properties"
                    }
                };
                counters.raise(GapKind::CutOff.of(&text, remedy));
            }
        }
    }
}

impl<Q: 'static, A: 'static> Program<Q, A> {
    /// True if it may or must exit.
    fn is_job(&self) -> bool {
        self.rules().must_end || !self.rules().allowed_exits.is_empty()
    }

    /// True if it listens at a port, or if the test restarts it or waits for its readiness.
    fn is_server(&self) -> bool {
        let mut kernels = self.running.iter().map(Running::peek_kernel);
        self.rules().restarts
            || self.startup().has_readiness
            || kernels.any(|kernel| kernel.listened().next().is_some())
    }
}

/// False if no program waits for a time, so that more time would change nothing.
fn has_timers<Q: 'static, A: 'static>(cluster: &Cluster<Program<Q, A>>) -> bool
where
    Program<Q, A>: Machine,
{
    let mut running = cluster.live().filter_map(|(_, program)| program.running.as_ref());
    running.any(|it| it.peek_kernel().deadline().is_some())
}

/// The hint for a node that has not ended within its limit. Empty if no longer limit can be proposed.
fn more_time<Q: 'static, A: 'static>(
    group: &Group,
    program: &Program<Q, A>,
    limit: Duration,
) -> String {
    let longer = Duration::from_secs(6 * limit.as_secs().max(10)).min(LONGEST_TIME_TO_END);
    if longer <= limit {
        return String::new();
    }
    let in_rust =
        format!(".must_end_within({:?}, Duration::from_secs({}))", group.name, longer.as_secs());
    let key = format!("must_end = \"{}\"", humantime::format_duration(longer));
    format!("\nIf it only needs more time, {} allows that.", program.rules().switch(&in_rust, &key))
}

/// The failure of a node that does not end, with the waits of its threads. The summary of the run adds their stacks.
fn hang<Q: 'static, A: 'static>(
    group: &Group,
    program: &Program<Q, A>,
    problem: &str,
    remedy: &str,
) -> Violation {
    let mut message = format!("{} {problem}", program.host_name());
    // An idle worker seems to wait for a lock, which would mislead the author of an async test.
    if !program.rules().is_of_attribute {
        message += &format!(": {}", waits_of(program));
    }
    let detail = with_output(&message, &masked(program.output.latest()), LAST_LINES);
    Violation::new(detail + remedy).because(group.name)
}

fn waits_of<Q: 'static, A: 'static>(program: &Program<Q, A>) -> String {
    let mut waits = program.running.as_ref().map(|it| it.waits()).unwrap_or_default();
    if let Some(more @ 1..) = waits.len().checked_sub(MOST_THREADS) {
        waits.truncate(MOST_THREADS);
        waits.push(format!("and {more} more"));
    }
    if waits.is_empty() { "it has not started".to_owned() } else { waits.join("; ") }
}
