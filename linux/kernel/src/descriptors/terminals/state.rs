//! A pseudo-terminal, and its two sides.

use crate::descriptors::ObjectId;
use crate::descriptors::discipline::Discipline;

/// The terminals of a node, by their numbers. One without an open side is free.
pub(crate) type Terminals = Vec<Terminal>;

#[derive(Default)]
pub(crate) struct Terminal {
    pub(crate) discipline: Discipline,
    pub(crate) master: Option<ObjectId>,
    pub(super) slaves: Vec<ObjectId>,
    /// Its slave has been open, and is closed now.
    pub(super) is_deserted: bool,
    /// Its slave cannot be opened yet.
    pub(crate) is_locked: bool,
    /// The `winsize`.
    pub(crate) window: [u16; 4],
    pub(crate) control: Option<Control>,
}

/// The session that a terminal controls, and its process group in the foreground.
#[derive(Clone, Copy)]
pub(crate) struct Control {
    pub(crate) session: i32,
    pub(crate) foreground: i32,
}

/// The master or an open slave of a terminal.
#[derive(Clone, Copy)]
pub(crate) struct Side {
    pub(crate) number: usize,
    pub(crate) is_master: bool,
}

/// A file of `/dev` that opens a terminal.
#[derive(Clone, Copy, Debug)]
pub(crate) enum TerminalFile {
    NewMaster,
    Controlling,
    Slave(usize),
}

impl TerminalFile {
    /// The major and the minor number.
    pub(crate) fn device(self) -> [u32; 2] {
        match self {
            TerminalFile::NewMaster => [5, 2],
            TerminalFile::Controlling => [5, 0],
            TerminalFile::Slave(number) => [136, number as u32],
        }
    }
}
