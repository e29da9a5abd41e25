//! Decides as a list of deviations says.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::internal::FiredPoint;
use stormglass_machine::{NodeId, Sites};

use super::anchors::Anchoring;
use super::clients::ClientOutcomes;
use super::disk::DiskOutcomes;
use super::{About, Decisions, FlushOutcome, Names, Passage, Table};
use crate::checks::fatal::announce;
use crate::decisions::deviation::Deviation;
use crate::faults::{Change, Fate, Onset, SiteFires};
use crate::world::disk::RecordOutcome;

/// Decides as a list of deviations says. Events that it does not name are those of the fault-free
/// run.
#[derive(Clone)]
pub(crate) struct Replay {
    pub(super) names: Names,
    fates: Table<(About, u32), (usize, Fate)>,
    late: Table<(About, u32), (usize, Duration)>,
    disks: DiskOutcomes,
    clients: ClientOutcomes,
    pub(super) sites: Sites,
    /// The positions of the firings of buggify points, by their names, nodes and numbers.
    firings: BTreeMap<String, Table<(NodeId, u32), usize>>,
    /// For each deviation of the list, whether the event that it names has happened.
    pub(crate) matched: Vec<bool>,
    pub(crate) anchoring: Option<Box<Anchoring>>,
}

impl Replay {
    pub(crate) fn new(deviations: &[Deviation]) -> Self {
        let mut replay = Replay {
            names: Names::default(),
            fates: Table::default(),
            late: Table::default(),
            disks: DiskOutcomes::default(),
            clients: ClientOutcomes::default(),
            sites: Sites::reporting_to(announce),
            firings: BTreeMap::new(),
            matched: Vec::new(),
            anchoring: None,
        };
        replay.sites.list([]);
        replay.list(deviations, 0..deviations.len());
        replay
    }

    /// Sets the list: the deviations at these positions of a plan. The numbers of events continue.
    pub(crate) fn list(
        &mut self,
        plan: &[Deviation],
        positions: impl Iterator<Item = usize> + Clone,
    ) {
        (self.fates, self.late, self.disks, self.clients, self.firings) = Default::default();
        self.matched.resize(plan.len(), false);
        positions.clone().for_each(|position| self.add_at(position, &plan[position]));
        self.sites.list_instead(positions.filter_map(|position| match &plan[position] {
            Deviation::Site(SiteFires { node, site, nth }) => Some((*node, site.clone(), *nth)),
            _ => None,
        }));
    }

    /// Sets the same list with other numbers of messages, timers and calls.
    pub(super) fn renumber(&mut self, plan: &[Deviation], positions: &[usize]) {
        let kept = (std::mem::take(&mut self.disks), std::mem::take(&mut self.clients));
        self.list(plan, positions.iter().copied());
        (self.disks, self.clients) = kept;
    }

    /// Adds a deviation to the list. It must not be the firing of a buggify point.
    pub(crate) fn add(&mut self, deviation: &Deviation) {
        self.matched.push(false);
        self.add_at(self.matched.len() - 1, deviation);
    }

    fn add_at(&mut self, position: usize, deviation: &Deviation) {
        let Some(Onset::Event(change)) = deviation.onset() else { return };
        match change {
            Change::Message { from, to, kind, nth, fate } => {
                let about = About::Message(from, to, self.names.kind(kind));
                self.fates.insert((about, nth), (position, fate));
            }
            Change::Timer { node, kind, nth, late } => {
                let about = About::Timer(node, self.names.kind(kind));
                self.late.insert((about, nth), (position, late));
            }
            Change::Flush { node, nth, outcome } => {
                self.disks.add_flush(position, deviation, (node, nth), outcome);
            }
            Change::Record { node, nth, outcome } => {
                self.disks.add_record(position, (node, nth), outcome);
            }
            Change::TornRecord { node, nth } => self.disks.add_torn(position, (node, nth)),
            Change::ClientLink { passage, fate } => self.clients.add(position, passage, fate),
            Change::Site { node, site, nth } => {
                self.firings.entry(site.to_owned()).or_default().insert((node, nth), position);
            }
        }
    }

    /// True if the deviation changes a message, a timer or a flush that is still to come.
    pub(crate) fn is_to_come(&self, deviation: &Deviation) -> bool {
        let Some(Onset::Event(change)) = deviation.onset() else { return false };
        match change {
            Change::Message { from, to, kind, nth, .. } => {
                self.names.count(kind, |kind| About::Message(from, to, kind)) <= nth
            }
            Change::Timer { node, kind, nth, .. } => {
                self.names.count(kind, |kind| About::Timer(node, kind)) <= nth
            }
            Change::Flush { node, nth, .. } => self.flushes(node) <= nth,
            Change::Record { .. }
            | Change::TornRecord { .. }
            | Change::ClientLink { .. }
            | Change::Site { .. } => false,
        }
    }

    /// True if a buggify point is known, and this call of it is still to come.
    pub(crate) fn is_call_to_come(&self, node: NodeId, site: &str, nth: u32) -> bool {
        self.sites.is_to_come(node, site, nth)
    }

    /// The number and the outcome of the message that is being sent.
    pub(crate) fn numbered(&mut self, from: NodeId, to: NodeId, kind: &'static str) -> (u32, Fate) {
        let about = About::Message(from, to, self.names.static_kind(kind));
        let nth = self.names.nth(about);
        let Some((position, fate)) = self.fates.get(&(about, nth)) else {
            return (nth, Fate::Dull);
        };
        self.matched[*position] = true;
        (nth, *fate)
    }

    /// The number and the delay of the timer that is being set.
    pub(crate) fn numbered_timer(&mut self, node: NodeId, kind: &'static str) -> (u32, Duration) {
        let about = About::Timer(node, self.names.static_kind(kind));
        let nth = self.names.nth(about);
        let Some((position, span)) = self.late.get(&(about, nth)) else {
            return (nth, Duration::ZERO);
        };
        self.matched[*position] = true;
        (nth, *span)
    }

    /// Number of flushes of a node so far.
    pub(crate) fn flushes(&self, node: NodeId) -> u32 {
        self.names.next(About::Flush(node))
    }

    /// The number of the next message of this kind on a link that the list does not name.
    pub(crate) fn next_message(&mut self, from: NodeId, to: NodeId, kind: &str) -> u32 {
        let about = About::Message(from, to, self.names.kind(kind));
        self.next(about, |nth| self.fates.contains_key(&(about, nth)))
    }

    /// Number of messages of this kind on a link so far.
    pub(crate) fn sent(&mut self, from: NodeId, to: NodeId, kind: &str) -> u32 {
        let about = About::Message(from, to, self.names.kind(kind));
        self.names.next(about)
    }

    /// The number of the next timer of this kind that the list does not name.
    pub(crate) fn next_timer(&mut self, node: NodeId, kind: &str) -> u32 {
        let about = About::Timer(node, self.names.kind(kind));
        self.next(about, |nth| self.late.contains_key(&(about, nth)))
    }

    /// The number of the next flush that the list does not name.
    pub(crate) fn next_flush(&self, node: NodeId) -> u32 {
        self.next(About::Flush(node), |nth| self.disks.knows_flush((node, nth)))
    }

    /// The number of the next record that the list does not name, from `written` on.
    pub(crate) fn next_record(&self, node: NodeId, written: u32) -> u32 {
        let is_free = |nth: &u32| !self.disks.knows_record((node, *nth));
        (written..).find(is_free).expect("one is free")
    }

    /// The number of the next call of a buggify point that the list does not name.
    /// `is_named` recognises the names that the point has in a log.
    pub(crate) fn next_call(
        &self,
        node: NodeId,
        site: &str,
        is_named: &dyn Fn(&str) -> bool,
    ) -> u32 {
        let listed = self.firings.iter().filter(|(logged, _)| is_named(logged));
        let is_free = |nth: &u32| listed.clone().all(|(_, all)| !all.contains_key(&(node, *nth)));
        (self.sites.calls(node, site)..).find(is_free).expect("one is free")
    }

    fn next(&self, about: About, is_listed: impl Fn(u32) -> bool) -> u32 {
        (self.names.next(about)..).find(|nth| !is_listed(*nth)).expect("one is free")
    }
}

impl Decisions for Replay {
    fn message(&mut self, from: NodeId, to: NodeId, kind: &'static str) -> Fate {
        self.numbered(from, to, kind).1
    }

    fn timer(&mut self, node: NodeId, kind: &'static str) -> Duration {
        self.numbered_timer(node, kind).1
    }

    fn flush(&mut self, node: NodeId, losable: bool) -> FlushOutcome {
        let nth = self.names.nth(About::Flush(node));
        self.disks.flush((node, nth), losable, &mut self.matched)
    }

    fn record(&mut self, node: NodeId, nth: u32) -> RecordOutcome {
        self.disks.record((node, nth), &mut self.matched)
    }

    fn torn(&mut self, node: NodeId, first: u32, last: u32) -> Option<u32> {
        self.disks.torn(node, first, last, &mut self.matched)
    }

    fn client_link(&mut self, passage: Passage) -> Fate {
        self.clients.fate(passage, &mut self.matched)
    }

    #[inline]
    fn sites(&mut self) -> Option<&mut Sites> {
        Some(&mut self.sites)
    }

    fn fired(&mut self, fired: &FiredPoint) {
        let listed = self.firings.get(&*fired.point.logged(&fired.values));
        if let Some(position) = listed.and_then(|listed| listed.get(&(fired.node, fired.nth))) {
            self.matched[*position] = true;
        }
    }
}
