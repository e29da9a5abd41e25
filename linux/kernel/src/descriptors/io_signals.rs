//! Signal-driven I/O: `O_ASYNC` in fcntl(2).

use super::{IoSignals, Object, ObjectId};
use crate::process::signals::Info;
use crate::{Kernel, Readiness, Result};

/// The code and the band in the `siginfo_t` of input, and of room for output.
const INPUT: (i32, i16) = (1, libc::POLLIN | libc::POLLRDNORM);
const ROOM: (i32, i16) = (2, libc::POLLOUT | libc::POLLWRNORM | libc::POLLWRBAND);

impl Kernel {
    pub(crate) fn io_signals(&mut self, descriptor: i32) -> Result<&mut IoSignals> {
        let id = self.descriptors.find(descriptor)?;
        // Earlier urgent data raises no signal for a new owner.
        self.take_new_urgent(id);
        Ok(self.descriptors.get_mut(id).signals.get_or_insert_default())
    }

    pub(crate) fn is_async(&self, descriptor: i32) -> bool {
        let signals = |id| self.descriptors.get(id).signals.as_ref();
        self.descriptors
            .find(descriptor)
            .ok()
            .and_then(signals)
            .is_some_and(|it| it.descriptor.is_some())
    }

    /// Sets `O_ASYNC`, if the object is of a kind that raises signals.
    pub(crate) fn set_async(&mut self, descriptor: i32, is_on: bool) -> Result<()> {
        let object = self.descriptors.object(descriptor)?;
        let raises = object.is_socket()
            || matches!(object, Object::Pipe(_) | Object::Terminal(_) | Object::Inotify(_));
        if raises && is_on != self.is_async(descriptor) {
            self.io_signals(descriptor)?.descriptor = is_on.then_some(descriptor);
        }
        Ok(())
    }

    /// Notes that a write or a connect is incomplete.
    #[cold]
    pub(crate) fn await_room(&mut self, descriptor: i32) {
        if self.is_async(descriptor)
            && let Ok(signals) = self.io_signals(descriptor)
        {
            signals.awaits_room = true;
        }
    }

    /// Raises the signal of an object whose readiness has changed.
    #[cold]
    pub(super) fn raise_io_signal(&mut self, id: ObjectId, readiness: Readiness) {
        let owner = self.descriptors.get(id).signals.as_ref().and_then(|signals| signals.owner);
        if let Some(owner) = owner.filter(|_| self.take_new_urgent(id)) {
            self.defer_signal(owner, libc::SIGURG);
        }
        let Some(signals) = &mut self.descriptors.get_mut(id).signals else { return };
        let Some((owner, descriptor)) = signals.owner.zip(signals.descriptor) else { return };
        let has = |flags: Readiness| !(readiness & flags).is_none();
        let has_room = has(Readiness::OUT) && std::mem::take(&mut signals.awaits_room);
        let has_input = has(Readiness::IN | Readiness::HUP | Readiness::ERR);
        let signal = signals.signal;
        for (code, band) in has_input.then_some(INPUT).into_iter().chain(has_room.then_some(ROOM)) {
            let fields = [band as u64, descriptor as u64];
            match signal {
                0 => self.defer_signal(owner, libc::SIGIO),
                _ => self.deferred_signals.push((owner, Info { signal, code, fields })),
            }
        }
    }
}
