//! The state of a node, and its threads, panics and signals.

pub(crate) mod access;
pub(crate) mod guard;
pub(crate) mod panics;
pub(crate) mod references;
pub(crate) mod signals;
pub(crate) mod state;
pub(crate) mod threads;
