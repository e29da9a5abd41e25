//! The gaps of a verdict: the places at which a search or a checker has given up.

use std::fmt;

use serde::Serialize;
use stormglass_simulator::GapKind;

use super::baseline::ONCE;
use super::data::Report;
use crate::results::End;
use crate::tested::Tested;
use crate::words::counted;

/// No campaign runs so many seeds. A range of this size only says where the seeds begin.
pub const OPEN_SEEDS: u64 = 1_000_000_000_000;

/// A part of a system that a test has not checked, although its verdict seems to cover it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Gap {
    /// The reason.
    pub kind: GapKind,
    /// A sentence for people, which continues "passed, but".
    pub text: String,
    /// The way to close the gap, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
}

impl Gap {
    /// An empty remedy stands for none.
    pub(crate) fn new(kind: GapKind, text: impl Into<String>, remedy: &str) -> Gap {
        Gap { kind, text: text.into(), remedy: (!remedy.is_empty()).then(|| remedy.to_owned()) }
    }

    /// The words that follow "but" in a verdict: the first gap, and the number of the others.
    #[doc(hidden)]
    pub fn first_of(gaps: &[Gap]) -> Option<String> {
        let (Gap { text, .. }, others) = gaps.split_first()?;
        Some(match others.len() as u64 {
            0 => text.clone(),
            others => format!("{text}; and {}", counted(others, "more gap")),
        })
    }
}

/// Its text with its remedy.
impl fmt::Display for Gap {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.text)?;
        self.remedy.iter().try_for_each(|remedy| write!(out, "; {remedy}"))
    }
}

impl Report {
    /// Stores a gap that the fields of the report do not show.
    pub(super) fn add_gap(&mut self, kind: GapKind, text: &str, remedy: &str) {
        self.facts.insert(kind.of(text, remedy).to_string(), ONCE);
    }

    /// Adds the gap of a search whose time has ended before the `wanted` number of seeds.
    pub(super) fn add_time_limit(&mut self, end: Option<End>, wanted: u64) {
        let text = match self.seeds_run {
            _ if end != Some(End::Whole) => return,
            0 => "no seed was run".to_owned(),
            run if run < wanted && wanted < OPEN_SEEDS => {
                format!("only {run} of {wanted} seeds were run")
            }
            _ => return,
        };
        self.add_gap(GapKind::Unfinished, &text, "raise the time limit");
    }

    /// Adds the gap of flows without a sweep. Seeds alone find few of their bugs.
    pub(super) fn add_missing_sweep(&mut self, scenario: Tested<'_>) {
        let workload = scenario.hooks().strategy().and_then(|it| it.workload.as_ref());
        let has_flows = workload.is_some_and(|workload| workload.is_self_contained);
        if has_flows && self.seeds_run > 0 && self.swept_share().is_none() && !self.beyond {
            let text = "only random faults have hit the flows";
            self.add_gap(GapKind::Unfinished, text, "add `--sweep all`");
        }
    }

    /// The gaps that its fields show. The text of the report has a line for each.
    pub(super) fn gaps_of_search(&self) -> Vec<Gap> {
        let mut gaps = Vec::new();
        let mut unfinished = |text: &str| gaps.push(Gap::new(GapKind::Unfinished, text, ""));
        if self.fails_without_faults() {
            unfinished("no fault was tried, since the run without faults fails");
            return gaps;
        }
        let seeds = counted(self.seeds_run, "seed");
        if self.interrupted {
            unfinished(&format!("the search was stopped after {seeds}"));
        } else if self.ended_early {
            unfinished(&format!("the search has ended after {seeds}, since too many do not end"));
        }
        if !self.missing.is_empty() {
            unfinished(&format!("the seeds {} are missing", self.missing));
        }
        match self.swept_share().filter(|sweep| !sweep.complete) {
            None => {}
            Some(sweep) if sweep.left == 0 => unfinished("the sweep is incomplete"),
            Some(sweep) => {
                let (runs, all) = (sweep.runs, sweep.runs + sweep.left);
                unfinished(&format!("the sweep has made only {runs} of {all} runs"));
            }
        }
        if self.seeds_run > 0 && self.stuck_by_design == self.seeds_run {
            let text = "no seed has checked liveness, since each was unrecoverable by design";
            gaps.push(Gap::new(GapKind::Unchecked, text, "run more seeds"));
        }
        // A failure ends its run before the later states.
        for (state, enough) in self.unreached_states().filter(|_| self.passed) {
            let text = format!("no seed has reached this state, which may be chance: {state}");
            let remedy = format!("run {enough} seeds");
            gaps.push(Gap::new(GapKind::Unchecked, text, &remedy));
        }
        gaps
    }
}
