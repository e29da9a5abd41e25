//! Opens, duplicates and closes descriptors.

use super::counters::Counter;
use super::epoll::{Epoll, Key};
use super::tables::{Entry, Table};
use super::{Object, ObjectId};
use crate::internal::Reason;
use crate::process::timers::Owner;
use crate::{Kernel, Result};

impl Kernel {
    /// Gives new descriptors the lowest free number, as Linux does. Otherwise their numbers are
    /// [high](crate::is_simulated), and differ from those of all other nodes.
    #[must_use]
    pub fn with_low_descriptors(mut self) -> Self {
        self.descriptors.table.count_from_zero();
        self
    }

    pub(crate) fn open(&mut self, object: Object) -> Result<i32> {
        let descriptor = self.descriptors.table.free(0)?;
        let id = self.descriptors.add(object);
        self.descriptors.refer_by(id, descriptor)
    }

    /// Creates the counter of `eventfd(2)`.
    pub fn counter(&mut self, value: u64) -> Result<i32> {
        self.open(Object::Counter(Counter { value, is_semaphore: false }))
    }

    /// Creates a set of watched descriptors.
    pub fn epoll(&mut self) -> Result<i32> {
        self.open(Object::Epoll(Epoll::default()))
    }

    /// Creates a further descriptor for the same object.
    pub fn duplicate(&mut self, descriptor: i32) -> Result<i32> {
        self.duplicate_from(descriptor, 0)
    }

    /// Like [`duplicate`](Kernel::duplicate), with a number from `least` on.
    pub(crate) fn duplicate_from(&mut self, descriptor: i32, least: i32) -> Result<i32> {
        if self.descriptors.table.is_foreign(descriptor) {
            return self.open(Object::Foreign);
        }
        self.duplicate_to(descriptor, self.descriptors.table.free(least)?)
    }

    /// Lets another number refer to the object of a descriptor. Closes it first if it is open.
    pub(crate) fn duplicate_to(&mut self, descriptor: i32, number: i32) -> Result<i32> {
        let object = self.descriptors.find(descriptor)?;
        let entry = Entry { object, closes_on_exec: false };
        let replaced = self.descriptors.table.slot(number)?.replace(entry);
        self.retain(object);
        if let Some(replaced) = replaced {
            self.release_descriptor(replaced.object);
        }
        Ok(number)
    }

    /// Creates the lowest free descriptor for an object that is open.
    pub(crate) fn duplicate_object(&mut self, object: ObjectId) -> Result<i32> {
        let number = self.descriptors.table.free(0)?;
        *self.descriptors.table.slot(number)? = Some(Entry { object, closes_on_exec: false });
        self.retain(object);
        Ok(number)
    }

    /// Sets whether `execve` closes a descriptor.
    pub(crate) fn set_close_on_exec(&mut self, descriptor: i32, closes: bool) -> Result<()> {
        let entry = self.descriptors.table.get(descriptor)?;
        *self.descriptors.table.slot(descriptor)? = Some(Entry { closes_on_exec: closes, ..entry });
        Ok(())
    }

    /// Copies the descriptors of the running process for its child.
    pub(crate) fn inherit_descriptors(&mut self) -> Table {
        let table = self.descriptors.table.clone();
        table.entries().for_each(|(_, entry)| self.retain(entry.object));
        table
    }

    /// Closes a descriptor, and the object if it was the last one.
    pub fn close(&mut self, descriptor: i32) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        *self.descriptors.table.slot(descriptor)? = None;
        self.release_descriptor(id);
        Ok(())
    }

    /// Closes the descriptors of the running process for which a condition holds, the highest first. Linux
    /// releases their files in that order, so peers notice the newest connection first.
    pub(crate) fn close_where(&mut self, closes: impl Fn(i32, Entry) -> bool) {
        let chosen = self.descriptors.table.entries().filter(|it| closes(it.0, it.1));
        for (descriptor, _) in Vec::from_iter(chosen).into_iter().rev() {
            self.close(descriptor).expect("the descriptor is open");
        }
    }

    /// Counts a further reference to an object.
    pub(crate) fn retain(&mut self, id: ObjectId) {
        let open = self.descriptors.get_mut(id);
        open.references += 1;
        if let Object::File(file) = open.object {
            self.files.dup(file).expect("the file is open");
        }
    }

    /// Drops the reference of a descriptor. Unlike others, it takes the record locks of the process along.
    fn release_descriptor(&mut self, id: ObjectId) {
        if let Object::File(file) = self.descriptors.get(id).object {
            self.files.release_process_locks(file);
        }
        self.release(id);
    }

    /// Drops a reference to an object, and closes the object with the last one.
    pub(crate) fn release(&mut self, id: ObjectId) {
        let open = self.descriptors.get_mut(id);
        open.references -= 1;
        let is_last = open.references == 0;
        if let Object::File(file) = open.object {
            self.files.release(file).expect("the file is open");
            self.deliver_notices();
            self.wake_for(Reason::FileLock, usize::MAX);
        }
        if is_last {
            self.close_object(id);
        }
    }

    pub(crate) fn close_object(&mut self, id: ObjectId) {
        match self.descriptors.get(id).object {
            Object::Stream(_) => self.close_stream(id),
            Object::Local(_) => self.close_local(id),
            _ => {}
        }
        let open = self.descriptors.remove(id);
        for (epoll, descriptor) in open.watchers {
            if let Object::Epoll(epoll) = &mut self.descriptors.get_mut(epoll).object {
                epoll.remove(Key::new(descriptor, Some(id))).expect("it is watched");
            }
        }
        match open.object {
            Object::Listener(listener) => self.close_waiting(listener.waiting),
            Object::Inotify(_) => self.files.watches.close(id),
            Object::Lines(writer) => self.lines.close(writer),
            Object::Pipe(end) => self.close_pipe(id, end),
            Object::Terminal(side) => self.close_terminal(id, side),
            Object::Timer => self.remove_timer(Owner::Descriptor(id)),
            Object::Epoll(epoll) => {
                for watched in epoll.objects() {
                    self.descriptors.get_mut(watched).watchers.retain(|(epoll, _)| *epoll != id);
                }
            }
            _ => {}
        }
    }

    /// Closes all connections, as the operating system does after its processes were killed.
    pub fn kill(&mut self) {
        self.step += 1;
        self.leave_neighbours();
        for id in self.descriptors.ids() {
            if let Some(Object::Stream(_)) = self.descriptors.object_mut(id) {
                self.close_stream(id);
            }
        }
    }
}
