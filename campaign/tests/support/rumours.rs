//! Three nodes in a ring, which must come to know the same number.

use std::time::Duration;

use stormglass_machine::{Env, Input, NodeId};
use stormglass_simulator::{Faults, Plain, Settings, ensure};

use super::node::{Node, TICK, nodes};

type Step = fn(&mut Node, Input<Node>, &mut Env<'_, Node>);

fn next(env: &Env<'_, Node>) -> NodeId {
    NodeId((env.node().0 + 1) % 3)
}

/// Passes the largest number that it has heard on to the next node, once.
pub fn once(node: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>) {
    if let Input::Message { message: news, .. } | Input::Request { request: news, .. } = input
        && news > node.value
    {
        node.value = news;
        env.persist(news);
        env.send(next(env), news);
    }
}

/// Also repeats it five times a second.
pub fn repeats(node: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>) {
    if let Input::Start | Input::Timer(_) = input {
        env.send(next(env), node.value);
        env.set_timer(TICK, Duration::from_millis(200));
    }
    once(node, input, env);
}

/// The ring with its requests, and without properties.
pub fn ring(step: Step) -> Plain<Node> {
    nodes("rumours", 3, step).ask(4, |rng| 1 + rng.below(50))
}

/// Rumours that must have spread at the end.
pub fn rumours(step: Step) -> Plain<Node> {
    ring(step).finally("all know the same", |world| {
        let known = Vec::from_iter(world.live().map(|(_, node)| node.value));
        ensure(known.iter().all(|one| *one == known[0]), || format!("{known:?}"))
    })
}

/// Rumours that must have spread some time after a short fault phase.
pub fn spreading(step: Step, faults: Faults) -> Plain<Node> {
    let (storm, latency) = (Duration::from_millis(200), Duration::from_millis(40));
    let ring = ring(step).settings(Settings { storm, latency, faults, ..Settings::default() });
    ring.eventually("all know the same", Duration::from_secs(9), |world| {
        let known = Vec::from_iter(world.core().filter_map(|node| Some(world.get(node)?.value)));
        ensure(known.iter().all(|one| *one == known[0]), || format!("{known:?}"))
    })
}
