//! Commands that seeds run at random moments, and the checkers of the servers after the faults.

mod comparison;
mod draw;
mod health;
mod progress;
mod uptime;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::NodeId;

pub(crate) use self::health::HEALTHY;
pub(crate) use self::progress::{EQUAL, FINISH, Progress};
pub(crate) use self::uptime::UP;
use crate::platform::Platform;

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
    /// Most starts in a seed.
    pub(crate) times: u32,
    /// It has neither an effect nor a limit of its own, so a searcher may start it more often.
    pub(crate) may_repeat: bool,
    /// Time for its command, and for a server to stop.
    pub(crate) within: Duration,
}

#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct HealthCheck {
    /// Its position among the inner commands of its node.
    pub(crate) command: usize,
    /// Time for one try.
    pub(crate) timeout: Duration,
    /// Time in which a try must succeed.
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
