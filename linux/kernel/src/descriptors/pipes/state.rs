//! The content and the ends of pipes.

use crate::descriptors::ObjectId;
use crate::descriptors::buffer::Buffer;
use crate::files::Ino;

pub(crate) const LARGEST: usize = 1 << 20;

/// Most bytes that are written whole or not at all.
pub(super) const ATOMIC: usize = 4096;

/// The pipes of a node. One without ends is free.
pub(crate) type Pipes = Vec<Pipe>;

#[derive(Default)]
pub(crate) struct Pipe {
    pub(super) buffer: Buffer,
    /// Most bytes in the buffer.
    pub(super) size: usize,
    /// The open ends. One with `O_RDWR` is in both lists.
    pub(crate) readers: Vec<ObjectId>,
    pub(super) writers: Vec<ObjectId>,
    /// Number of readers and of writers that it has ever had.
    pub(super) opened: [u64; 2],
    /// The file of a named pipe.
    pub(crate) inode: Option<Ino>,
}

/// An open end of a pipe.
#[derive(Clone, Copy)]
pub(crate) struct PipeEnd {
    /// The place of its pipe.
    pub(crate) pipe: usize,
    /// The access mode.
    pub(crate) access: i32,
    /// Number of ends of the other kind that were closed before this one was opened.
    pub(super) former_partners: u64,
}

impl Pipe {
    /// The lowest of its open ends.
    pub(crate) fn first_end(&self) -> Option<ObjectId> {
        self.readers.iter().chain(&self.writers).copied().min()
    }

    pub(super) fn has_room(&self) -> bool {
        self.buffer.len() + ATOMIC <= self.size
    }
}

/// Stands for an end that another node has open.
pub(super) const FOREIGN: ObjectId = ObjectId::MAX;

/// A pipe without its ends.
#[derive(PartialEq)]
pub(crate) struct SharedPipe {
    pub(super) bytes: Vec<u8>,
    pub(super) size: usize,
    pub(super) opened: [u64; 2],
}
