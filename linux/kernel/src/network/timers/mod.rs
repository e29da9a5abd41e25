//! The timers of TCP: repeated connects, keepalive, window probes, and the timeout of unanswered data.
//!
//! The simulated network retransmits segments itself, so there are no acknowledgements. Any packet of the other side
//! counts as one. If none arrives, a socket sends probes, which the network may lose, and gives up when Linux would.

mod state;

use std::time::Duration;

use stormglass_machine::Time;

use self::state::{Backoff, DEFAULT_TIMEOUT, Keepalive, LONGEST, SHORTEST};
pub(crate) use self::state::{Limits, Timers};
use super::options::{KEEP_ALIVE, KEEP_COUNT, KEEP_IDLE, KEEP_INTERVAL, SYN_COUNT, USER_TIMEOUT};
use super::streams::{Phase, Stream};
use super::wire::Notice;
use crate::descriptors::{ObjectId, Open};
use crate::process::threads::earlier;
use crate::{Errno, Kernel};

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
