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

/// The content of the file: the position and the bytes of each part that is no hole.
pub(super) struct Content(Vec<(u64, Vec<u8>)>);

impl Content {
    pub(super) fn of(file: &File) -> Content {
        let (mut parts, mut end) = (Vec::new(), 0);
        while let Ok(start) = seek(file, SeekFrom::Data(end)) {
            end = seek(file, SeekFrom::Hole(start)).expect(NO_MEMORY);
            let mut bytes = vec![0; (end - start) as usize];
            file.read_exact_at(&mut bytes, start).expect(NO_MEMORY);
            parts.push((start, bytes));
        }
        Content(parts)
    }

    /// Replaces the whole content of a file. Its mappings stay valid.
    pub(super) fn restore(&self, file: Arc<File>) {
        let (whole, mut end) = (Window { file, start: 0 }, 0);
        for (start, bytes) in &self.0 {
            whole.clear(end..*start);
            whole.write(*start, bytes);
            end = start + bytes.len() as u64;
        }
        whole.clear(end..REGION * MOST_REGIONS as u64);
    }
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
