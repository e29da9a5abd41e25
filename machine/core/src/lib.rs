//! State machines as pure step functions from inputs to effects.
//!
//! A [`Machine`] takes an [`Input`] and returns [`Effect`]s through [`Env`]. It never reads a
//! clock, a socket, a file or a source of randomness itself, but gets everything from its caller.
//! So the same machine runs unchanged in production and in a simulation.
//!
//! ```
//! use stormglass_machine::{Rng, Effect, Env, Input, Machine, NodeId, Time};
//!
//! /// Answers each number with the next one.
//! struct Counter;
//!
//! impl Machine for Counter {
//!     type Message = u64;
//!     type Request = ();
//!     type Response = ();
//!     type Timer = ();
//!     type Record = ();
//!     fn restore(&mut self, (): ()) {}
//!     fn state(&self) -> &'static str {
//!         "Counting"
//!     }
//!     fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
//!         if let Input::Message { from, message } = input {
//!             env.send(from, message + 1);
//!         }
//!     }
//! }
//!
//! let (mut rng, mut effects) = (Rng::new(7, "example", 0), Vec::new());
//! let mut env = Env::new(NodeId(0), Time::ZERO, Time::ZERO, &mut rng, &mut effects);
//! Counter.step(Input::Message { from: NodeId(1), message: 4 }, &mut env);
//! assert!(matches!(effects[..], [Effect::Send { to: NodeId(1), message: 5 }]));
//! ```
//!
//! # Order of effects
//!
//! The law of effects: effects happen in the order in which the machine wrote them. An
//! [`Effect::Flush`] blocks all later effects until the disk has made all earlier records durable,
//! and the machine takes no further input until all effects of its step have happened.
//!
//! A crash may cut the list of effects at any point. The effects after the cut never happen, and
//! any suffix of the unflushed records may be lost. So "persist before you promise" is visible as
//! the order of lines, and a crash in the middle of a step is no special case. A failed flush has
//! made nothing durable: later effects wait for one that succeeds, or never happen.
//!
//! Writing and flushing are separate effects, since a machine may write records that a crash may
//! lose, or flush several at once. [`Env::persist`] does both, as most machines want it.
//!
//! # Invariants of this crate
//!
//! * `no_std` with `alloc`, no `unsafe`. Only the feature `driver` uses the standard library.
//! * No clock, no thread, and no I/O outside the feature `driver`.
//! * No dependency on the simulator.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;
#[cfg(any(test, feature = "driver"))]
extern crate std;

#[cfg(debug_assertions)]
mod chacha;
mod disk;
#[cfg(feature = "driver")]
pub mod driver;
mod effect;
mod env;
mod fault_family;
mod foreign;
mod hash;
mod id;
mod input;
mod kind;
mod machine;
mod numbers;
mod panic;
mod planted;
mod rng;
mod sites;
mod time;
#[cfg(feature = "serde")]
mod variant;

pub use disk::{AfterFlush, AfterGap, FlushError, Gap};
pub use effect::Effect;
pub use env::Env;
pub use fault_family::{FaultFamily, FaultSwitch};
pub use foreign::Foreign;
pub use id::{NodeId, RequestId};
pub use input::Input;
pub use kind::Kind;
pub use machine::Machine;
pub use panic::CaughtPanic;
#[doc(hidden)]
pub use rng::Rng as Dice;
pub use rng::Rng;
pub use sites::{Firing, SiteTally, Sites};
#[cfg(feature = "derive")]
pub use stormglass_derive::{Kind, flawed_by};
pub use time::Time;
#[cfg(feature = "serde")]
pub use variant::variant;

/// Items that only the other crates of Stormglass use. They may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::fault_family::Point;
    pub use crate::hash::{Fnv, hash_of, hash_of_name, mix};
    pub use crate::numbers::{Numbers, is_number, without_numbers};
    pub use crate::sites::survey::{Passed, Touch};
    pub use crate::sites::{Account, FiredPoint, SearchState};
}
