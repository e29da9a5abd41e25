//! Small clusters, step by step. Five members, a quorum of four, and one machine for each node.

use std::collections::VecDeque;

use stormglass_faction::PeerState::{Bootstrapped, Collecting, Fresh, Pinging, TimedOut};
use stormglass_faction::{
    ClusterView, Command, Conclusion, Outcome, PeerId, PeerState, ProcessResult,
};

use crate::checked::{COMPLETION, Checked, DEADLINE, participation, ready};

/// Five machines that receive only the commands of the test.
struct Cluster([Checked; 5]);

impl Cluster {
    fn new() -> Cluster {
        Cluster([0, 1, 2, 3, 4].map(|id| Checked::new(id, &[0, 1, 2, 3, 4], 4)))
    }

    /// The outcomes. Empty if the command is rejected.
    fn apply(&mut self, node: usize, command: Command) -> Vec<Outcome> {
        self.0[node].process(command).outcomes().to_vec()
    }

    /// Gives one node a command, and delivers each broadcast that follows to all others.
    fn stimulate(&mut self, node: usize, command: Command) {
        let mut queue = VecDeque::from([(node, command)]);
        while let Some((node, command)) = queue.pop_front() {
            if self.apply(node, command).contains(&Outcome::BroadcastLocalReady) {
                let others = (0..5).filter(|&other| other != node);
                queue.extend(others.map(|other| (other, ready(node as PeerId))));
            }
        }
    }

    /// Gives each node a command.
    fn inject(&mut self, command: Command) {
        (0..5).for_each(|node| self.stimulate(node, command));
    }

    fn is_rejected(&mut self, node: usize, command: Command) -> bool {
        matches!(self.0[node].process(command), ProcessResult::Rejected { .. })
    }

    fn view(&self, node: usize) -> &ClusterView {
        self.0[node].view()
    }

    #[track_caller]
    fn assert_node(&self, node: usize, state: PeerState, collecting: &[PeerId]) {
        assert_eq!(self.view(node).peer_state(), state, "node {node}");
        assert_eq!(self.view(node).collecting_peers(), collecting, "node {node}");
    }

    fn all_exited_with(&self, mode: Conclusion) -> bool {
        (0..5).all(|node| self.view(node).conclusion() == Some(mode))
    }
}

#[test]
fn new_creates_one_coordinator_per_peer() {
    let cluster = Cluster::new();
    for (node, machine) in cluster.0.iter().enumerate() {
        assert_eq!(machine.config().peer_id(), node as PeerId);
        cluster.assert_node(node, Fresh, &[]);
    }
}

#[test]
fn five_nodes_converge_on_quorum_also_with_duplicate_signals() {
    for peers in [&[1, 2, 3, 4][..], &[1, 1, 2, 2, 3, 3, 4, 4]] {
        let mut cluster = Cluster::new();
        peers.iter().for_each(|peer_id| cluster.inject(participation(*peer_id)));
        cluster.inject(COMPLETION);
        assert!(cluster.all_exited_with(Conclusion::Bootstrapped));
        (0..4).for_each(|node| cluster.assert_node(node, Bootstrapped, &[0, 1, 2, 3]));
        cluster.assert_node(4, Bootstrapped, &[0, 1, 2, 3, 4]);
        assert_eq!(cluster.view(0).pinging_peers(), [1, 2, 3, 4]);
    }
}

#[test]
fn not_enough_signals_triggers_deadline() {
    let mut cluster = Cluster::new();
    cluster.inject(participation(1));
    cluster.stimulate(0, COMPLETION);
    cluster.inject(ready(1));
    cluster.inject(DEADLINE);
    assert!(cluster.all_exited_with(Conclusion::TimedOut));
    (0..5).for_each(|node| cluster.assert_node(node, TimedOut, &[0, 1]));
}

/// Gives node 0 a script and a last command, and checks the outcomes of that one (`None` if it is
/// rejected), the state and the ready peers.
#[track_caller]
fn check(
    (script, last): (&[Command], Command),
    outcomes: Option<&[Outcome]>,
    (state, collecting): (PeerState, &[PeerId]),
) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.0[0].process_all(script);
    match outcomes {
        Some(outcomes) => assert_eq!(cluster.apply(0, last), outcomes),
        None => assert!(cluster.is_rejected(0, last)),
    }
    cluster.assert_node(0, state, collecting);
    cluster
}

/// The script after which node 0 has completed its local participation and has counted these peers.
fn counted(peers: &[PeerId]) -> Vec<Command> {
    [participation(1), COMPLETION].into_iter().chain(peers.iter().copied().map(ready)).collect()
}

const BOOTSTRAPPED: Outcome = Outcome::Concluded { mode: Conclusion::Bootstrapped };
const TIMED_OUT: Outcome = Outcome::Concluded { mode: Conclusion::TimedOut };
const COMPLETED: [Outcome; 2] =
    [Outcome::LocalParticipationCompleted, Outcome::BroadcastLocalReady];

#[test]
fn a_node_counts_each_member_once_up_to_its_quorum() {
    let accepted = |peer_id| Outcome::ReadyAccepted { peer_id };
    let participates = [Outcome::ParticipationAccepted { peer_id: 1 }];
    check((&[], participation(1)), Some(&participates), (Pinging, &[]));
    check((&[participation(1)], COMPLETION), Some(&COMPLETED), (Collecting, &[0]));
    check((&counted(&[]), ready(1)), Some(&[accepted(1)]), (Collecting, &[0, 1]));
    let duplicate = [Outcome::DuplicateReadyIgnored { peer_id: 1 }];
    check((&counted(&[1]), ready(1)), Some(&duplicate), (Collecting, &[0, 1]));
    let stranger = [Outcome::NonMemberIgnored { peer_id: 99 }];
    check((&counted(&[1]), ready(99)), Some(&stranger), (Collecting, &[0, 1]));
    let quorum = [accepted(3), BOOTSTRAPPED];
    check((&counted(&[1, 2]), ready(3)), Some(&quorum), (Bootstrapped, &[0, 1, 2, 3]));
}

#[test]
fn early_ready_signals_accumulate_before_local_participation_completion() {
    let (early, third) = ([1, 2, 3].map(ready), [Outcome::ReadyAccepted { peer_id: 3 }]);
    check((&early[..2], early[2]), Some(&third), (Pinging, &[1, 2, 3]));
    let outcomes = [&COMPLETED[..], &[BOOTSTRAPPED]].concat();
    check((&early, COMPLETION), Some(&outcomes), (Bootstrapped, &[1, 2, 3, 0]));
}

#[test]
fn a_deadline_ends_the_wait_for_a_quorum() {
    let pinging = check((&[participation(1)], DEADLINE), Some(&[TIMED_OUT]), (TimedOut, &[]));
    assert!(!pinging.view(0).is_pinging_completed());
    assert_eq!(pinging.view(0).pinging_peers(), [1]);
    check((&counted(&[]), DEADLINE), Some(&[TIMED_OUT]), (TimedOut, &[0]));
    let mut late = check((&counted(&[1, 2]), DEADLINE), Some(&[TIMED_OUT]), (TimedOut, &[0, 1, 2]));
    assert!((1..5).all(|node| late.is_rejected(node, COMPLETION)));
}

#[test]
fn a_concluded_node_rejects_signals_and_deadlines() {
    check((&[participation(1), COMPLETION, DEADLINE], DEADLINE), None, (TimedOut, &[0]));
    for command in [ready(4), DEADLINE] {
        check((&counted(&[1, 2, 3]), command), None, (Bootstrapped, &[0, 1, 2, 3]));
    }
    let (mut script, unchanged) = (counted(&[3, 2, 1]), [0, 3, 2, 1]);
    for command in [4, 4, 1, 0].map(ready) {
        check((&script, command), None, (Bootstrapped, &unchanged));
        script.push(command);
    }
}

#[test]
fn post_exit_ready_signals_are_harmless_across_multiple_nodes() {
    let mut cluster = Cluster::new();
    for node in 0..3 {
        cluster.0[node].process_all(&[participation(3), COMPLETION]);
        cluster.0[node].process_all(&[0, 1, 2, 3].map(ready));
        let before = cluster.view(node).clone();
        assert_eq!(before.conclusion(), Some(Conclusion::Bootstrapped));
        assert!(cluster.is_rejected(node, ready(4)));
        assert_eq!(cluster.view(node), &before);
    }
}

#[test]
fn five_node_asymmetric_startup_reaches_quorum_exit() {
    let mut cluster = Cluster::new();
    for node in [2, 3, 1, 4, 0] {
        cluster.0[node].process_all(&[participation((node as PeerId + 1) % 5), COMPLETION]);
    }
    cluster.0[0].process_all(&[1, 2, 3].map(ready));
    cluster.0[1].process_all(&[0, 2, 3].map(ready));
    cluster.assert_node(0, Bootstrapped, &[0, 1, 2, 3]);
    cluster.assert_node(1, Bootstrapped, &[1, 0, 2, 3]);
    (2..5).for_each(|node| cluster.assert_node(node, Collecting, &[node as PeerId]));
}
