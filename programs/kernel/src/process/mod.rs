//! The processes of a node, with their threads and signals.

pub(crate) mod threads;
