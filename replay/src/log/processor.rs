//! The processor on which the programs of a log have run, and the names that the other one has for their calls.

use std::env::consts::ARCH;

use stormglass_simulator::Deviation;

use crate::log::format::Log;
use crate::log::inputs::inputs_in;

/// The name of the [input](stormglass_simulator::Scenario::inputs). Only logs of programs have it.
pub(crate) const PROCESSOR: &str = "processor";

/// The processor of all logs of programs that name none.
pub(crate) const FIRST_PROCESSOR: &str = "x86_64";

/// The system calls that a function of glibc makes on x86-64, and on ARM64.
const CALLS: [[&str; 2]; 15] = [
    ["access", "faccessat"],
    ["chmod", "fchmodat"],
    ["chown", "fchownat"],
    ["dup2", "dup3"],
    ["epoll_wait", "epoll_pwait"],
    ["link", "linkat"],
    ["mkdir", "mkdirat"],
    ["newfstatat", "fstatat"],
    ["poll", "ppoll"],
    ["readlink", "readlinkat"],
    ["rename", "renameat"],
    ["symlink", "symlinkat"],
    ["unlink", "unlinkat"],
    ["rmdir", "unlinkat"],
    ["vfork", "clone"],
];

impl<R> Log<R> {
    /// The processor of its run, if that had programs.
    pub(crate) fn processor(&self) -> String {
        let stored = inputs_in(&self.made_by).find(|(name, _)| name == PROCESSOR);
        stored.map_or_else(|| FIRST_PROCESSOR.to_owned(), |(_, processor)| processor)
    }
}

impl Log {
    /// The log with this processor's names for the calls in its faults. `None` if no name changes.
    pub(crate) fn with_own_calls(&self) -> Option<Log> {
        let [from, to] = match (self.processor().as_str(), ARCH) {
            ("x86_64", "aarch64") => [0, 1],
            ("aarch64", "x86_64") => [1, 0],
            _ => return None,
        };
        let mut log = self.clone();
        for deviation in &mut log.deviations {
            if let Deviation::Site(fault) = deviation
                && let Some([before, call, after]) = split_at_call(&fault.site)
                && let Some(names) = CALLS.iter().find(|names| names[from] == call)
            {
                fault.site = [before, names[to], after].concat();
            }
        }
        (log.deviations != self.deviations).then_some(log)
    }
}

/// The call in the stored name of a preemption or an interrupted wait, between the rest of that name.
fn split_at_call(site: &str) -> Option<[&str; 3]> {
    const INTERRUPTED: &str = ": the wait fails with EINTR";
    if let Some(call) = site.strip_suffix(INTERRUPTED) {
        return Some(["", call, INTERRUPTED]);
    }
    let (start, call) = site.split_at(site.rfind(' ')? + 1);
    let is_preemption = ["a thread ", "the only thread "].iter().any(|it| start.starts_with(it));
    let is_at_call = [" before ", " after "].iter().any(|it| start.ends_with(it));
    (is_preemption && is_at_call).then_some([start, call, ""])
}
