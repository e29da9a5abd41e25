//! The search of a campaign: lets the threads work from one checkpoint to the next, and decides the end.

use std::collections::BTreeMap;
use std::mem::take;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use stormglass_simulator::Signature;
use stormglass_simulator::internal::cancel;

use super::context::Campaign;
use super::journal::Journal;
use super::kept::Cache;
use super::nights::KeptSweep;
use super::progress::{Done, Progress};
use super::searchers::Searchers;
use super::seeds::Stage;
use super::split::Split;
use crate::clock::Stopwatch;
use crate::results::{End, Hit, Searched};

/// A search that took less than this is not worth a checkpoint when it ends.
const SHORT: Duration = Duration::from_secs(1);

/// Runs the seeds that the journal does not have yet. Keeps the outcomes of the `compared` ones for a second run.
/// Calls `stalled` with a seed that has been running in this process for longer than the limit of a step.
pub(crate) fn search(
    campaign: &Campaign<'_>,
    compared: &Range<u64>,
    stalled: &dyn Fn(u64),
) -> Searched {
    let Campaign { scenario, options, ref journal, .. } = *campaign;
    let mut searched = journal.searched();
    if searched.end.is_some() {
        return searched;
    }
    let (watch, earlier) = (Stopwatch::start(), searched.part.elapsed);
    let earlier_hits = searched.part.hits();
    // Only this thread can abandon the command.
    cancel::catch(|| scenario.hooks().profile());
    let (searchers, kept) = cancel::catch(|| searchers_of(campaign, &searched)).flatten().unzip();
    let results =
        || searchers.as_ref().map(|it| it.lock().unwrap_or_else(PoisonError::into_inner).results());
    searched.part.swept = results().or(searched.part.swept);
    let next = AtomicU64::new(searched.next);
    let done = Done::new(scenario.name(), options, &searched);
    done.settled.store(journal.count_settled(), Ordering::Relaxed);
    let mut progress = Progress::new(&done, earlier, scenario.begin_phase("searches"));
    // Once a thread has left a block unfinished, all have to end.
    let ended = Arc::new(OnceLock::new());
    let over = || {
        if must_end(campaign, &done, earlier + watch.elapsed()) {
            ended.get_or_init(Stopwatch::start);
        }
        ended.get().is_some()
    };
    let (done, next, over, has_given_up) = (&done, &next, &over, &AtomicBool::new(false));
    let (searchers, waiting) = (searchers.as_ref(), &Mutex::default());
    let stage = Stage {
        campaign,
        compared,
        done,
        next,
        searchers,
        waiting,
        has_given_up,
        over,
        ended: &ended,
    };
    let update = |searched: &mut Searched| {
        searched.part.swept = results().or(searched.part.swept.take());
        searched.part.elapsed = earlier + watch.elapsed();
    };
    let has_work = || {
        let has_runs = || next.load(Ordering::Relaxed) < options.seeds.end || stage.is_searching();
        !over() && !stage.awaits_scripts() && has_runs()
    };
    while has_work() {
        // A checkpoint covers a whole number of seeds. The runs of searchers need no pause.
        let share = stage.run((&mut progress, stalled), &mut || {
            let has_taken_seeds = next.load(Ordering::Relaxed) > searched.next;
            if !has_taken_seeds && searchers.is_some() {
                update(&mut searched);
                journal.advance(searched.clone());
            }
            has_taken_seeds || searchers.is_none()
        });
        searched.part.share.merge(share);
        searched.next = next.load(Ordering::Relaxed);
        update(&mut searched);
        if has_work() {
            journal.advance(searched.clone());
        }
    }
    progress.finish();
    if matches!(campaign.extras.split, Split::Second(_)) && !stage.is_searching() {
        reopen_overtaken(journal, &earlier_hits, &searched);
    }
    finish(&stage, kept.flatten(), searched)
}

/// True if a search must end, now that it has taken this time.
fn must_end(campaign: &Campaign<'_>, done: &Done<'_>, elapsed: Duration) -> bool {
    let options = campaign.options;
    let is_late = |time: Duration| {
        // The clock of the campaign has also run while the system has started.
        let reserve = options.time_limit.map(|limit| limit - time);
        elapsed >= time || campaign.limit.left() < reserve
    };
    // A test ends at the first step that never returns: each may take twice the limit.
    let fatal = campaign.deadline.is_some() && done.fatal.load(Ordering::Relaxed);
    let ends_early = options.stopped() || done.runs_away() || done.fails_fast() || cancel::is_due();
    fatal || ends_early || campaign.ends_search() || done.search_time().is_some_and(is_late)
}

/// Lets the failures be shrunk again whose first run is now a script. So a campaign has the same logs with and without a split.
fn reopen_overtaken(
    journal: &Journal<'_>,
    earlier: &BTreeMap<Signature, Hit>,
    searched: &Searched,
) {
    for (signature, hit) in searched.part.hits() {
        if earlier.get(&signature).is_some_and(|it| it.chain != hit.chain) {
            journal.reopen(&signature);
        }
    }
}

/// Notes the end of a search, and stores its results.
fn finish(stage: &Stage<'_>, keeper: Option<Keeper<'_>>, mut searched: Searched) -> Searched {
    let Campaign { options, ref journal, .. } = *stage.campaign;
    match (keeper, stage.searchers, &searched.part.swept) {
        (Some(Keeper::Ledger(ledger)), _, Some(part)) if !options.stopped() => ledger.write(part),
        (Some(Keeper::Cache(cache)), Some(searchers), _) => {
            cache.write(&searchers.lock().unwrap_or_else(PoisonError::into_inner));
        }
        _ => {}
    }
    let end = end_of(stage, searched.part.share.seeds);
    if let Split::First(handover) = stage.campaign.extras.split
        && !(stage.over)()
        && let Some(mut searchers) = stage.searchers().filter(|it| it.awaits_scripts)
    {
        let (bases, changed_files) =
            (take(&mut searchers.bases), take(&mut searchers.changed_files));
        handover.leave_sweep(stage.campaign.limit, bases, changed_files);
        journal.advance(searched.clone());
        return Searched { end: Some(end), ..searched };
    }
    searched.end = Some(end);
    if end != End::Interrupted && searched.part.elapsed >= SHORT {
        journal.advance(searched.clone());
    } else {
        journal.keep_swept(searched.part.swept.clone());
    }
    searched
}

/// The way in which a search has ended after so many seeds.
fn end_of(stage @ Stage { campaign, done, has_given_up, .. }: &Stage<'_>, seeds: u64) -> End {
    let options = campaign.options;
    let has_runs_left = || stage.is_searching() || has_given_up.load(Ordering::Relaxed);
    match seeds < options.seeds.end - options.seeds.start {
        true if options.stopped() || done.fails_fast() => End::Interrupted,
        true if done.runs_away() => End::Early,
        _ if options.stopped() && has_runs_left() => End::Interrupted,
        _ => End::Whole,
    }
}

/// The place at which a sweep outlives its command.
enum Keeper<'c> {
    Ledger(KeptSweep),
    Cache(Cache<'c>),
}

/// The searchers of a campaign with their earlier results, and the place for their new ones.
fn searchers_of<'c>(
    campaign: &Campaign<'c>,
    searched: &Searched,
) -> Option<(Mutex<Searchers>, Option<Keeper<'c>>)> {
    let Campaign { scenario, options, extras, .. } = *campaign;
    let is_wanted = extras.swept_runs > 0 || searched.part.swept.is_some();
    scenario.hooks().strategy().filter(|it| is_wanted && it.workload.is_some())?;
    let resumed = searched.part.swept.clone().filter(|it| it.results.count() > 0);
    let read = |cache: &Option<Cache<'_>>| {
        cache.as_ref().filter(|_| !extras.sweeps_anew).map(Cache::read).unwrap_or_default()
    };
    if let Split::Second(handover) = extras.split {
        let ((mut bases, changed), cache) = (handover.take_sweep(), Cache::of(campaign));
        let (mut earlier, (kept, kept_bases)) = (resumed.unwrap_or_default(), read(&cache));
        earlier.results.merge(kept.results);
        earlier.scope.extend(kept.scope);
        // A type that is still listed here would get no entry with the whole study.
        earlier.skipped.retain(|it| kept.skipped.contains(it));
        for (request, kept) in kept_bases {
            let basis = bases.entry(request).or_default();
            basis.sources.extend(kept.sources);
            basis.scope.extend(kept.scope);
        }
        let mut searchers = Searchers::new(scenario, options, extras, earlier, &changed)?;
        searchers.bases = bases;
        return Some((searchers.into(), cache.map(Keeper::Cache)));
    }
    let (keeper, earlier, bases) = match (KeptSweep::of(campaign), resumed) {
        (Some(ledger), resumed) => {
            let earlier = resumed.or_else(|| ledger.read(options.progress));
            (Some(Keeper::Ledger(ledger)), earlier.unwrap_or_default(), Default::default())
        }
        // A checkpoint does not say which files its runs have read.
        (None, Some(resumed)) => (None, resumed, Default::default()),
        (None, None) => {
            let cache = Cache::of(campaign);
            let (earlier, bases) = read(&cache);
            (cache.map(Keeper::Cache), earlier, bases)
        }
    };
    let changed = match &keeper {
        Some(Keeper::Cache(_)) => Cache::changed_files(campaign),
        _ => Default::default(),
    };
    let mut searchers = Searchers::new(scenario, options, extras, earlier, &changed)?;
    searchers.bases = bases;
    Some((searchers.into(), keeper))
}
