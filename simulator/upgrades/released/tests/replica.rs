//! The scenarios `replica-*`.

use released_replica as old;
use stormglass_replica::constants::RESPONSE_BYTES_MAX;
use stormglass_replica::{
    Bug, Config, FsyncPolicy, Hardening, OnUnderCapacity, Replica, Storage, Timer,
};
use stormglass_replica_scenarios::{Mode, PLANS, Replication};

use crate::mixed::Mixed;
use crate::node::Node;
use crate::released::{Release, transcode};
use crate::search::passes;

/// Bytes per second in those seeds of `replica-catch-up` that have oversized responses.
const SLOW_NETWORK: u64 = 1_200;

impl Release for old::Replica {
    type Today = Replica;

    const CLOCK_STARTS_AT_ZERO: bool = true;

    fn timer(timer: old::Timer) -> Timer {
        same_variant!(timer, old::Timer => Timer: Tick Work Select)
    }

    fn excused(&self) -> Option<&'static str> {
        if self.is_closed() {
            // Of two waiting shutdowns, it answers only the first.
            return Some("every shutdown is answered");
        }
        let config = self.config();
        if !config.replica_set.contains(&config.node) && self.tail() > 0 {
            // It sends heartbeats, so its peers elect it, but it never elects itself.
            return Some("a quiet cluster has one leader, and keeps it");
        }
        // It never sends a response that exceeds the share of its bandwidth class.
        let is_slow = config.network_bytes_per_second == SLOW_NETWORK;
        (is_slow && self.role() == old::Role::Leader)
            .then_some("everybody has caught up with the leader")
    }
}

fn hardening(today: Hardening) -> old::Hardening {
    with_fields!(old::Hardening {}, today, [
        silence_without_belief revoke_demoted_leader announce_on_winning epoch_order
        tail_aware_election prefix_check append_gate candidate_retry persistent_skip empty_floor
        persisted_next_seq recovery_stops_at_hole tag_refresh registry_bound orderly_shutdown
    ])
}

fn config(today: &Config) -> Result<old::Config, String> {
    Ok(with_fields!(old::Config {
        channel: transcode(&today.channel)?,
        bandwidth_class: transcode(&today.bandwidth_class)?,
        storage: same_variant!(today.storage, Storage => old::Storage: Heap Persistent),
        fsync: same_variant!(today.fsync, FsyncPolicy => old::FsyncPolicy: Never EveryAppend),
        on_under_capacity: same_variant!(
            today.on_under_capacity, OnUnderCapacity => old::OnUnderCapacity: Withdraw EvictOldest
        ),
        retention: with_fields!(old::Retention {}, today.retention, [entries bytes age]),
        hardening: hardening(today.hardening),
        planted: old::Planted::default(),
    }, today, [
        node replica_set heartbeat_interval tick_phase checkpoint_threshold segment_bytes
        chunk_bytes_max network_bytes_per_second budget_per_million background_per_million
        high_lane_capacity low_lane_capacity select_after bootstrap
    ]))
}

/// Turns off the fixes and options that are newer than the release. Those without a switch are off
/// as soon as one switch is.
fn without_later_fixes(today: Config) -> Config {
    let hardening = Hardening { entry_bound: false, oversized_grants: false, ..today.hardening };
    Config { hardening, response_bytes_max: RESPONSE_BYTES_MAX, ..today }
        .with_bug(Bug::ForgetsSecondShutdown)
}

fn released(today: Replica) -> Node<old::Replica> {
    let config = config(today.config()).expect("the release reads today's configuration");
    let shadow = Replica::new(without_later_fixes(today.config().clone()));
    Node::released(old::Replica::new(config), shadow)
}

#[test]
fn replicas_pass() {
    for plan in PLANS {
        for mode in [Mode::Hardened, Mode::Faithful] {
            passes(&Mixed::new(Replication::new(plan, mode), released), 100);
        }
    }
}
