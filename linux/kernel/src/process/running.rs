//! Finds processes and threads, and switches the running process.

use std::sync::Arc;

use super::credentials::{Capability, Credentials, Ids, Peer};
use super::ids::{INIT, ProcessId};
use super::{Launch, Process};
use crate::descriptors::tables::Table;
use crate::{Kernel, ThreadId};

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
    pub(super) fn switch_to(&mut self, next: ProcessId) {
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

    /// The credentials of the running process.
    pub(crate) fn credentials(&self) -> &Credentials {
        &self.process().inherited.credentials
    }

    pub(crate) fn set_credentials(&mut self, new: Credentials) {
        let acting = |it: &Credentials| (it.user.effective, it.group.effective, it.owner());
        if acting(&new) != acting(self.credentials()) {
            self.process_mut().death_signal = 0;
        }
        let new = Arc::new(new);
        self.files.act_as(&new);
        self.process_mut().inherited.credentials = new;
    }

    /// The effective user and group of the running process.
    pub fn user(&self) -> (u32, u32) {
        (self.credentials().user.effective, self.credentials().group.effective)
    }

    /// The running process, as the other end of its connections sees it.
    pub(crate) fn as_peer(&self) -> Peer {
        let (user, group) = self.user();
        (self.pid(), user, group)
    }

    /// A process, as the receivers of its signals and messages see it.
    pub(crate) fn as_sender(&self, id: ProcessId) -> Peer {
        let credentials = &self.processes[id].inherited.credentials;
        (self.processes[id].pid, credentials.user.real, credentials.group.real)
    }

    /// True if the running process may send a signal to a process.
    pub(crate) fn may_signal(&self, receiver: ProcessId, signal: i32) -> bool {
        let (own, other) = (self.credentials(), &self.processes[receiver].inherited);
        let Ids { real, saved, .. } = other.credentials.user;
        own.has(Capability::Kill)
            || [own.user.real, own.user.effective].iter().any(|id| [real, saved].contains(id))
            || signal == libc::SIGCONT && other.session == self.process().inherited.session
    }

    /// Gives the running process the credentials for the program at the path of an [`Image`](crate::files::Image).
    /// Returns the values of `AT_UID`, `AT_EUID`, `AT_GID`, `AT_EGID` and `AT_SECURE`.
    #[doc(hidden)]
    pub fn take_credentials_of(&mut self, program: &[u8]) -> [u64; 5] {
        let new = self.credentials().executing(self.files.enforced_attributes(program));
        let Credentials { user, group, .. } = new;
        let values =
            [user.real, user.effective, group.real, group.effective, new.is_set_id().into()];
        self.set_credentials(new);
        values.map(u64::from)
    }
}
