use alloc::vec::Vec;

use stormglass_machine::flawed_by;

use super::{
    ClusterView, Command, Conclusion, Config, NoOpObserver, Observer, Outcome, Outcomes, PeerId,
    PeerState, ProcessResult, Transition,
};
use crate::Planted;

/// Decides whether the cluster is ready to begin. It counts the peers that this node observes, and
/// concludes once.
///
/// A command is handled in this order: a probe is always answered; a kind of command that the state
/// does not admit is rejected, for any peer; a peer that is not a member is ignored; a peer that is
/// in the list already is ignored; only then is it counted. The two lists are independent of each
/// other. This node's own id is special in one way only: it is counted when the local participation
/// completes, member or not.
#[derive(Clone, Debug)]
pub struct Faction<O: Observer = NoOpObserver> {
    pub(crate) config: Config,
    pub(crate) view: ClusterView,
    observer: O,
    pub(crate) planted: Planted,
}

impl<O: Observer> Faction<O> {
    /// A machine in its initial state.
    pub fn new(config: Config, observer: O) -> Faction<O> {
        Faction::with_planted(config, observer, Planted::default())
    }

    /// A machine in its initial state, with planted bugs.
    pub fn with_planted(config: Config, observer: O, planted: Planted) -> Faction<O> {
        let required = config.required_count();
        let view = ClusterView::new(PeerState::Fresh, false, Vec::new(), Vec::new(), required);
        Faction { config, view, observer, planted }
    }

    /// Handles one command, and calls the observer exactly once.
    #[must_use]
    pub fn process(&mut self, command: Command) -> ProcessResult {
        if command == Command::Probe {
            return self.answer_probe();
        }
        let previous_view = self.view.clone();
        match self.advance(command) {
            Some(outcomes) => {
                let transition =
                    Transition::new(previous_view, outcomes.to_vec(), self.view.clone());
                self.observer.observe(command, &transition);
                let outcomes = outcomes.to_vec();
                ProcessResult::Accepted { outcomes, cluster_view: self.view.clone() }
            }
            None => {
                let admissible = self.view.peer_state.admissible();
                self.observer.observe_rejection(command, &self.view, admissible);
                ProcessResult::Rejected {
                    cluster_view: self.view.clone(),
                    admissible: admissible.to_vec(),
                }
            }
        }
    }

    /// The configuration.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// The current view. Unlike a probe, this does not call the observer.
    pub fn view(&self) -> &ClusterView {
        &self.view
    }

    /// The observer.
    pub fn observer(&self) -> &O {
        &self.observer
    }

    /// The planted bugs.
    pub fn planted(&self) -> Planted {
        self.planted
    }

    #[flawed_by(ProbeMovesInitial)]
    pub(crate) fn answer_probe(&mut self) -> ProcessResult {
        self.observer.observe_query(Command::Probe, &self.view);
        let admissible = self.view.peer_state.admissible().to_vec();
        ProcessResult::Probed { cluster_view: self.view.clone(), admissible }
    }

    /// The transition function, without results and observer. Allocates only where the lists grow.
    /// Returns nothing if the command is rejected or a probe.
    #[flawed_by(RejectionMovesState, TerminalListsNotFrozen)]
    pub(crate) fn advance(&mut self, command: Command) -> Option<Outcomes> {
        if !self.accepts(command) {
            return None;
        }
        match command {
            Command::Probe => None,
            Command::ParticipationObserved { peer_id } => Some(self.observe_participation(peer_id)),
            Command::ReadyObserved { peer_id } => Some(self.observe_ready(peer_id)),
            Command::LocalParticipationCompleted => Some(self.complete_local_participation()),
            Command::DeadlineExpired => Some(Outcomes::of(self.conclude(Conclusion::TimedOut))),
        }
    }

    #[flawed_by(DeadlineReopensBootstrapped, ReadyReopensTimedOut)]
    fn accepts(&self, command: Command) -> bool {
        self.view.peer_state.admits(command)
    }

    fn observe_participation(&mut self, peer_id: PeerId) -> Outcomes {
        self.leave_initial();
        Outcomes::of(if !self.config.is_member(peer_id) {
            Outcome::NonMemberIgnored { peer_id }
        } else if self.view.pinging_peers.contains(&peer_id) {
            Outcome::DuplicateParticipationIgnored { peer_id }
        } else {
            self.view.pinging_peers.push(peer_id);
            Outcome::ParticipationAccepted { peer_id }
        })
    }

    #[flawed_by(NonMemberCounted, DuplicateReadyCounted)]
    fn observe_ready(&mut self, peer_id: PeerId) -> Outcomes {
        self.leave_initial();
        if !self.config.is_member(peer_id) {
            Outcomes::of(Outcome::NonMemberIgnored { peer_id })
        } else if self.view.collecting_peers.contains(&peer_id) {
            Outcomes::of(Outcome::DuplicateReadyIgnored { peer_id })
        } else {
            self.count_ready(peer_id)
        }
    }

    pub(crate) fn count_ready(&mut self, peer_id: PeerId) -> Outcomes {
        self.view.collecting_peers.push(peer_id);
        self.conclude_on_quorum(Outcomes::of(Outcome::ReadyAccepted { peer_id }))
    }

    fn complete_local_participation(&mut self) -> Outcomes {
        self.count_self();
        self.view.is_pinging_completed = true;
        self.view.peer_state = PeerState::Collecting;
        self.conclude_on_quorum(
            Outcomes::of(Outcome::LocalParticipationCompleted).then(Outcome::BroadcastLocalReady),
        )
    }

    #[flawed_by(SelfNotCounted, SelfCountedTwice, ReadyLostAtCompletion)]
    pub(crate) fn count_self(&mut self) {
        let peer_id = self.config.peer_id();
        if !self.view.collecting_peers.contains(&peer_id) {
            self.view.collecting_peers.push(peer_id);
        }
    }

    fn conclude_on_quorum(&mut self, outcomes: Outcomes) -> Outcomes {
        if self.has_quorum() {
            outcomes.then(self.conclude(Conclusion::Bootstrapped))
        } else {
            outcomes
        }
    }

    /// Before the local participation is complete, a quorum of others does not count.
    #[flawed_by(QuorumCheckedInPinging, QuorumOffByOne)]
    fn has_quorum(&self) -> bool {
        let ready_peers = self.view.collecting_peers.len();
        self.view.is_pinging_completed && self.config.quorum_policy().is_satisfied(ready_peers)
    }

    fn conclude(&mut self, mode: Conclusion) -> Outcome {
        self.view.peer_state = mode.state();
        Outcome::Concluded { mode }
    }

    /// Every signal leaves the initial state, even one of a peer that is not a member.
    pub(crate) fn leave_initial(&mut self) {
        if self.view.peer_state == PeerState::Fresh {
            self.view.peer_state = PeerState::Pinging;
        }
    }
}
