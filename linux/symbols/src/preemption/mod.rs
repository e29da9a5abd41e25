//! Preempts threads at calls, at instructions, and in loops.

pub(crate) mod instructions;
pub(crate) mod places;
pub(crate) mod spins;
