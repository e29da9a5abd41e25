//! Draws the schedule of a run that makes several trials, one after another.

use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::internal::execution::{
    Ask, Example, FaultAfterHold, Holds, PlannedHold, Schedule,
};
use stormglass_simulator::internal::strategy::places::Harm;
use stormglass_simulator::internal::strategy::{MILLISECOND, time_in, whole_millis};

use super::places::{Cause, Fault, Place};
use crate::System;
use crate::sweep::faults::{DOWN, LONGEST_HOLD};
use crate::sweep::roles::Roles;
use crate::sweep::script::crash_within;
use crate::sweep::trial::{LONG_OUTAGES, RECOVERY, first_request};

/// So many requests come before a hold is armed, and as many after that. The first ones leave unsynced changes, and replace the
/// connections that the last trial has broken.
const REQUESTS: u32 = 3;

pub(super) struct Series<'s> {
    system: &'s System,
    roles: &'s Roles,
    fault: Fault,
    rng: Rng,
    /// The other operators start during each hold.
    has_operators: bool,
    /// Number of the starts of each operator so far.
    starts: Vec<u32>,
    trials: usize,
    /// The beginning of the next trial.
    now: Duration,
    asks: Vec<Ask>,
    holds: Vec<(NodeId, Holds)>,
}

/// The time between two requests of a trial.
fn pace_of(place: &Place) -> Duration {
    whole_millis(place.request_time) + MILLISECOND
}

impl<'s> Series<'s> {
    pub(super) fn new(system: &'s System, roles: &'s Roles, fault: Fault, mut rng: Rng) -> Self {
        let now = first_request(system);
        Series {
            system,
            roles,
            fault,
            // An operator may also repair the state that shows a bug.
            has_operators: rng.below(2) == 0,
            rng,
            starts: vec![0; system.workload.operators.len()],
            trials: 0,
            now,
            asks: Vec::new(),
            holds: Vec::new(),
        }
    }

    /// True if a trial of this place fits into the run. The first one always does.
    pub(super) fn has_room_for(&self, place: &Place) -> bool {
        let may_start = match place.cause {
            Cause::Request(_) | Cause::Idle => true,
            Cause::Operator(operator) => self.may_start(operator),
            Cause::Once(_) => false,
        };
        let isolation = LONG_OUTAGES.end * (self.fault == Fault::Isolation).into();
        let due = self.now + pace_of(place) * REQUESTS * 2 + place.delay;
        let end = due + self.system.strategy.span_of_outage(isolation) + LONGEST_HOLD + RECOVERY;
        self.trials == 0 || may_start && end <= self.system.latest()
    }

    pub(super) fn add(&mut self, place: &Place) {
        let pace = pace_of(place);
        let (from, due) = self.add_cause(place, pace);
        // Other requests and operators can delay the work, and timers have another phase than in the list.
        let slack = if place.cause == Cause::Idle { LONGEST_HOLD } else { place.delay };
        let until = due + pace * REQUESTS + slack.min(LONGEST_HOLD) + DOWN;
        let (hold, fault) = self.draw_lengths(due, pace);
        self.add_overlap(due + pace, place.cause);
        let milliseconds = hold.as_millis() as u32;
        let planned = PlannedHold { caller: place.caller, from, until, milliseconds, fault };
        let mut nodes = place.nodes.clone();
        nodes.retain(|it| self.fault.fits(self.system, self.roles, *it));
        // The leader would nearly always come first.
        if place.is_replicated() {
            nodes = vec![*self.rng.pick(&nodes)];
        }
        self.holds.extend(nodes.into_iter().map(|it| (it, Holds::AtCaller(planned))));
        (self.trials, self.now) = (self.trials + 1, until + hold);
        if let Some(FaultAfterHold { harm, delay, lasts }) = fault {
            let (System { strategy, warm_up, .. }, begins) = (self.system, until + delay);
            // A back-off may last as long again as the isolation. An earlier outage would continue it.
            let rest = if harm == Harm::Isolation {
                self.add_each_type(begins + lasts * 3 / 4);
                lasts
            } else {
                strategy.time_to_start(*warm_up)
            };
            self.now = self.now.max(begins + lasts + rest.max(RECOVERY));
        }
        self.add_reads();
    }

    /// Adds the work that passes a place. Returns the time at which its hold is armed, and the probable time of the pass.
    fn add_cause(&mut self, place: &Place, pace: Duration) -> (Duration, Duration) {
        let kind = match place.cause {
            Cause::Request(kind) => kind,
            Cause::Operator(_) | Cause::Idle => 0,
            Cause::Once(at) => return (self.system.warm_up, whole_millis(at)),
        };
        let (start, from) = (self.now, self.now + pace * REQUESTS);
        let requests = REQUESTS * if place.cause == Cause::Request(kind) { 2 } else { 1 };
        (0..requests).for_each(|nth| self.ask(kind, start + pace * nth));
        if let Cause::Operator(operator) = place.cause {
            self.start(operator, from);
        }
        (from, from + whole_millis(place.delay))
    }

    /// The length of a hold that probably begins at a time, and its fault.
    fn draw_lengths(&mut self, at: Duration, pace: Duration) -> (Duration, Option<FaultAfterHold>) {
        let (system, work) = (self.system, pace * 2 * self.system.types().max(1));
        let crash = |harm, delay| (LONGEST_HOLD, Some(FaultAfterHold { harm, delay, lasts: DOWN }));
        match self.fault {
            Fault::None => (LONGEST_HOLD, None),
            // Meanwhile, a periodic sync may store the half-done work.
            Fault::Kill => crash(Harm::KILL, crash_within(LONGEST_HOLD, LONGEST_HOLD)),
            Fault::LossDuring => crash(Harm::POWER_FAILURE, crash_within(LONGEST_HOLD, work)),
            Fault::LossAfter => crash(Harm::POWER_FAILURE, LONGEST_HOLD + work + DOWN),
            Fault::Isolation => {
                let room = whole_millis(system.strategy.room(at, system.latest()));
                let lasts = time_in(&mut self.rng, &LONG_OUTAGES).min(room);
                let fault = FaultAfterHold { harm: Harm::Isolation, delay: Duration::ZERO, lasts };
                (lasts + RECOVERY, Some(fault))
            }
        }
    }

    /// Sends each type of request during a hold, and perhaps starts the other operators.
    fn add_overlap(&mut self, at: Duration, cause: Cause) {
        self.add_each_type(at);
        let has_operators = self.has_operators;
        let others = self.system.plain_operators().filter(|it| cause != Cause::Operator(*it));
        others.filter(|_| has_operators).for_each(|it| self.start(it, at));
    }

    fn add_each_type(&mut self, at: Duration) {
        (0..self.system.types()).for_each(|kind| self.ask(kind, at));
    }

    /// Lets clients read before the next trial can overwrite a loss. The last type of request is a read, if there is any.
    fn add_reads(&mut self) {
        let (kind, at) = (self.system.types().saturating_sub(1), self.now);
        (0..REQUESTS).for_each(|_| self.ask(kind, at));
    }

    /// The senders take turns.
    fn ask(&mut self, kind: u32, at: Duration) {
        let (system, round) = (self.system, self.asks.len() as u32);
        if kind < system.types() && at < system.latest() {
            let client = round % system.workload.senders.max(1);
            self.asks.push(Ask::Fresh(Example { kind, round, client, at }));
        }
    }

    fn may_start(&self, operator: u32) -> bool {
        self.starts[operator as usize] < self.system.most_starts(operator)
    }

    fn start(&mut self, operator: u32, at: Duration) {
        if self.may_start(operator) && at < self.system.latest() {
            self.starts[operator as usize] += 1;
            self.asks.push(self.system.start_of(operator, at));
        }
    }

    pub(super) fn finish(mut self) -> Schedule {
        self.asks.sort_by_key(Ask::at);
        let late_write_backs = self.system.workload.late_write_backs.iter().copied();
        Schedule {
            extension: self.system.extension_until(self.now + MILLISECOND),
            asks: (!self.system.workload.is_drawn).then_some(self.asks),
            holds: self.holds,
            extends_holds: true,
            constant_families: late_write_backs.filter(|_| self.fault.loses_power()).collect(),
            ..Schedule::default()
        }
    }
}
