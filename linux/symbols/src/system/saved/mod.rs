//! The state to which a process is rewound.

pub(crate) mod descriptors;
mod mappings;
pub(crate) mod memory;
pub(crate) mod start;
