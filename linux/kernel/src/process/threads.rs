//! The threads of a node: which of them can run, and what the others wait for.

use std::collections::VecDeque;
use std::ops::{Index, IndexMut};

use stormglass_machine::Time;

use super::ids::ThreadId;
use super::preemption::Priority;
use super::reasons::{KIND, Key, Reason, key_of};
use super::thread::{Thread, Woken};
use super::{FIRST_PID, ProcessId};
use crate::DiskCall;

/// The earlier of two deadlines.
#[inline]
pub fn earlier(one: Option<Time>, other: Option<Time>) -> Option<Time> {
    one.zip(other).map_or(one.or(other), |(one, other)| Some(one.min(other)))
}

/// Threads in the order of a key. Those with equal keys are in the order of their arrival.
#[derive(Default)]
struct Queue<K>(Vec<(K, ThreadId)>);

impl<K: Copy + Ord> Queue<K> {
    fn insert(&mut self, key: K, thread: ThreadId) {
        if self.0.last().is_none_or(|last| last.0 <= key) {
            return self.0.push((key, thread));
        }
        self.0.insert(self.0.partition_point(|entry| entry.0 <= key), (key, thread));
    }

    /// The threads with a key, and their places.
    fn at(&self, key: K) -> impl Iterator<Item = (usize, ThreadId)> {
        let first = self.0.partition_point(|entry| entry.0 < key);
        let equal = self.0[first..].iter().take_while(move |entry| entry.0 == key);
        (first..).zip(equal.map(|entry| entry.1))
    }

    #[inline(always)]
    fn remove(&mut self, key: K, thread: ThreadId) {
        if self.0.pop_if(|last| last.1 == thread).is_none() {
            self.remove_earlier(key, thread);
        }
    }

    #[inline(never)]
    fn remove_earlier(&mut self, key: K, thread: ThreadId) {
        let found = self.at(key).find(|entry| entry.1 == thread);
        self.0.remove(found.expect("the thread is in the queue").0);
    }
}

#[derive(Default)]
pub(crate) struct Threads {
    all: Vec<Thread>,
    runnable: VecDeque<ThreadId>,
    waiting: Queue<Key>,
    timeouts: Queue<Time>,
    /// The second of two threads that can run will run first, once.
    pub(crate) swaps: bool,
    /// No thread runs, since one waits for a decision of the simulation.
    pub(crate) is_held: bool,
    /// That thread, once it can continue.
    first: Option<ThreadId>,
    /// No thread runs before this time.
    pub(crate) late_until: Option<Time>,
    /// A thread has got a priority.
    pub(super) has_priorities: bool,
}

impl Threads {
    pub(super) fn create(&mut self, thread: Thread) -> ThreadId {
        let id = ThreadId(self.all.len() as u32);
        self.all.push(Thread { tid: FIRST_PID + id.0 as i32, ..thread });
        self.enqueue(id);
        id
    }

    /// Lets a thread run after those that can run, except for those with a lower priority.
    #[inline(always)]
    fn enqueue(&mut self, thread: ThreadId) {
        match self.has_priorities {
            true => self.insert_by_priority(thread, Priority::ge),
            false => self.runnable.push_back(thread),
        }
    }

    /// Lets a thread run after the last thread whose priority `precedes` its own.
    #[inline(never)]
    fn insert_by_priority(&mut self, thread: ThreadId, precedes: fn(&Priority, &Priority) -> bool) {
        let own = self[thread].priority;
        let last = self.runnable.iter().rposition(|other| precedes(&self[*other].priority, &own));
        self.runnable.insert(last.map_or(0, |last| last + 1), thread);
    }

    /// Lets the running thread continue after the threads with a higher priority.
    pub(super) fn continue_before_equals(&mut self, thread: ThreadId) {
        self.insert_by_priority(thread, Priority::gt);
    }

    /// Changes the priority of a thread that can run.
    pub(super) fn set_priority(&mut self, thread: ThreadId, priority: Priority) {
        (self[thread].priority, self.has_priorities) = (priority, true);
        self.runnable.retain(|other| *other != thread);
        self.enqueue(thread);
    }

    pub(super) fn end(&mut self, thread: ThreadId) {
        self.dequeue(thread);
        self.runnable.retain(|other| *other != thread);
        (self[thread].has_ended, self[thread].output) = (true, None);
    }

    #[inline]
    pub(crate) fn next_runnable(&mut self) -> Option<ThreadId> {
        if self.is_held || self.first.is_some() || self.late_until.is_some() {
            return self.first.take();
        }
        if self.swaps && self.runnable.len() > 1 {
            self.swaps = false;
            self.runnable.swap(0, 1);
        }
        self.runnable.pop_front()
    }

    /// True if a thread would run now.
    pub(crate) fn can_run(&self) -> bool {
        !self.runnable.is_empty() && self.late_until.is_none()
    }

    /// The threads that wait. The order of those that wait for futexes may differ between runs.
    pub(crate) fn waiting(&self) -> impl Iterator<Item = ThreadId> {
        self.waiting.0.iter().map(|(_, thread)| *thread)
    }

    /// Lets the thread that runs go to the end of the queue. It may wait for any other thread, so it loses its priority.
    pub(crate) fn give_way(&mut self, thread: ThreadId) {
        if !self[thread].has_ended {
            if self.has_priorities {
                self[thread].priority = Priority::LOWEST;
            }
            self.runnable.push_back(thread);
        }
    }

    pub(crate) fn wait(&mut self, thread: ThreadId, on: Reason, until: Option<Time>) {
        let Thread { has_ended, process, waits, .. } = self[thread];
        if has_ended {
            return;
        }
        if waits.is_some() {
            self.dequeue(thread);
        }
        self[thread].waits = Some((on, until));
        self.waiting.insert(key_of(process, on), thread);
        if let Some(until) = until {
            self.timeouts.insert(until, thread);
        }
    }

    /// Removes a thread from the queues of waiting threads. Returns false if it does not wait.
    #[inline(always)]
    fn dequeue(&mut self, thread: ThreadId) -> bool {
        let Some((on, until)) = self[thread].waits.take() else { return false };
        self.waiting.remove(key_of(self[thread].process, on), thread);
        if let Some(until) = until {
            self.timeouts.remove(until, thread);
        }
        true
    }

    /// Ends the wait of a thread, if it waits.
    pub(super) fn resume(&mut self, thread: ThreadId) {
        if self.dequeue(thread) {
            (self[thread].has_timed_out, self[thread].was_interrupted) = (false, false);
            self.enqueue(thread);
        }
    }

    /// Lets a thread that is in no queue run before all others.
    pub(crate) fn continue_first(&mut self, thread: ThreadId) {
        self.first = Some(thread);
    }

    /// Lets the call in which a thread waits fail with `EINTR`.
    pub(crate) fn fail_wait(&mut self, thread: ThreadId) {
        if let Some(progress) = &mut self[thread].progress {
            progress.is_interrupted = true;
            self.resume(thread);
        }
    }

    /// Ends the wait of a thread for a signal, if it is interruptible.
    pub(super) fn interrupt(&mut self, thread: ThreadId) {
        if self[thread].is_interruptible() {
            self.resume(thread);
            self[thread].was_interrupted = true;
        }
    }

    /// Number of threads so far.
    #[inline]
    pub(crate) fn created(&self) -> usize {
        self.all.len()
    }

    /// The first of the threads that can run.
    #[inline]
    pub(super) fn next(&self) -> Option<ThreadId> {
        self.runnable.front().copied()
    }

    pub(super) fn has_waiting(&self) -> bool {
        !self.waiting.0.is_empty()
    }

    /// The threads that wait for a reason that all processes share.
    pub(crate) fn waiting_for(&self, on: Reason) -> impl Iterator<Item = ThreadId> {
        self.waiting.at(key_of(ProcessId::FIRST, on)).map(|(_, thread)| thread)
    }

    pub(crate) fn woken(&self, thread: ThreadId) -> Woken {
        if self[thread].has_timed_out { Woken::TimedOut } else { Woken::Ready }
    }

    /// Wakes at most so many threads that wait for this, the first one first. A futex is one of `process`.
    #[inline(always)]
    pub(crate) fn wake(&mut self, process: ProcessId, on: Reason, most: usize) -> usize {
        // Most changes concern no thread.
        let key = key_of(process, on);
        match self.waiting.0[..] {
            [(only, thread)] if only == key && most > 0 => {
                self.resume(thread);
                1
            }
            [(first, _), .., (last, _)] if (first..=last).contains(&key) => {
                self.wake_where(process, on, most, |_| true)
            }
            _ => 0,
        }
    }

    /// Like [`wake`](Threads::wake), for the threads for which a condition holds.
    #[inline(never)]
    pub(crate) fn wake_where(
        &mut self,
        process: ProcessId,
        on: Reason,
        most: usize,
        is_meant: impl Fn(&Thread) -> bool,
    ) -> usize {
        let key = key_of(process, on);
        for count in 0..most {
            let found = self.waiting.at(key).find(|(_, thread)| is_meant(&self[*thread]));
            let Some((_, thread)) = found else { return count };
            self.resume(thread);
        }
        most
    }

    /// Lets at most so many threads wait for another futex, with the same timeouts. Returns their number.
    pub(crate) fn requeue(
        &mut self,
        process: ProcessId,
        [from, to]: [Reason; 2],
        most: usize,
    ) -> usize {
        let moved: Vec<_> = self.waiting.at(key_of(process, from)).take(most).collect();
        for (_, thread) in &moved {
            self.wait(*thread, to, self[*thread].waits.and_then(|(_, until)| until));
        }
        moved.len()
    }

    /// Wakes the threads whose time has come, the earliest first.
    pub(crate) fn expire(&mut self, now: Time) {
        self.late_until.take_if(|until| *until <= now);
        while let Some(&(until, thread)) = self.timeouts.0.first()
            && until <= now
        {
            self.resume(thread);
            self[thread].has_timed_out = true;
        }
    }

    /// False if no thread waits for the disk. Each step asks.
    #[inline]
    pub(crate) fn waits_for_disk(&self) -> bool {
        let disk = key_of(ProcessId::FIRST, Reason::Disk(DiskCall::Write)) >> KIND;
        let mut kinds = self.waiting.0.iter().rev().map(|(key, _)| key >> KIND);
        kinds.find(|kind| *kind <= disk) == Some(disk)
    }

    /// The earliest time at which a thread runs again without any other event.
    #[inline]
    pub(crate) fn deadline(&self) -> Option<Time> {
        earlier(self.timeouts.0.first().map(|(until, _)| *until), self.late_until)
    }

    /// The ends of all waits.
    pub(crate) fn deadlines(&self) -> impl Iterator<Item = Time> {
        self.timeouts.0.iter().map(|(until, _)| *until)
    }
}

impl Index<ThreadId> for Threads {
    type Output = Thread;

    #[inline]
    fn index(&self, id: ThreadId) -> &Thread {
        &self.all[id.0 as usize]
    }
}

impl IndexMut<ThreadId> for Threads {
    #[inline]
    fn index_mut(&mut self, id: ThreadId) -> &mut Thread {
        &mut self.all[id.0 as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_order_of_two_threads_is_swapped_once() {
        let mut threads = Threads { swaps: true, ..Threads::default() };
        let [a, b, c] = [(); 3].map(|()| threads.create(Thread::default()));
        assert_eq!([(); 3].map(|()| threads.next_runnable()), [Some(b), Some(a), Some(c)]);
        assert!(!threads.swaps);
    }

    fn time(nanos: u64) -> Time {
        Time::from_nanos(nanos)
    }

    #[test]
    fn threads_wake_in_order_and_know_why() {
        let mut threads = Threads::default();
        let [a, b, c, d] = [(); 4].map(|()| threads.create(Thread::default()));
        assert_eq!(
            std::iter::from_fn(|| threads.next_runnable()).collect::<Vec<_>>(),
            [a, b, c, d]
        );
        threads.wait(a, Reason::Futex(8), Some(time(9)));
        threads.wait(b, Reason::Futex(8), None);
        threads.wait(c, Reason::Sleep, Some(time(5)));
        threads.wait(d, Reason::Futex(8), Some(time(7)));
        assert_eq!(threads.wake(ProcessId::FIRST, Reason::Futex(8), 1), 1);
        assert_eq!((threads.next_runnable(), threads.woken(a)), (Some(a), Woken::Ready));
        assert_eq!(threads.deadline(), Some(time(5)));
        threads.expire(time(7));
        assert_eq!([threads.next_runnable(), threads.next_runnable()], [Some(c), Some(d)]);
        assert_eq!(threads.woken(d), Woken::TimedOut);
        assert_eq!(
            (
                threads.wake(ProcessId::FIRST, Reason::Futex(16), 9),
                threads.wake(ProcessId::FIRST, Reason::Futex(8), 9)
            ),
            (0, 1)
        );
        assert_eq!((threads.next_runnable(), threads.deadline()), (Some(b), None));
    }
}
