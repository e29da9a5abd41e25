//! The scenarios `fabric-*`.

use released_fabric as old;
use released_fabric::attestation::Signer;
use stormglass_fabric::membership::{Membership, MembershipOptions, MembershipTimer};
use stormglass_fabric::node::{FabricNode, FabricOptions, FabricTimer};
use stormglass_fabric::{Bug, Planted};
use stormglass_fabric_scenarios::{Fabric, Gossip, PLANS};

use crate::mixed::Mixed;
use crate::node::Node;
use crate::raft;
use crate::released::{Release, transcode};
use crate::search::{first_failure, passes};

type OldMember = old::membership::Membership;
type OldNode = old::node::FabricNode;

impl Release for OldMember {
    type Today = Membership;

    fn timer(timer: Self::Timer) -> MembershipTimer {
        same_variant!(timer, old::membership::MembershipTimer => MembershipTimer: Gossip)
    }
}

impl Release for OldNode {
    type Today = FabricNode;

    fn timer(timer: Self::Timer) -> FabricTimer {
        use old::node::FabricTimer as Old;
        use stormglass_fabric::content::ContentTimer;
        match timer {
            Old::Membership(timer) => FabricTimer::Membership(OldMember::timer(timer)),
            Old::Content(timer) => FabricTimer::Content(
                same_variant!(timer, old::content::ContentTimer => ContentTimer: Sync Collect),
            ),
            Old::Consensus(timer) => FabricTimer::Consensus(raft::Old::timer(timer)),
            Old::Reconcile => FabricTimer::Reconcile,
            Old::Seal => FabricTimer::Seal,
        }
    }
}

/// The same bugs in the release: none, one, or all defects of the original.
fn planted(today: Planted) -> old::Planted {
    if today == Planted::compatible() {
        return old::Planted::compatible();
    }
    let name = Bug::ALL.iter().find(|bug| today.has(**bug)).map(|bug| bug.name());
    let bug = old::Bug::ALL.iter().find(|bug| Some(bug.name()) == name);
    bug.copied().map(old::Planted::new).unwrap_or_default()
}

fn member_options(today: &MembershipOptions) -> Result<old::membership::MembershipOptions, String> {
    let detector = with_fields!(old::membership::DetectorOptions {
        phi_threshold: transcode(&today.detector.phi_threshold)?,
        planted: planted(today.detector.planted),
    }, today.detector, [expected_interval interval_max failsafe]);
    Ok(with_fields!(old::membership::MembershipOptions {
        signer: Signer::stand_in(today.record.gossip_addr.0),
        record: transcode(&today.record)?,
        directory: transcode(&today.directory)?,
        detector: detector,
    }, today, [cluster seeds gossip_cadence grace records_per_message]))
}

fn node_options(today: &FabricOptions) -> Result<old::node::FabricOptions, String> {
    Ok(with_fields!(old::node::FabricOptions {
        strategy: transcode(&today.strategy)?,
        signer: Signer::stand_in(today.node().0),
        record: transcode(&today.record)?,
        directory: transcode(&today.directory)?,
        operators: transcode(&today.operators)?,
        topology: transcode(&today.topology)?,
        target: today.target.map(|target| with_fields!(old::reconciliation::Target {}, target, [
            api_servers etcd_replicas schedulers controller_managers
        ])),
        planted: planted(today.planted),
    }, today, [cluster voters seeds entries_per_message blob_bytes_max grace]))
}

fn member(mut today: Membership) -> Node<OldMember> {
    today.imitate_first_release();
    let options = member_options(today.options()).expect("the release reads today's options");
    Node::released(OldMember::new(options), today)
}

fn node(mut today: FabricNode) -> Node<OldNode> {
    today.imitate_first_release();
    let options = node_options(today.options()).expect("the release reads today's options");
    Node::released(OldNode::new(options), today)
}

#[test]
fn members_pass() {
    for scenario in [Gossip::new(None), Gossip::compatible()] {
        passes(&Mixed::new(scenario, member), 100);
    }
}

#[test]
fn composed_nodes_pass() {
    for plan in PLANS {
        passes(&Mixed::new(Fabric::new(plan, None), node), 20);
    }
}

#[test]
fn the_properties_find_bugs_in_released_nodes() {
    for bug in [Bug::HashUnverified, Bug::NeverCollects] {
        let plan = PLANS.into_iter().find(|plan| plan.bugs.contains(&bug)).expect("a plan has it");
        let failure = first_failure(&Mixed::new(Fabric::new(plan, Some(bug)), node));
        assert!(failure.property.starts_with(bug.expected()), "{failure:?}");
    }
}
