//! The checks after each event, and the end of a run at a violation.

use std::time::Duration;

use stormglass_machine::NodeId;

use crate::checks::property::{BOUNDED_EVENTS, Failure, TIME_GOES_ON, Violation, unlisted};
use crate::{KnownFailure, Scenario, World, bounds_events, cancel, pulse};

/// Number of events between two checks for cancellation.
const CANCEL_EVERY: u64 = 256;

impl<S: Scenario> World<'_, S> {
    /// Bounds the events of the run, and those of the moment that begins now.
    pub(crate) fn set_bounds(&mut self, most_events: u64) {
        self.most_events = most_events;
        self.most_at_once = 100_000 + 16 * u64::from(self.cluster.count()).pow(2);
        (self.moment_began, self.bound) = (self.events, 0);
    }

    /// Checks the `always` and the unseen `sometimes` properties after an event of a node.
    #[inline(always)]
    pub(crate) fn check(&mut self, node: NodeId) {
        if self.cluster.is_up(node) {
            if self.scenario.has_findings(&self.ghost) {
                for (name, check) in &self.always {
                    if let Err(violation) = check.call(self, node) {
                        return self.violated(node, name, violation);
                    }
                }
            }
            if !self.unseen.is_empty() {
                self.check_sometimes(node);
            }
        }
        if self.events >= self.bound {
            self.check_bounds();
        }
    }

    /// Ends the run with the violation of an `always` property. If that is overlooked, checks the others.
    #[cold]
    fn violated(&mut self, node: NodeId, property: &str, violation: Violation) {
        self.fail(property, violation);
        if self.failure.is_some() {
            return;
        }
        let other = self.always.iter().find_map(|(name, check)| {
            let violation = check.call(self, node).err()?;
            (!self.overlooks(name, &violation)).then_some((*name, violation))
        });
        match other {
            Some((name, violation)) => self.violated(node, name, violation),
            None if self.check_bounds() => self.check_sometimes(node),
            None => {}
        }
    }

    /// Ends the run with a violation, unless it has one already.
    #[cold]
    pub(crate) fn fail(&mut self, property: &str, mut violation: Violation) {
        if self.overlooks(property, &violation) {
            return;
        }
        let stands_for = violation.stands_for.take();
        let (property, event) = (stands_for.unwrap_or(property).to_owned(), self.events);
        match KnownFailure::position(&self.cluster.plan, &property, &violation.cause) {
            Some(position) => self.applied[position] = true,
            None if self.failure.is_some() => {}
            None => {
                self.failure = Some(Failure { property, violation, event });
                self.excuse();
            }
        }
    }

    /// Takes back the failure of the run if the test lists it as a known defect, and the plan continues after those.
    /// Then returns the time for which the node stays down whose process has failed.
    #[cold]
    pub(crate) fn excuse(&mut self) -> Option<Duration> {
        let position = KnownFailure::position_of_listed(&self.cluster.plan)?;
        let World { scenario, ghost, cluster, failure, .. } = self;
        let found = failure.as_ref().filter(|it| !bounds_events(&it.property))?;
        let defect = scenario.hooks().known_defect(ghost, cluster, found)?;
        let down = scenario.hooks().meet_defect(ghost, cluster, found)?;
        let mut failure = failure.take()?;
        failure.violation.list_as(defect);
        self.applied[position] = true;
        // An assertion may fail thousands of times.
        let is_same = |earlier: &Failure| earlier.signature() == failure.signature();
        match self.excused.iter_mut().skip(1).find(|it| is_same(it)) {
            Some(earlier) => *earlier = failure,
            None => self.excused.push(failure),
        }
        Some(down)
    }

    /// True if a violation does not end this run.
    #[cold]
    pub(crate) fn overlooks(&self, property: &str, violation: &Violation) -> bool {
        let property = violation.stands_for.unwrap_or(property);
        self.overlooked.iter().any(|overlooked| overlooked == property)
            || KnownFailure::met(&self.cluster.plan, &self.applied)
                .any(|known| known.property == property)
            || self.excused.iter().any(|Failure { property: known, violation: its, .. }| {
                (&**known, unlisted(&its.cause), &its.detail)
                    == (property, &*violation.cause, &violation.detail)
            })
    }

    /// True if the events are within their bounds. Otherwise ends the run.
    #[cold]
    fn check_bounds(&mut self) -> bool {
        let (events, now) = (self.events, self.cluster.now);
        self.check_cancellation();
        let bound = self.most_events.min(self.moment_began + self.most_at_once);
        self.bound = bound.min(events + CANCEL_EVERY);
        if events >= self.most_events {
            self.fail(BOUNDED_EVENTS, format!("there were {events} events by {now}").into());
        } else if events >= self.bound {
            let most = self.most_at_once;
            let detail = format!("there were {most} events at {now}, and there is no end to them");
            self.fail(TIME_GOES_ON, detail.into());
        }
        events < self.bound
    }

    /// Unwinds if the run is cancelled. A run in a process of its own is ended by the parent instead, and shows that it
    /// is alive.
    pub(crate) fn check_cancellation(&self) {
        if self.scenario.isolation().is_none() {
            cancel::check();
        } else {
            pulse::beat();
        }
    }

    fn check_sometimes(&mut self, node: NodeId) {
        // The list is complete while checks run: a property that panics has not been shown.
        let mut next = 0;
        while let Some(position) = self.unseen.get(next).copied() {
            match self.sometimes[position].holds(self, node) {
                true => drop(self.unseen.remove(next)),
                false => next += 1,
            }
        }
    }
}
