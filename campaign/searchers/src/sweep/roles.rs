//! The roles of the nodes, as far as their steps show them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::internal::execution::{Episode, RunSpec};
use stormglass_simulator::internal::steps::{Actor, Listing, Step, Way};
use stormglass_simulator::{Clog, Cut, Shape};

use super::reduced::has_stock_database;
use super::trial::Trial;
use crate::System;

/// Of equal steps, the first run lists so many. The members of a cluster make equal steps, and each must appear.
const PASSES: u32 = 16;

/// The first run of each searcher that samples. It sends each type of request, and the scheduler makes it once for all.
pub(super) fn first_run(system: &System) -> RunSpec {
    let listing = Some(Listing { first: PASSES, ..Listing::default() });
    RunSpec { listing, ..Trial::of_all_types(system).spec(system) }
}

/// True if the [first run](first_run) shows an application, whose databases need no test.
pub(super) fn is_application(system: &System, steps: &[Step]) -> bool {
    system.types() > 0 && has_stock_database(steps)
}

pub(super) struct Roles {
    /// The clients talk to a server that syncs files. Its recovery is then the main subject of a test.
    pub(super) is_store: bool,
    /// The nodes that the clients talk to.
    pub(super) asked: BTreeSet<NodeId>,
    /// The servers that change files.
    pub(super) writers: BTreeSet<NodeId>,
    /// The servers that talk with other servers.
    pub(super) members: BTreeSet<NodeId>,
    /// Each server with the servers of its group, which have steps in common.
    pub(super) groups: BTreeMap<NodeId, BTreeSet<NodeId>>,
}

impl Roles {
    pub(super) fn of<'s>(system: &System, steps: impl Iterator<Item = &'s Step> + Clone) -> Roles {
        // The steps may come from a damaged ledger.
        let nodes = system.strategy.limits.nodes.len();
        let steps = steps.filter(move |it| nodes == 0 || it.id.node.index() < nodes);
        let of = |actor| steps.clone().filter(move |it| it.actor == actor);
        let link = |step: &Step| Some([step.id.node, step.action.passage()?.peer]);
        let asked = BTreeSet::from_iter(of(Actor::Client).filter_map(link).map(|[_, peer]| peer));
        let syncs = |step: &Step| step.ways.iter().any(|it| matches!(it, Way::Hold(_)));
        let servers = BTreeSet::from_iter(of(Actor::Server).map(|it| it.id.node));
        let is_inner = |[node, peer]: &[NodeId; 2]| node != peer && servers.contains(peer);
        let writes = of(Actor::Server).filter(|it| it.action.is_on_file());
        let mut makers = BTreeMap::<u64, BTreeSet<NodeId>>::new();
        of(Actor::Server).for_each(|it| _ = makers.entry(it.place).or_default().insert(it.id.node));
        let group = |node: &NodeId| {
            makers.values().filter(|it| it.contains(node)).flatten().copied().collect()
        };
        Roles {
            groups: servers.iter().map(|it| (*it, group(it))).collect(),
            is_store: !system.workload.is_self_contained
                && steps.clone().any(|it| syncs(it) && asked.contains(&it.id.node)),
            writers: writes.map(|it| it.id.node).collect(),
            members: of(Actor::Server).filter_map(link).filter(is_inner).flatten().collect(),
            asked,
        }
    }

    /// A partition of a member from the others, and then a clog of the same links, as far as the scenario allows them. The clients
    /// still reach the member, so it may give stale answers.
    pub(super) fn isolations(
        &self,
        system: &System,
        member: NodeId,
        at: Duration,
        lasts: Duration,
    ) -> [Option<Episode>; 2] {
        let peers = self.members.iter().filter(|it| **it != member);
        let links = BTreeSet::from_iter(peers.flat_map(|it| [(member, *it), (*it, member)]));
        let shape = Shape::Links(Vec::from_iter(links));
        let cut = Episode::Cut(Cut { shape: shape.clone(), at, lasts });
        [cut, Episode::Clog(Clog { shape, at, lasts })].map(|it| system.allowed(it))
    }
}
