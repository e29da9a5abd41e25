//! Measures the time in which the nodes get ready, and names one that does not.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::{NodeId, Time};

use super::actor::{Actor, state_of};
use super::rehearsal::{FailedStep, Rehearsal, Steps};
use super::{Stage, Unprepared};
use crate::groups::Versions;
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
    let (mut awaited, mut shown) = (Awaited::new(all, rehearsal), None);
    while !awaited.nodes.is_empty() {
        if let Some(node) = rehearsal.next_node() {
            steps.begin(name(node), stage.step_limit);
            if awaited.nodes.contains(&node) && shown.replace(node) != Some(node) {
                steps.show(format!("starts the nodes, and waits for {}", name(node)));
            }
        }
        let within = awaited.time_to_get_ready(rehearsal);
        let slack = if rehearsal.has_backed_off() { awaited.slack } else { Duration::ZERO };
        match rehearsal.step(awaited.latest_start + within + slack) {
            Ok(Some(node)) => awaited.note_step(node, rehearsal, within),
            Ok(None) => return Err(awaited.problems(rehearsal, within)),
            Err(failed) => return Err(failure(all, rehearsal, &failed, "all nodes were ready")),
        }
    }
    Ok(())
}

/// The nodes that are not ready yet.
struct Awaited<'a> {
    all: &'a [Versions],
    nodes: BTreeSet<NodeId>,
    /// Those that wait for other nodes, and have not started.
    waiting: BTreeSet<NodeId>,
    /// The time from which the limit counts.
    latest_start: Duration,
    /// A back-off delays each node that waits for another one.
    slack: Duration,
}

impl<'a> Awaited<'a> {
    fn new(all: &'a [Versions], rehearsal: &Rehearsal) -> Self {
        let nodes = all.iter().filter(|(node, it)| it[0].is_awaited() && rehearsal.has(node.id));
        let nodes = BTreeSet::from_iter(nodes.map(|(node, _)| node.id));
        let (latest_start, slack) = (Duration::ZERO, LONGEST_DELAY);
        Awaited { all, waiting: nodes.clone(), nodes, latest_start, slack }
    }

    fn started(&self) -> impl Iterator<Item = NodeId> {
        self.nodes.difference(&self.waiting).copied()
    }

    /// The longest time that any of the started nodes may take.
    fn time_to_get_ready(&self, rehearsal: &mut Rehearsal) -> Duration {
        let has_job = self.started().any(|node| {
            let actor = rehearsal.actor(node);
            actor.startup().runs_once && !actor.restarts.has_backed_off()
        });
        let usual =
            if has_job || self.all[0].1[0].is_of_antithesis { DONE_WITHIN } else { READY_WITHIN };
        self.started().map(|it| self.all[it.index()].1[0].startup.within).fold(usual, Duration::max)
    }

    fn note_step(&mut self, node: NodeId, rehearsal: &mut Rehearsal, within: Duration) {
        let (now, actor) = (rehearsal.now, rehearsal.actor(node));
        let progress = actor.startup().progress();
        let is_done = progress == Progress::Ready && self.nodes.remove(&node);
        if progress != Progress::Waiting && self.waiting.remove(&node)
            || is_done && within > READY_WITHIN
        {
            self.latest_start = now.since(Time::ZERO);
        }
        if is_done && actor.restarts.has_backed_off() {
            self.slack += LONGEST_DELAY;
        }
    }

    /// Describes the nodes that are to blame when the time is up.
    fn problems(&self, rehearsal: &mut Rehearsal, within: Duration) -> Unprepared {
        // The first node may only wait for one that keeps ending.
        let (first, now) = (self.started().next(), rehearsal.now);
        let problems = self.all.iter().filter_map(|(node, programs)| {
            let takes_part = !programs[0].is_driven && rehearsal.has(node.id);
            let actor = takes_part.then(|| rehearsal.actor(node.id))?;
            let is_cause = first == Some(node.id) || actor.restarts.has_backed_off();
            let problem = match self.nodes.contains(&node.id) {
                true => is_cause.then(|| not_ready(actor, within)),
                false => {
                    (is_cause && !actor.restarts.has_started(now)).then(|| cannot_start(actor))
                }
            };
            Some(Unprepared::of(node.name(), problem?))
        });
        let joined = problems
            .take(MOST_NAMED)
            .reduce(|first, next| Unprepared { problem: format!("{first}\n{next}"), ..first });
        joined.unwrap_or_else(|| "the nodes wait for each other".to_owned().into())
    }
}

/// The problem of a step that has failed before this goal.
fn failure(
    all: &[Versions],
    rehearsal: &mut Rehearsal,
    failed: &FailedStep,
    goal: &str,
) -> Unprepared {
    let problem = format!("has failed before {goal}: {}", failed.with_state(rehearsal));
    Unprepared::of(all[failed.node.index()].0.name(), problem)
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
        let stepped = rehearsal
            .step(DONE_WITHIN)
            .map_err(|it| failure(all, rehearsal, &it, "the set-up was complete"))?;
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
