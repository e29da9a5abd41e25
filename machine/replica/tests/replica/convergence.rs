//! Clusters under random faults: their invariants, their final states, and the failures without
//! hardening.

use stormglass_machine::{Effect, Rng};
use stormglass_replica::{
    Config, CoordinatorError, Hardening, Message, Replica, Request, Role, Signal, Storage,
    check_transition,
};

use super::cluster::MILLISECOND;
use super::node::{INTERVAL, bytes_of};

type Cluster = super::cluster::Cluster<Replica>;

/// Checks the invariants of a node after each of its steps, hardened or not.
fn check_step(replica: &Replica, effects: &[Effect<Replica>], seed: u64) {
    let node = replica.config().node;
    let claim = |holds: bool, what: &str| assert!(holds, "seed {seed}, node {node}: {what}");
    for attempt in &replica.trace().transitions {
        let allowed = check_transition(attempt.from, attempt.to, attempt.signal);
        let refused = matches!(attempt.result, Err(CoordinatorError::Refused(_)));
        claim(allowed.is_ok() != refused, "the matrix decides every transition");
        claim(
            !refused || attempt.signal == Signal::GracefulRelinquish,
            "only operators request refused transitions",
        );
    }
    claim(replica.log().is_contiguous(), "the log is contiguous");
    claim(replica.durable_tail() <= replica.tail(), "the durable tail is at most the tail");
    claim(replica.budget().balances(), "the budget balances");
    claim(
        (replica.role() == Role::Idle) == replica.tag().announced().is_none(),
        "there is a tag exactly while the node is not idle",
    );
    let mut heard = Vec::new();
    for effect in effects {
        let Effect::Send { to, message } = effect else { continue };
        claim(*to != node, "a node sends nothing to itself");
        match message {
            Message::Heartbeat(heartbeat) => {
                claim(!heard.contains(to) || heartbeat.role == Role::Leader, "one heartbeat each");
                heard.push(*to);
                claim(
                    matches!(heartbeat.role, Role::Leader | Role::Replica),
                    "idle nodes are silent",
                );
            }
            Message::SyncResponse(_) => {
                claim(replica.role() == Role::Leader, "only leaders answer")
            }
            _ => {}
        }
    }
}

fn start(nodes: u32, hardening: Hardening, storage: Storage, seed: u64) -> Cluster {
    let mut configs = Config::cluster(nodes, hardening);
    for config in &mut configs {
        let interval = std::time::Duration::from_millis(INTERVAL);
        config.heartbeat_interval = interval;
        config.tick_phase = interval * config.node.0 / nodes;
        config.select_after = Some(interval);
        config.storage = storage;
        config.retention.entries = Some(20);
    }
    let build = move |node: usize| Replica::new(configs[node].clone());
    let mut cluster = Cluster::stopped(nodes as usize, seed, build);
    (cluster.delay_min, cluster.delay_max) = (MILLISECOND, 10 * MILLISECOND);
    cluster.resets_clocks = true;
    cluster.check = Some(Box::new(move |cluster, node, _, effects| {
        check_step(cluster.node(node), effects, seed);
    }));
    cluster.started()
}

fn leaders(cluster: &Cluster) -> Vec<usize> {
    cluster.running().filter(|node| cluster.node(*node).role() == Role::Leader).collect()
}

/// Four seconds of random faults, with clients that write to any node.
fn inject_faults(cluster: &mut Cluster, dice: &mut Rng) {
    let nodes = cluster.len() as u64;
    cluster.loss_per_million = dice.below(300_000) as u32;
    cluster.delay_max = dice.within(2..=120) * MILLISECOND;
    for written in 0..200 {
        cluster.run(dice.below(40));
        let node = dice.below(nodes) as usize;
        match dice.below(40) {
            0 if cluster.is_up(node) => cluster.crash(node),
            1..6 if !cluster.is_up(node) => _ = cluster.boot(node),
            6 => cluster.cut.push((node, dice.below(nodes) as usize)),
            7 => {
                cluster.cut.clear();
                cluster.cut_off(node);
            }
            8..10 => cluster.cut.clear(),
            10 => _ = cluster.ask(node, Request::relinquish()),
            11 => _ = cluster.ask(node, Request::SweepRetention),
            _ => _ = cluster.ask(node, Request::Append(bytes_of(1_000 * node as u64 + written))),
        }
    }
}

fn heal(cluster: &mut Cluster) {
    cluster.loss_per_million = 0;
    cluster.delay_max = 10 * MILLISECOND;
    cluster.cut.clear();
    for node in 0..cluster.len() {
        if !cluster.is_up(node) {
            cluster.boot(node);
        }
    }
}

/// The reason why a cluster has not converged to one leader and equal logs, if it has not.
fn unsettled(cluster: &Cluster) -> Option<String> {
    let leaders = leaders(cluster);
    if leaders.len() != 1 {
        return Some(format!("leaders: {leaders:?}"));
    }
    let leader = cluster.node(leaders[0]);
    let agrees = |replica: &Replica| {
        let mut held = replica.log().entries();
        let same = |ours, theirs: Option<_>| theirs.is_none_or(|theirs| ours == theirs);
        replica.tail() == leader.tail()
            && held.all(|entry| same(entry, leader.log().get(entry.seq)))
    };
    let differs = cluster.live().find(|(_, replica)| !agrees(replica));
    differs.map(|(node, _)| format!("the log of node {node} differs"))
}

/// A cluster twenty intervals after the end of its random faults.
fn after_faults(nodes: u32, hardening: Hardening, storage: Storage, seed: u64) -> Cluster {
    let mut cluster = start(nodes, hardening, storage, seed);
    inject_faults(&mut cluster, &mut Rng::new(seed, "storm", 0));
    heal(&mut cluster);
    cluster.run(20 * INTERVAL);
    cluster
}

#[test]
#[ignore = "slow"]
fn a_hardened_cluster_always_ends_with_one_leader_and_equal_logs() {
    for seed in 0..150 {
        for storage in [Storage::Persistent, Storage::Heap] {
            let cluster = after_faults(3 + (seed % 3) as u32, Hardening::ALL, storage, seed);
            assert_eq!(unsettled(&cluster), None, "seed {seed}, {storage:?}");
        }
    }
}

/// Without hardening, only the invariants of `check_step` are guaranteed.
#[test]
fn the_invariants_hold_without_hardening() {
    for seed in 0..100 {
        after_faults(3, Hardening::NONE, Storage::Heap, seed);
    }
}

#[test]
fn a_fault_free_cluster_replicates_the_appends_of_its_leader() {
    let mut cluster = start(3, Hardening::NONE, Storage::Persistent, 1);
    cluster.run(5 * INTERVAL);
    assert_eq!(leaders(&cluster), [0]);
    for seq in 0..16 {
        cluster.ask(0, Request::Append(bytes_of(seq)));
    }
    cluster.run(5 * INTERVAL);
    assert!(cluster.live().all(|(_, replica)| replica.tail() == 16));
    assert_eq!(unsettled(&cluster), None);
}

/// After the crash both survivors become leaders, and then one steps down.
#[test]
fn a_crash_of_the_leader_makes_two_leaders_and_then_one() {
    let mut two_at_once = 0;
    for seed in 0..20 {
        let mut cluster = start(3, Hardening::NONE, Storage::Heap, seed);
        cluster.run(5 * INTERVAL + seed);
        cluster.crash(0);
        for _ in 0..60 {
            cluster.run(10);
            two_at_once += u32::from(leaders(&cluster).len() == 2);
        }
        assert_eq!(leaders(&cluster).len(), 1, "seed {seed}");
    }
    assert!(two_at_once > 0);
}

/// The restarted node is a replica, but its peers still believe that it leads.
#[test]
fn a_quick_restart_of_the_leader_leaves_a_cluster_without_one_unless_hardened() {
    let leaders_after_restart = |hardening| {
        let mut cluster = start(3, hardening, Storage::Persistent, 1);
        cluster.run(20 * INTERVAL);
        let leader = leaders(&cluster)[0];
        cluster.crash(leader);
        cluster.run(INTERVAL);
        cluster.boot(leader);
        cluster.run(600 * INTERVAL);
        leaders(&cluster).len()
    };
    assert_eq!(leaders_after_restart(Hardening::NONE), 0);
    assert_eq!(leaders_after_restart(Hardening::ALL), 1);
}

/// Both sides of a partition append at the same rate, and go on after it has healed.
#[test]
fn two_leaders_under_equal_load_never_step_down_unless_hardened() {
    let leaders_at_the_end = |hardening| {
        let mut cluster = start(2, hardening, Storage::Heap, 1);
        cluster.run(20 * INTERVAL);
        cluster.cut_off(0);
        cluster.run(10 * INTERVAL);
        assert_eq!(leaders(&cluster).len(), 2);
        let level = |cluster: &Cluster| [cluster.node(0).tail(), cluster.node(1).tail()];
        assert_eq!(level(&cluster), [0, 0]);
        for turn in 0..1_000 {
            if turn == 100 {
                heal(&mut cluster);
            }
            cluster.ask(0, Request::Append(bytes_of(turn)));
            cluster.ask(1, Request::Append(bytes_of(turn)));
            cluster.run(1);
        }
        leaders(&cluster).len()
    };
    assert_eq!(leaders_at_the_end(Hardening::NONE), 2);
    assert_eq!(leaders_at_the_end(Hardening::ALL), 1);
}

/// The leader that steps down keeps the entries that it alone had appended.
#[test]
fn a_healed_partition_splices_histories_unless_hardened() {
    let agree = |hardening| {
        let mut cluster = start(2, hardening, Storage::Heap, 1);
        cluster.run(20 * INTERVAL);
        cluster.cut_off(0);
        cluster.run(10 * INTERVAL);
        for turn in 0..5 {
            cluster.ask(0, Request::Append(bytes_of(turn)));
            cluster.ask(1, Request::Append(bytes_of(100 + turn)));
        }
        cluster.ask(0, Request::Append(bytes_of(5)));
        heal(&mut cluster);
        cluster.run(20 * INTERVAL);
        assert_eq!(leaders(&cluster).len(), 1);
        unsettled(&cluster).is_none()
    };
    assert!(!agree(Hardening::NONE));
    assert!(agree(Hardening::ALL));
}
