//! Settings, options, requests and forged messages.

use std::sync::Arc;
use std::time::Duration;

use stormglass_fabric::Planted;
use stormglass_fabric::membership::{
    DeltaEntry, DetectorOptions, MembershipMessage, MembershipOptions, MembershipRequest,
};
use stormglass_fabric::roles::NodeRole;
use stormglass_fabric::strategy::FabricStrategy;
use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::{Asked, Faults, Settings};

use super::super::members::{plain_record, signer};

const STORM: Duration = Duration::from_secs(8);
/// Longer than the time limit of the properties.
const CALM: Duration = Duration::from_secs(6);
/// Short enough for a member to be forgotten and to return within the fault phase.
const GRACE: Duration = Duration::from_secs(3);
/// Number of slots of a member.
const SLOTS: u32 = 8;

/// The settings of a scenario with these faults.
pub fn settings(faults: Faults) -> Settings {
    Settings {
        latency: Duration::from_millis(5),
        flush: Duration::from_millis(2),
        storm: STORM,
        calm: CALM,
        max_events: 60_000,
        restart: Duration::from_millis(200),
        // Clock steps of a minute, since nothing depends on the time of day.
        faults: Faults { clock_step: Duration::from_secs(60), ..faults },
        ..Settings::default()
    }
}

/// True if the node belongs to another cluster.
pub fn is_stranger(node: NodeId, count: u32) -> bool {
    count >= 4 && node.0 == count - 1
}

/// The options of a node. The first two nodes are the seeds.
pub fn options(node: NodeId, count: u32, planted: Planted) -> MembershipOptions {
    let config = FabricStrategy::homelab().membership;
    MembershipOptions {
        cluster: Arc::from(if is_stranger(node, count) { "another" } else { "this" }),
        record: plain_record(node, SLOTS),
        signer: signer(node),
        directory: None,
        seeds: vec![NodeId(0), NodeId(1)],
        gossip_cadence: config.gossip_cadence(),
        detector: DetectorOptions { planted, ..DetectorOptions::new(&config) },
        grace: GRACE,
        records_per_message: 4,
    }
}

/// In half of the seeds, some nodes publish new records.
pub fn operators(count: u32, dice: &mut Rng, asked: &mut Vec<Asked<MembershipRequest>>) {
    if dice.per_million(500_000) {
        return;
    }
    for _ in 0..dice.within(1..=6) {
        let node = NodeId(dice.below(count.into()) as u32);
        let mut record = plain_record(node, SLOTS);
        if dice.per_million(500_000) {
            record.roles.insert(NodeRole::Worker);
        }
        record.p99_ms = Some(dice.below(10) as u32);
        let at = Duration::from_millis(dice.below(STORM.as_millis() as u64));
        let request = MembershipRequest::Publish(Box::new(record));
        asked.push(Asked { client: 0, at, node, request });
    }
}

/// Simpler versions of a request, for the shrinker.
pub fn simpler(request: &MembershipRequest) -> Vec<MembershipRequest> {
    match request {
        MembershipRequest::View => Vec::new(),
        MembershipRequest::Publish(_) => vec![MembershipRequest::View],
    }
}

/// Forges a record in a message: its member is in quarantine, in this life or a later one. Only the
/// member itself could sign that.
pub fn forge(message: &MembershipMessage, value: u64) -> Option<MembershipMessage> {
    let mut message = message.clone();
    let delta = match &mut message {
        MembershipMessage::SynAck { delta, .. } | MembershipMessage::Ack { delta } => delta,
        MembershipMessage::Syn { .. } | MembershipMessage::BadCluster => return None,
    };
    let chosen = (value / 4) as usize % delta.len().max(1);
    let entry: &mut DeltaEntry = delta.get_mut(chosen)?;
    let mut lie = (*entry.record).clone();
    lie.record.roles.insert(NodeRole::Quarantined);
    lie.version += value % 2;
    lie.incarnation += value / 2 % 2;
    entry.record = Arc::new(lie);
    Some(message)
}
