//! The search of a campaign: gives the sweep and the seeds their turns, writes the checkpoints, and decides the end.

use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use stormglass_simulator::internal::cancel;

use super::context::Campaign;
use super::progress::{Done, Progress};
use super::seeds::{BLOCK, SHORT_BLOCK, Stage};
use super::sweep::Sweeper;
use crate::clock::Stopwatch;
use crate::results::{End, Searched, Share};

/// A search that took less than this is not worth a checkpoint when it ends.
const SHORT: Duration = Duration::from_secs(1);

/// Runs the seeds that the journal does not have yet. Keeps the outcomes of the `compared` ones for a second run.
/// Calls `stalled` with a seed that has been running in this process for longer than the limit of a step.
pub(crate) fn search(
    campaign: &Campaign<'_>,
    compared: &Range<u64>,
    stalled: &dyn Fn(u64),
) -> Searched {
    let Campaign { scenario, options, ref journal, deadline, .. } = *campaign;
    let mut searched = journal.searched();
    if searched.end.is_some() {
        return searched;
    }
    let (watch, earlier) = (Stopwatch::start(), searched.part.elapsed);
    // Only this thread can abandon the command.
    cancel::catch(|| scenario.profile());
    let mut sweeper = cancel::catch(|| Sweeper::of(campaign, searched.swept.clone())).flatten();
    searched.swept = sweeper.as_ref().map(Sweeper::results).or(searched.swept);
    let next = AtomicU64::new(searched.next);
    let done = Done::new(scenario.name(), options, &searched);
    let mut progress = Progress::new(&done, earlier, scenario.begin_phase("searches"));
    // Once a thread has left a block unfinished, all have to end.
    let ended = Arc::new(OnceLock::new());
    let over = || {
        let late = |limit| earlier + watch.elapsed() >= limit;
        // A test ends at the first step that never returns: each may take twice the limit.
        let fatal = deadline.is_some() && done.fatal.load(Ordering::Relaxed);
        let ends_early =
            options.stopped() || done.runs_away() || done.fails_fast() || cancel::is_due();
        if fatal || ends_early || campaign.ends_search() || done.search_time().is_some_and(late) {
            ended.get_or_init(Stopwatch::start);
        }
        ended.get().is_some()
    };
    loop {
        let (done, next, over) = (&done, &next, &over);
        let mut stage = Stage { campaign, compared, done, next, block: BLOCK, over, ended: &ended };
        let (mut length, mut sweeps) = (options.checkpoint, false);
        if let Some(sweeper) = sweeper.as_mut().filter(|it| !it.is_done()) {
            let (turn, began, made) =
                (sweeper.next_turn(campaign.limit.left()), Stopwatch::start(), sweeper.made());
            stage.run((&mut progress, stalled), Some(turn), &|pause, under_way| {
                sweeper.work(&stage, pause, under_way);
                Share::default()
            });
            searched.swept = Some(sweeper.end_turn(began));
            searched.part.elapsed = earlier + watch.elapsed();
            journal.advance(searched.clone());
            // If no process can be started, a further turn would be in vain.
            sweeps = !sweeper.is_done() && sweeper.made() > made;
            length = sweeps.then_some(turn).or(length);
            stage.block = if sweeps { SHORT_BLOCK } else { BLOCK };
        }
        if !over() && searched.next < options.seeds.end {
            let work = |pause: &_, under_way: &_| stage.work_in_test(pause, under_way);
            searched.part.share.merge(stage.run((&mut progress, stalled), length, &work));
        }
        searched.next = next.load(Ordering::Relaxed);
        searched.part.elapsed = earlier + watch.elapsed();
        if over() || searched.next >= options.seeds.end && !sweeps {
            break;
        }
        journal.advance(searched.clone());
    }
    progress.finish();
    sweeper.iter().filter(|_| !options.stopped()).for_each(Sweeper::keep);
    let wanted = options.seeds.end - options.seeds.start;
    let end = match searched.part.share.seeds < wanted {
        true if options.stopped() || done.fails_fast() => End::Interrupted,
        true if done.runs_away() => End::Early,
        _ if options.stopped() && sweeper.is_some_and(|it| !it.is_done()) => End::Interrupted,
        _ => End::Whole,
    };
    searched.end = Some(end);
    if end != End::Interrupted && searched.part.elapsed >= SHORT {
        journal.advance(searched.clone());
    }
    searched
}
