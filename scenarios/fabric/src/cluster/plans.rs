//! The scenarios of the composed node.

use std::time::Duration;

use stormglass_fabric::Bug;
use stormglass_fabric::reconciliation::{Target, Topology};
use stormglass_fabric::strategy::{
    ConsensusKind, FabricStrategy, PhiThreshold, PlacementPolicy, ReconciliationCadence,
};
use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::{Crash, Faults, Knob, Settings};

use super::{Plan, setup};

/// Every world.
pub static ALL: [&Plan; 12] = [
    &REPLACEMENT,
    &FORMATION,
    &POLICIES,
    &PLANES,
    &CONTENT,
    &SNAPSHOTS,
    &VOTERS,
    &ROLLING,
    &DISKS,
    &STRATEGIES,
    &COMPATIBLE,
    &COMPATIBLE_REPLACEMENT,
];

/// Faults of the network, of processes and of clocks.
pub(super) const ALL_FAULTS: Faults = Faults {
    delay: true,
    drop: true,
    duplicate: true,
    cut: true,
    plane: true,
    crash: true,
    lose_unflushed: true,
    blackout: true,
    pause: true,
    late_timer: true,
    slow_flush: true,
    clock_offset: Duration::from_secs(1),
    clock_step: Duration::from_secs(60),
    core: true,
    client_link: true,
    ..Faults::NONE
};

pub(super) const PLAN: Plan = Plan {
    name: "",
    about: "",
    nodes: 3..=4,
    settings: || Settings { faults: ALL_FAULTS, ..setup::settings() },
    strategy: FabricStrategy::homelab,
    knobs: Vec::new,
    tune: |strategy, _| strategy,
    slowest: |strategy| strategy,
    topology: None,
    target: Some(Target::HOMELAB),
    entries_per_message: 64,
    asked: 1..=10,
    restarts: |_, _| Vec::new(),
    defects: &[],
    bugs: &[],
};

static REPLACEMENT: Plan = Plan {
    name: "fabric-replacement",
    about: "Each role has one holder, which is replaced when it fails; workloads need low latency.",
    strategy: || {
        let placement = PlacementPolicy::LatencyAware { max_p99_ms: setup::LATENCY_MS };
        FabricStrategy { placement, ..FabricStrategy::homelab() }
    },
    bugs: &[
        Bug::VoteNotDurable,
        Bug::AcksBeforeDurable,
        Bug::KeepsItsOwn,
        Bug::OrderOfView,
        Bug::SealsWhenFull,
        Bug::RunsWhatIsProposed,
        Bug::AttestsTwice,
        Bug::ActsOnStaleRead,
        Bug::DemotesFirst,
        Bug::UnknownLatencyFits,
        Bug::VerifierSkipsLast,
        Bug::AppliesBeforeAppending,
        Bug::TruncationUnnoticed,
        Bug::StrangersKeys,
        Bug::ForksAtSeal,
        Bug::ZeroCadence,
        Bug::EmptyEntriesKept,
        Bug::WallClockBlocks,
        Bug::KeepsOldGrant,
        Bug::AdmitsLesser,
        Bug::AnswersWhenProposed,
    ],
    ..PLAN
};

static FORMATION: Plan = Plan {
    name: "fabric-formation",
    about: "Three masters and any number of workers, in two zones.",
    nodes: 3..=5,
    strategy: || {
        let placement = PlacementPolicy::ZoneAware { min_zones: 2 };
        FabricStrategy { placement, ..FabricStrategy::homelab() }
    },
    topology: Some(Topology::Cluster3mNw),
    target: None,
    bugs: &[
        Bug::AdmitsTogether,
        Bug::OneAtATime,
        Bug::NeverReadmits,
        Bug::ReplacesOnlyLost,
        Bug::EvictionClearsQuarantine,
        Bug::UnknownZoneCounts,
        Bug::FormationForgets,
    ],
    ..PLAN
};

static POLICIES: Plan = Plan {
    name: "fabric-policies",
    about: "The topology policy and the replacement policy run together, and converge.",
    topology: Some(Topology::Quorum3m),
    bugs: &[Bug::StaleShape],
    ..PLAN
};

static PLANES: Plan = Plan {
    name: "fabric-planes",
    about: "Partitions of either the gossip plane or the consensus plane.",
    settings: || {
        let faults = Faults {
            plane: true,
            cut: true,
            pause: true,
            core: true,
            client_link: true,
            ..Faults::NONE
        };
        Settings { faults, ..setup::settings() }
    },
    asked: 10..=30,
    bugs: &[Bug::MinorityActs, Bug::NeverStepsDown],
    ..PLAN
};

static CONTENT: Plan = Plan {
    name: "fabric-content",
    about: "Corrupted blobs, and garbage collection after half a second.",
    settings: || {
        let faults = Faults {
            delay: true,
            drop: true,
            duplicate: true,
            corrupt: true,
            crash: true,
            lose_unflushed: true,
            slow_flush: true,
            client_link: true,
            ..Faults::NONE
        };
        Settings { faults, ..setup::settings() }
    },
    strategy: || {
        let mut strategy = FabricStrategy::homelab();
        strategy.content.gc_retention_ms = 500;
        strategy.content.sync_cadence_ms = 60;
        strategy
    },
    asked: 8..=20,
    bugs: &[
        Bug::CollectsWhileFetched,
        Bug::HashUnverified,
        Bug::StaleHave,
        Bug::AsksAgain,
        Bug::AdvertisesFormer,
        Bug::NeverCollects,
    ],
    ..PLAN
};

static SNAPSHOTS: Plan = Plan {
    name: "fabric-snapshots",
    about: "A snapshot every two entries, installed on nodes that fall behind.",
    strategy: || with_consensus(3, 150, 2),
    bugs: &[Bug::SnapshotLossy, Bug::InstalledSnapshotDropped, Bug::OldSnapshotRewinds],
    ..PLAN
};

static VOTERS: Plan = Plan {
    name: "fabric-voters",
    about: "Five voters, with one log entry per message.",
    nodes: 5..=5,
    strategy: || with_consensus(5, 150, 1_000),
    entries_per_message: 1,
    bugs: &[Bug::HalfCommits, Bug::CommitsOldTerms],
    ..PLAN
};

static ROLLING: Plan = Plan {
    name: "fabric-rolling-restart",
    about: "Rolling restarts, and outages of whole zones.",
    nodes: 3..=5,
    settings: || {
        let faults = Faults {
            delay: true,
            drop: true,
            domain: true,
            crash: true,
            cut: true,
            clock_step: Duration::from_secs(60),
            client_link: true,
            ..Faults::NONE
        };
        Settings { faults, ..setup::settings() }
    },
    topology: Some(Topology::Cluster3mNw),
    target: None,
    restarts,
    ..PLAN
};

/// Restarts the nodes one after the other, each for a while and with a pause.
fn restarts(count: u32, dice: &mut Rng) -> Vec<Crash> {
    let down = Duration::from_millis(dice.below(600));
    let pause = Duration::from_millis(100 + dice.below(500));
    let first = dice.below(count.into()) as u32;
    let mut at = Duration::from_millis(300 + dice.below(500));
    let mut restarts = Vec::new();
    for nth in 0..count {
        if at >= setup::STORM {
            break;
        }
        let nodes = vec![NodeId((first + nth) % count)];
        restarts.push(Crash { nodes, at, after_effects: None, down, lose: 0 });
        at += down + pause;
    }
    restarts
}

static DISKS: Plan = Plan {
    name: "fabric-disks",
    about: "Failing flushes, full and slow disks, and torn records; no durable data is lost.",
    nodes: 3..=5,
    settings: || {
        let faults = Faults {
            delay: true,
            drop: true,
            crash: true,
            lose_unflushed: true,
            blackout: true,
            slow_flush: true,
            failing_flush: true,
            failed_write_back: true,
            torn_record: true,
            full_disk: true,
            slow_disk: true,
            client_link: true,
            ..Faults::NONE
        };
        Settings { faults, restart: Duration::from_millis(50), ..setup::settings() }
    },
    ..PLAN
};

pub(super) static GRAY: Plan = Plan {
    name: "fabric-gray-failures",
    about: "One node stays degraded: some of its links are cut or slow, or its disk is full or slow.",
    nodes: 3..=5,
    settings: || {
        let faults = Faults { core: false, gray_failure: true, ..ALL_FAULTS };
        Settings { faults, ..setup::settings() }
    },
    topology: Some(Topology::Quorum3m),
    ..PLAN
};

static STRATEGIES: Plan = Plan {
    name: "fabric-strategies",
    about: "Random valid strategies, each checked against its own time limits.",
    settings: || Settings { faults: Faults { knobs: true, ..ALL_FAULTS }, ..setup::settings() },
    knobs: || KNOBS.map(|(name, dull, from, to)| Knob::within(name, dull, from..=to)).to_vec(),
    tune: |_, knobs| drawn(|name| knobs.get(name)),
    slowest: |_| drawn(slowest),
    ..PLAN
};

const AS_THE_ORIGINAL: Plan = Plan {
    name: "fabric-compatible",
    about: "Nodes with a topology and all defects of engenho-revoada, which are counted.",
    strategy: || with_consensus(3, 150, 20),
    topology: Some(Topology::Quorum3m),
    defects: &[
        Bug::VoteNotDurable,
        Bug::SnapshotLossy,
        Bug::NeverStepsDown,
        Bug::DuplicateInView,
        Bug::MinorityActs,
        Bug::StaleShape,
        Bug::NeverReadmits,
        Bug::ReplacesOnlyLost,
        Bug::EvictionClearsQuarantine,
        Bug::AppliesBeforeAppending,
        Bug::TruncationUnnoticed,
        Bug::StrangersKeys,
        Bug::EmptyEntriesKept,
        Bug::FormationForgets,
        Bug::WallClockBlocks,
    ],
    ..PLAN
};

static COMPATIBLE_REPLACEMENT: Plan = Plan {
    name: "fabric-compatible-replacement",
    about: "Replacement of failed members with all defects of engenho-revoada, which are counted.",
    topology: None,
    defects: &[Bug::DemotesFirst, Bug::MinorityActs, Bug::AppliesBeforeAppending],
    ..AS_THE_ORIGINAL
};

static COMPATIBLE: Plan = AS_THE_ORIGINAL;

/// Name, default and range of each setting. All strategies within the ranges pass the strict check.
const KNOBS: [(&str, u64, u64, u64); 9] = [
    ("election timeout ms", 150, 120, 200),
    ("snapshot interval", 1_000, 2, 40),
    ("gossip cadence ms", 100, 50, 140),
    ("failure detector timeout ms", 300, 290, 450),
    ("suspicion threshold", 8, 4, 16),
    ("sync cadence ms", 200, 100, 250),
    ("seal interval ms", 1_000, 200, 1_000),
    ("reconciliation ms", 500, 460, 600),
    ("placement policy", 0, 0, 4),
];

fn slowest(name: &str) -> u64 {
    KNOBS.iter().find(|knob| knob.0 == name).map_or(0, |knob| knob.3)
}

fn drawn(knob: impl Fn(&str) -> u64) -> FabricStrategy {
    let number = |name| knob(name) as u32;
    let mut strategy =
        with_consensus(3, number("election timeout ms"), number("snapshot interval"));
    let membership = &mut strategy.membership;
    membership.gossip_cadence_ms = number("gossip cadence ms");
    membership.failure_detector_timeout_ms = number("failure detector timeout ms");
    membership.phi_threshold = PhiThreshold::try_from(f64::from(number("suspicion threshold")))
        .expect("it is a finite number");
    strategy.content.sync_cadence_ms = number("sync cadence ms");
    strategy.attestation.seal_interval_ms = number("seal interval ms");
    strategy.reconciliation =
        ReconciliationCadence::new(number("reconciliation ms")).expect("it is not zero");
    strategy.placement = match number("placement policy") {
        0 => PlacementPolicy::ZoneAware { min_zones: 1 },
        1 => PlacementPolicy::RackAware { min_racks: 2 },
        2 => PlacementPolicy::LatencyAware { max_p99_ms: setup::LATENCY_MS },
        3 => PlacementPolicy::Spread,
        _ => PlacementPolicy::None,
    };
    strategy
}

pub(super) fn with_consensus(
    quorum_size: u32,
    election_timeout_ms: u32,
    snapshot_interval_entries: u32,
) -> FabricStrategy {
    let mut strategy = FabricStrategy::homelab();
    strategy.consensus.kind =
        ConsensusKind::OpenRaft { quorum_size, election_timeout_ms, snapshot_interval_entries };
    strategy
}
