//! Shows programs to stories, debuggers, snapshots and the automatic checkers.

use std::cell::Cell;
use std::sync::{Arc, Mutex, PoisonError};

use stormglass_decoders::secrets::masked;
use stormglass_kernel::internal::{Class, DatedFile, DescribedFileCall, Family, NamedFault};
use stormglass_kernel::{Kernel, Packet, Segment};
use stormglass_machine::{Machine, NodeId, Sites, Time};
use stormglass_simulator::internal::{
    Activity, AtBreakpoint, Breakpoint, Connection, FileAccess, FileCall, Gravity, Payload,
    ProgramInfo, Stacks, Unsynced,
};
use stormglass_symbols::Process;

use crate::Program;
use crate::output::lines_of;
use crate::places::NotedStep;
use crate::preemption::names::kind_of;
use crate::preemption::notes::{Stops, has_few_preemptions};
use crate::preemption::priorities;
use crate::program::Shared;
use crate::running::Running;
use crate::tasks::idle::is_idle;
use crate::tasks::waits::{Waits, end_with_waits};

/// Most functions that are listed of a stack.
const MOST_FRAMES: usize = 6;

/// The wishes of an observer of a node, and their results.
#[derive(Default)]
pub(crate) struct Inspection {
    pub(crate) notes_activity: Cell<bool>,
    /// The part that the observer has not taken.
    activity: Cell<Activity>,
    /// The progress of the current step after each of its calls on files.
    progress: Vec<[usize; 2]>,
    pub(crate) stops: Stops,
    pause: Cell<Option<AtBreakpoint>>,
    /// The positions of the actions of the next input whose stacks the observer wants.
    asked: Cell<Vec<usize>>,
    /// The observer shares this, since a crash drops the program before the observer learns of it.
    unsynced: Arc<Mutex<Unsynced>>,
    /// If the observer leaves a list here, it gets the ends of all waits and timers.
    pub(crate) deadlines: Cell<Option<Vec<Time>>>,
    /// The same for the zones and certificates that programs open.
    pub(crate) dated_files: Cell<Option<Vec<DatedFile>>>,
}

impl Inspection {
    /// Passes the wishes on, before threads run.
    #[inline]
    pub(crate) fn prepare(&mut self, running: &mut Running) {
        if self.notes_activity.get() {
            running.kernel().note_file_calls();
            if let Running::Executable(processes) = running {
                self.asked.take().into_iter().for_each(|it| processes.ask_for_callers(it));
            }
        }
        if self.dated_files.get_mut().is_some() {
            running.kernel().note_dated_files();
        }
        match running {
            Running::Function(process) if let Some(pause) = self.pause.take() => {
                let (id, files) = (std::process::id(), Vec::new());
                process.before_it_runs(move |address| {
                    pause(Breakpoint { process: id, address, files })
                });
            }
            Running::Executable(processes) if let Some(pause) = self.pause.take() => processes
                .before_it_runs(|process, address, files| {
                    pause(Breakpoint { process, address, files })
                }),
            _ => {}
        }
    }

    /// Lets the kernel note its threads, if an observer could tell of them.
    #[inline]
    pub(crate) fn watch_threads(&self, kernel: &mut Kernel, node: NodeId, sites: &Sites) {
        if self.notes_activity.get() && !kernel.notes_threads() && has_few_preemptions(node, sites)
        {
            kernel.note_threads();
        }
    }

    /// Takes the results, after threads have run.
    #[inline]
    pub(crate) fn collect(&mut self, running: &mut Running) {
        if self.notes_activity.get() {
            for call in running.kernel().take_file_calls() {
                let DescribedFileCall { sends, progress, texts, is_read, error } = call;
                let access = match error {
                    Some(_) => FileAccess::Failure,
                    None if is_read => FileAccess::Read,
                    None => FileAccess::Change,
                };
                let call = FileCall { sends, later: [0; 2], texts, access };
                self.activity.get_mut().file_calls.push(call);
                self.progress.push(progress);
            }
            if running.kernel().notes_threads() {
                self.activity.get_mut().threads.extend(self.stops.take_notes(running.kernel()));
            }
        }
        if let Some(deadlines) = self.deadlines.get_mut() {
            deadlines.extend(running.kernel().deadlines());
        }
        if let Some(files) = self.dated_files.get_mut() {
            files.extend(running.kernel().take_dated_files());
        }
    }

    /// Places the calls on files among the actions of the step, after its write-back.
    #[inline]
    pub(crate) fn end_step(&mut self, running: &mut Running) {
        if self.notes_activity.get() {
            let calls = self.activity.get_mut().file_calls.iter_mut().rev();
            for (call, progress) in calls.zip(self.progress.drain(..).rev()) {
                call.later = progress.map(|it| running.kernel().actions_after(it));
            }
        }
    }

    /// Notes the files that a power failure may damage, if so many records and packets of the last step are undone.
    pub(crate) fn note_unsynced(&self, kernel: &Kernel, records: usize, packets: usize) {
        if self.notes_activity.get() {
            let [cached, all] = kernel.unsynced_files(records + packets);
            *self.unsynced.lock().unwrap_or_else(PoisonError::into_inner) =
                Unsynced { cached, records: all.into_iter().skip(records).collect() };
        }
    }

    /// Notes output of the current step.
    pub(crate) fn add_printed(&mut self, printed: &str) {
        if self.notes_activity.get() {
            self.activity.get_mut().printed.extend(lines_of(&masked(printed)));
        }
    }
}

#[doc(hidden)]
impl<Q, A> Program<Q, A> {
    /// The operating system of a node that runs no function.
    pub fn kernel_of_executable(&self) -> Option<&Kernel> {
        match self.running.as_ref()? {
            Running::Function(_) => None,
            Running::Executable(processes) => Some(processes.peek_kernel()),
            Running::Waiting(kernel, _) => Some(kernel),
        }
    }

    /// Lets it note the steps of its next input, and the stacks of those at the `asked` positions.
    pub fn note_steps(&self, asked: Vec<usize>) {
        self.inspection.notes_activity.set(true);
        self.inspection.asked.set(asked);
        self.places.noted.set(Some(Vec::new()));
    }

    /// Takes these steps, and the lines that it has printed.
    pub fn take_steps(&self) -> (Vec<NotedStep>, Vec<String>) {
        (self.places.noted.take().unwrap_or_default(), self.inspection.activity.take().printed)
    }

    /// Lets its agent leave the connection of an unanswered request open, so that a checker sees if an answer ever comes.
    pub fn keep_unanswered_connections(&self) {
        self.duty.iter().for_each(|duty| duty.keeps_connections.set(true));
    }
}

pub(crate) fn program_info<Q: 'static, A: 'static>(
    is_of_manifest: bool,
) -> ProgramInfo<Program<Q, A>>
where
    Program<Q, A>: Machine<Message = Packet>,
{
    ProgramInfo {
        is_of_manifest,
        note_activity: |program| program.inspection.notes_activity.set(true),
        activity: |program| Activity {
            unsynced: program.inspection.unsynced.clone(),
            ..program.inspection.activity.take()
        },
        payload,
        gravity,
        connections: |program| program.running.iter_mut().flat_map(connections).collect(),
        threads: |program| {
            program
                .running
                .as_ref()
                .filter(|_| program.is_alive() || program.is_inert)
                .map(threads)
                .unwrap_or_default()
        },
        before_it_runs: |program, pause| program.inspection.pause.set(Some(pause)),
        operation: |cluster, packet| {
            Some(cluster.common::<Shared>().wiretap.heard(packet)?.message.operation())
        },
        work: |cluster| cluster.common::<Shared>().wiretap.work(),
        sources: |cluster, has_warm_up| cluster.common::<Shared>().lookups.sources(has_warm_up),
        freeze: |program| program.running.iter_mut().for_each(Running::freeze),
        thaw: |program, lane| program.running.as_mut().is_none_or(|it| it.thaw(lane)),
        detach: |program| {
            program.inspection.notes_activity.set(false);
            program.running.as_mut().is_none_or(Running::detach)
        },
    }
}

fn payload(packet: &Packet) -> Payload {
    let connection = match packet.segment {
        Segment::Data { connection, .. } => Some(connection),
        _ => None,
    };
    match packet.data_in_brief() {
        Some((text, is_opaque)) => {
            Payload::Data { text, is_opaque, is_reply: packet.is_reply(), connection }
        }
        None if matches!(packet.segment, Segment::Reset(_)) => Payload::Reset,
        None if packet.is_probe() => Payload::Probe,
        None => Payload::Handshake,
    }
}

fn gravity(site: &str) -> Gravity {
    use Family::*;
    let Some(NamedFault { family, .. }) = NamedFault::read(site) else {
        let kind = kind_of(site).or(priorities::parse(site).map(|_| "priority"));
        return kind.map_or(Gravity::Error, |kind| Gravity::Noise(kind.to_owned()));
    };
    match family {
        CONNECTION_RESET | CONNECTION_FORGOTTEN | GRACEFUL_STOP => Gravity::Outage,
        CONNECTION_CLOSED | IDLE_RESET | IDLE_DROP | KILLED_WORKER => Gravity::Outage,
        UNWRITTEN_PAGES | FLIPPED_BIT | CUT_FILE | EMPTY_DISK | NEW_CONTAINER => Gravity::Error,
        _ if family.row().class == Class::Error && family != RANDOM_CHOICE => Gravity::Error,
        _ => Gravity::Noise(family.row().name()),
    }
}

fn connections(running: &mut Running) -> impl Iterator<Item = Connection> {
    let node = running.kernel().node();
    running.kernel().list_connections().into_iter().map(move |it| Connection {
        node,
        peer: it.peer,
        number: it.number,
        port: it.port,
        is_service: it.is_service,
        is_forgotten: it.is_forgotten,
        is_awaited: it.is_awaited,
        is_full: it.is_full,
        unread: it.unread,
    })
}

fn threads(running: &Running) -> Stacks {
    let [interpreted, native] = match running {
        Running::Function(process) => return threads_and_tasks(process),
        Running::Executable(processes) => [processes.interpreted_stacks(), processes.stacks()],
        Running::Waiting(..) => Default::default(),
    };
    Stacks { interpreted: describe_stacks(interpreted), native: describe_stacks(native) }
}

/// If a function has waiting tasks, they replace the idle threads of its runtimes.
fn threads_and_tasks(process: &Process) -> Stacks {
    let threads = process.stacks();
    let Waits { lines: tasks, has_socket } = end_with_waits(process);
    let mut interpreted = Vec::new();
    if !tasks.is_empty() {
        let (idle, busy): (Vec<_>, _) = threads.iter().cloned().partition(|it| is_idle(&it.1));
        let polls = |stack: &[String]| {
            stack.iter().any(|it| it.contains("mio::") || it.contains("::driver::"))
        };
        let sockets = idle.into_iter().filter(|(_, stack)| has_socket && polls(stack));
        interpreted = [describe_stacks(busy), tasks].concat();
        interpreted.extend(sockets.map(|(wait, _)| wait));
    }
    Stacks { interpreted, native: describe_stacks(threads) }
}

/// Describes each thread with its stack. Threads with equal stacks are counted.
fn describe_stacks(stacks: Vec<(String, Vec<String>)>) -> Vec<String> {
    let mut different: Vec<(String, Vec<String>, usize)> = Vec::new();
    for (wait, stack) in stacks {
        match different.iter_mut().find(|(_, known, _)| !stack.is_empty() && *known == stack) {
            Some((_, _, others)) => *others += 1,
            None => different.push((wait, stack, 0)),
        }
    }
    let describe = |(mut text, stack, others): (String, Vec<String>, usize)| {
        text.extend((others > 0).then(|| format!(" (and {others} more with this stack)")));
        let frames = telling(&stack);
        text.extend((!frames.is_empty()).then(|| format!(": {}", frames.join(" ← "))));
        text
    };
    different.into_iter().map(describe).collect()
}

/// The innermost functions of a stack. Of each run of tokio's functions, only the outermost one tells something.
fn telling(stack: &[String]) -> Vec<&str> {
    let is_runtime = |frame: &String| {
        ["tokio::", "mio::"].iter().any(|name| frame.trim_start_matches('<').starts_with(name))
    };
    let runs = stack.chunk_by(|inner, outer| is_runtime(inner) && is_runtime(outer));
    runs.filter_map(|run| run.last()).map(String::as_str).take(MOST_FRAMES).collect()
}
