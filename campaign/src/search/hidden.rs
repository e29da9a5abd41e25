//! Shrinks the further runs of a failure that may have [another cause](crate::needs).

use stormglass_replay::{AnyWorld, Log, RawLog};
use stormglass_simulator::Signature;

use super::completion::complete;
use super::context::Campaign;
use super::journal::Journal;
use super::other_cause::{failing, needs_more_than, run_of_other_kind, run_with_other_operators};
use super::reducer::{Confirmed, Reducer};
use crate::limit::Limit;
use crate::needs::{Harsh, Need, forgets};
use crate::options::Options;
use crate::report::Found;
use crate::results::Hit;
use crate::shrink::FailingRun;

/// The further runs of a failure that need ever milder faults, are of another kind, or else need other operators. They no longer count for the first one.
pub(super) fn hidden_failures(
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
    hidden.extend(failure_of_other_kind(campaign, (signature, hit, first), reducer, limit));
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
    campaign.wants_hidden(&hidden).then_some(())?;
    let world = &*options.world(scenario);
    let log = log_of(world, mildest)?;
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
        failing(world, FailingRun { seed, plan }, signature)
    };
    let run = match logged_run(journal, world, &hidden) {
        Some(logged) if Some(logged.0.run.seed) == hit.without(faults) => logged,
        later => limit.scope().run(|| seeds.into_iter().find_map(attempt)).flatten().or(later)?,
    };
    Some(reduce_hidden((campaign, world), (&hidden, run), reducer, limit))
}

/// If the shrunk log of an expensive failure needs an operator, shrinks a further run that fails without that operator.
fn failure_of_other_operators(
    campaign: &Campaign<'_>,
    (signature, hit, first): (&Signature, &Hit, &Found),
    reducer: &mut Reducer<'_>,
    limit: Limit,
) -> Option<Found> {
    let Campaign { scenario, options, ref journal, .. } = *campaign;
    let other = Need::OtherOperators.beside(signature)?;
    campaign.wants_hidden(&other).then_some(())?;
    let world = &*options.world(scenario);
    let search = || {
        let log = log_of(world, first).filter(|_| is_shrunk(first, options))?;
        run_with_other_operators(world, (signature, hit), &log)
    };
    let run = logged_run(journal, world, &other).or_else(|| limit.scope().run(search)?)?;
    Some(reduce_hidden((campaign, world), (&other, run), reducer, limit))
}

/// If a sample has shown an expensive failure, shrinks the run of another searcher.
fn failure_of_other_kind(
    campaign: &Campaign<'_>,
    (signature, hit, first): (&Signature, &Hit, &Found),
    reducer: &mut Reducer<'_>,
    limit: Limit,
) -> Option<Found> {
    let Campaign { scenario, options, ref journal, .. } = *campaign;
    let other = Need::OtherRuns.beside(signature).filter(|it| campaign.wants_hidden(it))?;
    hit.swept.as_ref()?;
    let world = &*options.world(scenario);
    let is_own = journal.read(world, &other).is_some_and(|it| it.expected.chain == hit.chain);
    let is_sample = hit.swept.as_ref().is_some_and(|it| it.proposal.is_sample);
    // If the time has ended before the first log was written anew, the other one is all that is left.
    if (is_own || !is_sample) && first.log.is_some() {
        journal.withdraw(&other);
    }
    let search = || {
        is_sample.then(|| limit.scope().run(|| run_of_other_kind(world, (signature, hit)))?)?
    };
    let run = logged_run(journal, world, &other).or_else(search)?;
    let found = reduce_hidden((campaign, world), (&other, run), reducer, limit);
    // Until the first log is shrunk, it may have any operator by chance.
    let logs =
        log_of(world, &found).zip(log_of(world, first).filter(|_| is_shrunk(first, options)));
    if logs.is_some_and(|(log, first)| !needs_more_than(world, &log, &first)) {
        journal.withdraw(&other);
        return None;
    }
    Some(found)
}

fn log_of(world: &dyn AnyWorld, found: &Found) -> Option<Log> {
    world.read(&RawLog::open(found.log.as_ref()?).ok()?).ok()
}

/// The run of the log that the campaign has already written for a signature, with its detail.
fn logged_run(
    journal: &Journal<'_>,
    world: &dyn AnyWorld,
    signature: &Signature,
) -> Option<(Confirmed, String)> {
    let log = journal.read(world, signature)?;
    let run_time = journal.run_time(signature).unwrap_or_default();
    let run = FailingRun { seed: log.seed, plan: log.deviations };
    Some((Confirmed::new(run, log.expected.event, run_time), log.expected.detail))
}

/// True if no limit has ended the shrinking of a failure.
fn is_shrunk(found: &Found, options: &Options) -> bool {
    found.trouble.is_none() && found.shrunk.is_some_and(|it| it.attempts < options.shrink_attempts)
}

/// Shrinks the run of a failure with a longer signature, unless the campaign has done that before it was resumed.
fn reduce_hidden(
    (campaign, world): (&Campaign<'_>, &dyn AnyWorld),
    (signature, (run, detail)): (&Signature, (Confirmed, String)),
    reducer: &mut Reducer<'_>,
    limit: Limit,
) -> Found {
    let mut found = Found::new(signature, detail, run.run.seed, 1);
    if !campaign.journal.restore(signature, &mut found) {
        let own = Hit::new(found.seed, 0, String::new());
        complete(campaign, (signature, &own), limit, &mut found, |found| {
            reducer.reduce(world, signature, (run, &[]), limit, found)
        });
    }
    found
}
