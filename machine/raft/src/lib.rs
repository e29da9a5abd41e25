//! The Raft consensus algorithm as a machine (Ongaro and Ousterhout 2014; Ongaro's dissertation of
//! the same year).
//!
//! [`Raft`] is one node of one group. All nodes of a group have the same log, and apply its
//! commands to the application's [`StateMachine`] in the same order. [`MultiRaft`] is one node of
//! many groups that share its disk and its heartbeats.
//!
//! The fault model: nodes crash and restart with the records that are on their disks; messages are
//! lost, delayed, duplicated and reordered; clocks drift within a stated bound, if leases are used.
//! Byzantine faults are not tolerated.
//!
//! A node may lose its whole disk only if it is created
//! [`with_empty_disk_check`](Raft::with_empty_disk_check). Otherwise it takes the empty disk for its
//! first start, and its votes can elect a leader that lacks committed entries. Removing the node
//! first does not prevent this, since other nodes may not know of the removal.
//!
//! ```
//! use stormglass_machine::{Rng, Effect, Env, Input, Machine, NodeId, RequestId, Time};
//! use stormglass_raft::{CorruptSnapshot, Options, Raft, Request, Response, StateMachine, Timer};
//!
//! #[derive(Default)]
//! struct Sum(u64);
//!
//! impl StateMachine for Sum {
//!     type Command = u64;
//!     type Query = ();
//!     type Response = u64;
//!     type Observer = ();
//!     fn apply(&mut self, command: &u64) -> u64 {
//!         self.0 += command;
//!         self.0
//!     }
//!     fn query(&self, _: &()) -> u64 {
//!         self.0
//!     }
//!     fn snapshot(&self) -> Vec<u8> {
//!         self.0.to_le_bytes().to_vec()
//!     }
//!     fn restore(&mut self, snapshot: &[u8]) -> Result<(), CorruptSnapshot> {
//!         self.0 = u64::from_le_bytes(snapshot.try_into().map_err(|_| CorruptSnapshot)?);
//!         Ok(())
//!     }
//! }
//!
//! // A group of one elects itself when its timer fires, and commits what it is asked at once.
//! let mut raft = Raft::new(Options::new(NodeId(0), vec![NodeId(0)]), Sum::default());
//! let (mut rng, mut effects) = (Rng::new(7, "node", 0), Vec::new());
//! let command = Request::ClientCommand { command: 4, session: None };
//! for input in [
//!     Input::Start,
//!     Input::Timer(Timer::Election),
//!     Input::Request { id: RequestId(1), request: command },
//! ] {
//!     raft.step(input, &mut Env::new(NodeId(0), Time::ZERO, Time::ZERO, &mut rng, &mut effects));
//! }
//! assert!(effects.iter().any(|effect| matches!(
//!     effect,
//!     Effect::Respond { response: Response::Applied { index: 2, response: 4 }, .. }
//! )));
//! ```
//!
//! # Invariants of this crate
//!
//! * A message contains only terms, votes, entries and snapshots that are on the sender's disk. The
//!   one exception is a leader's own entries; the leader counts its copy only once it is on disk.
//! * A term has at most one leader. A committed entry stays committed, at its index, on every node.
//! * A leader commits only entries of its own term by counting copies, and starts each term with
//!   one.
//! * Only voters of the configuration in force count, each once. The newest configuration in the
//!   log is in force. A joint configuration needs both majorities.
//! * A read sees all entries that were committed when it was requested. The leader numbers the
//!   heartbeat rounds that confirm reads, and a lease starts with its round.
//! * A command of a session is applied at most once.
//! * Each request gets one response, unless the node crashes first.
//! * No `unsafe`, no clock, no standard library. A step allocates memory for new entries and for
//!   snapshots, but not for heartbeats, responses and counting.
//!
//! # Where it departs from what it is modelled after
//!
//! The names of messages, timers, events and observations, and the defaults, are those of the
//! project `metal_raft`. Its fault model allows delayed, duplicated and reordered messages, under
//! which some of its rules are wrong. Here:
//!
//! * A follower reports the last index that the message covers, not its own last index. It
//!   truncates its log only at a conflict, and handles an append that raises its term.
//! * A pre-vote is about the term of the coming election, and a refusal raises the candidate's
//!   term. Votes are a set. A node that hears a leader votes for no other candidate, unless the
//!   leader transfers its leadership.
//! * A leader that hears no quorum steps down. A lease starts with its round, and is shorter than
//!   the shortest election timeout by the possible clock drift.
//! * Configurations are in force once appended, are part of snapshots, and survive restarts. Every
//!   node takes snapshots. They are sent in chunks, with responses of their own.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;
#[cfg(test)]
extern crate std;

/// The name of the variant as a string.
macro_rules! name_of {
    ($value:expr, $type:ident: $($variant:ident)+) => {
        match $value { $($type::$variant { .. } => stringify!($variant),)+ }
    };
}

mod answers;
mod append_entries;
mod apply;
mod bug;
mod bytes;
mod commit;
mod compaction;
mod configuration;
mod election;
mod empty_disk;
mod entry;
#[cfg(feature = "planted-bugs")]
mod flawed;
mod install_snapshot;
mod leadership;
mod log;
mod machine;
mod memberships;
mod message;
mod multi;
mod observer;
mod options;
mod progress;
mod proposals;
mod quorum;
mod raft;
mod reads;
mod reconfiguration;
mod record;
mod recovery;
mod replication;
mod request;
mod role;
mod rounds;
mod saturation;
mod send_snapshot;
mod sessions;
mod snapshot;
mod state_machine;
mod step;
mod terms;
mod timer;
mod transfer;

use answers::Answers;
use empty_disk::Abstention;
use memberships::Memberships;
use message::MessageOf;
use progress::{Mode, Peer};
use reads::{ForwardedRead, Reader};
use saturation::Load;
use send_snapshot::ChunkCursor;
use sessions::Admission;
use step::Step;
use transfer::Takeover;

pub use bug::{Bug, Planted};
pub use configuration::Configuration;
pub use empty_disk::ABSTENTION;
pub use entry::{Entries, Entry, LogIndex, Payload, Term};
pub use leadership::Leadership;
pub use log::Log;
pub use message::{
    AppendEntries, AppendEntriesResponse, AppendOutcome, InstallSnapshot, InstallSnapshotResponse,
    Message, PreVoteRequest, PreVoteResponse, ReadIndexRequest, ReadIndexResponse, RequestVote,
    RequestVoteResponse,
};
pub use multi::{
    GroupId, MultiMessage, MultiRaft, MultiRecord, MultiRequest, MultiTimer, UnknownGroup,
};
pub use observer::{Level, Observation, Observer};
pub use options::{Options, OptionsError};
pub use raft::Raft;
pub use record::{Image, Record};
pub use request::{
    ClientError, ConfigError, ConfigurationChange, ReadError, Request, Response, TransferError,
};
pub use role::Role;
pub use sessions::{ClientId, Session, Sessions, Stamp, UNACKNOWLEDGED_MAX};
pub use snapshot::{Chunk, Snapshot, SnapshotMetadata};
pub use state_machine::{CorruptSnapshot, StateMachine};
pub use timer::Timer;
