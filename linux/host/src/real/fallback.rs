//! Counts the processes that are visited, and the reasons why others are not.
//!
//! The counts depend on the computer, so no report has them. `STORMGLASS_SHOW_VISITS` prints each as it is counted.

use std::cell::RefCell;
use std::collections::BTreeMap;

use super::system::system_call;

/// The reason why the simulator stays in its own process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[doc(hidden)]
pub enum Fallback {
    SwitchedOff,
    NoKeys,
    Functions,
    Unsupported,
    NearStub,
    NearProgram,
    Debugger,
    Refused,
    OtherThreads,
}

impl Fallback {
    fn reason(self) -> &'static str {
        match self {
            Self::SwitchedOff => "STORMGLASS_VISITS is 0",
            Self::NoKeys => "this computer has no protection keys",
            Self::Functions => "some nodes are functions",
            Self::Unsupported => "the processor, the C library or /proc lacks a feature",
            Self::NearStub => "Linux has loaded the simulator near the addresses of executables",
            Self::NearProgram => "the program maps addresses near the simulator",
            Self::Debugger => "a debugger inspects the process",
            Self::Refused => "Linux refuses to share the memory of the simulator",
            Self::OtherThreads => "the simulator has several threads",
        }
    }
}

/// `Ok` counts the processes that have mapped the simulator. The first five reasons concern all processes, and count once.
pub type VisitCounts = BTreeMap<Result<(), Fallback>, u32>;

thread_local! {
    static COUNTS: RefCell<VisitCounts> = const { RefCell::new(BTreeMap::new()) };
}

/// The visits and fallbacks of this thread so far.
pub fn visit_counts() -> VisitCounts {
    COUNTS.with_borrow(Clone::clone)
}

/// Counts a visited process, or a fallback.
#[cold]
pub fn count_visit(visit: Result<(), Fallback>) {
    let count = COUNTS.with_borrow_mut(|counts| {
        *counts.entry(visit).and_modify(|count| *count += 1).or_insert(1)
    });
    if std::env::var_os("STORMGLASS_SHOW_VISITS").is_some_and(|it| it != "0") {
        let line = match visit {
            Ok(()) => format!("stormglass: visits a process ({count})\n"),
            Err(it) => format!("stormglass: no visits, since {} ({count})\n", it.reason()),
        };
        // SAFETY: The call only reads the line. `Stderr` has a lock, which a forked process may find taken.
        unsafe {
            system_call(libc::SYS_write as u64, [2, line.as_ptr() as u64, line.len() as u64])
        };
    }
}
