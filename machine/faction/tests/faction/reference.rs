//! A reference model: it keeps all accepted commands and derives each view from them.

use std::collections::BTreeSet;

use stormglass_faction::{ClusterView, Command, Config, Outcome, PeerId, PeerState, ProcessResult};
use stormglass_machine::Kind;

use crate::checked::{COMPLETION, DEADLINE, PROBE, participation, ready};

/// Computes the expected results from the history of accepted commands.
#[derive(Clone, Debug)]
pub struct Reference {
    config: Config,
    accepted: Vec<Command>,
}

impl Reference {
    pub fn new(config: &Config) -> Reference {
        Reference { config: config.clone(), accepted: Vec::new() }
    }

    pub fn process(&mut self, command: Command) -> ProcessResult {
        let before = self.view();
        let admissible = admissible(before.peer_state());
        if command == PROBE {
            return ProcessResult::Probed { cluster_view: before, admissible };
        }
        if !admissible.iter().any(|kind| kind.kind() == command.kind()) {
            return ProcessResult::Rejected { cluster_view: before, admissible };
        }
        self.accepted.push(command);
        let after = self.view();
        let mut outcomes = match command {
            Command::ParticipationObserved { peer_id } => vec![if !self.is_member(peer_id) {
                Outcome::NonMemberIgnored { peer_id }
            } else if before.pinging_peers() == after.pinging_peers() {
                Outcome::DuplicateParticipationIgnored { peer_id }
            } else {
                Outcome::ParticipationAccepted { peer_id }
            }],
            Command::ReadyObserved { peer_id } => vec![if !self.is_member(peer_id) {
                Outcome::NonMemberIgnored { peer_id }
            } else if before.collecting_peers() == after.collecting_peers() {
                Outcome::DuplicateReadyIgnored { peer_id }
            } else {
                Outcome::ReadyAccepted { peer_id }
            }],
            Command::LocalParticipationCompleted => {
                vec![Outcome::LocalParticipationCompleted, Outcome::BroadcastLocalReady]
            }
            Command::DeadlineExpired | Command::Probe => vec![],
        };
        if let Some(mode) = after.conclusion() {
            outcomes.push(Outcome::Concluded { mode });
        }
        ProcessResult::Accepted { outcomes, cluster_view: after }
    }

    /// The history holds accepted commands only, so a conclusion can only be at its end.
    pub fn view(&self) -> ClusterView {
        let (completed, quorum) =
            (self.accepted.contains(&COMPLETION), self.config.required_count());
        let pinging = self.firsts(|command| match command {
            Command::ParticipationObserved { peer_id } if self.is_member(peer_id) => Some(peer_id),
            _ => None,
        });
        let collecting = self.firsts(|command| match command {
            Command::ReadyObserved { peer_id } if self.is_member(peer_id) => Some(peer_id),
            Command::LocalParticipationCompleted => Some(self.config.peer_id()),
            _ => None,
        });
        let state = if self.accepted.is_empty() {
            PeerState::Fresh
        } else if self.accepted.contains(&DEADLINE) {
            PeerState::TimedOut
        } else if completed && collecting.len() >= quorum {
            PeerState::Bootstrapped
        } else if completed {
            PeerState::Collecting
        } else {
            PeerState::Pinging
        };
        ClusterView::new(state, completed, pinging, collecting, quorum)
    }

    fn is_member(&self, peer_id: PeerId) -> bool {
        self.config.peers().contains(&peer_id)
    }

    /// The peers that commands add, in the order of their first occurrence.
    fn firsts(&self, peer_of: impl Fn(Command) -> Option<PeerId>) -> Vec<PeerId> {
        let mut seen = BTreeSet::new();
        self.accepted.iter().filter_map(|&one| peer_of(one)).filter(|&id| seen.insert(id)).collect()
    }
}

pub fn admissible(state: PeerState) -> Vec<Command> {
    match state {
        PeerState::Fresh => vec![participation(0), ready(0), PROBE],
        PeerState::Pinging => vec![participation(0), ready(0), COMPLETION, DEADLINE, PROBE],
        PeerState::Collecting => vec![ready(0), DEADLINE, PROBE],
        PeerState::Bootstrapped | PeerState::TimedOut => vec![PROBE],
    }
}

/// A cell of the full transition table: a state, a kind of command, and the category of the peer.
pub type Cell = (&'static str, &'static str, &'static str);

/// The cell of a command.
pub fn cell(config: &Config, view: &ClusterView, command: Command) -> Cell {
    let category = match command {
        Command::ParticipationObserved { peer_id } => {
            category(config, peer_id, view.pinging_peers())
        }
        Command::ReadyObserved { peer_id } => category(config, peer_id, view.collecting_peers()),
        _ => "-",
    };
    (view.peer_state().name(), command.kind(), category)
}

fn category(config: &Config, peer_id: PeerId, known: &[PeerId]) -> &'static str {
    match (config.is_member(peer_id), config.peer_id() == peer_id, known.contains(&peer_id)) {
        (true, true, false) => "self, new",
        (true, true, true) => "self, known",
        (true, false, false) => "member, new",
        (true, false, true) => "member, known",
        (false, true, _) => "self, but no member",
        (false, false, _) => "stranger",
    }
}
