# A small cluster at home: three voters, crashes noticed in 300 ms, roles moved every 500 ms.
# Try it: stormglass prove docs/machines/homelab.yaml
name: home
consensus:
  kind:
    algorithm: open-raft
    quorum_size: 3
    election_timeout_ms: 150
    snapshot_interval_entries: 1000
membership: {phi_threshold: 8.0, gossip_cadence_ms: 100, failure_detector_timeout_ms: 300}
content: {sync_cadence_ms: 200, gc_retention_ms: 60000}
attestation: {seal_interval_ms: 1000, require_operator_signature: false}
placement: {kind: zone-aware, min_zones: 1}
reconciliation: {millis: 500}
