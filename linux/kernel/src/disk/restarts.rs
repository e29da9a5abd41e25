//! The page cache outlives a process that is killed or exits.
//!
//! A kill leaves it as the last record of the disk. The next start takes it over, and at once writes an empty
//! record. So the start after a power failure does not find it.

use stormglass_machine::Rng;

use super::write_back::Event;
use crate::files::tree::{Hold, Left, Pending};
use crate::files::{Change, Files};
use crate::{Action, Kernel};

impl Kernel {
    /// Starts with these files, which an earlier process has left.
    #[must_use]
    pub fn with_files(mut self, mut files: Files) -> Self {
        let left = files.take_page_cache();
        self.write_back.written.start_with(&files);
        if let Some(left) = left {
            self.write_back.inherit(&left, &mut files);
            self.actions.push(Action::Write(Change::empty()));
            self.write_back.events.push((self.actions.len(), Event::Commit));
            self.actions.push(Action::Flush);
        }
        self.files = files;
        self.enter_files();
        self
    }

    /// The changes in the page cache, which outlive a killed process. The last `undone` writes and packets
    /// of its last step have not happened.
    pub fn cached_writes(&self, undone: usize) -> impl Iterator<Item = Change> {
        self.write_back.left(undone).map(|pending| pending.change.clone())
    }

    /// True if programs may have stored to mapped files. A kill cannot take stores back, so it keeps all
    /// writes of their step.
    pub fn has_stored_to_files(&self) -> bool {
        self.write_back.has_stores
    }

    /// Like [`cached_writes`](Kernel::cached_writes), with the changed pages of mapped files, as one record
    /// that replaces no other. After [`Files::restore`], the next kernel has them in its page cache: programs
    /// read them, and a power failure still loses them.
    pub fn page_cache(&mut self, undone: usize) -> Option<Change> {
        let undone = if self.has_stored_to_files() { 0 } else { undone };
        let mut left: Vec<_> = self.write_back.left(undone).cloned().collect();
        self.files.collect_all();
        let pages =
            self.files.take_changes().into_iter().filter(|change| change.as_edit().is_some());
        left.extend(pages.map(|change| Pending {
            change,
            serial: 0,
            made: self.write_back.time.now,
            hold: Hold::Late,
            is_direct: false,
            shortens: false,
            is_synced: false,
        }));
        (!left.is_empty()).then(|| Change::page_cache(Left(left)))
    }

    /// The kernel of the next process, after this one was [killed](Kernel::kill) in the same step. It has a
    /// healthy disk, to which it first writes all files, unless faults keep changes in the page cache.
    #[must_use]
    pub fn restarted(&mut self) -> Kernel {
        self.files(Files::collect_all);
        let rng = Rng::new(self.rng.next_u64(), "program", 0);
        let mut next = Kernel::new(self.node(), self.nodes, rng)
            .with_files(self.files.reopened())
            .with_limits(self.limits)
            .with_launch(crate::Launch::clone(&self.processes.first_launch))
            .with_classifiers(self.classifiers.clone())
            .with_faults(self.families);
        next.files.continue_sharing(&mut self.files);
        next.continue_pipes(self);
        next.network = self.network.restarted();
        next.libraries = std::mem::take(&mut self.libraries);
        next.begin_step(self.now(), self.wall_time());
        next.syncs.may_be_slow = self.syncs.may_be_slow;
        next.write_back = std::mem::take(&mut self.write_back);
        next.actions = std::mem::take(&mut self.actions);
        let events = [Event::Commit, Event::Restart].map(|event| (next.actions.len(), event));
        next.write_back.events.extend(events);
        next.actions.extend([Action::Write(next.files.checkpoint()), Action::Flush]);
        next
    }
}
