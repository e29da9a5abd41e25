//! Connects the faults of a node's tasks with the seed or the list of a run.
//!
//! A log names a task by its number, as in `task 3: a {2}-turn delay lets other tasks run first`, and counts the polls of each
//! task apart. Unlike the name of its function, both are the same in all builds. That wording is a stored format.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use stormglass_kernel::faults::TASK_ORDER;
use stormglass_machine::internal::{Point, hash_of_name};
use stormglass_machine::{FaultFamily, NodeId, Sites};
use stormglass_simulator::internal::Anchor;
use stormglass_simulator::ordinal;
use stormglass_symbols::internal::{Disturbance, Disturbed, Fault, MAIN_TASK, Plan, Polls, Tasks};

use super::draws::Draws;
use super::function_of;

const MAIN: &str = "main task";
const SPAWNED: &str = "task ";
const SEPARATOR: &str = ": ";

/// The further faults of the family [`TASK_ORDER`].
const LOW_BUDGET: FaultFamily<1> =
    FaultFamily::new("a poll has a budget of only {} operations", [1..=127]);
const SPURIOUS_POLL: FaultFamily = FaultFamily::new("a poll is repeated without a wake-up", []);

/// The point that describes a disturbance, and its parameter.
fn point_of(disturbance: Disturbance) -> (&'static Point, u32) {
    match disturbance {
        Disturbance::Delay(turns) => (TASK_ORDER.point(), turns),
        Disturbance::LowBudget(operations) => (LOW_BUDGET.point(), operations),
        Disturbance::SpuriousPoll => (SPURIOUS_POLL.point(), 0),
    }
}

/// Names a task in logs.
fn subject(task: u32) -> String {
    if task == MAIN_TASK { MAIN.to_owned() } else { format!("{SPAWNED}{task}") }
}

/// The task and the disturbance in a name of a log. `None` if it names another fault.
fn parse(name: &str) -> Option<(u32, Disturbance)> {
    let (named, fault) = name.split_once(SEPARATOR)?;
    let task = if named == MAIN { MAIN_TASK } else { named.strip_prefix(SPAWNED)?.parse().ok()? };
    let value = |point: &Point| Some(point.values_in(fault)?[0] as u32);
    let disturbance = match value(TASK_ORDER.point()) {
        Some(turns) => Disturbance::Delay(turns),
        None if task == MAIN_TASK => return None,
        None if fault == SPURIOUS_POLL.name() => Disturbance::SpuriousPoll,
        None => Disturbance::LowBudget(value(LOW_BUDGET.point())?),
    };
    (subject(task) == named).then_some((task, disturbance))
}

/// The key of [`Sites::passes`] that counts the polls of the task in a name of a log.
pub(crate) fn key_of(name: &str) -> Option<u64> {
    parse(name).map(|(task, _)| hash_of_name(&subject(task)))
}

/// The origin of a plan.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    None,
    Seed(u64),
    /// The list, after so many [changes](Anchor::changes).
    List(u32),
}

/// Disturbs the tasks of one start of a node.
pub(crate) struct TaskOrder {
    node: NodeId,
    source: Source,
    /// Number of all polls at the end of the last step.
    turns: u64,
    /// The tasks that the list names, each with the key of its polls.
    listed: BTreeSet<(u32, u64)>,
}

impl TaskOrder {
    /// `polls` are those of the node's earlier starts.
    pub(crate) fn new(node: NodeId, tasks: &mut Tasks, polls: Polls) -> Self {
        tasks.continue_polls(polls);
        TaskOrder { node, source: Source::None, turns: 0, listed: BTreeSet::new() }
    }

    /// Gives the tasks their plan, before the threads of a step run.
    pub(crate) fn begin(&mut self, tasks: &mut Tasks, sites: &mut Sites) {
        let source = match sites.seed() {
            _ if !sites.is_open() => Source::None,
            Some(seed) => Source::Seed(seed),
            None => Source::List(Anchor::changes(sites)),
        };
        if std::mem::replace(&mut self.source, source) != source {
            tasks.set_plan(match source {
                Source::None => None,
                Source::Seed(seed) => self.drawn(seed, sites),
                Source::List(_) => self.listed(sites),
            });
        }
    }

    /// Reports the faults of the step.
    pub(crate) fn end(&mut self, tasks: &mut Tasks, sites: &mut Sites) {
        let turns = tasks.turns() - std::mem::replace(&mut self.turns, tasks.turns());
        if turns > 0 && self.source != Source::None && tasks.are_several() {
            sites.count(TASK_ORDER.point(), turns);
        }
        for disturbed in tasks.take_disturbed() {
            let Disturbed { task, fault: Fault { poll, disturbance }, .. } = disturbed;
            let (&(mut point), value) = point_of(disturbance);
            // Events refer to both for an unknown time. A run has few, and usually a process of its own.
            point.description = format!("{}{SEPARATOR}{}", subject(task), point.description).leak();
            let account = Box::leak(Box::new(Account(disturbed)));
            let values = [value.into(), 0, 0, 0];
            sites.report((TASK_ORDER.point(), point), (self.node, poll), values, account);
        }
        for (task, key) in &self.listed {
            sites.passes(self.node).insert(*key, tasks.polls_of(*task));
        }
    }

    fn listed(&mut self, sites: &Sites) -> Option<Plan> {
        let mut faults = BTreeMap::new();
        for (name, poll) in sites.listed(self.node) {
            if let Some((task, disturbance)) = parse(name) {
                faults.insert((task, poll), disturbance);
                self.listed.insert((task, hash_of_name(&subject(task))));
            }
        }
        if faults.is_empty() {
            return None;
        }
        Some(Box::new(move |task, polls| {
            let (&(_, poll), &disturbance) =
                faults.range((task, *polls.end())..=(task, u32::MAX)).next()?;
            Some(Fault { poll, disturbance })
        }))
    }

    fn drawn(&self, seed: u64, sites: &Sites) -> Option<Plan> {
        if !sites.allows_on(self.node, TASK_ORDER.point()) {
            return None;
        }
        let mut draws = Draws::new(seed, self.node)?;
        Some(Box::new(move |task, polls| draws.next(task, polls)))
    }
}

/// Describes a fault in a story.
#[derive(Debug)]
struct Account(Disturbed);

impl fmt::Display for Account {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Disturbed { task, fault, is_new, entries } = self.0;
        match function_of(entries) {
            _ if task == MAIN_TASK => write!(out, "the {MAIN}")?,
            Some(function) => write!(out, "{SPAWNED}{task} ({function})")?,
            None => write!(out, "{SPAWNED}{task}")?,
        }
        let when = if is_new { "begins" } else { "continues" };
        match fault.disturbance {
            Disturbance::Delay(1) => write!(out, " {when} only after the other ready tasks"),
            Disturbance::Delay(turns) => {
                write!(out, " {when} only after up to {turns} turns of other tasks")
            }
            Disturbance::LowBudget(operations) => write!(
                out,
                " {when} with little of tokio's cooperative budget: its {} operation or an earlier one returns Pending, even if it is ready",
                ordinal(operations)
            ),
            Disturbance::SpuriousPoll => {
                write!(out, " {when}, and is then polled again without a wake-up")
            }
        }
    }
}
