use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use stormglass_fabric::MemberId;
use stormglass_fabric::membership::{
    Identity, Membership, MembershipTimer, Peer, SignedRecord, Standing,
};
use stormglass_machine::{Input, NodeId, Time};
use stormglass_simulator::{Cluster, Event};

use super::super::members::name;
use super::arrivals::{Arrivals, Rule};
use super::strict;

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
    nodes: Vec<Memory>,
    /// True if the last step has changed what a view is made of, or has violated a property.
    needs_check: bool,
    /// The last incarnation of each node before its present process.
    former: BTreeMap<NodeId, u64>,
    deaths: u64,
    forgotten: u64,
    lives_of_one_number: u64,
    unjustified: u64,
    /// Empty unless the strict rules apply.
    pub(super) strict: Vec<strict::Memory>,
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
    own: Option<Arc<SignedRecord>>,
    /// The other members, in the order of the node's table.
    known: Vec<Known>,
    /// The view after its last change, with its revision.
    view: (Vec<Arc<SignedRecord>>, u64),
    /// The latest forgotten life of each member, with its last heartbeat.
    gone: BTreeMap<MemberId, (u64, u64)>,
    /// Violations in the last step, by property.
    wrong: Vec<(&'static str, String)>,
}

/// One life of a member, as this process knows it.
#[derive(Clone)]
struct Known {
    identity: Identity,
    heartbeat: u64,
    record: Arc<SignedRecord>,
    is_live: bool,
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
        self.nodes.get(node.index()).is_some_and(|memory| memory.is_overtaken)
    }

    /// The violation of a property in the last step of a node.
    pub fn against(&self, node: NodeId, judge: &'static str) -> Option<&str> {
        let wrong = &self.nodes.get(node.index())?.wrong;
        wrong.iter().find(|(name, _)| *name == judge).map(|(_, detail)| detail.as_str())
    }

    /// Records a violation in the last step of a node.
    pub fn report(&mut self, node: NodeId, judge: &'static str, detail: String) {
        self.nodes[node.index()].wrong.push((judge, detail));
        self.needs_check = true;
    }

    /// True if the last step may have violated a property.
    pub fn needs_check(&self) -> bool {
        self.needs_check
    }

    /// Updates the state after an event.
    #[inline(always)]
    pub fn observe(&mut self, cluster: &Cluster<Membership>, event: Event<'_, Membership>) {
        match event {
            Event::Started { node } => self.started(cluster, node),
            Event::Input { node, input } => {
                let is_round = matches!(input, Input::Timer(MembershipTimer::Gossip));
                self.nodes[node.index()].is_round = is_round;
            }
            Event::Stepped { node, .. } => self.stepped(cluster, node),
            _ => {}
        }
    }

    fn started(&mut self, cluster: &Cluster<Membership>, node: NodeId) {
        self.nodes.resize_with(cluster.count() as usize, Memory::default);
        let before = mem::take(&mut self.nodes[node.index()]);
        self.former.extend(before.incarnation.map(|life| (node, life)));
    }

    fn stepped(&mut self, cluster: &Cluster<Membership>, node: NodeId) {
        let machine = cluster.machine(node);
        self.nodes[node.index()].wrong.clear();
        let has_published = self.update_own(machine, node);
        let has_other_members = self.update_members(machine, node);
        let has_other_peers = self.update_peers(machine, node, cluster.clock(node));
        let is_changed = has_published || has_other_members || has_other_peers;
        let memory = &mut self.nodes[node.index()];
        if is_changed {
            memory.check_revision(machine, node);
        }
        self.needs_check = is_changed || !memory.wrong.is_empty();
    }

    /// Records the life and the record of the node itself. True if the record is another one.
    fn update_own(&mut self, machine: &Membership, node: NodeId) -> bool {
        let memory = &mut self.nodes[node.index()];
        let before = memory.incarnation.replace(machine.incarnation());
        memory.is_overtaken = before.is_some_and(|before| before != machine.incarnation());
        if before.is_none() && self.former.get(&node) == Some(&machine.incarnation()) {
            self.lives_of_one_number += 1;
        }
        let Some(own) = machine.own() else { return true };
        if memory.own.as_ref().is_some_and(|known| Arc::ptr_eq(known, own)) {
            return false;
        }
        memory.own = Some(own.clone());
        self.published.entry((own.identity(), own.version)).or_default().push(own.clone());
        true
    }

    /// Records the lives that have entered or left the table. True if there are any.
    fn update_members(&mut self, machine: &Membership, node: NodeId) -> bool {
        let (memory, peers) = (&mut self.nodes[node.index()], machine.table().peers());
        let mut pairs = memory.known.iter().zip(peers.keys());
        if memory.known.len() == peers.len() && pairs.all(|(known, id)| known.identity == *id) {
            return false;
        }
        for lost in memory.known.extract_if(.., |known| !peers.contains_key(&known.identity)) {
            self.forgotten += 1;
            let last = memory.gone.entry(lost.identity.member).or_default();
            *last = (*last).max((lost.identity.incarnation, lost.heartbeat));
        }
        for (place, (identity, peer)) in peers.iter().enumerate() {
            if memory.known.get(place).is_none_or(|known| known.identity != *identity) {
                memory.meet(place, *identity, peer);
                memory.wrong.extend(invention(&self.published, node, *identity, peer));
            }
        }
        true
    }

    /// Checks the known members. True if the record or the status of one has changed.
    fn update_peers(&mut self, machine: &Membership, node: NodeId, now: Time) -> bool {
        let Memory { known, wrong, is_round, .. } = &mut self.nodes[node.index()];
        let options = &machine.options().detector;
        let rule = is_round.then(|| Rule {
            threshold_per_million: options.phi_threshold.per_million().into(),
            expected: options.expected_interval,
            failsafe: options.failsafe,
        });
        let mut is_changed = false;
        for (known, peer) in known.iter_mut().zip(machine.table().peers().values()) {
            if peer.heartbeat() < known.heartbeat || peer.record().version < known.record.version {
                wrong.push((GROWS, known.describe_decrease(peer)));
            }
            if !Arc::ptr_eq(&known.record, peer.record()) {
                wrong.extend(invention(&self.published, node, known.identity, peer));
                known.record.clone_from(peer.record());
                is_changed = true;
            }
            if peer.heartbeat() > known.heartbeat {
                known.arrivals.hear(now);
            }
            let is_live = peer.standing() == Standing::Live;
            if let Some(rule) = &rule
                && known.arrivals.is_alive(now, rule) != is_live
            {
                let detail = format!(
                    "node {node} takes {} for {} {}; its detector used {} intervals",
                    name(known.identity.member),
                    if is_live { "alive" } else { "dead" },
                    known.arrivals.describe(now, rule),
                    known.intervals
                );
                wrong.push((JUSTIFIED, detail));
                self.unjustified += 1;
            }
            if known.is_live && !is_live {
                self.deaths += 1;
                known.arrivals.forget();
            }
            is_changed |= known.is_live != is_live;
            (known.heartbeat, known.is_live) = (peer.heartbeat(), is_live);
            known.intervals = peer.detector().intervals();
        }
        is_changed
    }
}

/// The violation, if the member has not published the record that a node shows for it.
fn invention(
    published: &Published,
    node: NodeId,
    identity: Identity,
    peer: &Peer,
) -> Option<(&'static str, String)> {
    (!is_published(published, peer.record())).then(|| {
        let (roles, whose) = (&peer.record().record.roles, describe(identity));
        let detail = format!(
            "node {node} shows the roles {roles:?} for {whose}, which never published this record"
        );
        (NO_INVENTION, detail)
    })
}

fn describe(identity: Identity) -> String {
    format!("{} (life {})", name(identity.member), identity.incarnation)
}

impl Known {
    #[cold]
    fn describe_decrease(&self, peer: &Peer) -> String {
        format!(
            "the record of {} goes from version {} to {}, and its heartbeat from {} to {}",
            describe(self.identity),
            self.record.version,
            peer.record().version,
            self.heartbeat,
            peer.heartbeat()
        )
    }
}

impl Memory {
    /// Checks that the revision has grown if the view has changed.
    fn check_revision(&mut self, machine: &Membership, node: NodeId) {
        let (view, revision) = mem::replace(&mut self.view, (machine.view(), machine.revision()));
        if machine.revision() <= revision && view != self.view.0 {
            let detail = format!(
                "the view of node {node} changes, and its revision goes from {revision} to {}",
                machine.revision()
            );
            self.wrong.push((GROWS, detail));
        }
    }

    /// Records a new life and checks it.
    fn meet(&mut self, place: usize, identity: Identity, peer: &Peer) {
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
        let (is_live, arrivals) = (peer.standing() == Standing::Live, Arrivals::default());
        let known = Known { identity, heartbeat, record, is_live, arrivals, intervals: 0 };
        self.known.insert(place, known);
    }
}
