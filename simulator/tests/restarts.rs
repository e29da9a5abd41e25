//! Restarts that an operator makes happen as they are planned, whatever the faults.

use allocation_counter::measure;
use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::{Cluster, Crash, Deviation, Event, Faults, Watch, World};

use crate::gossip::{Gossip, Rumours};
use crate::toy::{MS, SECOND};

/// One node after the other is restarted.
fn upgrade() -> Rumours {
    let restarts = |count, rng: &mut Rng| {
        let (down, after_effects) = (rng.below(900) as u32 * MS, None);
        let restart = |node: u32| Crash {
            nodes: vec![NodeId(node)],
            at: (1 + node) * SECOND,
            after_effects,
            down,
            lose: 0,
        };
        (0..count).map(restart).collect()
    };
    Rumours { nodes: 3..=5, restarts, ..Rumours::under(Faults::NONE) }
}

struct Crashed(Vec<NodeId>);

impl Watch<Gossip> for Crashed {
    fn event(&mut self, _: &Cluster<Gossip>, event: Event<'_, Gossip>) {
        if let Event::Crashed { node, .. } = event {
            self.0.push(node);
        }
    }
}

#[test]
fn one_node_after_the_other_is_restarted() {
    let scenario = upgrade();
    let mut world = World::new(&scenario);
    let mut sizes = [false; 3];
    for seed in 0..20 {
        let (recorded, mut crashed) = (world.record(seed), Crashed(Vec::new()));
        world.watch(seed, &mut crashed);
        let count = world.count();
        sizes[count as usize - 3] = true;
        assert!(crashed.0.into_iter().eq(world.ids()), "each once, in their order");
        assert!(world.ids().all(|node| world.is_up(node) && world.crashes(node) == 1));
        let crashes = |deviation: &&Deviation<u64>| matches!(deviation, Deviation::Crash(_));
        assert_eq!(recorded.deviations.iter().filter(crashes).count(), count as usize);
        let replayed = world.replay(seed, &recorded.deviations, u64::MAX);
        assert_eq!(replayed.outcome, recorded.outcome);
    }
    assert_eq!(sizes, [true; 3]);
}

/// They are deviations like all others: what is left out does not happen.
#[test]
fn a_restart_can_be_left_out() {
    let scenario = upgrade();
    let mut world = World::new(&scenario);
    let mut deviations = world.record(7).deviations;
    deviations.retain(|one| !matches!(one, Deviation::Crash(crash) if crash.nodes == [NodeId(1)]));
    let replayed = world.replay(7, &deviations, u64::MAX);
    assert!(replayed.matched.iter().all(|matched| *matched));
    assert_eq!(world.crashes(NodeId(1)), 0);
    assert_eq!(world.crashes(NodeId(2)), 1);
}

#[test]
fn a_long_campaign_keeps_no_more_than_a_short_one() {
    let scenario = upgrade();
    let mut world = World::new(&scenario);
    let mut campaign = || (0..50).for_each(|seed| drop(world.search(seed)));
    campaign();
    assert_eq!(measure(campaign).count_current, 0);
}
