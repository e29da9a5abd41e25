use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use stormglass_machine::{Env, Time};

use crate::bug::Bug;
use crate::member::MemberId;
use crate::membership::{
    DetectorOptions, Identity, MemberTable, Membership, Peer, SignedRecord, Standing,
};

impl DetectorOptions {
    pub(crate) fn flawed_is_expired(&self, _: Duration, by_wall: Duration) -> bool {
        self.has(Bug::FailsafeByWallClock) && by_wall >= self.failsafe
    }
}

impl MemberTable {
    pub(crate) fn flawed_is_news(&self, record: &SignedRecord, heartbeat: u64) -> bool {
        match self.peers.get(&record.identity()) {
            Some(peer) => record.version != peer.record().version,
            None => self.is_new_life(record.identity(), heartbeat),
        }
    }

    pub(crate) fn flawed_is_forgotten(&self, _: Identity, _: u64) -> bool {
        false
    }

    pub(crate) fn flawed_end_former_life(&mut self, _: MemberId) {}

    /// Keeps the intervals of those that have died.
    pub(crate) fn flawed_evaluate(&mut self, now: Time, wall: Time) {
        let dies = |peer: &Peer| {
            peer.standing() == Standing::Live && !peer.detector.is_alive(now, wall, &self.options)
        };
        let dying = self.peers.iter().filter(|(_, peer)| dies(peer));
        let kept: Vec<_> = dying.map(|(id, peer)| (*id, peer.detector.clone())).collect();
        self.without(&[Bug::WindowKept], |table| table.evaluate(now, wall));
        for (identity, detector) in kept {
            self.peers.entry(identity).and_modify(|peer| peer.detector = detector);
        }
    }
}

impl Membership {
    pub(crate) fn flawed_view(&self) -> Vec<Arc<SignedRecord>> {
        let own = self.own.iter().filter(|_| !self.has(Bug::BlindToItself));
        let mut all: Vec<_> = self.table.live().map(Peer::record).chain(own).cloned().collect();
        all.sort_by_key(|record| record.identity());
        all
    }

    pub(crate) fn flawed_begin_next_life(&mut self, env: &mut Env<'_, Self>) {
        self.incarnation = env.wall().as_nanos() / 1_000_000_000;
    }

    pub(crate) fn flawed_is_own_cluster(&self, _: &str) -> bool {
        true
    }

    pub(crate) fn flawed_believes(&self, record: &SignedRecord) -> bool {
        self.may_be_member(&record.record)
    }

    pub(crate) fn flawed_learn_own_record(
        &mut self,
        _: u64,
        _: &SignedRecord,
        _: &mut Env<'_, Self>,
    ) {
    }
}
