//! Draws the starts of deploys and failovers, and lists them for the searchers.

use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::Asked;
use stormglass_simulator::internal::Names;

use super::traffic;
use crate::Manifest;
use crate::requests::{Request, Text};
use crate::workload::time_within;

impl Manifest {
    /// The client that carries out the steps on a node.
    pub(super) fn platform_client(&self, node: NodeId) -> u32 {
        Names::platform(self.concurrent_clients().end, self.nodes().count() as u32).start + node.0
    }

    /// The requests that begin a procedure, with their clients and nodes. A deploy has one for each type of request.
    pub(crate) fn starts_of_procedures(&self) -> Vec<(u32, NodeId, Request)> {
        let platform = &self.operators.platform;
        let (deploy, failovers) = (&platform.deploy, platform.allowed_failovers());
        let first = deploy.as_ref().and_then(|it| it.steps.first()?.node());
        let mut types = Vec::from_iter(traffic::examples(self, 0).into_iter().map(|it| Text(it.0)));
        if types.len() == 1 {
            types.clear();
        }
        let deploys = [None].into_iter().chain(types.into_iter().map(Some));
        let mut all = Vec::from_iter(deploys.filter_map(|it| Some((first?, Request::Deploy(it)))));
        let failovers =
            failovers.iter().map(|it| (it.nodes[0], Request::Failover(Text(it.group.clone()))));
        // Each kind of procedure comes before the variants of a deploy.
        let position = all.len().min(1);
        all.splice(position..position, failovers);
        all.into_iter().map(|(node, request)| (self.platform_client(node), node, request)).collect()
    }

    /// Draws each procedure for half of the seeds. All seeds deploy if only a deploy starts today's code.
    pub(crate) fn draw_procedures(
        &self,
        warm_up: Duration,
        rng: &mut Rng,
        asked: &mut Vec<Asked<Request>>,
    ) {
        let has_old_side =
            self.operators.platform.deploy.as_ref().is_some_and(|it| it.has_old_side);
        for (client, node, request) in self.starts_of_procedures() {
            let is_drawn = match request {
                Request::Deploy(Some(_)) => false,
                Request::Deploy(None) if has_old_side => true,
                _ => rng.below(2) == 0,
            };
            if is_drawn {
                // The second half of the faults meets the changed system.
                let at = warm_up + time_within(self.phases.faults / 2, rng);
                asked.push(Asked { client, at, node, request });
            }
        }
    }
}
