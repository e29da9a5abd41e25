//! Changes the address space of a process.

use std::ffi::CString;
use std::ops::Range;
use std::os::unix::ffi::OsStrExt as _;

use libc::{MAP_ANONYMOUS, MAP_PRIVATE, MAP_SHARED, MAP_SHARED_VALIDATE, MAP_TYPE, PROT_WRITE};
use stormglass_decoders::sanitizers::is_runtime;

use super::{Call, Done, Map, Source, Sysno, refuse};
use crate::descriptors::Object;
use crate::disk::state::Target;
use crate::files::{Mappable, O_ACCMODE, O_RDWR, O_WRONLY};
use crate::maps::{Mapping, REGION};
use crate::{Errno, PAGE, Result};

/// Flags that only ask for real memory.
const HINTS: i32 = libc::MAP_LOCKED | libc::MAP_POPULATE | libc::MAP_NONBLOCK;
const MADV_COLLAPSE: i32 = 25;

/// The arguments of `mmap(2)`, without the file.
#[derive(Clone, Copy)]
pub(super) struct Request {
    pub(super) address: u64,
    pub(super) length: u64,
    pub(super) protection: i32,
    pub(super) flags: i32,
    pub(super) offset: u64,
}

impl Request {
    fn of(self, source: Source<'_>) -> Map<'_> {
        let Request { address, length, protection, flags, offset } = self;
        Map { address, length, protection, flags, source, offset }
    }

    fn is_shared(self) -> bool {
        self.flags & MAP_TYPE == MAP_SHARED
    }
}

/// The addresses of the pages that hold so many bytes.
fn pages(address: u64, length: u64) -> Range<u64> {
    address..address.saturating_add(length.div_ceil(PAGE).saturating_mul(PAGE))
}

impl Call<'_> {
    /// Maps memory that the kernel does not track.
    fn map_private(&mut self, request: Request, source: Source<'_>) -> Result<u64> {
        let start = self.memory.map(&request.of(source))?;
        self.kernel.remove_mappings(pages(start, request.length));
        Ok(start)
    }

    /// Maps a part of a region of the memory file.
    pub(super) fn map_region(
        &mut self,
        request: Request,
        region: usize,
        file: Option<Target>,
        may_write: bool,
    ) -> Result<u64> {
        let Range { start: at, end } = pages(request.offset, request.length);
        if end > REGION {
            return Err(Errno::ENOMEM);
        }
        let (offset, flags) = (region as u64 * REGION + at, request.flags & !MAP_ANONYMOUS);
        let source = Source::Shared(self.kernel.memory_file());
        let start = self.memory.map(&Request { offset, flags, ..request }.of(source))?;
        let is_shared = request.is_shared();
        let mapping = Mapping { length: end - at, offset, is_shared, may_write, file };
        self.kernel.add_mapping(start, mapping);
        self.allow(mapping, request.protection);
        Ok(start)
    }

    /// Notes that a mapping has this protection now.
    fn allow(&mut self, mapping: Mapping, protection: i32) {
        if let Some(file) =
            mapping.file.filter(|_| mapping.is_shared && protection & PROT_WRITE != 0)
        {
            self.kernel.files.expect_stores(file.inode);
            self.kernel.write_back.has_stores |= !file.inode.is_volatile();
        }
    }

    /// Maps a file of the node, or new shared memory.
    fn map_shared(
        &mut self,
        request: Request,
        file: Option<Target>,
        may_write: bool,
    ) -> Result<u64> {
        let region = self.kernel.take_region(file.map(|file| file.inode))?;
        let result = self.map_region(request, region, file, may_write);
        self.kernel.release_region(region);
        result
    }

    fn map_zeros(&mut self, request: Request) -> Result<u64> {
        let request = Request { flags: request.flags | MAP_ANONYMOUS, offset: 0, ..request };
        match request.is_shared() {
            true => self.map_shared(request, None, true),
            false => self.map_private(request, Source::Zeros),
        }
    }

    fn map_file(&mut self, request: Request, descriptor: i32) -> Result<u64> {
        let file = match *self.kernel.descriptors.object(descriptor)? {
            Object::File(file) => file,
            Object::Zeros => return self.map_zeros(request),
            _ => return Err(Errno::ENODEV),
        };
        let access = self.kernel.files.flags(file)? & O_ACCMODE;
        let may_write = access == O_RDWR || !request.is_shared();
        if access == O_WRONLY || request.protection & PROT_WRITE != 0 && !may_write {
            return Err(Errno::EACCES);
        }
        match self.kernel.files.mappable(file)? {
            Mappable::Real(path) => {
                let path = CString::new(path.as_os_str().as_bytes()).map_err(|_| Errno::ENODEV)?;
                if request.protection & libc::PROT_EXEC != 0 && is_runtime(path.as_bytes()) {
                    self.kernel.set_sanitized(true);
                }
                self.map_private(request, Source::Real(&path))
            }
            Mappable::Bytes(bytes) => {
                let (bytes, files) = (bytes.to_vec(), &mut self.kernel.files);
                let copy = files.open_volatile();
                let target = Target::whole(copy, files.handle(copy)?.inode());
                let written = files.write(copy, &bytes);
                let mapped =
                    written.and_then(|_| self.map_shared(request, Some(target), may_write));
                self.kernel.files.close(copy).and(mapped)
            }
            Mappable::Inode(inode) => {
                self.map_shared(request, Some(Target::whole(file, inode)), may_write)
            }
        }
    }

    /// Carries out this call in the address space.
    fn pass_on(&mut self, name: Sysno) -> Result<u64> {
        self.memory.change(name, *self.arguments)
    }

    /// The mappings of regions at these addresses.
    fn mappings(&self, address: u64, length: u64) -> Result<Vec<Mapping>> {
        if !address.is_multiple_of(PAGE) {
            return Err(Errno::EINVAL);
        }
        Ok(self.kernel.mappings(pages(address, length)).map(|(_, mapping)| mapping).collect())
    }
}

pub(super) fn mmap(
    call: &mut Call<'_>,
    address: u64,
    length: u64,
    protection: i32,
    flags: i32,
    descriptor: i32,
    offset: u64,
) -> Done<u64> {
    let is_anonymous = flags & MAP_ANONYMOUS != 0;
    let kind = match flags & MAP_TYPE {
        _ if length == 0 || !offset.is_multiple_of(PAGE) => Err(Errno::EINVAL),
        // The node has no huge pages, and no persistent memory.
        _ if flags & libc::MAP_HUGETLB != 0 && is_anonymous => Err(Errno::ENOMEM),
        _ if flags & libc::MAP_HUGETLB != 0 => Err(Errno::EINVAL),
        _ if flags & libc::MAP_SYNC != 0 && !is_anonymous => Err(Errno::EOPNOTSUPP),
        MAP_SHARED_VALIDATE if !is_anonymous => Ok(MAP_SHARED),
        kind @ (MAP_SHARED | MAP_PRIVATE) => Ok(kind),
        _ => Err(Errno::EINVAL),
    }?;
    let flags = flags & !(HINTS | MAP_TYPE) | kind;
    let request = Request { address, length, protection, flags, offset };
    Ok(if is_anonymous { call.map_zeros(request) } else { call.map_file(request, descriptor) }?)
}

pub(super) fn brk(call: &mut Call<'_>) -> Done<u64> {
    Ok(call.pass_on(Sysno::brk)?)
}

pub(super) fn munmap(call: &mut Call<'_>, address: u64, length: u64) -> Done {
    call.pass_on(Sysno::munmap)?;
    call.kernel.remove_mappings(pages(address, length));
    Ok(())
}

pub(super) fn mprotect(call: &mut Call<'_>, address: u64, length: u64, protection: i32) -> Done {
    let mappings = call.mappings(address, length)?;
    if protection & PROT_WRITE != 0 && mappings.iter().any(|mapping| !mapping.may_write) {
        return Err(Errno::EACCES.into());
    }
    call.pass_on(Sysno::mprotect)?;
    mappings.into_iter().for_each(|mapping| call.allow(mapping, protection));
    Ok(())
}

pub(super) fn mremap(
    call: &mut Call<'_>,
    address: u64,
    old: u64,
    new: u64,
    flags: i32,
) -> Done<u64> {
    let length = pages(0, new).end;
    let moved = call.mappings(address, 1)?.pop().map(|first| Mapping { length, ..first });
    if moved.is_some_and(|moved| (moved.offset % REGION).saturating_add(length) > REGION) {
        return Err(Errno::ENOMEM.into());
    }
    let start = call.pass_on(Sysno::mremap)?;
    // The region outlives the old mapping.
    moved.iter().for_each(|moved| call.kernel.retain_region(moved.region()));
    if flags & libc::MREMAP_DONTUNMAP == 0 {
        call.kernel.remove_mappings(pages(address, old));
    }
    call.kernel.remove_mappings(pages(start, new));
    if let Some(moved) = moved {
        call.kernel.add_mapping(start, moved);
        call.kernel.release_region(moved.region());
    }
    Ok(start)
}

pub(super) fn madvise(call: &mut Call<'_>, address: u64, length: u64, advice: i32) -> Done {
    let mappings = call.mappings(address, length)?;
    match advice {
        libc::MADV_FREE if !mappings.is_empty() => return Err(Errno::EINVAL.into()),
        // Otherwise the content would depend on the free memory of the computer.
        libc::MADV_FREE | libc::MADV_DONTNEED | libc::MADV_DONTNEED_LOCKED => {
            let advice = libc::MADV_DONTNEED as u64;
            call.memory.change(Sysno::madvise, [address, length, advice, 0, 0, 0])?;
        }
        libc::MADV_DONTFORK | libc::MADV_DOFORK | libc::MADV_WIPEONFORK | libc::MADV_KEEPONFORK => {
            call.pass_on(Sysno::madvise)?;
        }
        libc::MADV_REMOVE if mappings.is_empty() => return Err(Errno::EINVAL.into()),
        libc::MADV_REMOVE if mappings.iter().any(|one| !one.is_shared || !one.may_write) => {
            return Err(Errno::EACCES.into());
        }
        libc::MADV_REMOVE => mappings.into_iter().for_each(|one| call.kernel.clear_mapping(one)),
        // These only change the speed, or core dumps.
        libc::MADV_NORMAL..=libc::MADV_WILLNEED
        | libc::MADV_MERGEABLE..=libc::MADV_DODUMP
        | libc::MADV_COLD..=libc::MADV_POPULATE_WRITE
        | MADV_COLLAPSE => {}
        libc::MADV_HWPOISON | libc::MADV_SOFT_OFFLINE => return Err(Errno::EPERM.into()),
        // Programs probe for the advice that a kernel knows.
        _ => return Err(Errno::EINVAL.into()),
    }
    Ok(())
}

pub(super) fn msync(call: &mut Call<'_>, address: u64, length: u64, flags: i32) -> Done {
    let both = libc::MS_SYNC | libc::MS_ASYNC;
    if flags & !(both | libc::MS_INVALIDATE) != 0 || flags & both == both {
        return Err(Errno::EINVAL.into());
    }
    let mappings = call.mappings(address, length)?;
    let written = mappings.iter().filter(|mapping| mapping.is_shared && mapping.may_write);
    let mut files = written.filter_map(Mapping::target).filter(|_| flags & libc::MS_SYNC != 0);
    let Some(mut all) = files.next() else { return Ok(()) };
    for other in files {
        if other.inode != all.inode {
            return refuse("msync of several files");
        }
        (all.start, all.end) = (all.start.min(other.start), all.end.max(other.end));
    }
    call.sync(all)
}

/// All pages are resident.
pub(super) fn mincore(call: &mut Call<'_>, address: u64, length: u64, to: u64) -> Done {
    if !address.is_multiple_of(PAGE) {
        return Err(Errno::EINVAL.into());
    }
    let (pages, resident) = (length.div_ceil(PAGE), [1; PAGE as usize]);
    for done in (0..pages).step_by(resident.len()) {
        call.memory.write(to + done, &resident[..(pages - done).min(PAGE) as usize])?;
    }
    Ok(())
}
