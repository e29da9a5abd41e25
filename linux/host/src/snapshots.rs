//! Continues the processes of a node in a copy of the simulator's process.
//!
//! Linux copies private memory on write. But a fork keeps the node's memory file and the file of its channels. Copies that
//! run one after the other reuse these files. A *detached* copy gets new ones, and moves all mappings there.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::fd::{AsFd as _, AsRawFd as _};
use std::os::unix::fs::FileExt as _;
use std::rc::Rc;

use libc::{MAP_FIXED, MAP_NORESERVE, MAP_PRIVATE, MAP_SHARED, PROT_EXEC, PROT_READ, PROT_WRITE};
use stormglass_kernel::calls::Sysno;

use crate::memory::PAGE;
use crate::protocol::CHANNELS_FILE;
use crate::real::{renew_memory_file, share_core};
use crate::stub::{MEMORY_FILE, Stub};
use crate::{Error, Processes};

#[doc(hidden)]
impl Processes {
    /// Prepares for copies of the simulator's process. In the original, the threads must never run again.
    pub fn freeze(&mut self) {
        for thread in self.threads.values() {
            let stub = &mut thread.space.borrow_mut().stub;
            if stub.is_borrowed() {
                continue;
            }
            // No copy could use these hundreds of mappings, and each would pay for them.
            stub.unmap_simulator();
            stub.flush();
        }
    }

    /// [`thaw`](Self::thaw) for copies that exist at the same time. They need different lanes from 1 on. Each real
    /// process is copied at its first use, so the original must outlive this copy.
    #[doc(hidden)]
    pub fn thaw_in(&mut self, lane: u32) -> Result<(), Error> {
        self.channels.move_to(lane);
        self.each_stub(Stub::borrow_from_snapshot)
    }

    /// Copies the real processes, in a copy of the simulator's process.
    pub fn thaw(&mut self) -> Result<(), Error> {
        self.each_stub(Stub::thaw_at_once)
    }

    /// Like [`thaw`](Self::thaw), after the memory file with this inode was renewed. The real processes move to the
    /// simulator's core, and join the process group that it leads.
    pub fn detach(&mut self, former_inode: u64) -> io::Result<()> {
        renew_memory_file(self.channels.file.as_fd())?;
        let simulator = fs::read_link("/proc/self")?;
        let path = |descriptor| format!("/proc/{}/fd/{descriptor}\0", simulator.display());
        let channels = path(self.channels.file.as_raw_fd());
        let memory = path(self.kernel.memory_file().as_raw_fd());
        self.each_stub(|stub| {
            // The original never uses its descriptors again, and its copy inherits them.
            stub.reopen(CHANNELS_FILE, &channels)?;
            stub.reopen(MEMORY_FILE, &memory)?;
            stub.thaw_at_once().map_err(io::Error::other)?;
            share_core(stub.id());
            stub.call(Sysno::setpgid, [0, std::process::id().into()]);
            stub.move_mappings(former_inode)?;
            stub.flush();
            stub.check().map_err(io::Error::other)
        })
    }

    fn each_stub<E>(&self, mut work: impl FnMut(&mut Stub) -> Result<(), E>) -> Result<(), E> {
        let mut seen = BTreeSet::new();
        let spaces = self.threads.values().map(|thread| &thread.space);
        let mut spaces = spaces.filter(|space| seen.insert(Rc::as_ptr(space)));
        spaces.try_for_each(|space| work(&mut space.borrow_mut().stub))
    }
}

impl Stub {
    fn thaw_at_once(&mut self) -> Result<(), Error> {
        self.borrow_from_snapshot()?;
        self.thaw();
        self.check()
    }

    /// Gives one of its descriptors to another file.
    fn reopen(&mut self, descriptor: u64, path: &str) -> io::Result<()> {
        let path = self.bytes(path.as_bytes());
        let file =
            self.try_call(Sysno::openat, [libc::AT_FDCWD as u64, path, libc::O_RDWR as u64])?;
        self.call(Sysno::dup3, [file, descriptor]);
        self.call(Sysno::close, [file]);
        Ok(())
    }

    /// Maps its memory file wherever it shows the former one.
    fn move_mappings(&mut self, former_inode: u64) -> io::Result<()> {
        let folder = self.folder_in_proc().ok_or(io::ErrorKind::NotFound)?.to_owned();
        let maps = fs::read(format!("{folder}/maps"))?;
        for line in String::from_utf8_lossy(&maps).lines() {
            let Some(mapping) = Mapping::read(line, former_inode) else { continue };
            let written = match mapping.is_shared {
                true => Vec::new(),
                false => written_pages(&folder, &mapping.range)?,
            };
            self.map_again(mapping, &written)?;
        }
        Ok(())
    }

    /// The other pages of a private mapping stay unwritten, since they must see later changes of the file.
    fn map_again(&mut self, mapping: Mapping, written: &[u64]) -> io::Result<()> {
        let Mapping { range: Range { start, end }, offset, protection, is_shared } = mapping;
        let (length, writable) = (end - start, (PROT_READ | PROT_WRITE) as u64);
        let mut contents = vec![[0; PAGE as usize]; written.len()];
        self.call(Sysno::mprotect, [start, length, writable]);
        if !written.iter().zip(&mut contents).all(|(page, content)| self.read(*page, content)) {
            return Err(io::ErrorKind::InvalidData.into());
        }
        let flags = MAP_FIXED | MAP_NORESERVE | if is_shared { MAP_SHARED } else { MAP_PRIVATE };
        self.call(Sysno::mmap, [start, length, writable, flags as u64, MEMORY_FILE, offset]);
        written.iter().zip(&contents).for_each(|(page, content)| self.write(*page, content));
        self.call(Sysno::mprotect, [start, length, protection]);
        Ok(())
    }
}

/// A line of `/proc/ID/maps`.
struct Mapping {
    range: Range<u64>,
    offset: u64,
    protection: u64,
    is_shared: bool,
}

impl Mapping {
    /// Returns nothing unless the line names the memory file with this inode.
    fn read(line: &str, inode: u64) -> Option<Mapping> {
        let words = Vec::from_iter(line.split_once(" /memfd:")?.0.split_ascii_whitespace());
        let [range, mode, offset, _device, number] = words[..] else { return None };
        let hexadecimal = |digits| u64::from_str_radix(digits, 16).ok();
        let (start, end) = range.split_once('-').filter(|_| number.parse() == Ok(inode))?;
        let rights = [('r', PROT_READ), ('w', PROT_WRITE), ('x', PROT_EXEC)];
        Some(Mapping {
            range: hexadecimal(start)?..hexadecimal(end)?,
            offset: hexadecimal(offset)?,
            protection: rights.iter().filter(|it| mode.contains(it.0)).map(|it| it.1 as u64).sum(),
            is_shared: mode.contains('s'),
        })
    }
}

/// The addresses of the pages of a private mapping that no longer show its file.
fn written_pages(folder: &str, range: &Range<u64>) -> io::Result<Vec<u64>> {
    const PRESENT_OR_SWAPPED: u64 = 0b11 << 62;
    const OF_FILE: u64 = 1 << 61;
    const ENTRY: usize = size_of::<u64>();
    let (pagemap, mut block) = (File::open(format!("{folder}/pagemap"))?, [[0; ENTRY]; 512]);
    let (mut written, mut page) = (Vec::new(), range.start);
    while page < range.end {
        let count = block.len().min(((range.end - page) / PAGE) as usize);
        pagemap.read_exact_at(block[..count].as_flattened_mut(), page / PAGE * ENTRY as u64)?;
        for entry in block[..count].iter().copied().map(u64::from_ne_bytes) {
            if entry & PRESENT_OR_SWAPPED != 0 && entry & OF_FILE == 0 {
                written.push(page);
            }
            page += PAGE;
        }
    }
    Ok(written)
}
