//! Roles, election and catch-up of a replicated log.
//!
//! A channel is an append-only log held by the nodes of a replica set. One of them leads and sends
//! heartbeats. The others learn from these whom to believe in as their leader, and pull the entries
//! they lack. [`Replica`] is one such node, a pure step function.
//!
//! It reproduces the replication of the crate `net-mesh` 0.23.0 with every observable weakness: an
//! append is acknowledged by the leader alone, there is no quorum, two nodes may lead at once, and
//! logs may silently differ for ever. [`Hardening`] fixes these weaknesses, except the
//! lack of a quorum.
//!
//! ```
//! use stormglass_machine::{Rng, Env, Input, Machine, NodeId, Time};
//! use stormglass_replica::{Config, Replica};
//!
//! let members = vec![NodeId(0), NodeId(1), NodeId(2)];
//! let mut replica = Replica::new(Config::hardened(NodeId(0), members));
//! let (mut rng, mut effects) = (Rng::new(7, "example", 0), Vec::new());
//! let mut env = Env::new(NodeId(0), Time::ZERO, Time::ZERO, &mut rng, &mut effects);
//! replica.step(Input::Start, &mut env);
//! assert!(!effects.is_empty(), "it sets its timer");
//! ```
//!
//! # Invariants
//!
//! * Every change of the role passes [`check_transition`].
//! * Replication never invents or changes an entry. With the prefix check it may truncate a suffix;
//!   otherwise entries are removed from the front only.
//! * A replica with a log on disk advertises received entries only after they are durable. With
//!   [`Hardening::ALL`] this holds for the entries that it has appended as a leader, too.
//! * An answer counts only if it was requested, only once, and only from the believed leader.
//! * `no_std` with `alloc`; no `unsafe`, no clock, no floats, no hash maps.
//!
//! # Not provided
//!
//! There is no quorum, no commit index and no lease: the tail in a heartbeat acknowledges nothing.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;

mod backoff;
mod bandwidth;
mod bug;
pub mod catch_up;
mod checkpoint;
mod config;
pub mod constants;
mod coordinator;
mod election;
#[cfg(feature = "planted-bugs")]
mod flawed;
mod follower;
mod hardening;
mod inbound;
mod inbox;
mod leader;
mod log;
mod message;
mod metrics;
mod operate;
mod outstanding;
mod recovery;
mod replica;
mod request;
mod role;
mod tag;
mod tick;
mod trace;
mod tracker;
mod turns;

pub use backoff::Backoff;
pub use bandwidth::{Ledger, TokenBucket};
pub use bug::{Bug, Planted};
pub use config::{Config, ConfigError, FsyncPolicy, OnUnderCapacity, Storage};
pub use coordinator::{Coordinator, CoordinatorError, Outcome};
pub use election::{Outcome as ElectionOutcome, elect, elect_most_advanced};
pub use hardening::Hardening;
pub use inbox::{Inbox, Item, LaneFull, Work};
pub use log::{AppendError, Log, Retention};
pub use message::{
    BandwidthClass, ChannelId, Entry, Heartbeat, Message, NackCode, Stamp, SyncNack, SyncRequest,
    SyncResponse,
};
pub use metrics::Metrics;
pub use outstanding::{Outstanding, Token};
pub use replica::Replica;
pub use request::{Record, Request, Response, Timer};
pub use role::{Role, Signal, TransitionError, check_transition};
pub use tag::{TagCall, TagSink, TagSinkFailed};
pub use trace::{ObserverEvent, SkipCause, SyncAction, Trace, TransitionAttempt};
pub use tracker::{Order, Peer, Standing, Tracker};
