//! The real file that holds the shared memory of a node.

use std::collections::BTreeMap;
use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;

use rustix::fs::{FallocateFlags, MemfdFlags, SeekFrom, fallocate, memfd_create, seek};

use crate::files::{Pages, WHOLE};
use crate::internal::PagePool;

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

/// No saved part crosses a multiple of this, so a hole that is filled changes few parts.
const BLOCK: u64 = 64 << 10;

/// The content of the file: the position and the bytes of each part that is no hole.
#[derive(Default)]
pub(super) struct Content(BTreeMap<u64, Vec<u8>>);

impl Content {
    /// Takes the present content. It writes only the pages that differ, so this process shares the others with its parent.
    pub(super) fn update(&mut self, file: &File) {
        let (mut earlier, mut buffer) = (std::mem::take(&mut self.0), vec![0; BLOCK as usize]);
        for Range { start, end } in parts(file) {
            let bytes = &mut buffer[..(end - start) as usize];
            file.read_exact_at(bytes, start).expect(NO_MEMORY);
            let mut saved = earlier.remove(&start).unwrap_or_default();
            saved.resize(bytes.len(), 0);
            let pages = saved.chunks_mut(PagePool::PAGE).zip(bytes.chunks(PagePool::PAGE));
            pages.filter(|(old, new)| old != new).for_each(|(old, new)| old.copy_from_slice(new));
            self.0.insert(start, saved);
        }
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

fn parts(file: &File) -> Vec<Range<u64>> {
    let (mut parts, mut end) = (Vec::new(), 0);
    while let Ok(start) = seek(file, SeekFrom::Data(end)) {
        end = seek(file, SeekFrom::Hole(start)).expect(NO_MEMORY);
        let blocks = start / BLOCK..end.div_ceil(BLOCK);
        parts.extend(blocks.map(|it| start.max(it * BLOCK)..end.min((it + 1) * BLOCK)));
    }
    parts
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

#[cfg(test)]
mod tests {
    use stormglass_machine::Rng;

    use super::*;

    #[test]
    fn an_updated_content_restores_the_same_bytes_and_holes() {
        let (window, mut rng) = (Window { file: create(), start: 0 }, Rng::new(0, "pages", 0));
        let state = || {
            let mut bytes = vec![0; 5 * BLOCK as usize];
            window.read(0, &mut bytes);
            (bytes, parts(&window.file))
        };
        let mut change = |byte| {
            let [written, cleared, length] = [4, 4, 1].map(|blocks| rng.below(blocks * BLOCK));
            window.write(written, &vec![byte; length as usize]);
            window.clear(cleared..cleared + length / 2);
        };
        let mut content = Content::default();
        for round in 1..50 {
            change(round);
            content.update(&window.file);
            let saved = state();
            change(u8::MAX);
            content.restore(window.file.clone());
            assert!(state() == saved, "round {round}");
        }
    }
}
