//! The decision: a Mealy machine without network, clock and disk.

mod cluster_view;
mod command;
mod conclusion;
mod config;
mod config_error;
mod faction;
mod observer;
mod outcome;
mod outcomes;
mod peer_state;
mod process_result;
mod quorum_policy;
mod transition;

pub use cluster_view::ClusterView;
pub use command::Command;
pub use conclusion::Conclusion;
pub use config::Config;
pub use config_error::ConfigError;
pub use faction::Faction;
pub use observer::{NoOpObserver, Observer};
pub use outcome::Outcome;
pub use peer_state::PeerState;
pub use process_result::ProcessResult;
pub use quorum_policy::QuorumPolicy;
pub use transition::Transition;

pub(crate) use outcomes::Outcomes;

/// The id of a peer. Any number is valid.
pub type PeerId = u64;
