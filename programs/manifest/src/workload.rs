//! Draws the requests of clients and checks.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use stormglass_checkers::internal::{Definition, Draw, Keys};
use stormglass_machine::{Kind as _, NodeId, Rng};
use stormglass_simulator::Asked;
use stormglass_simulator::internal::builder::Mix;

use crate::manifest::{Clients, Manifest, Phases, Role};
use crate::protocol::body;
use crate::requests::{Request, Text};
use crate::work::SECOND_CHECK;

/// The requests of a burst are sent within so many latencies.
const BURST: u32 = 4;
/// Stands for the number of a request in a listed one.
const NUMBER: &str = "{number}";

/// The requests of clients.
#[derive(Clone, Debug, Default)]
pub(crate) struct Workload {
    pub(crate) checker: Option<Arc<dyn Definition>>,
    /// The objects that the manifest lists. No checker judges them.
    pub(crate) listed: Vec<Value>,
}

impl Workload {
    /// Draws so many requests in the mix of a seed, in the order of their times.
    fn draw(&self, times: u32, mix: &Mix, rng: &mut Rng) -> Vec<Request> {
        let keys = Keys::of_seed(self.checker.as_ref().map_or(1, |it| it.keys()), rng);
        let listed_ppm = if self.listed.is_empty() { 0 } else { 500_000 >> rng.below(4) };
        let mut all = Vec::new();
        for number in 1..=times {
            all.push(match self.checker.as_ref().filter(|_| !rng.per_million(listed_ppm)) {
                Some(checker) => {
                    let draw = Draw { number: number.into(), times, keys, earlier: &all };
                    mix.request(rng, |rng| checker.draw(&draw, rng), |it| it.kind())
                }
                None => numbered(
                    mix.request(rng, |rng| rng.pick(&self.listed), |it| type_of(it)),
                    number,
                ),
            });
        }
        all
    }

    /// An example of each of its requests, those of the checker first.
    pub(crate) fn examples(&self) -> impl Iterator<Item = Value> {
        let own = self.checker.iter().flat_map(|it| [it.reads(), it.changes(&mut || 0)].concat());
        own.filter_map(|it| body(&it)).chain(self.listed.iter().cloned())
    }

    /// Their types.
    pub(crate) fn types(&self) -> Vec<String> {
        let mut seen = BTreeSet::new();
        self.examples()
            .map(|it| type_of(&it).to_owned())
            .filter(|it| seen.insert(it.clone()))
            .collect()
    }
}

pub(crate) fn type_of(body: &Value) -> &str {
    body["type"].as_str().unwrap_or_default()
}

pub(crate) fn numbered(listed: &Value, number: u32) -> Request {
    let mut request = listed.clone();
    fill_in(&mut request, number);
    Request::Listed(Text(request.to_string()))
}

/// Puts the number of a request into its strings. One that is only the placeholder becomes a number.
pub fn fill_in(value: &mut Value, number: u32) {
    match value {
        Value::String(text) if text == NUMBER => *value = number.into(),
        Value::String(text) => *text = text.replace(NUMBER, &number.to_string()),
        Value::Array(items) => items.iter_mut().for_each(|item| fill_in(item, number)),
        Value::Object(fields) => fields.values_mut().for_each(|field| fill_in(field, number)),
        _ => {}
    }
}

/// A time from 0 to `most`, in whole milliseconds.
pub(crate) fn time_within(most: Duration, rng: &mut Rng) -> Duration {
    Duration::from_millis(rng.below(most.as_millis() as u64 + 1))
}

impl Manifest {
    /// The nodes that have this role.
    pub(crate) fn nodes_of(&self, role: Role) -> Vec<NodeId> {
        let all = (0..).map(NodeId).zip(self.nodes());
        all.filter_map(|(node, (its, _))| (its == role).then_some(node)).collect()
    }

    /// The numbers of the nodes of clients. All nodes before them are servers.
    pub(crate) fn client_nodes(&self) -> Range<u32> {
        let [servers, clients] =
            [Role::Server, Role::Client].map(|it| self.nodes_of(it).len() as u32);
        servers..servers + clients
    }

    pub(crate) fn has_finally(&self) -> bool {
        self.nodes().any(|(role, _)| role == Role::Finally)
    }

    /// Earliest time after the faults at which `finally` commands begin. They also wait for the clients.
    pub(crate) fn time_of_finally(&self) -> Duration {
        let Phases { recovery, patience, .. } = self.phases;
        if self.clients.is_some() { recovery + patience } else { recovery }
    }

    /// The further clients of the simulator with which the nodes of clients have several requests in flight.
    pub(crate) fn concurrent_clients(&self) -> Range<u32> {
        let nodes = self.client_nodes();
        let first = self.nodes().count() as u32 - nodes.start;
        let further = self.clients.as_ref().map_or(0, |it| it.concurrency - 1);
        first..first + further * nodes.len() as u32
    }

    /// True if a client of the simulator sends the requests of the workload.
    pub(crate) fn is_client(&self, client: u32) -> bool {
        (client as usize) < self.client_nodes().len() || self.concurrent_clients().contains(&client)
    }

    /// The clients that send the requests of the workload, each with its node.
    pub(crate) fn all_senders(&self) -> Vec<(u32, NodeId)> {
        let nodes = self.client_nodes();
        let clients = (0..nodes.len() as u32).chain(self.concurrent_clients());
        clients.zip(nodes.map(NodeId).cycle()).collect()
    }

    /// Draws the time, the client and the node of each request of the workload, the earliest first.
    ///
    /// Some neighbours send their requests in a burst, so that these overlap. Each may send several in a row.
    fn draw_slots(&self, clients: &Clients, rng: &mut Rng) -> Vec<(Duration, u32, NodeId)> {
        let (Phases { faults, latency, .. }, senders) = (self.phases, self.all_senders());
        let count =
            rng.within(clients.fewest_operations.into()..=clients.operations.into()) as usize;
        let most_rounds = 1 + rng.below((count / senders.len() / 4).clamp(1, 8) as u64);
        let mut slots = Vec::new();
        while slots.len() < count {
            let (begins, rounds) = (time_within(faults, rng), 1 + rng.below(most_rounds) as u32);
            let [first, a, b] = [(); 3].map(|()| rng.below(senders.len() as u64) as usize);
            for round in 0..rounds {
                for &(client, node) in senders.iter().cycle().skip(first).take(a.max(b) + 1) {
                    let at = begins + latency * BURST * round + time_within(latency * BURST, rng);
                    slots.push((at.min(faults), client, node));
                }
            }
        }
        slots.truncate(count);
        slots.sort_unstable();
        slots
    }

    /// Draws the requests of a run, except the last ones. Each node that takes requests has a client of its own.
    ///
    /// Nodes get the time `warm_up` to start, both before and after the faults.
    pub(crate) fn draw_requests(
        &self,
        warm_up: Duration,
        rng: &mut Rng,
        asked: &mut Vec<Asked<Request>>,
    ) {
        if let Some(clients) = &self.clients {
            let (mix, slots) = (Mix::of(rng), self.draw_slots(clients, rng));
            let requests = clients.workload.draw(slots.len() as u32, &mix, rng);
            for ((at, client, node), request) in slots.into_iter().zip(requests) {
                asked.push(Asked { client, at: warm_up + at, node, request });
            }
        }
        let (faults, servers) = (self.phases.faults, self.client_nodes().start);
        let healed = faults + warm_up;
        let mut ask = |node: NodeId, at: Duration, request| {
            asked.push(Asked { client: node.0 - servers, at: warm_up + at, node, request });
        };
        for node in self.nodes_of(Role::Anytime) {
            (0..self.checks.times)
                .for_each(|_| ask(node, time_within(faults, rng), Request::Check));
        }
        for node in self.nodes_of(Role::Finally) {
            ask(node, healed + self.time_of_finally(), Request::Check);
            if self.work_of(node).is_some() {
                ask(node, healed + self.time_of_finally() + SECOND_CHECK, Request::Check);
            }
        }
        self.draw_operators(warm_up, rng, asked);
        self.draw_commands(warm_up, rng, asked);
        self.draw_procedures(warm_up, rng, asked);
    }
}
