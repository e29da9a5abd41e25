//! Fits the outages of a plan into its fault phase, and moves its requests towards them.

use std::ops::Range;
use std::time::Duration;

use stormglass_machine::Rng;

use super::Strategy;
use crate::Deviation;
use crate::any::AnyScenario;

/// The unit of the times in plans.
pub const MILLISECOND: Duration = Duration::from_millis(1);

/// Requests that are at most so many latencies apart are a burst, and keep their distances.
const BURST: u32 = 4;

/// Outages of these lengths outlast the retries of most clients, which no run without faults shows.
pub(crate) const LONG: Range<Duration> = Duration::from_secs(5)..Duration::from_secs(15);

/// The time in which a deviation lets a node or a link do nothing.
fn outage(deviation: &mut Deviation) -> Option<Range<Duration>> {
    use Deviation::{Clog, Crash, Cut, FullDisk, Pause, Plane, Upgrade};
    let is_outage = matches!(
        deviation,
        Crash(_) | Cut(_) | Clog(_) | Pause(_) | Plane(_) | Upgrade(_) | FullDisk(_)
    );
    let at = deviation.at().filter(|_| is_outage)?;
    Some(at..at + *deviation.lasts_mut()?)
}

/// Shortens outages to their [room](Strategy::room) before `end`. Returns the earliest end that leaves them this room.
///
/// An outage that begins within the back-off from another one continues that.
pub(crate) fn fit_outages(plan: &mut [Deviation], strategy: &Strategy, end: Duration) -> Duration {
    let mut outages = Vec::from_iter(plan.iter_mut().filter_map(|it| Some((outage(it)?, it))));
    outages.sort_by_key(|(span, _)| span.start);
    let [mut since, mut retried, mut needed] = [Duration::ZERO; 3];
    for (span, deviation) in outages {
        if span.start > retried {
            since = span.start;
        }
        let room = (since + strategy.room(since, end)).saturating_sub(span.start);
        // Such a short one hardly ever meets a late retry.
        let brief = (strategy.slack / 8).min(end.saturating_sub(span.start));
        let lasts = whole_millis((span.end - span.start).min(room.max(brief)));
        deviation.lasts_mut().into_iter().for_each(|it| *it = lasts);
        let ends = span.start + lasts;
        retried = retried.max(ends + if lasts > brief { ends - since } else { lasts });
        needed = needed.max(ends).max(retried.saturating_sub(strategy.slack));
    }
    needed.min(end)
}

/// True unless the outages of a changed list exceed their [room](Strategy::room) by more than those of the original.
pub fn leaves_room(
    original: &[Deviation],
    changed: &[Deviation],
    scenario: &dyn AnyScenario,
) -> bool {
    let Some(strategy) = scenario.hooks().strategy().filter(|it| it.learns) else { return true };
    let total = |all: &mut [Deviation]| -> Duration {
        all.iter_mut().filter_map(outage).map(|span| whole_millis(span.end - span.start)).sum()
    };
    let excess = |all: &[Deviation]| {
        let mut fitted = all.to_vec();
        let before = total(&mut fitted);
        fit_outages(&mut fitted, strategy, Deviation::end_of_faults(all, &scenario.settings()));
        before - total(&mut fitted)
    };
    excess(changed) <= excess(original)
}

/// Rounds down, so that logs are easy to read.
pub fn whole_millis(span: Duration) -> Duration {
    Duration::from_millis(span.as_millis() as u64)
}

/// A time of a range in whole milliseconds from its start, or the start of an empty one.
pub fn time_in(rng: &mut Rng, range: &Range<Duration>) -> Duration {
    let width = range.end.saturating_sub(range.start).max(MILLISECOND);
    range.start + Duration::from_millis(rng.below(width.as_millis() as u64))
}

pub(crate) fn times_of_requests(plan: &mut [Deviation]) -> impl Iterator<Item = &mut Duration> {
    plan.iter_mut().filter_map(|deviation| match deviation {
        Deviation::Request { at, .. } => Some(at),
        _ => None,
    })
}

/// Moves two thirds of the requests of the fault phase to the outages: just before them, into them, and just
/// behind them. The order of all requests stays.
pub(crate) fn gather_requests(
    plan: &mut [Deviation],
    phase: &Range<Duration>,
    latency: Duration,
    rng: &mut Rng,
) {
    let mut windows = Vec::new();
    for Range { start, end } in plan.iter_mut().filter_map(outage) {
        // Some bugs need a request in flight, and others an idle system. Long outages mostly meet an idle one.
        let is_busy = rng.below(4) < if end - start < LONG.start { 3 } else { 1 };
        let before = start.saturating_sub(latency * 12).max(phase.start);
        windows.extend(is_busy.then_some(before..start));
        let first = start..end.min(start + latency * 20);
        windows.extend([first, start..end, end..end + latency * 20 + (end - start) / 2]);
    }
    if windows.is_empty() {
        return;
    }
    let mut requests =
        Vec::from_iter(times_of_requests(plan).filter(|at| (phase.start..=phase.end).contains(at)));
    requests.sort();
    rng.shuffle(&mut windows);
    let mut times = Vec::from_iter((0..requests.len()).map(|nth| {
        let window = if nth % 3 == 2 { phase } else { &windows[(nth - nth / 3) % windows.len()] };
        time_in(rng, &(window.start..window.end.min(phase.end)))
    }));
    times.sort_unstable();
    let (mut was, mut is) = (phase.start, phase.start);
    for (at, time) in requests.into_iter().zip(times) {
        let gap = *at - was;
        is = if gap <= latency * BURST { is + gap } else { time.max(is + MILLISECOND) }
            .min(phase.end);
        was = std::mem::replace(at, is);
    }
}

/// Moves the last requests that are planned for `begin` close to the `end` of the faults. Those of later checks stay.
pub(crate) fn hasten_last_requests(plan: &mut [Deviation], end: Duration, begin: Duration) {
    let saved = whole_millis(begin.saturating_sub(end) * 7 / 8);
    let first = times_of_requests(plan).filter(|at| (begin..begin + MILLISECOND).contains(at));
    first.for_each(|at| *at -= saved);
}
