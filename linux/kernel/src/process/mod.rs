//! The processes of a node, with their threads, signals and timers.

pub(crate) mod commands;
pub(crate) mod credentials;
mod deadlock;
pub(crate) mod deferred;
pub(crate) mod delivery;
pub mod endings;
mod lifetime;
pub(crate) mod pace;
pub mod preemption;
pub(crate) mod reasons;
mod reports;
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

use stormglass_machine::{NodeId, Time};

use self::endings::{Ending, Origins};
use self::signals::Signals;
use crate::descriptors::tables::Table;
use crate::{Kernel, ThreadId};

/// The pid of the first process of a node. Programs treat 1 as special.
pub(crate) const FIRST_PID: i32 = 100;
/// The pid of the parent of the first process and of orphans. It runs no program.
pub(crate) const INIT: i32 = 1;
/// The user and the group of all processes in a node without users.
pub(crate) const USER: u32 = 1000;

/// A process of a node, by the order of creation. Its pid is another number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ProcessId(u32);

impl ProcessId {
    /// The process with which a node starts.
    pub const FIRST: ProcessId = ProcessId(0);
}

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
    /// The [command](Kernel::create_command) to which it belongs.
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
    pub(crate) aio: crate::calls::aio::Contexts,
}

pub(crate) struct Processes {
    all: Vec<Process>,
    /// The processes that have a pid: those that live, and zombies.
    pub(crate) listed: Vec<ProcessId>,
    pub(crate) running: ProcessId,
    /// The thread that runs or has run last.
    pub(crate) thread: Option<ThreadId>,
    /// The ends that the caller has not [taken](Kernel::take_ended).
    ended: VecDeque<(ProcessId, i32)>,
    /// The killed threads that may still [hold robust mutexes](Kernel::next_killed).
    pub(crate) killed: Vec<ThreadId>,
    /// `None` unless the caller [collects](Kernel::collect_endings) them.
    endings: Option<VecDeque<Ending>>,
    reports: reports::Reports,
    /// The service manager has [sent](Kernel::signal_node) `SIGTERM`.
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
            reports: reports::Reports::default(),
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

impl Kernel {
    /// Sets the program of the first process.
    #[must_use]
    pub fn with_launch(mut self, mut launch: Launch) -> Self {
        if launch.host_name.is_empty() {
            launch.host_name.clone_from(&self.launch().host_name);
        }
        self.processes.first_launch = Arc::new(launch);
        self.process_mut().inherited.launch = self.processes.first_launch.clone();
        self.enter_files();
        self
    }

    /// The program of the running process.
    pub fn launch(&self) -> &Launch {
        &self.process().inherited.launch
    }

    /// Notes whether the program of the running process has a dynamic loader.
    #[doc(hidden)]
    pub fn set_dynamic(&mut self, is_dynamic: bool) {
        self.process_mut().inherited.is_dynamic = is_dynamic;
    }

    /// The process to which a thread belongs.
    pub fn process_of(&self, thread: ThreadId) -> ProcessId {
        self.threads[thread].process
    }

    /// The pid of the running process.
    pub fn pid(&self) -> i32 {
        self.process().pid
    }

    /// The pid of the parent of the running process.
    pub(crate) fn parent_pid(&self) -> i32 {
        self.process().parent.map_or(INIT, |parent| self.processes[parent].pid)
    }

    /// The pid of a thread's process.
    #[doc(hidden)]
    pub fn pid_of_thread(&self, thread: ThreadId) -> i32 {
        self.processes[self.process_of(thread)].pid
    }

    /// The number by which programs know a thread. That of the first thread of a process is its pid.
    pub fn tid(&self, thread: ThreadId) -> i32 {
        self.threads[thread].tid
    }

    /// The living thread with a tid.
    pub(crate) fn find_thread(&self, tid: i32) -> Option<ThreadId> {
        let mut threads = self.processes.listed.iter().flat_map(|id| &self.processes[*id].threads);
        threads.find(|thread| self.tid(**thread) == tid).copied()
    }

    /// The running process.
    pub(crate) fn process(&self) -> &Process {
        &self.processes[self.processes.running]
    }

    /// The descriptors of any process.
    pub(crate) fn descriptors_of(&self, id: ProcessId) -> &Table {
        if id == self.processes.running {
            &self.descriptors.table
        } else {
            &self.processes[id].table
        }
    }

    pub(crate) fn process_mut(&mut self) -> &mut Process {
        let running = self.processes.running;
        &mut self.processes[running]
    }

    /// Makes a thread and its process the running ones.
    #[inline]
    pub(crate) fn switch_to_thread(&mut self, thread: ThreadId) {
        self.processes.thread = Some(thread);
        self.switch_to(self.process_of(thread));
    }

    #[inline]
    fn switch_to(&mut self, next: ProcessId) {
        if self.processes.running != next {
            self.change_process(next);
        }
    }

    #[inline(never)]
    fn change_process(&mut self, next: ProcessId) {
        let last = std::mem::replace(&mut self.processes.running, next);
        // The first exchange stores the state of the last process, and the second loads the next one.
        self.exchange_state(last);
        self.exchange_state(next);
        self.files.switch_to(self.processes[next].pid);
    }

    /// Exchanges the state that other parts of the kernel hold for the running process with a stored one.
    fn exchange_state(&mut self, process: ProcessId) {
        let process = &mut self.processes[process];
        std::mem::swap(&mut self.descriptors.table, &mut process.table);
    }

    /// Does some work as another process, and as one of its threads if one is given.
    pub(crate) fn within<T>(
        &mut self,
        (process, thread): (ProcessId, Option<ThreadId>),
        work: impl FnOnce(&mut Kernel) -> T,
    ) -> T {
        let last = (self.processes.running, std::mem::replace(&mut self.processes.thread, thread));
        self.switch_to(process);
        let result = work(self);
        self.switch_to(last.0);
        self.processes.thread = last.1;
        result
    }
}
