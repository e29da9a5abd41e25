//! Catches the system calls of a node, and passes them to its kernel.

pub(crate) mod gate;
pub(crate) mod traps;
