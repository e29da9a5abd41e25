use core::fmt;
use core::ops::{Add, Sub};
use core::time::Duration;

/// A point in time: nanoseconds since the origin of its clock.
///
/// Arithmetic saturates, so that no value in an untrusted log can cause an overflow.
///
/// ```
/// # use std::time::Duration;
/// # use stormglass_machine::Time;
/// let now = Time::ZERO + Duration::from_secs(2);
/// let lease_ends = now + Duration::from_millis(500);
/// assert_eq!(lease_ends.since(now), Duration::from_millis(500));
/// assert_eq!(now.since(lease_ends), Duration::ZERO);
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
pub struct Time(u64);

impl Time {
    /// The origin of the clock.
    pub const ZERO: Time = Time(0);
    /// The maximum, some 584 years after the origin. Stands for *never*.
    pub const MAX: Time = Time(u64::MAX);

    /// The time `nanos` nanoseconds after zero.
    #[inline]
    pub const fn from_nanos(nanos: u64) -> Time {
        Time(nanos)
    }

    /// Nanoseconds since zero.
    #[inline]
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// Duration since an earlier time. Zero if `earlier` is later.
    #[inline]
    pub const fn since(self, earlier: Time) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

/// The duration in nanoseconds, saturating.
#[inline]
const fn nanos(span: Duration) -> u64 {
    span.as_secs().saturating_mul(1_000_000_000).saturating_add(span.subsec_nanos() as u64)
}

impl Add<Duration> for Time {
    type Output = Time;

    #[inline]
    fn add(self, duration: Duration) -> Time {
        Time(self.0.saturating_add(nanos(duration)))
    }
}

impl Sub<Duration> for Time {
    type Output = Time;

    #[inline]
    fn sub(self, duration: Duration) -> Time {
        Time(self.0.saturating_sub(nanos(duration)))
    }
}

/// Prints the time since zero like a [`Duration`]: `12ms`, `1.25s`. Stories and reports use the same format.
impl fmt::Display for Time {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            0 => formatter.write_str("0s"),
            nanos => write!(formatter, "{:?}", Duration::from_nanos(nanos)),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::string::ToString;

    use super::*;

    #[test]
    fn arithmetic_saturates_at_both_ends() {
        assert_eq!(Time::MAX + Duration::MAX, Time::MAX);
        assert_eq!(Time::ZERO - Duration::from_nanos(1), Time::ZERO);
        assert_eq!(Time::ZERO.since(Time::MAX), Duration::ZERO);
    }

    #[test]
    fn prints_as_many_decimals_as_needed() {
        assert_eq!(Time::from_nanos(1_250_000_000).to_string(), "1.25s");
        assert_eq!(Time::from_nanos(1_250_001_000).to_string(), "1.250001s");
        assert_eq!(Time::from_nanos(7).to_string(), "7ns");
        assert_eq!(Time::ZERO.to_string(), "0s");
    }
}
