//! The steps of the runs without faults.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_simulator::internal::execution::{Observed, Plan, RunSpec};
use stormglass_simulator::internal::steps::Step;

use super::trial::Trial;
use crate::System;

/// Of equal steps, so many of the first ones count, and the last one. Those between them behave like the second.
const FIRST_PASSES: u32 = 2;
/// The same for late changes of files. A batch job may commit its own bookkeeping before and after its work.
const FIRST_LATE_CHANGES: u32 = 8;

/// The steps of one use of a type of request, or of the idle system.
#[derive(Clone, Default)]
pub(super) struct Listed {
    pub(super) steps: Vec<Step>,
    /// The times at which its request has begun and ended.
    pub(super) request: Option<(Duration, Duration)>,
    /// Its request has ended within the fault phase, and the list has all steps.
    pub(super) is_whole: bool,
}

impl Listed {
    /// The list of a [run without faults](Trial::listing).
    pub(super) fn of(
        system: &System,
        (trial, spec): (&Trial, &RunSpec),
        observed: &Observed,
    ) -> Listed {
        let extension =
            if let Plan::Scheduled(it) = &spec.plan { it.extension } else { Duration::ZERO };
        let end = system.settings.storm + extension;
        let subject = trial.request.or(trial.operator);
        let times = subject.and(observed.requests.get(trial.earlier(system) as usize));
        let ends_in_time = times.is_some_and(|it| it.end <= end);
        Listed {
            steps: observed.steps.clone(),
            request: times.map(|it| (it.start, it.end.min(end).max(it.start))),
            is_whole: !observed.has_further_steps && ends_in_time == subject.is_some(),
        }
    }

    /// True if its request waits for a step.
    pub(super) fn awaits(&self, step: &Step) -> bool {
        self.request.is_some_and(|(_, end)| step.at <= end)
    }

    /// The time that its request has taken.
    pub(super) fn took(&self) -> Option<Duration> {
        self.request.map(|(begin, end)| end - begin)
    }
}

/// For each step, whether it is among the first and last ones with its key. Late work counts by itself, so that it displaces
/// no step of a request.
pub(super) fn samples(steps: &[Step], system: &System) -> Vec<bool> {
    let kind = |step: &Step| (step.id.key, system.is_late(step.at));
    let last = BTreeMap::from_iter(steps.iter().map(kind).zip(0..));
    let mut passes = BTreeMap::new();
    let is_sample = |(step, nth): (&Step, usize)| {
        let passes: &mut u32 = passes.entry(kind(step)).or_default();
        *passes += 1;
        let is_late_change = step.action.is_on_file() && system.is_late(step.at);
        *passes <= if is_late_change { FIRST_LATE_CHANGES } else { FIRST_PASSES }
            || last[&kind(step)] == nth
    };
    steps.iter().zip(0..).map(is_sample).collect()
}

/// The [samples] among some steps.
pub(super) fn sampled(steps: &[Step], system: &System) -> Vec<Step> {
    let all = steps.iter().zip(samples(steps, system));
    all.filter(|(_, is_sample)| *is_sample).map(|(step, _)| step.clone()).collect()
}
