//! Sorts the failures of a search: known ones are counted, and the others are recorded and handed to the reducer.

use std::collections::BTreeMap;

use stormglass_replay::internal::View;
use stormglass_replay::{AnyWorld, RawLog};
use stormglass_simulator::internal::{Excuse, cancel};
use stormglass_simulator::{
    NO_INTERNAL_PANIC, NOT_DETERMINISTIC, Outcome, Signature, first_difference_of,
};

use super::completion::{complete, flags_for};
use super::context::Campaign;
use super::deadline::Deadline;
use super::hidden::hidden_failures;
use super::journal::MOST_SHRUNK;
use super::ranking::rank;
use super::reducer::{Confirmed, Reducer};
use crate::clock::Stopwatch;
use crate::limit::Limit;
use crate::needs::{Harsh, Need, proves_need, without_need};
use crate::options::Options;
use crate::report::Found;
use crate::results::Hit;
use crate::shrink::FailingRun;
use crate::tested::Tested;

/// Shrinks the failures of a search in the order of their [rank], and writes their logs. Returns them, and the known ones, which are not shrunk.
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
    let (mut reducer, mut waiting) =
        (Reducer::of_search(campaign, seeds.len()), seeds.len().min(MOST_SHRUNK) as u32);
    let mut ranked = Vec::from_iter(hits.iter().map(|(signature, hit)| {
        let found = Found::new(signature, hit.detail.clone(), hit.seed, hit.count);
        (signature, hit, Found { log: journal.log(signature), ..found })
    }));
    rank(campaign.scenario, &mut ranked, |it| &it.2);
    for (signature, hit, found) in ranked {
        let mut found = Found { log: None, ..found };
        if hit.is_known(signature, options) {
            if campaign.explains(signature)
                && matches!(Excuse::of(&found.signature), Some((Excuse::Warning, _)))
            {
                found.log = cancel::catch(|| journal.log_of_warning(signature, hit)).flatten();
            }
            known.push(found);
        } else if hit.seed > last_shrunk {
            found.log = journal.log(signature);
            found.trouble = Some(format!(
                "more than {MOST_SHRUNK} distinct failures: {} shrinks this one",
                flags_for(campaign, hit)
            ));
            add_suspect(campaign, signature, found, &mut failures);
        } else if journal.restore(signature, &mut found) {
            let limit = Limit::new(
                options.stop,
                campaign.limit.left().into_iter().chain(options.shrink_time).min(),
            );
            let hidden =
                hidden_failures(campaign, (signature, hit, &mut found), &mut reducer, limit);
            add_suspect(campaign, signature, found, &mut failures);
            failures.extend(hidden);
        } else if !failures.is_empty() && deadline.is_some_and(Deadline::ends_shrinking) {
            // A test reports only its first failure in full.
            found.log = journal.log(signature);
            add_suspect(campaign, signature, found, &mut failures);
        } else {
            let share = campaign.limit.left().map(|left| left / waiting.max(1));
            waiting = waiting.saturating_sub(1);
            let limit =
                Limit::new(options.stop, share.into_iter().chain(options.shrink_time).min());
            let may_hide = Harsh::ALL
                .iter()
                .any(|it| hit.without(*it).is_some_and(|seed| seed != hit.seed))
                || Need::OtherRuns.beside(signature).is_some_and(|it| journal.log(&it).is_some());
            // On several threads, this seed may have been announced as the milder one of a later seed.
            let lacked = Harsh::ALL.into_iter().filter(|it| hit.without(*it) == Some(hit.seed));
            lacked.filter_map(|it| it.absent_from(signature)).for_each(|it| journal.withdraw(&it));
            let own =
                if may_hide && !options.fail_fast { limit.map(|time| time / 2) } else { limit };
            complete(campaign, (signature, hit), own, &mut found, |found| {
                record_and_reduce(campaign, (signature, hit), &mut reducer, own, found);
            });
            let hidden =
                hidden_failures(campaign, (signature, hit, &mut found), &mut reducer, limit);
            add_suspect(campaign, signature, found, &mut failures);
            failures.extend(hidden);
        }
    }
    rank(campaign.scenario, &mut failures, |found| found);
    (failures, known)
}

/// The run of a failure's first log with its clues, if that has confirmed its lowest seed. It saves two runs of programs. Those of
/// state machines are cheap, and are another chance to find nondeterminism.
fn logged(
    campaign: &Campaign<'_>,
    world: &dyn AnyWorld,
    signature: &Signature,
    hit: &Hit,
) -> Option<Confirmed> {
    campaign.scenario.isolation()?;
    let (run_time, log) =
        (campaign.journal.run_time(signature)?, campaign.journal.read(world, signature)?);
    let is_same = (log.seed, log.expected.chain) == (hit.seed, hit.chain)
        && log.signature() == without_need(signature);
    let clues = campaign.journal.take_clues(signature, &log);
    let run = FailingRun { seed: log.seed, plan: log.deviations };
    is_same.then_some(Confirmed { clues, ..Confirmed::new(run, log.expected.event, run_time) })
}

/// Adds a failure, with a suspected need only if its log proves that.
fn add_suspect(
    campaign: &Campaign<'_>,
    signature: &Signature,
    mut found: Found,
    failures: &mut Vec<Found>,
) {
    let is_proven = || {
        let world = &*campaign.scenario.world(false);
        let log = world.read(&RawLog::open(found.log.as_ref()?).ok()?).ok()?;
        cancel::catch(|| proves_need(world, &log))
    };
    let is_suspect =
        Need::of(signature) == Some(Need::Forgotten) && found.property != NOT_DETERMINISTIC;
    if is_suspect && is_proven() != Some(true) {
        found.signature = without_need(signature).to_string();
        // The log without a forgotten connection stays, since that fault hides other bugs.
        if let Some(plain) = failures.iter_mut().find(|it| it.signature == found.signature) {
            return plain.count += found.count;
        }
    }
    add(failures, found);
}

/// Adds a failure. It joins another if its signature has changed: all that are not deterministic become one, since
/// they may fail in another way in each run.
fn add(failures: &mut Vec<Found>, found: Found) {
    let same = |other: &&mut Found| other.signature == found.signature;
    let Some(other) = failures.iter_mut().find(same) else { return failures.push(found) };
    let count = other.count + found.count;
    if found.seed < other.seed {
        *other = found;
    }
    other.count = count;
}

/// Records the lowest seed of a failure, shrinks it and writes its log.
pub(super) fn record_and_reduce(
    campaign: &Campaign<'_>,
    (signature, hit): (&Signature, &Hit),
    reducer: &mut Reducer<'_>,
    limit: Limit,
    found: &mut Found,
) {
    let Campaign { scenario, options, ref journal, .. } = *campaign;
    if signature.property == NOT_DETERMINISTIC {
        return not_deterministic(scenario, options, hit, found);
    }
    if hit.fatal.is_some() {
        return journal.finish_fatal(signature, hit, found);
    }
    // Faults get simpler within the bounds of the scenario, also if those of the seed went beyond.
    let within_bounds = &*scenario.scenario().world(false);
    let is_small = campaign.is_small(signature, hit);
    if let Some(first) = logged(campaign, within_bounds, signature, hit) {
        let first = Confirmed { is_small, ..first };
        return reducer.reduce(within_bounds, signature, (first, &hit.others), limit, found);
    }
    let (world, watch) = (&*options.world(scenario), Stopwatch::start());
    let recorded = hit.record(world);
    let replayed = world.replay(found.seed, &recorded.deviations, u64::MAX).outcome;
    let same = |Outcome { failure, chain: again, .. }: &Outcome| {
        let failed =
            failure.as_ref().is_some_and(|failure| failure.signature() == without_need(signature));
        failed && *again == hit.chain
    };
    if !same(&recorded.outcome) || !replayed.is_same_run(&recorded.outcome) {
        // A replay skips the code that chooses faults, so it lacks a panic in that code.
        if signature.property == NO_INTERNAL_PANIC {
            let flags = flags_for(campaign, hit);
            return found.trouble =
                Some(format!("there is no log, since only the search panics; {flags} repeats it"));
        }
        found.detail =
            format!("a second run of this seed differs; the first violated: {signature}");
        return not_deterministic(scenario, options, hit, found);
    }
    let plan = world.to_json(&recorded.deviations).and_then(|plan| within_bounds.of_json(&plan));
    let (world, plan) = match plan {
        Ok(plan) => (within_bounds, plan),
        Err(error) => {
            return found.trouble = Some(format!("its requests cannot be read again: {error}"));
        }
    };
    let run = FailingRun { seed: found.seed, plan };
    let first =
        Confirmed { is_small, ..Confirmed::new(run, recorded.outcome.events, watch.elapsed() / 2) };
    reducer.reduce(world, signature, (first, &hit.others), limit, found);
}

/// Number of runs in which the first step that differs is looked for.
const TRIES: u32 = 8;

/// Reports a failure that may not happen again, with the first step in which two runs of its seed differ.
fn not_deterministic(scenario: Tested<'_>, options: &Options, hit: &Hit, found: &mut Found) {
    NOT_DETERMINISTIC.clone_into(&mut found.property);
    NOT_DETERMINISTIC.clone_into(&mut found.signature);
    let (world, view) = (&*options.world(scenario), &View::Transcript(options.beyond));
    let transcript = || world.runs().execute(&hit.spec(world).borrowed(), view).transcript();
    found.difference = first_difference_of(TRIES, &transcript);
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
