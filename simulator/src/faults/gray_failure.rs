//! Nodes outside the core that stay partly broken after the fault phase.

use std::slice;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, Rng};

use super::shape::{Handling, Impairment, Links, arrows, in_order};
use super::{
    Breakage, Broken, DiskState, Drawn, Entry, Episode, Episodes, Family, Fault, Fields, LARGE,
    LONGEST_DELAY, Nonsense, Onset, Shape, Size, Words, is_ascending,
};
use crate::Deviation;
use crate::decisions::candidates::{LARGE as LARGE_FOR_CANDIDATES, Listing, Opportunity};
use crate::decisions::simpler::{shorter, without_one};
use crate::decisions::span;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "gray failure",
        what: "After the fault phase some nodes outside the core stay degraded: some of their links are \
               cut or slow, or their disks are full or slow. Links inside the core work.",
        parameters: "node, the degraded links or disk, delay",
        dull: "no links, or 0 s",
        only_finds: "a leader that reaches one follower and no other node",
        switch: |faults, on| faults.gray_failure = on,
    }],
    drawn: Drawn::Episodes(|episodes| episodes.gray_failures()),
    recorded: |_| None,
    candidates,
};

/// A node outside the core that stays partly broken after the fault phase (Huang et al., "Gray
/// Failure: The Achilles' Heel of Cloud-Scale Systems", HotOS 2017).
///
/// Its links are listed one by one, and all belong to the node, so that no log can break a link
/// inside the core.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GrayFailure {
    /// The node.
    pub node: NodeId,
    /// What is wrong with it.
    pub degraded: Degraded,
}

/// What is wrong with a node that is partly broken.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Degraded {
    /// Links are cut, each from one node to another in this direction. The list is in ascending
    /// order, and each link begins or ends at the node.
    CutLinks(Vec<(NodeId, NodeId)>),
    /// Links deliver each message later.
    SlowLinks {
        /// The links, listed as in [`CutLinks`](Degraded::CutLinks).
        links: Vec<(NodeId, NodeId)>,
        /// Additional latency.
        #[serde(with = "span")]
        by: Duration,
    },
    /// The disk has no room.
    FullDisk,
    /// Each flush takes longer.
    SlowDisk {
        /// Additional duration.
        #[serde(with = "span")]
        by: Duration,
    },
}

impl GrayFailure {
    /// The same node, broken entirely: simpler to read than one that still does something.
    pub(crate) fn entirely(&self) -> impl Iterator<Item = Broken> {
        let how = [Breakage::Down, Breakage::CutOff].into_iter();
        how.map(|how| Broken { nodes: vec![self.node], how })
    }
}

impl Degraded {
    /// The links that are degraded.
    fn links(&self) -> &[(NodeId, NodeId)] {
        match self {
            Degraded::CutLinks(links) | Degraded::SlowLinks { links, .. } => links,
            Degraded::FullDisk | Degraded::SlowDisk { .. } => &[],
        }
    }
}

impl Fault for GrayFailure {
    fn onset(&self) -> Onset<'_> {
        let (at, lasts) = (Duration::ZERO, Duration::ZERO);
        let links = |links, handling| {
            let links = Links::Each(links);
            Episode::Links(Impairment { links, plane: None, at, lasts, handling })
        };
        let disk = |state| Episode::Disk { node: self.node, state, lasts };
        let episode = match &self.degraded {
            Degraded::CutLinks(cut) => links(cut, Handling::Lose),
            Degraded::SlowLinks { links: slow, by } => links(slow, Handling::Delay(*by)),
            Degraded::FullDisk => disk(DiskState::Full),
            Degraded::SlowDisk { by } => disk(DiskState::Slow(*by)),
        };
        Onset::Heal(slice::from_ref(&self.node), episode)
    }

    fn fields(&mut self) -> Fields<'_> {
        let links = match &mut self.degraded {
            Degraded::CutLinks(links) | Degraded::SlowLinks { links, .. } => Some(links),
            Degraded::FullDisk | Degraded::SlowDisk { .. } => None,
        };
        Fields { links, ..Fields::default() }
    }

    fn check(&self) -> Result<(), Nonsense> {
        let (node, links) = (self.node, self.degraded.links());
        Nonsense::unless(
            is_ascending(links),
            "the links of a gray failure are in ascending order",
        )?;
        match links.iter().find(|(from, to)| (*from == node) == (*to == node)) {
            None => Ok(()),
            Some((from, to)) => Err(Nonsense(format!(
                "{from}→{to} is no link of node {node}: a gray failure names only links of its node"
            ))),
        }
    }

    fn simpler(&self) -> Vec<Self> {
        let less = |by| shorter(by).filter(|less| !less.is_zero());
        let simpler: Vec<Degraded> = match &self.degraded {
            Degraded::CutLinks(links) => without_one(links).map(Degraded::CutLinks).collect(),
            Degraded::SlowLinks { links, by } => {
                let cut = std::iter::once(Degraded::CutLinks(links.clone()));
                let fewer = without_one(links).map(|links| Degraded::SlowLinks { links, by: *by });
                let less = less(*by).map(|by| Degraded::SlowLinks { links: links.clone(), by });
                cut.chain(fewer).chain(less).collect()
            }
            Degraded::FullDisk => Vec::new(),
            Degraded::SlowDisk { by } => {
                let less = less(*by).map(|by| Degraded::SlowDisk { by });
                std::iter::once(Degraded::FullDisk).chain(less).collect()
            }
        };
        simpler.into_iter().map(|degraded| GrayFailure { degraded, ..*self }).collect()
    }

    fn measure(&self, size: &mut Size) {
        // More than a node that is down or cut off entirely.
        size.manner(2);
        size.named(1 + self.degraded.links().len());
        if let Degraded::SlowLinks { by, .. } | Degraded::SlowDisk { by } = self.degraded {
            size.time(by);
        }
    }

    fn words(&self, names: &Names) -> Words {
        let how = match &self.degraded {
            Degraded::CutLinks(links) => format!("cut: {}", arrows(links, names)),
            Degraded::SlowLinks { links, by } => {
                format!("messages take {by:?} longer over {}", arrows(links, names))
            }
            Degraded::FullDisk => "its disk is full".to_owned(),
            Degraded::SlowDisk { by } => format!("its flushes take {by:?} longer"),
        };
        Words::Lasting(format!("{} stays partly broken for ever; {how}", names.node(self.node)))
    }
}

impl Episodes<'_> {
    /// In every fourth seed, breaks some nodes that the core can do without, each in one way or in
    /// two. Skips those that are broken entirely.
    fn gray_failures(&mut self) {
        let core = self.scenario.core(self.count).filter(|core| *core < self.count);
        let Some(core) = core.filter(|_| self.settings.faults.gray_failure) else { return };
        self.rng = Rng::new(self.seed, "gray-failure", 0);
        if self.rng.below(4) > 0 {
            return;
        }
        let mut nodes = self.all_nodes();
        for broken in self.plan.iter().filter_map(Deviation::outlasts) {
            nodes.retain(|node| broken.binary_search(node).is_err());
        }
        self.rng.shuffle(&mut nodes);
        // In a large cluster each has many links.
        let spare = if self.count > LARGE { 1 } else { nodes.len() as u64 };
        let spare = spare.min((nodes.len() as u64).saturating_sub(core.into()));
        nodes.truncate(if spare > 0 { 1 + self.rng.below(spare) as usize } else { 0 });
        for &node in &nodes {
            for _ in 0..=self.rng.below(2) {
                let degraded = self.degraded(node);
                self.plan.push(Deviation::GrayFailure(GrayFailure { node, degraded }));
            }
        }
        self.planner.sides.push(nodes);
    }

    fn degraded(&mut self, node: NodeId) -> Degraded {
        match self.rng.below(8) {
            0..5 => Degraded::CutLinks(self.links_of(node)),
            5 => Degraded::SlowLinks { links: self.links_of(node), by: self.delay(LONGEST_DELAY) },
            6 => Degraded::FullDisk,
            _ => Degraded::SlowDisk { by: self.delay(LONGEST_DELAY) },
        }
    }

    /// Links of a node: all in one direction, all but those to one other node, some in both
    /// directions, or some in one.
    fn links_of(&mut self, node: NodeId) -> Vec<(NodeId, NodeId)> {
        let (manner, reached) = (self.rng.below(5), self.node());
        let mut links = self.room_for_links();
        for other in (0..self.count).map(NodeId) {
            let (to, from) = match manner {
                0 => (true, false),
                1 => (false, true),
                2 => (other != reached, other != reached),
                3 => {
                    let both = self.rng.below(2) == 0;
                    (both, both)
                }
                _ => (self.rng.below(2) == 0, self.rng.below(2) == 0),
            };
            links.extend(to.then_some((node, other)));
            links.extend(from.then_some((other, node)));
        }
        in_order(links)
    }

    /// Up to so many base latencies, a power of two; short delays are as likely as long ones.
    pub(super) fn delay(&mut self, longest: u32) -> Duration {
        let powers = u64::from(longest.ilog2()) + 1;
        let longest = self.settings.latency * (longest >> self.rng.below(powers));
        let micros = (longest.as_micros() as u64).max(1);
        Duration::from_micros(1 + self.rng.below(micros))
    }
}

/// Each single node outside the core: not heard, not hearing, linked to one other node only, or
/// with a full disk.
fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::OutsideCore { core } = place else { return };
    let count = list.count;
    if !list.settings.faults.gray_failure || core >= count {
        return;
    }
    let nodes = || (0..count).map(NodeId);
    for node in nodes() {
        let shapes = [Shape::Mute(vec![node]), Shape::Deaf(vec![node])].into_iter();
        // There is one for each pair of nodes.
        let others = nodes().filter(|other| *other != node && count <= LARGE_FOR_CANDIDATES);
        let bridges = others.map(|bridge| Shape::Bridge { side: vec![node], bridge });
        let cuts = shapes.chain(bridges).map(|shape| Degraded::CutLinks(shape.links(count)));
        for degraded in cuts.chain([Degraded::FullDisk]) {
            list.add(Deviation::GrayFailure(GrayFailure { node, degraded }));
        }
    }
}
