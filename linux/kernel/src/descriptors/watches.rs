//! The readiness of descriptors, and the threads and epoll sets that wait for it.

use super::epoll::{Epoll, Key};
use super::tables::is_simulated;
use super::{Object, ObjectId};
use crate::internal::Reason;
use crate::{Errno, Interest, Kernel, Readiness, Reported, Result};

impl Kernel {
    /// True if a number is one of this process, and no open descriptor has it.
    pub fn is_closed(&self, descriptor: i32) -> bool {
        is_simulated(descriptor)
            && !self.descriptors.table.is_foreign(descriptor)
            && self.descriptors.find(descriptor).is_err()
    }

    /// The operations of a descriptor that would not wait.
    pub fn readiness(&self, descriptor: i32) -> Readiness {
        self.descriptors.find(descriptor).map_or(Readiness::default(), |id| self.ready(id))
    }

    /// Returns the readiness of a descriptor. Its next change wakes the threads that wait for [`Reason::Polled`].
    pub(crate) fn poll(&mut self, descriptor: i32) -> Result<Readiness> {
        let Some(id) = self.key_of(descriptor)?.object() else { return Ok(Readiness::default()) };
        self.descriptors.get_mut(id).is_polled = true;
        Ok(self.ready(id))
    }

    /// Sockets of TCP are asked most often, and need no call.
    #[inline(always)]
    fn ready(&self, id: ObjectId) -> Readiness {
        match &self.descriptors.get(id).object {
            Object::Stream(stream) => stream.readiness(),
            object => self.readiness_of(id, object),
        }
    }

    fn readiness_of(&self, id: ObjectId, object: &Object) -> Readiness {
        match object {
            Object::Stream(stream) => stream.readiness(),
            Object::Listener(listener) => Readiness::IN.when(!listener.waiting.is_empty()),
            Object::Datagrams(socket) => socket.readiness(),
            Object::Local(_) => self.local_readiness(id),

            Object::File(_) | Object::Random | Object::Null | Object::Zeros | Object::Full => {
                Readiness::IN | Readiness::OUT
            }
            Object::Inotify(inotify) => inotify.readiness(),

            Object::Console | Object::Lines(_) => Readiness::OUT,
            Object::Counter(counter) => counter.readiness(),
            Object::Pipe(pipe) => self.pipe_readiness(*pipe),
            Object::Terminal(side) => self.terminal_readiness(*side),
            Object::Epoll(epoll) => Readiness::IN.when(epoll.is_ready(|id| self.ready(id))),
            Object::Process(id) => Readiness::IN.when(self.processes[*id].has_ended),
            Object::Signals(set) => Readiness::IN.when(self.has_pending(*set)),
            Object::Timer => Readiness::IN.when(self.has_expired(id)),

            Object::Foreign => Readiness::default(),
        }
    }

    /// The name of a descriptor in epoll sets.
    fn key_of(&self, descriptor: i32) -> Result<Key> {
        if self.descriptors.table.is_foreign(descriptor) {
            return Ok(Key::new(descriptor, None));
        }
        Ok(Key::new(descriptor, Some(self.descriptors.find(descriptor)?)))
    }

    /// Adds a descriptor to a set of watched ones. Descriptors of other nodes are never ready.
    pub fn watch(&mut self, epoll: i32, descriptor: i32, interest: Interest) -> Result<()> {
        let (id, key) = (self.descriptors.find(epoll)?, self.key_of(descriptor)?);
        let Some(object) = key.object() else { return self.epoll_of(id)?.add(key, interest) };
        if object == id {
            return Err(Errno::EINVAL);
        }
        if self.is_watched_by(id, object) {
            return Err(Errno::ELOOP);
        }
        self.epoll_of(id)?.add(key, interest)?;
        self.descriptors.get_mut(object).watchers.push((id, descriptor));
        self.notify(id, key, self.ready(object));
        Ok(())
    }

    /// True if an epoll set watches an object, directly or through other sets.
    fn is_watched_by(&self, id: ObjectId, epoll: ObjectId) -> bool {
        let mut watchers = self.descriptors.get(id).watchers.iter();
        watchers.any(|(watcher, _)| *watcher == epoll || self.is_watched_by(*watcher, epoll))
    }

    /// Changes the interest in a watched descriptor.
    pub fn change_watch(&mut self, epoll: i32, descriptor: i32, interest: Interest) -> Result<()> {
        let (id, key) = (self.descriptors.find(epoll)?, self.key_of(descriptor)?);
        self.epoll_of(id)?.change(key, interest)?;
        if let Some(object) = key.object() {
            self.notify(id, key, self.ready(object));
        }
        Ok(())
    }

    /// Removes a descriptor from a set of watched ones.
    pub fn unwatch(&mut self, epoll: i32, descriptor: i32) -> Result<()> {
        let (id, key) = (self.descriptors.find(epoll)?, self.key_of(descriptor)?);
        self.epoll_of(id)?.remove(key)?;
        if let Some(object) = key.object() {
            let watchers = &mut self.descriptors.get_mut(object).watchers;
            watchers.retain(|watcher| *watcher != (id, descriptor));
        }
        Ok(())
    }

    /// Passes at most so many events of a set to a function, each with its position. Returns their number.
    #[inline(always)]
    pub(crate) fn report_events(
        &mut self,
        epoll: ObjectId,
        most: usize,
        mut take: impl FnMut(usize, Reported) -> Result<()>,
    ) -> Result<usize> {
        let mut count = 0;
        for _ in 0..self.epoll_of(epoll)?.queued() {
            if count == most {
                break;
            }
            let Some(key) = self.epoll_of(epoll)?.take_next() else { break };
            let readiness = key.object().map(|object| self.ready(object)).unwrap_or_default();
            if let Some(event) = self.epoll_of(epoll)?.report(key, readiness) {
                take(count, event)?;
                count += 1;
            }
        }
        Ok(count)
    }

    #[inline(always)]
    fn epoll_of(&mut self, id: ObjectId) -> Result<&mut Epoll> {
        match &mut self.descriptors.get_mut(id).object {
            Object::Epoll(epoll) => Ok(epoll),
            _ => Err(Errno::EINVAL),
        }
    }

    /// Notes that the readiness of an object has changed, and wakes the threads that wait for it.
    #[inline]
    pub(crate) fn changed(&mut self, id: ObjectId) {
        self.changed_for(id, Readiness::ANY);
    }

    /// Like [`changed`](Kernel::changed), with an edge only for the watches that want one of these flags.
    pub(crate) fn changed_for(&mut self, id: ObjectId, flags: Readiness) {
        if !self.descriptors.get(id).watchers.is_empty() {
            self.notify_watchers(id, flags);
        }
        if self.descriptors.get(id).signals.is_some() {
            self.raise_io_signal(id, self.ready(id) & flags);
        }
        self.wake_for(Reason::Object(id), usize::MAX);
        if std::mem::take(&mut self.descriptors.get_mut(id).is_polled) {
            self.wake_for(Reason::Polled, usize::MAX);
        }
    }

    /// The part of [`changed_for`](Kernel::changed_for) for epoll sets.
    #[inline]
    pub(super) fn notify_watchers(&mut self, id: ObjectId, flags: Readiness) {
        for nth in 0..self.descriptors.get(id).watchers.len() {
            let (epoll, descriptor) = self.descriptors.get(id).watchers[nth];
            self.notify(epoll, Key::new(descriptor, Some(id)), self.ready(id) & flags);
        }
    }

    fn notify(&mut self, epoll: ObjectId, key: Key, readiness: Readiness) {
        if let Ok(set) = self.epoll_of(epoll)
            && set.changed(key, readiness)
        {
            self.changed(epoll);
        }
    }
}
