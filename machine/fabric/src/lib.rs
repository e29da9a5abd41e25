//! The distribution layer of a cluster manager: membership, roles, content, attestation and
//! workload placement.
//!
//! Each part is a pure state machine or a pure function in a module of its own:
//!
//! * [`strategy`] and [`face`]: the configuration of a fabric, as read from a file;
//! * [`cluster`]: the lifecycle of a cluster, from its declaration to its shutdown;
//! * [`membership`]: gossip and failure detection;
//! * [`roles`]: the replicated commands and the state they lead to, over [`stormglass_raft`];
//! * [`content`]: replication of content-addressed blobs;
//! * [`attestation`]: chains of signed blocks, and seals;
//! * [`placement`] and [`reconciliation`]: the commands that lead from the actual to the desired
//!   state.
//!
//! [`node`] composes them: one machine on two planes of the network.
//!
//! ```
//! use stormglass_fabric::cluster::Cluster;
//! use stormglass_fabric::face::FabricFace;
//! use stormglass_fabric::reconciliation::Topology;
//! use stormglass_fabric::strategy::FabricStrategy;
//!
//! let mut cluster = Cluster::builder()
//!     .strategy(FabricStrategy::homelab())
//!     .face(FabricFace::kubernetes())
//!     .topology(Topology::Quorum3m)
//!     .build()?;
//! cluster.start()?;
//! cluster.shutdown()?;
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Differences from the original
//!
//! The layer is modelled after the crate `engenho-revoada` 0.1.3, without its defects:
//!
//! | subject | original | here |
//! |---|---|---|
//! | members without roles | may keep an empty entry | have no entry |
//! | last applied index | ignores blank entries of the log | includes them, as the consensus does |
//! | restarted members | are in the view twice | are in it once, in their latest life |
//! | lives of a member | are numbered by the second of their start | are numbered on disk, above any reported number; a disk that cannot tell gets a random one |
//! | records | anyone may publish them in any name | are signed by their member |
//! | evicted nodes | never return | are admitted again |
//! | missing masters | are replaced when they are lost | are replaced whenever there are too few |
//! | losses seen by a minority | have consequences | have none: a majority of the voters must be in sight |
//! | failed holders of a role | are demoted before others are promoted | are demoted afterwards |
//! | quarantined holders | count, and keep their roles | are replaced and demoted; only a command ends a quarantine |
//! | failure detector | uses the ratio of silences only | also has a failsafe timeout, and computes in integers |
//! | leaders | one for each term and node | one for each term |
//! | snapshots | have maps with keys that JSON lacks | have lists of pairs |
//! | chains | are dated by local clocks, and start again with the process | are dated by the replicated clock, survive restarts, and mark their omissions |
//! | verification | checks that a chain is consistent | also needs keys, an owner and a head that are known beforehand |
//!
//! Most of these defects can be planted. A [compatible](Planted) node has all of them at once
//! (feature `planted-bugs`), so compatibility is not a second implementation.
//!
//! # Invariants of this crate
//!
//! * Only the consensus commits. Gossip leads to proposals and to nothing else.
//! * A node acts for others only with a majority in sight, and only on a state that a majority has
//!   confirmed.
//! * A role comes with a fencing token. The tokens of a role grow in the order of the log.
//! * A view has each member once. A forgotten member does not come back by hearsay.
//! * Every stored blob hashes to its name. A referenced blob is never collected.
//! * A chain accounts for every log index after its anchor, marks what it leaves out, and never forks
//!   while its disk lasts.
//! * Equal inputs give equal outputs: decisions use no clock, no hash maps and no fractions.
//! * `no_std` with `alloc`; no `unsafe`.
//!
//! # Limits
//!
//! Each applied command adds a block of 600 to 1,000 bytes as JSON to the chain of a node, and each
//! seal interval with new blocks adds a seal as large. A snapshot
//! [truncates](attestation::Ledger::truncate) the chain to about its latest
//! [4,096 blocks](node::FabricNode::with_kept_blocks), and rewrites these, together with all blobs,
//! as one record. The strategy sets the number of entries between two snapshots
//! (`snapshot_interval_entries`). If operators must sign seals and do not, the chain keeps growing.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;

pub mod attestation;
mod bug;
pub mod cluster;
pub mod content;
pub mod face;
#[cfg(feature = "planted-bugs")]
mod flawed;
mod hex;
mod json;
mod life;
mod member;
pub mod membership;
pub mod node;
pub mod placement;
pub mod reconciliation;
pub mod roles;
pub mod strategy;

pub use bug::{Bug, Planted};
pub use member::MemberId;
