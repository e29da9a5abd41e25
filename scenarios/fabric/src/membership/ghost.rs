use std::collections::BTreeMap;
use std::sync::Arc;

use stormglass_fabric::MemberId;
use stormglass_fabric::membership::{
    Identity, Membership, MembershipTimer, Peer, SignedRecord, Standing,
};
use stormglass_machine::{Input, NodeId};
use stormglass_simulator::{Cluster, Event};

use super::super::members::name;
use super::arrivals::{Arrivals, Rule};

/// Records by the member's life and their version. After the loss of its disk, a node may publish another record
/// for the same life.
type Published = BTreeMap<(Identity, u64), Vec<Arc<SignedRecord>>>;

fn is_published(published: &Published, record: &Arc<SignedRecord>) -> bool {
    let known = published.get(&(record.identity(), record.version));
    known.is_some_and(|known| known.iter().any(|one| Arc::ptr_eq(one, record) || one == record))
}

/// The state of the checkers.
#[derive(Clone, Default)]
pub struct Ghost {
    /// All records that members have published.
    published: Published,
    nodes: BTreeMap<NodeId, Memory>,
    /// The last incarnation of each node before its present process.
    former: BTreeMap<NodeId, u64>,
    deaths: u64,
    forgotten: u64,
    lives_of_one_number: u64,
    unjustified: u64,
}

/// The knowledge of one process.
#[derive(Clone, Default)]
struct Memory {
    /// True if the last input was a round of gossip, which updates the status of all members.
    is_round: bool,
    /// The incarnation, from the first step on.
    incarnation: Option<u64>,
    /// True if the last step has started another life.
    is_overtaken: bool,
    known: BTreeMap<Identity, Known>,
    /// The latest forgotten life of each member, with its last heartbeat.
    gone: BTreeMap<MemberId, (u64, u64)>,
    /// Violations in the last step, by property.
    wrong: Vec<(&'static str, String)>,
}

/// One life of a member, as this process knows it.
#[derive(Clone)]
struct Known {
    heartbeat: u64,
    record: Arc<SignedRecord>,
    standing: Standing,
    arrivals: Arrivals,
    /// Number of intervals in the node's own detector before the step.
    intervals: usize,
}

/// Every known record was published by its member.
pub const NO_INVENTION: &str = "M-S2: what is shown for a member, that member has published";
pub const GROWS: &str = "M-S3: versions and signs of life only grow";
/// The status of a member follows from its heartbeats.
pub const JUSTIFIED: &str = "M-S6: whoever is dead is dead for a reason";
pub const NO_RESURRECTION: &str = "M-S7: who was forgotten comes back by a later sign of life only";

impl Ghost {
    /// Number of members that were found dead.
    pub fn deaths(&self) -> u64 {
        self.deaths
    }

    /// Number of forgotten lives.
    pub fn forgotten(&self) -> u64 {
        self.forgotten
    }

    /// Number of processes with the incarnation of an earlier one.
    pub fn lives_of_one_number(&self) -> u64 {
        self.lives_of_one_number
    }

    /// Number of times that a member's status did not follow from its heartbeats.
    pub fn unjustified(&self) -> u64 {
        self.unjustified
    }

    /// True if the member that it describes has published this record.
    pub fn is_published(&self, record: &Arc<SignedRecord>) -> bool {
        is_published(&self.published, record)
    }

    /// True if the last step of the node has started another life without a restart.
    pub fn is_overtaken(&self, node: NodeId) -> bool {
        self.nodes.get(&node).is_some_and(|memory| memory.is_overtaken)
    }

    /// The violation of a property in the last step of a node.
    pub fn against(&self, node: NodeId, judge: &'static str) -> Option<&str> {
        let wrong = &self.nodes.get(&node)?.wrong;
        wrong.iter().find(|(name, _)| *name == judge).map(|(_, detail)| detail.as_str())
    }

    /// Updates the state after an event.
    pub fn observe(&mut self, cluster: &Cluster<Membership>, event: Event<'_, Membership>) {
        match event {
            Event::Started { node } => {
                let before = self.nodes.insert(node, Memory::default());
                let life = before.and_then(|memory| memory.incarnation);
                self.former.extend(life.map(|life| (node, life)));
            }
            Event::Input { node, input } => {
                let memory = self.nodes.entry(node).or_default();
                memory.is_round = matches!(input, Input::Timer(MembershipTimer::Gossip));
            }
            Event::Stepped { node, .. } => self.stepped(cluster, node),
            _ => {}
        }
    }

    fn stepped(&mut self, cluster: &Cluster<Membership>, node: NodeId) {
        let machine = cluster.machine(node);
        if let Some(own) = machine.own() {
            let name = (own.identity(), own.version);
            let all = self.published.entry(name).or_default();
            if all.last().is_none_or(|last| !Arc::ptr_eq(last, own)) {
                all.push(own.clone());
            }
        }
        let memory = self.nodes.entry(node).or_default();
        memory.wrong.clear();
        let before = memory.incarnation.replace(machine.incarnation());
        memory.is_overtaken = before.is_some_and(|before| before != machine.incarnation());
        if before.is_none() && self.former.get(&node) == Some(&machine.incarnation()) {
            self.lives_of_one_number += 1;
        }
        let peers = machine.table().peers();
        let lost: Vec<_> =
            memory.known.keys().filter(|one| !peers.contains_key(one)).copied().collect();
        for identity in lost {
            self.forgotten += 1;
            memory.give_up(identity);
        }
        let now = cluster.clock(node);
        let options = &machine.options().detector;
        let rule = Rule {
            threshold_per_million: options.phi_threshold.per_million().into(),
            expected: options.expected_interval,
            failsafe: options.failsafe,
        };
        for (identity, peer) in peers {
            let is_news = memory.meet(*identity, peer);
            let known = memory.known.get_mut(identity).expect("it was just met");
            let is_same = !is_news && Arc::ptr_eq(&known.record, peer.record());
            if !is_same && !is_published(&self.published, peer.record()) {
                let roles = &peer.record().record.roles;
                let detail = format!(
                    "node {node} shows the roles {roles:?} for {}, which never published \
                     this record",
                    describe(*identity)
                );
                memory.wrong.push((NO_INVENTION, detail));
            }
            if !is_news && peer.heartbeat() > known.heartbeat {
                known.arrivals.hear(now);
            }
            let is_live = peer.standing() == Standing::Live;
            if memory.is_round && known.arrivals.is_alive(now, &rule) != is_live {
                let detail = format!(
                    "node {node} takes {} for {} {}; its detector used {} intervals",
                    name(identity.member),
                    if is_live { "alive" } else { "dead" },
                    known.arrivals.describe(now, &rule),
                    known.intervals
                );
                memory.wrong.push((JUSTIFIED, detail));
                self.unjustified += 1;
            }
            if known.standing == Standing::Live && !is_live {
                self.deaths += 1;
                known.arrivals.forget();
            }
            known.heartbeat = peer.heartbeat();
            if !is_same {
                known.record.clone_from(peer.record());
            }
            known.standing = peer.standing();
            known.intervals = peer.detector().intervals();
        }
    }
}

fn describe(identity: Identity) -> String {
    format!("{} (life {})", name(identity.member), identity.incarnation)
}

impl Memory {
    fn give_up(&mut self, identity: Identity) {
        let Some(known) = self.known.remove(&identity) else { return };
        let last = self.gone.entry(identity.member).or_default();
        *last = (*last).max((identity.incarnation, known.heartbeat));
    }

    /// Records a new life and checks it. True if it is new.
    fn meet(&mut self, identity: Identity, peer: &Peer) -> bool {
        if let Some(known) = self.known.get(&identity) {
            if peer.heartbeat() < known.heartbeat || peer.record().version < known.record.version {
                let detail = format!(
                    "the record of {} goes from version {} to {}, and its heartbeat from {} to {}",
                    describe(identity),
                    known.record.version,
                    peer.record().version,
                    known.heartbeat,
                    peer.heartbeat()
                );
                self.wrong.push((GROWS, detail));
            }
            return false;
        }
        let (heartbeat, record) = (peer.heartbeat(), peer.record().clone());
        let gone = self.gone.get(&identity.member);
        if let Some(last) = gone.filter(|last| (identity.incarnation, heartbeat) <= **last) {
            let detail = format!(
                "{} is back with heartbeat {heartbeat}, but was forgotten in life {} at \
                 heartbeat {}",
                describe(identity),
                last.0,
                last.1
            );
            self.wrong.push((NO_RESURRECTION, detail));
        }
        let (standing, arrivals) = (peer.standing(), Arrivals::default());
        self.known.insert(identity, Known { heartbeat, record, standing, arrivals, intervals: 0 });
        true
    }
}
