//! The one name of each node and client in stories, summaries and pages.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use crate::faults::FIRST_LOAD_CLIENT;

/// The shell that carries out deploys and failovers. Those of commands have lower numbers.
const PLATFORM: u32 = 1_000;

/// Names nodes and clients. By default they have only their numbers: `node 3`, `client 0`.
///
/// The clients of programs run on nodes of their own, which follow those of the servers. Such a pair has one name:
/// `client 0`, as in the texts of checkers, or the host name of a command such as `finally-0`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Names {
    /// The host name of each node, unless that is only its number.
    hosts: Vec<Option<String>>,
    /// The nodes of the workload's clients. Later nodes run commands on request.
    clients: Range<u32>,
    /// The client that runs commands on node 0. Those for the other nodes follow it, and then each round of shells.
    first_operator: Option<u32>,
}

impl Names {
    /// The names of programs with these hosts, and with clients on these nodes.
    pub fn of_programs(
        mut hosts: Vec<Option<String>>,
        clients: Range<u32>,
        first_operator: Option<u32>,
    ) -> Names {
        hosts.resize(hosts.len().max(clients.end as usize), None);
        for (client, node) in clients.clone().enumerate() {
            hosts[node as usize] = Some(format!("client {client}"));
        }
        Names { hosts, clients, first_operator }
    }

    /// The name of a node that has more than a number.
    pub fn get(&self, node: NodeId) -> Option<&str> {
        self.hosts.get(node.index())?.as_deref()
    }

    /// `redis-0` or `node 3`.
    pub fn node(&self, node: NodeId) -> String {
        self.get(node).map_or_else(|| format!("node {node}"), str::to_owned)
    }

    /// `redis-0` or `3`, for the ends of a link.
    pub fn short(&self, node: NodeId) -> String {
        self.get(node).map_or_else(|| node.to_string(), str::to_owned)
    }

    /// `redis-0, api-1` or `nodes 3, 4`.
    pub fn nodes(&self, nodes: &[NodeId]) -> String {
        let list = |name: fn(&Names, NodeId) -> String| {
            Vec::from_iter(nodes.iter().map(|node| name(self, *node))).join(", ")
        };
        match nodes {
            [] => "no nodes".to_owned(),
            [_, _, ..] if nodes.iter().all(|node| self.get(*node).is_none()) => {
                format!("nodes {}", list(Names::short))
            }
            _ => list(Names::node),
        }
    }

    /// `client 0`, `finally-0`, `shell 2 of db-0` or `the operator of db-0`.
    pub fn client(&self, client: u32) -> String {
        match self.node_of(client) {
            _ if self.is_platform(client) => "the platform".to_owned(),
            Some(node) if self.is_of_test(node) => self.node(node),
            Some(node) if let Some((shell @ 1.., _)) = self.shell_of(client) => {
                format!("shell {shell} of {}", self.node(node))
            }
            Some(node) => format!("the operator of {}", self.node(node)),
            None => format!("client {client}"),
        }
    }

    /// The node on which a client runs, if it is bound to one.
    pub fn node_of(&self, client: u32) -> Option<NodeId> {
        let operated = self.shell_of(client).map(|(_, node)| node);
        let node = NodeId(operated.or(self.clients.start.checked_add(client))?);
        (node.index() < self.hosts.len()).then_some(node)
    }

    /// True if a client runs the operators of a node, its checks of health and equality, or its deploys.
    pub fn is_operator(&self, client: u32) -> bool {
        matches!(self.shell_of(client), Some((0 | PLATFORM, _)))
    }

    /// The clients that carry out deploys and failovers, one for each of so many nodes.
    pub fn platform(first_operator: u32, nodes: u32) -> Range<u32> {
        first_operator + PLATFORM * nodes..first_operator + (PLATFORM + 1) * nodes
    }

    /// True for one of those clients. Its planned requests are faults.
    pub fn is_platform(&self, client: u32) -> bool {
        matches!(self.shell_of(client), Some((PLATFORM, _)))
    }

    /// The shell and the node of a client that runs commands. Shell 0 is the operator.
    fn shell_of(&self, client: u32) -> Option<(u32, u32)> {
        let nth =
            client.checked_sub(self.first_operator?).filter(|_| client < FIRST_LOAD_CLIENT)?;
        let nodes = self.hosts.len() as u32;
        Some((nth.checked_div(nodes)?, nth % nodes))
    }

    /// The number of nodes, if each has a name, and the clients are among them.
    pub fn count(&self) -> Option<u32> {
        let (count, Range { start, end }) = (self.hosts.len() as u32, &self.clients);
        (count > 0 && start <= end && *end <= count && self.hosts.iter().all(Option::is_some))
            .then_some(count)
    }

    /// For each node, the one with its name among later names. A server whose name is gone becomes the next one with
    /// a new name, since it was probably renamed.
    pub fn nodes_in(&self, later: &Names) -> Vec<Option<NodeId>> {
        let all = || (0..).map(NodeId).zip(&later.hosts);
        let mut new =
            all().filter(|(node, name)| !later.is_of_test(*node) && !self.hosts.contains(name));
        let counterpart = |(node, name)| match all().find(|it| it.1 == name) {
            Some((same, _)) => Some(same),
            None if self.is_of_test(node) => None,
            None => new.next().map(|it| it.0),
        };
        (0..).map(NodeId).zip(&self.hosts).map(counterpart).collect()
    }

    /// The number of a client among later names, in which it runs on this node. Both must have a [count](Names::count).
    pub fn client_in(&self, later: &Names, client: u32, node: NodeId) -> Option<u32> {
        if client >= FIRST_LOAD_CLIENT {
            return Some(client);
        }
        if let Some((shell, _)) = self.shell_of(client) {
            return shell.checked_mul(later.count()?)?.checked_add(later.first_operator? + node.0);
        }
        // Each node of the test has one client. Further rounds of them keep several requests in flight.
        let first_further = |names: &Names| names.hosts.len() as u32 - names.clients.start;
        let own = node.0.checked_sub(later.clients.start)?;
        let Some(further) = client.checked_sub(first_further(self)) else { return Some(own) };
        let round = further.checked_div(self.clients.len() as u32)?;
        let client = round
            .checked_mul(later.clients.len() as u32)?
            .checked_add(first_further(later) + own)?;
        later.shell_of(client).is_none().then_some(client)
    }

    /// True for the node of a client.
    pub fn is_of_client(&self, node: NodeId) -> bool {
        self.clients.contains(&node.0)
    }

    /// True for the node of a client or of a command.
    pub fn is_of_test(&self, node: NodeId) -> bool {
        (self.clients.start as usize..self.hosts.len()).contains(&node.index())
    }

    /// True for a client that stands for a command, such as a check.
    pub fn is_command(&self, client: u32) -> bool {
        self.node_of(client).is_some_and(|node| node.0 >= self.clients.end)
    }
}
