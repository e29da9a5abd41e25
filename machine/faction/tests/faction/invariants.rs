//! Invariants of a cluster under any faults of the network and any crashes.

use stormglass_faction::{
    ClusterView, Conclusion, FactionNode, Message, NodeConfig, PeerId, PeerState, ProcessResult,
    Record, Timer,
};
use stormglass_machine::{Effect, Input};

pub type Network = crate::cluster::Cluster<FactionNode>;

/// The ghost state of a node.
struct Ghost {
    /// The view after the latest step, and the view that a restart would restore.
    view: ClusterView,
    restored: ClusterView,
    /// Announcements, which the node must never revoke.
    said_ready: bool,
    said_bootstrapped: bool,
}

/// Makes a network that has not started yet check all invariants after each step.
pub fn watch(network: &mut Network) {
    let ghost = |node| {
        let view = network.restored(node).view().clone();
        Ghost { restored: view.clone(), view, said_ready: false, said_bootstrapped: false }
    };
    let mut ghosts: Vec<_> = (0..network.len()).map(ghost).collect();
    let mut steps = 0..200_000;
    network.check = Some(Box::new(move |network, node, input, effects| {
        steps.next().expect("traffic is bounded");
        let (ghost, restored) = (&mut ghosts[node], network.restored(node));
        for effect in effects {
            check_effect(ghost, restored.config(), input, effect);
        }
        if network.is_up(node) {
            let before = if matches!(input, Input::Start) { &ghost.restored } else { &ghost.view };
            check_step(network.node(node), before, input, effects);
            check_view(network.node(node));
            ghost.view = network.node(node).view().clone();
            check_durable(&ghost.view, &network.processes[node].disk);
        }
        ghost.restored = restored.view().clone();
        check_promises(&ghosts, network);
    }));
}

/// Checks an effect, and records its announcement.
fn check_effect(
    ghost: &mut Ghost,
    config: &NodeConfig,
    input: &Input<FactionNode>,
    effect: &Effect<FactionNode>,
) {
    match (input, effect) {
        (_, Effect::Send { to, message }) => {
            assert!(config.cluster.is_member(to.0.into()), "only members get messages");
            ghost.said_ready |= !matches!(message, Message::Participation { .. });
            ghost.said_bootstrapped |= *message == Message::Bootstrapped;
        }
        (Input::Timer(Timer::RetryReady), Effect::SetTimer { after, .. }) => assert!(
            *after > config.retry_interval || *after >= config.retry_interval_limit,
            "retries back off"
        ),
        _ => {}
    }
}

/// Compares the views before and after a step.
fn check_step(
    machine: &FactionNode,
    before: &ClusterView,
    input: &Input<FactionNode>,
    effects: &[Effect<FactionNode>],
) {
    let after = machine.view();
    let is_signal = matches!(input, Input::Message { .. });
    let is_alone = machine.config().cluster.peer_count() == 1;
    assert!(!before.is_concluded() || before == after, "a concluded view is frozen");
    assert!(
        after.pinging_peers().starts_with(before.pinging_peers())
            && after.collecting_peers().starts_with(before.collecting_peers()),
        "lists are only appended to"
    );
    if before.peer_state() == PeerState::Fresh && !is_signal && !is_alone {
        assert_eq!(after.peer_state(), PeerState::Fresh, "only a signal leaves the initial state");
    }
    for effect in effects {
        let Effect::Respond { response, .. } = effect else { continue };
        let is_accepted = matches!(response, ProcessResult::Accepted { .. });
        assert!(is_accepted || before == after, "a rejection or a probe changes nothing");
        assert_eq!(response.cluster_view(), after, "a response shows the view");
    }
}

/// Checks that a view is consistent.
fn check_view(machine: &FactionNode) {
    let (view, cluster) = (machine.view(), &machine.config().cluster);
    let (collecting, is_ready) = (view.collecting_peers(), view.is_pinging_completed());
    let may_count = |&id: &PeerId| cluster.is_member(id) || id == cluster.peer_id();
    assert!(
        is_distinct(collecting) && is_distinct(view.pinging_peers()),
        "no peer is listed twice"
    );
    assert!(collecting.iter().all(may_count), "only members are counted");
    assert!(!is_ready || collecting.contains(&cluster.peer_id()), "a ready node counts itself");
    assert!(is_ready || !machine.has_announced_ready(), "a node that announces readiness is ready");
    if view.conclusion() == Some(Conclusion::Bootstrapped) {
        assert!(is_ready, "a bootstrapped node is ready");
        assert!(collecting.len() >= cluster.required_count(), "a bootstrapped node has a quorum");
    }
}

/// Compares the view with the latest durable record.
fn check_durable(view: &ClusterView, disk: &[Record]) {
    let kept = match disk.last() {
        None => true,
        Some(Record::Ready { .. }) => view.is_pinging_completed(),
        Some(Record::Concluded { conclusion, .. }) => view.conclusion() == Some(*conclusion),
    };
    assert!(kept, "the view matches the durable record");
}

/// Checks that no node revokes an announcement.
fn check_promises(ghosts: &[Ghost], network: &Network) {
    let ready = |id: usize| !network.is_up(id) || network.node(id).view().is_pinging_completed();
    for (node, running) in network.live() {
        let bootstrapped = running.view().conclusion() == Some(Conclusion::Bootstrapped);
        let others = running.view().collecting_peers().iter().map(|&id| id as usize);
        assert!(!ghosts[node].said_ready || ready(node), "readiness is kept");
        assert!(!ghosts[node].said_bootstrapped || bootstrapped, "bootstrapped is kept");
        assert!(others.filter(|&id| id != node).all(ready), "counted peers are ready");
    }
}

pub fn is_distinct(list: &[PeerId]) -> bool {
    list.iter().enumerate().all(|(position, id)| !list[..position].contains(id))
}
