//! The ways in which the processes of a node stop, or do not start.

use std::fmt;

use stormglass_kernel::internal::Excess;

use crate::trace::signal_name;

/// The reason for which the processes of a node do not continue.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum End {
    /// The first process has exited with this code.
    Exited(i32),
    /// This signal has killed the first process.
    Killed(i32),
    /// A process has made a system call that is not simulated.
    Refused {
        /// The name of the call.
        call: String,
        /// The path of the process's executable.
        executable: String,
    },
    /// A thread is in an endless loop without system calls.
    Loops {
        /// The path of the process's executable.
        executable: String,
        /// The function of the loop if the file names it, the file, and the address in it. For Python and JavaScript, their
        /// innermost frames.
        place: String,
    },
    /// The node has exceeded one of its limits.
    Exceeded(Excess),
    /// The real computer has failed: it has killed a real process, or has no room for another.
    Host(Error),
}

impl fmt::Display for End {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            End::Exited(code) => write!(f, "exited with code {code}"),
            End::Killed(signal) => write!(f, "was killed by {}", signal_name(*signal)),
            End::Refused { call, executable } => {
                write!(f, "{executable} made the system call {call}, which is not simulated")
            }
            End::Loops { executable, place } => {
                write!(f, "{executable} loops without a system call, at {place}")
            }
            End::Exceeded(excess) => excess.fmt(f),
            End::Host(error) => error.fmt(f),
        }
    }
}

/// A failure to run an executable. Its text names the cause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error(pub(crate) String);

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Error {}

impl From<Error> for End {
    fn from(error: Error) -> End {
        End::Host(error)
    }
}
