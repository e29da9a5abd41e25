//! The faults of single calls.
//!
//! The simulation cannot decide on a fault while a program runs. So the call [asks](Call::ask), all threads stop, and
//! after [the decision](Kernel::decide_call) the caller continues first. A question never changes the order of threads.

use std::time::Duration;

use super::{Call, Done, Stop, Sysno};
use crate::deciding::{Family, Subject};
use crate::descriptors::watches::POLLED;
use crate::descriptors::{Object, ObjectId};
use crate::disk::write_back::Fires;
use crate::faults::RANDOM_CHOICE;
use crate::files::{FileId, Handle, S_IFREG};
use crate::process::threads::{Answer, Thread};
use crate::{Errno, Kernel, ThreadId, Wait};

/// Each lookup of a host name opens this file.
pub(super) const HOSTS: &[u8] = b"/etc/hosts";

/// A call that may meet a fault.
#[derive(Clone, Copy)]
pub(crate) enum Question {
    Read(FileId),
    Write(FileId),
    /// A write to a TCP socket that does not block.
    Send(ObjectId),
    /// An accept of a TCP listener at which a connection waits.
    Accept(ObjectId),
    Lookup,
    /// A random choice of an SDK.
    Choice,
}

impl Call<'_> {
    /// Lets the simulation decide on the faults of this call. The call must not have had an effect yet, since it is
    /// repeated.
    pub(super) fn ask(&mut self, question: Question) -> Done<Answer> {
        match self.progress.answer.take() {
            Some(Answer::Fails(error)) => Err(error.into()),
            Some(answer) => Ok(answer),
            None if self.kernel.allows_some(question) => Err(Stop::Asks(question)),
            None => Ok(Answer::Proceeds),
        }
    }

    /// Fails a read or a write with `EIO`, if that fault occurs. Only regular files on the node's disk have it.
    pub(super) fn meet_file_fault(&mut self, descriptor: i32, is_reading: bool) -> Done {
        let Ok(file) = self.kernel.file_of(descriptor) else { return Ok(()) };
        let question = if is_reading { Question::Read(file) } else { Question::Write(file) };
        if self.is_first() && self.kernel.allows_some(question) {
            let files = &self.kernel.files;
            let (handle, access) = (files.handle(file)?, files.flags(file)?);
            let wrong = if is_reading { libc::O_WRONLY } else { libc::O_RDONLY };
            let is_valid = access & libc::O_ACCMODE != wrong && access & libc::O_PATH == 0;
            let is_on_disk = matches!(handle, Handle::Own(inode) if !inode.is_volatile());
            if is_valid && is_on_disk && files.file_type(handle)? == S_IFREG {
                self.ask(question)?;
            }
        }
        Ok(())
    }

    /// The number of bytes that a descriptor takes of a write that does not block.
    pub(super) fn meet_short_write(&mut self, descriptor: i32, length: usize) -> Done<usize> {
        if !self.kernel.allows(Family::ShortWrite) {
            return Ok(length);
        }
        let id = self.kernel.descriptors.find(descriptor)?;
        let Object::Stream(stream) = &self.kernel.descriptors.get(id).object else {
            return Ok(length);
        };
        let Some(least) = stream.shortest_write(length) else { return Ok(length) };
        let Answer::Short(percent) = self.ask(Question::Send(id))? else { return Ok(length) };
        // The buffer was full and has room again, which is an edge for epoll.
        self.kernel.changed(id);
        Ok(least.max(length * usize::from(100 - percent) / 100))
    }

    /// Fails an accept, if such a fault occurs.
    pub(super) fn meet_accept_fault(&mut self, id: ObjectId) -> Done {
        if let Object::Listener(listener) = &self.kernel.descriptors.get(id).object
            && !listener.waiting.is_empty()
        {
            let answer = self.ask(Question::Accept(id));
            if let Err(Stop::Error(Errno::ECONNABORTED)) = answer {
                self.kernel.abort_oldest(id);
            }
            answer?;
        }
        Ok(())
    }

    /// Delays or fails the lookup of a name, if such a fault occurs.
    pub(super) fn meet_lookup_fault(&mut self) -> Done {
        self.ask(Question::Lookup).map(drop)
    }
}

impl Kernel {
    fn allows_some(&self, question: Question) -> bool {
        match question {
            Question::Choice => true,
            Question::Read(_) => self.allows(Family::FailingRead),
            Question::Write(_) => self.allows(Family::FailingWrite),
            Question::Send(_) => self.allows(Family::ShortWrite),
            Question::Accept(_) => {
                self.allows(Family::NoDescriptor) || self.allows(Family::AbortedAccept)
            }
            Question::Lookup => {
                self.allows(Family::SlowLookup) || self.allows(Family::FailingLookup)
            }
        }
    }

    /// Decides the faults of the call that has asked for them. Returns false if none has. `fires` returns the
    /// parameters of a fault that happens.
    #[doc(hidden)]
    #[inline]
    pub fn decide_call(&mut self, fires: &mut Fires<'_>) -> bool {
        self.asking.take().map(|(thread, question)| self.answer(thread, question, fires)).is_some()
    }

    fn answer(&mut self, thread: ThreadId, question: Question, fires: &mut Fires<'_>) {
        let mut delay = None;
        let answer = match question {
            Question::Choice => {
                fires(RANDOM_CHOICE.point()).map(|[value, ..]| Answer::Chosen(value))
            }
            Question::Read(file) => self.decide_file_error(Family::FailingRead, file, fires),
            Question::Write(file) => self.decide_file_error(Family::FailingWrite, file, fires),
            Question::Send(id) => {
                let subject = self.subject(self.service_of(id));
                let short = self.ask(Family::ShortWrite, subject, fires);
                short.map(|[percent, ..]| Answer::Short(percent as u8))
            }
            Question::Accept(id) => self.decide_accept(id, fires),
            Question::Lookup => {
                let subject = Subject::of(None);
                delay = self.ask(Family::SlowLookup, subject, fires);
                // The C library turns this error into `EAI_AGAIN`.
                self.ask(Family::FailingLookup, subject, fires)
                    .map(|_| Answer::Fails(Errno::EAGAIN))
            }
        };
        if let Some(progress) = &mut self.threads[thread].progress {
            progress.answer = Some(answer.unwrap_or(Answer::Proceeds));
        }
        self.threads.is_held = false;
        match delay {
            None => self.threads.continue_first(thread),
            Some([milliseconds, ..]) => {
                let end = self.time() + Duration::from_millis(milliseconds);
                self.wait(thread, Wait::Sleep, Some(end));
            }
        }
    }

    fn decide_file_error(
        &mut self,
        family: Family,
        file: FileId,
        fires: &mut Fires<'_>,
    ) -> Option<Answer> {
        let path = self.files.handle(file).and_then(|handle| self.files.path_of(handle));
        let subject =
            path.map_or("a file without a name".to_owned(), |path| without_numbers(&path));
        self.ask(family, Subject::of(Some(&subject)), fires)?;
        self.note_disk_error(Errno::EIO);
        Some(Answer::Fails(Errno::EIO))
    }

    fn decide_accept(&mut self, id: ObjectId, fires: &mut Fires<'_>) -> Option<Answer> {
        let subject = self.subject(self.service_of(id));
        // Each is asked each time, so that their numbers do not depend on each other.
        let [is_exhausted, is_aborted] = [Family::NoDescriptor, Family::AbortedAccept]
            .map(|family| self.ask(family, subject, fires).is_some());
        let error =
            is_exhausted.then_some(Errno::EMFILE).or(is_aborted.then_some(Errno::ECONNABORTED));
        error.map(Answer::Fails)
    }

    /// Asks for [`INTERRUPTED_WAIT`](crate::faults::INTERRUPTED_WAIT), if a thread is in such a wait. Returns true if threads can run again.
    #[doc(hidden)]
    #[inline]
    pub fn decide_interruption(&mut self, fires: &mut Fires<'_>) -> bool {
        self.allows(Family::InterruptedWait) && self.interrupt_waits(fires)
    }

    fn interrupt_waits(&mut self, fires: &mut Fires<'_>) -> bool {
        let name = self.threads.waiting().find_map(|id| fragile_call(&self.threads[id]));
        let Some(subject) = name.map(|name| self.subject(name.name())) else { return false };
        if self.ask(Family::InterruptedWait, subject, fires).is_none() {
            return false;
        }
        let is_fragile = |id: &ThreadId| fragile_call(&self.threads[*id]).is_some();
        for thread in Vec::from_iter(self.threads.waiting().filter(is_fragile)) {
            self.threads.fail_wait(thread);
        }
        true
    }
}

/// The call in which a thread waits, if a stop of its process ends it with `EINTR`, even without a handler. See
/// signal(7).
fn fragile_call(thread: &Thread) -> Option<Sysno> {
    let (on, until) = thread.progress.and(thread.waits)?;
    let name = Sysno::new(thread.call.0 as usize)?;
    // Of the calls that wait for one descriptor, only those of sockets have timeouts.
    let has_timeout = matches!(on, Wait::Object(_)) && on != POLLED && until.is_some();
    let is_listed = matches!(
        name,
        Sysno::epoll_wait | Sysno::epoll_pwait | Sysno::epoll_pwait2 | Sysno::rt_sigtimedwait
    );
    (is_listed || has_timeout).then_some(name)
}

/// A path with `#` for each number, so that the segments of a log share their name.
fn without_numbers(path: &[u8]) -> String {
    let mut plain = path.to_vec();
    plain.dedup_by(|next, last| next.is_ascii_digit() && last.is_ascii_digit());
    String::from_utf8_lossy(&plain).replace(|next: char| next.is_ascii_digit(), "#")
}
