use core::fmt;

use super::PeerId;

/// The reason why a configuration cannot work as intended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum ConfigError {
    /// This peer is in the list of members more than once, and counts only once.
    DuplicateMember(PeerId),
    /// The node itself is not a member. It would count itself, and its peers would not.
    NotAMember(PeerId),
    /// The quorum is zero, and would act like a quorum of one.
    ZeroQuorum,
    /// There are fewer members than the quorum, so the cluster never bootstraps.
    UnreachableQuorum {
        /// Number of ready peers needed.
        quorum: usize,
        /// Number of members.
        members: usize,
    },
    /// The id of this member exceeds 32 bits, and so names no node.
    IdTooLarge(PeerId),
    /// This field of a [`NodeConfig`](crate::NodeConfig) is zero, so its timer would fire without end.
    ZeroDuration(&'static str),
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ConfigError::DuplicateMember(peer) => {
                write!(f, "member {peer} is listed twice; list each member once")
            }
            ConfigError::NotAMember(peer) => {
                write!(f, "node {peer} is not among its members; add it to the list")
            }
            ConfigError::ZeroQuorum => f.write_str("the quorum is 0; choose at least 1"),
            ConfigError::UnreachableQuorum { quorum, members } => {
                write!(
                    f,
                    "the quorum is {quorum}, and never reached; choose at most {members}, the number of members"
                )
            }
            ConfigError::IdTooLarge(peer) => {
                write!(f, "member {peer} names no node; choose an id of at most {}", u32::MAX)
            }
            ConfigError::ZeroDuration(field) => {
                write!(f, "`{field}` is zero; choose a positive duration")
            }
        }
    }
}

impl core::error::Error for ConfigError {}
