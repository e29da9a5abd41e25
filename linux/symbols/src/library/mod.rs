//! The C functions that this crate defines.

mod allocators;
mod children;
mod define;
mod exits;
pub(crate) mod fast;
mod malloc;
mod names;
pub(crate) mod start;
mod streams;
pub(crate) mod temporary;
mod threads;
mod variables;
