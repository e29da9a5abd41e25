//! The incident as a whole: its exact replay, and the search for a log.

use std::path::{Path, PathBuf};

use stormglass_campaign::{
    Incident, IncidentReplay, OtherPath, RecordedNode, Recordings, ShrunkSize, shrink,
};
use stormglass_machine::driver::ring::State;
use stormglass_machine::{NodeId, Time};
use stormglass_replay::{LogError, LogOf, Story, write};
use stormglass_shrinker::Budget;
use stormglass_simulator::{Happened, Process, Scenario, Signature, World};

use crate::check::{SentByStep, check};
use crate::join::{Joined, Moment, join};
use crate::recording::{Recorded, Recording};
use crate::search::search;
use crate::segments;
use crate::translate::translate;

/// Reads recordings for a scenario; `build` gets the bug to plant in it, if there is one.
pub struct Reader<F>(pub F);

impl<S, F> Recordings for Reader<F>
where
    S: Scenario<Machine: Recorded> + 'static,
    F: Fn(Option<&'static str>) -> S + Send + Sync,
{
    fn open(
        &self,
        planted: Option<&'static str>,
        folders: &[PathBuf],
    ) -> Result<Box<dyn Incident>, String> {
        let scenario = (self.0)(planted);
        let mut recordings = Vec::new();
        for (node, segments) in segments::read(folders)? {
            recordings.push(Recording::read(node, &segments)?);
        }
        let last = recordings.iter().map(|recording| recording.node.0).max().unwrap_or(0);
        let sizes = scenario.nodes();
        if last >= *sizes.end() {
            return Err(format!(
                "there is a recording of node {last}, and {} has at most the nodes 0 to {}; raise \
                 the number in Scenario::nodes",
                scenario.name(),
                sizes.end() - 1
            ));
        }
        let count = (last + 1).max(*sizes.start());
        Ok(Box::new(Opened::new(scenario, planted, recordings, count)))
    }
}

/// The recordings of an incident, with their replay.
struct Opened<S: Scenario> {
    scenario: S,
    planted: Option<&'static str>,
    recordings: Vec<Recording<S::Machine>>,
    /// Number of nodes of the cluster.
    count: u32,
    joined: Joined,
    replay: IncidentReplay,
    signature: Option<Signature>,
}

impl<S: Scenario<Machine: Recorded>> Opened<S> {
    fn new(
        scenario: S,
        planted: Option<&'static str>,
        recordings: Vec<Recording<S::Machine>>,
        count: u32,
    ) -> Self {
        let checked: Result<Vec<SentByStep>, OtherPath> = recordings.iter().map(check).collect();
        let (sent, diverges) = match checked {
            Ok(sent) => (sent, None),
            Err(other) => (Vec::new(), Some(other)),
        };
        let joined = match diverges {
            None => join(&recordings, &sent),
            Some(_) => Joined { moments: Vec::new(), deliveries: Vec::new() },
        };
        let mut replay = IncidentReplay {
            nodes: recordings.iter().map(node).collect(),
            steps: recordings.iter().map(steps).sum(),
            duration_s: joined
                .moments
                .last()
                .map_or(0.0, |(time, ..)| time.as_nanos() as f64 / 1e9),
            diverges,
            signature: None,
            later: false,
            detail: None,
            timeline: None,
        };
        let mut signature = None;
        if replay.diverges.is_none() {
            let mut world = World::new(&scenario);
            let mut story = Story::of_recording(&scenario);
            let mut outcome = world.follow(count, happened(&recordings, &joined), &mut story);
            if outcome.failure.is_none() {
                let rest = world.run_on(None, &mut ());
                replay.later = rest.failure.is_some();
                outcome.failure = rest.failure;
            }
            let failure = outcome.failure.as_ref();
            signature = failure.map(|failure| failure.signature());
            replay.signature = signature.as_ref().map(Signature::to_string);
            replay.detail = failure.map(|failure| failure.violation.detail.clone());
            let recorded = failure.filter(|_| !replay.later);
            replay.timeline = Some(story.timeline(recorded, outcome.time));
        }
        Opened { scenario, planted, recordings, count, joined, replay, signature }
    }
}

impl<S: Scenario<Machine: Recorded>> Incident for Opened<S> {
    fn replay(&self) -> &IncidentReplay {
        &self.replay
    }

    fn run_on(&self, seed: u64) -> Option<Signature> {
        let mut world = World::new(&self.scenario);
        let events = happened(&self.recordings, &self.joined);
        if world.follow(self.count, events, &mut ()).failure.is_some() {
            return None;
        }
        let outcome = world.run_on(Some(seed), &mut ());
        outcome.failure.map(|failure| failure.signature())
    }

    fn find_log(
        &self,
        budget: Budget<'_>,
        out: &Path,
    ) -> Result<(u64, Option<ShrunkSize>), LogError> {
        let Some(expected) = &self.signature else { return Ok((0, None)) };
        let translated = translate(&self.scenario, &self.recordings, &self.joined);
        let (runs, found) = search(&self.scenario, &translated, self.count, expected, budget);
        let shrunk =
            found.and_then(|found| shrink(&self.scenario, found.seed, found.deviations, budget));
        let Some(shrunk) = shrunk else { return Ok((runs, None)) };
        let planted = self.planted.map(str::to_owned).or(shrunk.log.planted.clone());
        write(out, &LogOf::<S> { planted, ..shrunk.log })?;
        Ok((runs, Some(shrunk.size)))
    }
}

fn steps<M: Recorded>(recording: &Recording<M>) -> u64 {
    recording.processes.iter().map(|process| process.steps.len() as u64).sum()
}

fn node<M: Recorded>(recording: &Recording<M>) -> RecordedNode {
    RecordedNode {
        node: recording.node.0,
        steps: steps(recording),
        processes: recording.processes.len() as u64,
        from_start: recording.processes[0].starts,
        torn: recording.torn.clone(),
    }
}

/// The events of all nodes, in order.
fn happened<'r, M: Recorded>(
    recordings: &'r [Recording<M>],
    joined: &'r Joined,
) -> impl Iterator<Item = (Time, NodeId, Happened<M>)> {
    joined.moments.iter().flat_map(|(time, position, moment)| {
        let Moment { process: nth, step: number, flushes } = *moment;
        let recording = &recordings[*position];
        let process = &recording.processes[nth];
        let step = &process.steps[number];
        let mut events = Vec::new();
        if (number, flushes) == (0, 0) {
            let State { machine, timers, rng, now, .. } = process.state();
            let after = |(timer, due): (_, Time)| (timer, due.since(now));
            let timers = timers.into_iter().map(after).collect();
            let records = process.records();
            events.push(Happened::Runs(Box::new(Process { machine, rng, timers, records })));
        }
        events.push(match flushes.checked_sub(1) {
            None => Happened::Input { input: step.input.clone(), now: step.now, wall: step.wall },
            Some(flush) => Happened::Flushed(step.flushes[flush].1),
        });
        let is_last = number + 1 == process.steps.len() && flushes == step.flushes.len();
        if is_last && (process.stopped || nth + 1 < recording.processes.len()) {
            events.push(Happened::Ended);
        }
        events.into_iter().map(|event| (*time, recording.node, event))
    })
}
