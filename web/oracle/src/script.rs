//! Scripts of requests, with which users leave the course of a flow.
//!
//! The study plays a script serially, in both orders of its race. The sweep then stalls or breaks the first side of that race,
//! while a client plays the second one. A replay log has the whole script as JSON, so these names are final.

use serde::{Deserialize, Serialize};
use stormglass_flows::{Flow, Replay};
use stormglass_http::Response;

use crate::data::census::Column;

/// The distances of the numbers of further replays from that of the first one. No other replay of a run has them.
const SECOND: u64 = 6;
const STRIDE: u64 = 1_000_003;

/// Positions of replays and of steps count from 0. Replay 0 exists from the start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    /// A replay makes the steps from one position up to another. The script ends at a failure.
    Steps { of: usize, from: usize, to: usize },
    /// The first user sends this read. Its answer does not count.
    Look(usize),
    /// Adds the replay of another user.
    NewUser,
    /// Adds the replay of a user who names the same items in the opposite order.
    ReversedUser,
    /// Adds a replay in which the first user makes another item, from this step on.
    NewItem(usize),
    /// Adds a replay in which the first user sends this step for another row of the list in the latest answer.
    Sibling(usize),
    /// Sets the stock or the quota in this column to its last unit, until the race is over.
    Lower(Column),
    /// The first user sends this step many times at once.
    Burst(usize),
    /// The first side closes its connection.
    HangUp,
}

impl Action {
    pub fn steps(of: usize, from: usize, to: usize) -> Action {
        Action::Steps { of, from, to }
    }

    pub fn step(of: usize, step: usize) -> Action {
        Action::steps(of, step, step.saturating_add(1))
    }

    fn adds_replay(&self) -> bool {
        self.adds_user() || matches!(self, Action::NewItem(_) | Action::Sibling(_))
    }

    fn adds_user(&self) -> bool {
        matches!(self, Action::NewUser | Action::ReversedUser)
    }

    /// The replay that it adds to those so far. `answer` is the latest answer.
    pub fn new_replay(&self, replays: &[Replay], answer: Option<&Response>) -> Option<Replay> {
        let first = replays.first()?;
        let distance = if replays.len() == 1 { SECOND } else { STRIDE * replays.len() as u64 };
        let number = first.number().wrapping_add(distance);
        match *self {
            Action::NewUser => Some(Replay::new(first.flow().clone(), number)),
            Action::ReversedUser => Some(Replay::new(first.flow().clone(), number).reversed()),
            Action::NewItem(from) => first.another(from, number),
            Action::Sibling(step) => first.another(step, number)?.for_sibling_in(answer?),
            _ => None,
        }
    }
}

/// A replay at a step. It keeps its pause if it is there already, and may still get its mail.
pub fn moved_to(replay: &Replay, step: usize) -> Option<Replay> {
    if replay.step() == Some(step) { Some(replay.clone()) } else { replay.at(step) }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Script {
    /// The actions before the race.
    pub before: Vec<Action>,
    /// The further seconds between them and the race.
    #[serde(skip_serializing_if = "is_default")]
    pub pause: u32,
    /// The side of the race that meets the fault. Each side has its own copies of the replays.
    #[serde(skip_serializing_if = "is_default")]
    pub first: Vec<Action>,
    #[serde(skip_serializing_if = "is_default")]
    pub second: Vec<Action>,
    /// The actions once both sides have succeeded.
    #[serde(skip_serializing_if = "is_default")]
    pub after: Vec<Action>,
    /// The users of the race repeat a step after an error.
    #[serde(skip_serializing_if = "is_default")]
    pub retries: bool,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The actions of a user who goes through a flow, and stops before a step.
fn up_to(step: usize) -> Vec<Action> {
    vec![Action::steps(0, 0, step)]
}

impl Script {
    /// The user stops before a step.
    pub fn up_to(step: usize) -> Script {
        Script { before: up_to(step), ..Script::default() }
    }

    /// The user sends a step twice in a row, and goes on to the `end`.
    pub fn twice(step: usize, end: usize) -> Script {
        let next = step.saturating_add(1);
        Script::up_to(next).then([Action::step(0, step), Action::steps(0, next, end)])
    }

    /// A step arrives again at the `end` of its flow.
    pub fn redelivery(step: usize, end: usize) -> Script {
        Script::up_to(end).then([Action::step(0, step)])
    }

    /// A later step arrives before an earlier one.
    pub fn exchange(earlier: usize, later: usize, end: usize) -> Script {
        let rest = Action::steps(0, later.saturating_add(1), end);
        Script::up_to(earlier).then([Action::step(0, later), Action::step(0, earlier), rest])
    }

    pub fn burst(step: usize) -> Script {
        Script::up_to(step).then([Action::Burst(step)])
    }

    /// These actions occur while a step is open. The user makes no later step.
    pub fn beside(step: usize, second: impl IntoIterator<Item = Action>) -> Script {
        let (first, second) = (vec![Action::step(0, step)], second.into_iter().collect());
        Script { first, second, ..Script::up_to(step) }
    }

    /// A `later` step overtakes an `earlier` one. The user then goes on to the `end`.
    pub fn overtaking(earlier: usize, later: usize, end: usize) -> Script {
        let next = later.saturating_add(1);
        let after = Vec::from_iter((next < end).then_some(Action::steps(0, next, end)));
        Script { after, ..Script::beside(earlier, [Action::step(0, later)]) }
    }

    /// A step races with its copy, after it has succeeded so many times.
    pub fn double(step: usize, times: usize) -> Script {
        Script::beside(step, [Action::step(0, step)]).then(vec![Action::step(0, step); times])
    }

    /// A new user goes through the flow while a step is open. Both users go on to the `end`.
    pub fn beside_user(step: usize, user: Action, end: usize) -> Script {
        let (first, second) = (Action::steps(0, step, end), [user, Action::steps(1, 0, end)]);
        Script { first: vec![first], retries: true, ..Script::beside(step, second) }
    }

    /// Two users go up to a step, and race from there up to the `end`.
    pub fn two_users(step: usize, end: usize) -> Script {
        let [first, second] = [0, 1].map(|of| vec![Action::steps(of, step, end)]);
        let script = Script { first, second, retries: true, ..Script::up_to(step) };
        script.then([Action::NewUser, Action::steps(1, 0, step)])
    }

    /// One user makes two items with the steps `from..=step`, whose last ones race. So many `earlier` items are complete.
    pub fn two_items(from: usize, step: usize, earlier: usize) -> Script {
        let item = |of, to| [Action::NewItem(from), Action::steps(of, from, to)];
        let complete = (1..=earlier).flat_map(|of| item(of, step.saturating_add(1)));
        Script::beside(step, [Action::step(earlier + 1, step)])
            .then(complete.chain(item(earlier + 1, step)))
    }

    /// The user makes an `earlier` write again, while a later one is open.
    pub fn repeated_beside(earlier: usize, later: usize) -> Script {
        Script::beside(later, [Action::step(1, earlier)]).then([Action::NewItem(earlier)])
    }

    /// The user postpones an `earlier` write until a later one is open. The reads between them would miss its result.
    pub fn postponed(flow: &Flow, earlier: usize, later: usize) -> Script {
        let between = flow.steps().iter().enumerate().take(later).skip(earlier.saturating_add(1));
        let writes =
            between.filter(|(_, step)| !step.is_query()).map(|(nth, _)| Action::step(0, nth));
        let before = Script::up_to(earlier).then(writes).before;
        Script { before, ..Script::beside(later, [Action::step(0, earlier)]) }
    }

    /// A step races with the same request for another row of the list that a `read` shows.
    pub fn siblings(step: usize, read: usize) -> Script {
        Script::beside(step, [Action::step(1, step)])
            .then([Action::Look(read), Action::Sibling(step)])
    }

    /// Two users race for the last unit of a column, which the first one takes at a step.
    pub fn last_unit(column: Column, step: usize, end: usize) -> Script {
        let mut script = Script::beside_user(step, Action::NewUser, end);
        script.before.insert(0, Action::Lower(column));
        script
    }

    /// Adds actions before the race.
    #[must_use]
    pub fn then(mut self, actions: impl IntoIterator<Item = Action>) -> Script {
        self.before.extend(actions);
        self
    }

    /// The same race, in which the other side meets the fault.
    #[must_use]
    pub fn mirrored(&self) -> Script {
        Script { first: self.second.clone(), second: self.first.clone(), ..self.clone() }
    }

    /// True if both have the same reference runs.
    pub fn is_like(&self, other: &Script) -> bool {
        self == other || self.mirrored() == *other
    }

    pub fn actions(&self) -> impl Iterator<Item = &Action> {
        self.before.iter().chain(&self.first).chain(&self.second).chain(&self.after)
    }

    /// The step with which the first side begins.
    pub fn open_step(&self) -> Option<usize> {
        if let Action::Steps { from, .. } = self.first.first()? { Some(*from) } else { None }
    }

    /// The step that it is about: that of its race, or else the first one that is out of order.
    pub fn subject(&self) -> usize {
        let unusual = self.before.get(1).and_then(|action| match action {
            Action::Steps { from: step, .. } | Action::Burst(step) => Some(*step),
            _ => None,
        });
        self.racing_steps().max().or(unusual).unwrap_or(0)
    }

    /// The first step of each action of the race.
    pub fn racing_steps(&self) -> impl Iterator<Item = usize> {
        self.first.iter().chain(&self.second).filter_map(|action| match action {
            Action::Steps { from, .. } => Some(*from),
            _ => None,
        })
    }

    /// True if a plain replay of its flow reaches the race, so that the second side can join such a replay.
    pub fn joins_replay(&self) -> bool {
        self.pause == 0 && self.open_step().is_some_and(|step| self.before == up_to(step))
    }

    /// The positions of the replays that belong to the first user.
    pub fn replays_of_first_user(&self) -> Vec<usize> {
        let added = (1..).zip(self.actions().filter(|it| it.adds_replay()));
        let own = added.filter(|(_, action)| !action.adds_user()).map(|(position, _)| position);
        [0].into_iter().chain(own).collect()
    }

    /// True if the first side meets its fault alone, and its user then leaves.
    pub fn gives_up(&self) -> bool {
        !self.first.is_empty() && self.second.iter().all(|it| *it == Action::HangUp)
    }

    /// True if the first user makes two steps at once.
    pub fn overtakes(&self) -> bool {
        self.second.iter().any(|it| matches!(it, Action::Steps { of: 0, .. }))
    }

    /// True if the second side may join a plain replay that is at this step. The job of an answered step may still be open.
    pub fn can_join_at(&self, step: usize) -> bool {
        let Some(open) = self.open_step() else { return false };
        match self.second[..] {
            [Action::Steps { of: 0, from: later, .. }] if open < later => {
                (open..later).contains(&step)
            }
            _ if self.overtakes() => step == open,
            _ => step <= open,
        }
    }

    pub fn has_several_users(&self) -> bool {
        self.actions().any(Action::adds_user)
    }

    pub fn lowered_column(&self) -> Option<&Column> {
        if let Action::Lower(column) = self.before.first()? { Some(column) } else { None }
    }

    /// True if each user makes the steps that change data in their usual order, and at most once.
    pub fn keeps_order(&self, changes_data: impl Fn(usize) -> bool) -> bool {
        let mut next_steps = vec![0];
        for action in self.actions() {
            match *action {
                Action::Steps { of, from, to } => match next_steps.get_mut(of) {
                    Some(next) if from >= *next && !(*next..from).any(&changes_data) => *next = to,
                    _ => return false,
                },
                Action::NewUser => next_steps.push(0),
                Action::Look(_) | Action::HangUp => {}
                _ => return false,
            }
        }
        self.pause == 0
    }

    /// True if it names no step beyond the `end` of a flow. A log may have the script of another release of that flow.
    pub fn fits(&self, end: usize) -> bool {
        self.actions().all(|action| match *action {
            Action::Steps { from, to, .. } => from <= to && to <= end,
            Action::Look(step)
            | Action::NewItem(step)
            | Action::Sibling(step)
            | Action::Burst(step) => step < end,
            _ => true,
        })
    }
}
