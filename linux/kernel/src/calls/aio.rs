//! Asynchronous I/O of files: io_setup(2).
//!
//! `io_submit` carries out each request before it returns, as Linux does without `O_DIRECT`. So requests meet the faults of
//! ordinary reads, writes and syncs.

use std::collections::VecDeque;
use std::time::Duration;

use super::attempts::negated;
use super::maps;
use super::state::Event;
use super::{Call, Done, Stop, Sysno, Value, files, syncs};
use crate::descriptors::Object;
use crate::internal::Reason;
use crate::process::thread::Progress;
use crate::{Errno, PAGE, Result};

/// Most completed requests that wait in a context.
pub(crate) const MOST_REQUESTS: usize = 1 << 16;

/// `iocb`: the program's value, a key and flags of the transfer, the operation and its priority, the descriptor, the buffer
/// with its length and the offset, a reserved word, flags, and an event counter.
type Request = (u64, [i32; 2], [u16; 2], i32, (u64, u64, i64), u64, u32, i32);

const READ: u16 = 0;
const WRITE: u16 = 1;
const SYNC: u16 = 2;
const SYNC_DATA: u16 = 3;
const READ_VECTORS: u16 = 7;
const WRITE_VECTORS: u16 = 8;

/// The flag of a request that has an event counter.
const HAS_COUNTER: u32 = 1;

impl Call<'_> {
    fn completions(&mut self, context: u64) -> Result<&mut VecDeque<Event>> {
        self.kernel.process_mut().aio.get_mut(&context).ok_or(Errno::EINVAL)
    }

    /// Carries out the request whose pointer is at an address. Fails if it is invalid; other errors go into its event.
    fn submit(&mut self, context: u64, pointer: u64) -> Done {
        let at = self.memory.get(pointer)?;
        let (value, [_, modes], [operation, _], file, (buffer, length, offset), _, flags, counter) =
            self.memory.get::<Request>(at)?;
        let (length, has_counter) = (length as usize, flags & HAS_COUNTER != 0);
        if self.completions(context)?.len() == MOST_REQUESTS {
            return Err(Errno::EAGAIN.into());
        }
        if has_counter && !matches!(self.kernel.descriptors.object(counter)?, Object::Counter(_)) {
            return Err(Errno::EINVAL.into());
        }
        if !matches!(self.kernel.descriptors.object(file)?, Object::File(_)) {
            return self.lack("io_submit for other objects than files", Errno::EINVAL);
        }
        if modes & !(libc::RWF_HIPRI | libc::RWF_NOWAIT) != 0 {
            return self.lack("flags of io_submit", Errno::EOPNOTSUPP);
        }
        let (name, done) = match operation {
            READ => (Sysno::pread64, files::pread64(self, file, buffer, length, offset)),
            WRITE => (Sysno::pwrite64, files::pwrite64(self, file, buffer, length, offset)),
            SYNC | SYNC_DATA => (Sysno::fsync, syncs::fsync(self, file).map(|()| 0)),
            READ_VECTORS => (Sysno::preadv, files::preadv(self, file, buffer, length, offset)),
            WRITE_VECTORS => (Sysno::pwritev, files::pwritev(self, file, buffer, length, offset)),
            _ => return Err(Errno::EINVAL.into()),
        };
        let done = done.map(|count| count as i64);
        if self.kernel.file_calls.is_some() {
            self.note_file_call(
                name,
                [file as u64, buffer, length as u64, offset as u64, 0, 0],
                &done,
            );
        }
        let result = match done {
            Err(Stop::Error(error)) if error != Errno::EBADF => negated(error),
            done => done?,
        };
        self.completions(context)?.push_back((value, at, [result, 0]));
        self.kernel.wake_for(Reason::Completion, usize::MAX);
        if has_counter {
            self.kernel.write(counter, &1_u64.to_ne_bytes()).ok();
        }
        Ok(())
    }
}

pub(super) fn io_setup(call: &mut Call<'_>, size: u32, to: u64) -> Done {
    if call.memory.get::<u64>(to)? != 0 || size == 0 {
        return Err(Errno::EINVAL.into());
    }
    if size as usize > MOST_REQUESTS {
        return Err(Errno::EAGAIN.into());
    }
    // Libraries look for a ring of events at this address. They make the system call if they find zeros.
    let context =
        maps::mmap(call, 0, PAGE, libc::PROT_READ, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS, -1, 0)?;
    call.kernel.process_mut().aio.insert(context, VecDeque::new());
    Ok(call.memory.put(to, context)?)
}

pub(super) fn io_destroy(call: &mut Call<'_>, context: u64) -> Done {
    call.kernel.process_mut().aio.remove(&context).ok_or(Errno::EINVAL)?;
    call.kernel.wake_for(Reason::Completion, usize::MAX);
    Ok(call.memory.change(Sysno::munmap, [context, PAGE, 0, 0, 0, 0]).map(drop)?)
}

pub(super) fn io_submit(call: &mut Call<'_>, context: u64, count: i64, list: u64) -> Done<usize> {
    call.completions(context)?;
    for nth in call.progress.done..usize::try_from(count).or(Err(Errno::EINVAL))? {
        match call.submit(context, list.wrapping_add(8 * nth as u64)) {
            Err(Stop::Error(_)) if nth > 0 => break,
            submitted => submitted?,
        }
        // The next request meets its faults like a new call.
        (call.woken, call.progress) = (None, Progress { done: nth + 1, ..Progress::default() });
    }
    Ok(call.progress.done)
}

/// No request is ever in progress.
pub(super) fn io_cancel(_: &mut Call<'_>) -> Done {
    Err(Errno::EINVAL.into())
}

pub(super) fn io_getevents(
    call: &mut Call<'_>,
    context: u64,
    least: i64,
    most: i64,
    to: u64,
    timeout: u64,
) -> Done<usize> {
    let (timeout, ready) = (call.memory.timespec(timeout)?, call.completions(context)?.len());
    if !(0..=most).contains(&least) {
        return Err(Errno::EINVAL.into());
    }
    if ready < least as usize && !call.has_timed_out() && timeout != Some(Duration::ZERO) {
        call.admit_signals();
        return call.wait(Reason::Completion, timeout);
    }
    let count = ready.min(most as usize);
    for nth in 0..count {
        let event = call.completions(context)?[nth];
        call.memory.put(to + (nth * Event::SIZE) as u64, event)?;
    }
    call.completions(context)?.drain(..count);
    Ok(count)
}

pub(super) fn io_pgetevents(
    call: &mut Call<'_>,
    context: u64,
    least: i64,
    most: i64,
    to: u64,
    timeout: u64,
    signals: u64,
) -> Done<usize> {
    let [mask, size] = call.memory.get_optional::<[u64; 2]>(signals)?.unwrap_or_default();
    call.mask_signals(mask, size as usize)?;
    io_getevents(call, context, least, most, to, timeout)
}
