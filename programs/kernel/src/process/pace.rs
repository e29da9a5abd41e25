//! Lets time pass for threads that never wait.
//!
//! Calls take no virtual time. But a thread that polls in a loop needs other threads to run and the clock to
//! advance. So after many calls in one millisecond, calls get a cost, and the thread pauses to pay it.

use std::time::Duration;

use stormglass_machine::Time;

/// Length of a pause, and of the period in which calls are counted.
pub(crate) const PAUSE: Duration = Duration::from_millis(1);
/// Number of calls in one period that cost nothing.
const FREE_CALLS: u32 = 10_000;

/// The kinds of calls, by the likelihood that a thread which repeats them only waits.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Activity {
    Work,
    /// A reading of a clock.
    Reading,
    /// A call that has found nothing to do.
    Poll,
}

/// The recent calls of a thread.
#[derive(Default)]
pub(crate) struct Pace {
    /// The end of the period.
    until: Time,
    calls: u32,
    /// Cost of the calls beyond the free ones, in microseconds.
    cost: u32,
    /// The last period has ended with a pause.
    has_paused: bool,
}

impl Pace {
    /// True if the next call costs nothing.
    pub(crate) fn is_free(&self) -> bool {
        self.calls < FREE_CALLS
    }

    /// Counts a call. Returns true if the thread must pause now.
    pub(crate) fn count(&mut self, activity: Activity, now: Time) -> bool {
        if now >= self.until || self.has_paused {
            let calls = if self.has_paused { FREE_CALLS } else { 0 };
            *self = Pace { until: now + PAUSE, calls, cost: 0, has_paused: false };
        }
        let (calls, cost) = match activity {
            Activity::Work => (1, 1),
            Activity::Reading => (1, 10),
            Activity::Poll => (10, 50),
        };
        if self.calls < FREE_CALLS {
            self.calls += calls;
        } else {
            self.cost += cost;
        }
        self.has_paused = u128::from(self.cost) >= PAUSE.as_micros();
        self.has_paused
    }
}
