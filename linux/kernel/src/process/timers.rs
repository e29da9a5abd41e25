//! The timers of `setitimer(2)`, `timer_create(2)` and `timerfd_create(2)`.

use std::time::Duration;

use stormglass_machine::Time;

use super::ProcessId;
use super::signals::Info;
use super::usage::Consumer;
use crate::descriptors::ObjectId;
use crate::{Errno, Kernel, Result, ThreadId};

/// The name of a timer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Owner {
    /// One of the three timers of `setitimer(2)`. The first is also that of `alarm(2)`.
    Alarm(ProcessId, i32),
    /// A timer of `timer_create(2)`, with its number.
    Created(ProcessId, i32),
    Descriptor(ObjectId),
}

impl Owner {
    pub(super) fn process(self) -> Option<ProcessId> {
        match self {
            Owner::Alarm(process, _) | Owner::Created(process, _) => Some(process),
            Owner::Descriptor(_) => None,
        }
    }
}

pub(crate) struct Timer {
    pub(crate) owner: Owner,
    /// The clock of absolute times.
    pub(crate) clock: i32,
    /// The thread or the process whose processor time it follows, if any.
    pub(crate) consumer: Option<Consumer>,
    /// The signal of each expiry, and its thread if it is not for the process.
    signal: Option<(Info, Option<ThreadId>)>,
    /// The first expiry that is not counted yet.
    next: Option<Time>,
    /// The time by which that expiry precedes `next`. A program may set a time before the start of the run.
    overdue: Duration,
    /// Zero if it expires once.
    interval: Duration,
    /// Number of expiries since the last read, or since the last signal was sent.
    pub(crate) expiries: u64,
}

impl Timer {
    pub(crate) fn new(owner: Owner, clock: i32, signal: Option<(Info, Option<ThreadId>)>) -> Timer {
        let (overdue, interval) = (Duration::ZERO, Duration::ZERO);
        Timer { owner, clock, consumer: None, signal, next: None, overdue, interval, expiries: 0 }
    }

    pub(crate) fn following(self, consumer: Option<Consumer>) -> Timer {
        Timer { consumer, ..self }
    }

    /// Sets the first expiry and the interval.
    pub(crate) fn set(&mut self, next: Option<Time>, overdue: Duration, interval: Duration) {
        (self.next, self.overdue, self.interval, self.expiries) = (next, overdue, interval, 0);
    }

    /// The interval, and the time until the next expiry. That is zero if there is none.
    pub(crate) fn get(&self, now: Time) -> [Duration; 2] {
        let left = self.after(now).1.map_or(Duration::ZERO, |next| next.since(now));
        [self.interval, left]
    }

    /// The number of uncounted expiries until a time, and the first one after it.
    fn after(&self, now: Time) -> (u64, Option<Time>) {
        let Some(next) = self.next.filter(|next| *next <= now) else { return (0, self.next) };
        let (late, interval) =
            ((now.since(next) + self.overdue).as_nanos(), self.interval.as_nanos());
        let Some(missed) = late.checked_div(interval) else { return (1, None) };
        let since_last = Duration::from_nanos((late % interval) as u64);
        (missed as u64 + 1, Some(now + (self.interval - since_last)))
    }

    /// Takes the uncounted expiries until a time. Returns their number.
    fn advance(&mut self, now: Time) -> u64 {
        let (count, next) = self.after(now);
        (self.next, self.overdue) = (next, Duration::ZERO);
        count
    }

    /// The next expiry that has an effect. A descriptor that is ready already counts later ones at its read.
    fn deadline(&self) -> Option<Time> {
        let is_descriptor = matches!(self.owner, Owner::Descriptor(_));
        self.next.filter(|_| self.signal.is_some() || is_descriptor && self.expiries == 0)
    }
}

impl Kernel {
    pub(crate) fn timer(&mut self, owner: Owner) -> Result<&mut Timer> {
        self.timers.iter_mut().find(|timer| timer.owner == owner).ok_or(Errno::EINVAL)
    }

    pub(crate) fn remove_timer(&mut self, owner: Owner) {
        self.timers.retain(|timer| timer.owner != owner);
    }

    /// The ends of all waits and timers of its programs.
    #[doc(hidden)]
    pub fn deadlines(&self) -> impl Iterator<Item = Time> {
        self.threads.deadlines().chain(self.timers.iter().filter_map(Timer::deadline))
    }

    pub(crate) fn timer_deadline(&self) -> Option<Time> {
        self.timers
            .iter()
            .filter(|timer| timer.consumer.is_none())
            .filter_map(Timer::deadline)
            .min()
    }

    /// Carries out the expiries whose time has come, the earliest first.
    pub(crate) fn fire_timers(&mut self) {
        self.fire_processor_timers();
        let now = self.time();
        while let Some(due) = self.timer_deadline().filter(|due| *due <= now)
            && let Some(place) = self
                .timers
                .iter()
                .position(|it| it.consumer.is_none() && it.deadline() == Some(due))
        {
            self.fire(place);
        }
    }

    pub(super) fn fire_processor_timers(&mut self) {
        while let Some(place) = self.timers.iter().position(|it| {
            it.consumer.is_some()
                && it.deadline().is_some_and(|due| due <= self.time_for(it.consumer))
        }) {
            self.fire(place);
        }
    }

    /// True if a signal is due once threads have used more processor time.
    #[doc(hidden)]
    pub fn has_processor_timer(&self) -> bool {
        self.timers.iter().any(|timer| timer.consumer.is_some() && timer.deadline().is_some())
    }

    fn fire(&mut self, place: usize) {
        let now = self.time_for(self.timers[place].consumer);
        let timer = &mut self.timers[place];
        let count = timer.advance(now);
        match (timer.owner, timer.signal) {
            (Owner::Descriptor(id), _) => {
                timer.expiries = count;
                self.changed(id);
            }
            (Owner::Alarm(process, _), Some((info, _))) => self.send_signal(process, None, info),
            (owner @ Owner::Created(process, _), Some(signal)) => {
                let expiries = self.signal_expiries(process, signal, count);
                if let Ok(timer) = self.timer(owner) {
                    timer.expiries = expiries;
                }
            }
            (_, None) => unreachable!("a timer without an effect has no deadline"),
        }
    }

    /// Sends the signal of a created timer, or adds to the overruns of its pending one. Returns the number of
    /// expiries for which that signal stands.
    fn signal_expiries(
        &mut self,
        process: ProcessId,
        (mut info, thread): (Info, Option<ThreadId>),
        count: u64,
    ) -> u64 {
        // The first field holds the number of the timer, and above it the overruns.
        let add_overruns = |info: &mut Info, count: u64| {
            let overruns = (info.fields[0] >> 32).saturating_add(count).min(i32::MAX as u64);
            info.fields[0] = u64::from(info.fields[0] as u32) | overruns << 32;
            overruns + 1
        };
        let name = |info: &Info| (info.code, info.fields[0] as u32);
        let mut pending = self.processes[process].signals.pending.iter_mut();
        if let Some(pending) = pending.find(|pending| name(&pending.info) == name(&info)) {
            return add_overruns(&mut pending.info, count);
        }
        let expiries = add_overruns(&mut info, count - 1);
        if thread.is_none_or(|thread| !self.has_ended(thread)) {
            self.send_signal(process, thread, info);
        }
        expiries
    }

    /// True if the timer of a descriptor has expired since its last read.
    pub(crate) fn has_expired(&self, id: ObjectId) -> bool {
        self.timers.iter().any(|timer| timer.owner == Owner::Descriptor(id) && timer.expiries > 0)
    }

    /// Reads from a descriptor of `timerfd_create(2)`.
    pub(crate) fn read_timer(&mut self, id: ObjectId, into: &mut [u8]) -> Result<usize> {
        let (bytes, now) = (into.first_chunk_mut().ok_or(Errno::EINVAL)?, self.time());
        let timer = self.timer(Owner::Descriptor(id))?;
        match std::mem::take(&mut timer.expiries) + timer.advance(now) {
            0 => return Err(Errno::EAGAIN),
            expiries => *bytes = expiries.to_ne_bytes(),
        }
        Ok(size_of::<u64>())
    }
}
