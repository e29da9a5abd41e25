//! The membership plane of one node.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use stormglass_machine::{AfterGap, Env, Gap, Input, Machine, NodeId, RequestId, flawed_by};

use super::detector::DetectorOptions;
use super::member_table::{MemberTable, Peer};
use super::message::{
    Delta, DeltaEntry, Digest, DigestEntry, MembershipMessage, MembershipRecord, MembershipRequest,
    MembershipResponse, MembershipTimer,
};
use super::record::{Identity, NodeRecord, SignedRecord};
use super::rounds::partners;
use crate::attestation::Signer;
use crate::life;
use crate::member::MemberId;

/// Rounds without a live member after which a node stops relying on its seeds alone.
const LONELY_ROUNDS: u32 = 3;

/// The options of the membership plane.
#[derive(Clone, Debug)]
pub struct MembershipOptions {
    /// The name of the cluster. Nodes of other clusters are ignored.
    pub cluster: Arc<str>,
    /// The key of the member.
    pub signer: Signer,
    /// The initial record.
    pub record: NodeRecord,
    /// The possible members by node. Records of any others are ignored. Without a directory, every
    /// valid signature makes a member.
    pub directory: Option<BTreeMap<NodeId, MemberId>>,
    /// The nodes to contact when no member is known. If a node stays alone for three rounds, it
    /// contacts the nodes of the directory as well.
    pub seeds: Vec<NodeId>,
    /// Time between two rounds of gossip.
    pub gossip_cadence: Duration,
    /// The options of the failure detector.
    pub detector: DetectorOptions,
    /// Time for which dead members are remembered.
    pub grace: Duration,
    /// Maximal number of records in a message.
    pub records_per_message: usize,
}

/// The membership plane of one node.
#[derive(Clone, Debug)]
pub struct Membership {
    pub(crate) options: MembershipOptions,
    /// The number of this life, also on disk.
    pub(crate) incarnation: u64,
    /// True if unreadable records may have held the number of a later life.
    has_gap: bool,
    heartbeat: u64,
    /// The node's own record, from its start.
    pub(crate) own: Option<Arc<SignedRecord>>,
    /// Number of own records that this process has published.
    published: u64,
    pub(crate) table: MemberTable,
    /// Number of rounds since another member was last alive.
    lonely_rounds: u32,
    #[cfg(feature = "first-release")]
    pub(crate) imitates_first_release: bool,
}

impl Membership {
    /// A node before its start.
    pub fn new(options: MembershipOptions) -> Membership {
        let table = MemberTable::new(options.detector, options.grace);
        Membership {
            options,
            incarnation: 0,
            has_gap: false,
            heartbeat: 0,
            own: None,
            published: 0,
            table,
            lonely_rounds: 0,
            #[cfg(feature = "first-release")]
            imitates_first_release: false,
        }
    }

    /// The number of this life.
    pub fn incarnation(&self) -> u64 {
        self.incarnation
    }

    /// The node's own record, from its start.
    pub fn own(&self) -> Option<&Arc<SignedRecord>> {
        self.own.as_ref()
    }

    /// The options.
    pub fn options(&self) -> &MembershipOptions {
        &self.options
    }

    /// The other members.
    pub fn table(&self) -> &MemberTable {
        &self.table
    }

    /// Grows whenever the view changes.
    #[inline]
    pub fn revision(&self) -> u64 {
        self.table.revision() + self.published
    }

    /// The records of the live members in order, this node included: each member once, in its
    /// latest life.
    #[flawed_by(BlindToItself, DuplicateInView)]
    pub fn view(&self) -> Vec<Arc<SignedRecord>> {
        // The table is in this order. Of several lives of a member, the latest is the last one.
        let mut view: Vec<Arc<SignedRecord>> = Vec::with_capacity(self.table.peers().len() + 1);
        for record in self.table.live().map(Peer::record) {
            match view.last_mut().filter(|last| last.record.node_id == record.record.node_id) {
                Some(earlier) => earlier.clone_from(record),
                None => view.push(record.clone()),
            }
        }
        if let Some(own) = &self.own {
            match view.binary_search_by_key(&own.record.node_id, |other| other.record.node_id) {
                Ok(place) => view[place].clone_from(own),
                Err(place) => view.insert(place, own.clone()),
            }
        }
        view
    }

    fn start(&mut self, env: &mut Env<'_, Self>) {
        self.begin_next_life(env);
        self.heartbeat = 1;
        self.publish(self.options.record.clone(), 1);
        env.set_timer(MembershipTimer::Gossip, self.options.gossip_cadence);
    }

    #[flawed_by(IncarnationFromClock)]
    fn begin_next_life(&mut self, env: &mut Env<'_, Self>) {
        let is_first = self.incarnation == 0 && !self.has_gap;
        #[cfg(feature = "first-release")]
        let is_first = is_first && !self.imitates_first_release;
        let next = match is_first {
            true => life::first(env.rng()),
            false => life::next(self.incarnation, self.has_gap, env.rng()),
        };
        self.begin_life(next, env);
    }

    /// Starts a life. The disk has its number before any other node hears of it.
    fn begin_life(&mut self, incarnation: u64, env: &mut Env<'_, Self>) {
        self.incarnation = incarnation;
        env.checkpoint(MembershipRecord { incarnation });
    }

    fn publish(&mut self, record: NodeRecord, version: u64) {
        let (cluster, signer) = (&self.options.cluster, &self.options.signer);
        let signed = SignedRecord::sign(cluster, self.incarnation, version, record, signer);
        self.own = Some(Arc::new(signed));
        self.published += 1;
    }

    fn gossip(&mut self, env: &mut Env<'_, Self>) {
        env.set_timer(MembershipTimer::Gossip, self.options.gossip_cadence);
        self.heartbeat += 1;
        let node = env.node();
        let others = |mut all: Vec<NodeId>| {
            all.retain(|other| *other != node);
            all
        };
        let (live, mut dead) = (self.table.addresses(true), self.table.addresses(false));
        self.lonely_rounds = if live.is_empty() { self.lonely_rounds.saturating_add(1) } else { 0 };
        if self.searches_directory() {
            let possible = self.options.directory.iter().flat_map(BTreeMap::keys);
            let unknown: Vec<_> = possible.filter(|node| !dead.contains(node)).copied().collect();
            dead.extend(unknown);
        }
        let seeds = others(self.options.seeds.clone());
        for partner in partners(&others(live), &others(dead), &seeds, env.rng()) {
            let (cluster, digest) = (self.options.cluster.clone(), self.digest(env));
            env.send(partner, MembershipMessage::Syn { cluster, digest });
        }
        self.table.evaluate(env.now(), env.wall());
    }

    /// True if the seeds have led to no member for too long. A round contacts only one of them, which
    /// may be a dead one many times in a row.
    fn searches_directory(&self) -> bool {
        #[cfg(feature = "first-release")]
        if self.imitates_first_release {
            return false;
        }
        self.lonely_rounds > LONELY_ROUNDS
    }

    fn receive(&mut self, from: NodeId, message: MembershipMessage, env: &mut Env<'_, Self>) {
        self.heartbeat += 1;
        match message {
            MembershipMessage::Syn { cluster, digest } => {
                if !self.is_own_cluster(&cluster) {
                    env.send(from, MembershipMessage::BadCluster);
                    return;
                }
                self.record_heartbeats(&digest, env);
                let (delta, digest) = (self.delta(&digest, from, env), self.digest(env));
                env.send(from, MembershipMessage::SynAck { digest, delta });
            }
            MembershipMessage::SynAck { digest, delta } => {
                self.record_heartbeats(&digest, env);
                self.learn(delta, env);
                let delta = self.delta(&digest, from, env);
                env.send(from, MembershipMessage::Ack { delta });
            }
            MembershipMessage::Ack { delta } => self.learn(delta, env),
            MembershipMessage::BadCluster => {}
        }
    }

    #[flawed_by(AnyCluster)]
    fn is_own_cluster(&self, cluster: &str) -> bool {
        *cluster == *self.options.cluster
    }

    fn record_heartbeats(&mut self, digest: &Digest, env: &mut Env<'_, Self>) {
        for entry in digest {
            self.table.record_heartbeat(entry.identity, entry.heartbeat, env.now(), env.wall());
        }
    }

    fn digest(&self, env: &Env<'_, Self>) -> Digest {
        let entry = |heartbeat: u64, record: &SignedRecord| DigestEntry {
            identity: record.identity(),
            heartbeat,
            version: record.version,
        };
        let mut digest = Vec::with_capacity(self.table.peers().len() + 1);
        digest.extend(self.own.iter().map(|record| entry(self.heartbeat, record)));
        for peer in self.table.mentioned(env.now()) {
            digest.push(entry(peer.heartbeat(), peer.record()));
        }
        digest
    }

    /// The records that `to` lacks, by its digest: first those of unknown lives, and its own if it
    /// underrates itself.
    fn delta(&self, known: &Digest, to: NodeId, env: &Env<'_, Self>) -> Delta {
        let lag = |heartbeat: u64, record: &SignedRecord| {
            let identity = record.identity();
            let of_member = known.iter().filter(|one| one.identity.member == identity.member);
            let latest = of_member.max_by_key(|one| (one.identity.incarnation, one.version));
            match latest {
                None => Some(u64::MAX),
                Some(one) if one.identity.incarnation < identity.incarnation => Some(u64::MAX),
                Some(one) if one.identity.incarnation > identity.incarnation => None,
                Some(one) if record.record.gossip_addr == to && heartbeat > one.heartbeat => {
                    Some(u64::MAX)
                }
                Some(one) => record.version.checked_sub(one.version).filter(|lag| *lag > 0),
            }
        };
        let own = self.own.iter().map(|record| (self.heartbeat, record));
        let others = self.table.mentioned(env.now()).map(|peer| (peer.heartbeat(), peer.record()));
        let mut unknown = Vec::new();
        own.chain(others).for_each(|(heartbeat, record)| {
            if let Some(lag) = lag(heartbeat, record) {
                unknown.push((lag, DeltaEntry { heartbeat, record: record.clone() }));
            }
        });
        let forgotten = self.forgotten(known, to);
        if unknown.is_empty() && forgotten.is_none() {
            return Delta::new();
        }
        unknown.sort_by_key(|(lag, entry)| (u64::MAX - lag, entry.record.identity()));
        unknown.truncate(self.options.records_per_message);
        let unknown = unknown.into_iter().map(|(_, entry)| entry);
        unknown.chain(forgotten.cloned()).collect()
    }

    /// The record of `to`, if it was forgotten and does not know how long it has lived.
    fn forgotten(&self, known: &Digest, to: NodeId) -> Option<&DeltaEntry> {
        let later = |one: &DigestEntry| self.table.find_forgotten(one.identity, one.heartbeat);
        known.iter().filter_map(later).find(|entry| entry.record.record.gossip_addr == to)
    }

    fn learn(&mut self, delta: Delta, env: &mut Env<'_, Self>) {
        for DeltaEntry { heartbeat, record } in delta {
            let Identity { member, .. } = record.identity();
            if member == self.options.record.node_id {
                self.learn_own_record(heartbeat, &record, env);
                continue;
            }
            if self.table.is_news(&record, heartbeat) && self.believes(&record) {
                self.table.learn(record, heartbeat, env.now(), env.wall());
            }
        }
    }

    /// True if a record is about a possible member, and signed by it.
    #[flawed_by(StrangersRecords, AnyCluster)]
    fn believes(&self, record: &SignedRecord) -> bool {
        self.may_be_member(&record.record) && record.is_genuine(&self.options.cluster)
    }

    pub(crate) fn may_be_member(&self, record: &NodeRecord) -> bool {
        let directory = self.options.directory.as_ref();
        directory.is_none_or(|all| all.get(&record.gossip_addr) == Some(&record.node_id))
    }

    /// Starts a life later than any known one if others know more of this node than it does: its
    /// disk was replaced. Lives that only unreachable members know may be later still.
    #[flawed_by(IncarnationFromClock)]
    fn learn_own_record(&mut self, heartbeat: u64, record: &SignedRecord, env: &mut Env<'_, Self>) {
        let version = self.own.as_ref().map_or(0, |own| own.version);
        let of_record = (record.incarnation, record.version) > (self.incarnation, version);
        let of_heartbeat = record.incarnation == self.incarnation && heartbeat > self.heartbeat;
        let is_ahead = of_record || of_heartbeat;
        if !is_ahead || !record.is_genuine(&self.options.cluster) {
            return;
        }
        let may_have_gap = true;
        #[cfg(feature = "first-release")]
        let may_have_gap = may_have_gap && !self.imitates_first_release;
        self.begin_life(life::next(record.incarnation, may_have_gap, env.rng()), env);
        let own = self.own.as_ref().map_or(&self.options.record, |own| &own.record);
        self.publish(own.clone(), 1);
    }

    fn answer(&mut self, id: RequestId, request: MembershipRequest, env: &mut Env<'_, Self>) {
        let response = match request {
            MembershipRequest::View => MembershipResponse::View(self.view()),
            MembershipRequest::Publish(record) => self.update_record(*record),
        };
        env.respond(id, response);
    }

    /// Replaces the node's own record if the new one differs.
    pub fn update_record(&mut self, record: NodeRecord) -> MembershipResponse {
        if record.node_id != self.options.record.node_id {
            return MembershipResponse::NotYours;
        }
        let own = self.own.as_ref();
        let mut version = own.map_or(0, |own| own.version);
        if own.is_none_or(|own| own.record != record) {
            version += 1;
            self.publish(record, version);
        }
        MembershipResponse::Published { version }
    }

    /// The former name of [`update_record`](Membership::update_record).
    #[doc(hidden)]
    pub fn say(&mut self, record: NodeRecord) -> MembershipResponse {
        self.update_record(record)
    }
}

impl Machine for Membership {
    type Message = MembershipMessage;
    type Request = MembershipRequest;
    type Response = MembershipResponse;
    type Timer = MembershipTimer;
    type Record = MembershipRecord;

    fn restore(&mut self, record: MembershipRecord) {
        self.incarnation = record.incarnation;
    }

    /// A node that has lost the number of its life draws one that is probably unused, and learns of
    /// later lives from the others.
    fn restore_gap(&mut self, _gap: Gap) -> AfterGap {
        self.has_gap = true;
        AfterGap::Continue
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => self.start(env),
            Input::Timer(MembershipTimer::Gossip) => self.gossip(env),
            Input::Message { from, message } => self.receive(from, message, env),
            Input::Request { id, request } => self.answer(id, request, env),
        }
    }

    fn state(&self) -> &'static str {
        match self.table.live().next() {
            Some(_) => "Together",
            None => "Alone",
        }
    }
}
