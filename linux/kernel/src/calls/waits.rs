//! Describes what the threads of a node wait for.

use super::Sysno;
use crate::descriptors::{Object, ObjectId};
use crate::internal::Reason;
use crate::{Kernel, ThreadId};

/// Most objects that are named for one wait.
const MOST_NAMED: usize = 4;
const COUNTER: &str = "an event counter";
const UNNAMED: &str = "a pair of Unix sockets";

/// Names an object for which threads can wait.
fn describe(object: &Object, kernel: &Kernel) -> Option<String> {
    Some(match object {
        Object::Stream(stream) => stream.describe(kernel),
        Object::Listener(listener) => listener.describe(),
        Object::Datagrams(socket) => socket.describe(),
        Object::Local(socket) => match [&socket.name[..], &socket.peer_name[..]].concat() {
            name if name.is_empty() => UNNAMED.to_owned(),
            name => format!("the Unix socket {}", name.escape_ascii()),
        },
        Object::Pipe(_) => "a pipe".to_owned(),
        Object::Counter(_) => COUNTER.to_owned(),
        Object::Terminal(_) => "a terminal".to_owned(),
        Object::Timer => "a timer".to_owned(),
        Object::Process(_) => "the end of a process".to_owned(),
        Object::Signals(_) => "a signal".to_owned(),
        Object::Inotify(_) => "a change of files".to_owned(),
        _ => return None,
    })
}

impl Kernel {
    /// Describes each thread in one line, for messages about a program that is stuck.
    ///
    /// An example: `thread 101 (worker) of process 100 waits for the connection to node 1 port 80 in read`.
    pub fn describe_threads(&self) -> Vec<String> {
        self.live_threads().into_iter().map(|id| self.describe_thread(id)).collect()
    }

    /// The threads of all processes, except those that have ended.
    pub fn live_threads(&self) -> Vec<ThreadId> {
        let processes = self.processes.listed.iter().map(|id| &self.processes[*id]);
        processes.flat_map(|process| process.threads.iter().copied()).collect()
    }

    /// One line of [`describe_threads`](Kernel::describe_threads).
    pub fn describe_thread(&self, id: ThreadId) -> String {
        let thread = &self.threads[id];
        let process = &self.processes[thread.process];
        let name = match String::from_utf8_lossy(&thread.name).trim_end_matches('\0') {
            "" => String::new(),
            name => format!(" ({})", name.escape_debug()),
        };
        let state = match process.stopped {
            Some(_) => "is stopped".to_owned(),
            None => self.describe_wait(id),
        };
        format!("thread {}{name} of process {} {state}", thread.tid, process.pid)
    }

    /// Names an object, or the members of an epoll set. `None` stands for all that any thread polls.
    fn describe_awaited(&self, on: Option<ObjectId>) -> String {
        let awaited = self.descriptors.iter().filter(|(id, open)| match on {
            None => open.is_polled,
            Some(on) => *id == on || open.watchers.iter().any(|(epoll, _)| *epoll == on),
        });
        let mut names =
            Vec::from_iter(awaited.filter_map(|(_, open)| describe(&open.object, self)));
        names.sort();
        names.dedup();
        // Runtimes wake their own threads through these.
        let is_epoll = matches!(self.descriptors.iter().find(|it| Some(it.0) == on), Some((_, open)) if matches!(open.object, Object::Epoll(_)));
        names.retain(|name| !is_epoll || ![COUNTER, UNNAMED].contains(&&**name));
        match names.len() {
            0 => "an event of its own program".to_owned(),
            1..=MOST_NAMED => names.join(" or "),
            all => format!("{} or {} more", names[..MOST_NAMED].join(" or "), all - MOST_NAMED),
        }
    }

    fn describe_wait(&self, id: ThreadId) -> String {
        let thread = &self.threads[id];
        let Some((on, until)) = thread.waits else { return "can run".to_owned() };
        let call = thread.progress.and_then(|_| Sysno::new(thread.call.0 as usize));
        let mut text = match on {
            Reason::Sleep if thread.postponed.is_some() => {
                return "runs without waiting".to_owned();
            }
            Reason::Sleep if until.is_some() => "sleeps".to_owned(),
            Reason::Sleep | Reason::Signal => "waits for a signal".to_owned(),
            Reason::Child | Reason::Vfork => "waits for a child process".to_owned(),
            Reason::Futex(_) | Reason::PrivateFutex(_) | Reason::SharedFutex(_) => {
                "waits for a lock or a condition".to_owned()
            }
            Reason::Object(object) => format!("waits for {}", self.describe_awaited(Some(object))),
            Reason::Polled => format!("waits for {}", self.describe_awaited(None)),
            Reason::Preempted => "is preempted".to_owned(),
            Reason::Completion => "waits for asynchronous I/O".to_owned(),
            Reason::Request => "waits for a request".to_owned(),
            Reason::FileLock => "waits for a lock on a file".to_owned(),
            Reason::Disk(_) => "waits for the disk".to_owned(),
            Reason::Thread(other) => format!("waits for the end of thread {}", self.tid(other)),
        };
        text.extend(call.map(|call| format!(" in {}", call.name())));
        text.extend(
            until.map(|until| format!(", for at most {:?} more", until.since(self.time()))),
        );
        text
    }
}
