//! Every property of the fabric can be violated.

use std::collections::BTreeSet;

use stormglass_fabric::Bug;
use stormglass_scenarios::fabric::{Fabric, Gossip, PLANS};
use stormglass_simulator::{Scenario as _, World};

/// Maximal number of seeds until a bug is found.
const MOST_SEEDS: u64 = 2_000;

/// The only scenario with a property that those of `PLANS` lack.
const GRAY: &str = "fabric-gray-failures";

/// Properties that no bug violates first, each with a bug that does so if no other property is
/// checked.
const ALONE: &[(&str, &str, Bug)] = &[
    ("C-S1", "fabric-voters", Bug::HalfCommits),
    ("C-S2", "fabric-replacement", Bug::VoteNotDurable),
    ("C-S4", "fabric-voters", Bug::HalfCommits),
    ("C-S5", "fabric-replacement", Bug::KeepsItsOwn),
    ("C-L3", "fabric-formation", Bug::FormationForgets),
    ("P-L1", "fabric-snapshots", Bug::SnapshotLossy),
    ("P-L2", "fabric-formation", Bug::FormationForgets),
    ("P-L4", GRAY, Bug::FormationForgets),
    ("Pl-S4", "fabric-replacement", Bug::UnknownLatencyFits),
    ("Pl-L1", "fabric-replacement", Bug::UnknownLatencyFits),
    ("B-S3", "fabric-content", Bug::CollectsWhileFetched),
    ("B-S4", "fabric-content", Bug::HashUnverified),
    ("B-L1", "fabric-content", Bug::CollectsWhileFetched),
    ("A-L1", "fabric-replacement", Bug::AppliesBeforeAppending),
    ("A-L2", "fabric-replacement", Bug::SealsWhenFull),
    ("X-L1", "fabric-replacement", Bug::KeepsOldGrant),
];

/// Violated by strategies that prevent elections (`fabric_prove.rs`), and by no bug.
const BY_STRATEGIES: &str = "C-L1";

fn number(property: &str) -> &str {
    property.split(':').next().expect("there is always a first part")
}

#[test]
#[ignore = "slow"]
fn every_property_is_violated_by_a_bug_or_a_strategy() {
    let mut looked_at: BTreeSet<_> = Bug::ALL.iter().map(|bug| bug.expected()).collect();
    looked_at.insert(BY_STRATEGIES);
    for (alone, name, bug) in ALONE {
        assert!(looked_at.insert(alone), "{alone} is expected to be violated first");
        let plan = Fabric::named(name).expect("a scenario").plan();
        let scenario = Fabric::new(plan, Some(*bug)).only(alone);
        let mut world = World::new(&scenario);
        let mut failures = (0..MOST_SEEDS).filter_map(|seed| world.search(seed).failure);
        let found = failures.find(|failure| number(&failure.property) == *alone);
        assert!(found.is_some(), "{alone} is not violated by {}", bug.name());
    }
    let of_cluster = PLANS.into_iter().map(|plan| plan.name).chain([GRAY]).flat_map(|name| {
        let properties = Fabric::named(name).expect("a scenario").properties();
        properties.iter().map(|property| property.name()).collect::<Vec<_>>()
    });
    let of_gossip = Gossip::new(None).properties();
    let of_gossip = of_gossip.iter().filter(|property| property.name().contains(": "));
    let all = of_cluster.chain(of_gossip.map(|property| property.name()));
    assert_eq!(all.map(number).collect::<BTreeSet<_>>(), looked_at);
}
