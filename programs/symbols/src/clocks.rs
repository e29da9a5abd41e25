//! Clocks, sleeps and random bytes.

use std::slice::from_raw_parts_mut;
use std::time::Duration;

use libc::{c_int, c_uint, c_void, clockid_t, time_t, timespec, timeval};
use stormglass_kernel::{Errno, Wait};
use stormglass_machine::Time;

use crate::calls::{ask, returned_int, symbols};
use crate::process::{is_simulated, pause};

/// Reads a clock. Nothing for those that measure how much a program computes: they stand still.
fn reading(clock: clockid_t) -> Time {
    match clock {
        libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => {
            ask(|kernel| kernel.wall())
        }
        libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID => Time::ZERO,
        _ => ask(|kernel| kernel.read_clock(libc::CLOCK_MONOTONIC).expect("it exists")),
    }
}

pub(crate) fn timespec_of(time: Time) -> timespec {
    let nanos = time.as_nanos();
    timespec { tv_sec: (nanos / 1_000_000_000) as i64, tv_nsec: (nanos % 1_000_000_000) as i64 }
}

/// The duration, if it is valid.
pub(crate) fn duration_of(time: timespec) -> Option<Duration> {
    let nanos = u32::try_from(time.tv_nsec).ok().filter(|nanos| *nanos < 1_000_000_000)?;
    Some(Duration::new(time.tv_sec.max(0) as u64, nanos))
}

/// Lets the calling thread sleep.
fn sleep_for(span: timespec) -> Result<(), Errno> {
    let span = duration_of(span).ok_or(Errno::EINVAL)?;
    let until = ask(|kernel| kernel.now()) + span;
    pause(Wait::Sleep, Some(until));
    Ok(())
}

symbols! {
    fn clock_gettime(clock: clockid_t, to: *mut timespec) -> c_int, if is_simulated() => {
        // SAFETY: the program passes room for a time.
        unsafe { to.write(timespec_of(reading(clock))) };
        0
    }

    fn clock_getres(clock: clockid_t, to: *mut timespec) -> c_int, if is_simulated() => {
        if !to.is_null() {
            // SAFETY: the program passes room for a time.
            unsafe { to.write(timespec { tv_sec: 0, tv_nsec: 1 }) };
        }
        0
    }

    fn gettimeofday(to: *mut timeval, zone: *mut c_void) -> c_int, if is_simulated() => {
        let timespec { tv_sec, tv_nsec } = timespec_of(reading(libc::CLOCK_REALTIME));
        // SAFETY: the program passes room for a time.
        unsafe { to.write(timeval { tv_sec, tv_usec: tv_nsec / 1000 }) };
        0
    }

    fn time(to: *mut time_t) -> time_t, if is_simulated() => {
        let seconds = timespec_of(reading(libc::CLOCK_REALTIME)).tv_sec;
        if !to.is_null() {
            // SAFETY: the program passes room for a time.
            unsafe { to.write(seconds) };
        }
        seconds
    }

    fn nanosleep(span: *const timespec, left: *mut timespec) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a time.
        returned_int(sleep_for(unsafe { span.read() }))
    }

    fn clock_nanosleep(
        clock: clockid_t,
        flags: c_int,
        span: *const timespec,
        left: *mut timespec,
    ) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a time.
        let mut span = unsafe { span.read() };
        if flags & libc::TIMER_ABSTIME != 0 {
            let Some(until) = duration_of(span) else { return Errno::EINVAL.0 };
            let until = Time::ZERO + until;
            span = timespec_of(Time::ZERO + until.since(reading(clock).min(until)));
        }
        sleep_for(span).map_or_else(|error| error.0, |()| 0)
    }

    fn usleep(micros: c_uint) -> c_int, if is_simulated() => {
        let nanos = i64::from(micros) * 1000;
        returned_int(sleep_for(timespec { tv_sec: nanos / 1_000_000_000, tv_nsec: nanos % 1_000_000_000 }))
    }

    fn getrandom(to: *mut c_void, length: usize, flags: c_uint) -> isize, if is_simulated() => {
        if length > 0 {
            // SAFETY: the program passes a valid buffer.
            let bytes = unsafe { from_raw_parts_mut(to.cast(), length) };
            ask(|kernel| kernel.fill_random(bytes));
        }
        length as isize
    }

    fn getentropy(to: *mut c_void, length: usize) -> c_int, if is_simulated() => {
        // SAFETY: the caller's.
        unsafe { getrandom(to, length, 0) };
        0
    }
}
