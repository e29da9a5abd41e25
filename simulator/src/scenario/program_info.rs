use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use serde::{Deserialize, Serialize};
use stormglass_machine::{Machine, NodeId};

use super::thread_notes::ThreadNote;
use crate::Cluster;
use crate::steps::Operation;

/// The cause of the failure of a program whose threads all wait for each other.
pub const DEADLOCK: &str = "deadlock";

/// Gives stories, debuggers and snapshots access to machines that run programs.
pub struct ProgramInfo<M: Machine> {
    /// A manifest describes the programs, so the reader may know no Rust.
    pub is_of_manifest: bool,
    /// Lets a program note its activity from now on.
    pub note_activity: fn(&M),
    /// Takes the activity of its last step.
    pub activity: fn(&M) -> Activity,
    /// The content of a packet for the reader of a story.
    pub payload: fn(&M::Message) -> Payload,
    /// The operation of a packet with data.
    pub operation: fn(&Cluster<M>, &M::Message) -> Option<Operation>,
    /// The gravity of a fault, by the description of its buggify point.
    pub gravity: fn(&str) -> Gravity,
    /// The TCP connections of a program.
    pub connections: fn(&mut M) -> Vec<Connection>,
    /// Describes each thread or task that waits, with its stack. The program must not run afterwards.
    pub threads: fn(&M) -> Stacks,
    /// Calls the function before any further code of the program runs.
    pub before_it_runs: fn(&M, AtBreakpoint),
    /// The [work](crate::execution::Observed::cost) of all programs so far.
    pub work: fn(&Cluster<M>) -> u64,
    /// Their [sources](crate::execution::Observed::sources), with or without those of the warm-up.
    pub sources: fn(&Cluster<M>, bool) -> Vec<String>,
    /// Prepares a program for copies of this real process. It never runs again in the original.
    pub freeze: fn(&mut M),
    /// Lets a frozen program continue in such a copy, which runs while no other copy does. Copies that exist at the same
    /// time need different numbers from 1 on. False if that fails.
    pub thaw: fn(&mut M, u32) -> bool,
    /// Like `thaw`, for a copy that runs at the same time as other copies. The program no longer notes its activity.
    pub detach: fn(&mut M) -> bool,
}

impl<M: Machine> Clone for ProgramInfo<M> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<M: Machine> Copy for ProgramInfo<M> {}

/// The work of a program's step that its effects do not show.
#[derive(Default)]
pub struct Activity {
    /// The calls on files, in their order.
    pub file_calls: Vec<FileCall>,
    /// The printed lines with their indentation, except empty ones.
    pub printed: Vec<String>,
    /// The actions of threads around preemptions, if the run has only a few of those.
    pub threads: Vec<ThreadNote>,
    /// A power failure fills this in as it ends the program.
    pub unsynced: Arc<Mutex<Unsynced>>,
}

/// The files whose changes are not on the disk at a power failure, with one item for each change.
#[derive(Default)]
pub struct Unsynced {
    /// The changes in the page cache, which are all lost.
    pub cached: Vec<Option<String>>,
    /// The records that the disk may lose, the newest first.
    pub records: Vec<Option<String>>,
}

/// The importance of a fault for the reader of a run with many, the gravest first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Gravity {
    /// A crash, a stop, a partition, or the end of a connection.
    Outage,
    /// A failed call, a long delay or a damaged file.
    Error,
    /// A small change of timing or of the page cache, with the name of its kind.
    Noise(String),
}

/// One side of a TCP connection.
pub struct Connection {
    /// The node of this side.
    pub node: NodeId,
    /// The node of the other side.
    pub peer: NodeId,
    /// Both sides have the same number.
    pub number: u32,
    /// The port of the service.
    pub port: u16,
    /// This side has accepted the connection.
    pub is_service: bool,
    /// The network no longer passes its packets.
    pub is_forgotten: bool,
    /// It is open, and a thread waits for it.
    pub is_awaited: bool,
    /// Its send buffer takes no more data.
    pub is_full: bool,
    /// Number of the bytes that have arrived, and that the program has not read.
    pub unread: usize,
}

/// A program's call on a file.
pub struct FileCall {
    /// Number of the step's sent messages before it.
    pub sends: usize,
    /// Number of the step's sends, writes and flushes after its first and its last part. Successive transfers are one call.
    pub later: [usize; 2],
    /// Its text in full and in brief.
    pub texts: [String; 2],
    /// Its effect.
    pub access: FileAccess,
}

/// The effect of a call on a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FileAccess {
    /// It leaves the file as it is.
    Read,
    /// It changes or syncs the file.
    Change,
    /// The disk has failed it.
    Failure,
}

/// The content of a packet for the reader of a story.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Payload {
    /// It only opens, maintains or closes a connection.
    Handshake,
    /// It asks whether the other side is alive or has room, or answers that. No program has sent it.
    Probe,
    /// It refuses or breaks a connection.
    Reset,
    /// It has data of the application.
    Data {
        /// The data in brief, such as an SQL statement.
        text: String,
        /// The data is long and binary, so the text only counts it.
        is_opaque: bool,
        /// It comes from the port of a service.
        is_reply: bool,
        /// The [number](Connection::number) of its connection. A datagram has none.
        connection: Option<u32>,
    },
}

/// Gets the place at which a debugger can stop a program.
pub type AtBreakpoint = Box<dyn FnOnce(Breakpoint)>;

/// The next instruction of a thread.
pub struct Breakpoint {
    /// Id of its real process.
    pub process: u32,
    /// Address of the instruction.
    pub address: u64,
    /// The files with code that a debugger cannot find by itself, each with the distance of its relocation.
    pub files: Vec<(PathBuf, u64)>,
}

/// The threads of a node, each described with its wait and its stack.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stacks {
    /// Those that have frames of Python or JavaScript, with these frames. The tasks of asyncio count as threads.
    /// For a Rust function with waiting tasks, those tasks and the threads that are no idle part of a runtime.
    pub interpreted: Vec<String>,
    /// All threads, with the frames of their machine code.
    pub native: Vec<String>,
}
