//! Tells whether a system call has read a file that another thread is using.

use std::time::Duration;

use super::state::FileUsers;
use crate::calls::Sysno;
use crate::descriptors::Object;
use crate::files::{Handle, Ino};
use crate::{Kernel, ThreadId};

/// A thread counts as a user of a file for so long after its call.
const RECENT: Duration = Duration::from_secs(1);
/// The calls that tell the content or the size of an open file. A hold in a write or a sync would often keep a lock, and stop all threads.
const READS: [Sysno; 7] = [
    Sysno::read,
    Sysno::readv,
    Sysno::pread64,
    Sysno::preadv,
    Sysno::preadv2,
    Sysno::lseek,
    Sysno::fstat,
];
/// The other calls that use the file of their first argument.
const WRITES: [Sysno; 9] = [
    Sysno::write,
    Sysno::writev,
    Sysno::pwrite64,
    Sysno::pwritev,
    Sysno::pwritev2,
    Sysno::ftruncate,
    Sysno::fallocate,
    Sysno::fsync,
    Sysno::fdatasync,
];

impl Kernel {
    /// Notes the file of the call that a thread has just made. Returns true if the call has read the content or the size of a
    /// file that another thread has recently used.
    pub(super) fn has_read_shared_file(&mut self, thread: ThreadId, call: u64) -> bool {
        let Some(call) = Sysno::new(call as usize) else { return false };
        let (Some(inode), now) = (self.file_of_call(thread, call), self.time()) else {
            return false;
        };
        let first = FileUsers { latest: (thread, now), other: None };
        let users = self.preemptions.file_users.entry(inode).or_insert(first);
        let (earlier, at) = std::mem::replace(&mut users.latest, (thread, now));
        if earlier != thread {
            users.other = Some(at);
        }
        READS.contains(&call) && users.other.is_some_and(|at| now < at + RECENT)
    }

    fn file_of_call(&self, thread: ThreadId, call: Sysno) -> Option<Ino> {
        (READS.contains(&call) || WRITES.contains(&call)).then_some(())?;
        let descriptor = self.threads[thread].first_argument as i32;
        let Ok(Object::File(file)) = self.descriptors.object(descriptor) else { return None };
        let Ok(Handle::Own(inode)) = self.files.handle(*file) else { return None };
        Some(*inode)
    }
}
