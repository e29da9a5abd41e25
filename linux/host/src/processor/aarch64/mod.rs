//! ARM64.

pub(crate) mod code;
pub(crate) mod computer;
mod encoding;
pub(crate) mod frames;
pub(crate) mod instructions;
pub(crate) mod loops;
pub(crate) mod registers;
pub(crate) mod sites;
pub(crate) mod space;
pub(crate) mod steps;
pub(crate) mod visits;
