//! The faults that hit no single step: deploys and failovers, idle connections, and special dates.
//!
//! Each gets one run, in which one request of each type comes first, so that pools have their connections.

use stormglass_simulator::internal::execution::{Ask, Example, Schedule};
use stormglass_simulator::internal::strategy::{Theme, whole_millis};

use super::trial::{Trial, spec_of};
use super::waves::{Planned, Targets};
use crate::System;

/// The runs that come before those of steps, and those that come after them. A date needs a start of its own, which costs more
/// than any step.
pub(super) fn procedures(system: &System, targets: &mut Targets) -> [Vec<Planned>; 2] {
    let trial = Trial::of_all_types(system);
    let with = |more: Vec<Ask>| {
        let mut schedule = trial.schedule(system);
        schedule.asks.iter_mut().for_each(|asks| asks.extend(&more));
        schedule
    };
    let after_requests = system.after_requests();
    let requested = system.workload.procedures.iter().zip(0..);
    let requested = requested
        .map(|(name, nth)| (name.clone(), with(vec![Ask::Procedure(nth, after_requests)])));
    // After the quiet time, each type uses its connections again.
    let at = system.settings.storm - whole_millis(system.phase() / 10);
    let kinds = trial.request.iter().flat_map(|own| own - trial.earlier_types(system)..=*own);
    let again =
        Vec::from_iter(kinds.map(|kind| Ask::Request(Example { kind, round: 1, client: 0, at })));
    let families = system.strategy.families.iter().zip(&system.profile.calls).zip(0..);
    let idle = families.filter(|(((_, theme), calls), _)| *theme == Theme::Constant && **calls > 0);
    let idle = idle.map(|(_, nth)| {
        let schedule = Schedule { constant_family: Some(nth), ..with(again.clone()) };
        ("a connection stays idle".to_owned(), schedule)
    });
    let dates = system.profile.occasions.iter().map(|it| {
        (it.name.clone(), Schedule { date: Some(it.start_before(after_requests)), ..with(vec![]) })
    });
    let mut planned = |(name, schedule): (String, Schedule)| Planned {
        trial: Trial::default(),
        spec: spec_of(schedule),
        target: targets.add(&name),
    };
    [requested.chain(idle).map(&mut planned).collect(), dates.map(&mut planned).collect()]
}
