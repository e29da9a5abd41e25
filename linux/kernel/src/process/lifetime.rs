//! Creates and ends threads and processes.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::signals::state::Recipient;
use super::signals::{Info, SA_NOCLDSTOP, SA_NOCLDWAIT, SIGCHLD};
use super::thread::Thread;
use super::timers::Owner;
use super::{INIT, Launch, Process, ProcessId};
use crate::internal::Reason;
use crate::{Kernel, ThreadId};

impl Kernel {
    /// Creates a thread of the running process, which can run. It inherits from the running thread.
    pub fn create_thread(&mut self) -> ThreadId {
        let process = self.processes.running;
        let thread = match self.processes.thread {
            Some(parent) => self.threads[parent].child(process),
            None => Thread::new(process, self.launch().thread_name()),
        };
        self.add_thread(thread)
    }

    /// Creates a thread in the process of `parent`. Unless `clear_tid` is 0, its `exit` writes 0 to that address
    /// and wakes the futex there.
    pub fn clone_thread(&mut self, parent: ThreadId, clear_tid: u64) -> ThreadId {
        let thread = self.add_thread(self.threads[parent].child(self.process_of(parent)));
        self.set_clear_tid(thread, clear_tid);
        thread
    }

    /// Sets the address of `set_tid_address(2)` for a thread.
    pub fn set_clear_tid(&mut self, thread: ThreadId, address: u64) {
        self.threads[thread].clear_tid = address;
    }

    pub(super) fn add_thread(&mut self, thread: Thread) -> ThreadId {
        let process = thread.process;
        let id = self.threads.create(thread);
        self.threads[id].is_new = self.preemptions.is_active();
        self.prioritize(id);
        self.processes[process].threads.push(id);
        self.check_threads();
        id
    }

    /// Creates a child of the process of `parent`. Returns its only thread, which can run.
    pub fn fork(&mut self, parent: ThreadId) -> ThreadId {
        self.switch_to_thread(parent);
        let id = ProcessId(self.processes.all.len() as u32);
        let child = Process {
            parent: Some(self.processes.running),
            creator: Some(parent),
            table: self.inherit_descriptors(),
            inherited: self.process().inherited.clone(),
            signals: self.process().signals.inherited(),
            ..Process::default()
        };
        #[cfg(system_calls)]
        self.inherit_mappings(id);
        self.processes.all.push(child);
        self.processes.listed.push(id);
        let thread = self.add_thread(self.threads[parent].child(id));
        self.threads[thread].alternate_stack = self.threads[parent].alternate_stack;
        self.processes[id].pid = self.tid(thread);
        self.files.fork(self.tid(thread));
        thread
    }

    /// Like [`fork`](Kernel::fork), but `parent` waits until the child executes a program or ends.
    pub fn vfork(&mut self, parent: ThreadId) -> ThreadId {
        let thread = self.fork(parent);
        let child = self.process_of(thread);
        self.processes[child].suspended_parent = Some(parent);
        self.wait_for(parent, Reason::Vfork, None);
        thread
    }

    /// Lets the process of a thread begin another program. Its other threads end, and this one continues to run.
    pub fn exec(
        &mut self,
        thread: ThreadId,
        executable: Vec<u8>,
        arguments: Vec<Vec<u8>>,
        environment: Vec<Vec<u8>>,
    ) {
        self.switch_to_thread(thread);
        let id = self.processes.running;
        while let Some(other) = self.process().threads.iter().find(|other| **other != thread) {
            self.remove_thread(*other);
        }
        self.close_where(|_, entry| entry.closes_on_exec);
        #[cfg(system_calls)]
        self.remove_mappings(0..u64::MAX);
        self.timers.retain(|timer| !matches!(timer.owner, Owner::Created(owner, _) if owner == id));
        let Launch { working_folder, host_name, .. } = self.launch().clone();
        let launch = Launch {
            executable,
            arguments,
            environment,
            working_folder,
            host_name,
            credentials: None,
        };
        let pid = self.pid();
        self.threads[thread].begin_program(pid, launch.thread_name());
        let process = self.process_mut();
        process.inherited.launch = Arc::new(launch);
        process.has_executed = true;
        #[cfg(system_calls)]
        process.aio.clear();
        process.origins.fault = None;
        process.signals.reset_handlers();
        self.resume_parent(id);
        self.route_signals(id);
    }

    fn resume_parent(&mut self, child: ProcessId) {
        if let Some(parent) = self.processes[child].suspended_parent.take() {
            self.threads.resume(parent);
        }
    }

    /// Ends a thread whose code has finished. Its process lives on, even without threads.
    pub fn end_thread(&mut self, thread: ThreadId) {
        self.note_end_of_thread(thread);
        self.remove_thread(thread);
        let process = self.process_of(thread);
        // The signals that the last thread has blocked stay pending.
        if !self.processes[process].threads.is_empty() {
            self.route_signals(process);
        }
    }

    /// Ends a thread, with the call in which it waits.
    fn stop_thread(&mut self, thread: ThreadId) {
        self.end_report(thread);
        self.threads.end(thread);
        if let Some((_, object)) = self.threads[thread].progress.take().and_then(|call| call.held) {
            self.release(object);
        }
    }

    fn remove_thread(&mut self, thread: ThreadId) {
        self.stop_thread(thread);
        let process = &mut self.processes[self.threads[thread].process];
        process.threads.retain(|other| *other != thread);
        process.signals.pending.retain(|pending| pending.thread != Some(thread));
        let children =
            self.processes.select(|it| it.creator == Some(thread) && it.death_signal != 0);
        for child in Vec::from_iter(children) {
            let Process { pid, death_signal, .. } = self.processes[child];
            self.defer_signal(Recipient::Process(pid), death_signal);
        }
    }

    /// True if a thread never runs again. Any signal can have that effect.
    pub fn has_ended(&self, thread: ThreadId) -> bool {
        self.threads[thread].has_ended
    }

    /// Ends a process with a status of `wait4(2)`, unless it has ended already.
    pub fn end_process(&mut self, id: ProcessId, status: i32) {
        if std::mem::replace(&mut self.processes[id].has_ended, true) {
            return;
        }
        self.note_end_of_process(id, status);
        let process = &mut self.processes[id];
        (process.signals, process.stopped) = Default::default();
        let threads = std::mem::take(&mut process.threads);
        threads.iter().for_each(|thread| self.stop_thread(*thread));
        self.processes.ended.push_back((id, status));
        self.timers.retain(|timer| timer.owner.process() != Some(id));
        self.within((id, None), |kernel| kernel.close_where(|_, _| true));
        self.files.exit(self.processes[id].pid);
        #[cfg(system_calls)]
        self.within((id, None), |kernel| kernel.leave_memory(&threads));
        self.resume_parent(id);
        self.give_up_control(self.processes[id].pid);
        self.hang_up_orphaned_groups(id);
        self.leave_children(id);
        #[cfg(system_calls)]
        self.notify_pidfds(id);
        self.report_to_parent(id, status);
    }

    /// Returns the next process that has ended, with its status of `wait4(2)`.
    pub fn take_ended(&mut self) -> Option<(ProcessId, i32)> {
        self.processes.ended.pop_front()
    }

    /// Hangs up each group with a stopped member that no parent in its session can continue once this process has ended.
    fn hang_up_orphaned_groups(&mut self, ended: ProcessId) {
        let all = &self.processes;
        let mut groups = BTreeSet::from_iter(
            all.select(|it| it.stopped.is_some()).map(|id| all[id].inherited.group),
        );
        groups.retain(|group| {
            let members = all
                .select(|it| it.inherited.group == *group)
                .filter(|id| *id == ended || !all[*id].has_ended);
            let mut ties = members
                .filter(|id| {
                    let parent = all[*id].parent.map(|parent| &all[parent].inherited);
                    let (of_parent, session) =
                        parent.map_or((INIT, INIT), |it| (it.group, it.session));
                    of_parent != *group && session == all[*id].inherited.session
                })
                .peekable();
            ties.peek().is_some() && ties.all(|id| id == ended || all[id].parent == Some(ended))
        });
        groups.into_iter().for_each(|group| self.signal_hangup(Recipient::Group(group)));
    }

    /// Gives the children of a process that ends to the nearest subreaper, or to init.
    fn leave_children(&mut self, id: ProcessId) {
        let processes = &self.processes;
        let heir = std::iter::successors(processes[id].parent, |id| processes[*id].parent)
            .find(|id| processes[*id].is_subreaper && !processes[*id].has_ended);
        let children: Vec<_> = processes.select(|child| child.parent == Some(id)).collect();
        for child in children {
            let process = &mut self.processes[child];
            process.parent = heir;
            let signal = process.death_signal;
            if let Some(status) = process.unreported.filter(|_| process.has_ended) {
                self.report_to_parent(child, status);
            } else if signal != 0 {
                self.send_signal(child, None, Info::from_process(signal, self.as_sender(id)));
            }
        }
    }

    /// Informs the parent that a process has ended, stopped or continued.
    pub(super) fn report_to_parent(&mut self, id: ProcessId, status: i32) {
        let child = &mut self.processes[id];
        child.unreported = Some(status);
        if let Some(traced) = child.traced.filter(|traced| child.parent == Some(*traced)) {
            self.threads.wake(traced, Reason::Child, usize::MAX);
            return self.detach(traced);
        }
        let (has_ended, parent) = (child.has_ended, child.parent);
        let action = parent.map(|parent| self.processes[parent].signals.action(SIGCHLD));
        if has_ended && action.is_none_or(|action| action.ignores() || action.has(SA_NOCLDWAIT)) {
            self.processes.reap(id);
        }
        let Some((parent, action)) = parent.zip(action) else { return };
        self.threads.wake(parent, Reason::Child, usize::MAX);
        if !action.ignores() && (has_ended || !action.has(SA_NOCLDSTOP)) {
            self.send_signal(parent, None, Info::from_child(self.as_sender(id), status));
        }
    }
}
