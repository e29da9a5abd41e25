//! Looks for a second bug among the failures of one check.
//!
//! One check, such as the comparison of replicas, sees many bugs of a server. Two shrunk logs with different operators show
//! different bugs, so the second one becomes a finding of its own. Different faults prove less, since one bug often has several triggers.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_replay::{AnyWorld, RawLog};
use stormglass_simulator::internal::execution::RunSpec;
use stormglass_simulator::{Deviation, Outcome, Signature};

use super::context::Campaign;
use super::reducer::{Confirmed, Reducer};
use super::triage::complete;
use crate::clock::Stopwatch;
use crate::limit::Limit;
use crate::needs::Need;
use crate::report::Found;
use crate::results::Hit;
use crate::shrink::FailingRun;

/// The operator that a deviation starts, as a text that is equal for all its starts.
fn operator_of(world: &dyn AnyWorld, deviation: &Deviation) -> Option<String> {
    let Deviation::Request { request, .. } = deviation else { return None };
    world.scenario().hooks().strategy()?.is_fault(deviation).then_some(())?;
    let (at, node, request) = (Duration::ZERO, NodeId(0), request.clone());
    let json = world.to_json(&[Deviation::Request { client: 0, nth: 0, at, node, request }]);
    json.ok()
}

fn operators_of(world: &dyn AnyWorld, plan: &[Deviation]) -> BTreeSet<String> {
    plan.iter().filter_map(|it| operator_of(world, it)).collect()
}

/// A failure, and the operators of its shrunk log.
struct First<'f> {
    world: &'f dyn AnyWorld,
    signature: &'f Signature,
    operators: BTreeSet<String>,
}

impl First<'_> {
    /// The run of a plan with its detail, if it has the same signature.
    fn confirm(&self, seed: u64, plan: Vec<Deviation>) -> Option<(Confirmed, String)> {
        let watch = Stopwatch::start();
        let Outcome { failure, events, .. } = self.world.replay(seed, &plan, u64::MAX).outcome;
        let detail = failure.filter(|it| it.signature() == *self.signature)?.violation.detail;
        Some((Confirmed::new(FailingRun { seed, plan }, events, watch.elapsed()), detail))
    }

    /// A version of another failing run, if that fails without one of these operators, or passes with only these.
    fn differs_from(&self, spec: &RunSpec) -> Option<(Confirmed, String)> {
        let world = self.world;
        let numbered = spec.with_list(|json| world.numbered(json));
        let plan = world.execute(&numbered.borrowed()).deviations?;
        let keeping = |is_kept: &dyn Fn(&String) -> bool| {
            let keeps = |it: &&Deviation| operator_of(world, it).is_none_or(|it| is_kept(&it));
            Vec::from_iter(plan.iter().filter(keeps).cloned())
        };
        let without = |needed| self.confirm(spec.seed, keeping(&|it| it != needed));
        self.operators.iter().find_map(without).or_else(|| {
            let only_these = keeping(&|it| self.operators.contains(it));
            let needs_more =
                only_these.len() < plan.len() && self.confirm(spec.seed, only_these).is_none();
            needs_more.then(|| self.confirm(spec.seed, plan.clone()))?
        })
    }
}

/// Shrinks a further run of an expensive failure that may need other operators. Returns it if its shrunk log does.
pub(super) fn failure_of_other_operators(
    campaign: &Campaign<'_>,
    (signature, hit, first): (&Signature, &Hit, &Found),
    reducer: &mut Reducer<'_>,
    limit: Limit,
) -> Option<Found> {
    let Campaign { scenario, options, ref journal, .. } = *campaign;
    let other = Need::of(signature).is_none().then(|| Need::OtherOperators.added_to(signature))?;
    let is_shrunk = |it: &Found| {
        it.trouble.is_none() && it.shrunk.is_some_and(|it| it.attempts < options.shrink_attempts)
    };
    let has_operators = !scenario.hooks().strategy()?.workload.as_ref()?.operators.is_empty();
    let is_wanted = !options.fail_fast && !options.known.contains(&other);
    (is_wanted && has_operators && scenario.hooks().is_expensive() && is_shrunk(first))
        .then_some(())?;
    let world = &*options.world(scenario);
    let operators_in = |it: &Found| {
        let log = world.read(&RawLog::open(it.log.as_ref()?).ok()?).ok()?;
        Some(operators_of(world, &log.deviations))
    };
    let first = First { world, signature, operators: operators_in(first)? };
    let search = || hit.further_runs().find_map(|it| first.differs_from(&it));
    let (run, detail) = limit.scope().run(search).flatten()?;
    let own = Hit::new(run.run.seed, 0, String::new());
    let mut found = Found::new(&other, detail, own.seed, 1);
    if journal.restore(&other, &mut found) {
        return Some(found);
    }
    complete(campaign, (&other, &own), limit, &mut found, |found| {
        reducer.reduce(world, &other, (run, &[]), limit, found)
    });
    if !is_shrunk(&found) || operators_in(&found).is_none_or(|it| it == first.operators) {
        journal.withdraw(&other);
        return None;
    }
    Some(found)
}
