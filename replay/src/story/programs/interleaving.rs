//! Tells a failure that consists of preemptions: as a race, or as a stall that it needs.

use std::time::Duration;

use stormglass_simulator::Deviation;
use stormglass_simulator::internal::strategy::Strategy;
use stormglass_simulator::internal::{Gravity, SourceLine, ThreadAction};

use super::lanes::side_by_side;
use crate::dynamic::runs::Until;
use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::story::similar_runs::SimilarRuns;
use crate::story::stored::threads;
use crate::text::escape::shown;
use crate::text::wrap::shortened;
use crate::trace::entries::{NotedThread, Trace};

/// Most characters of the failure in the last line.
const LONGEST_FAILURE: usize = 80;
const MILLISECOND: Duration = Duration::from_millis(1);

/// The order of threads that a failure needs.
#[derive(Clone, Debug)]
pub struct Interleaving {
    /// The longest hold, if threads that only give way do not cause the failure.
    pub stall: Option<Duration>,
    /// The user's line of that hold, or else of the first preemption.
    pub line: Option<SourceLine>,
    /// The verdict and its place in a few words.
    pub title: String,
    /// The actions of the threads side by side, and then the failure.
    pub lines: Vec<String>,
}

impl Interleaving {
    /// `None` if the run has other faults than small ones inside of programs, or if no more runs are allowed. The caller
    /// has seen that the run needs a fault.
    pub(crate) fn of(
        trace: &Trace,
        (plan, strategy): (&[Deviation], &Strategy),
        runs: &mut SimilarRuns<'_>,
    ) -> Option<Interleaving> {
        let is_small = |(deviation, gravity): (&Deviation, &Option<Gravity>)| match gravity {
            Some(Gravity::Noise(_)) => matches!(deviation, Deviation::Site(_)),
            other => other.is_none(),
        };
        plan.iter().zip(&trace.gravities).all(is_small).then_some(())?;
        let stops = Vec::from_iter(
            trace
                .threads
                .iter()
                .filter_map(|noted| Some((noted, strategy.length_of_hold(&noted.deviation()?)))),
        );
        let (longest, hold) = *stops.iter().rev().max_by_key(|(_, hold)| *hold)?;
        let others = Vec::from_iter(plan.iter().filter(|it| !strategy.is_preemption(it)).cloned());
        if others.iter().any(|it| strategy.is_fault(it)) && runs.fails_with(&others)? {
            return None;
        }
        let switches = strategy.with_switches(plan);
        let stall = match hold {
            Some(_) if switches != plan && runs.fails_with(&switches)? => None,
            hold => hold,
        };
        let (noted, verdict) = match stall {
            None => (stops[0].0, "a race".to_owned()),
            Some(stall) => {
                let bound = if is_shortest(stall, (plan, strategy), runs) { "" } else { "up to " };
                (longest, format!("needs a stall of {bound}{} ms", stall.as_millis()))
            }
        };
        let (mut lines, line) = (side_by_side(trace), noted.note.line.clone());
        lines.extend(failure(trace));
        lines.extend(stall.map(|_| remedy(trace).to_owned()));
        Some(Interleaving {
            stall,
            line,
            title: shown(&format!("{verdict} {}", place(noted))),
            lines,
        })
    }

    /// Its item among the steps of a summary.
    pub(crate) fn item(&self, trace: &Trace) -> String {
        let first = trace.numbers().find(|it| trace.entry(*it).is_small_fault);
        threads(trace, first.unwrap_or(trace.forgotten), &self.title, &self.lines)
    }
}

/// True if the run passes when its longest holds are a millisecond shorter.
fn is_shortest(
    longest: Duration,
    (plan, strategy): (&[Deviation], &Strategy),
    runs: &mut SimilarRuns<'_>,
) -> bool {
    let shorten = |deviation: &Deviation| match strategy.length_of_hold(deviation) == Some(longest)
    {
        true => strategy.with_length(deviation, longest - MILLISECOND),
        false => Some(deviation.clone()),
    };
    runs.fails_with(&Vec::from_iter(plan.iter().filter_map(shorten))) == Some(false)
}

fn place(NotedThread { note, .. }: &NotedThread) -> String {
    match (&note.line, &note.kind) {
        (Some(line), _) => format!("in {line}"),
        (None, ThreadAction::Stops { place, .. }) => match &note.start {
            Some(start) => format!("{place}, in the thread of {start}"),
            None => place.clone(),
        },
        (None, _) => String::new(),
    }
}

fn failure(trace: &Trace) -> Option<String> {
    let violation = trace.violation.as_ref()?;
    let detail = violation.detail.first().filter(|it| !it.is_empty());
    Some(format!("then: {}", shortened(detail.unwrap_or(&violation.signature), LONGEST_FAILURE)))
}

fn remedy(trace: &Trace) -> &'static str {
    match trace.of_manifest {
        true => "To rule such runs out, set a lower `longest_stall` in [faults].",
        false => "To rule such runs out, call `longest_stall` on the scenario with a shorter time.",
    }
}

impl dyn AnyWorld + '_ {
    /// The facts behind the threads in the summary of a log, from up to four runs.
    #[doc(hidden)]
    pub fn interleaving_of(&self, log: &Log) -> Option<Interleaving> {
        let strategy = self.scenario().hooks().strategy()?;
        let traced = self.trace(log.seed, &log.deviations, Until::END, None);
        let mut runs = SimilarRuns::new(self, log, &traced.replayed.outcome)?;
        Interleaving::of(&traced.trace, (&log.deviations, strategy), &mut runs)
    }
}
