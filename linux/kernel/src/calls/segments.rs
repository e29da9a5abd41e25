//! The calls for the shared memory of System V.

use super::maps::Request;
use super::{Call, Done, Sysno};
use crate::maps::REGION;
use crate::{Errno, PAGE};

const PERMISSIONS: u32 = 0o777;
/// In the mode of a segment that is removed.
const SHM_DEST: u32 = 0o1000;
const SHM_EXEC: i32 = 0o100_000;
/// Offset of the mode in `shmid_ds`.
const MODE: u64 = 20;

pub(super) fn shmget(call: &mut Call<'_>, key: i32, size: u64, flags: i32) -> Done<i32> {
    let (has, all) = (|flag| flags & flag == flag, &call.kernel.maps.segments.all);
    let error = match all.iter().find(|segment| key != libc::IPC_PRIVATE && segment.key == key) {
        Some(_) if has(libc::IPC_CREAT | libc::IPC_EXCL) => Errno::EEXIST,
        Some(segment) if size > segment.size => Errno::EINVAL,
        Some(segment) => return Ok(segment.id),
        None if key != libc::IPC_PRIVATE && !has(libc::IPC_CREAT) => Errno::ENOENT,
        None if size == 0 => Errno::EINVAL,
        None if size > REGION || has(libc::SHM_HUGETLB) => Errno::ENOMEM,
        None => return Ok(call.kernel.create_segment(key, size, flags as u32 & PERMISSIONS)?),
    };
    Err(error.into())
}

pub(super) fn shmat(call: &mut Call<'_>, id: i32, address: u64, flags: i32) -> Done<u64> {
    let segment = *call.kernel.maps.segments.get(id)?;
    let has = |flag| flags & flag != 0;
    let address = if has(libc::SHM_RND) { address / PAGE * PAGE } else { address };
    let place = match (address, has(libc::SHM_REMAP)) {
        (0, false) => 0,
        (0, true) => return Err(Errno::EINVAL.into()),
        (_, false) => libc::MAP_FIXED_NOREPLACE,
        (_, true) => libc::MAP_FIXED,
    };
    let may_write = !has(libc::SHM_RDONLY);
    let protection = libc::PROT_READ
        | if may_write { libc::PROT_WRITE } else { 0 }
        | if has(SHM_EXEC) { libc::PROT_EXEC } else { 0 };
    let flags = libc::MAP_SHARED | place;
    let request = Request { address, length: segment.size, protection, flags, offset: 0 };
    match call.map_region(request, segment.region, None, may_write) {
        Err(Errno::EEXIST) => Err(Errno::EINVAL.into()),
        result => Ok(result?),
    }
}

pub(super) fn shmdt(call: &mut Call<'_>, address: u64) -> Done {
    let first = call.kernel.mappings(address..address.saturating_add(1)).next();
    let offset = first.map(|(_, mapping)| mapping.offset);
    let mut segments = call.kernel.maps.segments.all.iter();
    let segment =
        *segments.find(|one| offset == Some(one.region as u64 * REGION)).ok_or(Errno::EINVAL)?;
    let parts = call.kernel.mappings(address..address + segment.size.next_multiple_of(PAGE));
    let parts: Vec<_> = parts.filter(|(_, part)| part.region() == segment.region).collect();
    for (start, part) in parts {
        call.memory.change(Sysno::munmap, [start, part.length, 0, 0, 0, 0])?;
        call.kernel.remove_mappings(start..start + part.length);
    }
    Ok(())
}

pub(super) fn shmctl(call: &mut Call<'_>, id: i32, command: i32, buffer: u64) -> Done {
    match command {
        libc::IPC_RMID => call.kernel.remove_segment(id)?,
        libc::IPC_SET => {
            let mode = call.memory.get::<u16>(buffer.wrapping_add(MODE))?;
            call.kernel.maps.segments.get(id)?.mode = u32::from(mode) & PERMISSIONS;
        }
        libc::IPC_STAT => {
            let segment = *call.kernel.maps.segments.get(id)?;
            let (user, group) = call.kernel.user();
            let mode = segment.mode | if segment.is_removed { SHM_DEST } else { 0 };
            let permissions = (segment.key, [user, group, user, group], mode, [0_u64; 3]);
            let (times, count) = ([0_i64; 3], call.kernel.attachments(segment));
            let status =
                (permissions, segment.size, times, [segment.creator, 0], count, [0_u64; 2]);
            call.memory.put(buffer, status)?;
        }
        libc::SHM_LOCK | libc::SHM_UNLOCK => drop(call.kernel.maps.segments.get(id)?),
        _ => return call.lack(&format!("shmctl({command})"), Errno::EINVAL),
    }
    Ok(())
}
