//! The settings of a scenario.

use std::time::Duration;

use crate::decisions::span::LONGEST;
use crate::faults::{Faults, LONGEST_DELAY};
use crate::world::clock::MAX_DRIFT_PPM;

/// Latencies, durations, bounds and allowed faults of a scenario.
///
/// ```
/// # use std::time::Duration;
/// # use stormglass_simulator::Settings;
/// // A slow network, and a minute of faults.
/// let settings = Settings {
///     latency: Duration::from_millis(80),
///     storm: Duration::from_secs(60),
///     ..Settings::default()
/// };
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Settings {
    /// Latency of a message in the fault-free run.
    pub latency: Duration,
    /// Duration of a flush in the fault-free run.
    pub flush: Duration,
    /// Duration of the fault phase, which begins with the run.
    pub storm: Duration,
    /// Duration of the recovery phase after it. No new faults begin, so that liveness properties
    /// can hold.
    pub calm: Duration,
    /// The most events of a run. More are a violation.
    pub max_events: u64,
    /// The allowed families of faults.
    pub faults: Faults,
    /// Time until a process that has stopped by itself starts again.
    pub restart: Duration,
    /// Allows faults that destroy more durable data than the scenario
    /// [tolerates](crate::Scenario::tolerates). Then only `always` properties are checked.
    pub beyond_tolerance: bool,
}

impl Default for Settings {
    /// 10 ms of latency, flushes without duration, a fault phase and a recovery phase of 10 s each,
    /// at most a million events, all faults within the tolerance, and a second until a stopped
    /// process starts again.
    fn default() -> Self {
        Settings {
            latency: Duration::from_millis(10),
            flush: Duration::ZERO,
            storm: Duration::from_secs(10),
            calm: Duration::from_secs(10),
            max_events: 1_000_000,
            faults: Faults::ALL,
            restart: Duration::from_secs(1),
            beyond_tolerance: false,
        }
    }
}

impl Settings {
    /// Checks that logs can express all drawn values: durations up to a year, and clocks that
    /// advance.
    pub(crate) fn assert_bounds(&self) {
        let Settings { latency, flush, storm, calm, restart, .. } = *self;
        let Faults { clock_offset, clock_step, .. } = self.faults;
        let delay = latency.saturating_mul(LONGEST_DELAY);
        let spans = [storm, calm, flush, restart, delay, clock_offset];
        assert!(
            spans.into_iter().all(|span| span <= LONGEST),
            "both phases, a flush, a restart, {LONGEST_DELAY} latencies and a clock's offset are each at most a year"
        );
        assert!(clock_step <= crate::ClockStep::LARGEST, "a clock steps by at most 50 years");
        assert!(
            self.faults.clock_drift_ppm <= MAX_DRIFT_PPM.unsigned_abs(),
            "a clock drifts by at most {MAX_DRIFT_PPM} parts per million"
        );
        assert!(self.faults.loss_ppm <= 1_000_000, "at most a million messages in a million");
    }

    /// Duration of the fault phase: the field [`storm`](Settings::storm).
    pub fn fault_phase(&self) -> Duration {
        self.storm
    }

    /// Duration of the recovery phase: the field [`calm`](Settings::calm).
    pub fn recovery_phase(&self) -> Duration {
        self.calm
    }

    /// Sets the duration of the fault phase.
    #[must_use]
    pub fn with_fault_phase(self, duration: Duration) -> Self {
        Settings { storm: duration, ..self }
    }

    /// Sets the duration of the recovery phase.
    #[must_use]
    pub fn with_recovery_phase(self, duration: Duration) -> Self {
        Settings { calm: duration, ..self }
    }

    /// Duration of a run: both phases.
    pub fn whole(&self) -> Duration {
        self.storm + self.calm
    }
}
