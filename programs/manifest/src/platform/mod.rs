//! Rolling deploys and failovers: the procedures by which a platform changes a running system.
//!
//! A log has one request for each procedure. Its steps, and the traffic that meets them, follow from the course of the
//! run, so they fit the system however long it takes to stop and start.
//!
//! | module | job |
//! |---|---|
//! | `rollout` | carries out the steps; begin here |
//! | `traffic` | keeps the clients busy meanwhile |
//! | `promise` | judges that a deploy drops no request |
//! | `old_side` | finds the files of the release from which a deploy starts |
//! | `recipes` | the commands of the ready-made failovers |

pub(crate) mod old_side;
mod promise;
pub(crate) mod recipes;
mod rollout;
mod traffic;

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::internal::{Names, ScopePart};
use stormglass_simulator::{Asked, Counters, GapKind};

pub(crate) use self::promise::NO_DROPS;
pub(crate) use self::rollout::Rollout;
use crate::Manifest;
use crate::requests::{Request, Text};
use crate::scenario::Simulated;
use crate::workload::time_within;

pub(crate) const FINISH: &str = "deploys and failovers finish";

/// The default time for each step.
pub(crate) const WITHIN: Duration = Duration::from_secs(60);

/// The table `[deploy]`, and the keys `failover` of groups.
#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct Platform {
    pub(crate) deploy: Option<Deploy>,
    pub(crate) failovers: Vec<Failover>,
    /// The search begins no failover. The groups keep their primaries and standbys.
    pub(crate) spares_primaries: bool,
    /// The reasons why no deploy tests the old code, although the user expects that.
    pub(crate) gaps: BTreeSet<String>,
}

#[derive(Clone, Debug, Hash)]
pub(crate) struct Deploy {
    pub(crate) steps: Vec<Step>,
    /// The times from the beginning of a replacement to the stop signal, to the removal from the balancer, and to the kill.
    pub(crate) pre_stop: Duration,
    pub(crate) removal_delay: Duration,
    pub(crate) grace_period: Duration,
    pub(crate) within: Duration,
    pub(crate) drops_nothing: bool,
    /// The nodes begin with another release.
    pub(crate) has_old_side: bool,
    /// The commit of that release, if it comes from git.
    pub(crate) commit: Option<String>,
}

#[derive(Clone, Debug, Hash)]
pub(crate) struct Failover {
    pub(crate) group: String,
    /// The first primary, its successor, and the other nodes of the group.
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) steps: Vec<Step>,
    pub(crate) within: Duration,
}

/// A step of a procedure. A command is a position among the inner ones of the node.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) enum Step {
    /// Stops a node, and starts it with the new release.
    Replace {
        node: NodeId,
        is_recreated: bool,
        runs_once: bool,
    },
    /// Turns a primary read-only. With `restarts`, the command runs while the server is stopped.
    Demote {
        node: NodeId,
        command: Option<usize>,
        restarts: bool,
    },
    /// Copies the disk of a read-only primary, and moves the name at the same moment.
    HandOver {
        node: NodeId,
        command: Option<usize>,
    },
    /// Starts a standby with that copy, after the command.
    TakeOver {
        node: NodeId,
        command: Option<usize>,
    },
    /// Makes a running replica the primary, and then moves the name.
    Promote {
        node: NodeId,
        command: Option<usize>,
    },
    Wait(Duration),
}

impl Step {
    fn node(self) -> Option<NodeId> {
        match self {
            Step::Replace { node, .. }
            | Step::Demote { node, .. }
            | Step::HandOver { node, .. }
            | Step::TakeOver { node, .. }
            | Step::Promote { node, .. } => Some(node),
            Step::Wait(_) => None,
        }
    }

    /// A noun for stories and violations.
    fn in_words(self, manifest: &Manifest) -> String {
        let host = self.node().map(|node| manifest.host(node)).unwrap_or_default();
        match self {
            Step::Replace { runs_once: true, .. } => format!("the new run of {host}"),
            Step::Replace { .. } => format!("the replacement of {host}"),
            Step::Demote { .. } => format!("the switch of {host} to read-only"),
            Step::HandOver { .. } => format!("the move of the name and the data away from {host}"),
            Step::TakeOver { .. } | Step::Promote { .. } => format!("the promotion of {host}"),
            Step::Wait(_) => "the time after the last step".to_owned(),
        }
    }
}

impl Platform {
    pub(crate) fn is_empty(&self) -> bool {
        self.deploy.is_none() && self.failovers.is_empty()
    }

    /// Adds its gaps and its promise to the scope of a run.
    pub(crate) fn count(&self, rollout: &Rollout, counters: &mut Counters) {
        self.gaps.iter().for_each(|gap| crate::gaps::warn(counters, GapKind::Workload, gap));
        if self.deploy.as_ref().is_some_and(|it| it.drops_nothing) {
            let reason =
                "no deploy has ended without another fault (the sweep of 10 seeds makes one)";
            counters.raise(ScopePart::Promised.of(NO_DROPS, reason));
            if rollout.has_undisturbed_deploy || rollout.promise.verdict().is_err() {
                counters.raise(ScopePart::Checked.of(NO_DROPS, ""));
            }
        }
    }

    /// The failovers that the search begins.
    fn allowed_failovers(&self) -> &[Failover] {
        if self.spares_primaries { &[] } else { &self.failovers }
    }
}

impl Manifest {
    /// The client that carries out the steps on a node.
    fn platform_client(&self, node: NodeId) -> u32 {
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

    /// Adds the properties of deploys and failovers.
    pub(crate) fn with_platform(&self, mut programs: Simulated) -> Simulated {
        let platform = &self.operators.platform;
        let (deploy, failovers) = (&platform.deploy, platform.allowed_failovers());
        if !platform.is_empty() {
            programs = programs.always(FINISH, |it, _| it.ghost().operators.rollout.verdict());
        }
        if deploy.as_ref().is_some_and(|it| it.drops_nothing) {
            programs =
                programs.always(NO_DROPS, |it, _| it.ghost().operators.rollout.promise.verdict());
        }
        let names = failovers.iter().map(|it| format!("a failover of {} finishes", it.group));
        let names = (0..).map(Some).zip(names);
        for (failover, name) in
            names.chain(deploy.as_ref().map(|_| (None, "a deploy finishes".to_owned())))
        {
            programs = programs.sometimes(&*name.leak(), move |it, _| {
                it.ghost().operators.rollout.finished.contains(&failover)
            });
        }
        programs
    }
}
