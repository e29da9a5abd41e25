//! Reads and writes objects of any kind.

use super::{Object, ObjectId};
use crate::internal::Reason;
use crate::{Errno, Kernel, Readiness, Result};

/// Most bytes of output that are kept until the simulation takes them.
const MOST_PRINTED: usize = 64 * 1024;

impl Kernel {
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

    /// The access mode and the flags with which an object is open.
    pub(crate) fn status_flags(&self, id: ObjectId) -> Result<i32> {
        let open = self.descriptors.get(id);
        let flags = match open.object {
            Object::File(file) => self.files.flags(file)? & !(libc::O_NONBLOCK | libc::O_CLOEXEC),
            Object::Pipe(end) => end.access,
            Object::Console | Object::Lines(_) => libc::O_WRONLY,
            _ => libc::O_RDWR,
        };
        Ok(flags | if open.is_nonblocking { libc::O_NONBLOCK } else { 0 })
    }

    /// Reads bytes. Returns their number; 0 is the end. With `peek` they can be read again.
    pub fn read(&mut self, descriptor: i32, into: &mut [u8], peek: bool) -> Result<usize> {
        let id = self.descriptors.find(descriptor)?;
        match &mut self.descriptors.get_mut(id).object {
            Object::Stream(_) => self.read_stream(id, into, peek),
            Object::Local(_) => self.read_local(id, into, peek),
            Object::Datagrams(socket) => Ok(socket.read(into, peek)?.0.min(into.len())),
            Object::Listener(_) => Err(Errno::ENOTCONN),

            Object::File(_) => self.file(descriptor, |files, file| files.read(file, into)),
            Object::Random => {
                self.fill_random(into);
                Ok(into.len())
            }
            Object::Null => Ok(0),
            Object::Zeros | Object::Full => {
                into.fill(0);
                Ok(into.len())
            }
            Object::Inotify(inotify) => inotify.read(into),

            Object::Console | Object::Lines(_) => Err(Errno::EBADF),
            Object::Counter(counter) => {
                let was_full = (counter.readiness() & Readiness::OUT).is_none();
                let count = counter.read(into)?;
                match was_full {
                    true => self.changed_for(id, Readiness::OUT),
                    false => self.notify_watchers(id, Readiness::OUT),
                }
                // A writer of a large value may have waited for room.
                self.wake_for(Reason::Object(id), usize::MAX);
                Ok(count)
            }
            &mut Object::Pipe(end) => self.read_pipe(end, into, peek),
            &mut Object::Terminal(_) if peek => Err(Errno::EINVAL),
            &mut Object::Terminal(side) => self.read_terminal(side, into),
            Object::Epoll(_) | Object::Process(_) => Err(Errno::EINVAL),
            &mut Object::Signals(set) => self.read_signals(set, into),
            Object::Timer => self.read_timer(id, into),

            Object::Foreign => Err(Errno::EAGAIN),
        }
    }

    /// Writes bytes. Returns the number of those that were taken.
    pub fn write(&mut self, descriptor: i32, bytes: &[u8]) -> Result<usize> {
        let id = self.descriptors.find(descriptor)?;
        if self.process().inherited.is_sanitized {
            self.note_sanitized_write(descriptor, bytes);
        }
        let is_standard_error = descriptor == libc::STDERR_FILENO;
        let is_printed = matches!(self.descriptors.get(id).object, Object::Console);
        if is_standard_error || is_printed {
            self.note_output(is_standard_error, is_printed, bytes);
        }
        match &mut self.descriptors.get_mut(id).object {
            Object::Stream(_) => self.write_stream(id, bytes),
            Object::Datagrams(_) => self.send_to(descriptor, bytes, None),
            Object::Local(_) => self.send_local(id, bytes, None, &[]),
            Object::Listener(_) => Err(Errno::EPIPE),

            Object::File(_) => self.file(descriptor, |files, file| files.write(file, bytes)),
            Object::Random | Object::Null | Object::Zeros => Ok(bytes.len()),
            Object::Full => Err(Errno::ENOSPC),
            Object::Inotify(_) => Err(Errno::EBADF),

            Object::Lines(writer) if !self.lines.note_public(writer, bytes) => {
                self.lines.write(writer, bytes)
            }
            Object::Console | Object::Lines(_) => {
                self.print(bytes);
                Ok(bytes.len())
            }
            Object::Counter(counter) => {
                let count = counter.write(bytes)?;
                self.changed_for(id, Readiness::IN);
                Ok(count)
            }
            &mut Object::Pipe(end) => self.write_pipe(end, bytes),
            &mut Object::Terminal(side) => self.write_terminal(side, bytes),
            Object::Epoll(_) | Object::Signals(_) | Object::Timer | Object::Process(_) => {
                Err(Errno::EINVAL)
            }

            Object::Foreign => Ok(bytes.len()),
        }
    }

    /// Adds to the output of the node.
    pub fn print(&mut self, bytes: &[u8]) {
        self.forbidden.search(bytes);
        self.printed.extend_from_slice(bytes);
        if self.printed.len() > 2 * MOST_PRINTED {
            self.printed.drain(..self.printed.len() - MOST_PRINTED);
        }
    }

    /// Returns the output of the node since the last call, or its last 64 KiB.
    #[inline]
    pub fn take_printed(&mut self) -> String {
        if self.printed.is_empty() {
            return String::new();
        }
        let last = &self.printed[self.printed.len().saturating_sub(MOST_PRINTED)..];
        let text = String::from_utf8_lossy(last).into_owned();
        self.printed.clear();
        text
    }
}
