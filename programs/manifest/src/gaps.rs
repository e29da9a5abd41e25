//! Finds the gaps of a test that passes while it tests little: a server that nothing uses, requests that change nothing, and
//! connections whose messages cannot be read.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_flows::{Dropped, Flow, Obstacle};
use stormglass_kernel::Segment;
use stormglass_machine::{Effect, NodeId};
use stormglass_process::internal::{Undecoded, undecoded_connections};
use stormglass_simulator::internal::{CounterKind, ScopePart};
use stormglass_simulator::{ClientEvent, Cluster, Counters, Event, GapKind};

use crate::flows::Flows;
use crate::manifest::{Manifest, Role};
use crate::protocol::body;
use crate::requests::{Node, Request};
use crate::workload::type_of;

/// The methods of HTTP that change nothing, by RFC 9110, section 9.2.1.
const SAFE_METHODS: [&str; 4] = ["GET", "HEAD", "OPTIONS", "TRACE"];

/// Reports a gap that does not depend on the run, so that swept runs and single seeds show it, too.
pub(crate) fn warn(counters: &mut Counters, kind: GapKind, gap: &str) {
    counters.raise(CounterKind::Warning(gap));
    counters.raise(kind.of(gap, ""));
}

/// The use that a run has made of its servers.
#[derive(Default)]
pub(crate) struct Usage {
    /// Each sender of data with its receiver.
    talks: BTreeSet<(NodeId, NodeId)>,
    /// The nodes that need no network for their work: they have ended for good, or share a volume.
    offline: BTreeSet<NodeId>,
    /// The clients that have sent a request that changes data, each with `true` if that is its latest one.
    changing: BTreeMap<u32, bool>,
    /// Such a request has succeeded.
    has_change: bool,
}

impl Usage {
    pub(crate) fn observe(
        &mut self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        match event {
            Event::Effect { node, effect: Effect::Send { to, message } }
                if matches!(message.segment, Segment::Data { .. } | Segment::Datagram(_)) =>
            {
                self.talks.insert((node, *to));
            }
            Event::Stepped { node, .. }
                if cluster
                    .get(node)
                    .is_some_and(|it| it.exit_status().is_some() || it.shares_volumes()) =>
            {
                self.offline.insert(node);
            }
            Event::Client { client, what, .. }
                if !self.has_change && manifest.is_client(client) =>
            {
                match what {
                    ClientEvent::Invoked { request } if manifest.is_change(request) => {
                        self.changing.insert(client, true);
                    }
                    ClientEvent::Invoked { .. } => {
                        self.changing.entry(client).and_modify(|it| *it = false);
                    }
                    ClientEvent::Completed { .. } => {
                        self.has_change = self.changing.get(&client) == Some(&true)
                    }
                    _ => {}
                }
            }
            _ => {}
        }
    }

    /// Counts the gaps of this run. Those of a draft fail its campaign.
    pub(crate) fn count(&self, manifest: &Manifest, counters: &mut Counters) {
        let unused = self.unused_groups(manifest).into_iter().map(|group| {
            format!("{group} is never contacted, and contacts no other node (check the addresses that your programs read)")
        });
        let needs_change =
            manifest.clients.is_some() || manifest.is_draft && manifest.set_up.is_none();
        let only_reads = (needs_change && !self.has_change).then(|| {
            let cause = match self.changing.is_empty() {
                true => "add one to [clients], such as a POST",
                false => "each change gets an error",
            };
            format!("no request changes anything ({cause})")
        });
        for gap in unused.chain(only_reads) {
            counters.raise(CounterKind::Warning(&gap));
            if manifest.is_draft {
                counters
                    .raise(CounterKind::Unjudged(&format!("{gap}, which `draft = true` forbids")));
            }
        }
    }

    /// The groups of servers that have exchanged no data with a node outside of them.
    fn unused_groups<'m>(&self, manifest: &'m Manifest) -> Vec<&'m str> {
        let servers = Vec::from_iter(manifest.groups.iter().filter(|it| it.role == Role::Server));
        // A single group may be its own workload.
        if servers.len() == 1 && manifest.clients.is_none() {
            return Vec::new();
        }
        let mut end = 0;
        let unused = servers.into_iter().filter(|group| {
            let nodes = end..end + group.nodes.len() as u32;
            end = nodes.end;
            let is_member = |node: &NodeId| nodes.contains(&node.0);
            !self.offline.iter().any(is_member)
                && !self.talks.iter().any(|(from, to)| is_member(from) != is_member(to))
        });
        unused.map(|group| &*group.name).collect()
    }
}

impl Flows {
    /// Adds the recorded requests that are no steps to the scope of a run.
    pub(crate) fn count_dropped(&self, counters: &mut Counters) {
        for Dropped { label, obstacle, is_write } in
            BTreeSet::from_iter(self.all().flat_map(Flow::dropped))
        {
            counters.raise(ScopePart::Dropped.of(label, &obstacle.to_string()));
            let gap = match obstacle {
                Obstacle::WebSocket => {
                    format!("the messages of the WebSocket {label} are not replayed")
                }
                _ if *is_write => format!("the recorded write {label} is not replayed"),
                _ => continue,
            };
            warn(counters, GapKind::Unreplayed, &gap);
        }
    }
}

impl Manifest {
    /// Counts the connections between the services of an application whose messages have no meaning. The checks of flows
    /// need those meanings, but not the ones of the replication within a store.
    pub(crate) fn count_undecoded(&self, cluster: &Cluster<Node>, counters: &mut Counters) {
        if self.flows.is_none() {
            return;
        }
        for ((client, server), reason) in undecoded_connections(cluster) {
            let (from, to) = (self.group_of(client), self.group_of(server));
            let is_replication = from.name == to.name || self.replicas.contains_key(&client);
            if from.role != Role::Server || to.role != Role::Server || is_replication {
                continue;
            }
            let (from, to) = (&from.name, &to.name);
            let (text, remedy) = match reason {
                Undecoded::Encrypted => (
                    format!("TLS hides the statements and messages from {from} to {to}"),
                    "turn TLS off there, so that checks and findings can read them",
                ),
                Undecoded::Records => (
                    format!("the topics and offsets that {from} uses in {to} are not compared"),
                    "if no database shows their effects, check them with a `finally` command",
                ),
                Undecoded::Protocol => (
                    format!("the messages from {from} to {to} have a protocol that is not decoded"),
                    "if they store data, check those with a `finally` command",
                ),
            };
            counters.raise(GapKind::Undecoded.of(&text, remedy));
        }
    }

    /// False for a read. A request with a safe method is one, unless a checker or `checks.work` expects an effect.
    fn is_change(&self, request: &Request) -> bool {
        if let Some((flows, body)) = self.flows.as_ref().zip(body(request)) {
            let own = flows.all().filter(|it| it.name() == type_of(&body));
            return own.flat_map(|it| it.steps()).any(|it| !it.is_read());
        }
        let (Request::Listed(_), Some(endpoints), Some(body)) =
            (request, &self.http, body(request))
        else {
            return !request.is_repeatable() || *request == Request::Generate;
        };
        let kind = type_of(&body);
        self.work.iter().any(|work| work.types.iter().any(|it| it == kind))
            || endpoints.get(kind).is_none_or(|it| !SAFE_METHODS.contains(&&*it.method))
    }
}
