use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;

use crate::{Command, PeerId};

/// A message between nodes: the progress of the sender.
///
/// It may ask for the receiver's progress. An answer never does.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize, Kind)]
pub enum Message {
    /// The sender participates.
    Participation {
        /// True if the sender asks for the receiver's progress.
        asks: bool,
    },
    /// The sender is ready, which is durable.
    Ready {
        /// True if the sender asks for the receiver's progress.
        asks: bool,
    },
    /// The sender has bootstrapped, which is durable. So it is ready, too, and asks for nothing.
    Bootstrapped,
}

impl Message {
    /// The command for the receiver's machine.
    pub(super) fn command(self, peer_id: PeerId) -> Command {
        match self {
            Message::Participation { .. } => Command::ParticipationObserved { peer_id },
            Message::Ready { .. } | Message::Bootstrapped => Command::ReadyObserved { peer_id },
        }
    }

    pub(crate) fn asks(self) -> bool {
        match self {
            Message::Participation { asks } | Message::Ready { asks } => asks,
            Message::Bootstrapped => false,
        }
    }
}
