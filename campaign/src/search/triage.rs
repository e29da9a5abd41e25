//! Sorts the failures of a search: known ones are counted, and the others are recorded and handed to the reducer.

use std::collections::BTreeMap;

use stormglass_simulator::{NOT_DETERMINISTIC, Outcome, Signature};

use super::context::Campaign;
use super::deadline::Deadline;
use super::journal::MOST_SHRUNK;
use super::reducer::Reducer;
use crate::options::Options;
use crate::report::Found;
use crate::results::Hit;
use crate::shrink::FailingRun;
use crate::tested::Tested;

/// Shrinks the failures of a search and writes their logs. Returns them, and the known ones, which are not shrunk.
pub(crate) fn triage(
    campaign: &Campaign<'_>,
    hits: &BTreeMap<Signature, Hit>,
) -> (Vec<Found>, Vec<Found>) {
    let Campaign { options, journal, deadline, .. } = campaign;
    let (mut failures, mut known) = (Vec::new(), Vec::new());
    let unknown = hits.iter().filter(|(signature, hit)| !hit.is_known(signature, options));
    let mut seeds: Vec<_> = unknown.map(|(_, hit)| hit.seed).collect();
    seeds.sort_unstable();
    let last_shrunk = seeds.get(MOST_SHRUNK - 1).copied().unwrap_or(u64::MAX);
    let mut reducer = Reducer::new(campaign);
    for (signature, hit) in hits {
        let mut found = Found::new(signature, hit.detail.clone(), hit.seed, hit.count);
        if hit.is_known(signature, options) {
            known.push(found);
        } else if hit.seed > last_shrunk {
            let seed = hit.seed;
            found.log = journal.log(signature);
            found.trouble = Some(format!(
                "more than {MOST_SHRUNK} distinct failures: --seeds {seed}..{} shrinks this one",
                seed.saturating_add(1)
            ));
            failures.push(found);
        } else if journal.restore(signature, &mut found) {
            failures.push(found);
        } else if !failures.is_empty() && deadline.is_some_and(Deadline::ends_shrinking) {
            // A test reports only its first failure in full.
            found.log = journal.log(signature);
            failures.push(found);
        } else {
            record_and_reduce(campaign, signature, hit, &mut reducer, &mut found);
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
fn record_and_reduce(
    campaign: &Campaign<'_>,
    signature: &Signature,
    hit: &Hit,
    reducer: &mut Reducer<'_>,
    found: &mut Found,
) {
    let Campaign { scenario, options, ref journal, .. } = *campaign;
    if signature.property == NOT_DETERMINISTIC {
        return not_deterministic(scenario, options, found);
    }
    if hit.fatal.is_some() {
        return journal.finish_fatal(signature, hit, found);
    }
    let world = &*options.world(scenario);
    let recorded = world.record(found.seed, None);
    let replayed = world.replay(found.seed, &recorded.deviations, u64::MAX).outcome;
    let same = |Outcome { failure, chain: again, .. }: &Outcome| {
        let failed = failure.as_ref().is_some_and(|failure| failure.signature() == *signature);
        failed && *again == hit.chain
    };
    if !same(&recorded.outcome) || !replayed.is_same_run(&recorded.outcome) {
        found.detail =
            format!("a second run of this seed differs; the first violated: {signature}");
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
    let first = FailingRun { seed: found.seed, plan };
    reducer.reduce(world, signature, (first, recorded.outcome.events), &hit.others, found);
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
            format!("the runs of seed {} differ; {advice} there", found.seed)
        }
        (None, Some(reason)) => format!(
            "{}; seed {} differs only from process to process, probably since {reason}",
            found.detail, found.seed
        ),
        (None, None) => format!(
            "{TRIES} more runs of seed {} in one process were identical; look for what differs \
             from process to process, such as a static hash map, an address, a process id or the \
             path of a temporary folder",
            found.seed
        ),
    });
}
