//! Memory that processes share with each other, or with a file.

use std::fs::File;
use std::os::fd::{AsFd, BorrowedFd};

use rustix::fs::{MemfdFlags, memfd_create};

use crate::Kernel;

/// The mappings of a node.
#[derive(Default)]
pub(crate) struct Maps {
    file: Option<File>,
}

impl Kernel {
    /// The sparse file that holds the shared memory and the mapped files of this node.
    ///
    /// # Panics
    ///
    /// If the computer cannot create it.
    pub fn memory_file(&mut self) -> BorrowedFd<'_> {
        let create = || memfd_create("stormglass", MemfdFlags::CLOEXEC).expect("it can be created");
        File::as_fd(self.maps.file.get_or_insert_with(|| create().into()))
    }

    /// The place in the [memory file](Kernel::memory_file) that the running process has mapped at an
    /// address. `None` for private memory.
    pub fn shared_offset(&self, _address: u64) -> Option<u64> {
        None
    }
}
