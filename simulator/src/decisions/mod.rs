//! Decides the outcome of each message, timer and flush: one interface and its implementations. The
//! world cannot tell them apart.

pub(crate) mod anchors;
pub(crate) mod candidates;
mod clients;
pub(crate) mod deviation;
mod disk;
mod layers;
pub(crate) mod margin;
mod renumber;
mod replay;
pub(crate) mod requests;
pub mod simpler;
pub(crate) mod span;

use std::hash::BuildHasherDefault;
use std::time::Duration;

use hashbrown::HashMap;
use stormglass_machine::internal::FiredPoint;
use stormglass_machine::{NodeId, Rng, Sites};

use crate::decisions::deviation::Deviation;
use crate::faults::{Aim, Change, ENTRIES, Fate, Faults, Lies, Odds};
use crate::strategy::Limits;
use crate::world::disk::RecordOutcome;
use crate::world::run_hash::Chain;

pub(crate) use clients::{ClientChances, Passage};
pub(crate) use disk::{DiskChances, FlushOutcome};
pub(crate) use layers::Layers;
pub(crate) use replay::Replay;

/// Decides what does not follow from the plan of a run. Asked exactly once for each message, timer
/// and flush of the fault phase, in their order.
pub(crate) trait Decisions {
    /// The outcome of a message.
    fn message(&mut self, from: NodeId, to: NodeId, kind: &'static str) -> Fate;
    /// The delay of a timer.
    fn timer(&mut self, node: NodeId, kind: &'static str) -> Duration;
    /// The outcome of a flush. It destroys durable data only if that is `losable`.
    fn flush(&mut self, node: NodeId, losable: bool) -> FlushOutcome;
    /// The outcome of a record, by its number. Asked only if durable data may be destroyed.
    fn record(&mut self, node: NodeId, nth: u32) -> RecordOutcome;
    /// The record that a crash tears, of those that are not durable. Asked only if there are any.
    fn torn(&mut self, node: NodeId, first: u32, last: u32) -> Option<u32>;
    /// The outcome of a client's request or of the answer to it.
    fn client_link(&mut self, passage: Passage) -> Fate;
    /// The buggify points, if there are any. They decide by themselves in the middle of a step, and
    /// are closed at the end of the fault phase.
    fn sites(&mut self) -> Option<&mut Sites>;
    /// Called after a step for each buggify point that fired in it.
    fn fired(&mut self, fired: &FiredPoint);
    /// The source of aimed faults, in the search of a seed that has such.
    #[inline(always)]
    fn aim(&mut self) -> Option<&mut Aim> {
        None
    }
}

/// The decisions of a run. Those of searches and replays are called without dynamic dispatch.
pub(crate) enum Decider<'d> {
    Search(&'d mut Search),
    Replay(&'d mut Replay),
    Other(&'d mut dyn Decisions),
}

impl<'d> Decider<'d> {
    /// Fills the list of [`Cluster::listed_calls`](crate::Cluster::listed_calls).
    #[cold]
    pub(crate) fn count_listed_calls(&self, node: NodeId, calls: &mut Vec<(&'static str, u32)>) {
        calls.clear();
        if let Decider::Replay(replay) = self {
            calls.extend(replay.sites.listed_calls(node));
        }
    }

    /// The same with a shorter lifetime. The compiler does not shorten that of a trait object in an enum.
    pub(crate) fn shortened<'r>(self) -> Decider<'r>
    where
        'd: 'r,
    {
        match self {
            Decider::Search(search) => Decider::Search(search),
            Decider::Replay(replay) => Decider::Replay(replay),
            Decider::Other(other) => Decider::Other(other),
        }
    }
}

/// Calls a method of each variant.
macro_rules! forward {
    ($decider:ident.$($call:tt)*) => {
        match $decider {
            Decider::Search(search) => search.$($call)*,
            Decider::Replay(replay) => replay.$($call)*,
            Decider::Other(other) => other.$($call)*,
        }
    };
}

impl Decisions for Decider<'_> {
    #[inline(always)]
    fn message(&mut self, from: NodeId, to: NodeId, kind: &'static str) -> Fate {
        forward!(self.message(from, to, kind))
    }

    #[inline]
    fn timer(&mut self, node: NodeId, kind: &'static str) -> Duration {
        forward!(self.timer(node, kind))
    }

    fn flush(&mut self, node: NodeId, losable: bool) -> FlushOutcome {
        forward!(self.flush(node, losable))
    }

    fn record(&mut self, node: NodeId, nth: u32) -> RecordOutcome {
        forward!(self.record(node, nth))
    }

    fn torn(&mut self, node: NodeId, first: u32, last: u32) -> Option<u32> {
        forward!(self.torn(node, first, last))
    }

    fn client_link(&mut self, passage: Passage) -> Fate {
        forward!(self.client_link(passage))
    }

    #[inline(always)]
    fn sites(&mut self) -> Option<&mut Sites> {
        forward!(self.sites())
    }

    fn fired(&mut self, fired: &FiredPoint) {
        forward!(self.fired(fired));
    }

    #[inline(always)]
    fn aim(&mut self) -> Option<&mut Aim> {
        forward!(self.aim())
    }
}

/// Draws outcomes from a seed.
pub(crate) struct Search {
    odds: Odds,
    /// Number of messages in a million that may not simply arrive.
    faulty: u32,
    lies: Option<Lies>,
    aim: Option<Aim>,
    network: Rng,
    garbage: Rng,
    timers: Rng,
    disks: Rng,
    disk_faults: DiskChances,
    client_links: ClientChances,
    pub(crate) limits: Option<Limits>,
    pub(crate) sites: Option<Box<Sites>>,
}

impl Search {
    /// `sites` are the buggify points that the scenario allows. None of them fires in every second
    /// seed.
    pub(crate) fn new(
        seed: u64,
        odds: Odds,
        disk_faults: DiskChances,
        client_links: ClientChances,
        mut sites: Option<Box<Sites>>,
    ) -> Self {
        let rng = |purpose| Rng::new(seed, purpose, 0);
        let (network, timers, disks) = (rng("network"), rng("timers"), rng("disks"));
        let (garbage, faulty) =
            (rng("garbage"), odds.drop + odds.duplicate + odds.delay + odds.corrupt);
        if let Some(sites) = &mut sites {
            match rng("swarm-sites").per_million(500_000) {
                true => sites.draw(seed),
                false => sites.draw_choices(seed),
            }
        }
        Search {
            odds,
            faulty,
            lies: None,
            aim: None,
            network,
            garbage,
            timers,
            disks,
            disk_faults,
            client_links,
            limits: None,
            sites,
        }
    }

    /// Decides nothing but aimed faults.
    pub(crate) fn without_faults() -> Self {
        let disks = DiskChances::new(0, &Faults::NONE);
        Search::new(0, Odds::default(), disks, ClientChances::default(), None)
    }

    /// Lets faulty nodes misbehave. Then any message may have a fault.
    pub(crate) fn with_lies(mut self, lies: Option<Lies>) -> Self {
        if lies.is_some() {
            self.faulty = 1_000_000;
        }
        self.lies = lies;
        self
    }

    /// Lets faults aim at steps. Then any message may have a fault.
    pub(crate) fn with_aim(mut self, aim: Option<Aim>) -> Self {
        if aim.is_some() {
            (self.faulty, self.aim) = (1_000_000, aim);
        }
        self
    }

    /// The outcome of a message that has drawn a number below `faulty`.
    fn fault(&mut self, from: NodeId, to: NodeId, draw: u32) -> Fate {
        let Odds { drop, duplicate, delay, corrupt, longest, .. } = self.odds;
        let fate = if let Some(lie) = self.lies.as_mut().and_then(|lies| lies.fate(from)) {
            return lie;
        } else if let Some(aimed) = self.aim.as_ref().and_then(|aim| aim.fate(from, to)) {
            aimed
        } else if draw < drop {
            Fate::Dropped
        } else if draw < drop + duplicate {
            Fate::Duplicated { by: long_tailed(&mut self.network, longest) }
        } else if draw < drop + duplicate + delay {
            Fate::Delayed { by: long_tailed(&mut self.network, longest) }
        } else if draw < drop + duplicate + delay + corrupt {
            Fate::Corrupted { value: self.garbage.next_u64() }
        } else {
            Fate::Dull
        };
        let is_allowed = self.limits.as_ref().is_none_or(|it| it.allows_fate(from, to, fate));
        if is_allowed { fate } else { Fate::Dull }
    }

    #[inline]
    fn faults_of(&self, node: NodeId) -> &Faults {
        self.limits.as_ref().map_or(&Faults::ALL, |limits| limits.of(node))
    }

    fn stall(&self, drawn: Duration) -> Duration {
        self.limits.as_ref().map_or(drawn, |limits| limits.stall(drawn))
    }
}

/// A delay from a microsecond to the longest. Each power of two is as likely as the next.
fn long_tailed(rng: &mut Rng, longest: Duration) -> Duration {
    let micros = (longest.as_micros() as u64 >> rng.below(8)).max(1);
    Duration::from_micros(1 + rng.below(micros))
}

impl Decisions for Search {
    #[inline]
    fn message(&mut self, from: NodeId, to: NodeId, _: &'static str) -> Fate {
        // Most messages simply arrive, which takes one comparison.
        if self.faulty == 0 {
            return Fate::Dull;
        }
        let draw = self.network.below(1_000_000) as u32;
        if draw >= self.faulty { Fate::Dull } else { self.fault(from, to, draw) }
    }

    #[inline]
    fn timer(&mut self, node: NodeId, _: &'static str) -> Duration {
        let Odds { late_timer, longest, .. } = self.odds;
        if late_timer == 0
            || !self.timers.per_million(late_timer)
            || !self.faults_of(node).late_timer
        {
            return Duration::ZERO;
        }
        let late = long_tailed(&mut self.timers, longest);
        self.stall(late)
    }

    #[inline]
    fn flush(&mut self, node: NodeId, losable: bool) -> FlushOutcome {
        let may_fail = self.faults_of(node).failing_flush;
        let mut outcome =
            if may_fail { self.disk_faults.flush(losable) } else { FlushOutcome::default() };
        let Odds { slow_flush, longest, .. } = self.odds;
        if slow_flush > 0 && self.disks.per_million(slow_flush) && self.faults_of(node).slow_flush {
            let slow = long_tailed(&mut self.disks, longest);
            outcome.slow = self.stall(slow);
        }
        outcome
    }

    fn record(&mut self, _: NodeId, _: u32) -> RecordOutcome {
        self.disk_faults.record()
    }

    fn torn(&mut self, _: NodeId, first: u32, last: u32) -> Option<u32> {
        self.disk_faults.torn(first, last)
    }

    fn client_link(&mut self, _: Passage) -> Fate {
        self.client_links.fate()
    }

    #[inline]
    fn sites(&mut self) -> Option<&mut Sites> {
        self.sites.as_deref_mut()
    }

    #[inline]
    fn fired(&mut self, _: &FiredPoint) {}

    #[inline(always)]
    fn aim(&mut self) -> Option<&mut Aim> {
        self.aim.as_mut()
    }
}

/// Events that are numbered together.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum About {
    Message(NodeId, NodeId, u16),
    Timer(NodeId, u16),
    Flush(NodeId),
}

/// A hash map with a fixed hasher, only for look-ups. Its order has no meaning.
pub(crate) type Table<K, V> = HashMap<K, V, BuildHasherDefault<Chain>>;

/// Numbers the events of a run, from 0 for each [`About`].
#[derive(Clone, Default)]
struct Names {
    kinds: Vec<String>,
    /// The index of a kind by the address of its text.
    met: Table<(usize, usize), u16>,
    counts: Table<About, u32>,
}

impl Names {
    fn kind(&mut self, kind: &str) -> u16 {
        if let Some(known) = self.kinds.iter().position(|known| known == kind) {
            return known as u16;
        }
        self.kinds.push(kind.to_owned());
        u16::try_from(self.kinds.len() - 1).expect("a protocol has fewer than 65,536 kinds")
    }

    fn static_kind(&mut self, kind: &'static str) -> u16 {
        let address = (kind.as_ptr().addr(), kind.len());
        if let Some(known) = self.met.get(&address) {
            return *known;
        }
        let known = self.kind(kind);
        self.met.insert(address, known);
        known
    }

    fn nth(&mut self, about: About) -> u32 {
        let count = self.counts.entry(about).or_default();
        *count += 1;
        *count - 1
    }

    /// Number of earlier events of this kind.
    fn count(&self, kind: &str, about: impl Fn(u16) -> About) -> u32 {
        let known = self.kinds.iter().position(|known| known == kind);
        known.map_or(0, |known| self.next(about(known as u16)))
    }

    /// The number of the next event.
    fn next(&self, about: About) -> u32 {
        self.counts.get(&about).copied().unwrap_or(0)
    }
}

/// Lets another decide, and records the deviations.
pub(crate) struct Recorder<D> {
    pub(crate) inner: D,
    names: Names,
    pub(crate) recorded: Vec<Deviation>,
}

impl<D> Recorder<D> {
    pub(crate) fn new(inner: D) -> Self {
        Recorder { inner, names: Names::default(), recorded: Vec::new() }
    }

    /// Records the deviations that make this change. A flush may have several.
    fn note(&mut self, change: Change<'_>) {
        self.recorded.extend(ENTRIES.iter().filter_map(|entry| (entry.recorded)(&change)));
    }
}

impl<D: Decisions> Decisions for Recorder<D> {
    fn message(&mut self, from: NodeId, to: NodeId, kind: &'static str) -> Fate {
        let known = self.names.static_kind(kind);
        let nth = self.names.nth(About::Message(from, to, known));
        let fate = self.inner.message(from, to, kind);
        if fate != Fate::Dull {
            self.note(Change::Message { from, to, kind, nth, fate });
        }
        fate
    }

    fn timer(&mut self, node: NodeId, kind: &'static str) -> Duration {
        let known = self.names.static_kind(kind);
        let nth = self.names.nth(About::Timer(node, known));
        let late = self.inner.timer(node, kind);
        if late > Duration::ZERO {
            self.note(Change::Timer { node, kind, nth, late });
        }
        late
    }

    fn flush(&mut self, node: NodeId, losable: bool) -> FlushOutcome {
        let nth = self.names.nth(About::Flush(node));
        let outcome = self.inner.flush(node, losable);
        self.note(Change::Flush { node, nth, outcome });
        outcome
    }

    fn record(&mut self, node: NodeId, nth: u32) -> RecordOutcome {
        let outcome = self.inner.record(node, nth);
        self.note(Change::Record { node, nth, outcome });
        outcome
    }

    fn torn(&mut self, node: NodeId, first: u32, last: u32) -> Option<u32> {
        let nth = self.inner.torn(node, first, last)?;
        self.note(Change::TornRecord { node, nth });
        Some(nth)
    }

    fn client_link(&mut self, passage: Passage) -> Fate {
        let fate = self.inner.client_link(passage);
        if fate != Fate::Dull {
            self.note(Change::ClientLink { passage, fate });
        }
        fate
    }

    fn sites(&mut self) -> Option<&mut Sites> {
        self.inner.sites()
    }

    fn fired(&mut self, &FiredPoint { node, nth, point, values, .. }: &FiredPoint) {
        self.note(Change::Site { node, site: &point.logged(&values), nth });
    }

    fn aim(&mut self) -> Option<&mut Aim> {
        self.inner.aim()
    }
}

#[cfg(test)]
mod tests;
