//! Strategies and faces in YAML: the same format as in JSON, and errors with their position.

use proptest::prelude::*;
use serde::de::DeserializeOwned;
use stormglass_fabric::face::FabricFace;
use stormglass_fabric::strategy::FabricStrategy;

use super::face::FACES;
use super::strategy::any_strategy;

const HOMELAB: &str = "\
name: homelab-3node
consensus:
  kind:
    algorithm: open-raft
    quorum_size: 3
    election_timeout_ms: 150
    snapshot_interval_entries: 1000
membership:
  phi_threshold: 8.0
  gossip_cadence_ms: 100
  failure_detector_timeout_ms: 300
content:
  sync_cadence_ms: 200
  gc_retention_ms: 60000
attestation:
  seal_interval_ms: 1000
  require_operator_signature: false
placement:
  kind: zone-aware
  min_zones: 1
reconciliation:
  millis: 500
";

fn read<T: DeserializeOwned>(text: &str) -> Result<T, serde_saphyr::Error> {
    serde_saphyr::from_str(text)
}

#[test]
fn strategies_in_yaml_equal_those_in_json() {
    let strategy = read::<FabricStrategy>(HOMELAB).expect("it can be read");
    assert_eq!(strategy, FabricStrategy::homelab());
    let text = serde_saphyr::to_string(&strategy).expect("it can be written");
    assert_eq!(read::<FabricStrategy>(&text).expect("it can be read"), strategy);
}

#[test]
fn faces_in_yaml_equal_those_in_json() {
    for text in FACES {
        let face: FabricFace = serde_json::from_str(text).expect("it can be read");
        let yaml = serde_saphyr::to_string(&face).expect("it can be written");
        assert_eq!(read::<FabricFace>(&yaml).expect("it can be read"), face, "{yaml}");
    }
}

proptest! {
    #[test]
    fn a_written_strategy_can_be_read(strategy in any_strategy()) {
        let text = serde_saphyr::to_string(&strategy).expect("it can be written");
        let back = read::<FabricStrategy>(&text);
        prop_assert_eq!(back.expect("it can be read"), strategy, "{}", text);
    }
}

#[test]
fn errors_contain_line_and_column() {
    // A replacement and the position of its error. That is the value itself if a tagged value is
    // read as a whole, and the beginning of the parent if a key is missing.
    let table = [
        ("  phi_threshold: 8.0", "  phi_threshold: .nan", (9, 18)),
        ("  phi_threshold: 8.0", "  phi_threshold: .inf", (9, 18)),
        ("  millis: 500", "  millis: 0", (22, 3)),
        ("  millis: 500", "  millis: soon", (22, 11)),
        ("  millis: 500", "  millis: -1", (22, 11)),
        ("  sync_cadence_ms: 200", "  sync_cadence: 200", (13, 3)),
        ("    algorithm: open-raft", "    algorithm: paxos", (4, 5)),
        ("    quorum_size: 3", "    quorum_size: [3", (6, 24)),
        ("  gossip_cadence_ms: 100", "\tgossip_cadence_ms: 100", (9, 18)),
    ];
    for (from, to, place) in table {
        assert!(HOMELAB.contains(from), "{from}");
        let error = read::<FabricStrategy>(&HOMELAB.replace(from, to)).expect_err(to);
        let location = error.location().unwrap_or_else(|| panic!("no location: {error}"));
        assert_eq!((location.line(), location.column()), place, "{to}: {error}");
    }
}
