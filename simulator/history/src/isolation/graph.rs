//! The graph of dependencies, and its strongly connected components.
//!
//! The first nodes are the transactions. The others are *hubs*, which keep the number of edges
//! linear: an edge to a hub stands for edges to all transactions that the hub leads to. In a graph
//! with real time, each transaction has a hub that leads to it and to all that begin later.

use super::index::NONE;

/// The reason why one transaction comes before another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dependency {
    /// The second appends after the first.
    Overwrite { earlier: u32, later: u32 },
    /// The second reads a write of the first.
    Read { read: u32, write: u32 },
    /// A read of the first misses a write of the second. An edge to a hub has no write.
    Miss { read: u32, write: u32 },
    /// The same, if real time shows the order of the writes. The number is that of a [`LateMiss`].
    LateMiss(u32),
    /// The first completes before the second begins.
    RealTime,
    /// An edge from a hub, which continues the edge to it.
    Onward { write: u32 },
}

impl Dependency {
    pub(super) fn is_anti(self) -> bool {
        matches!(self, Dependency::Miss { .. } | Dependency::LateMiss(_))
    }

    pub(super) fn needs_real_time(self) -> bool {
        matches!(self, Dependency::RealTime | Dependency::LateMiss(_))
    }
}

/// A read of a register that misses a write.
#[derive(Clone, Copy, Debug)]
pub(super) struct LateMiss {
    pub(super) read: u32,
    pub(super) write: u32,
    /// A transaction with the old value, and one with the new value that began after it.
    pub(super) proof: [u32; 2],
}

#[derive(Clone, Copy)]
pub(super) struct Edge {
    pub(super) to: u32,
    pub(super) dependency: Dependency,
}

pub(super) struct Builder {
    transactions: u32,
    clock_hubs: u32,
    nodes: u32,
    edges: Vec<(u32, Edge)>,
    late_misses: Vec<LateMiss>,
}

impl Builder {
    pub(super) fn new(transactions: usize, real_time: bool) -> Builder {
        let transactions = transactions as u32;
        let clock_hubs = if real_time { transactions } else { 0 };
        let nodes = transactions + clock_hubs;
        let mut builder =
            Builder { transactions, clock_hubs, nodes, edges: Vec::new(), late_misses: Vec::new() };
        for (transaction, hub) in (0..).zip(transactions..nodes) {
            builder.add(hub, transaction, Dependency::Onward { write: NONE });
            if hub + 1 < nodes {
                builder.add(hub, hub + 1, Dependency::Onward { write: NONE });
            }
        }
        builder
    }

    /// Adds an edge, unless it is a loop.
    pub(super) fn add(&mut self, from: u32, to: u32, dependency: Dependency) {
        if from != to {
            self.edges.push((from, Edge { to, dependency }));
        }
    }

    /// Adds a hub that leads to these transactions, each with its write.
    pub(super) fn hub(&mut self, writers: impl Iterator<Item = (u32, u32)>) -> u32 {
        let hub = self.nodes;
        self.nodes += 1;
        writers.for_each(|(writer, write)| self.add(hub, writer, Dependency::Onward { write }));
        hub
    }

    /// Lets a transaction precede `first` and all later ones in real time.
    pub(super) fn precede_all_from(&mut self, transaction: u32, first: u32) {
        if first < self.clock_hubs {
            self.add(transaction, self.transactions + first, Dependency::RealTime);
        }
    }

    pub(super) fn late_miss(&mut self, read: u32, write: u32, proof: [u32; 2]) -> Dependency {
        self.late_misses.push(LateMiss { read, write, proof });
        Dependency::LateMiss(self.late_misses.len() as u32 - 1)
    }

    pub(super) fn build(self) -> Graph {
        let Builder { transactions, clock_hubs, nodes, edges, late_misses } = self;
        let filler = Edge { to: NONE, dependency: Dependency::RealTime };
        let (starts, edges) = group(nodes as usize, edges.iter().copied(), filler);
        Graph { transactions, clock_hubs, starts, edges, late_misses }
    }
}

/// Sorts items by the number of their group, stably. Returns the start of each group, followed by
/// the end of the last one, and the items.
pub(super) fn group<T: Copy>(
    groups: usize,
    items: impl Iterator<Item = (u32, T)> + Clone,
    filler: T,
) -> (Vec<usize>, Vec<T>) {
    let mut starts = vec![0; groups + 2];
    items.clone().for_each(|(group, _)| starts[group as usize + 2] += 1);
    (1..starts.len()).for_each(|group| starts[group] += starts[group - 1]);
    let mut sorted = vec![filler; starts[groups + 1]];
    for (group, item) in items {
        let next = &mut starts[group as usize + 1];
        sorted[*next] = item;
        *next += 1;
    }
    starts.pop();
    (starts, sorted)
}

pub(super) struct Graph {
    pub(super) transactions: u32,
    clock_hubs: u32,
    starts: Vec<usize>,
    pub(super) edges: Vec<Edge>,
    pub(super) late_misses: Vec<LateMiss>,
}

/// A node with one bit of memory about the path to it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct State(u32);

impl State {
    pub(super) fn new(node: u32, bit: bool) -> State {
        State(node << 1 | u32::from(bit))
    }

    pub(super) fn node(self) -> u32 {
        self.0 >> 1
    }

    pub(super) fn bit(self) -> bool {
        self.0 & 1 == 1
    }

    pub(super) fn index(self) -> usize {
        self.0 as usize
    }
}

/// The result of [`Graph::cyclic`].
pub(super) struct Cyclic {
    /// For each node, true if it is on a cycle.
    pub(super) nodes: Vec<bool>,
    /// A state of a transaction on a cycle.
    pub(super) example: State,
}

impl Graph {
    pub(super) fn nodes(&self) -> usize {
        self.starts.len() - 1
    }

    pub(super) fn edges_of(&self, node: u32) -> &[Edge] {
        &self.edges[self.starts[node as usize]..self.starts[node as usize + 1]]
    }

    /// A lower bound of the transactions that a node is, or leads to as a hub.
    pub(super) fn lowest(&self, node: u32) -> u32 {
        match node.checked_sub(self.transactions) {
            None => node,
            Some(hub) if hub < self.clock_hubs => hub,
            Some(_) => 0,
        }
    }

    /// Finds the cycles of states among these nodes, with Tarjan's algorithm. `follow` returns the
    /// bit after an edge, or `None` if the edge cannot be taken.
    pub(super) fn cyclic(
        &self,
        among: &[bool],
        follow: impl Fn(bool, Dependency) -> Option<bool>,
    ) -> Option<Cyclic> {
        const UNSEEN: u32 = 0;
        const DONE: u32 = u32::MAX;
        // For an open state, the lowest height of the stack that it is known to reach, from 1.
        let mut low = vec![UNSEEN; 2 * self.nodes()];
        let (mut nodes, mut example) = (vec![false; self.nodes()], None);
        let (mut stack, mut path) = (Vec::new(), Vec::new());
        for root in (0..self.transactions).filter(|&root| among[root as usize]) {
            let mut entered = Some(State::new(root, false)).filter(|it| low[it.index()] == UNSEEN);
            loop {
                if let Some(state) = entered.take() {
                    stack.push(state);
                    low[state.index()] = stack.len() as u32;
                    path.push((state, stack.len() as u32, self.edges_of(state.node()).iter()));
                }
                let Some((state, height, edges)) = path.last_mut() else { break };
                let (state, height) = (*state, *height);
                for edge in edges.filter(|edge| among[edge.to as usize]) {
                    let Some(bit) = follow(state.bit(), edge.dependency) else { continue };
                    let next = State::new(edge.to, bit);
                    if low[next.index()] == UNSEEN {
                        entered = Some(next);
                        break;
                    }
                    low[state.index()] = low[state.index()].min(low[next.index()]);
                }
                if entered.is_some() {
                    continue;
                }
                path.pop();
                if low[state.index()] == height {
                    let is_cycle = stack.len() > height as usize;
                    for member in stack.drain(height as usize - 1..) {
                        low[member.index()] = DONE;
                        nodes[member.node() as usize] |= is_cycle;
                        if is_cycle && member.node() < self.transactions {
                            example.get_or_insert(member);
                        }
                    }
                } else if let Some((parent, ..)) = path.last() {
                    low[parent.index()] = low[parent.index()].min(low[state.index()]);
                }
            }
        }
        example.map(|example| Cyclic { nodes, example })
    }
}
