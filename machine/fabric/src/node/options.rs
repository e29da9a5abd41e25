use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use stormglass_machine::{NodeId, flawed_by};
use stormglass_raft::Options;

use crate::attestation::{Seals, Signer};
use crate::bug::Planted;
use crate::content::ContentOptions;
use crate::member::MemberId;
use crate::membership::{DetectorOptions, MembershipOptions, NodeRecord};
use crate::placement::Placer;
use crate::reconciliation::{
    ControllerOptions, Formation, Placing, Policies, Replacement, Target, Topology,
};
use crate::strategy::FabricStrategy;

/// The options of a node.
#[derive(Clone, Debug)]
pub struct FabricOptions {
    /// The configuration of the fabric.
    pub strategy: FabricStrategy,
    /// The name of the cluster.
    pub cluster: Arc<str>,
    /// The key of the member.
    pub signer: Signer,
    /// The initial record of the member. Its gossip address is the node itself.
    pub record: NodeRecord,
    /// The possible members by node. Records of any others are ignored.
    pub directory: BTreeMap<NodeId, MemberId>,
    /// The initial voters.
    pub voters: Vec<NodeId>,
    /// The nodes to contact first when no member is known.
    pub seeds: Vec<NodeId>,
    /// The keys of the operators.
    pub operators: BTreeSet<MemberId>,
    /// The topology to keep, if any.
    pub topology: Option<Topology>,
    /// Number of holders of each role, if failed holders are to be replaced.
    pub target: Option<Target>,
    /// Maximal number of log entries in a message.
    pub entries_per_message: usize,
    /// Maximal size of a blob.
    pub blob_bytes_max: usize,
    /// Time for which dead members are remembered.
    pub grace: Duration,
    /// The planted bugs.
    pub planted: Planted,
}

/// Maximal number of commands that one tick proposes.
const COMMANDS_PER_TICK: usize = 16;
/// Maximal number of member records in a message.
const RECORDS_PER_MESSAGE: usize = 64;

/// Shortest interval of a timer, even if the strategy says zero: a timer that is always due would
/// never stop firing.
const SHORTEST: Duration = Duration::from_millis(1);

impl FabricOptions {
    /// The node itself.
    pub fn node(&self) -> NodeId {
        self.record.gossip_addr
    }

    /// The options of the consensus.
    pub fn consensus(&self) -> Options {
        let config = &self.strategy.consensus;
        let mut options = Options::new(self.node(), self.voters.clone());
        options.election_timeout = config.election_timeout();
        options.heartbeat_interval = config.heartbeat_interval();
        options.lease_duration = Some(options.lease_duration_max());
        options.entries_per_message = self.entries_per_message;
        options.snapshot_threshold = config.snapshot_interval_entries().max(1).into();
        options.planted = self.planted.of_consensus();
        options
    }

    pub(super) fn membership(&self) -> MembershipOptions {
        let config = &self.strategy.membership;
        MembershipOptions {
            cluster: self.cluster.clone(),
            signer: self.signer.clone(),
            record: self.record.clone(),
            directory: Some(self.directory.clone()),
            seeds: self.seeds.clone(),
            gossip_cadence: config.gossip_cadence().max(SHORTEST),
            detector: DetectorOptions { planted: self.planted, ..DetectorOptions::new(config) },
            grace: self.grace,
            records_per_message: RECORDS_PER_MESSAGE,
        }
    }

    pub(super) fn content(&self) -> ContentOptions {
        let config = &self.strategy.content;
        ContentOptions {
            peers: Vec::new(),
            sync_cadence: Duration::from_millis(config.sync_cadence_ms.into()).max(SHORTEST),
            retention: Duration::from_millis(config.gc_retention_ms.into()),
            blob_bytes_max: self.blob_bytes_max,
            planted: self.planted,
        }
    }

    pub(super) fn seals(&self) -> Seals {
        let needed = self.strategy.attestation.require_operator_signature;
        Seals::new(needed, self.operators.clone())
    }

    /// Time between two reconciliations; never zero.
    #[flawed_by(ZeroCadence)]
    pub(super) fn cadence(&self) -> Duration {
        self.strategy.reconciliation.as_duration()
    }

    pub(super) fn seal_interval(&self) -> Duration {
        Duration::from_millis(self.strategy.attestation.seal_interval_ms.into()).max(SHORTEST)
    }

    /// The options of the controller. A proposal may take as long as an election, and a member
    /// whose roles have changed is left alone for one round.
    pub fn controller(&self) -> ControllerOptions {
        let planted = self.planted;
        let placer = Placer { policy: self.strategy.placement.clone(), planted };
        ControllerOptions {
            policies: Policies {
                formation: self.topology.map(|topology| Formation { topology, planted }),
                replacement: self.target.map(|target| Replacement { target, planted }),
                placing: Some(Placing { placer }),
            },
            commands_per_tick: COMMANDS_PER_TICK,
            damping: self.strategy.reconciliation.as_duration(),
            deadline: *self.strategy.consensus.election_timeout().end(),
            planted,
        }
    }
}
