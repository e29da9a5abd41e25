//! The membership plane alone, under all faults.

mod arrivals;
pub mod ghost;
mod judges;
mod options;
mod setup;
mod strict;

use std::ops::RangeInclusive;

use stormglass_fabric::membership::{Membership, MembershipRequest};
use stormglass_fabric::{Bug, Planted as Bugs};
use stormglass_machine::{NodeId, Rng};
use stormglass_replay::{Catalogue, bug_called};
use stormglass_simulator::{
    Asked, Cluster, Event, Facts, Faults, Knob, Knobs, MachineInfo, Property, Redundancy, Scenario,
    Settings, World,
};

use super::{has_number, listed};
use ghost::Ghost;

/// Nodes that gossip. With four or five nodes, the last one belongs to another cluster and contacts
/// this one.
#[derive(Default)]
pub struct Gossip {
    /// The bugs of all nodes.
    bugs: Bugs,
    /// The planted bug, if it is a single one.
    planted: Option<Bug>,
    /// The defects of the original that are expected to show. Nodes then have all defects, which
    /// are counted instead of reported.
    defects: &'static [Bug],
    /// The number of the only checked property, unless all are checked.
    only: Option<&'static str>,
    /// True if seeds vary the options of the nodes, and the costly rules apply as well.
    varies_options: bool,
}

impl Gossip {
    /// The name of the scenario.
    pub const NAME: &'static str = "fabric-membership";
    /// The name of the scenario with all defects of the original.
    pub const COMPATIBLE: &'static str = "fabric-compatible-membership";
    /// The name of the scenario that varies the options.
    const OPTIONS: &'static str = "fabric-membership-options";

    /// A scenario with this bug, or without any.
    pub fn new(planted: Option<Bug>) -> Gossip {
        Gossip { bugs: planted.map_or(Bugs::default(), Bugs::new), planted, ..Gossip::default() }
    }

    /// A scenario with all defects of the original.
    pub fn compatible() -> Gossip {
        Gossip { bugs: Bugs::compatible(), defects: DEFECTS, ..Gossip::default() }
    }

    /// A scenario without bugs whose seeds vary the options of the nodes.
    pub fn with_varied_options() -> Gossip {
        Gossip { varies_options: true, ..Gossip::default() }
    }

    /// Checks only the property with this number.
    #[must_use]
    pub fn only(self, number: &'static str) -> Gossip {
        Gossip { only: Some(number), ..self }
    }
}

/// The bugs that this scenario finds.
const BUGS: &[Bug] = &[
    Bug::FailsafeByWallClock,
    Bug::WindowKept,
    Bug::IncarnationFromClock,
    Bug::DuplicateInView,
    Bug::ForgottenReturns,
    Bug::StrangersRecords,
    Bug::NoFailsafe,
    Bug::OldRecordReturns,
    Bug::BlindToItself,
    Bug::AnyCluster,
];

/// The defects of the original that only this scenario shows.
const DEFECTS: &[Bug] = &[Bug::IncarnationFromClock, Bug::StrangersRecords, Bug::NoFailsafe];

/// Adds the scenarios of this plane.
pub fn register<C: Catalogue>(catalogue: C) -> C {
    let properties = Gossip::new(None).properties();
    let catalogue = catalogue.with_planted(
        Gossip::COMPATIBLE,
        "Gossip membership with all defects of engenho-revoada, which are counted.",
        Vec::new(),
        |_| Gossip::compatible(),
    );
    let catalogue = catalogue.with_planted(
        Gossip::NAME,
        "Gossip under crashes, partitions and forged records; all views converge.",
        BUGS.iter().map(|bug| listed(*bug, &properties)).collect(),
        |name| Gossip::new(bug_called(name, Bug::ALL, Bug::name)),
    );
    catalogue.with_planted(
        Gossip::OPTIONS,
        "Gossip with varied message sizes, grace periods, seed nodes and failure detectors.",
        Vec::new(),
        |_| Gossip::with_varied_options(),
    )
}

impl Scenario for Gossip {
    type Machine = Membership;
    type Ghost = Ghost;

    fn name(&self) -> &str {
        match self.defects {
            [] if self.varies_options => Gossip::OPTIONS,
            [] => Gossip::NAME,
            _ => Gossip::COMPATIBLE,
        }
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        2..=5
    }

    fn machine(&self, node: NodeId, count: u32) -> Membership {
        Membership::new(setup::options(node, count, self.bugs))
    }

    fn knobs(&self) -> Vec<Knob> {
        if self.varies_options { options::knobs() } else { Vec::new() }
    }

    fn tuned_machine(&self, node: NodeId, count: u32, knobs: &Knobs) -> Membership {
        let mut options = setup::options(node, count, self.bugs);
        if self.varies_options {
            options::tune(&mut options, count, knobs);
        }
        Membership::new(options)
    }

    fn settings(&self) -> Settings {
        setup::settings(Faults::ALL)
    }

    /// Any disk can be replaced: its node learns its state from the others.
    fn tolerates(&self, count: u32) -> Vec<Redundancy> {
        vec![Redundancy { holders: (0..count).map(NodeId).collect(), losable: count - 1 }]
    }

    fn requests(&self, count: u32, dice: &mut Rng, asked: &mut Vec<Asked<MembershipRequest>>) {
        setup::operators(count, dice, asked);
    }

    fn machine_info(&self) -> MachineInfo<Self> {
        MachineInfo {
            describe: judges::describe,
            simpler: setup::simpler,
            corrupt: setup::forge,
            ..MachineInfo::cloned()
        }
    }

    #[inline(always)]
    fn observe(
        &self,
        ghost: &mut Ghost,
        cluster: &Cluster<Membership>,
        event: Event<'_, Membership>,
    ) {
        ghost.observe(cluster, event);
        if self.varies_options {
            strict::observe(ghost, cluster, event);
        }
    }

    fn has_findings(&self, ghost: &Ghost) -> bool {
        ghost.needs_check()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        if !self.defects.is_empty() {
            return Vec::new();
        }
        let mut all = judges::all();
        all.retain(|one| self.only.is_none_or(|number| has_number(one, number)));
        all
    }

    fn facts(&self, world: &World<'_, Self>, facts: &mut Facts) {
        facts.add("members noticed dead", world.ghost().deaths());
        facts.add("members forgotten", world.ghost().forgotten());
        if !self.defects.is_empty() {
            judges::count_defects(world, facts);
        }
    }

    fn expected_facts(&self) -> Vec<String> {
        self.defects.iter().map(|bug| bug.name().to_owned()).collect()
    }

    /// Members that see each other only exchange heartbeats.
    fn settled(&self, _world: &World<'_, Self>) -> bool {
        true
    }

    fn planted(&self) -> Option<&str> {
        self.planted.map(Bug::name)
    }
}
