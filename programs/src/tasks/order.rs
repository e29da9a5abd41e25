//! Connects the order of a node's tasks with the seed or the list of a run.
//!
//! A log names a task by its number, as in `task 3: a {2}-turn delay lets other tasks run first`, and counts the polls of each
//! task apart. Unlike the name of its function, both are the same in all builds. That wording is a stored format.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::RangeInclusive;

use stormglass_kernel::faults::TASK_ORDER;
use stormglass_machine::internal::{hash_of_name, mix};
use stormglass_machine::{NodeId, Rng, Sites};
use stormglass_simulator::internal::Anchor;
use stormglass_symbols::internal::{Delay, Delayed, MAIN_TASK, Plan, Polls, Tasks};

use super::function_of;

const MAIN: &str = "main task";
const SPAWNED: &str = "task ";
const SEPARATOR: &str = ": ";

/// Most delays that a seed has in one start of a node. It bounds the size of a log.
const MOST_DELAYS: u32 = 500;
/// The highest value of the fault's parameter.
const MOST_TURNS: u32 = 100;

/// Names a task in logs.
fn subject(task: u32) -> String {
    if task == MAIN_TASK { MAIN.to_owned() } else { format!("{SPAWNED}{task}") }
}

/// The task and the turns in a name of a log. `None` if it names another fault.
fn parse(name: &str) -> Option<(u32, u32)> {
    let (named, fault) = name.split_once(SEPARATOR)?;
    let turns = TASK_ORDER.point().values_in(fault)?[0] as u32;
    let task = if named == MAIN { MAIN_TASK } else { named.strip_prefix(SPAWNED)?.parse().ok()? };
    (subject(task) == named).then_some((task, turns))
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

/// Delays the tasks of one start of a node.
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

    /// Reports the delays of the step.
    pub(crate) fn end(&mut self, tasks: &mut Tasks, sites: &mut Sites) {
        let turns = tasks.turns() - std::mem::replace(&mut self.turns, tasks.turns());
        if turns > 0 && self.source != Source::None && tasks.are_several() {
            sites.count(TASK_ORDER.point(), turns);
        }
        for delayed in tasks.take_delayed() {
            // Events refer to both for an unknown time. A run has few, and usually a process of its own.
            let (family, subject) = (TASK_ORDER.point(), subject(delayed.task));
            let mut point = *family;
            point.description = format!("{subject}{SEPARATOR}{}", family.description).leak();
            let (Delay { poll, turns }, account) = (delayed.delay, Box::new(Account(delayed)));
            let values = [turns.into(), 0, 0, 0];
            sites.report((family, point), (self.node, poll), values, Box::leak(account));
        }
        for (task, key) in &self.listed {
            sites.passes(self.node).insert(*key, tasks.polls_of(*task));
        }
    }

    fn listed(&mut self, sites: &Sites) -> Option<Plan> {
        let mut delays = BTreeMap::new();
        for (name, poll) in sites.listed(self.node) {
            if let Some((task, turns)) = parse(name) {
                delays.insert((task, poll), turns);
                self.listed.insert((task, hash_of_name(&subject(task))));
            }
        }
        if delays.is_empty() {
            return None;
        }
        Some(Box::new(move |task, polls| {
            let (&(_, poll), &turns) =
                delays.range((task, *polls.end())..=(task, u32::MAX)).next()?;
            Some(Delay { poll, turns })
        }))
    }

    /// A quarter of the seeds that have buggify points keep the order of tokio.
    fn drawn(&self, seed: u64, sites: &Sites) -> Option<Plan> {
        let rng = &mut Rng::new(seed, "task order", 0);
        let (has_scattered, has_slow) = match rng.below(4) {
            _ if !sites.allows_on(self.node, TASK_ORDER.point()) => return None,
            0 => return None,
            1 => (true, false),
            2 => (false, true),
            _ => (true, true),
        };
        let mut rarity = |most| rng.below(most).min(rng.below(most));
        let (scattered, slow) = (2 << rarity(12), 2 << rarity(5));
        let mut draws = Draws {
            seed: mix(rng.next_u64() ^ u64::from(self.node.0)),
            scattered: has_scattered.then_some(scattered),
            slow: has_slow.then_some(slow),
            left: MOST_DELAYS,
        };
        Some(Box::new(move |task, polls| draws.next(task, polls)))
    }
}

/// The delays of a seed. Those of a task do not depend on other tasks, until there have been too many.
struct Draws {
    seed: u64,
    /// Each task has a delay in so many polls.
    scattered: Option<u32>,
    /// One in so many tasks is slow for a while: before each of some polls in a row, it waits for all others.
    slow: Option<u64>,
    left: u32,
}

impl Draws {
    fn next(&mut self, task: u32, polls: RangeInclusive<u32>) -> Option<Delay> {
        let (first, coming) = polls.into_inner();
        let (random, own) = (
            mix(self.seed ^ (u64::from(first) << 32 | u64::from(task))),
            coming.checked_sub(first)?,
        );
        let slow = self.slow.and_then(|one_in| slow_delay(random, one_in, own));
        let scattered = self.scattered.and_then(|one_in| scattered_delay(random, one_in, own));
        let delay = slow.into_iter().chain(scattered).min_by_key(|delay| delay.poll)?;
        self.left = self.left.checked_sub((delay.poll == own).into())?;
        Some(Delay { poll: first.checked_add(delay.poll)?, ..delay })
    }
}

/// The slow time begins with the first poll of half of the slow tasks, and lasts for up to 32 polls.
fn slow_delay(random: u64, one_in: u64, polls: u32) -> Option<Delay> {
    let draw = |nth: u64| mix(random.wrapping_add(nth));
    if !draw(1).is_multiple_of(one_in) {
        return None;
    }
    let first = if draw(2).is_multiple_of(2) { 0 } else { draw(3) % (2 << (draw(4) % 10)) };
    let end = first + (1 << (draw(5) % 6));
    (u64::from(polls) < end).then(|| Delay { poll: polls.max(first as u32), turns: MOST_TURNS })
}

/// Each block of `one_in` polls has one delay, which is usually short.
fn scattered_delay(random: u64, one_in: u32, polls: u32) -> Option<Delay> {
    let of_block = |block: u32| {
        let drawn = mix(mix(random) ^ u64::from(block));
        let turns = [1, 1, 1, 2, 4, 16, MOST_TURNS, MOST_TURNS][(drawn >> 61) as usize];
        Some(Delay { poll: block.checked_mul(one_in)? + drawn as u32 % one_in, turns })
    };
    of_block(polls / one_in).filter(|it| it.poll >= polls).or_else(|| of_block(polls / one_in + 1))
}

/// Describes a delay in a story.
#[derive(Debug)]
struct Account(Delayed);

impl fmt::Display for Account {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Delayed { task, delay, is_new, entries } = self.0;
        match function_of(entries) {
            _ if task == MAIN_TASK => write!(out, "the {MAIN}")?,
            Some(function) => write!(out, "{SPAWNED}{task} ({function})")?,
            None => write!(out, "{SPAWNED}{task}")?,
        }
        let when = if is_new { "begins" } else { "continues" };
        match delay.turns {
            1 => write!(out, " {when} only after the other ready tasks"),
            turns => write!(out, " {when} only after up to {turns} turns of other tasks"),
        }
    }
}
