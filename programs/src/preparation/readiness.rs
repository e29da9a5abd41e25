//! Measures the time in which the nodes get ready, and names one that does not.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::{NodeId, Time};

use super::rehearsal::{Actor, Rehearsal, Steps};
use super::{Stage, Versions, state_of};
use crate::Executable;
use crate::program::LONGEST_DELAY;

/// Virtual time within which all nodes must be ready.
const READY_WITHIN: Duration = Duration::from_secs(60);

/// Most nodes that an error describes.
const MOST_NAMED: usize = 3;

/// Runs the nodes until all are ready.
pub(super) fn time_until_ready(
    all: &[Versions],
    rehearsal: &mut Rehearsal,
    stage: &Stage<'_>,
    steps: &mut Steps<'_>,
) -> Result<Duration, String> {
    let name = |node: NodeId| all[node.index()].0.name();
    // Each with the conditions that it has not met yet.
    let mut awaited =
        BTreeMap::from_iter(all.iter().map(|(node, programs)| (node.id, programs[0].clone())));
    // A back-off delays each node that waits for another one.
    let mut slack = LONGEST_DELAY;
    loop {
        awaited.retain(|_, program| program.is_awaited());
        if awaited.is_empty() {
            return Ok(rehearsal.now.since(Time::ZERO) + stage.settings.flush * rehearsal.flushes);
        }
        if let Some(node) = rehearsal.next_node() {
            steps.begin(name(node), stage.step_limit);
        }
        let limit = if rehearsal.has_backed_off() { READY_WITHIN + slack } else { READY_WITHIN };
        match rehearsal.step(limit) {
            Ok(Some(node)) => {
                let Some(program) = awaited.get_mut(&node) else { continue };
                let actor = rehearsal.actor(node);
                program
                    .ready_ports
                    .retain(|port| actor.kernel().listeners_at(*port).all(|ip| ip.is_loopback()));
                program.ready_text.take_if(|text| actor.output.latest().contains(&**text));
                if !program.is_awaited() && actor.restarts.has_backed_off() {
                    slack += LONGEST_DELAY;
                }
            }
            Ok(None) => {
                // The first node may only wait for one that keeps ending.
                let first = awaited.keys().next().copied();
                let problems = all.iter().filter_map(|(node, programs)| {
                    let now = rehearsal.now;
                    let actor = (!programs[0].is_driven).then(|| rehearsal.actor(node.id))?;
                    let is_cause = first == Some(node.id) || actor.restarts.has_backed_off();
                    let problem = match awaited.get(&node.id) {
                        Some(program) => is_cause.then(|| not_ready(program, actor)),
                        None => (is_cause && !actor.restarts.has_started(now))
                            .then(|| cannot_start(actor)),
                    };
                    Some(format!("{} {}", node.name(), problem?))
                });
                return Err(Vec::from_iter(problems.take(MOST_NAMED)).join("\n"));
            }
            Err((node, message)) => {
                let (name, state) = (name(node), state_of(rehearsal.actor(node)));
                return Err(format!(
                    "{name} has failed before all nodes were ready: {message}{state}"
                ));
            }
        }
    }
}

/// Runs the nodes until each has managed to start that may restart and has no condition of readiness. Returns the
/// problem of one that does not. All other failures are left to the seeds, which explain them better.
pub(super) fn failed_start(
    all: &[Versions],
    rehearsal: &mut Rehearsal,
    stage: &Stage<'_>,
    steps: &mut Steps<'_>,
) -> Option<String> {
    let limit = rehearsal.now.since(Time::ZERO) + READY_WITHIN + LONGEST_DELAY;
    for (node, _) in all.iter().filter(|(_, it)| it[0].restarts && !it[0].is_awaited()) {
        while let Some((next, time)) = rehearsal.next_node().zip(rehearsal.next_time())
            && !rehearsal.actor(node.id).restarts.has_started(time)
        {
            steps.begin(all[next.index()].0.name(), stage.step_limit);
            if rehearsal.step(limit).ok()?.is_none() {
                return Some(format!("{} {}", node.name(), cannot_start(rehearsal.actor(node.id))));
            }
        }
    }
    None
}

fn cannot_start(actor: &mut Actor) -> String {
    format!("cannot start: it fails at once each time, without any fault{}", state_of(actor))
}

/// Describes a node that has not met the conditions of this program.
fn not_ready(program: &Executable, actor: &mut Actor) -> String {
    let missing = match (program.ready_ports.first(), &program.ready_text) {
        (Some(port), _) => format!("does not listen at port {port}"),
        (None, text) => format!("has not printed {:?}", text.as_deref().unwrap_or("")),
    };
    let local = program.ready_ports.first().and_then(|it| actor.kernel().listeners_at(*it).next());
    let remedy = local.map_or_else(String::new, |ip| {
        format!(", except on {ip}, which no other node reaches; let it listen on 0.0.0.0")
    });
    let state = state_of(actor);
    format!("is not ready: it {missing} after {READY_WITHIN:?} of virtual time{remedy}{state}")
}
