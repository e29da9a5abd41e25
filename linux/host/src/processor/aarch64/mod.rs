//! ARM64.

mod calls;
pub(crate) mod code;
pub(crate) mod computer;
mod encoding;
pub(crate) mod frames;
pub(crate) mod instructions;
pub(crate) mod loops;
pub(crate) mod registers;
pub(crate) mod sites;
mod space;
pub(crate) mod state;
pub(crate) mod steps;
mod system_registers;
pub(crate) mod visits;
