//! The unfinished tracked actions, and when each is sent.

use alloc::collections::BTreeMap;
use core::time::Duration;

use stormglass_machine::Time;

use crate::{Config, TrackedAction, TrackedActionTypes};

/// The state of an unfinished action.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Phase {
    /// To be sent at this time, or later when the window has room.
    Waiting(Time),
    /// Sent. If no answer arrives by this time, it is sent again.
    UnderWay(Time),
    /// Answered. The answer is not committed yet.
    Answered,
}

#[derive(Clone, Debug)]
struct Entry<A> {
    action: A,
    phase: Phase,
    /// Number of times that it was sent in vain.
    tries: u32,
}

/// The unfinished tracked actions of a worker.
#[derive(Debug)]
pub struct Outstanding<T: TrackedActionTypes> {
    all: BTreeMap<T::Id, Entry<T::Action>>,
}

impl<T: TrackedActionTypes> Default for Outstanding<T> {
    fn default() -> Self {
        Outstanding { all: BTreeMap::new() }
    }
}

impl<T: TrackedActionTypes> Outstanding<T> {
    /// The unfinished actions by id.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&T::Id, &T::Action, Phase)> {
        self.all.iter().map(|(id, entry)| (id, &entry.action, entry.phase))
    }

    /// True if this action is unfinished.
    pub fn contains(&self, id: &T::Id) -> bool {
        self.all.contains_key(id)
    }

    /// Adds an action. If it is there and was just answered, the answer was that there is no result
    /// yet: then it is sent after a pause, which grows each time.
    pub(crate) fn add(&mut self, tracked: TrackedAction<T>, now: Time, config: &Config) {
        let (id, action) = tracked.into_parts();
        let tries = match self.all.remove(&id) {
            Some(Entry { phase: Phase::Answered, tries, .. }) => tries + 1,
            _ => 0,
        };
        let due = match tries {
            0 => now,
            _ => now + config.backoff(config.answer_timeout, tries - 1),
        };
        self.all.insert(id, Entry { action, phase: Phase::Waiting(due), tries });
    }

    /// An answer has arrived.
    pub(crate) fn mark_answered(&mut self, id: &T::Id) {
        self.enter(id, Phase::Answered);
    }

    /// The answer is committed.
    pub(crate) fn finish(&mut self, id: &T::Id) {
        self.all.remove(id);
    }

    /// The transition has refused the answer: waits for another.
    pub(crate) fn reopen(&mut self, id: &T::Id, now: Time, config: &Config) {
        if let Some(entry) = self.all.get(id)
            && entry.phase == Phase::Answered
        {
            let due = now + config.backoff(config.answer_timeout, entry.tries);
            self.enter(id, Phase::UnderWay(due));
        }
    }

    /// Returns the next action that is due, if the window has room, and marks it as sent.
    pub(crate) fn next_to_send(
        &mut self,
        now: Time,
        config: &Config,
    ) -> Option<(T::Id, T::Action)> {
        if !self.has_room(config) {
            return None;
        }
        let is_due = |entry: &Entry<_>| matches!(entry.phase, Phase::Waiting(due) if due <= now);
        let (id, entry) = self.all.iter().find(|(_, entry)| is_due(entry))?;
        let (id, action, tries) = (id.clone(), entry.action.clone(), entry.tries);
        let deadline = now + config.backoff(config.answer_timeout, tries);
        self.enter(&id, Phase::UnderWay(deadline));
        Some((id, action))
    }

    /// True if an answer is overdue.
    pub(crate) fn has_overdue(&self, now: Time) -> bool {
        self.all.values().any(|entry| is_overdue(entry, now))
    }

    /// Lets an action be sent again if its answer is overdue, as `restore` describes it now.
    pub(crate) fn retry(&mut self, tracked: TrackedAction<T>, now: Time) {
        let (id, action) = tracked.into_parts();
        let Some(entry) = self.all.get_mut(&id).filter(|entry| is_overdue(entry, now)) else {
            return;
        };
        entry.action = action;
        entry.tries += 1;
        self.enter(&id, Phase::Waiting(now));
    }

    /// Removes the actions that are still overdue after `restore` has named all that are to be
    /// retried: the state says that they are finished.
    pub(crate) fn drop_overdue(&mut self, now: Time) {
        self.all.retain(|_, entry| !is_overdue(entry, now));
    }

    /// Time until an action is due or an answer overdue.
    pub(crate) fn next_due(&self, now: Time, config: &Config) -> Option<Duration> {
        let has_room = self.has_room(config);
        let due = self.all.values().filter_map(|entry| match entry.phase {
            Phase::Waiting(due) if has_room => Some(due),
            Phase::UnderWay(deadline) => Some(deadline),
            Phase::Waiting(_) | Phase::Answered => None,
        });
        Some(due.min()?.since(now))
    }

    /// True if fewer actions are under way than the window allows.
    fn has_room(&self, config: &Config) -> bool {
        let under_way = self.all.values().filter(|entry| matches!(entry.phase, Phase::UnderWay(_)));
        under_way.count() < config.window
    }

    fn enter(&mut self, id: &T::Id, phase: Phase) {
        if let Some(entry) = self.all.get_mut(id) {
            entry.phase = phase;
        }
    }
}

fn is_overdue<A>(entry: &Entry<A>, now: Time) -> bool {
    matches!(entry.phase, Phase::UnderWay(deadline) if deadline <= now)
}
