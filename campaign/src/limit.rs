//! Time limits and Ctrl-C.
//!
//! At a limit, loops begin no further run. The runs under way, and those for the last log, get some more time. Then they
//! are [cancelled](stormglass_simulator::internal::cancel).

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use stormglass_simulator::internal::cancel::{self, Scope};

use crate::clock::Stopwatch;

/// Time after a limit at which all work is cancelled.
const GRACE: Duration = Duration::from_secs(3);

/// Time for a seed or an attempt of the shrinker that is under way when its phase ends.
pub(crate) const LAST_RUN: Duration = Duration::from_secs(1);

/// A flag for Ctrl-C, and possibly a time limit.
#[derive(Clone, Copy, Debug)]
pub struct Limit {
    stop: &'static AtomicBool,
    watch: Stopwatch,
    pub(crate) time: Option<Duration>,
}

impl Limit {
    /// Starts the clock.
    pub fn new(stop: &'static AtomicBool, time: Option<Duration>) -> Limit {
        Limit { stop, watch: Stopwatch::start(), time }
    }

    /// A limit with the same start and another time, if this one has a time.
    #[must_use]
    pub fn map(self, change: impl FnOnce(Duration) -> Duration) -> Limit {
        Limit { time: self.time.map(change), ..self }
    }

    /// The time up to the limit.
    pub fn left(self) -> Option<Duration> {
        self.time.map(|time| time.saturating_sub(self.watch.elapsed()))
    }

    /// True once no further run should begin.
    pub fn is_reached(self) -> bool {
        self.stop.load(Ordering::Relaxed) || self.left() == Some(Duration::ZERO) || cancel::is_due()
    }

    /// The scope of this thread, which is also cancelled shortly after this limit.
    pub fn scope(self) -> Scope {
        let (last, stopped) = (self.map(|time| time.saturating_add(GRACE)), OnceLock::new());
        Scope::current().until(move || {
            last.left() == Some(Duration::ZERO)
                || self.stop.load(Ordering::Relaxed)
                    && stopped.get_or_init(Stopwatch::start).elapsed() >= GRACE
        })
    }
}
