//! The end of a process or a thread by an error, and the facts that explain it.

use stormglass_machine::Time;

use crate::ThreadId;
use crate::process::ProcessId;

/// The exit status of a Go program that has panicked.
pub const PANIC_OF_GO: i32 = 2;
/// The same for Rust.
pub const PANIC_OF_RUST: i32 = 101;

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
    /// See [`Kernel::stops_for_disk`](crate::Kernel::stops_for_disk).
    pub is_for_disk: bool,
    /// Its last output.
    pub output: String,
    /// It has just written that output to a file or a pipe, so the output of the node may lack it.
    pub is_redirected: bool,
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
    pub(super) has_lost_connection: bool,
    /// The thread, the signal and the time of a faulty instruction that a handler has got.
    pub(crate) fault: Option<(ThreadId, i32, Time)>,
}

/// The latest output of a thread to one stream, without a [`GAP`](crate::process::endings::GAP).
#[derive(Default)]
pub(crate) struct LastOutput {
    pub(super) bytes: Vec<u8>,
    pub(super) time: Time,
    pub(super) is_standard_error: bool,
    pub(super) is_redirected: bool,
}

/// True for several lines, of which one is indented or empty.
pub(super) fn is_stack_trace(output: &[u8]) -> bool {
    let lines = || output.trim_ascii_end().split(|byte| *byte == b'\n');
    lines().count() > 1 && lines().any(|line| line.first().is_none_or(u8::is_ascii_whitespace))
}
