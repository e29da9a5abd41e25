//! Timers that send signals or make descriptors ready.

use std::time::Duration;

use stormglass_machine::Time;

use super::clocks::{Clock, timespec, timeval};
use super::descriptors::check_flags;
use super::{Call, Done};
use crate::Errno;
use crate::descriptors::Object;
use crate::process::ids::Consumer;
use crate::process::signals::{Info, LAST_SIGNAL, SIGALRM};
use crate::process::timers::{Owner, Timer};

/// `sigevent`: the value, the signal, the kind of notification and the tid.
type Event = (u64, i32, i32, i32);

impl Call<'_> {
    /// Sets the interval and the first expiry of a timer. Returns the old ones.
    fn set_timer(
        &mut self,
        owner: Owner,
        [interval, first]: [Duration; 2],
        is_absolute: bool,
    ) -> Done<[Duration; 2]> {
        let Timer { clock, consumer, .. } = *self.kernel.timer(owner)?;
        let now = self.kernel.time_for(consumer);
        let present = match Clock::of(clock)? {
            _ if !is_absolute => Duration::ZERO,
            Clock::Processor => now.since(Time::ZERO),
            clock => self.kernel.present(clock),
        };
        let (next, overdue) = (now + first.saturating_sub(present), present.saturating_sub(first));
        let timer = self.kernel.timer(owner)?;
        let old = timer.get(now);
        match owner {
            _ if !first.is_zero() => timer.set(Some(next), overdue, interval),
            // Only a descriptor keeps the interval of a timer that is off.
            Owner::Descriptor(_) => timer.set(None, Duration::ZERO, interval),
            _ => timer.set(None, Duration::ZERO, Duration::ZERO),
        }
        self.kernel.fire_timers();
        Ok(old)
    }

    /// Sets a timer from an `itimerspec`, and writes the old one unless its address is 0.
    fn exchange_timer(&mut self, owner: Owner, flags: i32, new: u64, old: u64) -> Done {
        let interval = self.memory.timespec(new)?.ok_or(Errno::EFAULT)?;
        let first = self.memory.timespec(new + 16)?.unwrap_or_default();
        let before = self.set_timer(owner, [interval, first], flags & libc::TIMER_ABSTIME != 0)?;
        Ok(self.memory.put_optional(old, before.map(timespec))?)
    }

    fn get_timer(&mut self, owner: Owner) -> Done<[Duration; 2]> {
        let consumer = self.kernel.timer(owner)?.consumer;
        let now = self.kernel.time_for(consumer);
        Ok(self.kernel.timer(owner)?.get(now))
    }

    /// A timer of `setitimer`, which is created at its first use.
    fn alarm(&mut self, which: i32) -> Done<Owner> {
        let signal =
            *[SIGALRM, libc::SIGVTALRM, libc::SIGPROF].get(which as usize).ok_or(Errno::EINVAL)?;
        let process = self.kernel.processes.running;
        let owner = Owner::Alarm(process, which);
        if self.kernel.timer(owner).is_err() {
            let info = Info { signal, code: Info::SI_KERNEL, fields: [0; 2] };
            let timer = Timer::new(owner, libc::CLOCK_MONOTONIC, Some((info, None)));
            let consumer = (which != libc::ITIMER_REAL).then_some(Consumer::Process(process));
            self.kernel.timers.push(timer.following(consumer));
        }
        Ok(owner)
    }

    fn created_timer(&self, number: i32) -> Owner {
        Owner::Created(self.kernel.processes.running, number)
    }

    fn timer_of(&self, descriptor: i32) -> Done<Owner> {
        Ok(Owner::Descriptor(self.kernel.descriptors.find(descriptor)?))
    }
}

pub(super) fn alarm(call: &mut Call<'_>, seconds: u32) -> Done<u64> {
    let (owner, first) = (call.alarm(libc::ITIMER_REAL)?, Duration::from_secs(seconds.into()));
    let [_, left] = call.set_timer(owner, [Duration::ZERO, first], false)?;
    Ok((left + Duration::from_millis(500)).as_secs().max((!left.is_zero()).into()))
}

pub(super) fn getitimer(call: &mut Call<'_>, which: i32, to: u64) -> Done {
    let owner = call.alarm(which)?;
    let setting = call.get_timer(owner)?;
    Ok(call.memory.put(to, setting.map(timeval))?)
}

pub(super) fn setitimer(call: &mut Call<'_>, which: i32, new: u64, old: u64) -> Done {
    let mut setting = [Duration::ZERO; 2];
    if let Some(interval) = call.memory.timeval(new)?
        && let Some(first) = call.memory.timeval(new + 16)?
    {
        setting = [interval, first];
    }
    let owner = call.alarm(which)?;
    let before = call.set_timer(owner, setting, false)?;
    Ok(call.memory.put_optional(old, before.map(timeval))?)
}

pub(super) fn timer_create(call: &mut Call<'_>, clock: i32, event: u64, to: u64) -> Done {
    let consumer = (Clock::of_timer(clock)? == Clock::Processor)
        .then(|| call.kernel.consumer_of(clock))
        .transpose()?;
    let number = call.kernel.process().created_timers;
    let default = (number as u64, SIGALRM, libc::SIGEV_SIGNAL, 0);
    let (value, signal, kind, tid) = call.memory.get_optional::<Event>(event)?.unwrap_or(default);
    let info = Info { signal, code: Info::SI_TIMER, fields: [number as u64, value] };
    let signal = match kind {
        libc::SIGEV_NONE => None,
        _ if !(1..=LAST_SIGNAL).contains(&signal) => return Err(Errno::EINVAL.into()),
        libc::SIGEV_SIGNAL | libc::SIGEV_THREAD => Some((info, None)),
        libc::SIGEV_THREAD_ID => {
            let mut threads = call.kernel.process().threads.iter().copied();
            let thread = threads.find(|thread| call.kernel.tid(*thread) == tid);
            Some((info, Some(thread.ok_or(Errno::EINVAL)?)))
        }
        _ => return Err(Errno::EINVAL.into()),
    };
    call.memory.put(to, number)?;
    call.kernel.process_mut().created_timers += 1;
    let timer = Timer::new(call.created_timer(number), clock, signal).following(consumer);
    call.kernel.timers.push(timer);
    Ok(())
}

pub(super) fn timer_settime(
    call: &mut Call<'_>,
    number: i32,
    flags: i32,
    new: u64,
    old: u64,
) -> Done {
    call.exchange_timer(call.created_timer(number), flags, new, old)
}

pub(super) fn timer_gettime(call: &mut Call<'_>, number: i32, to: u64) -> Done {
    let setting = call.get_timer(call.created_timer(number))?;
    Ok(call.memory.put(to, setting.map(timespec))?)
}

pub(super) fn timer_getoverrun(call: &mut Call<'_>, number: i32) -> Done<u64> {
    let owner = call.created_timer(number);
    Ok(call.kernel.timer(owner)?.expiries.saturating_sub(1))
}

pub(super) fn timer_delete(call: &mut Call<'_>, number: i32) -> Done {
    let owner = call.created_timer(number);
    call.kernel.timer(owner)?;
    call.kernel.remove_timer(owner);
    Ok(())
}

pub(super) fn timerfd_create(call: &mut Call<'_>, clock: i32, flags: i32) -> Done<i32> {
    check_flags(flags, libc::TFD_CLOEXEC | libc::TFD_NONBLOCK)?;
    match clock {
        libc::CLOCK_REALTIME | libc::CLOCK_MONOTONIC | libc::CLOCK_BOOTTIME => {}
        libc::CLOCK_REALTIME_ALARM | libc::CLOCK_BOOTTIME_ALARM => return Err(Errno::EPERM.into()),
        _ => return Err(Errno::EINVAL.into()),
    }
    let descriptor = call.kernel.open(Object::Timer)?;
    let timer = Timer::new(call.timer_of(descriptor)?, clock, None);
    call.kernel.timers.push(timer);
    call.created(descriptor, flags)
}

pub(super) fn timerfd_settime(
    call: &mut Call<'_>,
    descriptor: i32,
    flags: i32,
    new: u64,
    old: u64,
) -> Done {
    if flags & libc::TFD_TIMER_CANCEL_ON_SET != 0 {
        return call.lack("TFD_TIMER_CANCEL_ON_SET", Errno::EINVAL);
    }
    check_flags(flags, libc::TFD_TIMER_ABSTIME)?;
    call.exchange_timer(call.timer_of(descriptor)?, flags, new, old)
}

pub(super) fn timerfd_gettime(call: &mut Call<'_>, descriptor: i32, to: u64) -> Done {
    let setting = call.get_timer(call.timer_of(descriptor)?)?;
    Ok(call.memory.put(to, setting.map(timespec))?)
}
