//! Placement: the five policies, by a table and by exhaustive search.

use std::collections::BTreeSet;

use proptest::prelude::*;
use stormglass_fabric::placement::{Decision, NodeFacts, Placer, Shortage, Unplaceable};
use stormglass_fabric::strategy::PlacementPolicy;
use stormglass_fabric::{Bug, MemberId, Planted};

use super::keys::{member, members};

/// A member with a zone (and a rack of the same name), free slots, load and latency.
pub fn facts(n: u8, zone: &str, free_slots: u32, load: u32, p99_ms: Option<u32>) -> NodeFacts {
    let zone = (!zone.is_empty()).then(|| zone.to_owned());
    NodeFacts {
        id: member(n),
        rack: zone.clone(),
        zone,
        p99_ms,
        free_slots,
        load,
        is_quarantined: false,
        is_alive: true,
    }
}

fn place(policy: PlacementPolicy, replicas: u32, existing: &[u8], nodes: &[NodeFacts]) -> Decision {
    let existing = members(existing.iter().copied());
    Placer::new(policy).place(replicas, &existing, nodes)
}

fn placed(all: &[u8]) -> Decision {
    Decision::Placed(members(all.iter().copied()))
}

fn short(reason: Shortage, needed: u32, available: u32) -> Decision {
    Decision::Unplaceable(Unplaceable { reason, needed, available })
}

use PlacementPolicy::{LatencyAware, None as FirstFit, RackAware, Spread, ZoneAware};

fn zones() -> Vec<NodeFacts> {
    vec![
        facts(1, "a", 9, 3, Some(4)),
        facts(2, "a", 9, 0, Some(5)),
        facts(3, "b", 9, 0, None),
        facts(4, "", 9, 0, Some(1)),
    ]
}

#[test]
fn the_policies_match_the_table() {
    let none: &[u8] = &[];
    let table = [
        // The next replica goes to the zone with the fewest, by name, and there to the least loaded
        // member.
        (ZoneAware { min_zones: 2 }, 2, none, placed(&[2, 3])),
        (ZoneAware { min_zones: 2 }, 3, none, placed(&[2, 3, 4])),
        (ZoneAware { min_zones: 2 }, 4, none, placed(&[2, 3, 4, 1])),
        (ZoneAware { min_zones: 3 }, 3, none, short(Shortage::Zones, 3, 2)),
        (ZoneAware { min_zones: 2 }, 1, none, short(Shortage::Replicas, 2, 1)),
        (ZoneAware { min_zones: 1 }, 1, none, placed(&[2])),
        (ZoneAware { min_zones: 0 }, 0, none, placed(&[])),
        (RackAware { min_racks: 2 }, 2, none, placed(&[2, 3])),
        (RackAware { min_racks: 3 }, 3, none, short(Shortage::Racks, 3, 2)),
        // A latency at the limit or unknown does not qualify.
        (LatencyAware { max_p99_ms: 5 }, 3, none, placed(&[4, 1, 4])),
        (LatencyAware { max_p99_ms: 1 }, 1, none, short(Shortage::Slots, 1, 0)),
        (Spread, 5, none, placed(&[1, 2, 3, 4, 1])),
        (FirstFit, 3, none, placed(&[1, 1, 1])),
        (FirstFit, 37, none, short(Shortage::Slots, 37, 36)),
        // Replicas that can stay keep their positions.
        (ZoneAware { min_zones: 2 }, 2, &[3, 1], placed(&[3, 1])),
        (ZoneAware { min_zones: 2 }, 2, &[1, 2], placed(&[1, 3])),
        (ZoneAware { min_zones: 2 }, 2, &[4, 4], placed(&[3, 2])),
        (ZoneAware { min_zones: 2 }, 2, &[1, 2, 3], placed(&[1, 3])),
        (ZoneAware { min_zones: 2 }, 3, &[9, 1, 9], placed(&[3, 1, 4])),
        (LatencyAware { max_p99_ms: 5 }, 2, &[2, 1], placed(&[4, 1])),
        (Spread, 4, &[2, 2, 2, 2], placed(&[2, 4, 3, 1])),
        (Spread, 2, &[3, 3, 1], placed(&[3, 1])),
        (FirstFit, 2, &[4, 3, 2], placed(&[3, 2])),
    ];
    for (policy, replicas, existing, expected) in table {
        let what = format!("{policy:?}, {replicas} from {existing:?}");
        assert_eq!(place(policy, replicas, existing, &zones()), expected, "{what}");
    }
}

#[test]
fn dead_quarantined_and_full_members_get_no_replicas() {
    let mut nodes = zones();
    nodes[0].is_alive = false;
    nodes[1].is_quarantined = true;
    nodes[2].free_slots = 0;
    assert_eq!(place(Spread, 2, &[], &nodes), placed(&[4, 4]));
    assert_eq!(place(Spread, 2, &[1, 2], &nodes), placed(&[4, 4]));
    // A full member keeps its replicas.
    assert_eq!(place(Spread, 2, &[3, 3], &nodes), placed(&[3, 4]));
    assert_eq!(place(FirstFit, 2, &[3, 3], &nodes), placed(&[3, 3]));
}

/// Members report their free slots themselves, so any number can occur.
#[test]
fn the_greatest_number_of_free_slots_does_not_overflow() {
    let nodes = [facts(1, "a", u32::MAX, 2, None), facts(2, "b", u32::MAX, 0, None)];
    assert_eq!(place(FirstFit, 1, &[1, 1], &nodes), placed(&[1]));
    assert_eq!(place(ZoneAware { min_zones: 2 }, 2, &[1, 1], &nodes), placed(&[1, 2]));
    assert_eq!(place(Spread, 2, &[2, 2], &nodes), placed(&[2, 1]));
    for policy in [FirstFit, Spread, ZoneAware { min_zones: 2 }] {
        let Decision::Unplaceable(refused) = place(policy, u32::MAX, &[], &nodes) else {
            panic!("nobody has room for so many");
        };
        assert_eq!((refused.reason, refused.available), (Shortage::Slots, 1_000));
    }
}

#[test]
fn unknown_zones_and_latencies_qualify_only_with_a_bug() {
    for (bug, policy, wrong) in [
        (Bug::UnknownZoneCounts, ZoneAware { min_zones: 3 }, members([2, 3, 4])),
        (Bug::UnknownLatencyFits, LatencyAware { max_p99_ms: 5 }, members([3, 4, 2, 1])),
    ] {
        assert!(!Placer::new(policy.clone()).accepts(&wrong, &zones()), "{bug:?}");
        let placer = Placer { policy, planted: Planted::new(bug) };
        assert_eq!(placer.place(wrong.len() as u32, &[], &zones()), Decision::Placed(wrong));
    }
}

fn any_policy() -> impl Strategy<Value = PlacementPolicy> {
    prop_oneof![
        (0..4_u32).prop_map(|min_zones| ZoneAware { min_zones }),
        (0..4_u32).prop_map(|min_racks| RackAware { min_racks }),
        (0..4_u32).prop_map(|max_p99_ms| LatencyAware { max_p99_ms }),
        Just(Spread),
        Just(FirstFit),
    ]
}

fn any_nodes() -> impl Strategy<Value = Vec<NodeFacts>> {
    let zone = prop_oneof![Just(""), Just("a"), Just("b"), Just("c")];
    let one = (zone, 0..3_u32, 0..3_u32, proptest::option::of(0..4_u32), 0..8_u8);
    proptest::collection::vec(one, 0..5).prop_map(|all| {
        let all = all.into_iter().enumerate();
        all.map(|(n, (zone, slots, load, p99, state))| NodeFacts {
            is_alive: state != 0,
            is_quarantined: state == 1,
            ..facts(n as u8, zone, slots, load, p99)
        })
        .collect()
    })
}

/// Number of replicas on a member.
fn count(list: &[MemberId], id: MemberId) -> u32 {
    list.iter().filter(|one| **one == id).count() as u32
}

/// All placements that the policy permits.
fn all_permitted(
    placer: &Placer,
    replicas: usize,
    existing: &[MemberId],
    nodes: &[NodeFacts],
) -> Vec<Vec<MemberId>> {
    let mut all = vec![Vec::new()];
    for _ in 0..replicas {
        let longer = all.iter().flat_map(|list: &Vec<_>| {
            nodes.iter().map(move |one| list.iter().copied().chain([one.id]).collect())
        });
        all = longer.collect();
    }
    all.retain(|list| {
        let has_room =
            |one: &NodeFacts| count(list, one.id) <= count(existing, one.id) + one.free_slots;
        let enough = match placer.policy {
            ZoneAware { min_zones: least } | RackAware { min_racks: least } => {
                least <= 1 || list.len() >= least as usize
            }
            _ => true,
        };
        enough && nodes.iter().all(has_room) && placer.accepts(list, nodes)
    });
    all
}

/// Number of replicas that have moved, in any order.
fn moved(from: &[MemberId], to: &[MemberId]) -> u32 {
    let members = BTreeSet::from_iter(to.iter().copied());
    members.into_iter().map(|id| count(to, id).saturating_sub(count(from, id))).sum()
}

/// Checks that a placement is permitted, and that no permitted one moves fewer replicas.
fn is_permitted_and_moves_little(
    policy: PlacementPolicy,
    replicas: usize,
    nodes: &[NodeFacts],
    existing: &[MemberId],
) -> Result<(), TestCaseError> {
    let placer = Placer::new(policy);
    // A member has room for its present replicas besides its free slots.
    let permitted = all_permitted(&placer, replicas, existing, nodes);
    match placer.place(replicas as u32, existing, nodes) {
        Decision::Unplaceable(why) => {
            prop_assert!(permitted.is_empty(), "{why}, but {permitted:?}");
        }
        Decision::Placed(chosen) => {
            prop_assert!(permitted.contains(&chosen), "{chosen:?} is not permitted");
            // Levelling may move more replicas than necessary.
            if placer.policy != Spread {
                let least = permitted.iter().map(|one| moved(existing, one)).min();
                prop_assert_eq!(Some(moved(existing, &chosen)), least);
            }
        }
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(512))]

    #[test]
    fn a_placement_is_permitted_and_moves_the_fewest_replicas(
        policy in any_policy(),
        replicas in 0..4_usize,
        nodes in any_nodes(),
        existing in proptest::collection::vec(0..5_u8, 0..4),
    ) {
        is_permitted_and_moves_little(policy, replicas, &nodes, &members(existing))?;
    }

    /// The remaining replicas still span several zones if they did before.
    #[test]
    fn a_shrinking_workload_moves_the_fewest_replicas(
        min_zones in 2..4_u32,
        replicas in 2..4_usize,
        zones in proptest::collection::vec(proptest::sample::select(vec!["", "a", "b", "c"]), 5),
        existing in proptest::collection::vec(0..5_u8, 3..7),
    ) {
        let nodes: Vec<_> = (0..).zip(&zones).map(|(n, zone)| facts(n, zone, 1, 0, None)).collect();
        let policy = ZoneAware { min_zones };
        is_permitted_and_moves_little(policy, replicas, &nodes, &members(existing))?;
    }

    #[test]
    fn spread_is_level(nodes in any_nodes(), replicas in 0..6_u32, existing in proptest::collection::vec(0..5_u8, 0..6)) {
        let existing = members(existing);
        let decision = Placer::new(Spread).place(replicas, &existing, &nodes);
        let Decision::Placed(chosen) = decision else { return Ok(()) };
        let usable = nodes.iter().filter(|one| one.is_alive && !one.is_quarantined);
        let most = usable.clone().map(|one| count(&chosen, one.id)).max().unwrap_or(0);
        for one in usable {
            let has_room = count(&existing, one.id) + one.free_slots > count(&chosen, one.id);
            prop_assert!(!has_room || count(&chosen, one.id) + 1 >= most, "{chosen:?}");
        }
    }

    #[test]
    fn the_order_of_the_members_does_not_matter(
        policy in any_policy(),
        nodes in any_nodes(),
        existing in proptest::collection::vec(0..5_u8, 0..4),
    ) {
        let placer = Placer::new(policy);
        let existing = members(existing);
        let mut turned = nodes.clone();
        turned.reverse();
        let doubled: Vec<_> = turned.iter().chain(&nodes).cloned().collect();
        let decision = placer.place(3, &existing, &nodes);
        prop_assert_eq!(&placer.place(3, &existing, &turned), &decision);
        prop_assert_eq!(&placer.place(3, &existing, &doubled), &decision);
        // A second placement moves nothing.
        if let Decision::Placed(chosen) = decision {
            let mut after = nodes;
            for one in &mut after {
                let slots = count(&existing, one.id) + one.free_slots;
                one.free_slots = slots.saturating_sub(count(&chosen, one.id));
            }
            prop_assert_eq!(placer.place(3, &chosen, &after), Decision::Placed(chosen));
        }
    }
}
