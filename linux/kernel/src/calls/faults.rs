//! The faults of single calls.
//!
//! The simulation cannot decide on a fault while a program runs. So the call [asks](Call::ask), all threads stop, and
//! after [the decision](Kernel::decide_call) the caller continues first. A question never changes the order of threads.

use std::time::Duration;

use stormglass_machine::FaultFamily;
use stormglass_machine::internal::{Numbers, without_numbers};

use super::io::{Buffers, CHUNK};
use super::state::{About, Question};
use super::{Call, Done, Stop, Sysno};
use crate::descriptors::{Object, ObjectId};
use crate::faults::FAILING_SYNC;
use crate::faults::loopback::UNDIVIDED;
use crate::faults::row::Effect;
use crate::faults::subjects::{Fires, Subject};
use crate::files::{Handle, S_IFREG};
use crate::internal::{Family, Reason};
use crate::network::division::LoopbackWrite;
use crate::network::kinds::names_of;
use crate::process::thread::{Answer, Thread};
use crate::processor::EPOLL_WAIT;
use crate::{DiskCall, Errno, Kernel, ThreadId};

/// Each lookup of a host name opens this file.
pub(super) const HOSTS: &[u8] = b"/etc/hosts";

/// [`FAILING_SYNC`] for a write with `O_DSYNC`, which is counted apart.
const FAILING_SYNCHRONOUS_WRITE: FaultFamily =
    FAILING_SYNC.described_as("in a write, a sync fails");

/// The families that a write within a node may meet.
const OF_LOOPBACK: &[Family] = &[
    Family::SPLIT_SEGMENT,
    Family::SHORT_READ,
    Family::SLOW_SEGMENT,
    Family::SMALL_BUFFERS,
    Family::SHORT_WRITE,
];

impl Call<'_> {
    /// Lets the simulation decide on faults of this call, and carries out the effects that the table of faults gives
    /// them. The call must not have had an effect yet, since it is repeated.
    pub(super) fn ask(&mut self, families: &'static [Family], about: About) -> Done<Answer> {
        match self.progress.answer.take() {
            Some(Answer::Fails(error)) => Err(error.into()),
            Some(answer) => Ok(answer),
            None if self.kernel.allows_some(families) => {
                Err(Stop::Asks(Question { families, about }))
            }
            None => Ok(Answer::Proceeds),
        }
    }

    /// Asks for faults of a regular file on the node's disk, if the descriptor has this `access` to one.
    pub(super) fn ask_about_file(
        &mut self,
        families: &'static [Family],
        descriptor: i32,
        access: i32,
    ) -> Done {
        if self.is_first()
            && self.kernel.allows_some(families)
            && let Ok(file) = self.kernel.file_of(descriptor)
        {
            let files = &self.kernel.files;
            let (handle, flags) = (files.handle(file)?, files.flags(file)?);
            let has_access =
                [access, libc::O_RDWR].contains(&(flags & (libc::O_ACCMODE | libc::O_PATH)));
            let is_on_disk = matches!(handle, Handle::Own(inode) if !inode.is_volatile());
            if has_access && is_on_disk && files.file_type(handle)? == S_IFREG {
                self.ask(families, About::File(file))?;
            }
        }
        Ok(())
    }

    /// The number of bytes that a descriptor takes of a write that does not block.
    pub(super) fn meet_short_write(&mut self, descriptor: i32, length: usize) -> Done<usize> {
        if !self.kernel.allows(Family::SHORT_WRITE) {
            return Ok(length);
        }
        let id = self.kernel.descriptors.find(descriptor)?;
        let Object::Stream(stream) = &self.kernel.descriptors.get(id).object else {
            return Ok(length);
        };
        let Some(least) = stream.shortest_write(length) else { return Ok(length) };
        let Answer::Short(percent) = self.ask(&[Family::SHORT_WRITE], About::Socket(id))? else {
            return Ok(length);
        };
        Ok(least.max(self.shorten_write(id, length, percent)))
    }

    /// The number of bytes that remain of a write that is short by so many percent.
    fn shorten_write(&mut self, id: ObjectId, length: usize, percent: u8) -> usize {
        // The buffer was full and has room again, which is an edge for epoll.
        self.kernel.changed(id);
        length * usize::from(100 - percent) / 100
    }

    /// Carries out the faults of a write within the node. Returns the number of bytes that the call is to write.
    #[cold]
    pub(super) fn meet_loopback_faults(
        &mut self,
        descriptor: i32,
        buffers: Buffers,
        waits: bool,
    ) -> Done<usize> {
        let (id, length) = (self.kernel.descriptors.find(descriptor)?, buffers.length);
        let write = LoopbackWrite { id, length, waits };
        if self.progress.done > 0 || !self.kernel.may_fault_loopback(write) {
            return Ok(length);
        }
        match self.ask(OF_LOOPBACK, About::Loopback(write))? {
            Answer::Short(percent) => Ok(UNDIVIDED.max(self.shorten_write(id, length, percent))),
            Answer::Pauses { after, microseconds } => {
                if after > 0 {
                    let send = |kernel: &mut Kernel, bytes: &[u8]| kernel.write(descriptor, bytes);
                    let first_part = (0, CHUNK.min(after as usize));
                    // The ordinary write meets an error again, and handles it.
                    let Ok(count) = self.gather(buffers, first_part, send) else {
                        return Ok(length);
                    };
                    self.progress.done = count;
                }
                self.hold(descriptor)?;
                self.progress.answer = Some(Answer::Proceeds);
                Err(Stop::Pauses(Duration::from_micros(microseconds.into())))
            }
            _ => Ok(length),
        }
    }

    /// Fails an accept, if such a fault occurs.
    pub(super) fn meet_accept_fault(&mut self, id: ObjectId) -> Done {
        if let Object::Listener(listener) = &self.kernel.descriptors.get(id).object
            && !listener.waiting.is_empty()
        {
            let answer =
                self.ask(&[Family::NO_DESCRIPTOR, Family::ABORTED_ACCEPT], About::Socket(id));
            if let Err(Stop::Error(Errno::ECONNABORTED)) = answer {
                self.kernel.abort_oldest(id);
            }
            answer?;
        }
        Ok(())
    }
}

impl Kernel {
    #[inline]
    fn allows_some(&self, families: &[Family]) -> bool {
        families.iter().any(|family| self.allows(*family))
    }

    /// Decides the faults of the call that has asked for them, or else of one that waits for the disk. Returns false
    /// if there is none. `fires` returns the parameters of a fault that happens.
    #[doc(hidden)]
    #[inline]
    pub fn decide_call(&mut self, fires: &mut Fires<'_>) -> bool {
        match self.asking.take() {
            Some((thread, Question { about: About::Loopback(write), .. })) => {
                let answer = self.decide_loopback(write, fires);
                self.give_answer(thread, answer);
                self.threads.continue_first(thread);
            }
            Some((thread, question)) => self.answer(thread, question, fires),
            None if self.answer_query(fires) => {}
            None => return self.decide_queued_call(|point| fires(point).is_some()),
        }
        true
    }

    fn answer(
        &mut self,
        thread: ThreadId,
        Question { families, about }: Question,
        fires: &mut Fires<'_>,
    ) {
        let (subject, allowed) = (self.subject_of(about), self.families);
        let (mut answer, mut delay, mut sync_fails) =
            (None, None, self.disk_errors.next_sync_fails);
        // Each is asked each time, so that their numbers do not depend on each other.
        for &family in families.iter().filter(|family| allowed.has(**family)) {
            let point = match (about, family) {
                (About::SynchronousWrite, Family::FAILING_SYNC) => {
                    FAILING_SYNCHRONOUS_WRITE.point()
                }
                _ => subject.map_or(family.row().point, |subject| subject.point(family)),
            };
            let effect = family.row().effect.expect("the row of a fault of calls has an effect");
            let Some([value, ..]) = fires(point) else { continue };
            match effect {
                Effect::Fails(error) => answer = answer.or(Some(Answer::Fails(error))),
                Effect::Shortens => answer = answer.or(Some(Answer::Short(value as u8))),
                Effect::Chooses => answer = answer.or(Some(Answer::Chosen(value))),
                Effect::Delays => delay = Some(Duration::from_millis(value)),
                Effect::FailsSync => sync_fails = true,
            }
        }
        self.disk_errors.next_sync_fails = sync_fails;
        if let Some(Answer::Fails(Errno::EIO)) = answer {
            self.note_disk_error(Errno::EIO);
        }
        self.give_answer(thread, answer.unwrap_or(Answer::Proceeds));
        let is_sync = matches!(about, About::Sync(_) | About::SynchronousWrite);
        // A sync fails at once, or that of another thread would get its error.
        let Some(delay) = delay.filter(|_| !(is_sync && sync_fails)) else {
            return self.threads.continue_first(thread);
        };
        if let About::Sync(target) = about {
            self.begin_slow_sync(thread, target);
        }
        let reason = if is_sync { Reason::Disk(DiskCall::Sync) } else { Reason::Sleep };
        self.wait_for(thread, reason, Some(self.time() + delay));
    }

    /// Keeps an answer for the next attempt of a thread's call, and lets threads run again.
    fn give_answer(&mut self, thread: ThreadId, answer: Answer) {
        if let Some(progress) = &mut self.threads[thread].progress {
            progress.answer = Some(answer);
        }
        self.threads.is_held = false;
    }

    /// The subject under whose name the faults of a question are counted.
    fn subject_of(&mut self, about: About) -> Option<&'static Subject> {
        match about {
            About::File(file) => {
                let path = self.files.handle(file).and_then(|handle| self.files.path_of(handle));
                // The segments of a write-ahead log share their name.
                let name = path.map(|path| without_numbers(&path, Numbers::Digits));
                Some(Subject::of(Some(name.as_deref().unwrap_or("a file without a name"))))
            }
            About::Socket(id) => Some(self.subject(self.service_of(id))),
            About::Port(port) => Some(self.subject(names_of(port).plane)),
            About::Nothing | About::Sync(_) | About::SynchronousWrite | About::Loopback(_) => None,
        }
    }

    /// Asks for [`INTERRUPTED_WAIT`](crate::faults::INTERRUPTED_WAIT), if a thread is in such a wait. Returns true if threads can run again.
    #[doc(hidden)]
    #[inline]
    pub fn decide_interruption(&mut self, fires: &mut Fires<'_>) -> bool {
        self.allows(Family::INTERRUPTED_WAIT) && self.interrupt_waits(fires)
    }

    fn interrupt_waits(&mut self, fires: &mut Fires<'_>) -> bool {
        let name = self.threads.waiting().find_map(|id| fragile_call(&self.threads[id]));
        let Some(subject) = name.map(|name| self.subject(name.name())) else { return false };
        if self.ask(Family::INTERRUPTED_WAIT, subject, fires).is_none() {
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
    let has_timeout = matches!(on, Reason::Object(_)) && until.is_some();
    let listed = [EPOLL_WAIT, Sysno::epoll_pwait, Sysno::epoll_pwait2, Sysno::rt_sigtimedwait];
    (listed.contains(&name) || has_timeout).then_some(name)
}
