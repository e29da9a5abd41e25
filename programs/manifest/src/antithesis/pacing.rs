//! Tells the simulator when test commands and the steps of a platform begin, and when the faults pause.

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::Cluster;
use stormglass_simulator::internal::{Admission, PacedRequest, Pacing};

use super::Kind;
use crate::Manifest;
use crate::checkers::Checkers;
use crate::requests::{Node, Request};

impl Pacing<Node, Checkers> for Manifest {
    fn paces(&self, request: &Request) -> bool {
        matches!(request, Request::Command(_) | Request::Step(_))
    }

    fn paced_request(
        &self,
        checkers: &mut Checkers,
        cluster: &Cluster<Node>,
    ) -> Option<PacedRequest<Request>> {
        let is_operated = checkers.operators.is_at_work();
        checkers.operators.rollout.paced_request(self, cluster, is_operated)
    }

    fn version(&self, checkers: &Checkers, node: NodeId) -> Option<u16> {
        checkers
            .operators
            .rollout
            .has_replaced(node)
            .then_some(1)
            .filter(|_| self.node(node).1.old.is_some())
    }

    fn admission(
        &self,
        checkers: &Checkers,
        cluster: &Cluster<Node>,
        client: u32,
        node: NodeId,
        request: &Request,
    ) -> Admission {
        // A log may have the requests of other images.
        let found = self.set_up.as_ref().and_then(|it| Some((it, it.position(request)?)));
        let Some((set_up, command)) = found.filter(|(it, command)| {
            it.commands[*command].nodes.contains_key(&node)
                && self.node_of_shell(client) == Some(node)
        }) else {
            return Admission::Never;
        };
        let is_late = cluster.time_in_recovery().is_some_and(|it| !it.is_zero());
        let is_operated =
            set_up.commands[command].kind.is_last() && checkers.operators.is_at_work();
        match checkers.timeline.admission(set_up, command, is_late) {
            Admission::Now if is_operated || !cluster.is_up(node) => Admission::Later,
            admission => admission,
        }
    }

    fn pauses_faults(&self, checkers: &Checkers, now: Time) -> bool {
        let Checkers { timeline, assertions, setting_up, .. } = checkers;
        if !setting_up.is_empty() || checkers.operators.rollout.is_migrating() {
            return true;
        }
        self.set_up.as_ref().is_some_and(|set_up| {
            !timeline.is_set_up
                || !timeline.has_workload(set_up)
                || set_up.has_any(&timeline.begun, Kind::is_last)
                || now < assertions.quiet_until
                || assertions.open_pauses > 0
        })
    }
}
