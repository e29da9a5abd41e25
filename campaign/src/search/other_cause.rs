//! Looks for a second bug among the failures of one check.
//!
//! One check, such as the comparison of replicas, sees many bugs of a server. If the shrunk log of the first failure needs an
//! operator, a run that fails without that operator becomes a finding of its own.
//!
//! The samples of two searchers also tend to show different bugs. Each gets a log at once, since shrinking may outlast the
//! campaign. The second one is dropped if it needs no operator and no setting beyond those of the first one.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_replay::{AnyWorld, Log};
use stormglass_searchers::Run;
use stormglass_simulator::internal::execution::{RunSpec, Start};
use stormglass_simulator::{Deviation, Outcome, Signature};

use super::reducer::Confirmed;
use crate::clock::Stopwatch;
use crate::results::Hit;
use crate::shrink::FailingRun;

/// For each deviation of a plan, the operator that it starts. All starts of an operator have one text.
fn operators_of(world: &dyn AnyWorld, plan: &[Deviation]) -> Vec<Option<String>> {
    let names = world.scenario().hooks().node_names();
    // The same clients compare the members after the faults.
    let end = Deviation::end_of_faults(plan, &world.scenario().settings());
    let operator = |deviation: &Deviation| match deviation {
        Deviation::Request { client, at, request, .. }
            if names.is_operator(*client) && *at <= end =>
        {
            let (at, node, request) = (Duration::ZERO, NodeId(0), request.clone());
            world.to_json(&[Deviation::Request { client: 0, nth: 0, at, node, request }]).ok()
        }
        _ => None,
    };
    plan.iter().map(operator).collect()
}

/// A version of a run that lacks one of the `needed` operators, and still has the signature. Returns it with its detail.
fn without_one_of(
    world: &dyn AnyWorld,
    needed: &BTreeSet<String>,
    (spec, signature): (&RunSpec, &Signature),
) -> Option<(Confirmed, String)> {
    let whole = recording_of(world, spec)?;
    let operators = operators_of(world, &whole);
    needed.iter().find_map(|needed| {
        let kept = whole.iter().zip(&operators).filter(|(_, it)| it.as_ref() != Some(needed));
        let plan = Vec::from_iter(kept.map(|(it, _)| it.clone()));
        failing(world, FailingRun { seed: spec.seed, plan }, signature)
    })
}

fn recording_of(world: &dyn AnyWorld, spec: &RunSpec) -> Option<Vec<Deviation>> {
    world.execute(&spec.with_list(|json| world.numbered(json)).borrowed()).deviations
}

/// Replays a run. Returns it with its detail, if it has the signature.
pub(super) fn failing(
    world: &dyn AnyWorld,
    run: FailingRun,
    signature: &Signature,
) -> Option<(Confirmed, String)> {
    let watch = Stopwatch::start();
    let Outcome { failure, events, .. } = world.replay(run.seed, &run.plan, u64::MAX).outcome;
    let detail = failure.filter(|it| it.signature() == *signature)?.violation.detail;
    Some((Confirmed::new(run, events, watch.elapsed()), detail))
}

/// A further run of a failure that does without an operator which its shrunk log needs. Returns the run with its detail.
pub(super) fn run_with_other_operators(
    world: &dyn AnyWorld,
    (signature, hit): (&Signature, &Hit),
    log: &Log,
) -> Option<(Confirmed, String)> {
    let needed = BTreeSet::from_iter(operators_of(world, &log.deviations).into_iter().flatten());
    let mut runs = hit.further_runs().filter(|_| !needed.is_empty());
    runs.find_map(|it| without_one_of(world, &needed, (&it, signature)))
}

/// The position of a run among the `runs` of its failure, if it is the first one of a second searcher. They begin with the run
/// that a report prefers, which must be a sample.
pub(super) fn rank_of_other_kind(run: &Run, runs: &[Run]) -> Option<usize> {
    let searchers = BTreeSet::from_iter(runs.iter().map(|it| it.searcher));
    let mut own = runs.iter().enumerate().filter(|(_, it)| it.searcher == run.searcher);
    let (rank, _) = own.next()?;
    (own.next().is_none() && searchers.len() == 2 && runs[0].proposal.is_sample).then_some(rank)
}

/// A further run of a failure from another searcher than its first one. Returns the run with its detail.
pub(super) fn run_of_other_kind(
    world: &dyn AnyWorld,
    (signature, hit): (&Signature, &Hit),
) -> Option<(Confirmed, String)> {
    let first = hit.swept.as_ref()?.searcher;
    let spec = &hit.other_runs.iter().find(|it| it.searcher != first)?.proposal.spec;
    failing(world, FailingRun { seed: spec.seed, plan: recording_of(world, spec)? }, signature)
}

/// True if a log has an operator or a setting that the `first` one lacks.
pub(super) fn needs_more_than(world: &dyn AnyWorld, log: &Log, first: &Log) -> bool {
    let means = |Log { deviations, .. }: &Log| {
        let setting = |nth: usize| world.to_json(&deviations[nth..=nth]).ok();
        let is_knob = |nth: &usize| matches!(deviations[*nth], Deviation::Knob(_));
        let settings = Start::positions_in(deviations).filter(is_knob).map(setting);
        BTreeSet::from_iter(operators_of(world, deviations).into_iter().chain(settings).flatten())
    };
    !means(log).is_subset(&means(first))
}
