//! Liveness properties. They are checked after the faults end, each time the clock advances, until
//! they hold. So they cost nothing during the fault phase, and nothing once they hold. A scenario may
//! let the run end [early](Scenario::settled) then.
//!
//! Once for each moment is enough, since a bound can name no smaller unit. A search compares one
//! number for that.

use std::time::Duration;

use stormglass_machine::Time;

use crate::checks::distribution::Distribution;
use crate::checks::lasso::Lasso;
use crate::checks::property::{Eventually, Violation};
use crate::run::Run;
use crate::world::queued::QueuedEvent;
use crate::{Scenario, World};

/// All must hold for this part of the recovery phase before a run ends early.
const SETTLING: u32 = 32;
/// The same as a time, for a run that ends as soon as its last requests have passed.
const PROMPT_SETTLING: Duration = Duration::from_millis(100);

/// The liveness properties of a scenario, and their state in this run.
pub(crate) struct Liveness<S: Scenario> {
    goals: Vec<Goal<S>>,
    /// Time of the next checks. `Time::MAX` if there are none in this run.
    pub(crate) check_from: Time,
    /// Nothing was checked yet.
    first: bool,
    /// The cluster is unrecoverable by design.
    stuck: bool,
    /// Number of searches in which it was.
    stuck_searches: u64,
    pub(crate) lasso: Lasso,
    /// Time at which to ask next whether the run may end early.
    settled_from: Time,
}

struct Goal<S: Scenario> {
    name: &'static str,
    asked: Eventually<S>,
    /// Time since which it holds in this run.
    since: Option<Time>,
    recovery: Distribution,
}

impl<S: Scenario> Goal<S> {
    /// True if it need not be checked again in this run.
    fn is_done(&self) -> bool {
        self.since.is_some() && !self.asked.stays
    }
}

impl<S: Scenario> Default for Liveness<S> {
    fn default() -> Self {
        Liveness {
            goals: Vec::new(),
            check_from: Time::MAX,
            first: true,
            stuck: false,
            stuck_searches: 0,
            lasso: Lasso::default(),
            settled_from: Time::ZERO,
        }
    }
}

impl<S: Scenario> Liveness<S> {
    /// # Panics
    ///
    /// If its bound is longer than the recovery phase.
    pub(crate) fn declare(&mut self, name: &'static str, asked: Eventually<S>, calm: Duration) {
        let within = asked.within.unwrap_or_default();
        assert!(
            within <= calm,
            "{name:?} may take {within:?}, but the recovery phase lasts {calm:?}: it would not be judged"
        );
        self.goals.push(Goal { name, asked, since: None, recovery: Distribution::default() });
    }

    /// The verdict of the nth property.
    #[cfg(feature = "mirror")]
    pub(crate) fn verdict(&self, nth: usize, world: &World<'_, S>) -> crate::Verdict {
        self.goals[nth].asked.check.verdict(world)
    }

    pub(crate) fn has_goals(&self) -> bool {
        !self.goals.is_empty()
    }

    pub(crate) fn begin(&mut self, heal: Time) {
        self.goals.iter_mut().for_each(|goal| goal.since = None);
        self.check_from = heal;
        (self.first, self.stuck) = (true, false);
        self.settled_from = heal;
        self.lasso.begin();
    }

    /// Updates the counters after a search.
    pub(crate) fn count_run(&mut self, heal: Time) {
        self.stuck_searches += u64::from(self.stuck);
        for goal in &mut self.goals {
            if let Some(since) = goal.since {
                goal.recovery.add(since.since(heal));
            }
        }
    }
}

impl<S: Scenario> World<'_, S> {
    /// For each liveness property, the times from the end of the fault phase until it held, over
    /// all searches of this world in which it did.
    pub fn recoveries(&self) -> impl Iterator<Item = (&'static str, &Distribution)> {
        self.liveness.goals.iter().map(|goal| (goal.name, &goal.recovery))
    }

    /// Number of searches of this world in which the cluster was unrecoverable by design, so that
    /// liveness was not checked.
    pub fn stuck_by_design(&self) -> u64 {
        self.liveness.stuck_searches
    }

    /// Checks what must hold at the end of the recovery phase.
    pub(crate) fn check_at_end(&mut self) {
        self.check_recoverable();
        for position in 0..self.liveness.goals.len() {
            if self.liveness.stuck {
                return;
            }
            let Some(violation) = self.check_goal(position) else { continue };
            let proof = self.is_deadlocked(&QueuedEvent::End).then(deadlock);
            let goal = &self.liveness.goals[position];
            if goal.asked.within.is_some() || proof.is_some() {
                self.never_true(goal.name, violation, proof);
            }
        }
        for position in 0..self.finally.len() {
            if self.liveness.stuck || self.failure.is_some() {
                return;
            }
            let (name, check) = &self.finally[position];
            if let Some(violation) =
                check.verdict(self).err().filter(|found| !self.overlooks(name, found))
            {
                self.never_true(name, violation, None);
            }
        }
    }

    /// Skips all checks if the cluster is unrecoverable by design when the fault phase ends.
    fn check_recoverable(&mut self) {
        if std::mem::take(&mut self.liveness.first) {
            self.liveness.stuck = !self.scenario.recoverable(self);
        }
    }

    /// The time by which a property has to hold.
    fn deadline(&self, position: usize) -> Option<Time> {
        Some(self.cluster.heal + self.liveness.goals[position].asked.within?)
    }

    /// Checks a property. Returns the violation if it does not hold now.
    fn check_goal(&mut self, position: usize) -> Option<Violation> {
        let goal = &self.liveness.goals[position];
        if goal.is_done() {
            return None;
        }
        let verdict = goal.asked.check.verdict(self);
        let (now, goal) = (self.cluster.now, &mut self.liveness.goals[position]);
        match verdict {
            Ok(()) => {
                goal.since.get_or_insert(now);
                None
            }
            Err(violation) => {
                goal.since = None;
                Some(violation)
            }
        }
    }

    /// Checks a property once more at its deadline, since no event comes before it. The verdict may
    /// depend on the time.
    fn pass_deadline(&mut self, position: usize, next: &QueuedEvent<S::Machine>) {
        let deadline = self.deadline(position).unwrap_or(Time::MAX);
        let moment = self.cluster.now;
        self.cluster.now = moment.max(deadline);
        if let Some(violation) = self.check_goal(position) {
            let proof = self.is_deadlocked(next).then(deadlock);
            self.never_true(self.liveness.goals[position].name, violation, proof);
        }
        if self.failure.is_none() {
            self.cluster.now = moment;
        }
    }

    /// True if the run ends early: all that must hold in the end has held for a while, only the machines themselves
    /// still do something, and the scenario agrees.
    fn has_settled(&mut self, next: &QueuedEvent<S::Machine>) -> bool {
        let (now, heal) = (self.cluster.now, self.cluster.heal);
        if now < self.liveness.settled_from {
            return false;
        }
        let is_prompt = self.cluster.timing.is_prompt;
        let settling = if is_prompt { PROMPT_SETTLING } else { self.settings.calm / SETTLING };
        self.liveness.settled_from = now + settling;
        if !self.liveness.stuck {
            let mut since = self.liveness.goals.iter().map(|goal| goal.since);
            let Some(held) = since.try_fold(heal, |held, since| Some(held.max(since?))) else {
                return false;
            };
            if now < held + settling {
                self.liveness.settled_from = held + settling;
                return false;
            }
        }
        let is_idle = |event: &QueuedEvent<S::Machine>| match *event {
            QueuedEvent::Wake { position, attempt } => {
                is_prompt && !self.cluster.is_waited_for(position, attempt)
            }
            _ => event.is_of_machine(),
        };
        if !self.scenario.settled(self) || !self.cluster.queue.items().chain([next]).all(is_idle) {
            return false;
        }
        // Some `finally` properties are expensive.
        self.liveness.settled_from = now + settling.max(now.since(heal));
        // The check at the end of the run counts undecided histories.
        let undecided = self.undecided.get();
        let settled = self.liveness.stuck
            || self.finally.iter().all(|(_, check)| check.verdict(self).is_ok());
        self.undecided.set(undecided);
        settled
    }

    /// Ends the run with a violation, unless the cluster is unrecoverable by design.
    fn never_true(&mut self, name: &str, mut violation: Violation, proof: Option<String>) {
        if !self.scenario.recoverable(self) {
            self.liveness.stuck = true;
            return;
        }
        if let Some(proof) = proof {
            violation.detail = format!("{}; {proof}", violation.detail);
        }
        self.fail(name, violation);
    }
}

impl<S: Scenario> Run<'_, '_, S> {
    /// Checks the liveness properties at the end of a moment of the recovery phase. `next` is the
    /// event that follows at `time`. False if the run is over.
    #[cold]
    #[inline(never)]
    pub(crate) fn check_liveness(&mut self, time: Time, next: &QueuedEvent<S::Machine>) -> bool {
        let world = &mut *self.world;
        world.check_recoverable();
        let mut open = None;
        for position in 0..world.liveness.goals.len() {
            if world.liveness.stuck {
                break;
            }
            let Some(violation) = world.check_goal(position) else { continue };
            match world.deadline(position) {
                None if world.overlooks(world.liveness.goals[position].name, &violation) => {}
                None => {
                    open.get_or_insert((position, violation));
                }
                Some(deadline) if deadline < time => {
                    world.pass_deadline(position, next);
                    if world.failure.is_some() {
                        return false;
                    }
                }
                Some(_) => {}
            }
        }
        if world.has_settled(next) {
            return false;
        }
        if world.liveness.stuck || world.liveness.goals.iter().all(Goal::is_done) {
            world.liveness.check_from = world.liveness.settled_from;
            return true;
        }
        let Some((position, violation)) = open else { return true };
        let Some(before) = world.seen_before(time, next) else { return true };
        let cycle = self.repeat_cycle(before, (time, next.clone()));
        let name = self.liveness.goals[position].name;
        self.world.never_true(name, violation, Some(cycle));
        false
    }
}

fn deadlock() -> String {
    "and nothing is scheduled any more".to_owned()
}
