//! The ways in which a program ends.

/// The end of a program by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ended {
    /// A panic was not [tolerated](crate::Process::tolerate_panics), or has ended the main function. Or the node has
    /// exceeded a limit.
    Panicked(Panic),
    /// It has exited with this status. After a fatal signal, that is 128 and the number of the signal.
    Exited(i32),
    /// It has made a system call that is not simulated.
    Escaped {
        /// Name of the call.
        call: String,
        /// The line of source that has made it, or that has called a function for it.
        caller: String,
    },
}

/// A panic of a thread.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Panic {
    /// File and line.
    pub place: String,
    /// The message.
    pub message: String,
}

/// The exit status that a shell reports for a process that a signal has ended.
#[cfg(target_arch = "x86_64")]
pub(crate) fn killed_by(signal: i32) -> i32 {
    128 + signal
}

/// Converts a status of `wait4(2)` as a shell does.
#[cfg(target_arch = "x86_64")]
pub(crate) fn exit_status(status: i32) -> i32 {
    if libc::WIFSIGNALED(status) {
        killed_by(libc::WTERMSIG(status))
    } else {
        libc::WEXITSTATUS(status)
    }
}
