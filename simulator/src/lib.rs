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
//!   no random numbers but those of [`Rng`](stormglass_machine::Rng) streams, no map that is read
//!   in the order of its hashes.
//! * A search records nothing, formats nothing, and allocates nothing per event once it is warm.
//!   Only machines and the scenario's own checks allocate.
//! * A search, its recording and the replay of the recording have the same run hash.
//! * This crate neither reads nor writes files, and does not know logs.

#![forbid(unsafe_code)]

mod cancel;
mod cargo;
mod checks;
mod decisions;
mod execution;
mod faults;
mod io_errors;
mod pulse;
mod run;
mod scenario;
mod script;
mod steps;
mod strategy;
mod world;

pub use checks::checker::{Checker, Holds};
pub use checks::counter_kind::TOLERATED_PANICS;
#[doc(hidden)]
pub use checks::counters::Counters as Facts;
pub use checks::counters::{Counters, Tally};
pub use checks::coverage::Seeds;
pub use checks::distribution::Distribution;
pub use checks::fatal::FatalStep;
pub use checks::findings::Findings;
pub use checks::gap::GapKind;
pub use checks::linearizable::UNDECIDED;
pub use checks::oracle::{NOT_DETERMINISTIC, ORACLES, Oracle};
#[doc(hidden)]
pub use checks::panic::caught;
pub use checks::panic::{panic_at, panic_stack};
pub use checks::property::{
    BOUNDED_EVENTS, Failure, KNOWN_RECEIVER, NO_INTERNAL_PANIC, NO_PANIC, Property,
    SIMULATED_CALLS, STEP_RETURNS, Signature, TIME_GOES_ON, Verdict, Violation, bounds_events,
    ensure,
};
pub use checks::twice::{Difference, Step, first_difference};
#[doc(hidden)]
pub use checks::twice::{Transcript, first_difference_of};
pub use decisions::candidates::Candidates;
#[doc(hidden)]
pub use decisions::candidates::Candidates as Menu;
#[doc(hidden)]
pub use decisions::deviation::{ChangedEffect, EffectSort, Impact};
pub use decisions::deviation::{Deviation, Nonsense};
pub use decisions::requests::RequestNumber;
pub use decisions::simpler;
pub use decisions::span::LONGEST as LONGEST_SPAN;
pub use faults::*;
pub use run::{Happened, Process};
#[doc(hidden)]
pub use scenario::closures::Closures;
pub use scenario::generator::Generator;
pub use scenario::isolation::Isolation;
pub use scenario::knob::{Knob, Knobs};
pub use scenario::machine_info::MachineInfo;
pub use scenario::plain::Plain;
pub use scenario::tolerance::Redundancy;
pub use scenario::{Asked, LoggedRequest, Scenario, Settings};
#[doc(hidden)]
pub use script::StoryOf as Teller;
pub use script::{Script, StoryOf};
pub use world::World;
#[doc(hidden)]
pub use world::any;
pub use world::checkpoints::Checkpoints;
#[doc(hidden)]
pub use world::checkpoints::Copies;
pub use world::clients::{Attempt, ClientEvent, Clients, Earlier, Reply};
pub use world::clock::MAX_DRIFT_PPM;
pub use world::cluster::Cluster;
pub use world::event::{DiskFault, Event};
#[cfg(feature = "mirror")]
pub use world::mirror::{Around, Mirror};
pub use world::modes::{Outcome, Recorded, Replayed, Watch};
#[doc(hidden)]
pub use world::shared;

/// Items that only the other crates of Stormglass use. They may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::cargo::profile_of_test;
    pub use crate::checks::counter_kind::{
        AssertionResult, CounterKind, OutageFigure, ScopePart, UNJUDGED,
    };
    pub use crate::checks::fatal::with_announcements;
    pub use crate::checks::linearizable::{Judged, NO_SUCCESS};
    pub use crate::checks::property::{Excuse, TransactionCycle, unlisted};
    pub use crate::checks::property::{NAMELY, covers};
    pub use crate::decisions::anchors::{Anchor, Anchors};
    pub use crate::decisions::margin::Margin;
    pub use crate::faults::{FIRST_LOAD_CLIENT, LONGEST_DELAY, point_of};
    pub use crate::io_errors::is_disk_full;
    pub use crate::scenario::builder;
    pub use crate::scenario::hooks::{AnyHooks, Hooks, KeptRuns, Witness};
    pub use crate::scenario::isolation::{BaselineCache, Copies, Link, Sharing, Snapshots, Split};
    pub use crate::scenario::names::Names;
    pub use crate::scenario::program_info::{
        Activity, AtBreakpoint, Breakpoint, Connection, DEADLOCK, FileAccess, FileCall, Gravity,
        Payload, ProgramInfo, Stacks, Unsynced,
    };
    pub use crate::scenario::thread_notes::{SourceLine, ThreadAction, ThreadNote};
    pub use crate::scenario::{USUAL_STEP_LIMIT, measurements};
    pub use crate::world::acts::Act;
    pub use crate::world::clients::last::{Demand, FollowUp, LastRequests};
    pub use crate::world::clock::USUAL_START_DATE;
    pub use crate::world::pacing::{Admission, PacedRequest, Pacing};

    pub mod cancel {
        pub use crate::cancel::*;
    }

    /// Signs of life of long runs.
    pub mod pulse {
        pub use crate::pulse::during;
    }

    pub mod execution {
        pub use crate::execution::*;
    }

    pub mod quotes {
        pub use crate::checks::quotes::*;
    }

    pub mod steps {
        pub use crate::steps::*;
    }

    pub mod strategy {
        pub use crate::strategy::*;
    }
}
