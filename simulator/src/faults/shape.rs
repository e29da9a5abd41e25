//! Sets of links, and impairments of them.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, Time};

use super::{Episodes, LARGE, Nonsense, is_ascending};
use crate::decisions::simpler::{shorter, without_one};
use crate::internal::Names;

/// The links of a cut, a clog or a throttle. Lists of nodes are in ascending order.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Shape {
    /// All links between these nodes and the others, in both directions.
    Split(Vec<NodeId>),
    /// All links from these nodes to the others: the others do not hear them.
    Mute(Vec<NodeId>),
    /// All links to these nodes from the others: they do not hear the others.
    Deaf(Vec<NodeId>),
    /// All links between these nodes and the others except those of one node, the bridge.
    Bridge {
        /// One side; the bridge may be in it or not.
        side: Vec<NodeId>,
        /// The node that still reaches all others.
        bridge: NodeId,
    },
    /// All links but those between neighbours in the order of the ids, the last and the first
    /// being neighbours.
    Ring,
    /// These links, each from one node to another in this direction.
    Links(Vec<(NodeId, NodeId)>),
    /// All links but those of one node.
    Star {
        /// The node that still reaches all others.
        hub: NodeId,
    },
}

impl Shape {
    /// True if the link from one node to the other is among them, in a cluster of `count` nodes.
    pub(crate) fn covers(&self, from: NodeId, to: NodeId, count: u32) -> bool {
        let has = |side: &[NodeId], node| side.binary_search(&node).is_ok();
        match self {
            Shape::Split(side) => has(side, from) != has(side, to),
            Shape::Mute(side) => has(side, from) && !has(side, to),
            Shape::Deaf(side) => has(side, to) && !has(side, from),
            Shape::Bridge { side, bridge } => {
                from != *bridge && to != *bridge && has(side, from) != has(side, to)
            }
            Shape::Ring => {
                let apart = from.0.abs_diff(to.0);
                apart != 1 && apart != count - 1
            }
            Shape::Links(links) => links.binary_search(&(from, to)).is_ok(),
            Shape::Star { hub } => from != *hub && to != *hub,
        }
    }

    pub(super) fn last_node(&self) -> Option<NodeId> {
        match self {
            Shape::Split(side) | Shape::Mute(side) | Shape::Deaf(side) => {
                side.iter().max().copied()
            }
            Shape::Bridge { side, bridge } => side.iter().chain([bridge]).max().copied(),
            Shape::Ring => None,
            Shape::Links(links) => links.iter().map(|(from, to)| *from.max(to)).max(),
            Shape::Star { hub } => Some(*hub),
        }
    }

    /// Checks that its nodes or links are in order. `fault` names its fault in the error.
    pub(super) fn check(&self, fault: &str) -> Result<(), Nonsense> {
        let is_in_order = match self {
            Shape::Split(side)
            | Shape::Mute(side)
            | Shape::Deaf(side)
            | Shape::Bridge { side, .. } => is_ascending(side),
            Shape::Ring | Shape::Star { .. } => true,
            Shape::Links(links) => is_ascending(links),
        };
        let rule = format_args!("the nodes or links of a {fault} are a list in ascending order");
        Nonsense::unless(is_in_order, rule)
    }

    /// True if it names this node. The ring names none.
    fn names(&self, node: NodeId) -> bool {
        match self {
            Shape::Split(side) | Shape::Mute(side) | Shape::Deaf(side) => side.contains(&node),
            Shape::Bridge { side, bridge } => side.contains(&node) || *bridge == node,
            Shape::Ring => false,
            Shape::Links(links) => names(links, node),
            Shape::Star { hub } => *hub == node,
        }
    }

    /// Its links in a cluster of `count` nodes, in ascending order.
    pub(crate) fn links(&self, count: u32) -> Vec<(NodeId, NodeId)> {
        let nodes = || (0..count).map(NodeId);
        let links = nodes().flat_map(|from| nodes().map(move |to| (from, to)));
        links.filter(|(from, to)| from != to && self.covers(*from, *to, count)).collect()
    }

    /// Each of its links alone, in a cluster of `count` nodes, if there are several but not many.
    pub(crate) fn single_links(&self, count: u32) -> Vec<Shape> {
        let mut single: Vec<_> =
            self.links(count).into_iter().map(|link| Shape::Links(vec![link])).collect();
        if single.len() == 1 || single.len() > MOST_SINGLE {
            single.clear();
        }
        single
    }

    /// Shapes with fewer links, or with fewer named nodes.
    fn simpler(&self) -> Vec<Shape> {
        match self {
            Shape::Split(side) => {
                let one_way = [Shape::Mute(side.clone()), Shape::Deaf(side.clone())];
                one_way.into_iter().chain(without_one(side).map(Shape::Split)).collect()
            }
            Shape::Mute(side) => without_one(side).map(Shape::Mute).collect(),
            Shape::Deaf(side) => without_one(side).map(Shape::Deaf).collect(),
            Shape::Bridge { side, bridge } => {
                let fewer = without_one(side).map(|side| Shape::Bridge { side, bridge: *bridge });
                std::iter::once(Shape::Split(side.clone())).chain(fewer).collect()
            }
            Shape::Ring | Shape::Star { .. } => Vec::new(),
            Shape::Links(links) => without_one(links).map(Shape::Links).collect(),
        }
    }

    /// The links in words, after what happens on them.
    pub(super) fn in_words(&self, names: &Names) -> String {
        match self {
            Shape::Split(side) => format!("between {} and the others", names.nodes(side)),
            Shape::Mute(side) => format!("from {} to the others", names.nodes(side)),
            Shape::Deaf(side) => format!("to {} from the others", names.nodes(side)),
            Shape::Bridge { side, bridge } => {
                format!("between {} and the others but {}", names.nodes(side), names.node(*bridge))
            }
            Shape::Ring => "between all but neighbours".to_owned(),
            Shape::Links(links) => format!("over {}", arrows(links, names)),
            Shape::Star { hub } => format!("between all but {}", names.node(*hub)),
        }
    }

    /// The effect of cutting the links, in words.
    pub(super) fn in_words_as_cut(&self, names: &Names) -> String {
        match self {
            Shape::Split(side) => format!("{} cut off from the others", names.nodes(side)),
            Shape::Mute(side) => format!("{} not heard by the others", names.nodes(side)),
            Shape::Deaf(side) => format!("{} not hearing the others", names.nodes(side)),
            Shape::Bridge { side, bridge } => {
                format!("{} cut off from the others but {}", names.nodes(side), names.node(*bridge))
            }
            Shape::Ring => "only neighbours are linked".to_owned(),
            Shape::Links(links) => format!("cut: {}", arrows(links, names)),
            Shape::Star { hub } => format!("only {} is linked to the others", names.node(*hub)),
        }
    }
}

pub(super) fn arrows(links: &[(NodeId, NodeId)], names: &Names) -> String {
    let arrow = |&(from, to)| format!("{}→{}", names.short(from), names.short(to));
    let links: Vec<_> = links.iter().map(arrow).collect();
    if links.is_empty() { "no links".to_owned() } else { links.join(" ") }
}

fn names(links: &[(NodeId, NodeId)], node: NodeId) -> bool {
    links.iter().any(|(from, to)| [*from, *to].contains(&node))
}

/// A fault of links, as the network sees it.
pub(crate) struct Impairment<'a> {
    pub(crate) links: Links<'a>,
    /// If given, affects only the messages of this plane.
    pub(crate) plane: Option<&'a str>,
    pub(crate) at: Duration,
    pub(crate) lasts: Duration,
    pub(crate) handling: Handling,
}

/// The links that an impairment affects.
#[derive(Clone, Copy)]
pub(crate) enum Links<'a> {
    Shape(&'a Shape),
    /// All links between these nodes, in ascending order, and the others.
    Around(&'a [NodeId]),
    /// Single links, in ascending order.
    Each(&'a [(NodeId, NodeId)]),
}

impl Links<'_> {
    pub(crate) fn cover(self, from: NodeId, to: NodeId, count: u32) -> bool {
        match self {
            Links::Shape(shape) => shape.covers(from, to, count),
            Links::Around(side) => {
                side.binary_search(&from).is_ok() != side.binary_search(&to).is_ok()
            }
            Links::Each(links) => links.binary_search(&(from, to)).is_ok(),
        }
    }

    pub(super) fn last_node(self) -> Option<NodeId> {
        match self {
            Links::Shape(shape) => shape.last_node(),
            Links::Around(side) => side.iter().max().copied(),
            Links::Each(links) => links.iter().map(|(from, to)| *from.max(to)).max(),
        }
    }

    pub(super) fn name(self, node: NodeId) -> bool {
        match self {
            Links::Shape(shape) => shape.names(node),
            Links::Around(side) => side.contains(&node),
            Links::Each(links) => names(links, node),
        }
    }
}

/// How an impaired link handles messages.
#[derive(Clone, Copy)]
pub(crate) enum Handling {
    Lose,
    /// Keeps messages until the impairment ends.
    Keep,
    /// Delivers one message at a time, with this time between two.
    Space(Duration),
    /// Delivers each message later.
    Delay(Duration),
}

impl Impairment<'_> {
    /// Time of its end: at the latest the end of the fault phase.
    pub(crate) fn ends(&self, heal: Time) -> Time {
        (Time::ZERO + self.at + self.lasts).min(heal)
    }
}

/// Simpler links, shorter times and earlier ones, each alone.
pub(super) fn simpler_spells(
    shape: &Shape,
    at: Duration,
    lasts: Duration,
) -> impl Iterator<Item = (Shape, Duration, Duration)> {
    let shapes = shape.simpler().into_iter().map(move |shape| (shape, at, lasts));
    let less = shorter(lasts).filter(|less| !less.is_zero());
    let less = less.map(move |less| (shape.clone(), at, less));
    let earlier = shorter(at).map(move |at| (shape.clone(), at, lasts));
    shapes.chain(less).chain(earlier)
}

/// The most links of a shape that are tried one by one.
const MOST_SINGLE: usize = 32;

/// Number of kinds of shapes to draw.
const KINDS: u64 = 10;
/// The first kind that was added later. [`Episodes::cut`] draws only earlier ones, so that old
/// seeds keep their plans; later ones have a random number generator of their own.
const FIRST_LATER_KIND: u64 = 8;

impl Episodes<'_> {
    pub(super) fn shape(&mut self) -> Shape {
        let kind = self.rng.below(KINDS);
        self.shape_of_kind(kind)
    }

    pub(super) fn earlier_shape(&mut self) -> Shape {
        let kind = self.rng.below(FIRST_LATER_KIND);
        self.shape_of_kind(kind)
    }

    pub(super) fn later_shape(&mut self) -> Shape {
        let kind = self.rng.within(FIRST_LATER_KIND..=KINDS - 1);
        self.shape_of_kind(kind)
    }

    fn shape_of_kind(&mut self, kind: u64) -> Shape {
        if let Some(guide) = self.guide.filter(|_| self.rng.below(4) > 0) {
            let node = self.node();
            return guide.shape(&mut self.rng, node);
        }
        match kind {
            0 => Shape::Split(self.one_node()),
            1 => Shape::Mute(self.one_node()),
            2 => Shape::Deaf(self.one_node()),
            3 => Shape::Split(self.side()),
            4 => Shape::Mute(self.side()),
            5 => Shape::Bridge { side: self.side(), bridge: self.node() },
            6 => Shape::Ring,
            7 => Shape::Links(self.links()),
            8 => Shape::Star { hub: self.node() },
            _ => Shape::Links(self.graph()),
        }
    }

    /// An empty list with room for [`links`](Self::links) and [`graph`](Self::graph).
    pub(super) fn room_for_links(&mut self) -> Vec<(NodeId, NodeId)> {
        let mut links = self.planner.links.pop().unwrap_or_default();
        links.clear();
        let each = if self.count > LARGE { 8 } else { self.count };
        links.reserve(self.count.saturating_mul(each) as usize);
        links
    }

    /// About every third link. In a large cluster, a few of each node.
    fn links(&mut self) -> Vec<(NodeId, NodeId)> {
        let mut links = self.room_for_links();
        if self.count > LARGE {
            let several = self.count * 8;
            links.extend((0..several).map(|_| (self.node(), self.node())));
            return in_order(links);
        }
        for from in (0..self.count).map(NodeId) {
            for to in (0..self.count).map(NodeId) {
                if from != to && self.rng.per_million(333_333) {
                    links.push((from, to));
                }
            }
        }
        links
    }

    /// The missing links of a random graph: pairs, from few to most of them. In a large cluster, as
    /// many pairs as there are nodes.
    fn graph(&mut self) -> Vec<(NodeId, NodeId)> {
        let mut links = self.room_for_links();
        if self.count > LARGE {
            for _ in 0..self.count {
                let (one, other) = (self.node(), self.node());
                links.extend([(one, other), (other, one)]);
            }
            return in_order(links);
        }
        let missing = *self.rng.pick(&[250_000, 500_000, 750_000]);
        for one in (0..self.count).map(NodeId) {
            for other in (one.0 + 1..self.count).map(NodeId) {
                if self.rng.per_million(missing) {
                    links.extend([(one, other), (other, one)]);
                }
            }
        }
        in_order(links)
    }
}

/// The links sorted, without duplicates and without those of a node to itself.
pub(crate) fn in_order(mut links: Vec<(NodeId, NodeId)>) -> Vec<(NodeId, NodeId)> {
    links.retain(|(from, to)| from != to);
    links.sort_unstable();
    links.dedup();
    links
}

#[cfg(test)]
mod tests {
    use super::*;

    fn links_of(shape: &Shape, count: u32) -> Vec<(u32, u32)> {
        let pairs = (0..count).flat_map(|from| (0..count).map(move |to| (from, to)));
        pairs
            .filter(|(from, to)| from != to && shape.covers(NodeId(*from), NodeId(*to), count))
            .collect()
    }

    #[test]
    fn each_shape_has_its_links_and_no_other() {
        let one = vec![NodeId(0)];
        assert_eq!(links_of(&Shape::Split(one.clone()), 3), [(0, 1), (0, 2), (1, 0), (2, 0)]);
        assert_eq!(links_of(&Shape::Mute(one.clone()), 3), [(0, 1), (0, 2)]);
        assert_eq!(links_of(&Shape::Deaf(one.clone()), 3), [(1, 0), (2, 0)]);
        let bridge = Shape::Bridge { side: one, bridge: NodeId(2) };
        assert_eq!(links_of(&bridge, 3), [(0, 1), (1, 0)]);
        assert_eq!(links_of(&Shape::Ring, 4), [(0, 2), (1, 3), (2, 0), (3, 1)]);
        let links = Shape::Links(vec![(NodeId(1), NodeId(0))]);
        assert_eq!(links_of(&links, 3), [(1, 0)]);
        let star = Shape::Star { hub: NodeId(1) };
        assert_eq!(links_of(&star, 4), [(0, 2), (0, 3), (2, 0), (2, 3), (3, 0), (3, 2)]);
    }

    #[test]
    fn a_ring_is_as_simple_as_it_gets_and_a_bridge_is_not() {
        assert_eq!(Shape::Ring.simpler(), []);
        let bridge = Shape::Bridge { side: vec![NodeId(0)], bridge: NodeId(1) };
        assert_eq!(bridge.simpler(), [Shape::Split(vec![NodeId(0)])]);
    }
}
