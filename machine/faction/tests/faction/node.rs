//! Nodes in a small simulated network, one situation per test.

use std::time::Duration;

use stormglass_faction::PeerState::{Bootstrapped, Collecting, Fresh, Pinging, TimedOut};
use stormglass_faction::{
    Config, FactionNode, Message, NodeConfig, ProcessResult, QuorumPolicy, Record, Request, Timer,
    Visited,
};
use stormglass_machine::{Effect, Env, Input, Machine, NodeId, Rng, Time};

use crate::network::Network;

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// Runs the network, which must keep its invariants.
#[track_caller]
fn run(network: &mut Network, duration: Duration) {
    network.run(duration).expect("every invariant holds");
}

/// Runs the network, after which all nodes must be up and bootstrapped.
#[track_caller]
fn assert_all_bootstrap(network: &mut Network, within: Duration) {
    run(network, within);
    assert_eq!(network.up().count(), network.slots.len());
    assert!(network.up().all(|(node, _)| network.state(node) == Bootstrapped));
}

#[test]
fn a_fault_free_cluster_bootstraps_and_falls_silent() {
    for size in 2..=7 {
        for quorum in 1..=size as usize {
            let mut network = Network::started(size, quorum, |_| {});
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
            let mut network = Network::started(3, 3, |_| {});
            network.slots[node].crash_at = Some(effect);
            assert_all_bootstrap(&mut network, seconds(20));
            assert!(network.is_silent());
            if network.slots[node].crash_at.is_some() {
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
            let mut network = Network::started(2, 2, |_| {});
            network.slots[0].crash_at = Some(first);
            network.slots[1].crash_at = Some(second);
            assert_all_bootstrap(&mut network, seconds(20));
        }
    }
}

#[test]
fn readiness_and_conclusion_are_durable() {
    let mut network = Network::started(3, 3, |_| {});
    network.isolate(2);
    run(&mut network, seconds(1));
    assert_eq!(network.state(0), Collecting);
    assert!(matches!(network.slots[0].disk[..], [Record::Ready { .. }]));
    network.cuts.clear();
    run(&mut network, seconds(10));
    assert!(matches!(network.slots[0].disk[..], [Record::Concluded { .. }]));
}

#[test]
fn lost_announcements_are_requested_again() {
    let mut network = Network::started(3, 3, |_| {});
    run(&mut network, Duration::from_millis(499));
    network.isolate(0);
    run(&mut network, seconds(1));
    assert!((0..3).all(|node| network.state(node) == Collecting));
    network.cuts.clear();
    assert_all_bootstrap(&mut network, seconds(3));
}

#[test]
fn a_latecomer_catches_up_with_a_silent_cluster() {
    let configs = (0..4).map(|id| NodeConfig::of_cluster(id, 4, 3)).collect();
    let mut network = Network::with_started(configs, 3);
    run(&mut network, seconds(60));
    assert!(network.is_silent());
    network.start(3, Duration::ZERO);
    assert_all_bootstrap(&mut network, seconds(1));
}

#[test]
fn an_isolated_node_neither_begins_nor_gives_up() {
    let mut network = Network::started(3, 1, |config| config.deadline = Some(seconds(3)));
    network.isolate(0);
    run(&mut network, seconds(30));
    assert_eq!(network.state(0), Fresh);
    network.cuts.clear();
    assert_all_bootstrap(&mut network, seconds(3));
}

#[test]
fn a_node_that_is_isolated_after_its_first_contact_times_out() {
    let mut network = Network::started(3, 3, |config| config.deadline = Some(seconds(3)));
    run(&mut network, Duration::from_millis(100));
    network.isolate(0);
    run(&mut network, seconds(3));
    assert!((0..3).all(|node| network.state(node) == TimedOut));
    assert!(network.is_silent());
}

#[test]
fn a_deadline_that_expires_in_isolation_is_set_again() {
    let mut network = Network::started(3, 3, |config| config.deadline = Some(seconds(3)));
    network.isolate(0);
    run(&mut network, seconds(5));
    assert_eq!([network.state(0), network.state(1)], [Fresh, TimedOut]);
    network.cuts.clear();
    run(&mut network, seconds(3));
    assert!(network.view(0).is_concluded());
}

/// The quorum is all three nodes, so the others need node 0 although it has timed out.
#[test]
fn a_node_that_has_timed_out_still_counts_as_ready() {
    let mut network = Network::started(3, 3, |_| {});
    network.isolate(2);
    run(&mut network, seconds(1));
    network.ask(0, Request::ExpireDeadline, Duration::ZERO);
    run(&mut network, seconds(1));
    network.cuts.clear();
    run(&mut network, seconds(5));
    assert_eq!([0, 1, 2].map(|node| network.state(node)), [TimedOut, Bootstrapped, Bootstrapped]);
    network.crash(0, Duration::ZERO);
    run(&mut network, seconds(1));
    assert_eq!(network.state(0), TimedOut);
}

#[test]
fn a_lone_node_bootstraps_alone() {
    for quorum in [0, 1] {
        let mut network = Network::started(1, quorum, |_| {});
        assert_all_bootstrap(&mut network, seconds(1));
        assert!(network.is_silent());
    }
}

#[test]
fn a_lone_node_with_a_quorum_out_of_reach_times_out() {
    let mut network = Network::started(1, 2, |config| config.deadline = Some(seconds(2)));
    run(&mut network, seconds(1));
    assert_eq!(network.state(0), Collecting);
    network.crash(0, Duration::ZERO);
    run(&mut network, seconds(3));
    assert_eq!(network.state(0), TimedOut);
}

#[test]
fn without_a_window_an_operator_completes_the_participation() {
    let mut network = Network::started(2, 2, |config| config.collection_window = None);
    run(&mut network, seconds(30));
    assert_eq!([network.state(0), network.state(1)], [Pinging, Pinging]);
    assert!(network.is_silent());
    for node in 0..2 {
        network.ask(node, Request::CompleteLocalParticipation, Duration::ZERO);
    }
    assert_all_bootstrap(&mut network, seconds(1));
}

#[test]
fn retries_back_off_while_a_peer_is_missing() {
    let mut network = Network::started(3, 3, |_| {});
    network.isolate(2);
    run(&mut network, seconds(30));
    let early = network.sent.len();
    run(&mut network, seconds(30));
    let asked = network.sent.iter().skip(early);
    let to_2 = asked.filter(|(from, to, _)| (*from, *to) == (0, 2)).count();
    assert_eq!(to_2, 15, "once every two seconds");
}

#[test]
fn a_stranger_is_neither_counted_nor_answered() {
    let mut configs: Vec<_> = (0..3).map(|id| NodeConfig::of_cluster(id, 3, 3)).collect();
    configs.push(NodeConfig::new(Config::new(3, vec![0, 1, 2, 3], QuorumPolicy::new(2))));
    let mut network = Network::with_started(configs, 4);
    run(&mut network, seconds(5));
    assert!((0..3).all(|node| network.view(node).collecting_peers().len() == 3));
    let answered = |message| matches!(message, Message::Ready { .. } | Message::Bootstrapped);
    assert!(!network.sent.iter().any(|&(_, to, message)| to == 3 && answered(message)));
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
    let mut network = Network::started(2, 2, |config| config.collection_window = None);
    network.isolate(0);
    for request in [Request::CompleteLocalParticipation, Request::ExpireDeadline, Request::Probe] {
        network.ask(0, request, Duration::ZERO);
    }
    run(&mut network, seconds(1));
    let kinds = network.responses.iter().map(|(_, response)| match response {
        ProcessResult::Accepted { .. } => "accepted",
        ProcessResult::Rejected { .. } => "rejected",
        ProcessResult::Probed { .. } => "probed",
    });
    assert_eq!(kinds.collect::<Vec<_>>(), ["rejected", "rejected", "probed"]);
}

const REQUEST: stormglass_machine::RequestId = stormglass_machine::RequestId(1);

fn message(from: u32, message: Message) -> Input<FactionNode> {
    Input::Message { from: NodeId(from), message }
}

/// Steps node 0 by hand.
fn step(node: &mut FactionNode, input: Input<FactionNode>) -> Vec<Effect<FactionNode>> {
    let (mut effects, mut dice) = (vec![], Rng::new(0, "node", 0));
    node.step(input, &mut Env::new(NodeId(0), Time::ZERO, Time::ZERO, &mut dice, &mut effects));
    effects
}
