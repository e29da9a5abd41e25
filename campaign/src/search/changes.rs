//! Finds the work of an application that runs the code of changed files. Its faults come first in a sweep.

use std::collections::BTreeSet;

use stormglass_searchers::System;
use stormglass_simulator::internal::execution::Job;

use super::diagnosis::Diagnoser;
use crate::options::Options;
use crate::progress::note;
use crate::tested::Tested;

/// The jobs that have one of the files on a stack, each with its type of request.
pub(super) fn changed_work(
    (scenario, options): (Tested<'_>, &Options),
    system: &System,
    diagnoser: &dyn Diagnoser,
    files: &BTreeSet<String>,
) -> BTreeSet<(u32, Job)> {
    let mut work = BTreeSet::new();
    if files.is_empty() {
        return work;
    }
    scenario.begin_phase("looks for the steps that run the changed files");
    let world = &*options.world(scenario);
    for (request, flow) in (0..).zip(&system.workload.requests) {
        let spec = system.single_use(request).with_list(|json| world.numbered(json));
        let jobs = diagnoser.jobs_in(files, world, &spec.borrowed());
        if options.progress && !jobs.is_empty() {
            let names = BTreeSet::from_iter(jobs.values().map(String::as_str));
            let (name, names) = (scenario.name(), Vec::from_iter(names).join(", "));
            note(&format!(
                "{name}: changed code runs in `{flow}`, so the sweep begins with {names}"
            ));
        }
        work.extend(jobs.into_keys().map(|job| (request, job)));
    }
    work
}
