//! Draws the starts of operators, and lists them for the searchers.

use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::Asked;
use stormglass_simulator::internal::strategy::Operator as Searched;

use super::{Members, Operator};
use crate::Manifest;
use crate::manifest::Role;
use crate::requests::{Request, Text};
use crate::workload::time_within;

impl Manifest {
    /// The client of the simulator that starts operators in a node.
    fn operating_client(&self, node: NodeId) -> u32 {
        self.concurrent_clients().end + node.0
    }

    /// One start of each operator, and of each `anytime` command, with its client.
    pub(crate) fn starts_of_operators(&self) -> Vec<(u32, Request, Searched)> {
        let start = |client, node, request: Request, affects_server, (times, may_repeat)| {
            let name = format!("{request:?}");
            (client, request, Searched { name, node, affects_server, times, may_repeat })
        };
        let operator = |Operator { name, targets, effect, times, may_repeat, .. }: &Operator| {
            let fits = |it: &&NodeId| Members::default().allow(&self.operators, *effect, **it);
            let (node, request) =
                (*targets.keys().find(fits)?, Request::Operator(Text(name.clone())));
            Some(start(
                self.operating_client(node),
                node,
                request,
                effect.is_some(),
                (*times, *may_repeat),
            ))
        };
        let check = |node: NodeId| {
            start(node.0 - self.client_nodes().start, node, Request::Check, false, (1, true))
        };
        let checks = self.nodes_of(Role::Anytime).into_iter().map(check);
        self.operators.all.iter().filter_map(operator).chain(checks).collect()
    }

    /// Draws the starts of operators, and plans the comparisons after all other requests.
    pub(crate) fn draw_operators(
        &self,
        warm_up: Duration,
        rng: &mut Rng,
        asked: &mut Vec<Asked<Request>>,
    ) {
        let (operators, faults) = (&self.operators, self.phases.faults);
        let mut starts = Vec::new();
        for operator in &operators.all {
            // An operator may also repair the state that shows a bug, so some seeds do without it.
            let count = if rng.below(3) == 0 { 0 } else { rng.within(1..=operator.times.into()) };
            starts.extend((0..count).map(|_| (time_within(faults, rng), operator)));
        }
        starts.sort_by_key(|(at, _)| *at);
        let mut ask = |node: NodeId, at: Duration, request| {
            let client = self.operating_client(node);
            asked.push(Asked { client, at: warm_up + at, node, request });
        };
        let mut members = Members::default();
        for (at, Operator { name, targets, effect, .. }) in starts {
            let fitting =
                Vec::from_iter(targets.keys().filter(|it| members.allow(operators, *effect, **it)));
            if !fitting.is_empty() {
                let node = **rng.pick(&fitting);
                members.apply(*effect, node);
                ask(node, at, Request::Operator(Text(name.clone())));
            }
        }
        let end = faults + warm_up + self.time_of_finally() + Duration::from_micros(500);
        for node in operators.healthy.keys() {
            ask(*node, end - Duration::from_micros(250), Request::Health);
        }
        for node in operators.compared.iter().flat_map(|(_, members)| members.keys()) {
            ask(*node, end, Request::Compare);
        }
    }
}
