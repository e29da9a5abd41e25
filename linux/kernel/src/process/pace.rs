//! Lets time pass for threads that never wait.
//!
//! Calls take no virtual time. But a thread that polls in a loop needs other threads to run and the clock to
//! advance. So after many calls in one millisecond, calls get a cost, and the thread pauses to pay it.
//!
//! A thread that polls with very short sleeps, as Go's runtime does, would cause a step for each. So only the first
//! ones of a millisecond are exact. So would a thread that waits for a time which has come, as Ruby does until its clock is
//! past the end of a sleep. On Linux, such a wait takes up to [`SHORTEST_WAIT`], so few of them fit into a millisecond.

use std::time::Duration;

use stormglass_machine::Time;

/// Length of a pause, and of the period in which calls are counted.
pub(crate) const PAUSE: Duration = Duration::from_millis(1);
/// Number of calls in one period that cost nothing.
const FREE_CALLS: u32 = 10_000;
/// A wait with a shorter timeout is a poll. Linux rounds timeouts up by as much.
pub(crate) const SHORTEST_WAIT: Duration = Duration::from_micros(50);
/// Number of such sleeps in one period that last as long as they ask for.
const EXACT_NAPS: u32 = 2;
/// Number of successive periods with a pause that have room for equally many calls.
const EVEN_PERIODS: u32 = 32;

/// The kinds of calls, by the likelihood that a thread which repeats them only waits.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Activity {
    Work,
    /// A reading of a clock.
    Reading,
    /// A reading of a clock while another thread gives way. A busy loop then probably waits for that thread.
    ReadingAhead,
    /// A call that has found nothing to do.
    Poll,
    /// A wait whose timeout is over when it begins.
    ExpiredWait,
}

impl Activity {
    /// The number of free calls for which it counts, and its cost beyond them.
    #[inline]
    fn weights(self) -> (u32, u32) {
        match self {
            Activity::Work => (1, 1),
            Activity::Reading => (1, 10),
            Activity::ReadingAhead => (100, 500),
            Activity::Poll => (10, 50),
            Activity::ExpiredWait => (1000, 500),
        }
    }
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
    /// Number of successive periods before this one that have ended with a pause.
    pauses: u32,
    /// Number of sleeps that were shorter than [`SHORTEST_WAIT`].
    naps: u32,
    /// Number of calls of work that had a cost, since the last poll or period without a pause.
    busy: u32,
}

impl Pace {
    /// True if the next call costs nothing.
    #[inline]
    pub(crate) fn is_free(&self) -> bool {
        self.calls < FREE_CALLS
    }

    /// Counts a call that [is free](Pace::is_free).
    #[inline]
    pub(crate) fn count_free(&mut self, activity: Activity, now: Time) {
        if now >= self.until {
            self.advance(now);
        }
        self.calls += activity.weights().0;
    }

    /// Begins a new period, if the last one is over.
    #[inline]
    fn advance(&mut self, now: Time) {
        if now >= self.until || self.has_paused {
            let (calls, busy, pauses) = if self.has_paused {
                (FREE_CALLS, self.busy, self.pauses.wrapping_add(1))
            } else {
                (0, 0, 0)
            };
            *self = Pace {
                until: now + PAUSE,
                calls,
                busy,
                pauses,
                cost: first_cost(pauses),
                ..Pace::default()
            };
        }
    }

    /// Number of calls since the thread has last waited or polled. 0 while they are free.
    pub(crate) fn busy_calls(&self) -> u32 {
        if self.busy == 0 { 0 } else { self.busy.saturating_add(FREE_CALLS) }
    }

    /// The end of a sleep that begins now.
    pub(crate) fn end_of_sleep(&mut self, now: Time, span: Duration) -> Time {
        if span.is_zero() || span >= SHORTEST_WAIT {
            return now + span;
        }
        self.advance(now);
        self.naps += 1;
        if self.naps > EXACT_NAPS { self.until.max(now + span) } else { now + span }
    }

    /// Counts a call. Returns true if the thread must pause now.
    pub(crate) fn count(&mut self, activity: Activity, now: Time) -> bool {
        self.advance(now);
        let (calls, cost) = activity.weights();
        if self.calls < FREE_CALLS {
            self.calls += calls;
        } else {
            self.cost += cost;
            match activity {
                Activity::Work => self.busy = self.busy.saturating_add(1),
                Activity::Reading | Activity::ReadingAhead => {}
                Activity::Poll | Activity::ExpiredWait => self.busy = 0,
            }
        }
        self.has_paused = u128::from(self.cost) >= PAUSE.as_micros();
        self.has_paused
    }
}

/// The cost with which a period begins. It varies, or the clock would always tick at the same place of a loop. MySQL
/// waits for a tick between two certain readings.
#[inline]
fn first_cost(pauses: u32) -> u32 {
    pauses.saturating_sub(EVEN_PERIODS).wrapping_mul(37) % 101
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dozen_expired_waits_take_a_millisecond() {
        let mut pace = Pace::default();
        let first_pause = (1..).find(|_| pace.count(Activity::ExpiredWait, Time::ZERO));
        assert_eq!(first_pause, Some(12));
    }

    #[test]
    fn the_clock_ticks_at_each_place_of_a_loop_of_readings() {
        for length in 2..=12 {
            let (mut pace, mut now, mut has_ticked) =
                (Pace::default(), Time::ZERO, vec![false; length]);
            for place in (0..length).cycle().take(30_000) {
                if pace.count(Activity::Reading, now) {
                    (now, has_ticked[place]) = (now + PAUSE, true);
                }
            }
            assert!(!has_ticked.contains(&false), "{has_ticked:?}");
        }
    }
}
