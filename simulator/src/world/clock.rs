use std::time::Duration;

use stormglass_machine::{NodeId, Rng, Time};

/// Reading of all wall clocks at the start of a run, without their offsets: 2024-01-01 00:00:00
/// UTC.
const WALL_AT_START: u64 = 1_704_067_200_000_000_000;

/// The default [start date](crate::Scenario::start_date).
#[doc(hidden)]
pub const USUAL_START_DATE: Time = Time::from_nanos(WALL_AT_START);

/// The largest drift of a clock, in parts per million.
pub const MAX_DRIFT_PPM: i32 = 500_000;

/// A node's two clocks, as functions of true time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Clock {
    /// Offset of the wall clock without its drift, in nanoseconds.
    pub(crate) ahead_ns: i64,
    /// Drift of both clocks, in parts per million. Positive if they run fast.
    pub(crate) drift_ppm: i32,
    /// The part of `ahead_ns` that comes from the last clock step.
    pub(crate) stepped_ns: i64,
    /// Difference between the monotonic clock of this process and the time since the run began,
    /// modulo 2^64.
    pub(crate) origin_ns: u64,
}

const MILLION: u64 = 1_000_000;

/// Reading of the monotonic clock when a node's process starts for the nth time: zero in one life
/// of four, as with the driver, and anything up to twelve days otherwise, with every order of
/// magnitude equally likely.
///
/// A function of the seed, the node and the life. It is part of the fault-free run: clocks that
/// disagree are no fault, and a bug that needs them still shows when no deviation is left.
pub(crate) fn first_reading(seed: u64, node: NodeId, boot: u32) -> Time {
    let mut rng = Rng::new(seed, "monotonic clock", u64::from(node.0) << 32 | u64::from(boot));
    let milliseconds = match rng.below(4) {
        0 => 0,
        _ => rng.next_u64() >> rng.within(34..=63),
    };
    // Whole milliseconds are easier to read in a story.
    Time::from_nanos(milliseconds * MILLION)
}

impl Clock {
    /// The clocks of a node that show these readings at a true time.
    pub(crate) fn showing(now: Time, monotonic: Time, wall: Time) -> Clock {
        let now = now.as_nanos();
        let at_start = wall.as_nanos().wrapping_sub(now);
        Clock {
            ahead_ns: at_start.wrapping_sub(WALL_AT_START) as i64,
            origin_ns: monotonic.as_nanos().wrapping_sub(now),
            ..Clock::default()
        }
    }

    /// Moves the wall clock from the usual start date to this one.
    pub(crate) fn start_on(&mut self, date: Time) {
        let later = date.as_nanos().wrapping_sub(WALL_AT_START) as i64;
        self.ahead_ns = self.ahead_ns.saturating_add(later);
    }

    /// Starts the monotonic clock of a new process.
    pub(crate) fn restart(&mut self, now: Time, reading: Time) {
        self.origin_ns = reading.as_nanos().wrapping_sub(self.elapsed(now).as_nanos());
    }

    /// Reading of the monotonic clock at a true time.
    #[inline]
    pub(crate) fn monotonic(self, now: Time) -> Time {
        self.readings(now).0
    }

    /// Readings of the monotonic clock and of the wall clock at a true time.
    #[inline(always)]
    pub(crate) fn readings(self, now: Time) -> (Time, Time) {
        let elapsed = self.elapsed(now).as_nanos();
        let at_start = WALL_AT_START.saturating_add_signed(self.ahead_ns);
        let (monotonic, wall) =
            (elapsed.wrapping_add(self.origin_ns), at_start.saturating_add(elapsed));
        (Time::from_nanos(monotonic), Time::from_nanos(wall))
    }

    /// Time since the run began, as this clock measures it.
    #[inline]
    fn elapsed(self, now: Time) -> Time {
        if self.drift_ppm == 0 {
            return now;
        }
        // Exact, and in 64 bits: whole millions of nanoseconds first, then the rest.
        let (now, drift) = (now.as_nanos(), i64::from(self.drift_ppm));
        let (millions, rest) = ((now / MILLION) as i64, (now % MILLION) as i64);
        let gained = millions * drift + rest * drift / MILLION as i64;
        Time::from_nanos(now.saturating_add_signed(gained))
    }

    /// Reading of the wall clock at a true time.
    #[inline]
    pub(crate) fn wall(self, now: Time) -> Time {
        self.readings(now).1
    }

    /// Sets the wall clock to an offset from a clock that was never set.
    pub(crate) fn step(&mut self, ahead_ns: i64) {
        self.ahead_ns = self.ahead_ns.saturating_sub(self.stepped_ns).saturating_add(ahead_ns);
        self.stepped_ns = ahead_ns;
    }

    /// True duration of a duration on this clock. Rounded up, so that a timer is never early.
    #[inline]
    pub(crate) fn true_span(self, span: Duration) -> Duration {
        if self.drift_ppm == 0 {
            return span;
        }
        let rate = MILLION.saturating_add_signed(i64::from(self.drift_ppm));
        let scaled = span.as_nanos().saturating_mul(u128::from(MILLION));
        // A division of 128 bits is slow. Durations up to five hours need only 64.
        let longer = match u64::try_from(scaled) {
            Ok(scaled) => scaled.div_ceil(rate),
            Err(_) => u64::try_from(scaled.div_ceil(u128::from(rate))).unwrap_or(u64::MAX),
        };
        Duration::from_nanos(longer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fast_clock_fires_early_in_true_time_and_on_time_in_its_own() {
        let fast = Clock { drift_ppm: 100_000, ..Clock::default() };
        let span = fast.true_span(Duration::from_secs(11));
        assert_eq!(span, Duration::from_secs(10));
        assert_eq!(fast.monotonic(Time::ZERO + span), Time::ZERO + Duration::from_secs(11));
    }

    #[test]
    fn a_timer_never_fires_before_its_own_clock_shows_the_time() {
        for drift_ppm in [-MAX_DRIFT_PPM, -1, 1, 333, MAX_DRIFT_PPM] {
            let clock = Clock { drift_ppm, ..Clock::default() };
            for nanos in [1, 7, 1_000_003] {
                let span = Duration::from_nanos(nanos);
                let fires = Time::ZERO + clock.true_span(span);
                assert!(clock.monotonic(fires) >= Time::ZERO + span, "{drift_ppm} {nanos}");
            }
        }
    }

    #[test]
    fn drift_is_exact_whatever_the_time() {
        for drift_ppm in [-MAX_DRIFT_PPM, -3, 7, MAX_DRIFT_PPM] {
            for now in [0, 1, 999_999, 1_000_001, 86_400_000_000_123, 1 << 60] {
                let exact = now + now * i128::from(drift_ppm) / 1_000_000;
                let clock = Clock { drift_ppm, ..Clock::default() };
                let shown = clock.monotonic(Time::from_nanos(now as u64));
                assert_eq!(i128::from(shown.as_nanos()), exact, "{drift_ppm} {now}");
            }
        }
    }

    #[test]
    fn a_clock_can_show_any_readings() {
        let time = Time::from_nanos;
        for (monotonic, wall) in [(0, 9), (7, WALL_AT_START + 5), (1 << 60, 1 << 61)] {
            let clock = Clock::showing(time(9), time(monotonic), time(wall));
            assert_eq!(clock.monotonic(time(9)), time(monotonic));
            assert_eq!(clock.wall(time(9)), time(wall));
        }
    }

    #[test]
    fn the_offset_moves_the_wall_clock_only() {
        let behind = Clock { ahead_ns: -5, ..Clock::default() };
        let now = Time::from_nanos(9);
        assert_eq!(behind.monotonic(now), now);
        assert_eq!(Clock::default().wall(now).since(behind.wall(now)), Duration::from_nanos(5));
    }

    #[test]
    fn a_restart_moves_the_monotonic_clock_only_and_keeps_every_span() {
        let (started, later) = (Time::from_nanos(7_000_000), Time::from_nanos(9_000_003));
        for drift_ppm in [-MAX_DRIFT_PPM, 0, 7] {
            for reading in [Time::ZERO, Time::from_nanos(5), Time::from_nanos(1 << 50)] {
                let first = Clock { drift_ppm, ahead_ns: 3, ..Clock::default() };
                let mut second = first;
                second.restart(started, reading);
                assert_eq!(second.monotonic(started), reading);
                let span = |clock: Clock| clock.monotonic(later).since(clock.monotonic(started));
                assert_eq!(span(second), span(first));
                assert_eq!(second.wall(later), first.wall(later));
            }
        }
    }

    #[test]
    fn each_life_of_each_node_begins_at_a_reading_of_its_own() {
        let reading = |seed, node, boot| first_reading(seed, NodeId(node), boot);
        let lives =
            (0..1_000).map(|seed| [reading(seed, 0, 0), reading(seed, 1, 0), reading(seed, 0, 1)]);
        let (mut zero, mut differ, mut forward) = (0, 0, 0);
        for [first, neighbour, second] in lives {
            assert!(first <= Time::ZERO + Duration::from_secs(13 * 86_400));
            zero += u32::from(first == Time::ZERO);
            differ += u32::from(first != neighbour);
            forward += u32::from(second > first + Duration::from_secs(10));
        }
        assert!((200..=350).contains(&zero), "{zero}");
        assert!(differ > 850, "{differ}");
        assert!((200..=500).contains(&forward), "{forward}");
        assert_eq!(reading(7, 1, 2), reading(7, 1, 2));
    }

    #[test]
    fn a_step_moves_the_wall_clock_only_and_ends_what_an_earlier_one_did() {
        let (mut clock, now) = (Clock { ahead_ns: -5, ..Clock::default() }, Time::from_nanos(9));
        let usual = clock;
        clock.step(100);
        clock.step(30);
        assert_eq!(clock.monotonic(now), now);
        assert_eq!(clock.wall(now).since(usual.wall(now)), Duration::from_nanos(30));
        clock.step(-30);
        assert_eq!(usual.wall(now).since(clock.wall(now)), Duration::from_nanos(30));
        clock.step(0);
        assert_eq!(clock, usual);
    }
}
