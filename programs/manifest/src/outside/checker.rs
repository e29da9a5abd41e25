//! Judges and counts the calls to the outside world.

use std::collections::BTreeMap;

use stormglass_history::CallId;
use stormglass_machine::NodeId;
use stormglass_outside::{Effect, Repetition};
use stormglass_process::internal::not_simulated;
use stormglass_simulator::{Cluster, Counters, GapKind, Verdict, Violation};

use super::node::{OWN_ANSWER, effects, server};
use crate::Manifest;
use crate::findings::Cause;
use crate::requests::Node;

/// Ends the run at a call that is not simulated, before its error can look like a bug of the caller. `allows` has true
/// for each node that takes the error instead.
pub(crate) fn is_simulated(cluster: &Cluster<Node>, allows: &[bool]) -> Verdict {
    let Some(providers) = server(cluster).map(|it| it.providers.borrow()) else { return Ok(()) };
    let first = providers.refusals().iter().find(|it| !allows[it.caller.node as usize]);
    let Some(refusal) = first else { return Ok(()) };
    let detail = format!(
        "{}.\nThis is a limit of Stormglass, and no bug of the program: {OWN_ANSWER}. \
         `allow_unsimulated_calls = true` lets the caller get status 501 instead.",
        not_simulated(refusal)
    );
    Err(Violation::new(detail).because(&refusal.part))
}

pub(crate) fn verdict(manifest: &Manifest, cluster: &Cluster<Node>) -> Verdict {
    let Some(server) = server(cluster) else { return Ok(()) };
    let found = {
        let ledger = server.ledger();
        let mut harmful =
            ledger.repeats().into_iter().filter(|it| it.repetition == Repetition::Harmful);
        harmful.find_map(|it| Some((it.effect.clone(), server.host_of(it.effect.caller)?)))
    };
    let Some((call, host)) = found else { return Ok(()) };
    let cause = "after a lost or late answer, without the same idempotency key";
    Err(repetition(manifest, cluster, &call, &format!("{host} has repeated it {cause}")))
}

/// The violation for a call that has taken effect twice.
pub(crate) fn repetition(
    manifest: &Manifest,
    cluster: &Cluster<Node>,
    call: &Effect,
    cause: &str,
) -> Violation {
    let Effect { pattern, open_request, .. } = call;
    let original = server(cluster).and_then(|it| it.time_of_original(call));
    let step = manifest.step_of_call(cluster, pattern, original.unwrap_or(cluster.now()));
    let detail = format!(
        "`{pattern}` has taken effect twice: {cause}. If that is intended, add to [outside]: accept = [\"{pattern}\"]"
    );
    let name = Cause::RepeatedCall(pattern.clone());
    Violation::new(detail).because(format!("{name}{step}")).shown_by(open_request.map(CallId))
}

/// Counts the effects of a run, its tolerated repetitions, and the connections that no provider could serve.
pub(crate) fn count(cluster: &Cluster<Node>, counters: &mut Counters) {
    let Some(server) = server(cluster) else { return };
    let mut counts = BTreeMap::<String, u64>::new();
    let mut add = |name: String| *counts.entry(name).or_default() += 1;
    effects(cluster, NodeId(cluster.count() - 1))
        .iter()
        .for_each(|it| add(format!("outside effects of `{}`", it.pattern)));
    for repeat in server.ledger().repeats() {
        if repeat.repetition == Repetition::Tolerated {
            let pattern = &repeat.effect.pattern;
            let text = format!("`{pattern}` is repeated after a lost or late answer");
            counters.raise(GapKind::Excused.of(&text, ""));
            add(format!("WARNING: {text}"));
        }
    }
    counts.iter().for_each(|(name, count)| counters.add(name, *count));
    server.refusals().iter().for_each(|it| counters.raise(GapKind::Unsimulated.of(it, OWN_ANSWER)));
    server.mismatches().iter().for_each(|it| counters.raise(GapKind::Other.of(it, "")));
    server.problems.iter().for_each(|problem| counters.raise(GapKind::Unsimulated.of(problem, "")));
}
