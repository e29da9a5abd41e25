//! Cluster bootstrap: decides whether enough members are ready to begin.
//!
//! Every member of a fixed list announces that it participates and, later, that it is ready. A node
//! that has completed its own participation and counts enough ready members, itself included,
//! concludes *bootstrapped*; a node whose deadline expires first concludes *timed out*. A
//! conclusion is final.
//!
//! * [`Faction`] makes the decision: a Mealy machine from [`Command`]s to [`Outcome`]s. It behaves
//!   exactly as the machine of the crate `faction` 0.3.3; the tests run the two side by side.
//! * [`FactionNode`] runs it on a network: it sends announcements, retries and answers, sets
//!   timers, and persists its state before it announces it.
//! * [`FactionNode::try_new`] and [`Config::validate`] refuse configurations that cannot work. The
//!   other constructors accept them, as the original does.
//! * [`Bug`] lists known bugs that the feature `planted-bugs` can plant, to test the properties of
//!   a simulation.
//!
//! ```
//! use stormglass_faction::{Command, Conclusion, Config, Faction, NoOpObserver, QuorumPolicy};
//!
//! // Node 0 of three members needs two that are ready.
//! let config = Config::new(0, vec![0, 1, 2], QuorumPolicy::new(2));
//! let mut faction = Faction::new(config, NoOpObserver);
//! let _ = faction.process(Command::ParticipationObserved { peer_id: 1 });
//! let _ = faction.process(Command::ReadyObserved { peer_id: 1 });
//! let result = faction.process(Command::LocalParticipationCompleted);
//! assert_eq!(result.cluster_view().conclusion(), Some(Conclusion::Bootstrapped));
//! ```
//!
//! # Invariants of this crate
//!
//! * `no_std` with `alloc`, no `unsafe`; no clock, no randomness, no input or output.
//! * Without the feature `planted-bugs` no bug can be planted, and there is no code for them.
//! * [`Faction`] never panics, for any configuration and any commands.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;

mod bug;
#[cfg(feature = "planted-bugs")]
mod flawed;
mod machine;
mod node;

pub use bug::{Bug, Planted};
pub use machine::{
    ClusterView, Command, Conclusion, Config, ConfigError, Faction, NoOpObserver, Observer,
    Outcome, PeerId, PeerState, ProcessResult, QuorumPolicy, Transition,
};
pub use node::{FactionNode, Message, NodeConfig, Record, Request, Timer, Visited};
