//! The processes of a node, with their threads, signals and timers.

pub(crate) mod commands;
pub(crate) mod credentials;
mod deadlock;
pub(crate) mod deferred;
pub(crate) mod delivery;
pub mod endings;
pub(crate) mod ids;
mod lifetime;
pub(crate) mod pace;
pub mod preemption;
pub(crate) mod reasons;
mod reports;
mod running;
pub(crate) mod signals;
pub(crate) mod thread;
pub mod thread_notes;
pub(crate) mod threads;
pub(crate) mod timers;
mod tracers;
pub(crate) mod usage;
mod workers;

use std::collections::{BTreeMap, VecDeque};
use std::ops::{Index, IndexMut, Range};
use std::sync::Arc;
use std::time::Duration;

use stormglass_decoders::sanitizers::Report;
use stormglass_machine::{NodeId, Time};

use self::endings::{Ending, Origins};
pub use self::ids::ProcessId;
pub(crate) use self::ids::{FIRST_PID, INIT, USER};
use self::signals::Signals;
use crate::ThreadId;
use crate::calls::state::Contexts;
use crate::descriptors::tables::Table;

/// The program of a process, and its surroundings at the start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Launch {
    /// The path of the executable.
    pub executable: Vec<u8>,
    /// The arguments. The first one is the name of the program.
    pub arguments: Vec<Vec<u8>>,
    /// The environment variables, each as `NAME=value`.
    pub environment: Vec<Vec<u8>>,
    /// The first working folder of the node. Empty for the default.
    pub working_folder: Vec<u8>,
    /// The name of the node. Empty for the default, such as `node-0`.
    pub host_name: String,
    /// `None` for those of the node's first user.
    pub(crate) credentials: Option<credentials::Credentials>,
}

impl Launch {
    /// The name of a thread that begins this program.
    fn thread_name(&self) -> [u8; 16] {
        thread::name_of(self.executable.rsplit(|byte| *byte == b'/').next().unwrap_or_default())
    }
}

/// The settings of a process that its children inherit.
#[derive(Clone, Default)]
pub(crate) struct Inherited {
    pub(crate) launch: Arc<Launch>,
    pub(crate) credentials: Arc<credentials::Credentials>,
    /// Its program has a dynamic loader.
    pub(crate) is_dynamic: bool,
    /// Its program has the runtime of a sanitizer.
    pub(crate) is_sanitized: bool,
    /// The addresses of its first stack.
    pub(crate) stack: Range<u64>,
    pub(crate) group: i32,
    pub(crate) session: i32,
    /// The [command](crate::Kernel::create_command) to which it belongs.
    pub(crate) command: Option<ProcessId>,
    /// The soft and hard limits that it has changed, by resource.
    pub(crate) limits: BTreeMap<u32, [u64; 2]>,
    /// The values of `prctl(2)` that only read back, by the option that sets them.
    pub(crate) options: BTreeMap<i32, u64>,
    /// The flags of `personality(2)` and the `oom_score_adj`, which only read back.
    pub(crate) personality: u32,
    pub(crate) oom_score: i32,
    pub(crate) auxiliary_vector: Arc<[u8]>,
}

#[derive(Default)]
pub(crate) struct Process {
    pub(crate) pid: i32,
    /// `None` if its parent is [`INIT`].
    pub(crate) parent: Option<ProcessId>,
    /// The threads that have not ended, the oldest first.
    pub(crate) threads: Vec<ThreadId>,
    pub(crate) inherited: Inherited,
    /// Its descriptors, while another process runs.
    table: Table,
    pub(crate) signals: Signals,
    pub(crate) origins: Origins,
    /// While it is stopped: the threads that could run otherwise.
    pub(crate) stopped: Option<Vec<ThreadId>>,
    /// The last change of its state that the parent has not waited for, as a status of `wait4(2)`.
    pub(crate) unreported: Option<i32>,
    pub(crate) has_ended: bool,
    pub(crate) has_executed: bool,
    /// Its parent, if it is a [tracer](tracers).
    pub(crate) traced: Option<ProcessId>,
    /// The thread of the parent that waits in `vfork(2)`.
    suspended_parent: Option<ThreadId>,
    /// The thread of its parent that has forked it.
    creator: Option<ThreadId>,
    /// The signal that it gets when that thread or its parent ends, or 0.
    pub(crate) death_signal: i32,
    /// It becomes the parent of the orphans among its descendants.
    pub(crate) is_subreaper: bool,
    /// Number of timers that it has created with `timer_create(2)`.
    pub(crate) created_timers: i32,
    /// The processor time of all its threads, and that of the children for which it has waited.
    pub(crate) used: Duration,
    pub(crate) used_by_children: Duration,
    #[cfg(system_calls)]
    pub(crate) aio: Contexts,
}

pub(crate) struct Processes {
    all: Vec<Process>,
    /// The processes that have a pid: those that live, and zombies.
    pub(crate) listed: Vec<ProcessId>,
    pub(crate) running: ProcessId,
    /// The thread that runs or has run last.
    pub(crate) thread: Option<ThreadId>,
    /// The ends that the caller has not [taken](crate::Kernel::take_ended).
    ended: VecDeque<(ProcessId, i32)>,
    /// The killed threads that may still [hold robust mutexes](crate::Kernel::next_killed).
    pub(crate) killed: Vec<ThreadId>,
    /// `None` unless the caller [collects](crate::Kernel::collect_endings) them.
    endings: Option<VecDeque<Ending>>,
    reports: Reports,
    /// The service manager has [sent](crate::Kernel::signal_node) `SIGTERM`.
    is_stopping: bool,
    /// The worker that a fault kills in this step.
    victim: Option<ProcessId>,
    /// The time of the latest such kill.
    lost_worker: Option<Time>,
    /// The launch of the first process, before any `exec`.
    pub(crate) first_launch: Arc<Launch>,
}

impl Processes {
    pub(crate) fn new(node: NodeId) -> Processes {
        let launch =
            Arc::new(Launch { host_name: format!("node-{}", node.0), ..Launch::default() });
        let inherited = Inherited {
            launch: launch.clone(),
            group: FIRST_PID,
            session: INIT,
            ..Inherited::default()
        };
        Processes {
            all: vec![Process { pid: FIRST_PID, inherited, ..Process::default() }],
            listed: vec![ProcessId::FIRST],
            running: ProcessId::FIRST,
            thread: None,
            ended: VecDeque::new(),
            killed: Vec::new(),
            endings: None,
            reports: Reports::default(),
            is_stopping: false,
            victim: None,
            lost_worker: None,
            first_launch: launch,
        }
    }

    /// The process with a pid.
    pub(crate) fn find(&self, pid: i32) -> Option<ProcessId> {
        self.select(|process| process.pid == pid).next()
    }

    /// The listed processes for which a condition holds, the oldest first.
    pub(crate) fn select(
        &self,
        is_meant: impl Fn(&Process) -> bool,
    ) -> impl Iterator<Item = ProcessId> {
        self.listed.iter().copied().filter(move |id| is_meant(&self[*id]))
    }

    /// Frees the pid of a zombie.
    pub(crate) fn reap(&mut self, process: ProcessId) {
        self.listed.retain(|listed| *listed != process);
    }
}

impl Index<ProcessId> for Processes {
    type Output = Process;

    fn index(&self, id: ProcessId) -> &Process {
        &self.all[id.0 as usize]
    }
}

impl IndexMut<ProcessId> for Processes {
    fn index_mut(&mut self, id: ProcessId) -> &mut Process {
        &mut self.all[id.0 as usize]
    }
}

#[derive(Default)]
pub(crate) struct Reports {
    begun: BTreeMap<ThreadId, (i32, Report)>,
    complete: VecDeque<Report>,
}
