//! The real file that holds the shared memory of a node.

use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;

use rustix::fs::{FallocateFlags, MemfdFlags, SeekFrom, fallocate, memfd_create, seek};

use crate::files::{Pages, WHOLE};

/// Size of a region. No file is longer.
pub(crate) const REGION: u64 = WHOLE.end;
/// Most regions of a node.
pub(super) const MOST_REGIONS: usize = 1 << 16;

const NO_MEMORY: &str = "this computer has no room for the mapped files of a node";

/// Creates the file. It occupies no memory yet.
pub(super) fn create() -> Arc<File> {
    let file = File::from(memfd_create("stormglass", MemfdFlags::CLOEXEC).expect(NO_MEMORY));
    file.set_len(REGION * MOST_REGIONS as u64).expect(NO_MEMORY);
    Arc::new(file)
}

/// A region of the memory file.
#[derive(Debug)]
pub(super) struct Window {
    pub(super) file: Arc<File>,
    pub(super) start: u64,
}

impl Pages for Window {
    fn read(&self, at: u64, into: &mut [u8]) {
        self.file.read_exact_at(into, self.start + at).expect(NO_MEMORY);
    }

    fn write(&self, at: u64, data: &[u8]) {
        self.file.write_all_at(data, self.start + at).expect(NO_MEMORY);
    }

    fn clear(&self, Range { start, end }: Range<u64>) {
        let flags = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
        if start < end {
            fallocate(&self.file, flags, self.start + start, end - start).expect(NO_MEMORY);
        }
    }

    fn next_used(&self, at: u64) -> Option<u64> {
        Some(seek(&self.file, SeekFrom::Data(self.start + at)).ok()? - self.start)
    }
}
