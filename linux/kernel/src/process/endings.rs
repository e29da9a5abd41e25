//! Reports the processes and threads that end with an error, with their causes and their last output.

use std::time::Duration;

use libc::{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGPIPE, SIGSEGV, SIGSYS, SIGTRAP};
use stormglass_machine::Time;

use super::ProcessId;
use super::signals::bit;
use crate::descriptors::Object;
use crate::{Kernel, ThreadId};

/// The signals that can mean a crash. All others end a process on request.
pub const CRASH_SIGNALS: [i32; 8] =
    [SIGSEGV, SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGPIPE, SIGSYS, SIGTRAP];
/// The exit status of a Go program that has panicked.
pub const PANIC_OF_GO: i32 = 2;
/// The same for Rust.
pub const PANIC_OF_RUST: i32 = 101;

/// Longest gap in a runtime's report of an error: between its lines, and before the end that follows it.
const GAP: Duration = Duration::from_millis(20);
/// Number of bytes that are kept of such a report.
const MOST_BYTES: usize = 8 * 1024;

/// The end of a process with a status other than 0, or that of a thread by an uncaught exception.
pub struct Ending {
    /// The process.
    pub process: ProcessId,
    /// The name by which its program was started.
    pub program: String,
    /// That program has replaced another one.
    pub has_executed: bool,
    /// The status of `wait4(2)`. `None` if only a thread has ended.
    pub status: Option<i32>,
    /// The signal of its crash, even if a handler has turned that into an exit or an abort.
    pub crash: Option<i32>,
    /// See [`Kernel::stops_for_disk`].
    pub is_for_disk: bool,
    /// Its last output.
    pub output: String,
}

impl Ending {
    /// True if its last output has the form of a stack trace.
    pub fn has_stack_trace(&self) -> bool {
        is_stack_trace(self.output.as_bytes())
    }
}

/// The origins of the last signals of a process.
#[derive(Clone, Copy, Default)]
pub(crate) struct Origins {
    /// Another process has sent `SIGABRT`, as a watchdog does.
    pub(crate) is_abort_requested: bool,
    /// `SIGPIPE` has come from a TCP connection. That of a pipe is the usual end of a pipeline.
    has_lost_connection: bool,
    /// The thread, the signal and the time of a faulty instruction that a handler has got.
    pub(super) fault: Option<(ThreadId, i32, Time)>,
}

/// The latest output of a thread to one stream, without a [`GAP`].
#[derive(Default)]
pub(crate) struct LastOutput {
    bytes: Vec<u8>,
    time: Time,
    is_standard_error: bool,
}

/// True for several lines, of which one is indented or empty.
fn is_stack_trace(output: &[u8]) -> bool {
    let lines = || output.trim_ascii_end().split(|byte| *byte == b'\n');
    lines().count() > 1 && lines().any(|line| line.first().is_none_or(u8::is_ascii_whitespace))
}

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

    /// Notes output of the running thread.
    pub(crate) fn note_output(&mut self, is_standard_error: bool, bytes: &[u8]) {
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
            self.add_ending(self.process_of(thread), None, &last.bytes);
        }
    }

    /// Reports a process that is about to end.
    pub(super) fn note_end_of_process(&mut self, id: ProcessId, status: i32) {
        if status != 0 {
            let threads = self.processes[id].threads.iter();
            let outputs = threads.filter_map(|thread| self.threads[*thread].output.take());
            let last = outputs.max_by_key(|last| last.time).unwrap_or_default();
            self.add_ending(id, Some(status), &last.bytes);
        }
    }

    fn add_ending(&mut self, process: ProcessId, status: Option<i32>, output: &[u8]) {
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
            output: String::from_utf8_lossy(output).into_owned(),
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
