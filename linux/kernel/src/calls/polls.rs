//! Waits for any of several descriptors: epoll(7), poll(2) and select(2).

use std::time::Duration;

use super::descriptors::check_flags;
use super::{Call, Done, Memory, Value, signals};
use crate::descriptors::tables::MOST;
use crate::descriptors::{Object, ObjectId};
use crate::internal::Reason;
use crate::processor::{EpollEvent, PAUSES_BY_POLL};
use crate::{Errno, Interest, Kernel, Readiness, Reported, Result, ThreadId, Woken};

/// `pollfd`: the descriptor, and the wanted and the returned flags.
type Polled = (i32, u16, u16);

/// A timeout in milliseconds. A negative one never ends.
fn millis(timeout: i32) -> Option<Duration> {
    u64::try_from(timeout).ok().map(Duration::from_millis)
}

impl Call<'_> {
    /// Returns the number of ready descriptors. Waits if there are none, until the timeout is over.
    #[inline(always)]
    fn ready_or_wait(
        &mut self,
        count: usize,
        on: Reason,
        timeout: Option<Duration>,
    ) -> Done<usize> {
        let is_over = self.has_timed_out() || timeout == Some(Duration::ZERO);
        // Unlike `epoll_wait`, `poll` and `select` prefer a signal to their timeout.
        if count > 0 || is_over && on != Reason::Polled {
            return Ok(count);
        }
        self.admit_signals();
        if is_over && !self.is_interrupted() { Ok(0) } else { self.wait(on, timeout) }
    }

    /// Runs a wait that leaves the rest of its timeout at an address, in units of so many nanoseconds.
    fn updating(
        &mut self,
        (at, unit): (u64, u32),
        wait: impl FnOnce(&mut Self) -> Done<usize>,
    ) -> Done<usize> {
        let count = wait(self);
        if let Some(until) = self.progress.until
            && (count.is_ok() || self.is_interrupted())
        {
            let now = self.kernel.now();
            let left = until.since(now.min(until));
            self.memory.put(at, [left.as_secs(), (left.subsec_nanos() / unit).into()])?;
        }
        count
    }
}

impl Kernel {
    /// Writes at most so many events of an epoll set to an address. Returns their number.
    #[inline(always)]
    fn write_events(
        &mut self,
        epoll: ObjectId,
        events: u64,
        most: usize,
        memory: &mut dyn Memory,
    ) -> Result<usize> {
        self.report_events(epoll, most, |nth, Reported { readiness, data }| {
            let mut bytes = [0; EpollEvent::SIZE];
            EpollEvent::encode(&(readiness.0, Default::default(), data), &mut bytes);
            memory.write(events.saturating_add((nth * EpollEvent::SIZE) as u64), &bytes)
        })
    }

    /// The result of an `epoll_wait(2)` that finds events, also after a wait, or whose timeout is zero.
    #[inline(always)]
    pub(super) fn poll_at_once(
        &mut self,
        thread: ThreadId,
        &[epoll, events, most, timeout, ..]: &[u64; 6],
        memory: &mut dyn Memory,
    ) -> Option<Result<usize>> {
        let most @ 1.. = most as i32 else { return None };
        let id = self.descriptors.find(epoll as i32).ok()?;
        if let Some(progress) = &self.threads[thread].progress
            && (progress.held != Some((epoll as i32, id)) || self.woken(thread) == Woken::TimedOut)
        {
            return None;
        }
        let count = self.write_events(id, events, most as usize, memory);
        if count == Ok(0) && timeout as i32 != 0 {
            return None;
        }
        if self.threads[thread].progress.take().is_some() {
            self.release(id);
        }
        Some(count)
    }
}

pub(super) fn epoll_create(call: &mut Call<'_>, size: i32) -> Done<i32> {
    if size <= 0 { Err(Errno::EINVAL.into()) } else { epoll_create1(call, 0) }
}

pub(super) fn epoll_create1(call: &mut Call<'_>, flags: i32) -> Done<i32> {
    check_flags(flags, libc::EPOLL_CLOEXEC)?;
    let epoll = call.kernel.epoll()?;
    call.created(epoll, flags)
}

pub(super) fn epoll_ctl(
    call: &mut Call<'_>,
    epoll: i32,
    operation: i32,
    descriptor: i32,
    event: u64,
) -> Done {
    let Call { kernel, memory, .. } = call;
    // These are always ready.
    if let Ok(Object::File(_) | Object::Null) = kernel.descriptors.object(descriptor) {
        return Err(Errno::EPERM.into());
    }
    if kernel.descriptors.find(epoll).is_ok_and(|id| kernel.descriptors.find(descriptor) == Ok(id))
    {
        return Err(Errno::EINVAL.into());
    }
    let mut interest =
        || memory.get(event).map(|(events, _, data): EpollEvent| Interest { events, data });
    Ok(match operation {
        libc::EPOLL_CTL_ADD => kernel.watch(epoll, descriptor, interest()?),
        libc::EPOLL_CTL_MOD => kernel.change_watch(epoll, descriptor, interest()?),
        libc::EPOLL_CTL_DEL => kernel.unwatch(epoll, descriptor),
        _ => Err(Errno::EINVAL),
    }?)
}

pub(super) fn epoll_wait(
    call: &mut Call<'_>,
    epoll: i32,
    events: u64,
    most: i32,
    timeout: i32,
) -> Done<usize> {
    wait_for_events(call, epoll, events, most, millis(timeout))
}

pub(super) fn epoll_pwait(
    call: &mut Call<'_>,
    epoll: i32,
    events: u64,
    most: i32,
    timeout: i32,
    mask: u64,
    size: usize,
) -> Done<usize> {
    call.mask_signals(mask, size)?;
    epoll_wait(call, epoll, events, most, timeout)
}

pub(super) fn epoll_pwait2(
    call: &mut Call<'_>,
    epoll: i32,
    events: u64,
    most: i32,
    timeout: u64,
    mask: u64,
    size: usize,
) -> Done<usize> {
    let timeout = call.memory.timespec(timeout)?;
    call.mask_signals(mask, size)?;
    wait_for_events(call, epoll, events, most, timeout)
}

#[inline(always)]
fn wait_for_events(
    call: &mut Call<'_>,
    epoll: i32,
    events: u64,
    most: i32,
    timeout: Option<Duration>,
) -> Done<usize> {
    let most = usize::try_from(most).ok().filter(|most| *most > 0).ok_or(Errno::EINVAL)?;
    if call.has_timed_out() {
        return Ok(0);
    }
    let id = call.kernel.descriptors.find(epoll)?;
    let count = call.kernel.write_events(id, events, most, call.memory)?;
    if count > 0 {
        return Ok(count);
    }
    let change = call.hold(epoll)?;
    call.ready_or_wait(0, change, timeout)
}

pub(super) fn poll(call: &mut Call<'_>, list: u64, count: u32, timeout: i32) -> Done<usize> {
    wait_for_list(call, list, count, millis(timeout))
}

pub(super) fn ppoll(
    call: &mut Call<'_>,
    list: u64,
    count: u32,
    at: u64,
    mask: u64,
    size: usize,
) -> Done<usize> {
    if PAUSES_BY_POLL && (count, at, mask) == (0, 0, 0) {
        return signals::pause(call).map(|()| 0);
    }
    let timeout = call.memory.timespec(at)?;
    call.mask_signals(mask, size)?;
    call.updating((at, 1), |call| wait_for_list(call, list, count, timeout))
}

fn wait_for_list(
    call: &mut Call<'_>,
    list: u64,
    count: u32,
    timeout: Option<Duration>,
) -> Done<usize> {
    if count > MOST as u32 {
        return Err(Errno::EINVAL.into());
    }
    let mut ready = 0;
    for at in (list..=u64::MAX).step_by(Polled::SIZE).take(count as usize) {
        let (descriptor, wanted, before) = call.memory.get::<Polled>(at)?;
        let returned = match call.kernel.poll(descriptor) {
            _ if descriptor < 0 => 0,
            Ok(readiness) => readiness.wanted(wanted.into()).0 as u16,
            Err(_) => libc::POLLNVAL as u16,
        };
        if returned != before {
            call.memory.put::<Polled>(at, (descriptor, wanted, returned))?;
        }
        ready += usize::from(returned != 0);
    }
    call.ready_or_wait(ready, Reason::Polled, timeout)
}

pub(super) fn select(
    call: &mut Call<'_>,
    count: i32,
    reads: u64,
    writes: u64,
    errors: u64,
    at: u64,
) -> Done<usize> {
    let timeout = call.memory.timeval(at)?;
    call.updating((at, 1000), |call| wait_for_sets(call, count, [reads, writes, errors], timeout))
}

pub(super) fn pselect6(
    call: &mut Call<'_>,
    count: i32,
    reads: u64,
    writes: u64,
    errors: u64,
    at: u64,
    signals: u64,
) -> Done<usize> {
    let timeout = call.memory.timespec(at)?;
    let [mask, size] = call.memory.get_optional::<[u64; 2]>(signals)?.unwrap_or_default();
    call.mask_signals(mask, size as usize)?;
    call.updating((at, 1), |call| wait_for_sets(call, count, [reads, writes, errors], timeout))
}

fn wait_for_sets(
    call: &mut Call<'_>,
    count: i32,
    sets: [u64; 3],
    timeout: Option<Duration>,
) -> Done<usize> {
    if count < 0 {
        return Err(Errno::EINVAL.into());
    }
    // Linux reads no more of the sets than its table of descriptors has.
    let open = call.kernel.descriptors.table.entries().map(|(descriptor, _)| descriptor);
    let count =
        count.min((open.filter(|descriptor| *descriptor < count).last().unwrap_or(0) | 63) + 1);
    let wanted = [
        Readiness::IN | Readiness::HUP | Readiness::ERR,
        Readiness::OUT | Readiness::ERR,
        Readiness::PRI,
    ];
    let words =
        sets.into_iter().zip(wanted).filter(|(set, _)| *set != 0).flat_map(|(set, wanted)| {
            (0..count)
                .step_by(64)
                .map(move |first| (set.wrapping_add(first as u64 / 8), first, wanted))
        });
    let ready_bits =
        |call: &mut Call<'_>, (at, first, wanted): (u64, i32, Readiness)| -> Result<u64> {
            let (asked, mut ready) = (call.memory.get::<u64>(at)?, 0);
            for bit in (0..64.min(count - first)).filter(|bit| asked >> bit & 1 == 1) {
                ready |= u64::from(!(call.kernel.poll(first + bit)? & wanted).is_none()) << bit;
            }
            Ok(ready)
        };
    let mut ready = 0;
    for word in words.clone() {
        ready += ready_bits(call, word)?.count_ones() as usize;
    }
    // The sets are also the input of the next attempt.
    call.ready_or_wait(ready, Reason::Polled, timeout)?;
    for word in words {
        let bits = ready_bits(call, word)?;
        call.memory.put(word.0, bits)?;
    }
    Ok(ready)
}
