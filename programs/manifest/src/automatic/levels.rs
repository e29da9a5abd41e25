//! Finds the resources of servers that grow with each fault.
//!
//! It counts them before a request, if no other request and no fault is under way. A pool that grows with the load
//! then rises a few times at most. A cache, or a pool that grows with each request, also rises without faults.

use std::collections::BTreeMap;

use stormglass_machine::NodeId;
use stormglass_simulator::Cluster;

use crate::requests::Node;

/// So many rises, each after a fault of its own, make a leak. A usual pool has ten places.
const RISES: usize = 8;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Resource {
    /// The connections that a node has opened to this one.
    Connections(NodeId),
    /// The connections that other nodes hold open. They are no leak of this node.
    Accepted,
    Processes,
    Threads,
    Descriptors,
}

#[derive(Default)]
pub(super) struct Levels {
    servers: BTreeMap<NodeId, Server>,
    /// Number of the faults before the latest count.
    faults: u64,
}

#[derive(Default)]
struct Server {
    /// Number of its crashes, and of the ends of its first process since then.
    life: (u32, u32),
    trends: BTreeMap<Resource, Trend>,
}

#[derive(Default)]
pub(super) struct Trend {
    first: usize,
    highest: usize,
    pub(super) level: usize,
    /// The level before each rise that has followed a fault, unless the resource has returned to that level.
    pub(super) rises: Vec<usize>,
    /// Number of the rises without a fault since the first of those.
    other_rises: usize,
    /// One of the latest faults in a row has shown no rise. A pool may refill only with the next request.
    may_rise_late: bool,
}

/// The occasion of a count.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Count {
    AfterFault,
    WithoutFault,
    /// The server may be busy, so only a lower level counts.
    Busy,
}

impl Trend {
    fn add(&mut self, level: usize, count: Count) {
        while self.rises.pop_if(|before| *before >= level).is_some() {}
        if self.rises.is_empty() {
            self.other_rises = 0;
        }
        let is_late = self.may_rise_late;
        self.may_rise_late = count == Count::AfterFault && (is_late || level <= self.level);
        match count {
            _ if level <= self.level => {}
            Count::AfterFault => self.rises.push(self.level),
            Count::WithoutFault if is_late => self.rises.push(self.level),
            Count::WithoutFault => self.other_rises += 1,
            Count::Busy => return,
        }
        (self.level, self.highest) = (level, self.highest.max(level));
    }

    /// A few other rises may be those of a pool under load.
    fn is_leak(&self) -> bool {
        self.rises.len() >= RISES && self.other_rises * RISES <= self.rises.len()
    }
}

impl Server {
    fn count(&mut self, node: NodeId, cluster: &Cluster<Node>, count: Count) {
        let Some(program) = cluster.get(node) else { return };
        let life = (cluster.crashes(node), program.ends());
        if std::mem::replace(&mut self.life, life) != life {
            self.trends.clear();
        }
        let Some(census) = program.kernel_of_executable().map(|it| it.census()) else { return };
        let mut levels = BTreeMap::from_iter(self.trends.keys().map(|resource| (*resource, 0)));
        levels.extend([
            (Resource::Accepted, census.accepted),
            (Resource::Processes, census.processes),
            (Resource::Threads, census.threads),
            (Resource::Descriptors, census.descriptors),
        ]);
        for peer in census.dialed {
            *levels.entry(Resource::Connections(peer)).or_default() += 1;
        }
        let is_first = self.trends.is_empty();
        for (resource, level) in levels {
            let first = if is_first { level } else { 0 };
            let new = || Trend { first, level: first, ..Trend::default() };
            self.trends.entry(resource).or_insert_with(new).add(level, count);
        }
    }

    fn leaks(&self) -> impl Iterator<Item = (Resource, &Trend)> {
        // A server may have a process, a thread and files for each connection that its peers leave open.
        let accepted = self.trends.get(&Resource::Accepted);
        let follows_peers = accepted.is_some_and(|it| it.rises.len() >= RISES / 2);
        let own = self.trends.iter().filter(move |(_, trend)| !follows_peers && trend.is_leak());
        own.map(|(resource, trend)| (*resource, trend))
    }
}

impl Levels {
    /// Counts the resources of so many idle servers, after so many faults.
    pub(super) fn count(&mut self, cluster: &Cluster<Node>, servers: u32, faults: u64) {
        let has_fault = std::mem::replace(&mut self.faults, faults) != faults;
        let count = if has_fault { Count::AfterFault } else { Count::WithoutFault };
        for node in (0..servers).map(NodeId).filter(|node| !cluster.is_faulty(*node)) {
            self.servers.entry(node).or_default().count(node, cluster, count);
        }
    }

    /// Looks if a server has released the resources that it seemed to leak.
    pub(super) fn recount(&mut self, cluster: &Cluster<Node>, node: NodeId) {
        if let Some(server) = self.servers.get_mut(&node).filter(|it| it.leaks().next().is_some()) {
            server.count(node, cluster, Count::Busy);
        }
    }

    pub(super) fn leaks(&self) -> impl Iterator<Item = (NodeId, Resource, &Trend)> {
        let servers = self.servers.iter();
        servers.flat_map(|(node, it)| it.leaks().map(|(resource, trend)| (*node, resource, trend)))
    }

    /// The resources that have grown as much as a leak does, by any cause.
    pub(super) fn grown(&self) -> impl Iterator<Item = (NodeId, Resource)> {
        self.servers.iter().flat_map(|(node, server)| {
            let grown = server.trends.iter().filter(|(_, it)| it.highest >= it.first + RISES);
            grown.map(|(resource, _)| (*node, *resource))
        })
    }
}
