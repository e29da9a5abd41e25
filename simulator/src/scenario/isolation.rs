use std::any::Any;
use std::io::{self, Read, Write};
use std::panic::RefUnwindSafe;
use std::process::ExitStatus;
use std::sync::OnceLock;

use crate::execution::Fallback;
use crate::strategy::{Baseline, Profile};

/// Starts a process of its own for each run of a scenario: see
/// [`Scenario::isolation`](crate::Scenario::isolation).
pub trait Isolation: Sync + RefUnwindSafe {
    /// Calls `child` in a new process, which has a copy of this one's memory. The process ends
    /// after the call, and at the latest when this one ends. If it has inherited a lock of another
    /// thread, the call may begin again in another process.
    ///
    /// Meanwhile calls `parent` once in this process. It reads what `child` writes, once and as soon
    /// as that is written, up to the end. Returns how the new process has ended.
    ///
    /// # Errors
    ///
    /// If no process can be started. Then neither function is called.
    fn run(
        &self,
        child: &mut (dyn FnMut(&mut dyn Write) + Send),
        parent: &mut dyn FnMut(&mut dyn Read),
    ) -> io::Result<ExitStatus>;

    /// The reason for which a correct system may make other runs in a newly started process than in the copies
    /// of this one, if this computer has such a reason. A test then compares runs of copies only, and reports
    /// of nondeterminism name the reason.
    fn why_processes_differ(&self) -> Option<String> {
        None
    }

    /// The cost of a run of so many events, for the budget of the shrinker. It estimates the time in a way that is
    /// the same on every computer: an event of a state machine costs 1.
    fn cost(&self, events: u64) -> u64 {
        events.saturating_mul(50).saturating_add(20_000)
    }

    /// The means to copy its processes in the middle of a run, if it has them.
    #[doc(hidden)]
    fn snapshots(&self) -> Option<&dyn Snapshots> {
        None
    }
}

/// Starts processes that can be copied.
pub trait Snapshots {
    /// Calls `child` in a new process, and returns at once. Dropping the result closes the link, and waits for that
    /// process.
    ///
    /// # Errors
    ///
    /// If no process can be started.
    fn start(&self, child: &mut dyn FnMut(&mut dyn Link)) -> io::Result<Box<dyn Link>>;

    /// Turns a process of [`start`](Snapshots::start), or a copy of one, into a snapshot with this name. Calls `announce`,
    /// and returns the link to the process that [connects](Snapshots::connect) then.
    fn accept(&self, name: &str, announce: &mut dyn FnMut()) -> Option<Box<dyn Link>>;

    /// Copies a snapshot. The original waits until the copy releases it.
    fn split(&self) -> Split;

    /// Number of the bytes that this process and its programs share with no other process.
    fn private_memory(&self) -> u64;

    /// Ends the programs of this process, whose files the next copy of a snapshot will use.
    fn end_programs(&self);

    /// Starts a process that lives until the result is dropped, and calls `child` there at the first
    /// [connection](Snapshots::connect). Returns nothing if that fails, or if the name is taken.
    fn listen(&self, _name: &str, _child: &mut dyn FnMut(&mut Copies<'_>)) -> Option<Box<dyn Any>> {
        None
    }

    /// Connects any process to the snapshot with this name, or to a new copy of the process that listens under it.
    /// Dropping the link ends that snapshot or copy.
    fn connect(&self, _name: &str) -> Option<Box<dyn Link>> {
        None
    }

    /// True if a process can make several runs: see [`repeat`](Snapshots::repeat).
    fn rewinds(&self) -> bool {
        false
    }

    /// Calls `work` in a process of [`start`](Snapshots::start) until it returns false, and rewinds the process after
    /// each call. If that fails, this returns or the process ends.
    fn repeat(&self, work: &mut dyn FnMut() -> bool) {
        work();
    }
}

/// Copies a process of [`Snapshots::listen`] for each connection. Each copy calls the argument, which must
/// [detach](crate::internal::ProgramInfo::detach) its programs, and then gets its link. The original gets `None` at its end.
pub type Copies<'c> = dyn FnMut(&dyn Fn() -> bool) -> Option<Box<dyn Link>> + 'c;

/// The state of a scenario whose runs can share one start, in all processes of a command.
#[derive(Clone, Copy)]
pub struct Sharing<'s> {
    /// A random number that only this scenario has, in the command and in its workers.
    pub instance: u64,
    /// The result of [`AnyHooks::profile`](crate::internal::AnyHooks::profile).
    pub profile: &'s OnceLock<Profile>,
    /// The result of [`AnyHooks::baseline`](crate::internal::AnyHooks::baseline).
    pub baseline: &'s OnceLock<Option<Baseline>>,
    /// Both results, as an earlier command has left them.
    pub cache: &'s dyn BaselineCache,
}

/// Keeps the results of the fault-free run between commands.
pub trait BaselineCache {
    /// Returns them if nothing has changed on which the run depends. Only a run that `is_whole` must have a baseline.
    fn read(&self, is_whole: bool) -> Option<(Profile, Option<Baseline>)>;
}

/// A stream in both directions between two processes.
pub trait Link: Read + Write {}

impl<T: Read + Write> Link for T {}

/// The result of [`Snapshots::split`].
pub enum Split {
    /// This process is the copy. The function releases the original, once this process has given its answer.
    Copy(Box<dyn FnOnce()>),
    /// This process is the original.
    Original,
    /// There is no copy, or it has died.
    Failed(Fallback),
}
