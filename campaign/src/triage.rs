use std::collections::BTreeMap;

use stormglass_replay::AnyWorld;
use stormglass_simulator::{NOT_DETERMINISTIC, Outcome, Signature};

use crate::deadline::Deadline;
use crate::journal::Journal;
use crate::reasons::Reasons;
use crate::reducer::Reducer;
use crate::report::{ShrunkSize, Size};
use crate::search::Processes;
use crate::share::Hit;
use crate::shrink::ShrunkLog;
use crate::tested::Tested;
use crate::witness::Witness;
use crate::{Found, Options};

/// Only so many distinct failures are shrunk, those of the lowest seeds; the others are only listed.
/// Causes that contain times or numbers make a new failure of every seed.
pub(crate) const MOST_SHRUNK: usize = 50;

/// Shrinks the failures of a search and writes their logs. Returns them, and the known defects, which
/// are not shrunk.
pub(crate) fn triage_all(
    scenario: Tested<'_>,
    options: &Options,
    journal: &Journal,
    processes: &Processes<'_>,
    hits: BTreeMap<Signature, Hit>,
) -> (Vec<Found>, Vec<Found>) {
    let (mut failures, mut known) = (Vec::new(), Vec::new());
    let unknown = hits.iter().filter(|(signature, hit)| !options.tolerates(signature, hit));
    let mut seeds: Vec<_> = unknown.map(|(_, hit)| hit.seed).collect();
    seeds.sort_unstable();
    let last_shrunk = seeds.get(MOST_SHRUNK - 1).copied().unwrap_or(u64::MAX);
    let mut reducer = Reducer::new(scenario, options, journal, processes);
    for (signature, hit) in hits {
        let mut found = Found::new(&signature, hit.detail.clone(), hit.seed, hit.count);
        if options.tolerates(&signature, &hit) {
            known.push(found);
        } else if hit.seed > last_shrunk {
            let seed = hit.seed;
            found.log = journal.log(&signature);
            found.trouble = Some(format!(
                "more than {MOST_SHRUNK} distinct failures: --seeds {seed}..{} shrinks this one",
                seed.saturating_add(1)
            ));
            failures.push(found);
        } else if journal.restore(&signature, &mut found) {
            failures.push(found);
        } else if !failures.is_empty() && processes.deadline.is_some_and(Deadline::ends_shrinking) {
            // A test reports only its first failure in full.
            found.log = journal.log(&signature);
            failures.push(found);
        } else {
            triage(scenario, options, journal, &signature, &hit, &mut reducer, &mut found);
            add(&mut failures, found);
        }
    }
    (failures, known)
}

/// Adds a failure. All that are not deterministic become one, since they may fail in another way in each
/// run.
fn add(failures: &mut Vec<Found>, found: Found) {
    let same = |other: &&mut Found| {
        other.property == NOT_DETERMINISTIC && found.property == NOT_DETERMINISTIC
    };
    let Some(other) = failures.iter_mut().find(same) else { return failures.push(found) };
    let count = other.count + found.count;
    if found.seed < other.seed {
        *other = found;
    }
    other.count = count;
}

/// Records the lowest seed of a failure, shrinks it and writes its log.
fn triage(
    scenario: Tested<'_>,
    options: &Options,
    journal: &Journal,
    signature: &Signature,
    hit: &Hit,
    reducer: &mut Reducer<'_>,
    found: &mut Found,
) {
    if signature.property == NOT_DETERMINISTIC {
        return not_deterministic(scenario, options, found);
    }
    if hit.fatal.is_some() {
        return keep_fatal(scenario, journal, signature, hit, found);
    }
    let world = &*options.world(scenario);
    let recorded = world.record(found.seed, None);
    let replayed = world.replay(found.seed, &recorded.deviations, u64::MAX).outcome;
    let same = |Outcome { failure, chain: again, .. }: &Outcome| {
        let failed = failure.as_ref().is_some_and(|failure| failure.signature() == *signature);
        failed && *again == hit.chain
    };
    if !same(&recorded.outcome) || !replayed.is_same_run(&recorded.outcome) {
        found.detail = format!("run again, it is another run; once it violated: {signature}");
        return not_deterministic(scenario, options, found);
    }
    // Faults get simpler within the bounds of the scenario, also if those of the seed went beyond.
    let within_bounds = &*scenario.scenario().world(false);
    let plan = world.to_json(&recorded.deviations).and_then(|plan| within_bounds.of_json(&plan));
    let (world, plan) = match plan {
        Ok(plan) => (within_bounds, plan),
        Err(error) => {
            return found.trouble = Some(format!("its requests cannot be read again: {error}"));
        }
    };
    let first = Witness { seed: found.seed, plan };
    reducer.reduce(world, signature, (first, recorded.outcome.events), &hit.others, found);
}

/// Writes the log of a step that never returns.
pub(crate) fn keep_fatal(
    scenario: Tested<'_>,
    journal: &Journal,
    signature: &Signature,
    hit: &Hit,
    found: &mut Found,
) {
    let world = &*journal.world(scenario);
    let Some(log) = journal.unshrunk(scenario, world, signature, hit) else {
        found.trouble = Some("its recording does not fail again".to_owned());
        return;
    };
    let size = Size { deviations: log.deviations.len(), events: log.expected.event };
    let (attempts, elapsed_s, minimal) = (0, 0.0, false);
    let size = ShrunkSize { before: size, after: size, attempts, elapsed_s, minimal };
    // No run of it can be repeated here.
    let shrunk = (&ShrunkLog { log, size }, Reasons::default());
    keep((scenario, world), journal, signature, shrunk, found);
    found.shrunk = None;
    let reason = "not shrunk: each attempt would end a process".to_owned();
    found.trouble.get_or_insert(reason);
}

/// Writes the log of a failure, and adds its path or the error to the report.
pub(crate) fn keep(
    (scenario, world): (Tested<'_>, &dyn AnyWorld),
    journal: &Journal,
    signature: &Signature,
    (shrunk, reasons): (&ShrunkLog, Reasons),
    found: &mut Found,
) {
    let Reasons { summary, next, symptoms } = reasons;
    (found.next, found.symptoms) = (next, symptoms);
    found.set_shrunk(shrunk.size, shrunk.log.story.clone(), summary);
    match journal.replace(scenario, world, signature, shrunk, found) {
        Ok(path) => found.log = Some(path),
        Err(error) => found.trouble = Some(format!("the log could not be written: {error}")),
    }
}

/// Number of runs in which the first step that differs is looked for.
const TRIES: u32 = 8;

/// Reports a failure that may not happen again, with the first step in which two runs of its seed differ.
fn not_deterministic(scenario: Tested<'_>, options: &Options, found: &mut Found) {
    NOT_DETERMINISTIC.clone_into(&mut found.property);
    NOT_DETERMINISTIC.clone_into(&mut found.signature);
    found.difference = options.world(scenario).first_difference(options.beyond, found.seed, TRIES);
    let advice = "look for hash maps, clocks, threads and shared state";
    let reason = scenario.isolation().and_then(|isolation| isolation.why_processes_differ());
    found.trouble = Some(match (&found.difference, reason) {
        (Some(difference), _) => {
            found.story = difference.in_words();
            format!("seed {} is not the same run each time; {advice} there", found.seed)
        }
        (None, Some(reason)) => format!(
            "{}; seed {} differs only from process to process, probably since {reason}",
            found.detail, found.seed
        ),
        (None, None) => format!(
            "then run {TRIES} times in one process, seed {} was the same run; look for what differs \
             from process to process, such as a static hash map, an address or a process id",
            found.seed
        ),
    });
}
