//! Makes changes of files durable.

use super::{Call, Done};
use crate::{DiskCall, Errno};

pub(super) fn fsync(call: &mut Call<'_>, descriptor: i32) -> Done {
    call.kernel.descriptors.find(descriptor)?;
    call.await_disk(descriptor, DiskCall::Sync)?;
    Ok(call.kernel.sync_file(descriptor)?)
}

pub(super) fn syncfs(call: &mut Call<'_>, descriptor: i32) -> Done {
    call.kernel.descriptors.find(descriptor)?;
    sync(call)
}

pub(super) fn sync(call: &mut Call<'_>) -> Done {
    call.kernel.sync();
    Ok(())
}

/// Makes nothing durable: it writes no metadata, and leaves the data in the cache of the disk.
pub(super) fn sync_file_range(
    call: &mut Call<'_>,
    descriptor: i32,
    offset: i64,
    length: i64,
    flags: u32,
) -> Done {
    call.kernel.descriptors.find(descriptor)?;
    let known = libc::SYNC_FILE_RANGE_WAIT_BEFORE
        | libc::SYNC_FILE_RANGE_WRITE
        | libc::SYNC_FILE_RANGE_WAIT_AFTER;
    if flags & !known != 0 || offset < 0 || length < 0 || offset.checked_add(length).is_none() {
        return Err(Errno::EINVAL.into());
    }
    call.kernel.file_of(descriptor)?;
    Ok(())
}
