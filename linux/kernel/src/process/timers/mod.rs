//! The timers of `setitimer(2)`, `timer_create(2)` and `timerfd_create(2)`.

mod state;

use stormglass_machine::Time;

pub(crate) use self::state::{Owner, Timer};
use super::ProcessId;
use super::signals::Info;
use crate::descriptors::ObjectId;
use crate::{Errno, Kernel, Result, ThreadId};

impl Kernel {
    pub(crate) fn timer(&mut self, owner: Owner) -> Result<&mut Timer> {
        self.timers.iter_mut().find(|timer| timer.owner == owner).ok_or(Errno::EINVAL)
    }

    pub(crate) fn remove_timer(&mut self, owner: Owner) {
        self.timers.retain(|timer| timer.owner != owner);
    }

    /// The ends of all waits and timers of its programs.
    #[doc(hidden)]
    pub fn deadlines(&self) -> impl Iterator<Item = Time> {
        self.threads.deadlines().chain(self.timers.iter().filter_map(Timer::deadline))
    }

    pub(crate) fn timer_deadline(&self) -> Option<Time> {
        self.timers
            .iter()
            .filter(|timer| timer.consumer.is_none())
            .filter_map(Timer::deadline)
            .min()
    }

    /// Carries out the expiries whose time has come, the earliest first.
    pub(crate) fn fire_timers(&mut self) {
        self.fire_processor_timers();
        let now = self.time();
        while let Some(due) = self.timer_deadline().filter(|due| *due <= now)
            && let Some(place) = self
                .timers
                .iter()
                .position(|it| it.consumer.is_none() && it.deadline() == Some(due))
        {
            self.fire(place);
        }
    }

    pub(super) fn fire_processor_timers(&mut self) {
        while let Some(place) = self.timers.iter().position(|it| {
            it.consumer.is_some()
                && it.deadline().is_some_and(|due| due <= self.time_for(it.consumer))
        }) {
            self.fire(place);
        }
    }

    /// True if a signal is due once threads have used more processor time.
    #[doc(hidden)]
    pub fn has_processor_timer(&self) -> bool {
        self.timers.iter().any(|timer| timer.consumer.is_some() && timer.deadline().is_some())
    }

    fn fire(&mut self, place: usize) {
        let now = self.time_for(self.timers[place].consumer);
        let timer = &mut self.timers[place];
        let count = timer.advance(now);
        match (timer.owner, timer.signal) {
            (Owner::Descriptor(id), _) => {
                timer.expiries = count;
                self.changed(id);
            }
            (Owner::Alarm(process, _), Some((info, _))) => self.send_signal(process, None, info),
            (owner @ Owner::Created(process, _), Some(signal)) => {
                let expiries = self.signal_expiries(process, signal, count);
                if let Ok(timer) = self.timer(owner) {
                    timer.expiries = expiries;
                }
            }
            (_, None) => unreachable!("a timer without an effect has no deadline"),
        }
    }

    /// Sends the signal of a created timer, or adds to the overruns of its pending one. Returns the number of
    /// expiries for which that signal stands.
    fn signal_expiries(
        &mut self,
        process: ProcessId,
        (mut info, thread): (Info, Option<ThreadId>),
        count: u64,
    ) -> u64 {
        // The first field holds the number of the timer, and above it the overruns.
        let add_overruns = |info: &mut Info, count: u64| {
            let overruns = (info.fields[0] >> 32).saturating_add(count).min(i32::MAX as u64);
            info.fields[0] = u64::from(info.fields[0] as u32) | overruns << 32;
            overruns + 1
        };
        let name = |info: &Info| (info.code, info.fields[0] as u32);
        let mut pending = self.processes[process].signals.pending.iter_mut();
        if let Some(pending) = pending.find(|pending| name(&pending.info) == name(&info)) {
            return add_overruns(&mut pending.info, count);
        }
        let expiries = add_overruns(&mut info, count - 1);
        if thread.is_none_or(|thread| !self.has_ended(thread)) {
            self.send_signal(process, thread, info);
        }
        expiries
    }

    /// True if the timer of a descriptor has expired since its last read.
    pub(crate) fn has_expired(&self, id: ObjectId) -> bool {
        self.timers.iter().any(|timer| timer.owner == Owner::Descriptor(id) && timer.expiries > 0)
    }

    /// Reads from a descriptor of `timerfd_create(2)`.
    pub(crate) fn read_timer(&mut self, id: ObjectId, into: &mut [u8]) -> Result<usize> {
        let (bytes, now) = (into.first_chunk_mut().ok_or(Errno::EINVAL)?, self.time());
        let timer = self.timer(Owner::Descriptor(id))?;
        match std::mem::take(&mut timer.expiries) + timer.advance(now) {
            0 => return Err(Errno::EAGAIN),
            expiries => *bytes = expiries.to_ne_bytes(),
        }
        Ok(size_of::<u64>())
    }
}
