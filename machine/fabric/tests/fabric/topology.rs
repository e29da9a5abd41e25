//! Topologies: initial assignments, reactions to losses, and general properties.

use proptest::prelude::*;
use stormglass_fabric::reconciliation::{
    InsufficientNodes, LocalState, Table, Topology, TopologyRole, Transition, WrongMasters,
};

use super::keys::{member, members};

use LocalState::{Active, Failed, Standby};
use TopologyRole::{Master, Worker};

pub fn table(entries: &[(u8, LocalState)]) -> Table {
    let mut table = Table::default();
    entries.iter().for_each(|(n, state)| table.set(member(*n), *state));
    table
}

/// The initial table for the nodes `0..n`.
fn begun(topology: Topology, n: u8) -> Table {
    let mut table = Table::default();
    let assigned = topology.assign(&members(0..n)).expect("there are enough");
    assigned.into_iter().for_each(|(node, state)| table.set(node, state));
    table
}

fn states(table: &Table) -> Vec<LocalState> {
    table.entries().iter().map(|(_, state)| *state).collect()
}

#[test]
fn the_first_ones_become_masters() {
    let counts: [(Topology, &[usize]); 6] = [
        (Topology::Solo, &[1, 1, 1, 1, 1]),
        (Topology::Pair, &[2, 2, 2, 2]),
        (Topology::Quorum3m, &[3, 3, 3]),
        (Topology::Cluster3mNw, &[3, 3, 3]),
        (Topology::MeshAllPeers, &[1, 2, 3, 4, 5]),
        (Topology::Phalanx, &[1, 1, 2, 2, 2, 3, 3, 4, 4, 4, 5, 5, 6, 6, 6]),
    ];
    for (topology, masters) in counts {
        let min = topology.min_nodes();
        for (n, masters) in (min..).zip(masters) {
            let table = begun(topology, n as u8);
            assert!(table.voters().eq(members(0..*masters as u8)), "{topology:?}, {n}");
            assert_eq!(topology.ideal_masters(n), *masters);
            let rest = if topology == Topology::Solo { Standby } else { Active(Worker) };
            assert!(states(&table)[*masters..].iter().all(|state| *state == rest));
            assert_eq!(topology.validate(&table), Ok(()));
        }
        let few = topology.assign(&members(0..min as u8 - 1));
        assert_eq!(few, Err(InsufficientNodes { needed: min, have: min - 1 }));
    }
    assert_eq!(Topology::Phalanx.ideal_masters(0), 0);
}

#[test]
fn reactions_to_losses_match_the_table() {
    let [a, b, c, d, e] = members(0..5).try_into().expect("five");
    let master = Active(Master);
    let standby = table(&[(0, master), (1, master), (2, Standby)]);
    let mixed = table(&[(0, master), (1, master), (2, master), (3, Standby), (4, Active(Worker))]);
    let of = |topology, nodes| (topology, begun(topology, nodes));
    use Topology::{Cluster3mNw, MeshAllPeers, Pair, Phalanx, Quorum3m, Solo};
    use Transition::{Evict, Promote, Reassign};
    // The transitions before the evictions of the lost nodes.
    let rows = [
        (of(Solo, 3), vec![a], vec![Promote(b, Master)]),
        (of(Solo, 3), vec![b], vec![]),
        (of(Solo, 1), vec![a], vec![]),
        (of(Pair, 4), vec![a], vec![Reassign(c, Master)]),
        (of(Pair, 4), vec![a, d], vec![Reassign(c, Master)]),
        (of(Pair, 4), vec![d], vec![]),
        // Nodes on standby are not considered.
        ((Pair, standby), vec![a], vec![]),
        (of(Quorum3m, 3), vec![a], vec![]),
        (of(Quorum3m, 5), vec![a], vec![Promote(d, Master)]),
        (of(Quorum3m, 5), vec![e], vec![]),
        ((Cluster3mNw, begun(Quorum3m, 5)), vec![b, c, d], vec![Promote(e, Master)]),
        // Workers come before nodes on standby.
        ((Quorum3m, mixed), vec![a, b], vec![Promote(e, Master), Promote(d, Master)]),
        (of(MeshAllPeers, 3), vec![b], vec![]),
        // Five nodes have two masters, four have two, and two have one.
        (of(Phalanx, 5), vec![a], vec![Reassign(c, Master)]),
        (of(Phalanx, 5), vec![c, d, e], vec![Reassign(b, Worker)]),
        (of(Phalanx, 2), vec![a, b], vec![]),
    ];
    for ((topology, before), lost, mut expected) in rows {
        expected.extend(lost.iter().copied().map(Evict));
        let reaction = topology.react_to_loss(&before, &lost);
        assert_eq!(reaction, expected, "{topology:?} loses {lost:?}");
    }
}

#[test]
fn a_fixed_number_of_masters_is_checked() {
    let one = table(&[(0, Active(Master)), (1, Active(Worker)), (2, Failed)]);
    let expected = |expected| Err(WrongMasters { expected, actual: 1 });
    assert_eq!(Topology::Solo.validate(&one), Ok(()));
    assert_eq!(Topology::Pair.validate(&one), expected(2));
    assert_eq!(Topology::Quorum3m.validate(&one), expected(3));
    assert_eq!(Topology::Cluster3mNw.validate(&one), expected(3));
    assert_eq!(Topology::MeshAllPeers.validate(&one), Ok(()));
    assert_eq!(Topology::Phalanx.validate(&one), Ok(()));
}

#[test]
fn a_phalanx_has_the_right_number_of_masters_after_each_loss() {
    let mut table = begun(Topology::Phalanx, 20);
    for (round, left) in [17_usize, 14, 11, 8].into_iter().enumerate() {
        let lost = members((0..3).map(|n| (3 * round + n) as u8));
        let reaction = Topology::Phalanx.react_to_loss(&table, &lost);
        table.apply(&reaction);
        assert_eq!(table.voters().count(), Topology::Phalanx.ideal_masters(left), "{left}");
    }
}

#[test]
fn states_and_transitions_have_a_stable_json_format() {
    let text = |value: serde_json::Result<String>| value.expect("it can be written");
    assert_eq!(text(serde_json::to_string(&Standby)), r#""standby""#);
    assert_eq!(text(serde_json::to_string(&Active(Master))), r#"{"active":"master"}"#);
    let id = serde_json::to_string(&member(1)).expect("it can be written");
    let promote = Transition::Promote(member(1), Master);
    assert_eq!(text(serde_json::to_string(&promote)), format!(r#"{{"Promote":[{id},"master"]}}"#));
    let evict = Transition::Evict(member(1));
    assert_eq!(text(serde_json::to_string(&evict)), format!(r#"{{"Evict":{id}}}"#));
    for topology in Topology::ALL {
        let name = format!("\"{}\"", topology.name());
        assert_eq!(text(serde_json::to_string(&topology)), name);
    }
}

pub fn any_topology() -> impl Strategy<Value = Topology> {
    proptest::sample::select(Topology::ALL.to_vec())
}

fn any_state() -> impl Strategy<Value = LocalState> {
    let roles = [Master, Worker, TopologyRole::Bootstrap, TopologyRole::Observer];
    let mut all = roles.map(Active).to_vec();
    all.extend([LocalState::Joining, Standby, LocalState::Demoting, LocalState::Departing, Failed]);
    proptest::sample::select(all)
}

pub fn any_table() -> impl Strategy<Value = Table> {
    proptest::collection::vec(any_state(), 0..8).prop_map(|states| {
        let entries: Vec<_> =
            states.into_iter().enumerate().map(|(n, one)| (n as u8, one)).collect();
        table(&entries)
    })
}

proptest! {
    #[test]
    fn no_loss_has_no_consequences(topology in any_topology(), table in any_table()) {
        prop_assert_eq!(topology.react_to_loss(&table, &[]), []);
    }

    #[test]
    fn reactions_promote_only_survivors(
        topology in any_topology(),
        table in any_table(),
        lost in proptest::collection::btree_set(0..10_u8, 0..6),
    ) {
        let lost = members(lost);
        let reaction = topology.react_to_loss(&table, &lost);
        prop_assert!(reaction.len() <= lost.len() + table.entries().len());
        let given = reaction.iter().filter(|one| matches!(one.leads_to(), Active(_)));
        prop_assert!(given.clone().all(|one| !lost.contains(&one.node())));
        let (mut once, mut twice) = (table.clone(), table);
        once.apply(&reaction);
        twice.apply(&reaction);
        twice.apply(&reaction);
        prop_assert_eq!(once, twice);
    }

    #[test]
    fn a_cluster_keeps_a_master_while_enough_nodes_are_left(
        topology in any_topology(),
        nodes in 1..9_u8,
        lost in proptest::collection::btree_set(0..9_u8, 0..8),
    ) {
        prop_assume!(usize::from(nodes) >= topology.min_nodes());
        let mut table = begun(topology, nodes);
        prop_assert!(table.voters().count() >= 1);
        let lost: Vec<_> = lost.into_iter().filter(|n| *n < nodes).collect();
        prop_assume!(usize::from(nodes) - lost.len() >= topology.min_nodes());
        let reaction = topology.react_to_loss(&table, &members(lost));
        table.apply(&reaction);
        prop_assert!(table.voters().count() >= 1, "{:?}", table);
    }
}
