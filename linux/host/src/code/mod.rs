//! The machine code of programs: its files, and the instructions whose results depend on the host.

pub(crate) mod elf;
mod functions;
pub(crate) mod go;
pub(crate) mod library;
pub(crate) mod loader;
pub(crate) mod loops;
pub(crate) mod names;
pub(crate) mod own;
mod sanitizers;
pub(crate) mod scan;
pub(crate) mod sites;
pub(crate) mod source;
mod stripped;
mod tasks;
pub(crate) mod unwinding;
