//! The faults that hit no single step: deploys and failovers, idle connections, full buffers, and special dates.
//!
//! In their runs, one request of each type comes first, so that pools have their connections. A run has time for only one flow,
//! so each flow gets its own run with idle connections.

use stormglass_simulator::internal::execution::{Ask, Example, Schedule};
use stormglass_simulator::internal::strategy::{Theme, whole_millis};

use super::trial::Trial;
use super::waves::{Planned, Targets};
use crate::System;

/// The runs that come before those of steps, and those that come after them. A date needs a start of its own, which costs more
/// than any step.
pub(super) fn procedures(system: &System, targets: &mut Targets) -> [Vec<Planned>; 2] {
    let trial = Trial::of_all_types(system);
    let with = |more: Vec<Ask>| followed_by(system, &trial, more);
    let after_requests = system.after_requests();
    let requested = system.workload.procedures.iter().zip(0..);
    let requested = requested
        .map(|(name, nth)| (name.clone(), with(vec![Ask::Procedure(nth, after_requests)])));
    let flows = (0..trial.request.unwrap_or(0)).filter(|_| system.workload.is_self_contained);
    let trials =
        flows.map(|it| Trial { request: Some(it), ..Trial::default() }).chain([trial.clone()]);
    let quiet = Vec::from_iter(trials.map(|it| with_quiet_time(system, &it)));
    let families = system.strategy.families.iter().zip(&system.profile.calls).zip(0..);
    let idle = families.filter(|(((_, theme), calls), _)| *theme == Theme::Constant && **calls > 0);
    let idle = idle.flat_map(|(_, nth)| {
        quiet.iter().map(move |it| Schedule { constant_families: vec![nth], ..it.clone() })
    });
    let idle = idle.map(|it| ("a connection stays idle".to_owned(), it));
    let dates = system.profile.occasions.iter().map(|it| {
        (it.name.clone(), Schedule { date: Some(it.start_before(after_requests)), ..with(vec![]) })
    });
    let mut planned =
        |(name, schedule): (String, Schedule)| Planned::of_schedule(schedule, targets.add(&name));
    [requested.chain(idle).map(&mut planned).collect(), dates.map(&mut planned).collect()]
}

/// The runs in which the buffers of all sockets are full or small.
pub(super) fn congestions(system: &System, targets: &mut Targets) -> Vec<Planned> {
    let schedule = Trial::of_all_types(system).schedule(system);
    let all = system.workload.congestions.iter();
    let used = all.filter(|(nth, _)| system.profile.calls.get(*nth as usize) > Some(&0));
    let planned = |(nth, name): &(u32, String)| {
        Planned::of_schedule(
            Schedule { constant_families: vec![*nth], ..schedule.clone() },
            targets.add(name),
        )
    };
    used.map(planned).collect()
}

pub(super) fn followed_by(system: &System, trial: &Trial, more: Vec<Ask>) -> Schedule {
    let mut schedule = trial.schedule(system);
    schedule.asks.iter_mut().for_each(|asks| asks.extend(&more));
    schedule
}

/// The run in which each request of a trial uses its connections again near the end of the fault phase.
fn with_quiet_time(system: &System, trial: &Trial) -> Schedule {
    let at = system.settings.storm - whole_millis(system.phase() / 10);
    let kinds = trial.request.iter().flat_map(|own| own - trial.earlier_types(system)..=*own);
    let again = kinds.map(|kind| Ask::Request(Example { kind, round: 1, client: 0, at }));
    followed_by(system, trial, again.collect())
}
