//! The threads of a process: which of them can run, and what the others wait for.

use std::collections::VecDeque;

use stormglass_machine::Time;

use crate::DiskCall;

/// A thread of the process, by the order of creation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ThreadId(pub u32);

/// The reason for which a thread waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// Until its time has come.
    Sleep,
    /// Until another thread wakes those that wait at this address.
    Futex(usize),
    /// Until something changes at an open object: see [`Kernel::change_of`](crate::Kernel::change_of).
    Object(usize),
    /// Until a lock on a file is released or changed.
    FileLock,
    /// Until the simulation has decided whether this call fails.
    Disk(DiskCall),
    /// Until another thread has finished.
    Thread(ThreadId),
}

/// The reason for which a thread runs again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Woken {
    /// What it waited for has happened.
    Ready,
    /// Its time has come first.
    TimedOut,
}

#[derive(Default)]
pub(crate) struct Threads {
    runnable: VecDeque<ThreadId>,
    /// In the order in which they began to wait.
    waiting: Vec<Waiting>,
    woken: Vec<Woken>,
    /// The second of two threads that can run will run first, once.
    pub(crate) swaps: bool,
    /// By thread: the progress of the call in which it waits.
    pub(crate) progress: Vec<Option<Progress>>,
}

/// The state of a call between its attempts.
#[derive(Clone, Copy, Default)]
pub(crate) struct Progress {
    /// The end of its timeout.
    pub(crate) until: Option<Time>,
    /// Number of bytes or messages that it has transferred.
    pub(crate) done: usize,
    /// Number of its stages that are over.
    pub(crate) stage: u8,
}

struct Waiting {
    thread: ThreadId,
    on: Wait,
    until: Option<Time>,
}

impl Threads {
    pub(crate) fn create(&mut self) -> ThreadId {
        let thread = ThreadId(self.woken.len() as u32);
        self.woken.push(Woken::Ready);
        self.progress.push(None);
        self.runnable.push_back(thread);
        thread
    }

    pub(crate) fn next_runnable(&mut self) -> Option<ThreadId> {
        if self.swaps && self.runnable.len() > 1 {
            self.swaps = false;
            self.runnable.swap(0, 1);
        }
        self.runnable.pop_front()
    }

    /// Lets the thread that runs go to the end of the queue.
    pub(crate) fn give_way(&mut self, thread: ThreadId) {
        self.runnable.push_back(thread);
    }

    pub(crate) fn wait(&mut self, thread: ThreadId, on: Wait, until: Option<Time>) {
        self.waiting.push(Waiting { thread, on, until });
    }

    pub(crate) fn woken(&self, thread: ThreadId) -> Woken {
        self.woken[thread.0 as usize]
    }

    /// Wakes at most so many threads that wait for this, the first one first.
    pub(crate) fn wake(&mut self, on: Wait, most: usize) -> usize {
        let mut count = 0;
        while count < most
            && let Some(place) = self.waiting.iter().position(|waiting| waiting.on == on)
        {
            let Waiting { thread, .. } = self.waiting.remove(place);
            self.woken[thread.0 as usize] = Woken::Ready;
            self.runnable.push_back(thread);
            count += 1;
        }
        count
    }

    /// Wakes the threads whose time has come, the earliest first.
    pub(crate) fn expire(&mut self, now: Time) {
        while let Some(until) = self.deadline()
            && until <= now
        {
            let place = self.waiting.iter().position(|waiting| waiting.until == Some(until));
            let Waiting { thread, .. } = self.waiting.remove(place.expect("it has this deadline"));
            self.woken[thread.0 as usize] = Woken::TimedOut;
            self.runnable.push_back(thread);
        }
    }

    /// The earliest time at which a thread runs again without any other event.
    pub(crate) fn deadline(&self) -> Option<Time> {
        self.waiting.iter().filter_map(|waiting| waiting.until).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_order_of_two_threads_is_swapped_once() {
        let mut threads = Threads { swaps: true, ..Threads::default() };
        let [a, b, c] = [(); 3].map(|()| threads.create());
        assert_eq!([(); 3].map(|()| threads.next_runnable()), [Some(b), Some(a), Some(c)]);
        assert!(!threads.swaps);
    }

    fn time(nanos: u64) -> Time {
        Time::from_nanos(nanos)
    }

    #[test]
    fn threads_wake_in_order_and_know_why() {
        let mut threads = Threads::default();
        let [a, b, c, d] = [(); 4].map(|()| threads.create());
        assert_eq!(
            std::iter::from_fn(|| threads.next_runnable()).collect::<Vec<_>>(),
            [a, b, c, d]
        );
        threads.wait(a, Wait::Futex(8), Some(time(9)));
        threads.wait(b, Wait::Futex(8), None);
        threads.wait(c, Wait::Sleep, Some(time(5)));
        threads.wait(d, Wait::Futex(8), Some(time(7)));
        assert_eq!(threads.wake(Wait::Futex(8), 1), 1);
        assert_eq!((threads.next_runnable(), threads.woken(a)), (Some(a), Woken::Ready));
        assert_eq!(threads.deadline(), Some(time(5)));
        threads.expire(time(7));
        assert_eq!([threads.next_runnable(), threads.next_runnable()], [Some(c), Some(d)]);
        assert_eq!(threads.woken(d), Woken::TimedOut);
        assert_eq!((threads.wake(Wait::Futex(16), 9), threads.wake(Wait::Futex(8), 9)), (0, 1));
        assert_eq!((threads.next_runnable(), threads.deadline()), (Some(b), None));
    }
}
