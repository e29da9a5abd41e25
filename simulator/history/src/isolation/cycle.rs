//! The search for a shortest cycle of the most severe kind.
//!
//! Strongly connected components decide in linear time whether a forbidden cycle exists. Finding the
//! shortest one can take quadratic time, so that search has a budget.

use std::collections::BTreeMap;

use super::graph::{Cyclic, Dependency, Graph, LateMiss, State};
use super::{Level, Phenomenon};

/// A dependency between two transactions.
#[derive(Clone, Copy, Debug)]
pub(super) struct Link {
    pub(super) from: u32,
    pub(super) to: u32,
    pub(super) dependency: Dependency,
    /// The details of a [`Dependency::LateMiss`].
    pub(super) late_miss: Option<LateMiss>,
}

#[derive(Debug)]
pub(super) struct Cycle {
    pub(super) links: Vec<Link>,
    pub(super) is_shortest: bool,
}

impl Cycle {
    pub(super) fn phenomenon(&self) -> Phenomenon {
        let dependencies = || self.links.iter().map(|link| link.dependency);
        match dependencies().filter(|dependency| dependency.is_anti()).count() {
            0 if dependencies().any(|it| matches!(it, Dependency::Read { .. })) => Phenomenon::G1c,
            0 => Phenomenon::G0,
            1 => Phenomenon::GSingle,
            _ if has_adjacent_misses(&self.links) => Phenomenon::G2Item,
            _ => Phenomenon::GNonadjacent,
        }
    }

    pub(super) fn needs_real_time(&self) -> bool {
        self.links.iter().any(|link| link.dependency.needs_real_time())
    }
}

fn has_adjacent_misses(links: &[Link]) -> bool {
    let mut pairs = links.iter().zip(links.iter().cycle().skip(1));
    pairs.any(|(link, next)| link.dependency.is_anti() && next.dependency.is_anti())
}

/// The cycles of a phenomenon, and those of all more severe ones.
#[derive(Clone, Copy)]
struct Shape {
    phenomenon: Phenomenon,
    real_time: bool,
}

impl Shape {
    /// The bit after an edge, or `None` if these cycles cannot continue with it. The bit is set if the
    /// next edge must not be an anti-dependency.
    #[inline]
    fn follow(self, bit: bool, dependency: Dependency) -> Option<bool> {
        use Phenomenon::{G0, G2Item, GNonadjacent, GSingle};
        match (dependency, self.phenomenon) {
            (Dependency::Onward { .. }, _) => Some(bit),
            _ if dependency.needs_real_time() && !self.real_time => None,
            (_, G2Item) => Some(false),
            (_, GSingle | GNonadjacent) if dependency.is_anti() => (!bit).then_some(true),
            _ if dependency.is_anti() => None,
            (Dependency::Read { .. }, G0) => None,
            _ => Some(bit && self.phenomenon == GSingle),
        }
    }

    fn cyclic(self, graph: &Graph, among: &[bool]) -> Option<Cyclic> {
        graph.cyclic(among, |bit, dependency| self.follow(bit, dependency))
    }
}

/// Number of edges that a search for a shortest cycle may follow.
pub(super) fn budget(graph: &Graph) -> usize {
    (1 << 22) + 8 * graph.edges.len()
}

pub(super) fn find(graph: &Graph, level: Level, budget: usize) -> Option<Cycle> {
    use Phenomenon::{G0, G1c, G2Item, GNonadjacent};
    let is_strict = level == Level::StrictSerializable;
    let forbidden = [G0, G1c, GNonadjacent, G2Item].into_iter().filter(|it| level.forbids(*it));
    // A correct history needs only this pass.
    let widest = Shape { phenomenon: forbidden.clone().next_back()?, real_time: is_strict };
    let mut cyclic = widest.cyclic(graph, &vec![true; graph.nodes()])?;
    let mut shape = widest;
    if is_strict {
        let timeless = Shape { real_time: false, ..widest };
        if let Some(narrower) = timeless.cyclic(graph, &cyclic.nodes) {
            (shape, cyclic) = (timeless, narrower);
        }
    }
    for phenomenon in forbidden.rev().skip(1) {
        let severe = Shape { phenomenon, ..shape };
        let Some(narrower) = severe.cyclic(graph, &cyclic.nodes) else { break };
        (shape, cyclic) = (severe, narrower);
    }
    let mut cycle = Search::new(graph, &cyclic.nodes).witness(shape, cyclic.example, budget);
    let first = (0..cycle.links.len()).min_by_key(|&position| cycle.links[position].from);
    cycle.links.rotate_left(first.unwrap_or(0));
    Some(cycle)
}

/// Breadth-first searches among the nodes that are on cycles.
struct Search<'a> {
    graph: &'a Graph,
    among: &'a [bool],
    /// For each state, the number of the last search that reached it.
    reached: Vec<u64>,
    searches: u64,
    /// The transactions that the current search has reached.
    queue: Vec<Visit>,
    hubs: Vec<(State, Option<Dependency>)>,
    /// Number of edges that may still be followed.
    budget: usize,
    /// A search has ended at its limit of length.
    was_limited: bool,
}

#[derive(Clone, Copy)]
struct Visit {
    state: State,
    /// Position of the previous transaction in the queue.
    parent: usize,
    dependency: Dependency,
    length: usize,
}

impl<'a> Search<'a> {
    fn new(graph: &'a Graph, among: &'a [bool]) -> Self {
        Search {
            graph,
            among,
            reached: vec![0; 2 * graph.nodes()],
            searches: 0,
            queue: Vec::new(),
            hubs: Vec::new(),
            budget: 0,
            was_limited: false,
        }
    }

    fn witness(&mut self, shape: Shape, example: State, budget: usize) -> Cycle {
        let mut is_shortest = true;
        // Components cannot tell one anti-dependency from several.
        if shape.phenomenon == Phenomenon::GNonadjacent {
            let single = Shape { phenomenon: Phenomenon::GSingle, ..shape };
            let links = self.shortest(single, usize::MAX, budget);
            is_shortest = self.budget > 0;
            if let Some(links) = links {
                return Cycle { links, is_shortest };
            }
        }
        let any = self.through(shape, example, u32::MAX, usize::MAX);
        let any = any.expect("the example is on a cycle");
        let links = self.shortest(shape, any.len() - 1, budget).unwrap_or(any);
        Cycle { is_shortest: links.len() == 2 || is_shortest && self.budget > 0, links }
    }

    /// A shortest cycle of at most this length, or the best that the budget allows. Short cycles are
    /// tried first, since searches for them are cheap.
    fn shortest(&mut self, shape: Shape, longest: usize, budget: usize) -> Option<Vec<Link>> {
        self.budget = budget;
        let bits: &[bool] =
            if shape.phenomenon == Phenomenon::GNonadjacent { &[false, true] } else { &[false] };
        // No cycle is shorter than this.
        let mut least = 2;
        while least <= longest {
            let (mut limit, mut best) = (longest.min((least - 1) * 2), None);
            self.was_limited = false;
            for start in (0..self.graph.transactions).filter(|&start| self.among[start as usize]) {
                for &bit in bits {
                    if self.budget == 0 || limit < least {
                        return best;
                    }
                    // Each cycle is found from its last transaction. Few edges lead back from there.
                    if let Some(links) = self.through(shape, State::new(start, bit), start, limit) {
                        limit = links.len() - 1;
                        best = Some(links);
                    }
                }
            }
            if best.is_some() || !self.was_limited {
                return best;
            }
            least = limit + 1;
        }
        None
    }

    /// A shortest cycle from `start`, with at most `limit` transactions and none after `last`.
    fn through(
        &mut self,
        shape: Shape,
        start: State,
        last: u32,
        limit: usize,
    ) -> Option<Vec<Link>> {
        self.searches += 1;
        self.queue.clear();
        self.queue.push(Visit {
            state: start,
            parent: 0,
            dependency: Dependency::RealTime,
            length: 0,
        });
        let mut position = 0;
        while let Some(&Visit { state, length, .. }) = self.queue.get(position) {
            if length == limit {
                self.was_limited = true;
                break;
            }
            let new = self.queue.len();
            self.expand(shape, state, position, last);
            let closes = |visit: &Visit| match shape.phenomenon {
                Phenomenon::GSingle => visit.state.node() == start.node(),
                _ => visit.state == start,
            };
            if let Some(end) = self.queue[new..].iter().position(closes) {
                return Some(without_repetition(self.links_to(new + end)));
            }
            position += 1;
        }
        None
    }

    /// Queues the transactions that directly follow the one at a position of the queue.
    fn expand(&mut self, shape: Shape, state: State, parent: usize, last: u32) {
        let (graph, length) = (self.graph, self.queue[parent].length + 1);
        self.hubs.push((state, None));
        while let Some((state, to_hub)) = self.hubs.pop() {
            let edges = graph.edges_of(state.node());
            self.budget = self.budget.saturating_sub(edges.len());
            for edge in edges {
                if graph.lowest(edge.to) > last || !self.among[edge.to as usize] {
                    continue;
                }
                let Some(bit) = shape.follow(state.bit(), edge.dependency) else { continue };
                let state = State::new(edge.to, bit);
                if std::mem::replace(&mut self.reached[state.index()], self.searches)
                    == self.searches
                {
                    continue;
                }
                let dependency = match (to_hub, edge.dependency) {
                    (Some(Dependency::Miss { read, .. }), Dependency::Onward { write }) => {
                        Dependency::Miss { read, write }
                    }
                    (to_hub, own) => to_hub.unwrap_or(own),
                };
                match edge.to < graph.transactions {
                    true => self.queue.push(Visit { state, parent, dependency, length }),
                    false => self.hubs.push((state, Some(dependency))),
                }
            }
        }
    }

    fn links_to(&self, mut position: usize) -> Vec<Link> {
        let mut links = Vec::new();
        while position > 0 {
            let Visit { state, parent, dependency, .. } = self.queue[position];
            let late_miss = match dependency {
                Dependency::LateMiss(number) => Some(self.graph.late_misses[number as usize]),
                _ => None,
            };
            let from = self.queue[parent].state.node();
            links.push(Link { from, to: state.node(), dependency, late_miss });
            position = parent;
        }
        links.reverse();
        links
    }
}

/// Reduces a closed walk to a cycle. A walk without adjacent anti-dependencies can pass a
/// transaction twice. Then one of its two loops has none either.
fn without_repetition(walk: Vec<Link>) -> Vec<Link> {
    let (mut links, mut positions) = (Vec::new(), BTreeMap::new());
    for link in walk {
        if let Some(&position) = positions.get(&link.from) {
            let inner: Vec<Link> = links.split_off(position);
            if !has_adjacent_misses(&inner) {
                return inner;
            }
            inner.iter().for_each(|link| _ = positions.remove(&link.from));
        }
        positions.insert(link.from, links.len());
        links.push(link);
    }
    links
}

#[cfg(test)]
mod tests {
    use rand_chacha::ChaCha8Rng;
    use rand_chacha::rand_core::{Rng, SeedableRng};

    use super::super::graph::Builder;
    use super::*;

    const NODES: u32 = 8;

    fn random_graph(seed: u64) -> Graph {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut builder = Builder::new(NODES as usize, false);
        for _ in 0..8 + seed % 10 {
            let dependency = match rng.next_u32() % 4 {
                0 => Dependency::Overwrite { earlier: 0, later: 0 },
                1 => Dependency::Read { read: 0, write: 0 },
                _ => Dependency::Miss { read: 0, write: 0 },
            };
            builder.add(rng.next_u32() % NODES, rng.next_u32() % NODES, dependency);
        }
        builder.build()
    }

    /// Adds the phenomenon and length of each cycle that continues the path.
    fn enumerate(graph: &Graph, from: u32, path: &[Link], all: &mut Vec<(Phenomenon, usize)>) {
        for edge in graph.edges_of(from) {
            let link = Link { from, to: edge.to, dependency: edge.dependency, late_miss: None };
            let links = [path, &[link]].concat();
            if link.to == links[0].from {
                all.push((Cycle { links, is_shortest: true }.phenomenon(), path.len() + 1));
            } else if links.iter().all(|earlier| earlier.from != link.to) {
                enumerate(graph, link.to, &links, all);
            }
        }
    }

    #[test]
    fn the_witness_is_the_shortest_of_the_most_severe_cycles() {
        for seed in 0..10_000 {
            let (graph, mut all) = (random_graph(seed), Vec::new());
            (0..NODES).for_each(|start| enumerate(&graph, start, &[], &mut all));
            let summary = |cycle: Cycle| (cycle.phenomenon(), cycle.links.len());
            let found = find(&graph, Level::Serializable, budget(&graph));
            assert!(found.as_ref().is_none_or(|cycle| cycle.is_shortest), "seed {seed}");
            assert_eq!(found.map(summary), all.iter().copied().min(), "seed {seed}");

            // Without a budget, the verdict is the same, and the witness is still a forbidden cycle.
            all.retain(|(phenomenon, _)| Level::SnapshotIsolation.forbids(*phenomenon));
            let found = find(&graph, Level::SnapshotIsolation, 0).map(summary);
            assert!(found.map_or(all.is_empty(), |found| all.contains(&found)), "seed {seed}");
        }
    }
}
