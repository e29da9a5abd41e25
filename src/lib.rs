//! Deterministic simulation testing of distributed systems.
//!
//! You write a [`Machine`]. A [`Scenario`] describes a cluster of such machines and the properties that
//! must hold. [`check`] simulates the cluster with other faults for each seed. It shrinks a failure,
//! prints it as a story, and writes a log that can be replayed.
//!
//! ```
//! use std::time::Duration;
//!
//! use stormglass::{Env, Input, Machine, NodeId, Plain, check, ensure};
//!
//! /// Remembers the largest number, and sends it to the next node ten times a second.
//! struct Gossip {
//!     largest: u64,
//! }
//!
//! impl Machine for Gossip {
//!     type Message = u64;
//!     type Request = u64;
//!     type Response = ();
//!     type Timer = ();
//!     type Record = u64;
//!     fn restore(&mut self, record: u64) {
//!         self.largest = record;
//!     }
//!     fn state(&self) -> &'static str {
//!         "Gossiping"
//!     }
//!     fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
//!         match input {
//!             Input::Message { message: number, .. } | Input::Request { request: number, .. } => {
//!                 self.largest = self.largest.max(number);
//!                 env.persist(self.largest);
//!             }
//!             Input::Start | Input::Timer(()) => {
//!                 env.send(NodeId((env.node().0 + 1) % 3), self.largest);
//!                 env.set_timer((), Duration::from_millis(100));
//!             }
//!         }
//!     }
//! }
//!
//! let rumours = Plain::new("rumours", 3, |_| Gossip { largest: 0 })
//!     .ask(5, |rng| 1 + rng.below(100))
//!     .finally("all nodes agree", |world| {
//!         let known: Vec<_> = world.live().map(|(_, node)| node.largest).collect();
//!         ensure(known.iter().all(|number| *number == known[0]), || format!("{known:?}"))
//!     });
//! check(&rumours, 0..500);
//! ```
//!
//! The feature `cli` adds the command, and is on by default. Tests do without it.
//! `process` adds async programs, `upgrades` clusters of several releases, and `nats` campaigns over NATS.
//!
//! This crate consists of re-exports. Faults by their names are in [`simulator`], and gaps on disks and
//! other details of machines in [`machine`]. The package contains further pages: the README, and `docs`.

// The code in these pages is compiled and run.
#![cfg_attr(doctest, doc = include_str!("../docs/guide/scripts.md"))]
#![cfg_attr(doctest, doc = include_str!("../docs/machines/workflow.md"))]
#![forbid(unsafe_code)]

pub use stormglass_campaign::{
    Options, Planted, Registry, Report, SmallWorld, campaign, check, is_worker,
};
pub use stormglass_checkers as checkers;
#[cfg(feature = "cli")]
pub use stormglass_cli as cli;
pub use stormglass_history as history;
#[cfg(feature = "cli")]
pub use stormglass_incident as incident;
pub use stormglass_machine as machine;
pub use stormglass_machine::{
    Dice, Effect, Env, Foreign, Input, Kind, Machine, NodeId, RequestId, Time,
};
#[cfg(feature = "process")]
pub use stormglass_process as process;
#[cfg(feature = "process")]
pub use stormglass_process::{Node, Programs};
pub use stormglass_replay::{Log, LogError, RawLog, Story, log_of, replay, script};
pub use stormglass_shrinker as shrinker;
pub use stormglass_simulator as simulator;
pub use stormglass_simulator::{
    Asked, Attempt, ClientEvent, Clients, Cluster, Deviation, Event, Facts, Fate, Faults, Knob,
    Knobs, MachineInfo, Outcome, Plain, Property, Reply, Scenario, Script, Settings, Shape,
    Verdict, Violation, Watch, World, ensure,
};
#[cfg(feature = "upgrades")]
pub use stormglass_upgrades as upgrades;
