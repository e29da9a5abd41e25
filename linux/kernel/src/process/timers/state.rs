//! One timer of a process.

use std::time::Duration;

use stormglass_machine::Time;

use crate::ThreadId;
use crate::descriptors::ObjectId;
use crate::process::ProcessId;
use crate::process::ids::Consumer;
use crate::process::signals::Info;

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
    pub(crate) fn process(self) -> Option<ProcessId> {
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
    pub(super) signal: Option<(Info, Option<ThreadId>)>,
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
    pub(super) fn advance(&mut self, now: Time) -> u64 {
        let (count, next) = self.after(now);
        (self.next, self.overdue) = (next, Duration::ZERO);
        count
    }

    /// The next expiry that has an effect. A descriptor that is ready already counts later ones at its read.
    pub(super) fn deadline(&self) -> Option<Time> {
        let is_descriptor = matches!(self.owner, Owner::Descriptor(_));
        self.next.filter(|_| self.signal.is_some() || is_descriptor && self.expiries == 0)
    }
}
