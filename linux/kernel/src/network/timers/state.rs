//! The timers of one connection.

use std::time::Duration;

use stormglass_machine::Time;

/// Time until the first repetition of a connect.
const FIRST_CONNECT: Duration = Duration::from_secs(1);
/// The shortest and the longest retransmission timeout of Linux.
pub(super) const SHORTEST: Duration = Duration::from_millis(200);
pub(super) const LONGEST: Duration = Duration::from_secs(120);
/// Time after which Linux gives up data, with its default of 15 retransmissions.
pub(super) const DEFAULT_TIMEOUT: Duration = Duration::from_millis(924_600);

/// The options of a socket that concern its timers.
#[derive(Clone, Copy, Default)]
pub(crate) struct Limits {
    pub(super) keepalive: Option<Keepalive>,
    pub(super) user_timeout: Option<Duration>,
    /// Number of repetitions of a connect.
    pub(super) repeats: u32,
}

#[derive(Clone, Copy)]
pub(super) struct Keepalive {
    pub(super) idle: Duration,
    pub(super) interval: Duration,
    pub(super) count: u32,
}

/// Attempts to get an answer, at intervals that double.
#[derive(Clone, Copy)]
pub(super) struct Backoff {
    /// The time of the next attempt.
    pub(super) next: Time,
    /// The interval before it.
    pub(super) wait: Duration,
    pub(super) gives_up: Time,
    /// The other side has had a chance to answer.
    pub(super) has_tried: bool,
}

impl Backoff {
    pub(super) fn new(now: Time, wait: Duration, timeout: Duration) -> Backoff {
        Backoff { next: now + wait, wait, gives_up: now + timeout, has_tried: false }
    }

    /// Plans the attempt after the one that is due. False if it is time to give up.
    fn advance(&mut self, now: Time) -> bool {
        if self.has_tried && now >= self.gives_up {
            return false;
        }
        // After a pause of the node, the other side still gets time for one answer.
        let last = if now < self.gives_up { self.gives_up } else { now + SHORTEST };
        (self.wait, self.has_tried) = ((self.wait * 2).min(LONGEST), true);
        self.next = (now + self.wait).min(last);
        true
    }
}

#[derive(Default)]
pub(crate) struct Timers {
    pub(crate) limits: Limits,
    /// Runs while a connect, data or a full window has no answer.
    pub(super) backoff: Option<Backoff>,
    /// Number of steps with a write since the last packet of the other side.
    pub(super) writes: u32,
    /// The arrival of that packet.
    pub(super) heard: Time,
    /// The time of the last packet of this side.
    pub(crate) sent: Time,
    /// Number of keepalive probes since then, and the time of the last one.
    pub(super) probes: u32,
    pub(super) probed: Time,
    /// The entry of the socket among the timers of the node.
    pub(super) armed: Option<Time>,
}

impl Timers {
    pub(crate) fn begin_connect(&mut self, now: Time) {
        let waits =
            std::iter::successors(Some(FIRST_CONNECT), |wait| Some((*wait * 2).min(LONGEST)));
        let total: Duration = waits.take(self.limits.repeats as usize + 1).sum();
        let timeout = self.limits.user_timeout.map_or(total, |timeout| timeout.min(total));
        let backoff = Backoff::new(now, FIRST_CONNECT.min(timeout), timeout);
        self.backoff = Some(Backoff { has_tried: true, ..backoff });
    }

    /// The time of the last packet in either direction.
    pub(crate) fn last_packet(&self) -> Time {
        self.heard.max(self.sent)
    }

    pub(super) fn next_keepalive(&self) -> Option<Time> {
        let Keepalive { idle, interval, .. } = self.limits.keepalive?;
        Some(if self.probes == 0 { self.heard + idle } else { self.probed + interval })
    }

    /// Handles the timers that are due. True if the socket sends a probe, false if it gives up.
    pub(super) fn fire(&mut self, now: Time, is_open: bool) -> bool {
        if let Some(backoff) = self.backoff.as_mut().filter(|backoff| backoff.next <= now) {
            return backoff.advance(now);
        }
        let Some(Keepalive { count, .. }) = self.limits.keepalive.filter(|_| is_open) else {
            return false;
        };
        let gives_up = match self.limits.user_timeout {
            Some(timeout) => self.probes > 0 && now >= self.heard + timeout,
            None => self.probes >= count,
        };
        (self.probes, self.probed) = (self.probes + 1, now);
        !gives_up
    }
}
