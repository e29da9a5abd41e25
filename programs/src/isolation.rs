//! The real processes in which the runs of programs take place.

use std::io::{self, Read, Write};
use std::process::ExitStatus;

use stormglass_simulator::{Isolation, Link, Snapshots, Split};
use stormglass_symbols::{fork, serve, split, try_to_fix_addresses};

/// Runs each seed in a child of this process.
pub(crate) struct Forked {
    /// The [costs](Isolation::cost) of the start of a run, and of each event.
    costs: (u64, u64),
    has_snapshots: bool,
}

impl Forked {
    pub(crate) fn of(has_executables: bool, has_snapshots: bool) -> &'static Forked {
        const OF_FUNCTIONS: (u64, u64) = (20_000, 50);
        const OF_EXECUTABLES: (u64, u64) = (500_000, 200);
        match (has_executables, has_snapshots) {
            (false, false) => &Forked { costs: OF_FUNCTIONS, has_snapshots: false },
            (false, true) => &Forked { costs: OF_FUNCTIONS, has_snapshots: true },
            (true, false) => &Forked { costs: OF_EXECUTABLES, has_snapshots: false },
            (true, true) => &Forked { costs: OF_EXECUTABLES, has_snapshots: true },
        }
    }
}

impl Isolation for Forked {
    fn run(
        &self,
        child: &mut (dyn FnMut(&mut dyn Write) + Send),
        parent: &mut dyn FnMut(&mut dyn Read),
    ) -> io::Result<ExitStatus> {
        let mut child = |to: &mut dyn Write| {
            child(to);
            stormglass_host::end_all();
        };
        fork(&mut child, parent)
    }

    fn cost(&self, events: u64) -> u64 {
        let (start, each) = self.costs;
        events.saturating_mul(each).saturating_add(start)
    }

    fn snapshots(&self) -> Option<&dyn Snapshots> {
        self.has_snapshots.then_some(self)
    }

    fn why_processes_differ(&self) -> Option<String> {
        let error = try_to_fix_addresses().err()?;
        Some(format!(
            "this computer refuses personality(ADDR_NO_RANDOMIZE): {error}. So each process has other \
             addresses, from which some hash maps take their order. Docker and Podman allow the call with \
             --security-opt seccomp=unconfined"
        ))
    }
}

impl Snapshots for Forked {
    fn start(&self, child: &mut dyn FnMut(&mut dyn Link)) -> io::Result<Box<dyn Link>> {
        let server = serve(&mut |link| {
            child(link);
            stormglass_host::end_all();
        })?;
        Ok(Box::new(server))
    }

    fn split(&self) -> Split {
        match split() {
            Ok(true) => Split::Copy,
            Ok(false) => Split::CopyHasEnded,
            Err(_) => Split::Failed,
        }
    }
}
