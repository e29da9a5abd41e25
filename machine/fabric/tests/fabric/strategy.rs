//! Strategies: their format in JSON, and the checks of their settings.

use proptest::prelude::*;
use stormglass_fabric::face::FabricFace;
use stormglass_fabric::reconciliation::Topology;
use stormglass_fabric::strategy::{
    Assumptions, AttestationConfig, ClusterDeclaration, ConsensusConfig, ConsensusKind,
    ContentConfig, DeclarationError, FabricStrategy, Incoherence, LivenessError, MembershipConfig,
    PhiThreshold, PlacementPolicy, ReconciliationCadence,
};

pub const HOMELAB: &str = r#"{"name":"homelab-3node","consensus":{"kind":{"algorithm":"open-raft","quorum_size":3,"election_timeout_ms":150,"snapshot_interval_entries":1000}},"membership":{"phi_threshold":8.0,"gossip_cadence_ms":100,"failure_detector_timeout_ms":300},"content":{"sync_cadence_ms":200,"gc_retention_ms":60000},"attestation":{"seal_interval_ms":1000,"require_operator_signature":false},"placement":{"kind":"zone-aware","min_zones":1},"reconciliation":{"millis":500}}"#;

fn with(voters: u32, fd_ms: u32, rec_ms: u32) -> FabricStrategy {
    let mut strategy = FabricStrategy::homelab();
    let ConsensusKind::OpenRaft { quorum_size, .. } = &mut strategy.consensus.kind;
    *quorum_size = voters;
    strategy.membership.failure_detector_timeout_ms = fd_ms;
    strategy.reconciliation = ReconciliationCadence::unchecked(rec_ms);
    strategy
}

pub fn any_strategy() -> impl Strategy<Value = FabricStrategy> {
    let number = || prop_oneof![0..1_000_u32, any::<u32>()];
    let threshold =
        prop_oneof![Just(8.0), any::<f64>().prop_filter("finite", |phi| phi.is_finite())];
    let placement = prop_oneof![
        number().prop_map(|min_zones| PlacementPolicy::ZoneAware { min_zones }),
        number().prop_map(|min_racks| PlacementPolicy::RackAware { min_racks }),
        number().prop_map(|max_p99_ms| PlacementPolicy::LatencyAware { max_p99_ms }),
        Just(PlacementPolicy::Spread),
        Just(PlacementPolicy::None),
    ];
    let numbers = (number(), number(), number(), number(), number(), number(), number(), number());
    ("\\PC{0,12}", threshold, placement, numbers, any::<bool>(), 1..u32::MAX).prop_map(
        |(name, phi, placement, (a, b, c, d, e, f, g, h), signed, millis)| FabricStrategy {
            name,
            consensus: ConsensusConfig {
                kind: ConsensusKind::OpenRaft {
                    quorum_size: a % 12,
                    election_timeout_ms: b,
                    snapshot_interval_entries: c,
                },
            },
            membership: MembershipConfig {
                phi_threshold: PhiThreshold::try_from(phi).expect("it is finite"),
                gossip_cadence_ms: d,
                failure_detector_timeout_ms: e,
            },
            content: ContentConfig { sync_cadence_ms: f, gc_retention_ms: g },
            attestation: AttestationConfig {
                seal_interval_ms: h,
                require_operator_signature: signed,
            },
            placement,
            reconciliation: ReconciliationCadence::new(millis).expect("it is not zero"),
        },
    )
}

/// The strategy after replacing a text in its file.
fn edited(from: &str, to: &str) -> Result<FabricStrategy, serde_json::Error> {
    assert!(HOMELAB.contains(from), "{from}");
    serde_json::from_str(&HOMELAB.replace(from, to))
}

#[test]
fn strategies_have_a_stable_json_format() {
    let text = serde_json::to_string(&FabricStrategy::homelab()).expect("it can be written");
    assert_eq!(text, HOMELAB);
    assert_eq!(edited("{", "{").expect("it can be read"), FabricStrategy::homelab());
}

#[test]
fn each_placement_policy_has_a_stable_json_format() {
    let shapes = [
        (PlacementPolicy::ZoneAware { min_zones: 2 }, r#"{"kind":"zone-aware","min_zones":2}"#),
        (PlacementPolicy::RackAware { min_racks: 2 }, r#"{"kind":"rack-aware","min_racks":2}"#),
        (
            PlacementPolicy::LatencyAware { max_p99_ms: 5 },
            r#"{"kind":"latency-aware","max_p99_ms":5}"#,
        ),
        (PlacementPolicy::Spread, r#"{"kind":"spread"}"#),
        (PlacementPolicy::None, r#"{"kind":"none"}"#),
    ];
    for (policy, text) in shapes {
        assert_eq!(serde_json::to_string(&policy).expect("it can be written"), text);
        assert_eq!(serde_json::from_str::<PlacementPolicy>(text).expect("it can be read"), policy);
    }
}

#[test]
fn unknown_keys_are_ignored_and_known_ones_are_mandatory() {
    let extra = edited(r#""name""#, r#""colour":"green","name""#);
    assert_eq!(extra.expect("an unknown key"), FabricStrategy::homelab());
    let value: serde_json::Value = serde_json::from_str(HOMELAB).expect("it is JSON");
    for key in value.as_object().expect("it is an object").keys() {
        let mut without = value.clone();
        without.as_object_mut().expect("it is an object").remove(key);
        let error = serde_json::from_value::<FabricStrategy>(without).expect_err(key);
        assert!(error.to_string().contains(key.as_str()), "{error}");
    }
}

#[test]
fn a_cadence_of_zero_is_refused() {
    let zero = LivenessError::ZeroReconciliationCadence;
    assert_eq!(ReconciliationCadence::new(0), Err(zero));
    let error = edited(r#"{"millis":500}"#, r#"{"millis":0}"#).expect_err("zero");
    assert!(error.to_string().starts_with(&zero.to_string()), "{error}");
}

#[test]
fn an_infinite_threshold_is_refused() {
    for number in ["null", "1e999", "\"NaN\""] {
        assert!(edited("8.0", number).is_err(), "{number}");
    }
    for number in [f64::NAN, f64::INFINITY, f64::NEG_INFINITY] {
        assert!(PhiThreshold::try_from(number).is_err(), "{number}");
    }
}

#[test]
fn a_threshold_in_millionths_is_rounded_down_and_never_overflows() {
    let in_millionths = |phi| PhiThreshold::try_from(phi).expect("it is finite").per_million();
    let table =
        [(8.0, 8_000_000), (0.5, 500_000), (1e-7, 0), (-3.0, 0), (1e300, u64::MAX), (0.0, 0)];
    for (phi, millionths) in table {
        assert_eq!(in_millionths(phi), millionths, "{phi}");
    }
}

#[test]
fn liveness_is_checked_in_this_order() {
    use LivenessError::*;
    let table = [
        (with(0, 300, 500), Err(QuorumTooSmall(0))),
        (with(1, 300, 500), Err(QuorumTooSmall(1))),
        (with(2, 300, 500), Err(QuorumTooSmall(2))),
        (with(3, 300, 500), Ok(())),
        (with(4, 300, 500), Err(EvenQuorum(4))),
        (with(5, 300, 500), Ok(())),
        (with(u32::MAX, 300, 500), Ok(())),
        (with(u32::MAX - 1, 300, 500), Err(EvenQuorum(u32::MAX - 1))),
        (with(4, 500, 500), Err(DetectorOutpacesReconciliation { fd_ms: 500, rec_ms: 500 })),
        (with(4, 500, 0), Err(ZeroReconciliationCadence)),
        (with(3, 499, 500), Ok(())),
        (with(3, 0, 1), Ok(())),
    ];
    for (strategy, expected) in table {
        assert_eq!(strategy.prove_liveness(), expected, "{strategy:?}");
    }
}

/// The check covers four numbers only.
#[test]
fn the_liveness_check_ignores_all_other_settings() {
    let mut strategy = with(3, 0, 500);
    strategy.membership.gossip_cadence_ms = 0;
    strategy.content = ContentConfig { sync_cadence_ms: 0, gc_retention_ms: 0 };
    strategy.attestation.seal_interval_ms = 0;
    strategy.placement = PlacementPolicy::ZoneAware { min_zones: u32::MAX };
    let ConsensusKind::OpenRaft { election_timeout_ms, snapshot_interval_entries, .. } =
        &mut strategy.consensus.kind;
    (*election_timeout_ms, *snapshot_interval_entries) = (0, 0);
    assert_eq!(strategy.prove_liveness(), Ok(()));
    let slow = edited(r#""election_timeout_ms":150"#, r#""election_timeout_ms":60000"#);
    assert_eq!(slow.expect("it can be read").prove_liveness(), Ok(()));
}

#[test]
fn errors_have_stable_names_and_contain_the_numbers() {
    let table = [
        (with(3, 1, 0), "zero_reconciliation_cadence", vec![]),
        (with(3, 700, 600), "detector_outpaces_reconciliation", vec!["700", "600"]),
        (with(1, 1, 600), "quorum_too_small", vec!["1"]),
        (with(8, 1, 600), "even_quorum", vec!["8"]),
    ];
    for (strategy, kind, numbers) in table {
        let error = strategy.prove_liveness().expect_err(kind);
        assert_eq!(error.kind(), kind);
        assert!(numbers.iter().all(|number| error.to_string().contains(number)), "{error}");
    }
}

proptest! {
    #[test]
    fn a_written_strategy_can_be_read(strategy in any_strategy()) {
        let text = serde_json::to_string(&strategy).expect("it can be written");
        prop_assert_eq!(serde_json::from_str::<FabricStrategy>(&text).expect("it can be read"), strategy);
    }

    #[test]
    fn liveness_checks_match_the_table(strategy in any_strategy()) {
        let (fd, rec) = (strategy.membership.failure_detector_timeout_ms, strategy.reconciliation.millis());
        let voters = strategy.consensus.quorum_size();
        let is_live = rec > 0 && fd < rec && voters >= 3 && voters % 2 == 1;
        prop_assert_eq!(strategy.prove_liveness().is_ok(), is_live);
    }
}

/// Assumptions that the home strategy meets.
pub fn home() -> Assumptions {
    Assumptions {
        delay_ms: 5,
        flush_ms: 2,
        partition_ms: 30_000,
        voters: 3,
        zones: Some(1),
        racks: Some(1),
        operators: 0,
    }
}

#[test]
fn the_home_strategy_is_coherent() {
    assert_eq!(FabricStrategy::homelab().examine(&home()), []);
    assert_eq!(FabricStrategy::homelab().prove_liveness(), Ok(()));
}

#[test]
fn each_incoherence_is_reported() {
    use Incoherence::*;
    let election = ElectionTooShort { shortest_us: 500, needed_us: 60_000 };
    let retention = RetentionTooShort { retention_ms: 30_599, needed_ms: 30_600 };
    let edits = [
        ("phi_threshold", "8.0", "1.0", ThresholdTooLow),
        ("gossip_cadence_ms", "100", "0", ZeroGossipCadence),
        ("gossip_cadence_ms", "100", "10000", FailsafeTooShort { fd_ms: 300, needed_ms: 20_010 }),
        ("millis", "500", "300", FailsafeOutlastsReconciliation),
        ("election_timeout_ms", "150", "1", election),
        ("election_timeout_ms", "150", "60000", ElectionTooLong { longest_ms: 180_000 }),
        ("snapshot_interval_entries", "1000", "1", SnapshotTooOften),
        ("sync_cadence_ms", "200", "0", ZeroSyncCadence),
        ("gc_retention_ms", "60000", "30599", retention),
        ("seal_interval_ms", "1000", "0", ZeroSealInterval),
        ("quorum_size", "3", "5", OtherVoters { expected: 5, actual: 3 }),
        ("min_zones", "1", "5", PlacementUnsatisfiable { needed: 5, available: 1 }),
        ("require_operator_signature", "false", "true", NoOperators),
    ];
    for (key, from, to, expected) in edits {
        let [from, to] = [from, to].map(|value| format!(r#""{key}":{value}"#));
        let found = edited(&from, &to).expect("it can be read").examine(&home());
        assert_eq!(found, [expected], "{to}");
        assert!(!found[0].to_string().is_empty());
    }
}

/// With an odd mean, the longest timeout is half a millisecond above a whole number.
#[test]
fn half_milliseconds_are_not_rounded_away() {
    let mut strategy = with(3, 1, 2);
    let ConsensusKind::OpenRaft { election_timeout_ms, .. } = &mut strategy.consensus.kind;
    *election_timeout_ms = 3;
    let too_long = Incoherence::ElectionTooLong { longest_ms: 9 };
    assert!(strategy.examine(&home()).contains(&too_long), "{:?}", strategy.examine(&home()));
}

#[test]
fn racks_are_checked_only_if_their_number_is_known() {
    let racks = edited(r#""zone-aware","min_zones":1"#, r#""rack-aware","min_racks":3"#);
    let racks = racks.expect("it can be read");
    let short = Incoherence::PlacementUnsatisfiable { needed: 3, available: 1 };
    assert_eq!(racks.examine(&home()), [short]);
    assert_eq!(racks.examine(&Assumptions { racks: None, ..home() }), []);
}

#[test]
fn three_voters_require_a_topology_with_three_masters() {
    let declare = |voters, topology| {
        let strategy = with(voters, 300, 500);
        ClusterDeclaration::new(strategy, FabricFace::kubernetes(), topology)
    };
    for topology in Topology::ALL {
        for voters in [3, 5, 7] {
            let (name, min) = (topology.name(), topology.min_nodes() as u32);
            let expected = match voters == 3 && name.contains("_3m") {
                true => Ok(()),
                false => Err(DeclarationError::TopologyTooSmallForQuorum {
                    topology: name,
                    topology_min: min,
                    quorum_size: voters,
                }),
            };
            assert_eq!(declare(voters, topology).map(drop), expected, "{name}, {voters}");
        }
    }
    let first = declare(4, Topology::Solo).expect_err("the strategy is checked first");
    assert_eq!(first, DeclarationError::StrategyError(LivenessError::EvenQuorum(4)));
    let sound = declare(3, Topology::Quorum3m).expect("they go together");
    assert_eq!(sound.id(), "k8s-v1.34/homelab-3node/quorum_3m");
}

#[test]
fn election_timeouts_range_from_half_to_one_and_a_half_of_the_mean() {
    let consensus = FabricStrategy::homelab().consensus;
    let (shortest, longest) = consensus.election_timeout().into_inner();
    assert_eq!((shortest.as_millis(), longest.as_millis()), (75, 225));
    assert_eq!(consensus.heartbeat_interval().as_millis(), 25);
}
