//! Judges if the health check of each server passes again after the faults.

use std::collections::BTreeMap;

use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_process::internal::Task;
use stormglass_simulator::internal::strategy::effort::COMPLETED;
use stormglass_simulator::{Cluster, Counters, Verdict, Violation};

use super::HealthCheck;
use crate::Manifest;
use crate::requests::Node;

pub(crate) const HEALTHY: &str = "nodes become healthy after the faults";

/// The nodes whose checks have not passed yet. They repeat them.
#[derive(Default)]
pub(crate) struct Unhealthy {
    nodes: BTreeMap<NodeId, Tries>,
    /// Number of checks that have passed after a failed try.
    late: u64,
}

struct Tries {
    task: Task,
    deadline: Time,
    /// The end of the latest one.
    failure: Option<String>,
}

impl Unhealthy {
    /// Begins a check, whose time counts `from` the end of the recovery or later.
    pub(super) fn begin(
        &mut self,
        node: NodeId,
        check: &HealthCheck,
        request: RequestId,
        from: Time,
    ) {
        let task =
            Task { request, command: Some(check.command), limit: check.timeout, is_logged: false };
        self.nodes.insert(node, Tries { task, deadline: from + check.within, failure: None });
    }

    pub(super) fn task_of(&self, node: NodeId) -> Option<Task> {
        self.nodes.get(&node).map(|tries| tries.task)
    }

    /// Notes the end of a try.
    pub(super) fn note(&mut self, node: NodeId, failure: Option<&String>) {
        match failure {
            Some(end) => {
                _ = self.nodes.entry(node).and_modify(|tries| tries.failure = Some(end.clone()))
            }
            None => {
                self.late +=
                    u64::from(self.nodes.remove(&node).is_some_and(|it| it.failure.is_some()))
            }
        }
    }

    /// Counts the successes that the history lacks, since it keeps only the first answer to a request.
    pub(super) fn count(&self, counters: &mut Counters) {
        if self.late > 0 {
            counters.add(COMPLETED, self.late);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    pub(super) fn have_time(&self, now: Time) -> bool {
        self.nodes.values().any(|tries| now < tries.deadline)
    }

    pub(crate) fn verdict(&self, manifest: &Manifest, cluster: &Cluster<Node>) -> Verdict {
        let Some((node, tries)) =
            self.nodes.iter().find(|(_, tries)| cluster.now() >= tries.deadline)
        else {
            return Ok(());
        };
        let (host, check) = (manifest.host(*node), manifest.operators.healthy[node]);
        let cause = match cluster.get(*node).and_then(Node::exit_status) {
            Some(status) => format!("it has exited with status {status}, and stays down"),
            None => format!(
                "`{}` {}",
                manifest.node(*node).1.inner[check.command].text(),
                tries.failure.as_deref().unwrap_or("has not ended")
            ),
        };
        let within = humantime::format_duration(check.within);
        Err(Violation::new(format!(
            "after {within} without faults, {host} is still unhealthy: {cause}"
        ))
        .because(manifest.group_of(*node).name.clone()))
    }
}
