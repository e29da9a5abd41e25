//! Creates, duplicates and closes descriptors.

use libc::{O_CLOEXEC, O_NONBLOCK};

use super::{Call, Done};
use crate::descriptors::Object;
use crate::descriptors::counters::Counter;
use crate::{Errno, Result};

impl Call<'_> {
    /// Applies `O_NONBLOCK` and `O_CLOEXEC` to a new descriptor. All calls have these values for their flags.
    pub(super) fn created(&mut self, descriptor: i32, flags: i32) -> Done<i32> {
        self.kernel.set_nonblocking(descriptor, flags & O_NONBLOCK != 0)?;
        self.kernel.set_close_on_exec(descriptor, flags & O_CLOEXEC != 0)?;
        Ok(descriptor)
    }
}

/// Fails with `EINVAL` if there are other flags than the known ones.
pub(super) fn check_flags(flags: i32, known: i32) -> Result<()> {
    if flags & !known == 0 { Ok(()) } else { Err(Errno::EINVAL) }
}

pub(super) fn close(call: &mut Call<'_>, descriptor: i32) -> Done {
    Ok(call.kernel.close(descriptor)?)
}

pub(super) fn close_range(call: &mut Call<'_>, first: u32, last: u32, flags: u32) -> Done {
    let range = first..=last;
    if range.is_empty() || flags & !(libc::CLOSE_RANGE_CLOEXEC | libc::CLOSE_RANGE_UNSHARE) != 0 {
        return Err(Errno::EINVAL.into());
    }
    let is_meant = |descriptor: i32| range.contains(&(descriptor as u32));
    if flags & libc::CLOSE_RANGE_CLOEXEC == 0 {
        call.kernel.close_where(|descriptor, _| is_meant(descriptor));
        return Ok(());
    }
    let table = call.kernel.descriptors.table.clone();
    for (descriptor, _) in table.entries().filter(|(descriptor, _)| is_meant(*descriptor)) {
        call.kernel.set_close_on_exec(descriptor, true)?;
    }
    Ok(())
}

pub(super) fn dup(call: &mut Call<'_>, descriptor: i32) -> Done<i32> {
    Ok(call.kernel.duplicate(descriptor)?)
}

pub(super) fn dup2(call: &mut Call<'_>, descriptor: i32, number: i32) -> Done<i32> {
    if descriptor == number {
        return Ok(call.kernel.descriptors.find(descriptor).map(|_| number)?);
    }
    dup3(call, descriptor, number, 0)
}

pub(super) fn dup3(call: &mut Call<'_>, descriptor: i32, number: i32, flags: i32) -> Done<i32> {
    check_flags(flags, O_CLOEXEC)?;
    if descriptor == number {
        return Err(Errno::EINVAL.into());
    }
    call.kernel.duplicate_to(descriptor, number)?;
    call.kernel.set_close_on_exec(number, flags != 0)?;
    Ok(number)
}

pub(super) fn pipe(call: &mut Call<'_>, to: u64) -> Done {
    pipe2(call, to, 0)
}

pub(super) fn pipe2(call: &mut Call<'_>, to: u64, flags: i32) -> Done {
    if flags & libc::O_DIRECT != 0 {
        return call.lack("pipe2(O_DIRECT)", Errno::EINVAL);
    }
    check_flags(flags, O_CLOEXEC | O_NONBLOCK)?;
    let (reader, writer) = call.kernel.pipe()?;
    let ends = [call.created(reader, flags)?, call.created(writer, flags)?];
    Ok(call.memory.put(to, ends)?)
}

pub(super) fn eventfd(call: &mut Call<'_>, value: u32) -> Done<i32> {
    eventfd2(call, value, 0)
}

pub(super) fn eventfd2(call: &mut Call<'_>, value: u32, flags: i32) -> Done<i32> {
    check_flags(flags, O_CLOEXEC | O_NONBLOCK | libc::EFD_SEMAPHORE)?;
    let counter = Counter { value: value.into(), is_semaphore: flags & libc::EFD_SEMAPHORE != 0 };
    let descriptor = call.kernel.open(Object::Counter(counter))?;
    call.created(descriptor, flags)
}
