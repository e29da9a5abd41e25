//! Nodes that start with an empty disk.

use stormglass_raft::{ConfigError, ConfigurationChange, Raft, Request, Response};

use super::cluster::Cluster;
use super::group::{Group, Node, ids, options};
use super::list::List;
use super::oracle::Oracle;

/// A group with three initial voters.
fn group(nodes: usize, adjust: fn(Node) -> Node) -> Group {
    let build = move |node| adjust(Raft::new(options(node as u32, 3), List::default()));
    Group { cluster: Cluster::new(nodes, 1, build), oracle: Oracle::default() }
}

fn replace_disk(group: &mut Group, node: usize) {
    group.crash(node);
    group.cluster.preset(node, Vec::new());
    group.boot(node);
}

/// Commits a command on two of three nodes. Then one of them crashes, and the other loses its disk.
/// Returns the crashed node.
fn lose_both_copies(group: &mut Group) -> usize {
    let leader = group.elect();
    group.until("all have the first entry", Group::has_converged);
    group.cluster.cut_off((leader + 1) % 3);
    let command = group.append(leader);
    assert!(matches!(group.answer(command), Response::Applied { .. }));
    group.crash(leader);
    replace_disk(group, (leader + 2) % 3);
    group.cluster.cut.clear();
    leader
}

#[test]
fn without_the_check_an_empty_disk_elects_a_leader_that_lacks_a_committed_command() {
    let mut group = group(3, |raft| raft);
    lose_both_copies(&mut group);
    let leader = group.elect();
    assert!(group.elements(leader).is_empty());
}

#[test]
fn a_node_with_an_empty_disk_votes_only_after_it_has_caught_up() {
    let mut group = group(3, Raft::with_empty_disk_check);
    let crashed = lose_both_copies(&mut group);
    let emptied = (crashed + 2) % 3;
    group.run(1_000);
    group.restart(emptied);
    assert!(!group.comes_true(|group| group.leader().is_some()), "{}", group.describe());
    group.boot(crashed);
    group.until("it votes again", |group| !group.node(emptied).abstains());
    group.crash(group.leader().expect("a leader has brought it up to date"));
    let leader = group.elect();
    assert_eq!(group.elements(leader).len(), 1);
}

#[test]
fn a_new_group_waits_for_all_initial_voters() {
    let mut group = group(3, Raft::with_empty_disk_check);
    (0..3).for_each(|node| group.crash(node));
    (0..2).for_each(|node| group.boot(node));
    assert!(!group.comes_true(|group| group.leader().is_some()), "{}", group.describe());
    group.boot(2);
    group.elect();
    group.until("all vote", |group| (0..3).all(|node| !group.node(node).abstains()));
    group.assert_sound();
}

#[test]
fn a_change_whose_quorum_would_abstain_is_refused() {
    let mut group = group(4, Raft::with_empty_disk_check);
    let leader = group.elect();
    let replace = Request::ConfigChange(ConfigurationChange::ReplaceVoters(ids([3])));
    let early = group.ask(leader, replace.clone());
    assert_eq!(group.answer(early), Response::ConfigRefused(ConfigError::LeaderNotReady));
    group.ask(leader, Request::ConfigChange(ConfigurationChange::AddLearner(ids([3])[0])));
    group.until("the learner may vote", |group| !group.node(3).abstains());
    group.run(20);
    let later = group.ask(leader, replace);
    assert!(matches!(group.answer(later), Response::ConfigChanged { .. }));
    group.assert_sound();
}
