//! The processes of a node: a function in the simulator, or executables.

use std::fmt;
use std::path::Path;

use stormglass_host::{End as HostEnd, Processes, signal_name};
use stormglass_kernel::Kernel;
use stormglass_kernel::files::Files;
use stormglass_kernel::internal::endings::{PANIC_OF_GO, PANIC_OF_RUST};
use stormglass_machine::Time;
use stormglass_machine::internal::Point;
use stormglass_symbols::internal::FOREIGN_WAKE;
use stormglass_symbols::{Ended, Panic, Process};

use crate::signals::SIGTERM;

/// The processes of a node, with its operating system.
pub(crate) enum Running {
    Function(Process),
    Executable(Box<Processes>),
    /// The executable starts at this time.
    Waiting(Box<Kernel>, Time),
}

/// The end of a process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum End {
    Panicked(Panic),
    Exited(i32),
    Killed(i32),
    /// It has made a system call that is not simulated.
    Refused {
        place: String,
        message: String,
    },
    /// The simulation cannot continue it for another reason.
    Unsupported {
        place: String,
        message: String,
    },
}

/// The last part of a path.
pub(crate) fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// The status of a function that a signal has killed is the signal plus this, as in a shell.
const SIGNALLED: i32 = 128;

impl End {
    /// Reads a status of `wait4(2)`.
    pub(crate) fn of_status(status: i32) -> End {
        if status & 0x7f == 0 { End::Exited(status >> 8) } else { End::Killed(status & 0x7f) }
    }

    /// True if it is no crash, but a possible answer to `SIGTERM`.
    pub(crate) fn is_orderly(&self) -> bool {
        match *self {
            End::Exited(PANIC_OF_GO | PANIC_OF_RUST) => false,
            End::Exited(status) => !(SIGNALLED + 1..SIGNALLED + SIGTERM).contains(&status),
            End::Killed(signal) => signal == SIGTERM,
            _ => false,
        }
    }

    /// True for status 0, and for the usual answer to `SIGTERM`.
    pub(crate) fn is_success(&self) -> bool {
        *self == End::Exited(0) || self.signal() == Some(SIGTERM)
    }

    /// The signal that has killed it, or that its status stands for.
    pub(crate) fn signal(&self) -> Option<i32> {
        match *self {
            End::Exited(status @ 129..=159) => Some(status - SIGNALLED),
            End::Killed(signal) => Some(signal),
            _ => None,
        }
    }

    /// The status that a shell reports for it.
    pub(crate) fn status(&self) -> Option<i32> {
        match *self {
            End::Exited(status) => Some(status),
            End::Killed(signal) => Some(SIGNALLED + signal),
            _ => None,
        }
    }

    /// Distinguishes it from other ends of the same executable.
    pub(crate) fn kind(&self) -> String {
        if let End::Killed(signal) = self { signal_name(*signal) } else { "exit".to_owned() }
    }
}

/// The predicate of a sentence about the process.
impl fmt::Display for End {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            End::Exited(status @ 129..=159) => {
                write!(
                    formatter,
                    "has exited with status {status} ({})",
                    signal_name(status - SIGNALLED)
                )
            }
            End::Exited(status) => write!(formatter, "has exited with status {status}"),
            End::Killed(signal) => write!(formatter, "was killed by {}", signal_name(*signal)),
            End::Panicked(Panic { message, .. })
            | End::Refused { message, .. }
            | End::Unsupported { message, .. } => {
                write!(formatter, "has failed: {message}")
            }
        }
    }
}

impl From<Ended> for End {
    fn from(ended: Ended) -> End {
        match ended {
            Ended::Panicked(panic) => End::Panicked(panic),
            Ended::Exited(status) => End::Exited(status),
            Ended::Escaped { call, caller } if call == FOREIGN_WAKE => {
                End::Refused { place: caller, message: format!("{call} is not simulated") }
            }
            Ended::Escaped { call, caller } => End::Refused {
                place: caller,
                message: format!("the system call {call} is not simulated"),
            },
        }
    }
}

impl From<HostEnd> for End {
    fn from(end: HostEnd) -> End {
        let place = match &end {
            HostEnd::Exited(status) => return End::Exited(*status),
            HostEnd::Killed(signal) => return End::Killed(*signal),
            HostEnd::Refused { call, executable } => {
                let place = format!("{call} in {}", file_name(executable));
                return End::Refused { place, message: end.to_string() };
            }
            HostEnd::Loops { executable, .. } => format!("loop in {}", file_name(executable)),
            _ => "this computer".to_owned(),
        };
        End::Unsupported { place, message: end.to_string() }
    }
}

impl Running {
    #[inline]
    pub(crate) fn kernel(&mut self) -> &mut Kernel {
        match self {
            Running::Function(process) => process.kernel(),
            Running::Executable(processes) => processes.kernel(),
            Running::Waiting(kernel, _) => kernel,
        }
    }

    pub(crate) fn peek_kernel(&self) -> &Kernel {
        match self {
            Running::Function(process) => process.peek_kernel(),
            Running::Executable(processes) => processes.peek_kernel(),
            Running::Waiting(kernel, _) => kernel,
        }
    }

    pub(crate) fn copy_files(&self) -> Files {
        self.peek_kernel().copy_files()
    }

    /// Lets all threads run until each waits, or until one asks for a fault.
    #[inline(always)]
    pub(crate) fn run(&mut self) -> Result<(), End> {
        match self {
            Running::Function(process) => Ok(process.run()?),
            Running::Executable(processes) => {
                stormglass_symbols::trap_counter();
                Ok(processes.run()?)
            }
            Running::Waiting(..) => Ok(()),
        }
    }

    /// Saves the state that copies of this real process would share with it.
    pub(crate) fn freeze(&mut self) {
        if let Running::Executable(processes) = self {
            processes.freeze();
        }
        self.kernel().freeze();
    }

    /// Continues in such a copy. False if the computer cannot copy the processes of an executable.
    pub(crate) fn thaw(&mut self, lane: u32) -> bool {
        self.kernel().thaw();
        match self {
            Running::Executable(processes) => processes.thaw_in(lane).is_ok(),
            _ => true,
        }
    }

    /// Like [`thaw`](Running::thaw), for a copy that runs at the same time as other copies.
    pub(crate) fn detach(&mut self) -> bool {
        let renewed = stormglass_host::internal::renew_memory_file(self.kernel().memory_file());
        let Ok(former_inode) = renewed else { return false };
        self.kernel().thaw();
        self.kernel().stop_noting();
        match self {
            Running::Executable(processes) => processes.detach(former_inode).is_ok(),
            Running::Waiting(..) => true,
            Running::Function(_) => false,
        }
    }

    /// False for a function that shares its statics, and so its locks, with the test.
    pub(crate) fn may_be_preempted(&self) -> bool {
        !matches!(self, Running::Function(process) if !process.has_own_statics())
    }

    /// Decides the fault for which a function has asked. Returns false if none has.
    pub(crate) fn decide_fault(&mut self, fires: impl FnOnce(&Point) -> Option<[u64; 4]>) -> bool {
        match self {
            Running::Function(process) => process.decide_fault(fires),
            _ => false,
        }
    }

    /// The output of all processes since the last call.
    #[inline]
    pub(crate) fn take_printed(&mut self) -> String {
        match self {
            Running::Function(process) => process.take_printed(),
            _ => self.kernel().take_printed(),
        }
    }

    /// The time at which it continues without any other event.
    pub(crate) fn deadline(&mut self) -> Option<Time> {
        let deadline = self.kernel().deadline();
        let Running::Waiting(_, start) = self else { return deadline };
        deadline.into_iter().chain([*start]).min()
    }

    /// Describes the wait of each thread.
    pub(crate) fn waits(&self) -> Vec<String> {
        match self {
            Running::Function(process) => {
                process.stacks().into_iter().map(|(wait, _)| wait).collect()
            }
            Running::Executable(processes) => processes.peek_kernel().describe_threads(),
            Running::Waiting(..) => Vec::new(),
        }
    }

    /// The real executables and libraries that it has loaded.
    pub(crate) fn loaded(&self) -> impl Iterator<Item = &Path> {
        let processes =
            if let Running::Executable(processes) = self { Some(processes) } else { None };
        processes.into_iter().flat_map(|processes| processes.loaded())
    }
}
