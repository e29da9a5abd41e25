//! Lists the regions of a process for its `/proc/PID/maps`.

use std::ops::Range;

use libc::{PROT_EXEC, PROT_READ};
use stormglass_kernel::internal::{ListedRegion, RegionContent};
use stormglass_kernel::{Kernel, ProcessId};

use super::addresses::PAGE;
use super::{Purpose, Region, Space};
use crate::Processes;
use crate::protocol::VDSO;
use crate::thread::Thread;

impl Processes {
    /// Completes the file of a process that the running thread has just opened.
    #[cold]
    pub(crate) fn list_regions(&mut self, running: &Thread, process: ProcessId) {
        let mut threads = [running].into_iter().chain(self.threads.values().map(Box::as_ref));
        match threads.find(|thread| self.kernel.process_of(thread.id) == process) {
            Some(thread) => thread.space.borrow().list_regions(&mut self.kernel),
            None => self.kernel.list_regions(&[]),
        }
    }
}

impl Space {
    fn list_regions(&self, kernel: &mut Kernel) {
        let mut regions = self.regions.clone();
        let code = Region { protection: PROT_READ | PROT_EXEC, ..Region::default() };
        regions.insert(VDSO..VDSO + PAGE, code);
        let shown = regions.ranges().filter(|(_, region)| region.purpose != Purpose::Trampolines);
        let listed = shown.map(|(addresses, region)| ListedRegion {
            content: self.content_of(&addresses, region),
            addresses,
            protection: region.protection,
            is_shared: region.is_shared,
        });
        kernel.list_regions(&Vec::from_iter(listed));
    }

    fn content_of<'r>(&self, addresses: &Range<u64>, region: &'r Region) -> RegionContent<'r> {
        let offset = |base: &u64| addresses.start.wrapping_sub(*base);
        let has_end_of =
            |range: Range<u64>| !range.is_empty() && addresses.contains(&(range.end - 1));
        match (&region.file, &region.purpose) {
            (Some((path, base)), _) => RegionContent::Real(path, offset(base)),
            (_, Purpose::Copy(path, base)) => RegionContent::Copied(path, offset(base)),
            _ if addresses.start == VDSO => RegionContent::Vdso,
            _ if has_end_of(self.stack()) => RegionContent::Stack,
            _ if has_end_of(self.heap.clone()) => RegionContent::Heap,
            _ => RegionContent::Other,
        }
    }
}
