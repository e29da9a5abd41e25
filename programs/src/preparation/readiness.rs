//! Measures the time in which the nodes get ready, and names one that does not.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::{NodeId, Time};

use super::rehearsal::{Actor, Rehearsal, Steps};
use super::{Stage, Unprepared, Versions, state_of};
use crate::ends::missing_features;
use crate::output::with_output;
use crate::program::LONGEST_DELAY;
use crate::startup::Progress;

/// Virtual time within which a node must be ready, from its start.
const READY_WITHIN: Duration = Duration::from_secs(60);

/// The same for a command that runs once, and in a set-up for Antithesis. Each query of a migration takes a round trip.
const DONE_WITHIN: Duration = Duration::from_secs(600);

/// Most nodes that an error describes.
const MOST_NAMED: usize = 3;

/// Runs the nodes until all are ready.
pub(super) fn time_until_ready(
    all: &[Versions],
    rehearsal: &mut Rehearsal,
    stage: &Stage<'_>,
    steps: &mut Steps<'_>,
) -> Result<Duration, Unprepared> {
    await_nodes(all, rehearsal, stage, steps)?;
    await_set_up(all, rehearsal, stage, steps)?;
    Ok(rehearsal.now.since(Time::ZERO) + stage.settings.flush * rehearsal.flushes)
}

/// Runs the nodes of a rehearsal until they have met their conditions of readiness.
pub(super) fn await_nodes(
    all: &[Versions],
    rehearsal: &mut Rehearsal,
    stage: &Stage<'_>,
    steps: &mut Steps<'_>,
) -> Result<(), Unprepared> {
    let name = |node: NodeId| all[node.index()].0.name();
    let awaited = all.iter().filter(|(node, it)| it[0].is_awaited() && rehearsal.has(node.id));
    let mut awaited = BTreeSet::from_iter(awaited.map(|(node, _)| node.id));
    let (mut waiting, mut latest_start) = (awaited.clone(), Duration::ZERO);
    // A back-off delays each node that waits for another one.
    let mut slack = LONGEST_DELAY;
    let mut shown = None;
    while !awaited.is_empty() {
        if let Some(node) = rehearsal.next_node() {
            steps.begin(name(node), stage.step_limit);
            if awaited.contains(&node) && shown.replace(node) != Some(node) {
                steps.show(format!("starts the nodes, and waits for {}", name(node)));
            }
        }
        let has_step = awaited.difference(&waiting).any(|node| {
            let actor = rehearsal.actor(*node);
            actor.startup().runs_once && !actor.restarts.has_backed_off()
        });
        let within =
            if has_step || all[0].1[0].is_of_antithesis { DONE_WITHIN } else { READY_WITHIN };
        let own = awaited.difference(&waiting).map(|node| all[node.index()].1[0].startup.within);
        let within = own.fold(within, Duration::max);
        let limit = latest_start + if rehearsal.has_backed_off() { within + slack } else { within };
        match rehearsal.step(limit) {
            Ok(Some(node)) => {
                let (now, actor) = (rehearsal.now, rehearsal.actor(node));
                let progress = actor.startup().progress();
                let is_done = progress == Progress::Ready && awaited.remove(&node);
                if progress != Progress::Waiting && waiting.remove(&node)
                    || is_done && within > READY_WITHIN
                {
                    latest_start = now.since(Time::ZERO);
                }
                if is_done && actor.restarts.has_backed_off() {
                    slack += LONGEST_DELAY;
                }
            }
            Ok(None) => {
                // The first node may only wait for one that keeps ending.
                let first = awaited.difference(&waiting).next().copied();
                let problems = all.iter().filter_map(|(node, programs)| {
                    let now = rehearsal.now;
                    let takes_part = !programs[0].is_driven && rehearsal.has(node.id);
                    let actor = takes_part.then(|| rehearsal.actor(node.id))?;
                    let is_cause = first == Some(node.id) || actor.restarts.has_backed_off();
                    let problem = match awaited.get(&node.id) {
                        Some(_) => is_cause.then(|| not_ready(actor, within)),
                        None => (is_cause && !actor.restarts.has_started(now))
                            .then(|| cannot_start(actor)),
                    };
                    Some(Unprepared::of(node.name(), problem?))
                });
                let all = problems.take(MOST_NAMED).reduce(|first, next| Unprepared {
                    problem: format!("{first}\n{next}"),
                    ..first
                });
                return Err(
                    all.unwrap_or_else(|| "the nodes wait for each other".to_owned().into())
                );
            }
            Err((node, message)) => {
                let (name, state) = (name(node), state_of(rehearsal.actor(node)));
                // The state names the missing features, too.
                let running = rehearsal.actor(node).running.as_mut();
                let missing = running.map(|it| missing_features(it.kernel())).unwrap_or_default();
                let message = message.strip_suffix(&missing).unwrap_or(&message);
                return Err(Unprepared::of(
                    name,
                    format!("has failed before all nodes were ready: {message}{state}"),
                ));
            }
        }
    }
    Ok(())
}

/// Runs the nodes of a set-up for Antithesis until one reports that it is complete.
fn await_set_up(
    all: &[Versions],
    rehearsal: &mut Rehearsal,
    stage: &Stage<'_>,
    steps: &mut Steps<'_>,
) -> Result<(), Unprepared> {
    let nodes = Vec::from_iter(all.iter().filter(|(_, it)| it[0].is_of_antithesis).map(|it| it.0));
    let name = |node: NodeId| all[node.index()].0.name();
    while !nodes.is_empty() && !nodes.iter().any(|it| rehearsal.actor(it.id).has_completed_set_up())
    {
        if let Some(node) = rehearsal.next_node() {
            steps.begin(name(node), stage.step_limit);
        }
        let stepped = rehearsal.step(DONE_WITHIN).map_err(|(node, message)| {
            let (name, state) = (name(node), state_of(rehearsal.actor(node)));
            Unprepared::of(
                name,
                format!("has failed before the set-up was complete: {message}{state}"),
            )
        })?;
        if stepped.is_none() {
            let outputs = nodes.iter().map(|node| {
                with_output(
                    &format!("\n    {}", node.name()),
                    rehearsal.actor(node.id).output.latest(),
                    2,
                )
            });
            return Err(format!(
                "no node has reported `setup_complete` after {DONE_WITHIN:?} of virtual time. If this is no set-up for \
                 Antithesis, set `antithesis` to false. The last output of the nodes:{}",
                String::from_iter(outputs)
            ).into());
        }
    }
    Ok(())
}

/// Runs the nodes until each has managed to start that may restart and has no condition of readiness. Returns the
/// problem of one that does not. All other failures are left to the seeds, which explain them better.
pub(super) fn failed_start(
    all: &[Versions],
    rehearsal: &mut Rehearsal,
    stage: &Stage<'_>,
    steps: &mut Steps<'_>,
) -> Option<Unprepared> {
    let limit = rehearsal.now.since(Time::ZERO) + READY_WITHIN + LONGEST_DELAY;
    for (node, _) in all.iter().filter(|(_, it)| it[0].restarts && !it[0].has_conditions()) {
        while let Some((next, time)) = rehearsal.next_node().zip(rehearsal.next_time())
            && !rehearsal.actor(node.id).restarts.has_started(time)
        {
            steps.begin(all[next.index()].0.name(), stage.step_limit);
            if rehearsal.step(limit).ok()?.is_none() {
                return Some(Unprepared::of(node.name(), cannot_start(rehearsal.actor(node.id))));
            }
        }
    }
    None
}

fn cannot_start(actor: &mut Actor) -> String {
    format!("cannot start: it fails at once each time, without any fault{}", state_of(actor))
}

fn not_ready(actor: &mut Actor, within: Duration) -> String {
    let (missing, remedy) = actor.missing_condition();
    let state = state_of(actor);
    format!("is not ready: it {missing} after {within:?} of virtual time{remedy}{state}")
}
