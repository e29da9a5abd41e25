//! Reports the processes and threads that end with an error, with their causes and their last output.

mod state;

use std::time::Duration;

use libc::{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGPIPE, SIGSEGV, SIGSYS, SIGTRAP};

use self::state::is_stack_trace;
pub use self::state::{Ending, PANIC_OF_GO, PANIC_OF_RUST};
pub(crate) use self::state::{LastOutput, Origins};
use super::ProcessId;
use super::signals::bit;
use crate::descriptors::Object;
use crate::{Kernel, ThreadId};

/// The signals that can mean a crash. All others end a process on request.
pub const CRASH_SIGNALS: [i32; 8] =
    [SIGSEGV, SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGPIPE, SIGSYS, SIGTRAP];

/// Longest gap in a runtime's report of an error: between its lines, and before the end that follows it.
const GAP: Duration = Duration::from_millis(20);
/// Number of bytes that are kept of such a report.
const MOST_BYTES: usize = 8 * 1024;

impl Kernel {
    /// Collects [endings](Kernel::take_ending) from now on.
    #[doc(hidden)]
    pub fn collect_endings(&mut self) {
        self.processes.endings.get_or_insert_default();
    }

    /// Returns the oldest ending that was not taken yet.
    #[doc(hidden)]
    #[inline]
    pub fn take_ending(&mut self) -> Option<Ending> {
        self.processes.endings.as_mut()?.pop_front()
    }

    /// Notes output of the running thread. It is printed if it goes straight to the output of the node.
    pub(crate) fn note_output(&mut self, is_standard_error: bool, is_printed: bool, bytes: &[u8]) {
        let (Some(thread), Some(_)) = (self.processes.thread, &self.processes.endings) else {
            return;
        };
        let now = self.time();
        let last = self.threads[thread].output.get_or_insert_default();
        if now.since(last.time) > GAP || last.is_standard_error != is_standard_error {
            last.bytes.clear();
        } else if last.bytes.len() > 2 * MOST_BYTES {
            last.bytes.drain(..last.bytes.len() - MOST_BYTES);
        }
        last.bytes.extend_from_slice(&bytes[bytes.len().saturating_sub(MOST_BYTES)..]);
        (last.time, last.is_standard_error) = (now, is_standard_error);
        last.is_redirected = !is_printed;
    }

    /// Notes that a write of the running process to a descriptor raises `SIGPIPE`.
    pub(crate) fn note_broken_pipe(&mut self, descriptor: i32) {
        let object = self.descriptors.find(descriptor).map(|id| &self.descriptors.get(id).object);
        self.process_mut().origins.has_lost_connection = matches!(object, Ok(Object::Stream(_)));
    }

    /// Reports a thread that ends right after a stack trace. An uncaught exception leaves no other sign.
    pub(super) fn note_end_of_thread(&mut self, thread: ThreadId) {
        if let Some(last) = self.threads[thread].output.take()
            && self.time().since(last.time) <= GAP
            && last.is_standard_error
            && is_stack_trace(&last.bytes)
        {
            self.add_ending(self.process_of(thread), None, &last);
        }
    }

    /// Reports a process that is about to end.
    pub(super) fn note_end_of_process(&mut self, id: ProcessId, status: i32) {
        if status != 0 {
            let threads = self.processes[id].threads.iter();
            let outputs = threads.filter_map(|thread| self.threads[*thread].output.take());
            let last = outputs.max_by_key(|last| last.time).unwrap_or_default();
            self.add_ending(id, Some(status), &last);
        }
    }

    fn add_ending(&mut self, process: ProcessId, status: Option<i32>, last: &LastOutput) {
        let is_crash =
            || status.is_some_and(|it| it != SIGPIPE && self.crash_of(process, it).is_some());
        if let Some(command) = self.processes[process].inherited.command
            && !(command != process && self.lines.public.contains(&command) && is_crash())
        {
            return;
        }
        let launch = &self.processes[process].inherited.launch;
        let name = launch.arguments.first().filter(|name| !name.is_empty());
        let is_panic = status.is_none_or(|status| [SIGABRT, PANIC_OF_RUST << 8].contains(&status));
        let ending = Ending {
            process,
            program: String::from_utf8_lossy(name.unwrap_or(&launch.executable)).into_owned(),
            has_executed: self.processes[process].has_executed,
            status,
            crash: status.and_then(|status| self.crash_of(process, status)),
            is_for_disk: self.stops_for_disk(is_panic),
            output: String::from_utf8_lossy(&last.bytes).into_owned(),
            is_redirected: last.is_redirected && self.time().since(last.time) <= GAP,
        };
        if let Some(endings) = &mut self.processes.endings {
            endings.push_back(ending);
        }
    }

    /// The signal of the crash with which a process ends, if it is one.
    fn crash_of(&self, id: ProcessId, status: i32) -> Option<i32> {
        let Origins { is_abort_requested, has_lost_connection, fault } = self.processes[id].origins;
        // Runtimes also survive faults. One is fatal if its thread ends the process: in the handler, where the signal
        // is blocked, or by a panic.
        if let Some((thread, signal, time)) = fault
            && self.processes.thread == Some(thread)
            && self.time().since(time) <= GAP
            && (self.threads[thread].mask & bit(signal) != 0
                || [SIGABRT, PANIC_OF_GO << 8].contains(&status))
        {
            return Some(signal);
        }
        let is_crash = match status {
            SIGABRT => !is_abort_requested,
            SIGPIPE => has_lost_connection || id == ProcessId::FIRST,
            _ => CRASH_SIGNALS.contains(&status),
        };
        is_crash.then_some(status)
    }
}
