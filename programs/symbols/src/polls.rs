//! Waiting for descriptors: epoll, poll and event counters.

use std::slice::from_raw_parts_mut;
use std::time::Duration;

use libc::{c_int, c_uint, epoll_event, nfds_t, pollfd, sigset_t};
use stormglass_kernel::{Errno, Interest, Readiness, Reported, Result, Woken};
use stormglass_machine::Time;

use crate::calls::{ask, owns, returned_int, symbols};
use crate::process::{is_simulated, pause, with};

/// The end of a timeout in milliseconds; nothing if there is none.
fn until(timeout: c_int) -> Option<Time> {
    let timeout = Duration::from_millis(u64::try_from(timeout).ok()?);
    Some(ask(|kernel| kernel.now()) + timeout)
}

/// Waits until a watched descriptor is ready. Returns the number of events.
///
/// # Safety
///
/// There is room for `most` events.
unsafe fn wait_for(
    epoll: c_int,
    events: *mut epoll_event,
    most: c_int,
    timeout: c_int,
) -> Result<usize> {
    let most = usize::try_from(most).ok().filter(|most| *most > 0).ok_or(Errno::EINVAL)?;
    let until = (timeout != 0).then(|| until(timeout));
    loop {
        let count = with(|state| {
            let mut reported = std::mem::take(&mut state.reported);
            let found = state.kernel.ready_of(epoll, most, &mut reported);
            let count = reported.len();
            for (nth, Reported { readiness, data }) in reported.drain(..).enumerate() {
                // SAFETY: the caller's.
                unsafe { events.add(nth).write(epoll_event { events: readiness.0, u64: data }) };
            }
            state.reported = reported;
            found.map(|()| count)
        });
        let count = count.expect("only simulated threads wait")?;
        let Some(until) = until.filter(|_| count == 0) else { return Ok(count) };
        let change = ask(|kernel| kernel.change_of(epoll))?;
        if pause(change, until) == Woken::TimedOut {
            return Ok(0);
        }
    }
}

/// Sets the events of each entry. Returns the number of those that have any.
fn poll_all(entries: &mut [pollfd]) -> usize {
    ask(|kernel| {
        for entry in &mut *entries {
            let wanted = Readiness(entry.events as u32) | Readiness::ERR | Readiness::HUP;
            entry.revents = match kernel.is_closed(entry.fd) {
                true => libc::POLLNVAL,
                false => (kernel.readiness(entry.fd) & wanted).0 as libc::c_short,
            };
        }
    });
    entries.iter().filter(|entry| entry.revents != 0).count()
}

/// Waits for any of several descriptors.
fn wait_for_any(entries: &mut [pollfd], timeout: c_int) -> Result<usize> {
    let until = (timeout != 0).then(|| until(timeout));
    // Before the set is created, which might get the number of a closed descriptor.
    let mut count = poll_all(entries);
    let Some(until) = until.filter(|_| count == 0) else { return Ok(count) };
    let epoll = ask(|kernel| kernel.epoll())?;
    for entry in &*entries {
        // A descriptor that is named twice is watched once.
        let interest = Interest { events: entry.events as u32, data: 0 };
        let _ = ask(|kernel| kernel.watch(epoll, entry.fd, interest));
    }
    while count == 0 && pause(ask(|kernel| kernel.change_of(epoll))?, until) == Woken::Ready {
        count = poll_all(entries);
    }
    ask(|kernel| kernel.close(epoll))?;
    Ok(count)
}

symbols! {
    fn epoll_create1(flags: c_int) -> c_int, if is_simulated() => {
        returned_int(ask(|kernel| kernel.epoll()))
    }

    fn epoll_ctl(epoll: c_int, operation: c_int, descriptor: c_int, event: *mut epoll_event) -> c_int,
    if owns(epoll) => {
        // SAFETY: the program passes an event, unless it removes a descriptor.
        let interest = || unsafe { Interest { events: (*event).events, data: (*event).u64 } };
        returned_int(ask(|kernel| match operation {
            libc::EPOLL_CTL_ADD => kernel.watch(epoll, descriptor, interest()),
            libc::EPOLL_CTL_MOD => kernel.change_watch(epoll, descriptor, interest()),
            libc::EPOLL_CTL_DEL => kernel.unwatch(epoll, descriptor),
            _ => Err(Errno::EINVAL),
        }))
    }

    fn epoll_wait(epoll: c_int, events: *mut epoll_event, most: c_int, timeout: c_int) -> c_int,
    if owns(epoll) => {
        // SAFETY: the program passes a buffer for so many events.
        returned_int(unsafe { wait_for(epoll, events, most, timeout) })
    }

    fn epoll_pwait(
        epoll: c_int,
        events: *mut epoll_event,
        most: c_int,
        timeout: c_int,
        mask: *const sigset_t,
    ) -> c_int, if owns(epoll) => {
        // SAFETY: as above.
        returned_int(unsafe { wait_for(epoll, events, most, timeout) })
    }

    fn eventfd(value: c_uint, flags: c_int) -> c_int, if is_simulated() => {
        returned_int(ask(|kernel| {
            let counter = kernel.counter(value.into())?;
            kernel.set_nonblocking(counter, flags & libc::EFD_NONBLOCK != 0)?;
            Ok(counter)
        }))
    }

    /// Programs use the timeout of epoll then.
    fn timerfd_create(clock: c_int, flags: c_int) -> c_int, if is_simulated() => {
        returned_int::<()>(Err(Errno::ENOSYS))
    }

    fn poll(entries: *mut pollfd, count: nfds_t, timeout: c_int) -> c_int, if is_simulated() => {
        // SAFETY: the program passes so many entries.
        let entries = if count == 0 { &mut [] } else { unsafe { from_raw_parts_mut(entries, count as usize) } };
        returned_int(wait_for_any(entries, timeout))
    }
}
