//! The protocol between a process and its children. For the other crates of Stormglass.
//!
//! A parent sends orders. A child sends answers and, if it is asked to, each event of a run before
//! the next. So if it dies or hangs, its last event names the step that never returns.
//!
//! A child is a program with pipes ([`Child`]), or a copy of this process that an
//! [`Isolation`](stormglass_simulator::Isolation) starts.

pub(crate) mod events;
mod output;
mod process;
pub(crate) mod wire;

pub use process::{Child, GRACE, Polled};
pub use wire::{receive_orders, send_answer, send_event};
