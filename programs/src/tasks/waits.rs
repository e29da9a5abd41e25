//! Describes the tasks of a node that is stuck: where each one waits, and for what.

use stormglass_host::internal::{Frame, is_installed};
use stormglass_symbols::Process;
use stormglass_symbols::internal::{MAIN_TASK, WaitingTask};

use super::{describe, function_of, with_source, without_closures};
use crate::must_end::Returned;

/// Most functions that are listed of a task.
const MOST_FRAMES: usize = 4;

const ROOM: &str = "room in the full send buffer of a socket";
const DATA: &str = "data of a socket";
const CONNECT: &str = "an answer to its connect";
const SOCKET: &str = "a socket";
const ACCEPT: &str = "a new connection";
const TIMER: &str = "a timer";

/// The first of these parts that a function of the runtime has in its name tells the wait.
const WAITS: &[(&str, &str)] = &[
    ("TcpStream::connect", CONNECT),
    ("TcpSocket::connect", CONNECT),
    ("Listener::accept", ACCEPT),
    ("Listener::poll_accept", ACCEPT),
    ("Registration::poll_write", ROOM),
    ("PollEvented<T>::poll_write", ROOM),
    ("TcpStream::poll_write", ROOM),
    ("Stream::writable", ROOM),
    ("Registration::poll_read", DATA),
    ("PollEvented<T>::poll_read", DATA),
    ("TcpStream::poll_read", DATA),
    ("Stream::readable", DATA),
    ("Socket::recv", DATA),
    ("tokio::runtime::io::", SOCKET),
    ("tokio::time::sleep::", TIMER),
    ("tokio::runtime::time::", TIMER),
    ("tokio::signal::", "a signal"),
    ("tokio::fs::", "an operation on a file"),
    ("tokio::io::util::mem::", "a stream in memory"),
    ("tokio::sync::mutex::", "a lock"),
    ("tokio::sync::rwlock::", "a lock"),
    ("futures_util::lock::", "a lock"),
    ("tokio::sync::barrier::", "a barrier"),
    ("mpsc::bounded::Sender<T>::reserve", "room in a channel"),
    ("mpsc::BoundedSenderInner<T>::poll", "room in a channel"),
    ("::mpsc::", "a channel"),
    ("::oneshot::", "a channel"),
    ("::broadcast::", "a channel"),
    ("::watch::", "a channel"),
    ("semaphore::", "a semaphore"),
    ("tokio::sync::notify::", "a notification"),
    ("tokio::task::join_set::", "another task"),
    ("tokio::runtime::task::join::", "another task"),
    ("::can_read_output", "another task"),
    ("::futures_unordered::", "one of several futures"),
    ("tokio::task::yield_now::", "its next turn"),
];

/// The wait of one task or of several equal ones.
#[derive(PartialEq, Eq)]
struct Wait {
    is_main: bool,
    has_ended: bool,
    /// Its alternatives, as in `select!`. Empty if they are unknown.
    awaited: Vec<&'static str>,
    /// The innermost first.
    functions: Vec<String>,
}

/// The lines of a summary for the tasks of a node.
#[derive(Default)]
pub(crate) struct Waits {
    pub(crate) lines: Vec<String>,
    /// A task waits for a socket, which only the thread of its runtime can name.
    pub(crate) has_socket: bool,
}

/// Describes the tasks of a process, which must never run again.
pub(crate) fn end_with_waits(process: &Process) -> Waits {
    let has_returned = process.published::<Returned>().is_some();
    let mut different: Vec<(Wait, u32, usize)> = Vec::new();
    for task in process.end_with_waiting_tasks() {
        if task.task == MAIN_TASK && has_returned {
            continue;
        }
        let wait = Wait::of(&task);
        match different.iter_mut().find(|(known, ..)| *known == wait) {
            Some((.., count)) => *count += 1,
            None => different.push((wait, task.task, 1)),
        }
    }
    different.sort_by_key(|(wait, ..)| wait.rank());
    let mut awaited = different.iter().flat_map(|(wait, ..)| &wait.awaited);
    Waits {
        has_socket: awaited.any(|it| [ROOM, DATA, CONNECT, SOCKET].contains(it)),
        lines: different.iter().map(|(wait, task, count)| wait.line(*task, *count)).collect(),
    }
}

impl Wait {
    fn of(task: &WaitingTask) -> Wait {
        let frames_of = |stack: &Vec<u64>| {
            with_source(|source| Some(stack.iter().flat_map(|it| source.frames(*it)).collect()))
        };
        let stacks: Vec<Vec<Frame>> = task.stacks.iter().filter_map(frames_of).collect();
        let mut places = Vec::from_iter(stacks.iter().map(|it| (awaited(it), functions(it))));
        // The deepest alternative is the operation, and the others are often its timeouts.
        places.sort_by_key(|(awaited, functions)| {
            (std::cmp::Reverse(functions.len()), *awaited == Some(TIMER))
        });
        let mut all = Vec::new();
        for awaited in places.iter().filter_map(|(awaited, _)| *awaited) {
            if !all.contains(&awaited) {
                all.push(awaited);
            }
        }
        let mut functions = places.into_iter().next().map(|(_, it)| it).unwrap_or_default();
        if functions.is_empty() {
            functions.extend(function_of(task.entries));
        }
        Wait { is_main: task.task == MAIN_TASK, has_ended: task.has_ended, awaited: all, functions }
    }

    /// The waits that a healthy node has, too, come last.
    fn rank(&self) -> u8 {
        let is_routine = |awaited: &&str| [ACCEPT, TIMER].contains(awaited);
        match &self.awaited[..] {
            all if self.has_ended || all.contains(&ROOM) => 0,
            all @ [_, ..] if all.iter().all(is_routine) => 3,
            _ if self.is_main => 1,
            _ => 2,
        }
    }

    fn line(&self, task: u32, count: usize) -> String {
        let (subject, waits, ends) = match count {
            _ if self.is_main => ("the main task".to_owned(), "waits", "ends"),
            1 => (format!("task {task}"), "waits", "ends"),
            _ => (format!("{count} tasks"), "wait", "end"),
        };
        let mut line = match &self.awaited[..] {
            _ if self.has_ended => {
                format!("{subject} {ends} when polled again, so a wake-up may be missing")
            }
            [] => format!("{subject} {waits}"),
            awaited => format!("{subject} {waits} for {}", awaited.join(" or ")),
        };
        if !self.functions.is_empty() {
            line += &format!(": {}", self.functions.join(" ← "));
        }
        line
    }
}

/// The wait that the functions of the runtime at the top of a stack stand for.
fn awaited(stack: &[Frame]) -> Option<&'static str> {
    let of_runtime = || stack.iter().take_while(|frame| !is_of_program(frame));
    let found = WAITS.iter().find(|(part, _)| of_runtime().any(|it| it.function.contains(part)));
    found.map(|(_, awaited)| *awaited)
}

fn is_of_program(frame: &Frame) -> bool {
    frame.is_of_program() && !frame.function.starts_with("stormglass_")
}

/// The user's functions on a stack, after the function of a library that they call. A library's task shows its own.
fn functions(stack: &[Frame]) -> Vec<String> {
    let is_own = |frame: &&Frame| frame.line.as_ref().is_none_or(|(file, _)| !is_installed(file));
    let mut frames = Vec::from_iter(stack.iter().filter(|frame| is_of_program(frame)));
    if let Some(innermost) = frames.iter().position(is_own) {
        // The code of a macro, such as `select!`, has the name of its user.
        let name = without_closures(&frames[innermost].function);
        let mut inner = frames[..innermost].iter().copied();
        let called = inner.rfind(|frame| without_closures(&frame.function) != name);
        frames = called.into_iter().chain(frames.into_iter().filter(is_own)).collect();
    }
    frames.dedup_by(|outer, inner| {
        without_closures(&outer.function) == without_closures(&inner.function)
    });
    let mut functions = Vec::from_iter(frames.into_iter().map(describe));
    if functions.len() > MOST_FRAMES {
        functions.splice(MOST_FRAMES - 1..functions.len() - 1, ["…".to_owned()]);
    }
    functions
}
