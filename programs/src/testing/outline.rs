//! Learns the hosts and the phases of a test from runs without faults.

use std::collections::BTreeSet;
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};
use stormglass_kernel::faults::GIVE_WAY_IN_CODE;
use stormglass_machine::NodeId;
use stormglass_simulator::internal::measurements;
use stormglass_simulator::internal::strategy::Baseline;
use stormglass_simulator::{Cluster, Event, Scenario, Watch, World};

use super::board::Cast;
use super::body::Test;
use crate::cache::{decode, encode};
use crate::must_end::IN_TIME;
use crate::preparation::{Steps, elsewhere};
use crate::program::Shared;
use crate::servers::Directed;
use crate::{Executable, NoRequest, Program, Programs};

/// A body that has used up its time hangs only after so many events. So an idle test may last for months.
const EVENTS_OF_HANG: u64 = 100_000;

/// A run that lacks a node is repeated with so many spare nodes for each known host.
const SPARES_PER_HOST: u32 = 8;

/// The seeds of a test that names none cost about so much, if each costs as much as the run without faults.
const TIME_OF_SEEDS: Duration = Duration::from_secs(5);
/// So few seeds get no sweep, which such an expensive test could not afford either.
const FEWEST_SEEDS: u64 = 8;

/// The behaviour of a test without faults.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Outline {
    /// Its hosts in the order of their starts. One that is more than a function has its options.
    pub(super) hosts: Vec<(String, Option<Executable>)>,
    /// The time at which it asks for faults, and their duration.
    pub(super) fault_phase: Option<(Duration, Duration)>,
    /// The time of its last step. Zero if it hangs after many steps, which no seed should repeat.
    pub(super) duration: Duration,
    pub(super) events: u64,
    pub(super) has_threads: bool,
    /// The numbers of the nodes that get a sweep of schedules.
    pub(super) swept: Vec<u32>,
    /// The places of the panics that it survives. They belong to the test, which may expect a `JoinError`.
    pub(super) panics: BTreeSet<String>,
    /// The real time of its run.
    cost: Duration,
    /// The run has ended at a host for which it had no node.
    is_partial: bool,
}

impl Outline {
    /// The outline of the parent, if this process is a worker for this test.
    pub(super) fn inherited(test: Test) -> Option<Outline> {
        let (name, bytes): (String, Vec<u8>) =
            serde_json::from_str(&measurements::inherited()).ok()?;
        decode(&bytes).filter(|_| name == test.name).map(|(outline, _)| outline)
    }

    /// The text from which workers [inherit](Outline::inherited) it. JSON has no paths as keys.
    pub(super) fn encoded(&self, test: Test) -> Option<String> {
        serde_json::to_string(&(test.name, encode(self))).ok()
    }

    /// Runs a test until it has all its hosts. If a run cannot be made, the seeds report the reason.
    pub(super) fn of(test: Test) -> Outline {
        let mut outline = Outline::default();
        while let Some(next) = outline.next(test) {
            outline = next;
            if !outline.is_partial {
                break;
            }
        }
        outline
    }

    /// Number of the nodes that a run needs beside those of its hosts.
    pub(super) fn spares(&self) -> u32 {
        if self.is_partial { SPARES_PER_HOST * self.hosts.len() as u32 } else { 0 }
    }

    /// The result of a run with these hosts.
    fn next(&self, test: Test) -> Option<Outline> {
        let mut programs = test.cluster(self).switch(GIVE_WAY_IN_CODE.off());
        programs.servers.common.rules.messages_of_jobs.push(String::new());
        programs.servers.directed = Some(Directed {
            least_events: EVENTS_OF_HANG,
            affordable_seeds: None,
            is_outline: true,
        });
        let programs = (test.with)(programs).learned_plan(false);
        programs.prepare().ok()?;
        let run = |steps: &mut Steps<'_>| {
            // Never dropped, since programs may run long destructors.
            let world = Box::leak(Box::new(World::new(&programs)));
            // Executables work in other processes.
            let clock = if programs.has_executables() {
                ClockId::Monotonic
            } else {
                ClockId::ProcessCPUTime
            };
            let (began, limit) = (read(clock), programs.step_limit());
            world.execute(&Baseline::spec(), Some(&mut Limited { steps, limit, renewed: None }));
            let cost = read(clock) - began;
            stormglass_host::end_all();
            let body = world.get(NodeId(0));
            Ok(world.common::<Shared>().board.with(|notes| {
                let added = notes.added.iter().map(|(name, _)| (name.clone(), None));
                let hosts = self.hosts.iter().cloned().chain(added).chain(notes.missing.clone());
                Outline {
                    hosts: hosts.collect(),
                    fault_phase: notes.fault_phase,
                    duration: if is_busy_hang(world) { Duration::ZERO } else { notes.now },
                    events: world.events(),
                    has_threads: notes.has_threads,
                    swept: notes.swept.iter().map(|node| node.0).collect(),
                    panics: body.map(Program::tolerated_panics).unwrap_or_default(),
                    cost,
                    is_partial: notes.missing.is_some(),
                }
            }))
        };
        elsewhere(programs.mix(), "makes the run without faults".to_owned(), run).ok()
    }

    /// A power of two, so that the number seldom depends on the load of the computer.
    pub(super) fn affordable_seeds(&self) -> u64 {
        let fitting = TIME_OF_SEEDS.as_nanos() / self.cost.as_nanos().max(1);
        1 << fitting.clamp(FEWEST_SEEDS.into(), Test::MOST_SEEDS.into()).ilog2()
    }
}

fn is_busy_hang(world: &World<'_, Programs>) -> bool {
    let hangs = world.outcome().failure.is_some_and(|failure| failure.property == IN_TIME);
    hangs && world.events() >= EVENTS_OF_HANG
}

fn read(clock: ClockId) -> Duration {
    clock_gettime(clock).try_into().unwrap_or_default()
}

/// Ends the process if a step never returns.
struct Limited<'l, 's> {
    steps: &'l mut Steps<'s>,
    limit: Duration,
    /// The processor time at which the limit was set.
    renewed: Option<Duration>,
}

impl Watch<Program<NoRequest, ()>> for Limited<'_, '_> {
    fn event(
        &mut self,
        _: &Cluster<Program<NoRequest, ()>>,
        event: Event<'_, Program<NoRequest, ()>>,
    ) {
        let Event::Input { node, .. } = event else { return };
        let now = read(ClockId::ProcessCPUTime);
        if self.renewed.is_none_or(|renewed| now - renewed > Duration::from_secs(1)) {
            self.steps.begin(node.to_string(), self.limit);
            self.renewed = Some(now);
        }
    }
}

impl Cast {
    pub(super) fn new(outline: &Outline) -> Cast {
        let names = outline.hosts.iter().map(|(name, _)| name.clone());
        let known = names.zip((1..).map(NodeId)).collect();
        Cast { known, spares: outline.spares(), has_fault_phase: outline.fault_phase.is_some() }
    }
}
