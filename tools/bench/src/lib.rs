//! Baselines for the measurements: the floor, and several event queues.
//!
//! # Invariants of this crate
//!
//! * The floor has the event queue of the simulator, and events as large as those of the ping-pong
//!   world.
//! * All event queues do the same work in the same order.

#![forbid(unsafe_code)]

mod event_queues;
mod floor;

pub use event_queues::{Delays, Hold, STRUCTURES, Structure};
pub use floor::Floor;
