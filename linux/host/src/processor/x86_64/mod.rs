//! x86-64.

pub(crate) mod code;
pub(crate) mod computer;
mod cpuid;
pub(crate) mod frames;
pub(crate) mod instructions;
mod jumps;
pub(crate) mod loops;
mod padding;
pub(crate) mod registers;
pub(crate) mod sites;
pub(crate) mod space;
pub(crate) mod steps;
pub(crate) mod visits;
