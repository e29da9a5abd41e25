//! Looks for a second bug among the failures of one check.
//!
//! One check, such as the comparison of replicas, sees many bugs of a server. If the shrunk log of the first failure needs an
//! operator, a run that fails without that operator becomes a finding of its own.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_replay::{AnyWorld, Log};
use stormglass_simulator::internal::execution::RunSpec;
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
    let numbered = spec.with_list(|json| world.numbered(json));
    let whole = world.execute(&numbered.borrowed()).deviations?;
    let operators = operators_of(world, &whole);
    needed.iter().find_map(|needed| {
        let kept = whole.iter().zip(&operators).filter(|(_, it)| it.as_ref() != Some(needed));
        let (plan, watch) = (Vec::from_iter(kept.map(|(it, _)| it.clone())), Stopwatch::start());
        let Outcome { failure, events, .. } = world.replay(spec.seed, &plan, u64::MAX).outcome;
        let detail = failure.filter(|it| it.signature() == *signature)?.violation.detail;
        let run = FailingRun { seed: spec.seed, plan };
        Some((Confirmed::new(run, events, watch.elapsed()), detail))
    })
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
