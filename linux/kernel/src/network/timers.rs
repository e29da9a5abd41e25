//! The timers of TCP: repeated connects, keepalive, window probes, and the timeout of unanswered data.
//!
//! The simulated network retransmits segments itself, so there are no acknowledgements. Any packet of the other side
//! counts as one. If none arrives, a socket sends probes, which the network may lose, and gives up when Linux would.

use std::time::Duration;

use stormglass_machine::Time;

use super::options::{KEEP_ALIVE, KEEP_COUNT, KEEP_IDLE, KEEP_INTERVAL, SYN_COUNT, USER_TIMEOUT};
use super::streams::{Phase, Stream};
use super::wire::Notice;
use crate::descriptors::{ObjectId, Open};
use crate::kernel::earlier;
use crate::{Errno, Kernel};

/// Time until the first repetition of a connect.
const FIRST_CONNECT: Duration = Duration::from_secs(1);
/// The shortest and the longest retransmission timeout of Linux.
const SHORTEST: Duration = Duration::from_millis(200);
const LONGEST: Duration = Duration::from_secs(120);
/// Time after which Linux gives up data, with its default of 15 retransmissions.
const DEFAULT_TIMEOUT: Duration = Duration::from_millis(924_600);

/// The options of a socket that concern its timers.
#[derive(Clone, Copy, Default)]
pub(super) struct Limits {
    keepalive: Option<Keepalive>,
    user_timeout: Option<Duration>,
    /// Number of repetitions of a connect.
    repeats: u32,
}

#[derive(Clone, Copy)]
struct Keepalive {
    idle: Duration,
    interval: Duration,
    count: u32,
}

impl Limits {
    pub(super) fn of(open: &Open) -> Limits {
        let number = |name| open.option(name).expect("it has a default");
        let seconds = |name| Duration::from_secs(number(name).into());
        Limits {
            keepalive: open.is_on(KEEP_ALIVE).then(|| Keepalive {
                idle: seconds(KEEP_IDLE),
                interval: seconds(KEEP_INTERVAL),
                count: number(KEEP_COUNT),
            }),
            user_timeout: open.option(USER_TIMEOUT).map(|time| Duration::from_millis(time.into())),
            repeats: number(SYN_COUNT).min(127),
        }
    }

    /// The time after which unanswered data ends the connection.
    fn timeout(self) -> Duration {
        self.user_timeout.unwrap_or(DEFAULT_TIMEOUT)
    }
}

/// Attempts to get an answer, at intervals that double.
#[derive(Clone, Copy)]
struct Backoff {
    /// The time of the next attempt.
    next: Time,
    /// The interval before it.
    wait: Duration,
    gives_up: Time,
    /// The other side has had a chance to answer.
    has_tried: bool,
}

impl Backoff {
    fn new(now: Time, wait: Duration, timeout: Duration) -> Backoff {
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
pub(super) struct Timers {
    pub(super) limits: Limits,
    /// Runs while a connect, data or a full window has no answer.
    backoff: Option<Backoff>,
    /// Number of steps with a write since the last packet of the other side.
    writes: u32,
    /// The arrival of that packet.
    heard: Time,
    /// The time of the last packet of this side.
    pub(super) sent: Time,
    /// Number of keepalive probes since then, and the time of the last one.
    probes: u32,
    probed: Time,
    /// The entry of the socket among the timers of the node.
    armed: Option<Time>,
}

impl Timers {
    pub(super) fn begin_connect(&mut self, now: Time) {
        let waits =
            std::iter::successors(Some(FIRST_CONNECT), |wait| Some((*wait * 2).min(LONGEST)));
        let total: Duration = waits.take(self.limits.repeats as usize + 1).sum();
        let timeout = self.limits.user_timeout.map_or(total, |timeout| timeout.min(total));
        let backoff = Backoff::new(now, FIRST_CONNECT.min(timeout), timeout);
        self.backoff = Some(Backoff { has_tried: true, ..backoff });
    }

    /// The time of the last packet in either direction.
    pub(super) fn last_packet(&self) -> Time {
        self.heard.max(self.sent)
    }

    fn next_keepalive(&self) -> Option<Time> {
        let Keepalive { idle, interval, .. } = self.limits.keepalive?;
        Some(if self.probes == 0 { self.heard + idle } else { self.probed + interval })
    }

    /// Handles the timers that are due. True if the socket sends a probe, false if it gives up.
    fn fire(&mut self, now: Time, is_open: bool) -> bool {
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

impl Stream {
    /// Begins to wait for an answer to data, unless the socket waits already.
    #[inline(always)]
    pub(super) fn note_write(&mut self, now: Time, is_new_step: bool) {
        let is_full = self.room() == 0;
        let Timers { limits, backoff, writes, .. } = &mut self.timers;
        *writes += u32::from(is_new_step);
        let timeout = limits.timeout();
        let new = if is_full || limits.user_timeout.is_some() {
            // Linux, too, may delay an acknowledgement for so long.
            Backoff::new(now, SHORTEST.min(timeout / 4), timeout)
        } else if !self.is_service || *writes > 1 || self.is_forgotten {
            // An early probe would reveal a dead peer that has acknowledged the data, which Linux does not notice.
            Backoff { wait: SHORTEST, ..Backoff::new(now, timeout - LONGEST, timeout) }
        } else {
            // A single answer of a service counts as acknowledged, so that idle services have no timers.
            return;
        };
        if backoff.is_none_or(|old| !old.has_tried && new.next < old.next) {
            *backoff = Some(new);
        }
    }

    fn next_timer(&self) -> Option<Time> {
        let backoff = self.timers.backoff.map(|backoff| backoff.next);
        if self.phase == Phase::Connecting {
            return backoff;
        }
        let probe = earlier(backoff, self.timers.next_keepalive()).filter(|_| !self.is_internal());
        let late = self.input.late.as_ref().map(|(due, _)| *due);
        earlier(probe, late).filter(|_| self.is_connected())
    }
}

impl Kernel {
    /// The time of the next timer of TCP.
    pub fn network_deadline(&self) -> Option<Time> {
        earlier(self.network.timers.front().map(|(time, _)| *time), self.network.dns.deadline())
    }

    /// Sets the time of the network, and handles the timers that are due.
    pub(crate) fn expire_network_timers(&mut self, now: Time) {
        (self.network.now, self.network.is_stale) = (now, false);
        self.send_due_answers();
        while let Some(&(_, id)) = self.network.timers.front().filter(|(due, _)| *due <= now) {
            let stream = self.stream(id);
            if stream.receive_late(now) {
                self.note_answer(id);
                self.changed(id);
                continue;
            }
            let (is_open, names) = (stream.phase == Phase::Open, stream.names);
            match (stream.timers.fire(now, is_open), is_open) {
                (false, _) => self.break_stream(id, Some(Errno::ETIMEDOUT)),
                (true, true) => self.notify_peer(id, Notice::Probe, names.probe),
                (true, false) => self.notify_peer(id, Notice::Connect, names.connect_again),
            }
            self.arm(id);
        }
    }

    /// Restarts the timers after a packet of the other side.
    pub(super) fn note_answer(&mut self, id: ObjectId) {
        let now = self.network.now;
        let stream = self.stream(id);
        if stream.phase != Phase::Open {
            return;
        }
        let is_full = stream.room() == 0;
        stream.output.acknowledged = stream.output.written;
        let timers = &mut stream.timers;
        (timers.heard, timers.probes, timers.writes) = (now, 0, 0);
        // The probes of a full window go on, at longer intervals.
        timers.backoff = is_full.then(|| {
            let timeout = timers.limits.timeout();
            let tried = timers.backoff.filter(|old| old.has_tried);
            Backoff::new(now, tried.map_or(SHORTEST, |old| old.wait).min(timeout / 4), timeout)
        });
        self.arm(id);
    }

    /// Updates the entry of a socket among the timers of the node.
    pub(super) fn arm(&mut self, id: ObjectId) {
        let now = self.network.now;
        let stream = self.stream(id);
        let next = stream.next_timer().map(|next| next.max(now));
        let armed = std::mem::replace(&mut stream.timers.armed, next);
        if armed == next {
            return;
        }
        let timers = &mut self.network.timers;
        if let Some(armed) = armed
            && timers.pop_back_if(|last| *last == (armed, id)).is_none()
        {
            timers.remove(timers.partition_point(|timer| *timer < (armed, id)));
        }
        match next.map(|next| (next, id)) {
            Some(new) if timers.back().is_none_or(|last| *last < new) => timers.push_back(new),
            Some(new) => timers.insert(timers.partition_point(|timer| *timer < new), new),
            None => {}
        }
    }
}
