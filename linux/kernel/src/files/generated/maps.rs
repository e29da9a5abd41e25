//! The files `maps` and `smaps` of a process: proc_pid_maps(5).
//!
//! The kernel tracks no private memory. So the owner of the address space [lists](Kernel::list_regions) its regions right
//! after a program has opened such a file.

use std::ops::Range;
use std::path::Path;

use super::computer::sizes;
use super::text;
use crate::files::lower::{Handle, Lower};
use crate::files::state::OpenedMaps;
use crate::files::{FileId, Status};
use crate::maps::REGION;
use crate::processor::SHOWS_DIRTY_PAGE;
use crate::{Kernel, PAGE, ProcessId, USED_MEMORY};

/// The name of a region begins after so many characters of its line.
const NAME_COLUMN: usize = 73;

/// A range of addresses that a process has mapped.
#[derive(Clone, Debug)]
#[doc(hidden)]
pub struct ListedRegion<'a> {
    pub addresses: Range<u64>,
    /// The `PROT_` flags.
    pub protection: i32,
    pub is_shared: bool,
    pub content: RegionContent<'a>,
}

/// The content of a [`ListedRegion`]. A file comes with the position at which the region begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum RegionContent<'a> {
    /// Zeros, or parts of the kernel's memory file.
    Other,
    Heap,
    Stack,
    Vdso,
    Real(&'a Path, u64),
    /// A copy of the file at this path of the node.
    Copied(&'a [u8], u64),
}

/// The last columns of a line.
#[derive(Default)]
struct Origin {
    offset: u64,
    /// The minor number of the device.
    minor: u32,
    inode: u64,
    name: String,
}

impl Origin {
    fn named(name: &str) -> Origin {
        Origin { name: name.to_owned(), ..Origin::default() }
    }
}

impl Kernel {
    /// Notes a file that a program has just opened, if it lists the regions of a process.
    pub(crate) fn note_if_maps(&mut self, file: FileId) -> Option<()> {
        let Ok(Handle::Lower(lower)) = self.files.handle(file) else { return None };
        let path = str::from_utf8(lower.path.strip_prefix(b"/proc/")?).ok()?;
        let has_sizes = path.ends_with("/smaps");
        (has_sizes || path.ends_with("/maps")).then_some(())?;
        let process = self.processes.find(path.split('/').next()?.parse().ok()?)?;
        let has_memory = !self.processes[process].threads.is_empty();
        self.opened_maps = has_memory.then_some(OpenedMaps { file, process, has_sizes });
        Some(())
    }

    /// The process whose `maps` or `smaps` the last call has opened.
    #[doc(hidden)]
    #[inline]
    pub fn opened_maps(&self) -> Option<ProcessId> {
        self.opened_maps.map(|opened| opened.process)
    }

    /// Gives the [opened](Kernel::opened_maps) file the regions of its process, in ascending order.
    #[doc(hidden)]
    pub fn list_regions(&mut self, regions: &[ListedRegion<'_>]) {
        let Some(OpenedMaps { file, process, has_sizes }) = self.opened_maps.take() else { return };
        let lines = regions.iter().map(|region| self.lines_of(process, region, has_sizes));
        let body = text(String::from_iter(lines));
        if let Ok(open) = self.files.file_mut(file)
            && let Handle::Lower(lower) = &open.handle
        {
            open.handle = Lower::new(&lower.path, body).into();
        }
    }

    /// The content of such a file until its regions are listed.
    pub(super) fn stack_lines(&self, process: ProcessId, has_sizes: bool) -> String {
        let stack = ListedRegion {
            addresses: self.processes[process].inherited.stack.clone(),
            protection: libc::PROT_READ | libc::PROT_WRITE,
            is_shared: false,
            content: RegionContent::Stack,
        };
        self.lines_of(process, &stack, has_sizes)
    }

    /// A region may have several mappings of the node's own files.
    fn lines_of(&self, process: ProcessId, region: &ListedRegion<'_>, has_sizes: bool) -> String {
        let (mut parts, mut start) = (Vec::new(), region.addresses.start);
        for (first, mapping) in self.mappings_of(process, region.addresses.clone()) {
            let (offset, end) = (mapping.offset % REGION, first + mapping.length);
            let origin = match mapping.file {
                Some(file) => self.origin_in(&Handle::Own(file.inode), offset),
                None => Origin { offset, ..Origin::named("/dev/zero (deleted)") },
            };
            parts.extend([(start..first, Origin::default()), (first..end, origin)]);
            start = end;
        }
        parts.push((start..region.addresses.end, self.origin_of(region.content)));
        parts.retain(|(addresses, _)| !addresses.is_empty());
        let describe = |(addresses, origin): (Range<u64>, Origin)| {
            let sizes = if has_sizes { sizes_of(region, &addresses) } else { String::new() };
            line(region, addresses, origin) + &sizes
        };
        parts.into_iter().map(describe).collect()
    }

    fn origin_of(&self, content: RegionContent<'_>) -> Origin {
        let (file, offset) = match content {
            RegionContent::Other => return Origin::default(),
            RegionContent::Heap => return Origin::named("[heap]"),
            RegionContent::Stack => return Origin::named("[stack]"),
            RegionContent::Vdso => return Origin::named("[vdso]"),
            RegionContent::Real(real, offset) => (self.file_for(real), offset),
            RegionContent::Copied(path, offset) => (self.files.at_path(path, None).ok(), offset),
        };
        let deleted = || Origin { offset, ..Origin::named(DELETED) };
        file.map_or_else(deleted, |file| self.origin_in(&file, offset))
    }

    fn origin_in(&self, file: &Handle, offset: u64) -> Origin {
        let name = match self.files.path_of(file) {
            Ok(path) => String::from_utf8_lossy(&path).replace('\n', "\\012"),
            Err(_) => DELETED.to_owned(),
        };
        match self.status(file) {
            Ok(Status { stat, minor, .. }) => Origin { offset, minor, inode: stat.inode.0, name },
            Err(_) => Origin { offset, name, ..Origin::default() },
        }
    }
}

/// The kernel keeps no name of a file that was removed.
const DELETED: &str = "/ (deleted)";

fn line(region: &ListedRegion<'_>, Range { start, end }: Range<u64>, origin: Origin) -> String {
    let Origin { offset, minor, inode, name } = origin;
    let rights = [(libc::PROT_READ, 'r'), (libc::PROT_WRITE, 'w'), (libc::PROT_EXEC, 'x')];
    let rights =
        rights.map(|(flag, letter)| if region.protection & flag == 0 { '-' } else { letter });
    let (rights, sharing) = (String::from_iter(rights), if region.is_shared { 's' } else { 'p' });
    let head =
        format!("{start:08x}-{end:08x} {rights}{sharing} {offset:08x} 00:{minor:02x} {inode} ");
    if name.is_empty() { head + "\n" } else { format!("{head:NAME_COLUMN$}{name}\n") }
}

/// The true sizes would differ between runs, so the stack has all memory that a process seems to use.
fn sizes_of(region: &ListedRegion<'_>, addresses: &Range<u64>) -> String {
    let is_writable = region.protection & libc::PROT_WRITE != 0;
    let (resident, dirty) = match region.content {
        RegionContent::Stack => (USED_MEMORY, 0),
        RegionContent::Other if SHOWS_DIRTY_PAGE && is_writable => (PAGE, PAGE),
        _ => (0, 0),
    };
    let size = addresses.end - addresses.start;
    sizes(&[("Size", size), ("Rss", resident), ("Shared_Dirty", dirty), ("Private_Dirty", 0)])
}
