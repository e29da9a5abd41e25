//! x86-64.

mod calls;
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
mod space;
pub(crate) mod state;
pub(crate) mod steps;
pub(crate) mod visits;
