//! Clocks and sleeps.

use std::time::Duration;

use stormglass_machine::Time;

use super::{Call, Done};
use crate::internal::Reason;
use crate::{Errno, Kernel, Result, ThreadId};

/// The monotonic clock of programs at the start of a run. Go's runtime does not accept zero.
const UPTIME: Duration = Duration::from_secs(1000);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Clock {
    Wall,
    Monotonic,
    /// The processor time of a process or a thread.
    Processor,
}

impl Clock {
    pub(super) fn of(id: i32) -> Result<Clock> {
        match id {
            libc::CLOCK_REALTIME
            | libc::CLOCK_REALTIME_COARSE
            | libc::CLOCK_REALTIME_ALARM
            | libc::CLOCK_TAI => Ok(Clock::Wall),
            libc::CLOCK_MONOTONIC
            | libc::CLOCK_MONOTONIC_RAW
            | libc::CLOCK_MONOTONIC_COARSE
            | libc::CLOCK_BOOTTIME
            | libc::CLOCK_BOOTTIME_ALARM => Ok(Clock::Monotonic),
            libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID => Ok(Clock::Processor),
            // Negative numbers name a process or a thread, unless their low bits say that they name a device.
            ..0 if id & 3 != 3 => Ok(Clock::Processor),
            _ => Err(Errno::EINVAL),
        }
    }

    /// Like [`of`](Clock::of), for a timer or a sleep. Some clocks can only be read.
    pub(super) fn of_timer(id: i32) -> Result<Clock> {
        match id {
            libc::CLOCK_MONOTONIC_RAW
            | libc::CLOCK_REALTIME_COARSE
            | libc::CLOCK_MONOTONIC_COARSE => Err(Errno::EOPNOTSUPP),
            _ => Clock::of(id),
        }
    }
}

impl Kernel {
    /// Reads a clock of `clock_gettime(2)`. The monotonic ones are a fixed time ahead of [`now`](Kernel::now).
    #[inline]
    pub fn read_clock(&mut self, clock: i32) -> Result<Time> {
        self.computed += self.time_of_reading();
        Ok(match Clock::of(clock)? {
            Clock::Wall => self.wall(),
            Clock::Monotonic => self.now() + UPTIME,
            Clock::Processor => self.time_for(Some(self.consumer_of(clock)?)),
        })
    }

    /// Does the work of `clock_gettime(2)` for the running thread, if the call would return at once. A runtime
    /// reads the clock more often than it makes all other calls.
    #[inline]
    pub fn read_clock_at_once(&mut self, thread: ThreadId, clock: i32) -> Option<[u64; 2]> {
        if !self.is_reading_free()
            || !self.threads[thread].pace.is_free()
            || self.has_signal(thread)
        {
            return None;
        }
        let reading = self.read_clock(clock).ok()?;
        let (activity, now) = (self.activity_of_reading(), self.time());
        self.threads[thread].pace.count_free(activity, now);
        Some(timespec(reading.since(Time::ZERO)))
    }

    /// The monotonic clock and the wall clock of programs. This does not count as a reading.
    pub fn clocks(&self) -> [Duration; 2] {
        [self.uptime(), self.wall_time().since(Time::ZERO)]
    }

    /// The time since the node's boot, as programs see it.
    pub(crate) fn uptime(&self) -> Duration {
        self.time().since(Time::ZERO) + UPTIME
    }

    /// The time at which a clock will show a reading, if it is not set meanwhile. Not before the present.
    pub(super) fn time_of(&self, clock: Clock, reading: Duration) -> Time {
        self.time() + reading.saturating_sub(self.present(clock))
    }

    /// The value of a clock for timers. This does not count as a reading.
    pub(super) fn present(&self, clock: Clock) -> Duration {
        match clock {
            Clock::Wall => self.wall_time().since(Time::ZERO),
            _ => self.uptime(),
        }
    }
}

/// The fields of a `timespec`.
pub(super) fn timespec(span: Duration) -> [u64; 2] {
    [span.as_secs(), span.subsec_nanos().into()]
}

/// The fields of a `timeval`.
pub(super) fn timeval(span: Duration) -> [u64; 2] {
    [span.as_secs(), span.subsec_micros().into()]
}

pub(super) fn clock_gettime(call: &mut Call<'_>, clock: i32, to: u64) -> Done {
    let reading = call.kernel.read_clock(clock)?.since(Time::ZERO);
    Ok(call.memory.put(to, timespec(reading))?)
}

pub(super) fn clock_getres(call: &mut Call<'_>, clock: i32, to: u64) -> Done {
    Clock::of(clock)?;
    Ok(call.memory.put_optional(to, timespec(Duration::from_nanos(1)))?)
}

pub(super) fn gettimeofday(call: &mut Call<'_>, to: u64, zone: u64) -> Done {
    call.memory.put_optional(to, timeval(call.kernel.wall().since(Time::ZERO)))?;
    Ok(call.memory.put_optional(zone, [0_i32; 2])?)
}

pub(super) fn time(call: &mut Call<'_>, to: u64) -> Done<u64> {
    let seconds = call.kernel.wall().since(Time::ZERO).as_secs();
    call.memory.put_optional(to, seconds)?;
    Ok(seconds)
}

pub(super) fn times(call: &mut Call<'_>, to: u64) -> Done<u64> {
    // There are 100 ticks in a second.
    let (ticks, process) = (|time: Duration| time.as_millis() as u64 / 10, call.kernel.process());
    call.memory.put_optional(to, [ticks(process.used), 0, ticks(process.used_by_children), 0])?;
    Ok(ticks(call.kernel.uptime()))
}

pub(super) fn adjtimex(call: &mut Call<'_>, at: u64) -> Done<i32> {
    clock_adjtime(call, libc::CLOCK_REALTIME, at)
}

/// Describes a clock that no daemon synchronizes, since faults may give it any error.
pub(super) fn clock_adjtime(call: &mut Call<'_>, clock: i32, at: u64) -> Done<i32> {
    const LARGEST_ERROR: u64 = 16_000_000;
    const TOLERANCE: u64 = 500 << 16;
    if Clock::of(clock)? != Clock::Wall {
        return Err(Errno::EOPNOTSUPP.into());
    }
    let modes = call.memory.get::<u32>(at)?;
    if modes != 0 && modes != libc::ADJ_OFFSET_SS_READ {
        return call.lack("adjtimex", Errno::EPERM);
    }
    let head = [
        modes.into(),
        0,
        0,
        LARGEST_ERROR,
        LARGEST_ERROR,
        libc::STA_UNSYNC as u64,
        2,
        1,
        TOLERANCE,
    ];
    let (time, tick) = (timeval(call.kernel.wall().since(Time::ZERO)), 10_000_u64);
    call.memory.put(at, (head, time, tick, [0_u64; 14]))?;
    Ok(libc::TIME_ERROR)
}

pub(super) fn nanosleep(call: &mut Call<'_>, span: u64, left: u64) -> Done {
    clock_nanosleep(call, libc::CLOCK_MONOTONIC, 0, span, left)
}

pub(super) fn clock_nanosleep(
    call: &mut Call<'_>,
    clock: i32,
    flags: i32,
    span: u64,
    left: u64,
) -> Done {
    if call.has_timed_out() {
        return Ok(());
    }
    let (clock, now) = (Clock::of_timer(clock)?, call.kernel.time());
    if clock == Clock::Processor {
        return call.lack("clock_nanosleep by processor time", Errno::EOPNOTSUPP);
    }
    let is_absolute = flags & libc::TIMER_ABSTIME != 0;
    let until = match call.progress.until {
        Some(until) => until,
        None => {
            let span = call.memory.timespec(span)?.ok_or(Errno::EFAULT)?;
            match is_absolute {
                true => call.kernel.time_of(clock, span),
                false => call.caller().pace.end_of_sleep(now, span),
            }
        }
    };
    if !is_absolute && call.is_interrupted() {
        call.memory.put_optional(left, timespec(until.since(now)))?;
    }
    call.wait_until(Reason::Sleep, Some(until))
}
