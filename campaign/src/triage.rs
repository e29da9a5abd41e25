use std::collections::BTreeMap;

use stormglass_replay::AnyWorld;
use stormglass_shrinker::Budget;
use stormglass_simulator::{NOT_DETERMINISTIC, Outcome, Signature};

use crate::clock::Stopwatch;
use crate::journal::Journal;
use crate::progress::say;
use crate::reasons::Reasons;
use crate::report::{ShrunkSize, Size};
use crate::search::Processes;
use crate::share::Hit;
use crate::shrink::ShrunkLog;
use crate::tested::Tested;
use crate::witness::{Witness, smallest_witness};
use crate::worker::{Reduced, ShrinkEnd, Shrinker};
use crate::{Found, Options};

/// Only so many distinct failures are shrunk, those of the lowest seeds; the others are only listed.
/// Causes that contain times or numbers make a new failure of every seed.
pub(crate) const MOST_SHRUNK: usize = 50;

/// Limit of the events of all attempts to shrink one failure, some minutes: where machines flood each
/// other, a run may have a million.
const MOST_EVENTS: u64 = 2_000_000_000;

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
    let mut shrinker = Shrinker::new(processes, options.progress);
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
        } else {
            if options.progress {
                say(&format!("{}: shrinks: {signature}", scenario.name()));
            }
            triage(scenario, options, journal, &signature, &hit, &mut shrinker, &mut found);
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
    shrinker: &mut Shrinker<'_>,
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
    let before = Size { deviations: plan.len(), events: recorded.outcome.events };
    let first = Witness { seed: found.seed, plan };
    let watch = Stopwatch::start();
    let has_time = || options.shrink_time.is_none_or(|limit| watch.elapsed() < limit);
    let keep_going = || !options.stopped() && has_time();
    let attempts = options.shrink_attempts.min(MOST_EVENTS / (1 + recorded.outcome.events));
    let failing = (&first, &*hit.others, before);
    let by_worker =
        shrink_in_worker((scenario, world), journal, shrinker, failing, attempts, &keep_going);
    let shrunk = by_worker.or_else(|| {
        let budget = Budget::new(attempts).keep_going(&keep_going);
        Some((smallest_witness((scenario, world), first, &hit.others, budget, &())?, None))
    });
    let Some((shrunk, trouble)) = shrunk else {
        found.trouble = Some("its recording does not fail again".to_owned());
        return;
    };
    let reasons = shrinker.reasons(scenario, world, &shrunk.log);
    keep((scenario, world), journal, signature, (&shrunk, reasons), found);
    found.trouble = found.trouble.take().or(trouble);
}

/// Shrinks a recorded seed in a worker. Also returns the reason if that has ended early. Returns nothing
/// if there is no worker, or if the seed does not fail there as it does here.
fn shrink_in_worker(
    (scenario, world): (Tested<'_>, &dyn AnyWorld),
    journal: &Journal,
    shrinker: &mut Shrinker<'_>,
    (first, others, before): (&Witness, &[u64], Size),
    attempts: u64,
    keep_going: &dyn Fn() -> bool,
) -> Option<(ShrunkLog, Option<String>)> {
    let watch = Stopwatch::start();
    let Reduced { best, attempts, end } =
        shrinker.shrink(world, (first, others), attempts, keep_going)?;
    let log = scenario.log_of(world, best.seed, best.plan, None)?;
    let reason = match end {
        ShrinkEnd::Whole(size) => return Some((ShrunkLog { log, size }, None)),
        ShrinkEnd::Lost(symptom) => format!("the process was lost ({symptom})"),
        ShrinkEnd::Fatal(Witness { seed, plan }, fatal) => {
            let log = journal.fatal(scenario, world, seed, plan, &fatal);
            let log = log.map(|log| format!("; {}", log.display())).unwrap_or_default();
            format!("with other faults, {}{log}", fatal.detail)
        }
    };
    let after = Size { deviations: log.deviations.len(), events: log.expected.event };
    let elapsed_s = watch.elapsed().as_secs_f64();
    let size = ShrunkSize { before, after, attempts, elapsed_s, minimal: false };
    Some((ShrunkLog { log, size }, Some(format!("not shrunk to the end: {reason}"))))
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
fn keep(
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
