use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use stormglass_machine::{NodeId, Rng, Time};

use crate::address::{address_of, node_at};
use crate::buffer::{Buffer, Pipe};
use crate::connections::{Connection, FIRST_FREE, Key};
use crate::datagrams::Datagrams;
use crate::descriptors::{Descriptors, Object, ObjectId};
use crate::disk_errors::DiskErrors;
use crate::epoll::Epoll;
use crate::files::{Change, Files};
use crate::kinds::{Classifier, names_of};
use crate::packet::Segment;
use crate::streams::{Phase, Stream};
use crate::threads::Threads;
use crate::write_back::WriteBack;
use crate::{Errno, Packet, Result, ThreadId, Wait, Woken};

/// The operating system of a node, for the life of one process.
pub struct Kernel {
    pub(crate) address: Ipv4Addr,
    /// Number of nodes of the cluster.
    pub(crate) nodes: u32,
    now: Time,
    pub(crate) wall: Time,
    /// Number of clock readings of this step.
    readings: u32,
    pub(crate) rng: Rng,
    pub(crate) descriptors: Descriptors,
    pub(crate) connections: BTreeMap<Key, Connection>,
    pub(crate) next_port: u16,
    threads: Threads,
    pub(crate) files: Files,
    /// Number of changes of files before the last flush.
    pub(crate) synced: u64,
    pub(crate) write_back: WriteBack,
    pub(crate) disk_errors: DiskErrors,
    /// The classifiers of the user, by the port of the service.
    pub(crate) classifiers: Vec<(u16, Classifier)>,
    /// What the program has done in this step.
    pub(crate) actions: Vec<Action>,
    /// Number of this step.
    pub(crate) step: u64,
    /// The second part of data that arrives in two: its connection and the bytes.
    pub(crate) rest: Option<(ObjectId, u32, Vec<u8>)>,
}

/// An action of the program that other nodes or the disk notice.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// A change of files, which the disk keeps.
    Write(Change),
    /// Waits until all changes of files are durable.
    Flush,
    /// A packet for another node.
    Send {
        /// The receiver.
        to: NodeId,
        /// The packet.
        packet: Packet,
    },
}

/// Readings of the clock in one step that all return the same time. Further ones let it go on, since
/// a program may wait for it in a loop.
const SAME_READINGS: u32 = 10_000;
const READING: Duration = Duration::from_micros(1);

impl Kernel {
    /// Starts the operating system of a node in a cluster of `nodes` nodes. Programs get random bytes
    /// from `rng`.
    pub fn new(node: NodeId, nodes: u32, rng: Rng) -> Self {
        Kernel {
            address: address_of(node),
            nodes,
            now: Time::ZERO,
            wall: Time::ZERO,
            readings: 0,
            rng,
            descriptors: Descriptors::new(),
            connections: BTreeMap::new(),
            next_port: FIRST_FREE,
            threads: Threads::default(),
            files: Files::new(&[]),
            synced: 0,
            write_back: WriteBack::default(),
            disk_errors: DiskErrors::default(),
            classifiers: Vec::new(),
            actions: Vec::new(),
            step: 0,
            rest: None,
        }
    }

    /// The node.
    pub fn node(&self) -> NodeId {
        node_at(self.address).expect("a node has an address")
    }

    /// Begins a step at this time: threads whose time has come can run.
    pub fn begin_step(&mut self, now: Time, wall: Time) {
        // Readings of the last step may have been later.
        let last = self.now + READING * self.readings.saturating_sub(SAME_READINGS);
        (self.now, self.wall, self.readings) = (now.max(last), wall, 0);
        self.step += 1;
        self.threads.swaps = false;
        self.disk_errors.is_recent = false;
        self.threads.expire(now);
        self.end_full_disk(now);
    }

    /// Returns what the program has done in this step, in order.
    pub fn actions(&mut self) -> impl Iterator<Item = Action> {
        self.write_back.syncs.clear();
        self.write_back.lost.clear();
        self.actions.drain(..)
    }

    /// The time at which the program continues without any other event.
    pub fn deadline(&self) -> Option<Time> {
        self.threads.deadline()
    }

    /// Reads the monotonic clock.
    pub fn now(&mut self) -> Time {
        self.now + self.delay()
    }

    /// Reads the wall clock.
    pub fn wall(&mut self) -> Time {
        self.wall + self.delay()
    }

    fn delay(&mut self) -> Duration {
        self.readings += 1;
        READING * self.readings.saturating_sub(SAME_READINGS)
    }

    /// Fills a buffer with random bytes.
    pub fn fill_random(&mut self, bytes: &mut [u8]) {
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&self.rng.next_u64().to_le_bytes()[..chunk.len()]);
        }
    }

    /// Creates a thread, which can run.
    pub fn create_thread(&mut self) -> ThreadId {
        self.threads.create()
    }

    /// The thread that runs next, if one can.
    pub fn next_runnable(&mut self) -> Option<ThreadId> {
        self.threads.next_runnable()
    }

    /// Lets the running thread wait, for ever or until a time.
    pub fn wait(&mut self, thread: ThreadId, on: Wait, until: Option<Time>) {
        self.threads.wait(thread, on, until);
    }

    /// Lets the running thread run again after all others that can run.
    pub fn give_way(&mut self, thread: ThreadId) {
        self.threads.give_way(thread);
    }

    /// Lets the second of two threads that can run go first, once in this step.
    pub fn swap_threads(&mut self) {
        self.threads.swaps = true;
    }

    /// The reason for which a thread that has waited runs again.
    pub fn woken(&self, thread: ThreadId) -> Woken {
        self.threads.woken(thread)
    }

    /// Wakes at most so many threads that wait for this. Returns their number.
    pub fn wake(&mut self, on: Wait, most: usize) -> usize {
        self.threads.wake(on, most)
    }

    pub(crate) fn open(&mut self, object: Object) -> Result<i32> {
        let id = self.descriptors.add(object);
        self.descriptors.refer(id)
    }

    /// Creates a TCP socket.
    pub fn stream_socket(&mut self) -> Result<i32> {
        self.open(Object::Stream(Stream::new(names_of(0))))
    }

    /// Creates a UDP socket.
    pub fn datagram_socket(&mut self) -> Result<i32> {
        self.open(Object::Datagrams(Datagrams::default()))
    }

    /// Creates the counter of `eventfd(2)`.
    pub fn counter(&mut self, value: u64) -> Result<i32> {
        self.open(Object::Counter(value))
    }

    /// Opens the random numbers of the node as a file.
    pub fn random_source(&mut self) -> Result<i32> {
        self.open(Object::Random)
    }

    /// Creates a set of watched descriptors.
    pub fn epoll(&mut self) -> Result<i32> {
        self.open(Object::Epoll(Epoll::default()))
    }

    /// Creates two connected ends, each of which can write to the other.
    pub fn pair(&mut self) -> Result<(i32, i32)> {
        let pipe = |other| Object::Pipe(Pipe { buffer: Buffer::default(), other, is_ended: false });
        let first = self.descriptors.add(pipe(None));
        let second = self.descriptors.add(pipe(Some(first)));
        self.descriptors.get_mut(first).object = pipe(Some(second));
        Ok((self.descriptors.refer(first)?, self.descriptors.refer(second)?))
    }

    /// Creates a further descriptor for the same object.
    pub fn duplicate(&mut self, descriptor: i32) -> Result<i32> {
        if self.descriptors.is_foreign(descriptor) {
            return self.open(Object::Foreign);
        }
        let id = self.descriptors.find(descriptor)?;
        if let Object::File(file) = self.descriptors.get(id).object {
            self.files.dup(file)?;
        }
        self.descriptors.refer(id)
    }

    /// Closes a descriptor, and the object if it was the last one.
    pub fn close(&mut self, descriptor: i32) -> Result<()> {
        if let Ok(file) = self.file_of(descriptor) {
            self.files.close(file)?;
            self.wake(Wait::FileLock, usize::MAX);
        }
        let (id, is_last) = self.descriptors.close(descriptor)?;
        if is_last {
            self.close_object(id);
        }
        Ok(())
    }

    fn close_object(&mut self, id: ObjectId) {
        if matches!(self.descriptors.get(id).object, Object::Stream(_)) {
            self.close_stream(id);
        }
        let open = self.descriptors.remove(id);
        for (epoll, descriptor) in open.watchers {
            if let Object::Epoll(epoll) = &mut self.descriptors.get_mut(epoll).object {
                // The program may have removed it before.
                let _ = epoll.remove(descriptor);
            }
        }
        match open.object {
            Object::Listener(listener) => {
                for waiting in listener.waiting {
                    self.close_object(waiting);
                }
            }
            Object::Pipe(Pipe { other: Some(other), .. }) => {
                if let Object::Pipe(pipe) = &mut self.descriptors.get_mut(other).object {
                    pipe.other = None;
                }
                self.changed(other);
            }
            Object::Epoll(_) => {
                for other in self.descriptors.ids() {
                    self.descriptors.get_mut(other).watchers.retain(|(epoll, _)| *epoll != id);
                }
            }
            _ => {}
        }
    }

    /// Closes everything, as the operating system does after the process was killed.
    pub fn kill(&mut self) {
        self.step += 1;
        for id in self.descriptors.ids() {
            if let Object::Stream(_) = self.descriptors.get(id).object {
                self.close_stream(id);
            }
        }
    }

    /// True if calls that would wait return [`Errno::EAGAIN`] to the program.
    pub fn is_nonblocking(&self, descriptor: i32) -> Result<bool> {
        let id = self.descriptors.find(descriptor)?;
        Ok(self.descriptors.get(id).is_nonblocking)
    }

    /// Sets whether calls that would wait return [`Errno::EAGAIN`] to the program.
    pub fn set_nonblocking(&mut self, descriptor: i32, is_nonblocking: bool) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        self.descriptors.get_mut(id).is_nonblocking = is_nonblocking;
        Ok(())
    }

    /// Longest time that reading or writing may wait, if the program has set one.
    pub fn timeout(&self, descriptor: i32, is_reading: bool) -> Option<Duration> {
        let id = self.descriptors.find(descriptor).ok()?;
        self.descriptors.get(id).timeouts[usize::from(is_reading)]
    }

    /// Sets the longest time that reading or writing may wait.
    pub fn set_timeout(
        &mut self,
        descriptor: i32,
        is_reading: bool,
        timeout: Option<Duration>,
    ) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        self.descriptors.get_mut(id).timeouts[usize::from(is_reading)] = timeout;
        Ok(())
    }

    /// The value that the program has given to an option of a socket, by its level and name.
    pub fn option(&self, descriptor: i32, option: (i32, i32)) -> Result<Option<i32>> {
        let id = self.descriptors.find(descriptor)?;
        Ok(self.descriptors.get(id).options.get(&option).copied())
    }

    /// Keeps the value of an option that has no effect here. Accepted sockets have those of their listener.
    pub fn set_option(&mut self, descriptor: i32, option: (i32, i32), value: i32) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        self.descriptors.get_mut(id).options.insert(option, value);
        Ok(())
    }

    /// True for a UDP socket.
    pub fn is_datagrams(&self, descriptor: i32) -> Result<bool> {
        let id = self.descriptors.find(descriptor)?;
        Ok(matches!(self.descriptors.get(id).object, Object::Datagrams(_)))
    }

    /// Reads bytes. Returns their number; 0 is the end. With `peek` they can be read again.
    pub fn read(&mut self, descriptor: i32, into: &mut [u8], peek: bool) -> Result<usize> {
        let id = self.descriptors.find(descriptor)?;
        match &mut self.descriptors.get_mut(id).object {
            Object::Stream(stream) => {
                let count = stream.read(into, peek)?;
                if let Some(bytes) = stream.report_read() {
                    let (connection, kind) = (stream.connection, stream.names.read);
                    self.transmit(id, Segment::Read { connection, bytes }, kind);
                }
                Ok(count)
            }
            Object::Datagrams(socket) => Ok(socket.read(into, peek)?.0.min(into.len())),
            Object::Counter(value) => {
                let bytes = into.first_chunk_mut().ok_or(Errno::EINVAL)?;
                if *value == 0 {
                    return Err(Errno::EAGAIN);
                }
                *bytes = std::mem::take(value).to_ne_bytes();
                Ok(size_of::<u64>())
            }
            Object::Pipe(pipe) => {
                let is_ended = pipe.has_ended();
                if pipe.buffer.is_empty() && !is_ended && !into.is_empty() {
                    return Err(Errno::EAGAIN);
                }
                let count = pipe.buffer.read(into);
                if let Some(other) = pipe.other {
                    self.changed(other);
                }
                Ok(count)
            }
            Object::File(_) => self.file(descriptor, |files, file| files.read(file, into)),
            Object::Random => {
                self.fill_random(into);
                Ok(into.len())
            }
            Object::Foreign => Err(Errno::EAGAIN),
            Object::Listener(_) => Err(Errno::ENOTCONN),
            Object::Epoll(_) => Err(Errno::EINVAL),
        }
    }

    /// Writes bytes. Returns the number of those that were taken.
    pub fn write(&mut self, descriptor: i32, bytes: &[u8]) -> Result<usize> {
        let id = self.descriptors.find(descriptor)?;
        match &mut self.descriptors.get_mut(id).object {
            Object::Stream(_) => self.write_stream(id, bytes),
            Object::Datagrams(_) => self.send_to(descriptor, bytes, None),
            Object::Counter(value) => {
                let added = u64::from_ne_bytes(*bytes.first_chunk().ok_or(Errno::EINVAL)?);
                *value = value.checked_add(added).ok_or(Errno::EAGAIN)?;
                self.changed(id);
                Ok(size_of::<u64>())
            }
            Object::Pipe(pipe) => {
                let other = pipe.other.ok_or(Errno::EPIPE)?;
                let Object::Pipe(pipe) = &mut self.descriptors.get_mut(other).object else {
                    unreachable!("the other end of a pipe is one");
                };
                let count = bytes.len().min(Pipe::SIZE - pipe.buffer.len());
                if count == 0 && !bytes.is_empty() {
                    return Err(Errno::EAGAIN);
                }
                pipe.buffer.push(bytes[..count].to_vec());
                self.changed(other);
                Ok(count)
            }
            Object::File(_) => self.file(descriptor, |files, file| files.write(file, bytes)),
            Object::Foreign | Object::Random => Ok(bytes.len()),
            Object::Listener(_) => Err(Errno::ENOTCONN),
            Object::Epoll(_) => Err(Errno::EINVAL),
        }
    }

    /// Reads a datagram. Returns its whole length, of which the buffer has the beginning, and its
    /// sender.
    pub fn read_from(
        &mut self,
        descriptor: i32,
        into: &mut [u8],
        peek: bool,
    ) -> Result<(usize, Option<SocketAddrV4>)> {
        let id = self.descriptors.find(descriptor)?;
        match &mut self.descriptors.get_mut(id).object {
            Object::Datagrams(socket) => {
                let (length, from) = socket.read(into, peek)?;
                Ok((length, Some(from)))
            }
            _ => Ok((self.read(descriptor, into, peek)?, None)),
        }
    }

    /// Ends one direction of a connection, or both.
    pub fn shut_down(&mut self, descriptor: i32, reading: bool, writing: bool) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        match &mut self.descriptors.get_mut(id).object {
            Object::Stream(stream) => {
                stream.input.is_shut |= reading;
                self.changed(id);
                if writing { self.end_stream(id) } else { Ok(()) }
            }
            &mut Object::Pipe(Pipe { other: Some(other), .. }) if writing => {
                if let Object::Pipe(pipe) = &mut self.descriptors.get_mut(other).object {
                    pipe.is_ended = true;
                }
                self.changed(other);
                Ok(())
            }
            Object::Listener(listener) if reading => {
                let (local, waiting) =
                    (Some(listener.local), std::mem::take(&mut listener.waiting));
                let idle = Stream { local, ..Stream::new(names_of(0)) };
                self.descriptors.get_mut(id).object = Object::Stream(idle);
                waiting.into_iter().for_each(|waiting| self.close_object(waiting));
                self.changed(id);
                Ok(())
            }
            Object::Pipe(_) | Object::Listener(_) => Ok(()),
            _ => Err(Errno::ENOTCONN),
        }
    }

    /// The address of a socket.
    pub fn local_address(&self, descriptor: i32) -> Result<SocketAddrV4> {
        let local = self.local_of(self.descriptors.find(descriptor)?)?;
        Ok(local.unwrap_or(SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0)))
    }

    /// The address to which a socket is connected.
    pub fn remote_address(&self, descriptor: i32) -> Result<SocketAddrV4> {
        let id = self.descriptors.find(descriptor)?;
        let remote = match &self.descriptors.get(id).object {
            Object::Stream(stream) if stream.phase == Phase::Open => stream.remote,
            Object::Datagrams(socket) => socket.remote,
            _ => None,
        };
        remote.ok_or(Errno::ENOTCONN)
    }

    /// Returns the pending error of a socket, once.
    pub fn take_error(&mut self, descriptor: i32) -> Result<Option<Errno>> {
        let id = self.descriptors.find(descriptor)?;
        Ok(match &mut self.descriptors.get_mut(id).object {
            Object::Stream(stream) => stream.error.take(),
            _ => None,
        })
    }
}
