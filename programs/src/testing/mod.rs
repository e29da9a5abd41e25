//! The tests of `#[stormglass::test]`, as scenarios of [`Programs`].
//!
//! The [`body`] is the function of the first node, which must end. It starts and strikes [`hosts`] through the [`board`],
//! which the simulator reads after each step.
//!
//! A scenario must know its nodes and its phases before a run, and only the body knows them. So runs without faults first
//! draw its [`outline`]. Workers inherit it from their parent.

pub(crate) mod board;
mod body;
mod hosts;
mod outline;

use std::sync::Arc;
use std::time::Duration;

use stormglass_kernel::faults::{GIVE_WAY_IN_CODE, TASK_ORDER};
use stormglass_kernel::internal::Family;
use stormglass_machine::{NodeId, Time};
use stormglass_simulator::internal::Act;
use stormglass_simulator::{Cluster, Event, Faults, LONGEST_SPAN, Settings};
use stormglass_symbols::Process;

use self::board::{BODY, Board, Cast};
pub use self::body::{Body, BoxedBody, Runtime, Test};
pub use self::hosts::{FaultPhase, Host, HostProgram, host, inject_faults};
use self::outline::Outline;
use crate::executable::Code;
use crate::must_end::USUAL_TIME_TO_END;
use crate::servers::Directed;
use crate::startup::Progress;
use crate::{Executable, Program, Programs};

/// The faults that any correct program survives.
const MILD: [Family; 10] = {
    use Family::*;
    [
        TASK_ORDER,
        THREAD_ORDER,
        GIVE_WAY_AT_CALL,
        GIVE_WAY_IN_CODE,
        HOLD_AT_CALL,
        SHORT_READ,
        SHORT_WRITE,
        SMALL_BUFFERS,
        SPLIT_SEGMENT,
        SLOW_SEGMENT,
    ]
};

/// The longest time for which those faults hold a thread.
const LONGEST_STALL: Duration = Duration::from_millis(5);
/// Their longest delay between hosts. It exceeds the latency, so a packet can arrive after one that has made two hops.
const LONGEST_DELAY: Duration = Duration::from_millis(30);
/// Those faults last so long, plus twice the time of the test without faults.
const LEAST_FAULT_PHASE: Duration = Duration::from_secs(10);

/// A step has so much real time. A test may compute for long, and is not optimised.
pub(crate) const STEP_LIMIT: Duration = Duration::from_secs(60);

impl Test {
    /// The most seeds of a test that names none.
    pub const MOST_SEEDS: u64 = 256;

    /// Its scenario without any run. It has no hosts, so only its name is of use.
    pub fn draft(self) -> Programs {
        (self.with)(self.cluster(&Outline::default()))
    }

    /// Its scenario, after some runs without faults. If it `limits_seeds`, an expensive test gets fewer.
    pub fn scenario(self, limits_seeds: bool) -> Programs {
        let outline = Outline::inherited(self).unwrap_or_else(|| Outline::of(self));
        let mut programs = self.cluster(&outline).loopback(true);
        programs = match outline.fault_phase {
            Some(phase) => with_all_faults(programs, phase),
            None => with_mild_faults(programs, &outline),
        };
        if !outline.has_threads {
            // That saves the decoding of the whole test program.
            programs = programs.switch(GIVE_WAY_IN_CODE.off());
        }
        programs.servers.wishes.is_dense = true;
        let settings = &mut programs.setup.settings;
        settings.max_events = settings.max_events.max(4 * outline.events);
        let common = &mut programs.servers.common;
        common.divides_small_writes = true;
        common.rules.places_of_jobs.extend(outline.panics.iter().cloned());
        let affordable_seeds = limits_seeds.then(|| outline.affordable_seeds());
        programs.servers.directed =
            Some(Directed { least_events: 0, affordable_seeds, is_outline: false });
        programs.servers.outline = outline.encoded(self);
        let time_to_end = (USUAL_TIME_TO_END + 2 * outline.duration).min(LONGEST_SPAN / 2);
        self.changed_by_user(programs.must_end_within(BODY, time_to_end))
    }

    /// Applies its `with`. New settings keep our values in the fields that the user has left at their defaults.
    fn changed_by_user(self, programs: Programs) -> Programs {
        let (own, usual) = (programs.setup.settings.clone(), Settings::default());
        let programs = (self.with)(programs);
        let mut settings = programs.setup.settings.clone();
        if settings.faults == usual.faults {
            settings.faults = own.faults;
        }
        if settings.storm == usual.storm {
            settings.storm = own.storm;
        }
        if settings.max_events == usual.max_events {
            settings.max_events = own.max_events;
        }
        programs.settings(settings)
    }

    /// The nodes of the body and of its hosts. An outline that is partial has spare nodes for further hosts.
    fn cluster(self, outline: &Outline) -> Programs {
        let spares = outline.spares();
        let cast = Arc::new(Cast::new(outline));
        let main = Code::Function(Arc::new(move || self.run_body(cast.clone())));
        let body = directed(Executable::of(main));
        let mut programs = Programs::executables(self.name, 1, move |_| body.clone()).named(BODY);
        for (name, program) in &outline.hosts {
            let program = program.clone().map_or_else(plain_host, directed);
            programs = programs.beside(name.clone().leak(), 1, move |it| with_main(&program, it));
        }
        programs = programs.with_services(1 + outline.hosts.len());
        if spares > 0 {
            programs = programs.beside("spare-host", spares, |it| with_main(&plain_host(), it));
        }
        programs.servers.directed =
            Some(Directed { least_events: 0, affordable_seeds: None, is_outline: false });
        let rules = &mut programs.servers.common.rules;
        rules.is_of_attribute = true;
        rules.messages_of_jobs.extend(self.expected_panic.map(str::to_owned));
        programs.must_end(BODY)
    }
}

fn directed(program: Executable) -> Executable {
    Executable { is_directed: true, ..program }
}

/// The program of a host that has no options.
fn plain_host() -> Executable {
    directed(Executable::of(Code::absent_function()))
}

/// Gives a host the function that the body creates in each run, if the host has a function.
fn with_main(program: &Executable, node: crate::Node) -> Executable {
    let mut program = program.clone();
    if let Code::Function(main) = &mut program.code {
        *main = Arc::new(move || Board::of_caller("a host").main_of(node.id)());
    }
    program
}

/// Lets the seeds choose only faults that any correct program survives, for as long as the body runs.
fn with_mild_faults(mut programs: Programs, outline: &Outline) -> Programs {
    for family in Family::ALL {
        programs = programs.switch(family.row().switch(MILD.contains(family)));
    }
    let has_hosts = !outline.hosts.is_empty();
    let faults = Faults { sites: true, delay: has_hosts, ..Faults::NONE };
    let storm = (LEAST_FAULT_PHASE + 2 * outline.duration).min(LONGEST_SPAN / 4);
    programs.servers.common.longest_delay = Some(LONGEST_DELAY);
    programs.servers.spares_places = true;
    programs.servers.wishes.swept_jobs = outline.swept.iter().copied().map(NodeId).collect();
    let settings = Settings { faults, storm, ..Settings::default() };
    programs.settings(settings).longest_stall(LONGEST_STALL).learned_plan(false)
}

/// Lets the seeds choose the usual faults of programs, for a time after a warm-up. Wrong clocks would outlast that time.
fn with_all_faults(programs: Programs, (begins, lasts): (Duration, Duration)) -> Programs {
    let (clock_offset, clock_step) = (Duration::ZERO, Duration::ZERO);
    let faults = Faults { clock_offset, clock_step, clock_drift_ppm: 0, ..Faults::ALL };
    let programs = programs.switch(TASK_ORDER.on());
    programs.settings(Settings { faults, storm: lasts, ..Settings::default() }).warm_up(begins)
}

impl Board {
    /// Notes the changes that an event has made. Only the run of an outline notes threads.
    pub(crate) fn observe<Q, A>(
        &self,
        cluster: &Cluster<Program<Q, A>>,
        event: Event<'_, Program<Q, A>>,
        is_outline: bool,
    ) where
        Program<Q, A>: stormglass_machine::Machine,
        Q: 'static,
        A: 'static,
    {
        let now = cluster.now().since(Time::ZERO);
        match event {
            Event::Input { .. } => self.with(|notes| {
                (notes.now, notes.heals) = (now, cluster.end_of_faults().since(Time::ZERO));
            }),
            Event::Stepped { node, .. } => self.with(|notes| {
                let program = cluster.machine(node);
                if program.startup().progress() == Progress::Ready {
                    notes.ready.insert(node);
                }
                if is_outline {
                    let threads =
                        program.running.as_ref().map(|it| it.peek_kernel().created_threads());
                    let further = threads.unwrap_or(0).saturating_sub(1);
                    notes.has_threads |= further > 0;
                    if further > program.process().map_or(0, Process::resolving_threads) {
                        notes.swept.insert(node);
                    }
                }
                if node.0 == 0 && program.end.is_some() && notes.end.is_none() {
                    notes.end = Some(now);
                    notes.acts.push_back(Act::End);
                }
            }),
            Event::Crashed { node, .. } => _ = self.with(|notes| notes.ready.remove(&node)),
            _ => {}
        }
    }
}
