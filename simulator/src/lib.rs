//! A seeded world for virtual clusters of machines.
//!
//! **A run is the fault-free run plus its deviations.** In the fault-free run every message arrives
//! after the base latency, every timer and every disk is on time, no node crashes and no client
//! asks anything. A [`Deviation`] is one difference from it, named by the event that it changes or
//! by a time. A [search](World::search) draws deviations from a seed, a [recording](World::record)
//! lists them, and a [replay](World::replay) runs the fault-free run with a given list.
//!
//! A [`Scenario`] describes the world and the properties that must hold. A [`World`] runs it, one
//! seed after the other.
//!
//! ```
//! use stormglass_machine::{Env, Input, Machine, NodeId};
//! use stormglass_simulator::{Plain, World, ensure};
//!
//! /// Copies each number to the other node, once.
//! struct Copy(u64);
//!
//! impl Machine for Copy {
//!     type Message = u64;
//!     type Request = u64;
//!     type Response = ();
//!     type Timer = ();
//!     type Record = u64;
//!     fn restore(&mut self, record: u64) {
//!         self.0 = record;
//!     }
//!     fn state(&self) -> &'static str {
//!         "Copying"
//!     }
//!     fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
//!         match input {
//!             Input::Request { request: number, .. } => {
//!                 env.send(NodeId(1 - env.node().0), number);
//!                 self.0 = self.0.max(number);
//!                 env.persist(self.0);
//!             }
//!             Input::Message { message: number, .. } => {
//!                 self.0 = self.0.max(number);
//!                 env.persist(self.0);
//!             }
//!             Input::Start | Input::Timer(()) => {}
//!         }
//!     }
//! }
//!
//! let copies = Plain::new("copies", 2, |_| Copy(0))
//!     .ask(3, |rng| rng.below(100))
//!     .finally("both nodes know the same number", |world| {
//!         let known: Vec<_> = world.live().map(|(_, node)| node.0).collect();
//!         ensure(known[0] == known[1], || format!("{known:?}"))
//!     });
//!
//! // Lost messages are never repeated, which some seed shows.
//! let mut world = World::new(&copies);
//! assert!((0..100).any(|seed| world.search(seed).failure.is_some()));
//! ```
//!
//! # Invariants of this crate
//!
//! * One thread, one event queue ordered by time and insertion, integer nanoseconds. No real clock,
//!   no random numbers but those of [`Dice`](stormglass_machine::Dice) streams, no map that is read
//!   in the order of its hashes.
//! * A search records nothing, formats nothing, and allocates nothing per event once it is warm.
//!   Only machines and the scenario's own checks allocate.
//! * A search, its recording and the replay of the recording have the same run hash.
//! * This crate neither reads nor writes files, and does not know logs.

#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod any;
mod candidates;
mod chain;
mod checker;
mod checkpoints;
mod clients;
mod clock;
mod closures;
mod cluster;
mod counters;
mod coverage;
mod deadlock;
mod decisions;
mod deviation;
mod disk;
mod distribution;
mod event;
mod fatal;
mod faults;
mod findings;
mod future;
mod isolation;
mod knob;
mod lasso;
mod linearizable;
mod liveness;
mod machine_info;
#[cfg(feature = "mirror")]
mod mirror;
mod modes;
mod network;
mod oracle;
mod panic;
mod plain;
mod property;
mod queue;
mod requests;
mod run;
mod scenario;
mod script;
#[doc(hidden)]
pub mod shared;
pub mod simpler;
mod span;
mod tolerance;
mod twice;
mod typed;
mod world;

pub use candidates::Candidates;
#[doc(hidden)]
pub use candidates::Candidates as Menu;
pub use checker::{Checker, Holds};
pub use checkpoints::Checkpoints;
#[doc(hidden)]
pub use checkpoints::Copies;
pub use clients::{Attempt, ClientEvent, Clients, Reply};
pub use clock::MAX_DRIFT_PPM;
#[doc(hidden)]
pub use closures::Closures;
pub use cluster::Cluster;
#[doc(hidden)]
pub use counters::Counters as Facts;
pub use counters::{Counters, Tally};
pub use coverage::Seeds;
#[doc(hidden)]
pub use deviation::{ChangedEffect, EffectSort, Impact};
pub use deviation::{Deviation, Nonsense};
pub use distribution::Distribution;
pub use event::{DiskFault, Event};
pub use fatal::FatalStep;
#[doc(hidden)]
pub use fatal::with_announcements;
pub use faults::*;
pub use findings::Findings;
pub use isolation::Isolation;
pub use knob::{Knob, Knobs};
pub use linearizable::UNDECIDED;
pub use machine_info::MachineInfo;
#[cfg(feature = "mirror")]
pub use mirror::{Around, Mirror};
pub use modes::{Outcome, Recorded, Replayed, Watch};
pub use oracle::{NOT_DETERMINISTIC, ORACLES, Oracle};
#[doc(hidden)]
pub use panic::caught;
pub use panic::{TOLERATED_PANICS, panic_at, panic_stack};
pub use plain::Plain;
pub use property::{
    BOUNDED_EVENTS, Failure, KNOWN_RECEIVER, NO_INTERNAL_PANIC, NO_PANIC, Property, STEP_RETURNS,
    Signature, TIME_GOES_ON, Verdict, Violation, bounds_events, ensure,
};
pub use requests::RequestNumber;
pub use run::{Happened, Process};
pub use scenario::{Asked, LoggedRequest, Scenario, Settings};
#[doc(hidden)]
pub use script::StoryOf as Teller;
pub use script::{Script, StoryOf};
pub use span::LONGEST as LONGEST_SPAN;
pub use tolerance::Redundancy;
pub use twice::{Difference, Step, first_difference};
#[doc(hidden)]
pub use twice::{Transcript, first_difference_of};
pub use world::World;
