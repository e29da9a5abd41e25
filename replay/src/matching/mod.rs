//! Matches a log with the current code: replays it, adapts it, and repairs it.

pub(crate) mod adapter;
pub(crate) mod align;
pub(crate) mod divergence;
pub(crate) mod drift;
mod margins;
mod places;
pub(crate) mod repair;
pub(crate) mod replay;
mod similar;
pub(crate) mod typed;
pub(crate) mod verdict;
