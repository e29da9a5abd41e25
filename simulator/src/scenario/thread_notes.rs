//! The actions of a program's threads around a preemption, for the summary of a failure.

use std::fmt;

use serde::{Deserialize, Serialize};

/// One action of a thread.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ThreadNote {
    /// The id of the thread.
    pub thread: i32,
    /// The name that the operating system has for it.
    pub name: String,
    /// The function in which it has started, if that belongs to the user.
    pub start: Option<String>,
    /// The kind of the action.
    pub kind: ThreadAction,
    /// The action and its line in words, without the thread.
    pub words: String,
    /// The innermost line of the user's code on its stack.
    pub line: Option<SourceLine>,
}

/// The kind of a [`ThreadNote`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ThreadAction {
    /// It is preempted.
    Stops {
        /// The name of that fault in a log.
        site: String,
        /// The number of the fault in a log.
        nth: u32,
        /// Its place in words, such as `before write`.
        place: String,
    },
    /// It makes a system call, waits in one, or ends its process.
    Calls,
    /// It passes an instruction at which threads are preempted.
    Passes,
    /// It continues after its preemption, or ends.
    Turns,
    /// Further actions of any threads have no notes.
    Omitted,
}

/// A place in the user's code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceLine {
    /// The name of the function.
    pub function: String,
    /// The file and the number of the line, if the program has debug information.
    pub position: Option<(String, u32)>,
}

impl fmt::Display for SourceLine {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.function)?;
        self.position.iter().try_for_each(|(file, line)| write!(out, " at {file}:{line}"))
    }
}
