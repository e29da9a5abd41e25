//! The threads of nodes, without their operating system.

mod context;
pub(crate) mod fiber;
mod stack;
