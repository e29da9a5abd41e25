//! The line of a report that says how complete its sweep is.

use std::fmt::{self, Formatter};

use stormglass_simulator::Tally;
use stormglass_simulator::internal::CounterKind;

use super::data::{Found, Report};
use super::scope::SweptShare;
use crate::needs::Need;
use crate::results::SweptPart;
use crate::words::{counted, rounded};

impl Report {
    pub(super) fn of_sweep(&self, name: &str) -> Tally {
        self.tally(&CounterKind::Sweep(name).to_string())
    }

    fn of_swept_failure(&self, found: &Found) -> Tally {
        self.tally(&CounterKind::SweptFailure(&found.signature).to_string())
    }

    /// Number of the runs of its sweep.
    pub fn swept_runs(&self) -> u64 {
        self.of_sweep("runs").total
    }

    /// Number of the swept runs with a failure. If there is one, the log is that of the first.
    pub fn swept_failures(&self, found: &Found) -> u64 {
        self.of_swept_failure(found).total
    }

    /// True if only runs beyond the complete sweep have a failure.
    pub(crate) fn is_only_sampled(&self, found: &Found) -> bool {
        self.of_sweep(&format!("{}{}", SweptPart::MISSED, found.signature)).total > 0
    }

    /// The runs that have a failure, as in `2 swept runs and 1 of 20 seeds`.
    #[doc(hidden)]
    pub fn extent(&self, found: &Found) -> String {
        let seeds = |count| format!("{count} of {} seeds", self.seeds_run);
        match self.of_swept_failure(found) {
            _ if self.needs_no_fault(found) && !self.fails_without_faults() => {
                "the run without faults".to_owned()
            }
            _ if let Some(Need::OtherOperators | Need::OtherRuns) =
                Need::of_printed(&found.signature) =>
            {
                "one of the runs that fail this check".to_owned()
            }
            Tally { total: 0, .. } => seeds(found.count),
            Tally { total, runs: 0, .. } => counted(total, "swept run"),
            Tally { total, runs, .. } => {
                format!("{} and {}", counted(total, "swept run"), seeds(runs))
            }
        }
    }

    pub(super) fn swept_share(&self) -> Option<SweptShare> {
        let [_, unlisted, _, _, runs, left, ..] =
            SweptPart::FIGURES.map(|name| self.of_sweep(name).total);
        (runs + left > 0).then_some(SweptShare { runs, left, complete: unlisted + left == 0 })
    }

    /// The lines of its [scope](Report::scope) with all names, and the line of its sweep.
    #[doc(hidden)]
    pub fn whole_scope(&self) -> String {
        format!("{:#}{}", self.scope(), fmt::from_fn(|out| self.write_sweep(out)))
    }

    pub(super) fn write_sweep(&self, out: &mut Formatter<'_>) -> fmt::Result {
        if self.reduced_requests().next().is_some() {
            return self.write_reduction(out);
        }
        let [requests, unlisted, steps, broken, made, left, idle, millis, earlier] =
            SweptPart::FIGURES.map(|name| self.of_sweep(name).total);
        let (all, runs) = (counted(steps, "step"), counted(made, "run"));
        let owner = match requests {
            0 => "a run without faults".to_owned(),
            _ => counted(requests, "request"),
        };
        let runs = if earlier > 0 { format!("{runs} ({earlier} in earlier nights)") } else { runs };
        let runs =
            if idle > 0 { format!("{runs}, with {}", counted(idle, "idle fault")) } else { runs };
        let time = rounded(millis as f64 / 1e3 / made.max(1) as f64 * left as f64);
        match (made, steps, left) {
            (0, ..) => Ok(()),
            (.., 0) if unlisted > 0 => writeln!(
                out,
                "  sweep: {all} of {owner} had all their faults: {runs}; INCOMPLETE, since {} without \
                 faults failed, or had too many steps or too little time",
                counted(unlisted, "run")
            ),
            (_, 0, 0) if self.of_sweep(SweptPart::PLACES[0]).total > 0 => {
                writeln!(out, "  sweep: {runs}")
            }
            (_, 0, 0) => writeln!(out, "  sweep: no step of {owner} can have a fault"),
            (_, 0, _) => writeln!(out, "  sweep: the steps of {owner} are not listed yet"),
            (.., 0) => writeln!(
                out,
                "  sweep: each of the {all} of {owner} was broken in each way: {runs}"
            ),
            _ => writeln!(
                out,
                "  sweep: {broken} of the {all} of {owner} had all their faults: {runs}; {left} more would \
                 take about {time}"
            ),
        }?;
        if let steps @ 1.. = self.of_sweep(SweptPart::DISCOVERED).total {
            let steps = counted(steps, "further step");
            writeln!(out, "    some of these runs sample {steps} that only seeds reach")?;
        }
        if let steps @ 1.. = self.of_sweep(SweptPart::HELD).total {
            let steps = counted(steps, "step");
            writeln!(
                out,
                "    some runs hold a thread under load, at a sample of {steps} on locks, clocks and files"
            )?;
        }
        if let tests @ 1.. = self.of_sweep(SweptPart::STRESS_TESTS).total {
            let tests = counted(tests, "stress test");
            writeln!(
                out,
                "    these runs include {tests}, with random requests, operators and faults"
            )?;
        }
        if let runs @ 1.. = self.of_sweep(SweptPart::WITH_CANCELLATIONS).total {
            let runs = counted(runs, "run");
            writeln!(
                out,
                "    in {runs}, clients give up within most calls of one kind of request"
            )?;
        }
        self.write_places(out)
    }

    /// The line of the sweep of schedules.
    fn write_places(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let [passed, tried, shared, tried_shared] =
            SweptPart::PLACES.map(|name| self.of_sweep(name).total);
        let places = counted(passed, "place");
        match (passed, shared) {
            (0, _) => Ok(()),
            (_, 1..) if tried < passed => writeln!(
                out,
                "    threads were switched at {tried} of the {places} that they pass, and at {tried_shared} of the \
                 {shared} that may touch shared data"
            ),
            _ => {
                writeln!(out, "    threads were switched at {tried} of the {places} that they pass")
            }
        }
    }
}
