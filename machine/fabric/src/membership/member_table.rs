//! The other members as a node knows them.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use stormglass_machine::{NodeId, Time, flawed_by};

use super::detector::{Detector, DetectorOptions};
use super::message::DeltaEntry;
use super::record::{Identity, SignedRecord};
use crate::member::MemberId;

/// Maximal number of known members. Further ones are ignored until one is forgotten.
pub const MEMBERS_MAX: usize = 4096;
/// Maximal number of remembered former members.
const FORGOTTEN_MAX: usize = 500;

/// The status of a member.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Standing {
    /// Too few heartbeats so far.
    Probation {
        /// Time of its first heartbeat.
        since: Time,
    },
    /// Alive.
    Live,
    /// Silent after having been alive.
    Dead {
        /// Time at which the silence was noticed.
        since: Time,
    },
}

/// A member in one of its lives, as this node knows it.
#[derive(Clone, Debug)]
pub struct Peer {
    pub(super) heartbeat: u64,
    pub(super) record: Arc<SignedRecord>,
    pub(crate) detector: Detector,
    pub(super) standing: Standing,
}

impl Peer {
    /// The last known heartbeat.
    pub fn heartbeat(&self) -> u64 {
        self.heartbeat
    }

    /// Its record.
    pub fn record(&self) -> &Arc<SignedRecord> {
        &self.record
    }

    /// Its status.
    pub fn standing(&self) -> Standing {
        self.standing
    }

    /// Its failure detector.
    pub fn detector(&self) -> &Detector {
        &self.detector
    }

    /// Start of the time in which it was not alive, unless it is.
    fn silent_since(&self) -> Option<Time> {
        match self.standing {
            Standing::Live => None,
            Standing::Probation { since } | Standing::Dead { since } => Some(since),
        }
    }
}

/// The other members, each in its latest life.
#[derive(Clone, Debug)]
pub struct MemberTable {
    pub(crate) options: DetectorOptions,
    /// Time for which the dead are remembered. Gossip mentions them for half as long.
    grace: Duration,
    pub(crate) peers: BTreeMap<Identity, Peer>,
    /// Former members in their last lives, oldest first.
    forgotten: VecDeque<DeltaEntry>,
    /// Grows whenever a member appears, disappears or changes its record.
    revision: u64,
}

impl MemberTable {
    /// An empty table.
    pub fn new(options: DetectorOptions, grace: Duration) -> MemberTable {
        let (peers, forgotten) = (BTreeMap::new(), VecDeque::new());
        MemberTable { options, grace, peers, forgotten, revision: 0 }
    }

    /// All known members by identity.
    pub fn peers(&self) -> &BTreeMap<Identity, Peer> {
        &self.peers
    }

    /// Grows whenever the view changes.
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// Notes the heartbeat of a known member, unless a later one is known.
    #[inline]
    pub(super) fn record_heartbeat(
        &mut self,
        identity: Identity,
        heartbeat: u64,
        now: Time,
        wall: Time,
    ) {
        if let Some(peer) = self.peers.get_mut(&identity)
            && heartbeat > peer.heartbeat
        {
            peer.heartbeat = heartbeat;
            peer.detector.arrival(now, wall, &self.options);
        }
    }

    /// True if a record is newer than the known one, or of an unknown life.
    #[flawed_by(OldRecordReturns)]
    pub(super) fn is_news(&self, record: &SignedRecord, heartbeat: u64) -> bool {
        match self.peers.get(&record.identity()) {
            Some(peer) => record.version > peer.record.version,
            None => self.is_new_life(record.identity(), heartbeat),
        }
    }

    /// True if no later life of the member is known and it was not forgotten.
    pub(crate) fn is_new_life(&self, identity: Identity, heartbeat: u64) -> bool {
        let is_past = self.peers.keys().any(|known| {
            known.member == identity.member && known.incarnation > identity.incarnation
        });
        !is_past && !self.is_forgotten(identity, heartbeat)
    }

    #[flawed_by(ForgottenReturns)]
    fn is_forgotten(&self, identity: Identity, heartbeat: u64) -> bool {
        self.find_forgotten(identity, heartbeat).is_some()
    }

    /// The record of a former member, unless this heartbeat is later. A node that takes this
    /// heartbeat for the member's last one does not know that it has lived longer.
    pub(super) fn find_forgotten(&self, identity: Identity, heartbeat: u64) -> Option<&DeltaEntry> {
        let of_member = |entry: &&DeltaEntry| entry.record.record.node_id == identity.member;
        let entry = self.forgotten.iter().find(of_member)?;
        let last = (entry.record.incarnation, entry.heartbeat);
        ((identity.incarnation, heartbeat) <= last).then_some(entry)
    }

    /// Adds a new and verified record.
    pub(super) fn learn(
        &mut self,
        record: Arc<SignedRecord>,
        heartbeat: u64,
        now: Time,
        wall: Time,
    ) {
        let identity = record.identity();
        if let Some(peer) = self.peers.get_mut(&identity) {
            peer.record = record;
            self.revision += u64::from(peer.standing == Standing::Live);
            self.record_heartbeat(identity, heartbeat, now, wall);
            return;
        }
        self.end_former_life(identity.member);
        if self.peers.len() == MEMBERS_MAX {
            return;
        }
        // The first heartbeat may be of any age, so it does not count as an arrival.
        let (detector, standing) = (Detector::default(), Standing::Probation { since: now });
        self.peers.insert(identity, Peer { heartbeat, record, detector, standing });
    }

    #[flawed_by(DuplicateInView)]
    fn end_former_life(&mut self, member: MemberId) {
        let before = self.peers.len();
        self.peers.retain(|known, _| known.member != member);
        self.revision += u64::from(self.peers.len() != before);
    }

    /// Updates the status of all members, and forgets those that were silent for too long.
    #[flawed_by(WindowKept)]
    pub(crate) fn evaluate(&mut self, now: Time, wall: Time) {
        for peer in self.peers.values_mut() {
            let is_alive = peer.detector.is_alive(now, wall, &self.options);
            match (peer.standing, is_alive) {
                (Standing::Live, false) => {
                    peer.standing = Standing::Dead { since: now };
                    peer.detector.reset();
                    self.revision += 1;
                }
                (Standing::Probation { .. } | Standing::Dead { .. }, true) => {
                    peer.standing = Standing::Live;
                    self.revision += 1;
                }
                _ => {}
            }
        }
        let is_over = |peer: &Peer, grace: Duration| {
            peer.silent_since().is_some_and(|since| now.since(since) >= grace)
        };
        let over = self.peers.iter().filter(|(_, peer)| is_over(peer, self.grace));
        let over: Vec<_> = over.map(|(identity, _)| *identity).collect();
        for identity in over {
            self.forget(identity);
        }
    }

    fn forget(&mut self, identity: Identity) {
        let Some(Peer { heartbeat, record, .. }) = self.peers.remove(&identity) else { return };
        self.forgotten.retain(|known| known.record.record.node_id != identity.member);
        if self.forgotten.len() == FORGOTTEN_MAX {
            self.forgotten.pop_front();
        }
        self.forgotten.push_back(DeltaEntry { heartbeat, record });
    }

    /// The members that gossip mentions: all but those that were silent for so long that others
    /// have begun to forget them.
    pub(super) fn mentioned(&self, now: Time) -> impl Iterator<Item = &Peer> {
        self.peers.values().filter(move |peer| {
            peer.silent_since().is_none_or(|since| now.since(since) < self.grace / 2)
        })
    }

    /// The live members in order.
    pub(crate) fn live(&self) -> impl Iterator<Item = &Peer> {
        self.peers.values().filter(|peer| peer.standing == Standing::Live)
    }

    /// The nodes of the live members, or of the others.
    pub(super) fn addresses(&self, live: bool) -> Vec<NodeId> {
        let wanted = self.peers.values().filter(|peer| (peer.standing == Standing::Live) == live);
        let mut all: Vec<_> = wanted.map(|peer| peer.record.record.gossip_addr).collect();
        all.sort_unstable();
        all.dedup();
        all
    }
}
