//! The end of an attempt of a call: its wait, its interruption by a signal, or a pause after it.

use super::row::{CallRow, Role, Sigpipe};
use super::{Call, Done, Outcome, Stop, Sysno};
use crate::internal::Reason;
use crate::limits::Resource;
use crate::process::pace::{Activity, PAUSE, SHORTEST_WAIT};
use crate::process::signals::FORCED;
use crate::process::thread::Thread;
use crate::{Errno, Kernel, Result, ThreadId};

impl Kernel {
    /// True if the running thread continues at once after its call, with the same signal mask.
    #[inline(always)]
    pub(super) fn returns_plainly(&self, thread: ThreadId) -> bool {
        let Thread { has_ended, saved_mask, pace, .. } = &self.threads[thread];
        !has_ended && saved_mask.is_none() && pace.is_free() && self.process().stopped.is_none()
    }

    /// Counts a call that [returns plainly](Kernel::returns_plainly) with this value.
    #[inline(always)]
    pub(super) fn count_plain_call(&mut self, thread: ThreadId, name: Sysno, value: i64) {
        if let Some(activity) = self.activity(name, value) {
            let now = self.time();
            self.threads[thread].pace.count_free(activity, now);
        }
    }

    /// The kind of a call that has returned this value. `None` if it does not count.
    #[inline(always)]
    fn activity(&self, name: Sysno, value: i64) -> Option<Activity> {
        Some(match CallRow::of(name).role {
            Role::Allocation => return None,
            Role::Clock => self.activity_of_reading(),
            _ if name == Sysno::sched_yield || value == negated(Errno::EAGAIN) => Activity::Poll,
            role if value == 0 && (role == Role::Poll || name == Sysno::wait4) => Activity::Poll,
            _ => Activity::Work,
        })
    }

    /// The kind of a reading of a clock. The logs of releases whose work took no time have only one kind.
    #[inline(always)]
    pub(super) fn activity_of_reading(&self) -> Activity {
        let is_ahead = self.times_work() && self.has_given_way();
        if is_ahead { Activity::ReadingAhead } else { Activity::Reading }
    }
}

impl Call<'_> {
    /// The state of the calling thread.
    #[inline]
    pub(super) fn caller(&mut self) -> &mut Thread {
        &mut self.kernel.threads[self.thread]
    }

    /// True if the thread has a handler to run, so that the call fails in place of its next wait.
    pub(super) fn is_interrupted(&self) -> bool {
        self.kernel.has_signal(self.thread) && self.kernel.next_action(self.thread).is_some()
    }

    /// Uses the signal mask at an address until the call returns, unless the address is 0. A call that finds
    /// something ready leaves the pending signals alone; any other must [admit](Call::admit_signals) them.
    pub(super) fn mask_signals(&mut self, address: u64, size: usize) -> Result<()> {
        if self.is_first() && address != 0 {
            let mask = self.signal_set(address, size)?;
            self.caller().saved_mask = Some(self.caller().mask);
            self.caller().mask = mask & !FORCED;
        }
        Ok(())
    }

    /// Lets the pending signals take effect that the mask of this call does not block.
    #[inline(always)]
    pub(super) fn admit_signals(&mut self) {
        if self.caller().saved_mask.is_some() {
            self.kernel.route_signals(self.kernel.processes.running);
        }
    }

    /// Reads a set of signals.
    pub(super) fn signal_set(&mut self, address: u64, size: usize) -> Result<u64> {
        if size == size_of::<u64>() { self.memory.get(address) } else { Err(Errno::EINVAL) }
    }

    /// Ends an attempt with the result of its function.
    #[inline(always)]
    pub(super) fn conclude(&mut self, name: Sysno, done: Done<i64>) -> Outcome {
        let value = match done {
            Ok(value) => value,
            Err(Stop::Error(error)) => negated(error),
            Err(Stop::Wait(on)) if !self.progress.is_interrupted && !self.caller().has_ended => {
                return if self.waits(name, on) { Outcome::Waits } else { self.interrupt(name) };
            }
            _ => return self.conclude_rarely(name, done),
        };
        let is_plain = self.kernel.returns_plainly(self.thread);
        if !is_plain || name == Sysno::sched_yield || value == negated(Errno::EPIPE) {
            return self.conclude_rarely(name, Ok(value));
        }
        self.kernel.count_plain_call(self.thread, name, value);
        Outcome::Returned(value)
    }

    /// The same for a call that does more than to return or to wait.
    #[cold]
    fn conclude_rarely(&mut self, name: Sysno, done: Done<i64>) -> Outcome {
        let value = match done {
            _ if self.caller().has_ended => return Outcome::Exited,
            Ok(value) => value,
            Err(Stop::Error(error)) => negated(error),
            Err(Stop::Other(Outcome::Refused(call))) => match self.kernel.fail_unsimulated(&call) {
                Some(value) => value,
                None => return Outcome::Refused(call),
            },
            Err(Stop::Other(outcome)) => return outcome,
            Err(Stop::Asks(question)) => {
                self.suspend(name);
                self.kernel.asking = Some((self.thread, question));
                self.kernel.threads.is_held = true;
                return Outcome::Waits;
            }
            Err(Stop::Pauses(time)) => {
                self.suspend(name);
                self.kernel.wait_for(self.thread, Reason::Sleep, Some(self.kernel.time() + time));
                return Outcome::Waits;
            }
            Err(Stop::Wait(_)) => self.done_or_interrupted(),
        };
        if value == negated(Errno::EPIPE) && self.signals_broken_pipe(name) {
            let descriptor = self.arguments[match name {
                Sysno::splice => 2,
                Sysno::tee => 1,
                _ => 0,
            }];
            self.kernel.note_broken_pipe(descriptor as i32);
            let info = self.own_info(libc::SIGPIPE);
            self.kernel.send_signal(self.kernel.processes.running, Some(self.thread), info);
        }
        if let Some(mask) = self.caller().saved_mask.take() {
            self.kernel.set_mask(self.thread, mask);
        }
        self.return_or_postpone(name, value)
    }

    /// Returns a value, at once or when the thread runs again.
    fn return_or_postpone(&mut self, name: Sysno, value: i64) -> Outcome {
        if self.caller().has_ended {
            return Outcome::Exited;
        }
        let now = self.kernel.time();
        let activity = self.kernel.activity(name, value);
        if activity.is_some_and(|activity| self.caller().pace.count(activity, now)) {
            if self.caller().pace.busy_calls() > self.kernel.limits.calls {
                self.kernel.exceed(Resource::Calls);
            }
            self.kernel.use_processor(self.thread, PAUSE);
            self.kernel.wait_for(self.thread, Reason::Sleep, Some(now + PAUSE));
        } else if name == Sysno::sched_yield || self.kernel.process().stopped.is_some() {
            self.kernel.give_way(self.thread);
        } else {
            return Outcome::Returned(value);
        }
        self.caller().postponed = Some(value);
        Outcome::Waits
    }

    /// The value of a call that does not get to its next wait.
    fn done_or_interrupted(&self) -> i64 {
        if self.progress.done == 0 { negated(Errno::EINTR) } else { self.progress.done as i64 }
    }

    /// Ends a call whose thread has a handler to run. The mask of the call stays until the handler begins.
    #[cold]
    fn interrupt(&self, name: Sysno) -> Outcome {
        let action = self.kernel.next_action(self.thread);
        let wants_restart = action.is_some_and(|action| action.has(libc::SA_RESTART as u64));
        match self.progress.done == 0 && wants_restart && self.restarts(name) {
            true => Outcome::Restarts,
            false => Outcome::Returned(self.done_or_interrupted()),
        }
    }

    /// Lets the thread wait. Returns false if a signal interrupts the call instead.
    #[inline(never)]
    fn waits(&mut self, name: Sysno, on: Reason) -> bool {
        if !matches!(on, Reason::Disk(_)) && self.is_interrupted() {
            return false;
        }
        let (now, mut until) = (self.kernel.time(), self.progress.until);
        if let Some(end) = until.filter(|end| *end < now + SHORTEST_WAIT) {
            let activity = if end <= now { Activity::ExpiredWait } else { Activity::Poll };
            if self.caller().pace.count(activity, now) {
                until = Some(now + PAUSE);
            }
        }
        self.progress.has_waited = true;
        self.suspend(name);
        self.kernel.wait_for(self.thread, on, until);
        true
    }

    /// Keeps the state of the call for its next attempt.
    #[inline(always)]
    fn suspend(&mut self, name: Sysno) {
        if let Some((_, object)) = self.progress.held {
            self.kernel.retain(object);
        }
        self.caller().progress = Some(self.progress);
        self.caller().call = (name.id() as u64, self.arguments[0]);
    }

    /// True if `SA_RESTART` applies to this call. It does not apply to any call with a timeout.
    fn restarts(&self, name: Sysno) -> bool {
        self.progress.until.is_none()
            && !matches!(CallRow::of(name).role, Role::Poll | Role::SignalWait)
    }

    /// True if `SIGPIPE` accompanies an `EPIPE` of this call.
    fn signals_broken_pipe(&self, name: Sysno) -> bool {
        match CallRow::of(name).sigpipe {
            Sigpipe::Never => false,
            Sigpipe::Always => true,
            Sigpipe::ByFlags(index) => self.arguments[index] as i32 & libc::MSG_NOSIGNAL == 0,
        }
    }
}

#[inline]
pub(super) fn negated(error: Errno) -> i64 {
    -i64::from(error.0)
}
