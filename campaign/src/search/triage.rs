//! Sorts the failures of a search: known ones are counted, and the others are recorded and handed to the reducer.

use std::collections::BTreeMap;

use stormglass_replay::internal::View;
use stormglass_replay::{AnyWorld, RawLog, without_copy, write_new};
use stormglass_simulator::internal::{Excuse, cancel};
use stormglass_simulator::{
    NO_INTERNAL_PANIC, NOT_DETERMINISTIC, Outcome, Signature, first_difference_of,
};

use super::context::Campaign;
use super::deadline::Deadline;
use super::journal::{Journal, MOST_SHRUNK};
use super::other_cause::run_with_other_operators;
use super::ranking::rank;
use super::reducer::{Confirmed, Reducer};
use crate::clock::Stopwatch;
use crate::limit::Limit;
use crate::needs::{Harsh, Need, forgets, proves_need, without_need};
use crate::options::Options;
use crate::progress::note;
use crate::report::Found;
use crate::results::Hit;
use crate::shrink::FailingRun;
use crate::tested::Tested;
use crate::worker::{Launch, picture_of};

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
            let may_hide =
                Harsh::ALL.iter().any(|it| hit.without(*it).is_some_and(|seed| seed != hit.seed));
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

/// Lets `reduce` write the log of a failure within a limit, and writes its page. A failure that the command explains gets
/// its explanation instead, before the next failure takes the time that is left.
pub(super) fn complete(
    campaign: &Campaign<'_>,
    (signature, hit): (&Signature, &Hit),
    limit: Limit,
    found: &mut Found,
    reduce: impl FnOnce(&mut Found),
) {
    let finished = limit.scope().run(|| {
        cancel::check();
        reduce(found);
        if campaign.extras.has_pages && !campaign.explains(signature) && !campaign.options.stopped()
        {
            cancel::catch(|| write_page(campaign.scenario, found));
        }
    });
    if finished.is_none() {
        leave_unshrunk(campaign, (signature, hit), found);
    }
    if campaign.extras.diagnoser.is_some() && found.shrunk.is_some() {
        campaign.scenario.begin_phase("explains the finding");
        campaign.diagnose(signature, found.log.as_deref());
    }
}

/// The further runs of a failure that need ever milder faults, or else other operators. They no longer count for the first one.
fn hidden_failures(
    campaign: &Campaign<'_>,
    (signature, hit, first): (&Signature, &Hit, &mut Found),
    reducer: &mut Reducer<'_>,
    limit: Limit,
) -> Vec<Found> {
    let mut hidden = Vec::new();
    for faults in Harsh::ALL {
        let mildest = hidden.last().unwrap_or(&*first);
        hidden.extend(hidden_failure(
            campaign,
            (signature, hit),
            (mildest, faults),
            reducer,
            limit,
        ));
    }
    if hidden.is_empty() {
        hidden.extend(failure_of_other_operators(
            campaign,
            (signature, hit, first),
            reducer,
            limit,
        ));
    }
    first.count -= hidden.len() as u64;
    hidden
}

/// If the mildest log of an expensive failure has one of these faults, shrinks a further seed that [needs none](crate::needs).
fn hidden_failure(
    campaign: &Campaign<'_>,
    (signature, hit): (&Signature, &Hit),
    (mildest, faults): (&Found, Harsh),
    reducer: &mut Reducer<'_>,
    limit: Limit,
) -> Option<Found> {
    let Campaign { scenario, options, ref journal, .. } = *campaign;
    let hidden = faults.absent_from(signature)?;
    if options.fail_fast || options.known.contains(&hidden) || !scenario.hooks().is_expensive() {
        return None;
    }
    let world = &*options.world(scenario);
    let log = world.read(&RawLog::open(mildest.log.as_ref()?).ok()?).ok()?;
    if Harsh::ALL.into_iter().find(|it| it.is_in(world, &log.deviations)) != Some(faults) {
        journal.withdraw(&hidden);
        return None;
    }
    let is_shrunk = is_shrunk(mildest, options);
    let seeds =
        hit.without(faults).into_iter().chain(hit.others.iter().copied().filter(|_| is_shrunk));
    let seeds = seeds.filter(|seed| ![hit.seed, mildest.seed].contains(seed));
    let attempt = |seed: u64| {
        let mut plan = world.record(seed, None).deviations;
        plan.retain(|it| !faults.includes(world, it) && !forgets(world, it));
        let watch = Stopwatch::start();
        let Outcome { failure, events, .. } = world.replay(seed, &plan, u64::MAX).outcome;
        let detail = failure.filter(|it| it.signature() == *signature)?.violation.detail;
        let run = Confirmed::new(FailingRun { seed, plan }, events, watch.elapsed());
        Some((run, Found::new(&hidden, detail, seed, 1)))
    };
    let (run, found) = match logged_run(journal, world, &hidden) {
        Some(logged) if Some(logged.1.seed) == hit.without(faults) => logged,
        later => limit.scope().run(|| seeds.into_iter().find_map(attempt)).flatten().or(later)?,
    };
    Some(reduce_hidden((campaign, world), (&hidden, run, found), reducer, limit))
}

/// If the shrunk log of an expensive failure needs an operator, shrinks a further run that fails without that operator.
fn failure_of_other_operators(
    campaign: &Campaign<'_>,
    (signature, hit, first): (&Signature, &Hit, &Found),
    reducer: &mut Reducer<'_>,
    limit: Limit,
) -> Option<Found> {
    let Campaign { scenario, options, ref journal, .. } = *campaign;
    let other = Need::of(signature).is_none().then(|| Need::OtherOperators.added_to(signature))?;
    let is_wanted = !options.fail_fast && !options.known.contains(&other);
    (is_wanted && scenario.hooks().is_expensive()).then_some(())?;
    let world = &*options.world(scenario);
    let search = || {
        let path = first.log.as_ref().filter(|_| is_shrunk(first, options))?;
        let log = world.read(&RawLog::open(path).ok()?).ok()?;
        let (run, detail) = run_with_other_operators(world, (signature, hit), &log)?;
        let found = Found::new(&other, detail, run.run.seed, 1);
        Some((run, found))
    };
    let (run, found) =
        logged_run(journal, world, &other).or_else(|| limit.scope().run(search)?)?;
    Some(reduce_hidden((campaign, world), (&other, run, found), reducer, limit))
}

/// The run and the failure of the log that the campaign has already written for a signature.
fn logged_run(
    journal: &Journal<'_>,
    world: &dyn AnyWorld,
    signature: &Signature,
) -> Option<(Confirmed, Found)> {
    let log = journal.read(world, signature)?;
    let run_time = journal.run_time(signature).unwrap_or_default();
    let run = FailingRun { seed: log.seed, plan: log.deviations };
    let found = Found::new(signature, log.expected.detail, log.seed, 1);
    Some((Confirmed::new(run, log.expected.event, run_time), found))
}

/// True if no limit has ended the shrinking of a failure.
fn is_shrunk(found: &Found, options: &Options) -> bool {
    found.trouble.is_none() && found.shrunk.is_some_and(|it| it.attempts < options.shrink_attempts)
}

/// Shrinks the run of a failure with a longer signature, unless the campaign has done that before it was resumed.
fn reduce_hidden(
    (campaign, world): (&Campaign<'_>, &dyn AnyWorld),
    (signature, run, mut found): (&Signature, Confirmed, Found),
    reducer: &mut Reducer<'_>,
    limit: Limit,
) -> Found {
    if !campaign.journal.restore(signature, &mut found) {
        let own = Hit::new(found.seed, 0, String::new());
        complete(campaign, (signature, &own), limit, &mut found, |found| {
            reducer.reduce(world, signature, (run, &[]), limit, found)
        });
    }
    found
}

/// The flags of a short campaign that finds a failure again.
fn flags_for(campaign: &Campaign<'_>, hit: &Hit) -> String {
    let swept = campaign.journal.searched().part.swept;
    hit.flags(swept.map_or(campaign.options.seeds.start, |it| it.first_seed))
}

/// Completes a failure whose runs were cancelled.
fn leave_unshrunk(
    campaign: &Campaign<'_>,
    (signature, hit): (&Signature, &Hit),
    found: &mut Found,
) {
    let cause = if campaign.options.stopped() { "the interrupt" } else { "the time limit" };
    found.log = campaign.journal.log(signature);
    if found.log.is_some() && campaign.journal.is_settled(signature) {
        return;
    }
    found.trouble = Some(match found.log {
        Some(_) => format!("not shrunk: {cause} came first"),
        None => {
            format!("there is no log: {cause} came first; {} writes it", flags_for(campaign, hit))
        }
    });
}

/// Writes a page beside the log of a failure. A run that cannot be repeated has none.
fn write_page(scenario: Tested<'_>, found: &Found) {
    let Some(log) = &found.log else { return };
    scenario.begin_phase("writes the page");
    let Ok(picture) = picture_of(scenario, log, found.summary.as_ref(), Launch::of_command())
    else {
        return;
    };
    let page = log.with_extension("html");
    match write_new(&page, picture.html().as_bytes()) {
        Ok(written) => drop(without_copy(&page, written)),
        Err(error) => note(&error.to_string()),
    }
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
