//! Commands that seeds run at random moments, and the checkers of the servers after the faults.

mod comparison;
mod health;
mod progress;
mod uptime;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::Asked;
use stormglass_simulator::internal::strategy::Operator as Searched;

pub(crate) use self::health::{HEALTHY, HealthCheck};
pub(crate) use self::progress::{EQUAL, FINISH, Progress};
pub(crate) use self::uptime::UP;
use crate::Manifest;
use crate::manifest::Role;
use crate::platform::Platform;
use crate::requests::{Request, Text};
use crate::workload::time_within;

/// Some nodes, each with the position of a command among its inner ones.
pub(crate) type Targets = BTreeMap<NodeId, Option<usize>>;

/// The table `[operators]`, and the keys of groups that belong to it.
#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct Operators {
    pub(crate) all: Vec<Operator>,
    /// The nodes that begin without their servers.
    pub(crate) spares: BTreeSet<NodeId>,
    /// The groups with the key `equal`, by their names.
    pub(crate) compared: Vec<(String, Targets)>,
    /// The servers that must become healthy after the faults.
    pub(crate) healthy: BTreeMap<NodeId, HealthCheck>,
    /// The servers that must stay up after the faults.
    pub(crate) recovering: BTreeSet<NodeId>,
    pub(crate) platform: Platform,
}

#[derive(Clone, Debug, Hash)]
pub(crate) struct Operator {
    pub(crate) name: String,
    /// The servers in which it may run, or its own node.
    pub(crate) targets: Targets,
    pub(crate) effect: Option<Effect>,
    /// Most starts in a run.
    pub(crate) times: u32,
    /// Time for its command, and for a server to stop.
    pub(crate) within: Duration,
}

/// The effect of an operator on its server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Effect {
    Restart,
    NewDisk,
    Join,
    Leave,
}

/// The changes of the membership in a run.
#[derive(Default)]
struct Members {
    /// The nodes that have joined or left, each with `true` if it is a member now.
    changed: BTreeMap<NodeId, bool>,
    /// The only server that may lose its disk or leave. A run cannot see when its data have enough copies again.
    lost: Option<NodeId>,
}

impl Members {
    fn has(&self, operators: &Operators, node: NodeId) -> bool {
        self.changed.get(&node).copied().unwrap_or(!operators.spares.contains(&node))
    }

    fn allow(&self, operators: &Operators, effect: Option<Effect>, node: NodeId) -> bool {
        let is_member = self.has(operators, node);
        match effect {
            Some(Effect::Join) => !is_member,
            Some(Effect::NewDisk | Effect::Leave) => {
                is_member && self.lost.is_none_or(|it| it == node)
            }
            Some(Effect::Restart) | None => is_member,
        }
    }

    fn apply(&mut self, effect: Option<Effect>, node: NodeId) {
        if let Some(Effect::NewDisk | Effect::Leave) = effect {
            self.lost = Some(node);
        }
        if let Some(Effect::Join | Effect::Leave) = effect {
            self.changed.insert(node, effect == Some(Effect::Join));
        }
    }
}

impl Operators {
    /// The servers that are no members in some seeds.
    pub(crate) fn maybe_absent(&self) -> impl Iterator<Item = NodeId> {
        let leaving = self.all.iter().filter(|it| it.effect == Some(Effect::Leave));
        leaving.flat_map(|it| it.targets.keys()).chain(&self.spares).copied()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty()
            && self.compared.is_empty()
            && self.healthy.is_empty()
            && self.platform.is_empty()
    }
}

impl Manifest {
    /// The client of the simulator that starts operators in a node.
    fn operating_client(&self, node: NodeId) -> u32 {
        self.concurrent_clients().end + node.0
    }

    /// One start of each operator, and of each `anytime` command, with its client.
    pub(crate) fn starts_of_operators(&self) -> Vec<(u32, Request, Searched)> {
        let start = |client, node, request: Request, affects_server, times| {
            let name = format!("{request:?}");
            (client, request, Searched { name, node, affects_server, times })
        };
        let operator = |Operator { name, targets, effect, times, .. }: &Operator| {
            let fits = |it: &&NodeId| Members::default().allow(&self.operators, *effect, **it);
            let (node, request) =
                (*targets.keys().find(fits)?, Request::Operator(Text(name.clone())));
            Some(start(self.operating_client(node), node, request, effect.is_some(), *times))
        };
        let check = |node: NodeId| {
            start(node.0 - self.client_nodes().start, node, Request::Check, false, 1)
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
