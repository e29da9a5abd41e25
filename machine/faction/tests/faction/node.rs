//! Nodes in a small simulated network, one situation per test.

use std::time::Duration;

use stormglass_faction::PeerState::{Bootstrapped, Collecting, Fresh, Pinging, TimedOut};
use stormglass_faction::{
    Config, FactionNode, Message, NodeConfig, PeerState, ProcessResult, QuorumPolicy, Record,
    Request, Timer, Visited,
};
use stormglass_machine::{Effect, Input, Machine, NodeId};

use crate::cluster::{Durable, MILLISECOND, step_alone};
use crate::invariants::{Network, watch};

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// These nodes, of which the first `count` are about to start. A message takes one millisecond.
fn starting(configs: Vec<NodeConfig>, count: usize) -> Network {
    let size = configs.len();
    let mut network =
        Network::stopped(size, 0, move |node| FactionNode::new(configs[node].clone()));
    (network.delay_min, network.delay_max) = (MILLISECOND, MILLISECOND);
    network.durable = Durable::Flushed;
    network.restart_after = Some(50);
    network.counts_across_steps = true;
    watch(&mut network);
    (0..count).for_each(|node| network.boot_after(node, 0));
    network
}

/// A cluster of members `0..size`, all of which are about to start.
fn cluster(size: u32, quorum: usize, adjust: impl Fn(&mut NodeConfig)) -> Network {
    let config = |id| NodeConfig::of_cluster(u64::from(id), size, quorum);
    let mut configs: Vec<_> = (0..size).map(config).collect();
    configs.iter_mut().for_each(adjust);
    starting(configs, size as usize)
}

fn state(network: &Network, node: usize) -> PeerState {
    network.node(node).view().peer_state()
}

/// Runs the network, after which all nodes must be up and bootstrapped.
#[track_caller]
fn assert_all_bootstrap(network: &mut Network, within: Duration) {
    network.run_for(within);
    assert!((0..network.len()).all(|node| state(network, node) == Bootstrapped));
}

#[test]
fn a_fault_free_cluster_bootstraps_and_falls_silent() {
    for size in 2..=7 {
        for quorum in 1..=size as usize {
            let mut network = cluster(size, quorum, |_| {});
            assert_all_bootstrap(&mut network, seconds(1));
            assert!(network.is_silent());
        }
    }
}

#[test]
fn a_restart_at_every_effect_changes_nothing_in_the_end() {
    let mut points = 0;
    for node in 0..3 {
        for effect in 0.. {
            let mut network = cluster(3, 3, |_| {});
            network.processes[node].crash_after = Some(effect);
            assert_all_bootstrap(&mut network, seconds(20));
            assert!(network.is_silent());
            if network.processes[node].crash_after.is_some() {
                break;
            }
            points += 1;
        }
    }
    assert!(points > 60, "only {points} points to crash at");
}

/// The second crash strikes at every point after the first.
#[test]
fn two_restarts_at_any_two_effects_change_nothing_in_the_end() {
    for first in 0..30 {
        for second in 0..30 {
            let mut network = cluster(2, 2, |_| {});
            network.processes[0].crash_after = Some(first);
            network.processes[1].crash_after = Some(second);
            assert_all_bootstrap(&mut network, seconds(20));
        }
    }
}

#[test]
fn readiness_and_conclusion_are_durable() {
    let mut network = cluster(3, 3, |_| {});
    network.cut_off(2);
    network.run_for(seconds(1));
    assert_eq!(state(&network, 0), Collecting);
    assert!(matches!(network.processes[0].disk[..], [Record::Ready { .. }]));
    network.cut.clear();
    network.run_for(seconds(10));
    assert!(matches!(network.processes[0].disk[..], [Record::Concluded { .. }]));
}

#[test]
fn lost_announcements_are_requested_again() {
    let mut network = cluster(3, 3, |_| {});
    network.run_for(Duration::from_millis(499));
    network.cut_off(0);
    network.run_for(seconds(1));
    assert!((0..3).all(|node| state(&network, node) == Collecting));
    network.cut.clear();
    assert_all_bootstrap(&mut network, seconds(3));
}

#[test]
fn a_latecomer_catches_up_with_a_silent_cluster() {
    let configs = (0..4).map(|id| NodeConfig::of_cluster(id, 4, 3)).collect();
    let mut network = starting(configs, 3);
    network.run_for(seconds(60));
    assert!(network.is_silent());
    network.boot(3);
    assert_all_bootstrap(&mut network, seconds(1));
}

#[test]
fn an_isolated_node_neither_begins_nor_gives_up() {
    let mut network = cluster(3, 1, |config| config.deadline = Some(seconds(3)));
    network.cut_off(0);
    network.run_for(seconds(30));
    assert_eq!(state(&network, 0), Fresh);
    network.cut.clear();
    assert_all_bootstrap(&mut network, seconds(3));
}

#[test]
fn a_node_that_is_isolated_after_its_first_contact_times_out() {
    let mut network = cluster(3, 3, |config| config.deadline = Some(seconds(3)));
    network.run_for(Duration::from_millis(100));
    network.cut_off(0);
    network.run_for(seconds(3));
    assert!((0..3).all(|node| state(&network, node) == TimedOut));
    assert!(network.is_silent());
}

#[test]
fn a_deadline_that_expires_in_isolation_is_set_again() {
    let mut network = cluster(3, 3, |config| config.deadline = Some(seconds(3)));
    network.cut_off(0);
    network.run_for(seconds(5));
    assert_eq!([state(&network, 0), state(&network, 1)], [Fresh, TimedOut]);
    network.cut.clear();
    network.run_for(seconds(3));
    assert!(network.node(0).view().is_concluded());
}

/// The quorum is all three nodes, so the others need node 0 although it has timed out.
#[test]
fn a_node_that_has_timed_out_still_counts_as_ready() {
    let mut network = cluster(3, 3, |_| {});
    network.cut_off(2);
    network.run_for(seconds(1));
    network.ask(0, Request::ExpireDeadline);
    network.run_for(seconds(1));
    network.cut.clear();
    network.run_for(seconds(5));
    assert_eq!([0, 1, 2].map(|node| state(&network, node)), [TimedOut, Bootstrapped, Bootstrapped]);
    network.crash(0);
    network.run_for(seconds(1));
    assert_eq!(state(&network, 0), TimedOut);
}

#[test]
fn a_lone_node_bootstraps_alone() {
    for quorum in [0, 1] {
        let mut network = cluster(1, quorum, |_| {});
        assert_all_bootstrap(&mut network, seconds(1));
        assert!(network.is_silent());
    }
}

#[test]
fn a_lone_node_with_a_quorum_out_of_reach_times_out() {
    let mut network = cluster(1, 2, |config| config.deadline = Some(seconds(2)));
    network.run_for(seconds(1));
    assert_eq!(state(&network, 0), Collecting);
    network.crash(0);
    network.run_for(seconds(3));
    assert_eq!(state(&network, 0), TimedOut);
}

#[test]
fn without_a_window_an_operator_completes_the_participation() {
    let mut network = cluster(2, 2, |config| config.collection_window = None);
    network.run_for(seconds(30));
    assert_eq!([state(&network, 0), state(&network, 1)], [Pinging, Pinging]);
    assert!(network.is_silent());
    for node in 0..2 {
        network.ask(node, Request::CompleteLocalParticipation);
    }
    assert_all_bootstrap(&mut network, seconds(1));
}

#[test]
fn retries_back_off_while_a_peer_is_missing() {
    let mut network = cluster(3, 3, |_| {});
    network.cut_off(2);
    network.run_for(seconds(30));
    let early = network.messages.len();
    network.run_for(seconds(30));
    let asked = network.messages.iter().skip(early);
    let to_2 = asked.filter(|(from, to, _)| (*from, *to) == (0, 2)).count();
    assert_eq!(to_2, 15, "once every two seconds");
}

#[test]
fn a_stranger_is_neither_counted_nor_answered() {
    let mut configs: Vec<_> = (0..3).map(|id| NodeConfig::of_cluster(id, 3, 3)).collect();
    configs.push(NodeConfig::new(Config::new(3, vec![0, 1, 2, 3], QuorumPolicy::new(2))));
    let mut network = starting(configs, 4);
    network.run_for(seconds(5));
    assert!((0..3).all(|node| network.node(node).view().collecting_peers().len() == 3));
    let answered = |message| matches!(message, Message::Ready { .. } | Message::Bootstrapped);
    assert!(!network.messages.iter().any(|&(_, to, message)| to == 3 && answered(message)));
}

#[test]
fn messages_timers_and_requests_reach_every_cell() {
    let requests = [Request::Probe, Request::ExpireDeadline, Request::CompleteLocalParticipation];
    let mut visited = Visited::default();
    let signals = [
        Message::Participation { asks: false },
        Message::Ready { asks: false },
        Message::Bootstrapped,
    ];
    // Inputs that bring node 0 into each state. Every input is then tried on a copy of it.
    let ways: [&[Input<FactionNode>]; 5] = [
        &[],
        &[message(1, signals[0])],
        &[message(1, signals[0]), Input::Timer(Timer::CollectionWindow)],
        &[message(1, signals[1]), Input::Timer(Timer::CollectionWindow), message(2, signals[2])],
        &[message(1, signals[0]), Input::Timer(Timer::Deadline)],
    ];
    for (way, state) in ways.iter().zip([Fresh, Pinging, Collecting, Bootstrapped, TimedOut]) {
        let mut node = FactionNode::new(NodeConfig::of_cluster(0, 4, 3));
        for input in way.iter() {
            step(&mut node, input.clone());
        }
        assert_eq!(node.state(), state.name());
        let asked = requests.map(|request| Input::Request { id: REQUEST, request });
        for input in asked.into_iter().chain(signals.map(|signal| message(3, signal))) {
            let mut node = node.clone();
            step(&mut node, input);
            visited = visited | node.visited();
        }
    }
    assert_eq!(visited.bits(), (1 << Visited::CELLS.len()) - 1);
    assert!(visited.names().eq(Visited::CELLS));
}

#[test]
fn a_restart_clears_the_visited_cells() {
    let mut node = FactionNode::new(NodeConfig::of_cluster(0, 2, 2));
    node.restore(Record::Ready { pinging_peers: vec![1], collecting_peers: vec![0] });
    assert_eq!(node.visited(), Visited::default());
    assert!(node.has_announced_ready());
    step(&mut node, Input::Start);
    step(&mut node, message(1, Message::Ready { asks: false }));
    assert_eq!(node.visited().names().collect::<Vec<_>>(), ["Collecting × ReadyObserved"]);
}

#[test]
#[should_panic(expected = "never ends")]
fn a_collection_window_of_zero_panics() {
    let config = NodeConfig::of_cluster(0, 2, 2);
    FactionNode::new(NodeConfig { collection_window: Some(Duration::ZERO), ..config });
}

#[test]
#[should_panic(expected = "an id of 32 bits")]
fn a_member_id_beyond_32_bits_panics() {
    let cluster = Config::new(0, vec![0, u64::MAX], QuorumPolicy::new(2));
    FactionNode::new(NodeConfig::new(cluster));
}

/// A crash may cut the list of effects anywhere, so their order matters.
#[test]
fn messages_and_responses_follow_the_flush() {
    let mut node = FactionNode::new(NodeConfig::of_cluster(0, 3, 2));
    step(&mut node, message(1, Message::Participation { asks: true }));
    let request = Request::CompleteLocalParticipation;
    let effects = step(&mut node, Input::Request { id: REQUEST, request });
    assert_durable_first(&effects, 2);
    let effects = step(&mut node, message(1, Message::Ready { asks: true }));
    assert_durable_first(&effects, 3);
}

fn assert_durable_first(effects: &[Effect<FactionNode>], messages: usize) {
    let flush = effects.iter().position(|effect| matches!(effect, Effect::Flush));
    let (before, after) = effects.split_at(flush.expect("something is made durable"));
    let is_visible = |effect: &&Effect<FactionNode>| {
        matches!(effect, Effect::Send { .. } | Effect::Respond { .. })
    };
    assert_eq!(before.iter().filter(is_visible).count(), 0);
    let sends = after.iter().filter(|effect| matches!(effect, Effect::Send { .. }));
    assert_eq!(sends.count(), messages);
}

#[test]
fn responses_carry_the_result_of_the_machine() {
    let mut network = cluster(2, 2, |config| config.collection_window = None);
    network.cut_off(0);
    network.run(0);
    let requests = [Request::CompleteLocalParticipation, Request::ExpireDeadline, Request::Probe];
    let kinds = requests.map(|request| match network.call(0, request) {
        ProcessResult::Accepted { .. } => "accepted",
        ProcessResult::Rejected { .. } => "rejected",
        ProcessResult::Probed { .. } => "probed",
    });
    assert_eq!(kinds, ["rejected", "rejected", "probed"]);
}

const REQUEST: stormglass_machine::RequestId = stormglass_machine::RequestId(1);

fn message(from: u32, message: Message) -> Input<FactionNode> {
    Input::Message { from: NodeId(from), message }
}

/// Steps node 0 by hand.
fn step(node: &mut FactionNode, input: Input<FactionNode>) -> Vec<Effect<FactionNode>> {
    step_alone(node, 0, 0, input)
}
