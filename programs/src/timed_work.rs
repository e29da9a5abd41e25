//! The nodes whose work takes time.

use std::convert::Infallible;
use std::path::Path;

use serde_bytes::ByteBuf;
use stormglass_host::internal::find_loops;

use crate::cache::{Entry, Key, Sources, stamp};
use crate::ends::Rules;
use crate::{Executable, Node};

impl Executable {
    /// If true, time passes while the program works. No two readings of a clock are equal, and a thread of an executable
    /// file that works in a loop until another one acts loses the processor. Runs stay deterministic.
    ///
    /// It is true by default for a test or a job, such as a node that [must end](crate::Programs::must_end).
    pub fn work_takes_time(mut self, takes_time: bool) -> Self {
        self.work_takes_time = Some(takes_time);
        self
    }

    /// True if its work takes time. `usual` has the rules of the scenario.
    pub(crate) fn times_work(&self, node: Node, usual: &Rules) -> bool {
        self.work_takes_time.unwrap_or(self.is_job(node, usual))
    }

    /// True for a test or a job.
    pub(crate) fn is_job(&self, node: Node, usual: &Rules) -> bool {
        let may_exit = !self.rules.as_ref().unwrap_or(usual).allowed_exits.is_empty();
        // Containers may exit by default, also those of servers.
        let is_server = self.restarts || node.is_service || self.is_of_antithesis;
        self.must_end || may_exit && !is_server && !self.runs_once
    }
}

/// [`find_loops`] with a cache. A new build of a file replaces the entry of the last one.
pub(crate) fn cached_loops(path: &Path) -> Vec<u8> {
    let Ok(file) = path.canonicalize() else { return find_loops(path) };
    let entry = Entry::of_owner("loops", Key::of(&file), stamp(&file, false));
    let compute = || Ok::<_, Infallible>((ByteBuf::from(find_loops(path)), Sources::default()));
    let Ok((loops, _)) = entry.read_or_compute(compute);
    loops.into_vec()
}
