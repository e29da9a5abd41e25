//! The content plane of one node.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use stormglass_machine::{AfterGap, Env, Gap, Input, Machine, NodeId, RequestId, Time, flawed_by};

use super::blobs::Blobs;
use super::hash::ContentHash;
use super::message::{
    ContentError, ContentMessage, ContentRecord, ContentRequest, ContentResponse, ContentTimer,
};
use super::wants::Wants;
use crate::bug::Planted;
use crate::life;

/// The options of the content plane.
#[derive(Clone, Debug)]
pub struct ContentOptions {
    /// The other nodes.
    pub peers: Vec<NodeId>,
    /// Time between two rounds. The timeout of a request is twice as long.
    pub sync_cadence: Duration,
    /// Time for which an unreferenced blob is kept.
    pub retention: Duration,
    /// Maximal size of a blob.
    pub blob_bytes_max: usize,
    /// The planted bugs.
    pub planted: Planted,
}

/// The content plane of one node.
#[derive(Clone, Debug)]
pub struct Content {
    pub(crate) options: ContentOptions,
    pub(crate) blobs: Blobs,
    pub(crate) wants: Wants,
    life: u64,
    /// True if unreadable records may have held the number of a later life.
    has_gap: bool,
    sequence: u64,
    /// Errors since the last request for them, oldest first.
    errors: Vec<ContentError>,
    /// The collected blobs, which a planted bug still advertises.
    #[cfg(feature = "planted-bugs")]
    pub(crate) collected: BTreeSet<ContentHash>,
}

/// Maximal number of remembered errors, the latest ones.
const ERRORS_MAX: usize = 64;

impl Content {
    /// A node without blobs.
    pub fn new(options: ContentOptions) -> Content {
        let blobs = Blobs::new(options.retention, options.planted);
        let wants = Wants::new(options.planted);
        Content {
            options,
            blobs,
            wants,
            life: 0,
            has_gap: false,
            sequence: 0,
            errors: Vec::new(),
            #[cfg(feature = "planted-bugs")]
            collected: BTreeSet::new(),
        }
    }

    /// The blobs of this node.
    pub fn blobs(&self) -> &Blobs {
        &self.blobs
    }

    /// The missing blobs.
    pub fn wants(&self) -> &Wants {
        &self.wants
    }

    /// Replaces the other nodes, and the latencies as far as known.
    pub fn set_peers(&mut self, peers: Vec<NodeId>, latency: BTreeMap<NodeId, Duration>) {
        self.options.peers = peers;
        self.wants.set_latency(latency);
    }

    /// Replaces the references of the committed shape.
    pub fn refer(&mut self, references: BTreeSet<ContentHash>, now: Time) {
        self.blobs.refer(references, now);
        self.wants.want(self.blobs.missing());
    }

    /// Continues from a life of the member, unless a later one is on disk. The membership plane
    /// learns its number from others after a loss of data, which advertisements cannot.
    pub(crate) fn follow_life(&mut self, life: u64) {
        (self.life, self.has_gap) = (self.life.max(life), false);
    }

    /// All records that restore the blobs.
    pub fn records(&self) -> Vec<ContentRecord> {
        let blobs = self.blobs.held().values().map(|blob| blob.bytes.clone());
        let stored = blobs.map(ContentRecord::Stored);
        core::iter::once(ContentRecord::Life(self.life)).chain(stored).collect()
    }

    fn start(&mut self, env: &mut Env<'_, Self>) {
        self.life = life::next(self.life, self.has_gap, env.rng());
        env.persist(ContentRecord::Life(self.life));
        self.blobs.start(env.now());
        env.set_timer(ContentTimer::Sync, self.options.sync_cadence);
        env.set_timer(ContentTimer::Collect, self.options.sync_cadence);
    }

    /// Advertises all blobs to all nodes, so that lost messages need no retry and every change is
    /// known after a round.
    fn sync(&mut self, env: &mut Env<'_, Self>) {
        env.set_timer(ContentTimer::Sync, self.options.sync_cadence);
        self.sequence += 1;
        let hashes = self.advertised();
        let (life, sequence, node) = (self.life, self.sequence, env.node());
        for peer in self.options.peers.iter().filter(|peer| **peer != node) {
            env.send(*peer, ContentMessage::Have { life, sequence, hashes: hashes.clone() });
        }
        let late: Vec<_> = self.wants.late(env.now()).collect();
        for (peer, hash) in late {
            self.report(ContentError::Timeout { peer, hash });
        }
        self.fetch(env);
        let idle: Vec<_> = self.wants.all().filter(|(_, fetch)| fetch.is_none()).collect();
        for (hash, _) in idle {
            self.report(ContentError::NoHolder { hash });
        }
    }

    #[flawed_by(AdvertisesFormer)]
    pub(crate) fn advertised(&self) -> BTreeSet<ContentHash> {
        self.blobs.held().keys().copied().collect()
    }

    #[flawed_by(AsksAgain)]
    pub(crate) fn fetch(&mut self, env: &mut Env<'_, Self>) {
        for (holder, hash) in self.wants.due(env.now(), self.options.sync_cadence * 2) {
            env.send(holder, ContentMessage::Want(hash));
        }
    }

    #[flawed_by(NeverCollects, AdvertisesFormer)]
    pub(crate) fn collect(&mut self, env: &mut Env<'_, Self>) {
        env.set_timer(ContentTimer::Collect, self.options.sync_cadence);
        for hash in self.blobs.expired(env.now()) {
            self.blobs.remove(hash);
            env.write(ContentRecord::Deleted(hash));
        }
    }

    fn receive(&mut self, from: NodeId, message: ContentMessage, env: &mut Env<'_, Self>) {
        match message {
            ContentMessage::Have { life, sequence, hashes } => {
                self.wants.advertise(from, (life, sequence), hashes);
            }
            ContentMessage::Want(hash) => {
                let answer = match self.blobs.get(hash) {
                    Some(bytes) => ContentMessage::Blob { hash, bytes: bytes.clone() },
                    None => ContentMessage::Missing(hash),
                };
                env.send(from, answer);
            }
            ContentMessage::Blob { hash, bytes } => self.receive_blob(from, hash, bytes, env),
            ContentMessage::Missing(hash) => self.wants.request_failed(from, hash),
        }
    }

    fn receive_blob(
        &mut self,
        from: NodeId,
        hash: ContentHash,
        bytes: Arc<[u8]>,
        env: &mut Env<'_, Self>,
    ) {
        if !self.wants.has(hash) {
            return;
        }
        if let Err(error) = self.verify(from, hash, &bytes) {
            self.wants.request_failed(from, hash);
            return self.report(error);
        }
        env.persist(ContentRecord::Stored(bytes.clone()));
        self.blobs.store(hash, bytes, env.now());
        self.wants.forget(hash);
    }

    #[flawed_by(HashUnverified)]
    fn verify(&self, peer: NodeId, hash: ContentHash, bytes: &[u8]) -> Result<(), ContentError> {
        match self.too_large(bytes) {
            Some(error) => Err(error),
            None if ContentHash::of(bytes) == hash => Ok(()),
            None => Err(ContentError::HashMismatch { peer, hash }),
        }
    }

    fn answer(&mut self, id: RequestId, request: ContentRequest, env: &mut Env<'_, Self>) {
        let response = match request {
            ContentRequest::Put(bytes) => self.put(bytes, env),
            ContentRequest::Get(hash) => match self.blobs.get(hash) {
                Some(bytes) => ContentResponse::Found(bytes.clone()),
                None => ContentResponse::NotHere(hash),
            },
            ContentRequest::Refer(references) => {
                self.refer(references, env.now());
                ContentResponse::Referred
            }
            ContentRequest::Errors => ContentResponse::Errors(core::mem::take(&mut self.errors)),
        };
        env.respond(id, response);
    }

    fn put(&mut self, bytes: Arc<[u8]>, env: &mut Env<'_, Self>) -> ContentResponse {
        if let Some(error) = self.too_large(&bytes) {
            return ContentResponse::Refused(error);
        }
        let hash = ContentHash::of(&bytes);
        // A stored blob is durable: a node takes no input while it waits for its disk.
        if self.blobs.get(hash).is_none() {
            env.persist(ContentRecord::Stored(bytes.clone()));
        }
        self.blobs.store(hash, bytes, env.now());
        self.wants.forget(hash);
        ContentResponse::Stored(hash)
    }

    fn too_large(&self, bytes: &[u8]) -> Option<ContentError> {
        let limit = self.options.blob_bytes_max;
        let error = ContentError::TooLarge { bytes: bytes.len() as u64, limit: limit as u64 };
        (bytes.len() > limit).then_some(error)
    }

    /// Remembers an error, once even if it recurs in each round.
    fn report(&mut self, error: ContentError) {
        if self.errors.contains(&error) {
            return;
        }
        if self.errors.len() == ERRORS_MAX {
            self.errors.remove(0);
        }
        self.errors.push(error);
    }
}

impl Machine for Content {
    type Message = ContentMessage;
    type Request = ContentRequest;
    type Response = ContentResponse;
    type Timer = ContentTimer;
    type Record = ContentRecord;

    fn restore(&mut self, record: ContentRecord) {
        match record {
            ContentRecord::Life(life) => self.life = life,
            // The clock is still unknown; `start` sets the time.
            ContentRecord::Stored(bytes) => {
                let hash = ContentHash::of(&bytes);
                self.blobs.store(hash, bytes, Time::ZERO);
            }
            ContentRecord::Deleted(hash) => self.blobs.remove(hash),
        }
    }

    /// Refuses a gap among durable records, since other nodes may rely on a lost blob. Records
    /// missing at the end were never promised.
    fn restore_gap(&mut self, gap: Gap) -> AfterGap {
        self.has_gap = true;
        if gap.at_end { AfterGap::Continue } else { AfterGap::Refuse }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => self.start(env),
            Input::Timer(ContentTimer::Sync) => self.sync(env),
            Input::Timer(ContentTimer::Collect) => self.collect(env),
            Input::Message { from, message } => self.receive(from, message, env),
            Input::Request { id, request } => self.answer(id, request, env),
        }
    }

    fn state(&self) -> &'static str {
        match self.wants.all().next() {
            Some(_) => "Fetching",
            None => "Complete",
        }
    }
}
