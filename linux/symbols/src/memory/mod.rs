//! The memory that each node has for itself, and the breakpoints in its code.

pub(crate) mod breakpoints;
pub(crate) mod environment;
pub(crate) mod heap;
pub(crate) mod mappings;
pub(crate) mod mirrors;
pub(crate) mod statics;
pub(crate) mod streams;
