use serde::{Deserialize, Serialize};

use super::PeerState;

/// The result of a node. It is final.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Conclusion {
    /// Enough members are ready, this node among them.
    Bootstrapped,
    /// The deadline expired first.
    TimedOut,
}

impl Conclusion {
    /// The terminal state with this conclusion.
    pub(crate) const fn state(self) -> PeerState {
        match self {
            Conclusion::Bootstrapped => PeerState::Bootstrapped,
            Conclusion::TimedOut => PeerState::TimedOut,
        }
    }
}
