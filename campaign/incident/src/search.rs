//! Searches for a run of the simulator alone that fails like the recorded one.
//!
//! The translation is coarse: the simulated nodes draw other random numbers, so another node may
//! lead. Several seeds are tried, each with several lists: the requests as they were or each to all
//! nodes, the last ones only or all of them, and the faults as they were or those of the seed.

use stormglass_machine::NodeId;
use stormglass_shrinker::Budget;
use stormglass_simulator::{Deviation, NO_PANIC, RequestOf, Scenario, Signature, World};

use crate::translate::Translated;

/// A failing run: the seed of its nodes, and its deviations.
pub struct Found<S: Scenario> {
    pub seed: u64,
    pub deviations: Vec<Deviation<RequestOf<S>>>,
}

/// Numbers of requests before the violation that are tried.
const LATEST: [usize; 4] = [16, 64, 256, 1_024];

/// Tries seeds until one fails in the same way. Returns the number of runs as well.
pub fn search<S: Scenario>(
    scenario: &S,
    translated: &Translated<S>,
    count: u32,
    expected: &Signature,
    budget: Budget<'_>,
) -> (u64, Option<Found<S>>) {
    let mut world = World::new(scenario);
    let mut attempts = 0;
    let all = translated.requests.len();
    let mut lengths: Vec<_> = LATEST.iter().copied().filter(|latest| *latest < all).collect();
    lengths.push(all.min(LATEST[LATEST.len() - 1] * 4));
    let size = (count > *scenario.nodes().start()).then_some(Deviation::Nodes { count });
    for seed in 0.. {
        let drawn = faults_of(&mut world, seed);
        for (latest, to_all) in lengths.iter().flat_map(|latest| [(latest, false), (latest, true)])
        {
            let requests = asked(scenario, &translated.requests[all - latest..], to_all, count);
            for faults in [&translated.faults, &drawn] {
                if !budget.allows(attempts) {
                    return (attempts, None);
                }
                attempts += 1;
                let deviations: Vec<_> =
                    size.iter().chain(&requests).chain(faults).cloned().collect();
                let failure = world.replay(seed, &deviations, u64::MAX).outcome.failure;
                if failure.is_some_and(|failure| is_same(&failure.signature(), expected)) {
                    return (attempts, Some(Found { seed, deviations }));
                }
            }
        }
    }
    (attempts, None)
}

/// True if a run fails like the recorded one. A panic may be in another line of another build.
fn is_same(one: &Signature, other: &Signature) -> bool {
    one == other || one.property == NO_PANIC && other.property == NO_PANIC
}

/// The faults that a seed draws, without its requests.
fn faults_of<S: Scenario>(world: &mut World<'_, S>, seed: u64) -> Vec<Deviation<RequestOf<S>>> {
    let mut deviations = world.record(seed).deviations;
    deviations.retain(|deviation| {
        !matches!(deviation, Deviation::Request { .. } | Deviation::Nodes { .. })
    });
    deviations
}

/// The requests with numbers, each from its own client if clients wait for answers.
fn asked<S: Scenario>(
    scenario: &S,
    requests: &[Deviation<RequestOf<S>>],
    to_all: bool,
    count: u32,
) -> Vec<Deviation<RequestOf<S>>> {
    let waits = scenario.clients().is_some();
    let mut asked = Vec::new();
    for deviation in requests {
        let Deviation::Request { at, node, request, .. } = deviation else { continue };
        let nodes = if to_all { 0..count } else { node.0..node.0 + 1 };
        for node in nodes.map(NodeId) {
            let number = asked.len() as u32;
            let (client, nth) = if waits { (number, 0) } else { (0, number) };
            let (at, request) = (*at, request.clone());
            asked.push(Deviation::Request { client, nth, at, node, request });
        }
    }
    asked
}
