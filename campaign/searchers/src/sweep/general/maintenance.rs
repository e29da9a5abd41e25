//! The runs in which whole operators meet each other or requests, mostly with a power failure at the end.
//!
//! An operator often discards or replaces the log that covers the unsynced work of others. Any later write may sync that work, so
//! these runs stay quiet until their power failure.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::internal::execution::{Ask, Example, Schedule};
use stormglass_simulator::internal::strategy::whole_millis;

use crate::System;
use crate::sweep::faults::DOWN;
use crate::sweep::lists::Listed;
use crate::sweep::procedures::followed_by;
use crate::sweep::roles::Roles;
use crate::sweep::trial::Trial;
use crate::sweep::waves::{Planned, Targets};

/// The times at which requests begin, in quarters of the time of their operator.
const QUARTERS: [u32; 5] = [0, 2, 4, 1, 3];

pub(super) struct Maintenance<'s> {
    system: &'s System,
    /// The position of each operator that leaves its server running, with the time that it takes.
    operators: Vec<(u32, Duration)>,
    /// The servers that change files.
    writers: BTreeSet<NodeId>,
    /// The time of one request of each type.
    round: Duration,
}

impl<'s> Maintenance<'s> {
    /// The `lists` are those of the idle system and of the requests.
    pub(super) fn new(system: &'s System, lists: &[Listed], operators: &[(Trial, Listed)]) -> Self {
        let timed = |nth| {
            let (_, listed) = operators.iter().find(|it| it.0.operator == Some(nth))?;
            Some((nth, whole_millis(listed.took()?)))
        };
        let steps = lists.iter().chain(operators.iter().map(|it| &it.1)).flat_map(|it| &it.steps);
        Maintenance {
            system,
            operators: system.plain_operators().filter_map(timed).collect(),
            writers: Roles::of(system, steps).writers,
            round: whole_millis(lists.iter().filter_map(Listed::took).sum()),
        }
    }

    fn schedule(&self, asks: Vec<Ask>) -> Schedule {
        followed_by(self.system, &Trial::of_all_types(self.system), asks)
    }

    /// Lets all writers lose their power, if the scenario allows that at this time.
    fn with_blackout(&self, plain: Schedule, at: Duration) -> Option<Schedule> {
        let Maintenance { system, writers, .. } = self;
        let episodes = Vec::from_iter(writers.iter().filter_map(|it| system.crash(*it, at, DOWN)));
        (!episodes.is_empty() && at < system.latest()).then_some(())?;
        let extension = plain.extension.max(system.extension_until(at + DOWN));
        Some(system.with_lossy_episodes(Schedule { extension, ..plain }, episodes))
    }

    /// For each operator, a run in which it and then the others work in turn.
    pub(super) fn series(&self, targets: &mut Targets) -> Vec<Planned> {
        let Maintenance { system, operators, .. } = self;
        let target = targets.add("the power fails after all operators");
        let planned = |first| {
            let (mut starts, mut at) = (Vec::new(), system.after_requests());
            for (operator, takes) in operators.iter().cycle().skip(first).take(operators.len()) {
                starts.push(system.start_of(*operator, at));
                at += *takes + DOWN;
            }
            Some(Planned::of_schedule(
                self.with_blackout(self.schedule(starts), at)?,
                target.clone(),
            ))
        };
        (0..operators.len()).filter_map(planned).collect()
    }

    /// The runs in which clients send each type of request during an operator, with or without a power failure afterwards.
    pub(super) fn overlaps(&self, has_blackout: bool, targets: &mut Targets) -> Vec<Planned> {
        let Maintenance { system, operators, round, .. } = self;
        let (types, start) = (system.types(), system.after_requests());
        let target = targets.add("requests arrive during an operator");
        let planned = |(quarters, &(operator, takes)): (u32, &(u32, Duration))| {
            let at = start + whole_millis(takes * quarters / 4);
            let mut asks = vec![system.start_of(operator, start)];
            // Before a power failure, the writes of a further client could sync those of the first.
            let count = if has_blackout { 1 } else { usize::MAX };
            for (client, first) in (0..system.workload.clients).rev().take(count).zip(0..) {
                let example =
                    |nth| Example { kind: (first + nth) % types, round: client + 1, client, at };
                asks.extend((0..types).map(example).map(Ask::Request));
            }
            let schedule = match has_blackout {
                true => self.with_blackout(self.schedule(asks), at + takes + *round * 2 + DOWN)?,
                false => self.schedule(asks),
            };
            Some(Planned::of_schedule(schedule, target.clone()))
        };
        // A quick operator has only one moment.
        let all = QUARTERS.iter().flat_map(|it| operators.iter().map(|operator| (*it, operator)));
        all.filter(|(quarters, (_, takes))| types > 0 && (*quarters == 0 || takes.as_millis() >= 4))
            .filter_map(planned)
            .collect()
    }
}
