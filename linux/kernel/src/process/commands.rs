//! Commands that the simulation runs inside a node, beside its first process.
//!
//! They share the node's files, network and faults. They belong to the test, so their output and their ends do not
//! count as those of the node.

use std::sync::Arc;

use super::thread::Thread;
use super::{FIRST_PID, Inherited, Launch, Process, ProcessId};
use crate::{Kernel, ThreadId};

const SIGKILL: i32 = 9;

/// The result of a command.
#[derive(Clone, Debug)]
pub struct CommandEnd {
    /// The status of `wait4(2)`.
    pub status: i32,
    /// Its standard output.
    pub output: Vec<u8>,
    /// Its standard error.
    pub errors: String,
}

#[doc(hidden)]
impl Kernel {
    /// Creates a child of init in a session of its own, and makes it the running process. Returns its only thread.
    pub fn create_command(&mut self, launch: &Launch) -> ThreadId {
        if self.threads.created() == 0 {
            // The first process has no program, but keeps its pid.
            let unused = self.create_thread();
            debug_assert_eq!(self.tid(unused), FIRST_PID);
            self.end_thread(unused);
        }
        self.switch_to(ProcessId::FIRST);
        let id = ProcessId(self.processes.all.len() as u32);
        self.processes.all.push(Process::default());
        self.processes.listed.push(id);
        let thread = self.add_thread(Thread::new(id, launch.thread_name()));
        let (pid, launch) = (self.tid(thread), Arc::new(launch.clone()));
        self.processes[id].pid = pid;
        self.processes[id].inherited = Inherited {
            launch,
            group: pid,
            session: pid,
            command: Some(id),
            ..Inherited::default()
        };
        self.files.fork(pid);
        self.switch_to_thread(thread);
        self.files.limit_size(u64::MAX);
        self.enter_working_folder();
        self.capture_streams(id);
        thread
    }

    /// Lets the output of a command, and the crashes of its children, count as those of the node. Its result has only
    /// the end of both streams, as its output.
    pub fn publish_command(&mut self, id: ProcessId) {
        self.lines.public.insert(id);
    }

    /// Returns the result of a command that has ended. Its children may live on.
    pub fn take_command(&mut self, id: ProcessId) -> Option<CommandEnd> {
        let process = &self.processes[id];
        let status = process.unreported.filter(|_| process.has_ended)?;
        let [output, errors] = self.lines.captured.remove(&id)?;
        Some(CommandEnd { status, output, errors: String::from_utf8_lossy(&errors).into_owned() })
    }

    /// Kills a command with all its descendants.
    pub fn kill_command(&mut self, id: ProcessId) {
        let all = Vec::from_iter(self.processes.select(|it| it.inherited.command == Some(id)));
        all.into_iter().for_each(|process| self.end_process(process, SIGKILL));
    }
}
