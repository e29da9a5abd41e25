//! The sweep of cancellations: clients give up within most calls of one kind of request, and no other fault occurs.
//!
//! A dropped handler does harm only at a few moments, and only later requests show that harm. The few faults of a seed seldom
//! have both. So each kind gets some runs with the requests of a seed, in which each call has its own random moment.

use stormglass_simulator::internal::execution::{Observed, Plan, RunSpec, Schedule};

use super::trial::Trial;
use super::waves::Targets;
use crate::{Coverage, Proposal, Searcher, System};

/// Number of the runs for each kind. Their numbers are their seeds, so they share a start.
const ROUNDS: u64 = 16;
/// A campaign makes one of these runs for so many runs of the sweep.
const SWEPT_RUNS: u64 = 8;

struct Cancellations {
    /// The schedule of a run without faults.
    plain: Schedule,
    /// Number of the kinds whose runs are proposed. `None` before the first run, which counts the kinds.
    proposed: Option<u32>,
    /// Most kinds of requests in one run so far.
    kinds: u32,
    /// Number of the runs that have a result.
    made: u64,
}

pub(crate) fn searcher(system: &System) -> Option<Box<dyn Searcher>> {
    system.workload.cancels_calls.then_some(())?;
    let plain = Trial::of_all_types(system).schedule(system);
    Some(Box::new(Cancellations { plain, proposed: None, kinds: 0, made: 0 }))
}

impl Cancellations {
    fn spec(&self, round: u64, kind: u32) -> RunSpec {
        let schedule = Schedule { cancelled_kind: Some(kind), ..self.plain.clone() };
        RunSpec::new(round, Plan::Scheduled(schedule))
    }
}

impl Searcher for Cancellations {
    fn propose(&mut self) -> Vec<Proposal> {
        let Some(first) = self.proposed.replace(self.kinds) else {
            return vec![Proposal::sample(self.spec(0, 0), None)];
        };
        let target = Targets::default().add("clients give up on one kind of request");
        let new = (0..ROUNDS).flat_map(|round| (first..self.kinds).map(move |kind| (round, kind)));
        // Only a run with a target has shown a kind that the first run lacks.
        let run = |(round, kind)| Proposal {
            is_follow_up: first > 0,
            ..Proposal::sample(self.spec(round, kind), target.clone())
        };
        new.filter(|it| *it != (0, 0)).map(run).collect()
    }

    fn observe(&mut self, _position: usize, observed: &mut Observed, _has_failed: bool) {
        self.kinds = self.kinds.max(observed.kinds_of_calls);
        self.made += u64::from(self.kinds > 0);
    }

    fn coverage(&self) -> Coverage {
        Coverage { with_cancellations: self.made, ..Coverage::default() }
    }

    fn most_runs(&self, of_sweep: u64) -> u64 {
        of_sweep / SWEPT_RUNS
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::toy_system::{execute, system};

    #[test]
    fn each_kind_of_any_run_gets_each_round() {
        let mut system = system();
        assert!(searcher(&system).is_none());
        system.workload.cancels_calls = true;
        let mut searcher = searcher(&system).unwrap();
        let first = searcher.propose();
        let mut observed = Observed { kinds_of_calls: 2, ..execute(&first[0].spec).observed };
        searcher.observe(0, &mut observed, false);
        let second = searcher.propose();
        searcher.observe(0, &mut Observed { kinds_of_calls: 3, ..observed }, false);
        let all = [first, second, searcher.propose()].concat();
        let key = |it: &Proposal| (it.spec.seed, it.spec.schedule().unwrap().cancelled_kind);
        let expected = (0..ROUNDS).flat_map(|round| (0..3).map(move |kind| (round, Some(kind))));
        assert_eq!(BTreeSet::from_iter(all.iter().map(key)), expected.collect());
        assert_eq!((all.len(), searcher.propose().len()), (48, 0));
    }
}
