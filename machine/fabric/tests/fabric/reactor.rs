//! The reactor: it settles with the right number of masters, where the original gets stuck.

use proptest::prelude::*;
use stormglass_fabric::reconciliation::{
    LocalState, NoQuorum, Observation, Reaction, Reactor, Table, Topology, TopologyRole, Transition,
};
use stormglass_fabric::{Bug, MemberId, Planted};

use super::keys::{member, members};
use super::topology::{any_table, any_topology, table};

use LocalState::{Active, Failed};
use TopologyRole::{Master, Worker};

fn reactor(topology: Topology, planted: Planted) -> Reactor {
    Reactor { topology, planted }
}

/// The known members that are not among these.
fn others(table: &Table, these: &[MemberId]) -> Vec<MemberId> {
    table.entries().iter().map(|(node, _)| *node).filter(|one| !these.contains(one)).collect()
}

/// Observes the live members; all other known ones have failed.
fn observe(reactor: Reactor, table: &mut Table, alive: &[u8]) -> Reaction {
    let eligible = members(alive.iter().copied());
    let failed = others(table, &eligible);
    let voters: Vec<_> = table.voters().collect();
    let witness = NoQuorum::check(&voters, &eligible);
    let reaction =
        reactor.observe(table, Observation { eligible: &eligible, failed: &failed, witness });
    table.apply(&reaction.transitions);
    reaction
}

fn masters_after(reactor: Reactor, schedule: &[&[u8]]) -> usize {
    let mut table = Table::default();
    // After the schedule nothing changes.
    let last = schedule.last().expect("something happens");
    for alive in schedule.iter().chain([last; 4]) {
        observe(reactor, &mut table, alive);
    }
    table.voters().count()
}

/// The shortest schedules that leave the original with too few masters.
#[test]
fn schedules_that_block_the_original_end_with_all_masters() {
    let stuck: [(Topology, &[&[u8]], usize, usize); 4] = [
        (Topology::Pair, &[&[0, 2], &[0, 1]], 1, 2),
        (Topology::Quorum3m, &[&[0, 1, 2], &[0], &[0, 1, 2]], 1, 3),
        (Topology::MeshAllPeers, &[&[0], &[0, 1]], 1, 2),
        (Topology::Phalanx, &[&[0], &[0, 1, 2]], 1, 2),
    ];
    for (topology, schedule, compatible, correct) in stuck {
        let original = reactor(topology, Planted::compatible());
        assert_eq!(masters_after(original, schedule), compatible, "{topology:?}, original");
        // Without a majority no node acts, and all are still there afterwards.
        let sound = reactor(topology, Planted::default());
        let has_majority = topology != Topology::Pair;
        let expected = if has_majority { correct } else { 2 };
        assert_eq!(masters_after(sound, schedule), expected, "{topology:?}");
    }
}

#[test]
fn each_planted_bug_has_an_effect() {
    let three_then_two_more: &[&[u8]] = &[&[0, 1, 2], &[0, 1], &[0, 1, 3]];
    let back: &[&[u8]] = &[&[0, 1, 2], &[0, 1], &[0, 1, 2]];
    let sound = reactor(Topology::Quorum3m, Planted::default());
    assert_eq!(masters_after(sound, three_then_two_more), 3);
    assert_eq!(masters_after(sound, back), 3);
    let only_lost = reactor(Topology::Quorum3m, Planted::new(Bug::ReplacesOnlyLost));
    assert_eq!(masters_after(only_lost, three_then_two_more), 2);
    let never = reactor(Topology::Quorum3m, Planted::new(Bug::NeverReadmits));
    assert_eq!(masters_after(never, back), 2);
}

#[test]
fn both_halves_of_a_partition_promote_only_with_a_bug() {
    let begun = || {
        let (master, worker) = (Active(Master), Active(Worker));
        table(&[(0, master), (1, master), (2, master), (3, worker), (4, worker)])
    };
    let halves: [&[u8]; 2] = [&[0, 3], &[1, 2, 4]];
    let promoted = |planted| {
        halves.map(|half| {
            let mut table = begun();
            let reaction = observe(reactor(Topology::Quorum3m, planted), &mut table, half);
            let inside = members(half.iter().copied());
            let voters: Vec<_> = table.voters().filter(|node| inside.contains(node)).collect();
            (voters, reaction.withheld)
        })
    };
    let [minority, majority] = promoted(Planted::default());
    assert_eq!(minority, (members([0]), Some(NoQuorum { reachable: 1, configured: 3 })));
    assert_eq!(majority, (members([1, 2, 4]), None));
    let [minority, majority] = promoted(Planted::new(Bug::MinorityActs));
    assert_eq!(minority.0, members([0, 3]));
    assert_eq!(majority.0, members([1, 2, 4]));
}

#[test]
fn the_last_master_is_replaced_when_it_is_evicted() {
    for topology in Topology::ALL {
        let mut table = table(&[(0, Active(Master))]);
        let (eligible, failed) = (members([1, 2]), members([0]));
        let seen = Observation { eligible: &eligible, failed: &failed, witness: Ok(()) };
        table.apply(&reactor(topology, Planted::default()).observe(&table, seen).transitions);
        assert_eq!(table.voters().count(), topology.ideal_masters(2), "{topology:?}");
    }
}

#[test]
fn a_duplicate_node_is_admitted_once() {
    let reactor = reactor(Topology::Quorum3m, Planted::default());
    let twice = members([1, 1, 0, 1, 2]);
    let seen = Observation { eligible: &twice, failed: &[], witness: Ok(()) };
    let reaction = reactor.observe(&Table::default(), seen);
    let expected: Vec<_> = members([1, 0, 2]).into_iter().map(Transition::Admit).collect();
    assert_eq!(reaction.transitions[..3], expected);
    assert_eq!(reaction.transitions.len(), 6, "and promoted once");
}

#[test]
fn unknown_and_failed_nodes_are_not_evicted_again() {
    let reactor = reactor(Topology::Quorum3m, Planted::default());
    let before =
        table(&[(0, Active(Master)), (1, Active(Master)), (2, Active(Master)), (3, Failed)]);
    let (eligible, failed) = (members([0, 1, 2]), members([3, 9, 3]));
    let seen = Observation { eligible: &eligible, failed: &failed, witness: Ok(()) };
    assert_eq!(reactor.observe(&before, seen), Reaction::default());
}

proptest! {
    #[test]
    fn the_reactor_settles_with_the_right_number_of_masters(
        topology in any_topology(),
        before in any_table(),
        alive in proptest::collection::btree_set(0..9_u8, 1..9),
    ) {
        let reactor = reactor(topology, Planted::default());
        prop_assume!(alive.len() >= topology.min_nodes());
        let eligible = members(alive.iter().copied());
        let failed = others(&before, &eligible);
        let seen = Observation { eligible: &eligible, failed: &failed, witness: Ok(()) };
        let mut table = before;
        // A departing node is not admitted again.
        prop_assume!(eligible.iter().all(|one| table.state(*one) != Some(LocalState::Departing)));
        for _ in 0..3 {
            let reaction = reactor.observe(&table, seen);
            prop_assert_eq!(reaction.withheld, None);
            table.apply(&reaction.transitions);
        }
        prop_assert_eq!(table.voters().count(), topology.ideal_masters(alive.len()), "{:?}", table);
        prop_assert_eq!(reactor.observe(&table, seen), Reaction::default());
        prop_assert!(table.voters().all(|node| eligible.contains(&node)));
    }

    #[test]
    fn equal_observations_have_equal_reactions(topology in any_topology(), table in any_table(), alive in proptest::collection::vec(0..9_u8, 0..9)) {
        let reactor = reactor(topology, Planted::default());
        let (eligible, failed) = (members(alive), vec![member(0), member(3)]);
        let seen = Observation { eligible: &eligible, failed: &failed, witness: Ok(()) };
        prop_assert_eq!(reactor.observe(&table, seen), reactor.observe(&table, seen));
    }
}
