//! Describes what the threads of a node wait for.

use super::Sysno;
use super::attempts::awaits_descriptors;
use crate::descriptors::watches::POLLED;
use crate::process::threads::{CHILDREN, SIGNALS, VFORK};
use crate::{Kernel, ThreadId, Wait};

impl Kernel {
    /// Describes each thread in one line, for messages about a program that is stuck.
    ///
    /// An example: `thread 101 (worker) of process 100 waits for descriptor 4 in read`.
    pub fn describe_threads(&self) -> Vec<String> {
        let processes = self.processes.listed.iter().map(|id| &self.processes[*id]);
        let threads =
            processes.flat_map(|process| process.threads.iter().map(move |id| (process, *id)));
        let lines = threads.map(|(process, id)| {
            let thread = &self.threads[id];
            let name = match String::from_utf8_lossy(&thread.name).trim_end_matches('\0') {
                "" => String::new(),
                name => format!(" ({})", name.escape_debug()),
            };
            let state = if process.stopped.is_some() {
                "is stopped".to_owned()
            } else {
                self.describe_wait(id)
            };
            format!("thread {}{name} of process {} {state}", thread.tid, process.pid)
        });
        lines.collect()
    }

    fn describe_wait(&self, id: ThreadId) -> String {
        let thread = &self.threads[id];
        let Some((on, until)) = thread.waits else { return "can run".to_owned() };
        let call = thread.progress.and_then(|_| Sysno::new(thread.call.0 as usize));
        let mut text = match on {
            Wait::Sleep if thread.postponed.is_some() => return "runs without waiting".to_owned(),
            Wait::Sleep if until.is_some() => "sleeps".to_owned(),
            Wait::Sleep | SIGNALS => "waits for a signal".to_owned(),
            CHILDREN | VFORK => "waits for a child process".to_owned(),
            Wait::Futex(_) => "waits for a lock or a condition".to_owned(),
            Wait::Object(_) if on == POLLED || call.is_none_or(awaits_descriptors) => {
                "waits for its descriptors".to_owned()
            }
            Wait::Object(_) => match thread.call.1 as i32 {
                // The numbers of functions differ between runs.
                descriptor if crate::is_simulated(descriptor) => {
                    "waits for a descriptor".to_owned()
                }
                descriptor => format!("waits for descriptor {descriptor}"),
            },
            Wait::FileLock => "waits for a lock on a file".to_owned(),
            Wait::Disk(_) => "waits for the disk".to_owned(),
            Wait::Thread(other) => format!("waits for the end of thread {}", self.tid(other)),
        };
        text.extend(call.map(|call| format!(" in {}", call.name())));
        text.extend(until.map(|until| format!(" until {until}")));
        text
    }
}
