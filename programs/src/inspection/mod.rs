//! Shows programs to stories, debuggers, snapshots and the automatic checkers.

mod state;

use stormglass_kernel::internal::{Class, Family, NamedFault};
use stormglass_kernel::{Kernel, Packet, Segment};
use stormglass_machine::Machine;
use stormglass_simulator::internal::{Activity, Connection, Gravity, Payload, ProgramInfo, Stacks};
use stormglass_symbols::Process;

pub(crate) use self::state::Inspection;
use crate::Program;
use crate::places::NotedStep;
use crate::preemption::names::kind_of;
use crate::preemption::priorities;
use crate::program::Shared;
use crate::running::Running;
use crate::tasks::idle::is_idle;
use crate::tasks::waits::{Waits, end_with_waits};

/// Most functions that are listed of a stack.
const MOST_FRAMES: usize = 6;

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
