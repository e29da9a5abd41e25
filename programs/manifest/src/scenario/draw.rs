//! Draws the requests of clients and checks.

use std::time::Duration;

use stormglass_checkers::internal::{Draw, Keys};
use stormglass_machine::{Kind as _, NodeId, Rng};
use stormglass_simulator::Asked;
use stormglass_simulator::internal::builder::Mix;

use crate::manifest::{Clients, Manifest, Phases, Role};
use crate::requests::Request;
use crate::work::SECOND_CHECK;
use crate::workload::{Workload, numbered, time_within, type_of};

/// The requests of a burst are sent within so many latencies.
const BURST: u32 = 4;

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
}

impl Manifest {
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
    pub(super) fn draw_requests(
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
