//! The supervisor of a node, which starts the first process again after a tolerated end.

use std::cell::Cell;
use std::time::Duration;

use stormglass_machine::Time;

use super::Program;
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
const LAST_LINES: usize = 3;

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
    last_error: Option<String>,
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

#[doc(hidden)]
impl<Q: 'static, A: 'static> Program<Q, A> {
    /// Number of the ends after which its first process was started again, since the node's start.
    pub fn ends(&self) -> u32 {
        self.restarts.count
    }

    /// The latest of those ends as the predicate of a sentence, if it was an error.
    pub fn last_error(&self) -> Option<&str> {
        self.restarts.last_error.as_deref()
    }

    /// A declared port at which it listens.
    pub fn opened_port(&self) -> Option<u16> {
        self.restarts.opened_port
    }

    /// A sentence about its first process, with the last output.
    pub fn condition(&self) -> String {
        let state = match (&self.end, &self.restarts.last_end) {
            (Some(end), _) => format!("it {end}, and stays down"),
            (None, Some(end)) => format!("after start {}, it {end}", self.restarts.count),
            (None, None) => "it is still running".to_owned(),
        };
        with_output(&state, self.output.latest(), LAST_LINES)
    }

    /// Notes a declared port that other nodes can reach. The one that it has noted before comes first.
    #[inline]
    pub(super) fn note_port(&mut self) {
        if let Some(running) = &mut self.running {
            let kernel = running.kernel();
            let is_open = |port: &u16| kernel.listeners_at(*port).any(|ip| !ip.is_loopback());
            let mut ports = self.restarts.opened_port.iter().chain(&self.boot.ports).copied();
            self.restarts.opened_port = ports.find(is_open);
        }
    }
}
