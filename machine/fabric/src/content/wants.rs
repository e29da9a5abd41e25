//! Missing blobs, their holders, and the requests for them.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::time::Duration;

use stormglass_machine::{NodeId, Time, flawed_by};

use super::hash::ContentHash;
use crate::bug::Planted;

/// Number of advertisements of a lower life in a row that show it to be the current one. After the
/// loss of a disk a life has a random number, which is raised only if gossip knows the former one.
const LOWER_LIFE_REPEATS: u32 = 4;

/// A pending request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Fetch {
    /// The requested node.
    pub holder: NodeId,
    /// Time at which the request is given up.
    pub deadline: Time,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Want {
    pub(crate) fetch: Option<Fetch>,
    /// The number of the last failed request to each holder. The requests to all holders count together.
    tried: BTreeMap<NodeId, u32>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Peer {
    /// Life and number of its last advertisement.
    pub(crate) sequence: (u64, u64),
    pub(crate) has: BTreeSet<ContentHash>,
    /// Number of advertisements of lower lives since then.
    pub(crate) lower_lives: u32,
}

/// The advertised blobs of all peers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Holders {
    pub(crate) peers: BTreeMap<NodeId, Peer>,
    /// The latencies as far as known.
    latency: BTreeMap<NodeId, Duration>,
    pub(crate) planted: Planted,
    #[cfg(feature = "first-release")]
    pub(crate) imitates_first_release: bool,
}

/// The missing blobs.
#[derive(Clone, Debug, Default)]
pub struct Wants {
    pub(crate) wanted: BTreeMap<ContentHash, Want>,
    pub(crate) holders: Holders,
}

impl Wants {
    /// No missing blobs and no known holders.
    pub fn new(planted: Planted) -> Wants {
        Wants { holders: Holders { planted, ..Holders::default() }, ..Wants::default() }
    }

    /// True if a blob is missing.
    pub fn has(&self, hash: ContentHash) -> bool {
        self.wanted.contains_key(&hash)
    }

    /// All missing blobs with their pending requests.
    pub fn all(&self) -> impl Iterator<Item = (ContentHash, Option<Fetch>)> {
        self.wanted.iter().map(|(hash, want)| (*hash, want.fetch))
    }

    /// The last advertisement of a peer.
    pub fn advertised(&self, peer: NodeId) -> Option<&BTreeSet<ContentHash>> {
        self.holders.peers.get(&peer).map(|peer| &peer.has)
    }

    /// Replaces the missing blobs. Pending requests for those that stay go on.
    pub fn want(&mut self, missing: impl Iterator<Item = ContentHash>) {
        let missing: BTreeSet<_> = missing.collect();
        self.wanted.retain(|hash, _| missing.contains(hash));
        for hash in missing {
            self.wanted.entry(hash).or_default();
        }
    }

    /// Removes a blob that has arrived or is not needed any more.
    pub fn forget(&mut self, hash: ContentHash) {
        self.wanted.remove(&hash);
    }

    /// Replaces the latencies.
    pub fn set_latency(&mut self, latency: BTreeMap<NodeId, Duration>) {
        self.holders.latency = latency;
    }

    /// Handles an advertisement, unless a later one has overtaken it. The fourth in a row of a lower
    /// life counts, since the peer may have lost its disk.
    pub fn advertise(&mut self, peer: NodeId, sequence: (u64, u64), has: BTreeSet<ContentHash>) {
        self.holders.advertise(peer, sequence, has);
    }

    /// Handles a peer that lacks a blob or has sent a wrong one.
    pub fn request_failed(&mut self, peer: NodeId, hash: ContentHash) {
        if let Some(known) = self.holders.peers.get_mut(&peer) {
            known.has.remove(&hash);
        }
        if let Some(want) = self.wanted.get_mut(&hash) {
            want.fail(peer, &self.holders);
        }
    }

    /// The former name of [`request_failed`](Wants::request_failed).
    #[doc(hidden)]
    pub fn disappoint(&mut self, peer: NodeId, hash: ContentHash) {
        self.request_failed(peer, hash);
    }

    /// The pending requests that have timed out.
    pub fn late(&self, now: Time) -> impl Iterator<Item = (NodeId, ContentHash)> {
        self.all().filter_map(move |(hash, fetch)| {
            let fetch = fetch.filter(|fetch| now >= fetch.deadline)?;
            Some((fetch.holder, hash))
        })
    }

    /// Starts a request for each missing blob without a pending one, and returns them.
    pub fn due(&mut self, now: Time, patience: Duration) -> Vec<(NodeId, ContentHash)> {
        let mut asked = Vec::new();
        for (hash, want) in &mut self.wanted {
            if let Some(fetch) = want.fetch {
                if now < fetch.deadline {
                    continue;
                }
                want.fail(fetch.holder, &self.holders);
            }
            if let Some(holder) = self.holders.best(*hash, &want.tried) {
                want.fetch = Some(Fetch { holder, deadline: now + patience });
                asked.push((holder, *hash));
            }
        }
        asked
    }
}

impl Holders {
    #[flawed_by(StaleHave)]
    fn advertise(&mut self, peer: NodeId, sequence: (u64, u64), has: BTreeSet<ContentHash>) {
        let known = self.peers.entry(peer).or_default();
        let is_lower_life = sequence.0 < known.sequence.0;
        #[cfg(feature = "first-release")]
        let is_lower_life = is_lower_life && !self.imitates_first_release;
        known.lower_lives += u32::from(is_lower_life);
        if sequence > known.sequence || known.lower_lives == LOWER_LIFE_REPEATS {
            *known = Peer { sequence, has, lower_lives: 0 };
        }
    }

    /// The number of a request to a holder that has just failed.
    fn next_failure(&self, holder: NodeId, tried: &BTreeMap<NodeId, u32>) -> u32 {
        let counts_all = true;
        #[cfg(feature = "first-release")]
        let counts_all = counts_all && !self.imitates_first_release;
        let last = if counts_all { tried.values().max() } else { tried.get(&holder) };
        last.map_or(1, |last| last.saturating_add(1))
    }

    /// The fastest holder that has not failed yet, or else the one whose last failure is the oldest. So holders take
    /// turns, however often each has failed before.
    #[flawed_by(StaleHave)]
    pub(crate) fn best(&self, hash: ContentHash, tried: &BTreeMap<NodeId, u32>) -> Option<NodeId> {
        let holders = self.peers.iter().filter(|(_, peer)| peer.has.contains(&hash));
        holders.map(|(id, _)| *id).min_by_key(|id| {
            let tried = tried.get(id).copied().unwrap_or(0);
            let latency = self.latency.get(id).copied().unwrap_or(Duration::MAX);
            (tried, latency, *id)
        })
    }
}

impl Want {
    /// Counts a failed request, if it was pending.
    fn fail(&mut self, holder: NodeId, holders: &Holders) {
        if self.fetch.is_some_and(|fetch| fetch.holder == holder) {
            self.fetch = None;
            self.tried.insert(holder, holders.next_failure(holder, &self.tried));
        }
    }
}
