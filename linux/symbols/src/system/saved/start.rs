//! The registers, the memory and the descriptors of a process at its start.

use crate::system::saved::descriptors::Descriptors;
use crate::system::saved::memory::{Memory, Pages};

/// The state to which a process returns. It lies in a mapping that is not rewound.
#[repr(C, align(4096))]
pub(crate) struct Start {
    /// The stack for `mark` and `rewind`.
    stack: [u8; STACK],
    pub(crate) pages: Pages,
    pub(crate) memory: Memory,
    pub(crate) descriptors: Descriptors,
    /// The stack pointer of the first call of `on_own_stack`. The other registers lie above it.
    pub(crate) registers: usize,
    /// True if a node has changed a mapping of the start.
    pub(crate) is_lost: bool,
}

pub(crate) const STACK: usize = 256 << 10;
