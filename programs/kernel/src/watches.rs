//! The readiness of descriptors, and the threads and epoll sets that wait for it.

use crate::descriptors::{Object, ObjectId, is_simulated};
use crate::epoll::Epoll;
use crate::{Errno, Interest, Kernel, Readiness, Reported, Result, Wait};

impl Kernel {
    /// True if a number is one of this process, and no open descriptor has it.
    pub fn is_closed(&self, descriptor: i32) -> bool {
        is_simulated(descriptor)
            && !self.descriptors.is_foreign(descriptor)
            && self.descriptors.find(descriptor).is_err()
    }

    /// The operations of a descriptor that would not wait.
    pub fn readiness(&self, descriptor: i32) -> Readiness {
        self.descriptors.find(descriptor).map_or(Readiness::default(), |id| self.ready(id))
    }

    fn ready(&self, id: ObjectId) -> Readiness {
        match &self.descriptors.get(id).object {
            Object::Stream(stream) => stream.readiness(),
            Object::Listener(listener) => Readiness::IN.when(!listener.waiting.is_empty()),
            Object::Datagrams(socket) => socket.readiness(),
            Object::Counter(value) => Readiness::OUT | Readiness::IN.when(*value > 0),
            Object::File(_) | Object::Random => Readiness::IN | Readiness::OUT,
            Object::Pipe(pipe) => {
                Readiness::IN.when(!pipe.buffer.is_empty() || pipe.has_ended())
                    | Readiness::OUT
                    | Readiness::RDHUP.when(pipe.has_ended())
                    | Readiness::HUP.when(pipe.other.is_none())
            }
            Object::Epoll(epoll) => Readiness::IN.when(epoll.may_be_ready()),
            Object::Foreign => Readiness::default(),
        }
    }

    /// Adds a descriptor to a set of watched ones. Descriptors of other nodes are never ready.
    pub fn watch(&mut self, epoll: i32, descriptor: i32, interest: Interest) -> Result<()> {
        let id = self.descriptors.find(epoll)?;
        let object = self.descriptors.find(descriptor);
        if self.is_closed(descriptor) {
            return Err(Errno::EBADF);
        }
        if object == Ok(id) {
            return Err(Errno::EINVAL);
        }
        self.epoll_of(id)?.add(descriptor, interest)?;
        if let Ok(object) = object {
            self.descriptors.get_mut(object).watchers.push((id, descriptor));
            self.tell(id, descriptor, self.ready(object));
        }
        Ok(())
    }

    /// Changes the interest in a watched descriptor.
    pub fn change_watch(&mut self, epoll: i32, descriptor: i32, interest: Interest) -> Result<()> {
        let id = self.descriptors.find(epoll)?;
        self.epoll_of(id)?.change(descriptor, interest)?;
        if let Ok(object) = self.descriptors.find(descriptor) {
            self.tell(id, descriptor, self.ready(object));
        }
        Ok(())
    }

    /// Removes a descriptor from a set of watched ones.
    pub fn unwatch(&mut self, epoll: i32, descriptor: i32) -> Result<()> {
        let id = self.descriptors.find(epoll)?;
        self.epoll_of(id)?.remove(descriptor)?;
        if let Ok(object) = self.descriptors.find(descriptor) {
            let watchers = &mut self.descriptors.get_mut(object).watchers;
            watchers.retain(|watcher| *watcher != (id, descriptor));
        }
        Ok(())
    }

    /// Adds the watched descriptors that are ready to `reported`, at most so many.
    pub fn ready_of(
        &mut self,
        epoll: i32,
        most: usize,
        reported: &mut Vec<Reported>,
    ) -> Result<()> {
        let id = self.descriptors.find(epoll)?;
        let mut set = std::mem::take(self.epoll_of(id)?);
        set.report(most, |descriptor| self.readiness(descriptor), reported);
        *self.epoll_of(id)? = set;
        Ok(())
    }

    fn epoll_of(&mut self, id: ObjectId) -> Result<&mut Epoll> {
        match &mut self.descriptors.get_mut(id).object {
            Object::Epoll(epoll) => Ok(epoll),
            _ => Err(Errno::EINVAL),
        }
    }

    /// Notes that the readiness of an object has changed, and wakes those who wait for it.
    pub(crate) fn changed(&mut self, id: ObjectId) {
        let readiness = self.ready(id);
        for nth in 0..self.descriptors.get(id).watchers.len() {
            let (epoll, descriptor) = self.descriptors.get(id).watchers[nth];
            self.tell(epoll, descriptor, readiness);
        }
        self.wake(Wait::Object(id), usize::MAX);
    }

    fn tell(&mut self, epoll: ObjectId, descriptor: i32, readiness: Readiness) {
        if let Object::Epoll(set) = &mut self.descriptors.get_mut(epoll).object
            && set.changed(descriptor, readiness)
        {
            self.wake(Wait::Object(epoll), usize::MAX);
        }
    }

    /// The reason of a thread that waits until something changes at a descriptor.
    pub fn change_of(&self, descriptor: i32) -> Result<Wait> {
        self.descriptors.find(descriptor).map(Wait::Object)
    }
}
