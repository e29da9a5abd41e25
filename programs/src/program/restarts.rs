//! The supervisor of a node, which starts the first process again after a tolerated end.

use std::cell::Cell;
use std::time::Duration;

use stormglass_machine::Time;

use crate::output::with_output;
use crate::running::End;

/// Time from an end to the next start.
const DELAY: Duration = Duration::from_millis(500);
/// With back-off, so many restarts have the usual delay. Then it doubles, up to [`LONGEST_DELAY`].
const PROMPT: u32 = 2;
pub(crate) const LONGEST_DELAY: Duration = Duration::from_secs(16);

/// A process that fails within this time has not managed to start.
const START: Duration = Duration::from_millis(500);

/// A delay in a crash loop is this fraction of the earlier ones. A server that can start again is then only that much late.
const SLOWDOWN: u32 = 8;

/// Number of lines of output in the description of an end.
pub(super) const LAST_LINES: usize = 3;

#[derive(Default)]
pub(crate) struct Restarts {
    /// The delay grows. That saves most starts of a program that never gets ready.
    pub(crate) backs_off: bool,
    /// The least delay after a restart that fails at once, with [`Programs::wait_out_outages`](crate::Programs::wait_out_outages).
    pub(crate) rest_of_outage: Cell<Option<Duration>>,
    /// The sum of the delays since a restart has last lived, without the waits for outages.
    looped: Duration,
    pub(crate) count: u32,
    pub(crate) last_end: Option<End>,
    /// That end with its output, if it was an error.
    pub(super) last_error: Option<String>,
    /// A declared port at which the present process listens.
    pub(super) opened_port: Option<u16>,
    /// The time of the latest or the next start.
    start: Time,
    /// One of the processes that have ended had managed to start.
    had_started: bool,
}

impl Restarts {
    /// Notes an end. Returns the time until the next start.
    pub(super) fn add(&mut self, end: End, output: &str, now: Time) -> Duration {
        self.last_error =
            (!end.is_success()).then(|| with_output(&end.to_string(), output, LAST_LINES));
        self.had_started = self.has_started(now) || end == End::Exited(0);
        (self.count, self.last_end) = (self.count + 1, Some(end));
        let doublings = if self.has_backed_off() { self.count - PROMPT } else { 0 };
        let mut delay = LONGEST_DELAY.min(DELAY * 2_u32.saturating_pow(doublings));
        let fails_at_once = self.count > 1 && self.last_error.is_some() && now < self.start + START;
        let looped = std::mem::take(&mut self.looped);
        if let Some(rest) = self.rest_of_outage.get().filter(|_| fails_at_once) {
            delay = delay.max(LONGEST_DELAY.min(looped / SLOWDOWN));
            (self.looped, delay) = (looped + delay, delay.max(rest));
        }
        self.start = now + delay;
        delay
    }

    /// Notes that the first start has not come yet.
    pub(super) fn postpone(&mut self, now: Time) {
        self.start = now;
    }

    pub(crate) fn has_backed_off(&self) -> bool {
        self.backs_off && self.count > PROMPT
    }

    /// True if a process has managed to start by this time, on a clock that began at zero.
    pub(crate) fn has_started(&self, now: Time) -> bool {
        self.had_started || now >= self.start + START
    }
}
