//! Candidates for the shrinker: single deviations that could be added to a run.
//!
//! A fault may begin at any nanosecond and last for any time, so nobody can try them all. The
//! candidates are a finite choice: at each place of the run where something can go wrong, each
//! fault that the scenario allows, with durations that end just past an event of the run.
//! `README.md` in this directory lists them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::{NodeId, Time};

use crate::decisions::deviation::Deviation;
use crate::decisions::requests::RequestNumber;
use crate::decisions::{Decider, Passage, Replay};
use crate::faults::{ENTRIES, LONGEST_DELAY, Shape};
use crate::scenario::Settings;
use crate::scenario::knob::{Knob, Knobs};
use crate::world::any::AnyScenario;
use crate::{Scenario, World};

mod recording;
mod shapes;
mod spans;

use recording::{Current, Recording, RecordingDecisions, RecordingWatch};
pub(crate) use recording::{Flush, Sent, SetTimer, Step};
use shapes::shapes;
pub(crate) use shapes::{LARGE, subsets};
use spans::Moments;

/// Delays end just past the 1st, 2nd, 4th … later event.
const DELAYS: usize = 2;
/// Episodes end just past the 1st, 4th, 16th … later event.
const EPISODES: usize = 4;
/// More records than a node has unflushed: a crash that loses so many loses all of them.
pub(crate) const ALL_RECORDS: u32 = 1_000;

/// Single deviations that could be added to a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Candidates<R = RequestNumber> {
    /// The deviations, without duplicates.
    pub deviations: Vec<Deviation<R>>,
    /// The times of the inputs of each node up to the end of the fault phase, without duplicates:
    /// when a request to it could be made.
    pub moments: Vec<(NodeId, Duration)>,
}

impl<S: Scenario> World<'_, S> {
    /// The candidates for the run of a plan. Looks only at its first `most_events` events, and
    /// skips messages, timers and flushes that the plan names.
    pub fn candidates_of(&mut self, seed: u64, plan: &[Deviation], most_events: u64) -> Candidates {
        let recording = self.recording_of(seed, plan, most_events);
        let mut list = Listing::new(&self.settings, &recording);
        list.heal = self.cluster.heal;
        list.fill(&recording, self.scenario, &self.cluster.knobs);
        if let Some(strategy) = Scenario::hooks(self.scenario).strategy() {
            list.deviations.retain_mut(|deviation| strategy.limits.narrow(deviation));
        }
        if Deviation::cluster_size(plan).is_none() {
            let (least, most) = self.scenario.nodes().into_inner();
            list.deviations.extend((least + 1..=most).map(|count| Deviation::Nodes { count }));
        }
        list.finish()
    }

    /// Former name of [`candidates_of`](World::candidates_of).
    #[doc(hidden)]
    pub fn menu_of(&mut self, seed: u64, plan: &[Deviation], most_events: u64) -> Candidates {
        self.candidates_of(seed, plan, most_events)
    }

    fn recording_of(&mut self, seed: u64, plan: &[Deviation], most_events: u64) -> Recording {
        let current = Current::default();
        let mut watch = RecordingWatch::new(&current);
        let mut decisions = RecordingDecisions::new(Replay::new(plan), &current);
        self.take_plan(plan.iter());
        let bound = most_events.min(self.settings.max_events);
        self.run_plan(seed, bound, Decider::Other(&mut decisions), Some(&mut watch));
        decisions.finish(self.cluster.count(), watch, self.sites.as_deref())
    }
}

/// A place in a run where something could go wrong. The candidates are in the order of these
/// places.
#[derive(Clone, Copy)]
pub(crate) enum Opportunity<'a> {
    Message(&'a Sent),
    Timer(&'a SetTimer),
    Flush(&'a Flush),
    /// A time at which a node flushes.
    Flushing {
        node: NodeId,
        at: Duration,
    },
    Record {
        node: NodeId,
        nth: u32,
    },
    /// All steps of all nodes.
    Steps(&'a [Step]),
    /// Links, and a time during which messages are sent over them.
    Links {
        shape: &'a Shape,
        at: Duration,
        lasts: Duration,
    },
    /// The same for the messages of one plane.
    Plane {
        plane: &'static str,
        shape: &'a Shape,
        at: Duration,
        lasts: Duration,
    },
    Process(NodeId),
    /// A version that the scenario has for its nodes.
    Version {
        node: NodeId,
        version: &'static str,
    },
    Clocks(NodeId),
    /// The request of a client, or the answer to it.
    Passage(Time, Passage),
    /// A buggify point, and the number of its calls by a node.
    Site {
        node: NodeId,
        site: &'a str,
        calls: u32,
    },
    /// The flushes, records and disks of nodes that may lose durable data.
    LosableFlush(&'a Flush),
    LosableRecord {
        node: NodeId,
        nth: u32,
    },
    LosableDisk(NodeId),
    /// The nodes after the fault phase, of which so many must be enough.
    OutsideCore {
        core: u32,
    },
    Knob(&'a Knob),
}

/// The candidates found so far, and what the families need to know of the run.
pub(crate) struct Listing<'a> {
    pub(crate) settings: &'a Settings,
    /// Number of nodes.
    pub(crate) count: u32,
    heal: Time,
    /// The times of all steps.
    steps: Moments,
    /// The times of the steps of each node.
    steps_at: Vec<Moments>,
    deviations: Vec<Deviation>,
}

impl<'a> Listing<'a> {
    fn new(settings: &'a Settings, recording: &Recording) -> Self {
        let (count, steps) = (recording.count, &recording.steps);
        let steps_at = |node| {
            steps.iter().filter(|step| step.node == node).map(|step| step.at).collect::<Moments>()
        };
        Listing {
            settings,
            count,
            heal: Time::ZERO + settings.storm,
            steps: steps.iter().map(|step| step.at).collect(),
            steps_at: (0..count).map(NodeId).map(steps_at).collect(),
            deviations: Vec::new(),
        }
    }

    fn finish(self) -> Candidates {
        let moments =
            self.steps_at.iter().zip((0..).map(NodeId)).flat_map(|(moments, node)| {
                moments.iter().map(move |at| (node, at.since(Time::ZERO)))
            });
        Candidates { moments: moments.collect(), deviations: self.deviations }
    }

    fn fill(&mut self, recording: &Recording, scenario: &dyn AnyScenario, knobs: &Knobs) {
        let nodes = || (0..recording.count).map(NodeId);
        for sent in recording.messages.iter().filter(|sent| sent.to.0 < recording.count) {
            self.ask(Opportunity::Message(sent));
        }
        recording.timers.iter().for_each(|timer| self.ask(Opportunity::Timer(timer)));
        recording.flushes.iter().for_each(|flush| self.ask(Opportunity::Flush(flush)));
        let flushing = recording.flushes.iter().map(|flush| (flush.node, flush.at));
        for (node, at) in BTreeSet::from_iter(flushing) {
            self.ask(Opportunity::Flushing { node, at: at.since(Time::ZERO) });
        }
        for &(node, nth) in &recording.records {
            self.ask(Opportunity::Record { node, nth });
        }
        self.ask(Opportunity::Steps(&recording.steps));
        self.ask_links(&recording.messages, scenario.planes());
        nodes().for_each(|node| self.ask(Opportunity::Process(node)));
        nodes().for_each(|node| self.ask(Opportunity::Clocks(node)));
        for &(at, passage) in &recording.passages {
            self.ask(Opportunity::Passage(at, passage));
        }
        for ((site, node), &calls) in &recording.calls {
            self.ask(Opportunity::Site { node: *node, site, calls });
        }
        self.ask_losable(recording, scenario);
        if let Some(core) = scenario.core(recording.count) {
            self.ask(Opportunity::OutsideCore { core });
        }
        knobs.declared().for_each(|knob| self.ask(Opportunity::Knob(knob)));
        for &version in scenario.versions() {
            nodes().for_each(|node| self.ask(Opportunity::Version { node, version }));
        }
    }

    /// Asks all families for candidates at a place.
    fn ask(&mut self, place: Opportunity<'_>) {
        for entry in ENTRIES {
            (entry.candidates)(self, place);
        }
    }

    fn ask_links(&mut self, messages: &[Sent], planes: &[&'static str]) {
        let mut by_link: BTreeMap<_, Vec<&Sent>> = BTreeMap::new();
        for sent in messages {
            by_link.entry((sent.from, sent.to)).or_default().push(sent);
        }
        for shape in &shapes(self.count) {
            let covered: Vec<&Sent> = match shape {
                // There are as many of these as links.
                Shape::Links(links) => {
                    links.iter().filter_map(|link| by_link.get(link)).flatten().copied().collect()
                }
                _ => {
                    let covers = |sent: &&Sent| shape.covers(sent.from, sent.to, self.count);
                    messages.iter().filter(covers).collect()
                }
            };
            let sent = |plane: Option<&str>| -> Moments {
                let on_it = |sent: &&&Sent| plane.is_none_or(|plane| plane == sent.plane);
                covered.iter().filter(on_it).map(|sent| sent.at).collect()
            };
            for (at, lasts) in self.episodes(&sent(None)) {
                self.ask(Opportunity::Links { shape, at, lasts });
            }
            for &plane in planes.iter().filter(|_| matches!(shape, Shape::Split(_))) {
                for (at, lasts) in self.episodes(&sent(Some(plane))) {
                    self.ask(Opportunity::Plane { plane, shape, at, lasts });
                }
            }
        }
    }

    /// Asks for faults that destroy durable data, on the nodes that may lose it.
    fn ask_losable(&mut self, recording: &Recording, scenario: &dyn AnyScenario) {
        let tolerated = scenario.tolerates(recording.count);
        let losable = |node: NodeId| {
            let mut holding = tolerated.iter().filter(|one| one.holders.contains(&node)).peekable();
            holding.peek().is_some() && holding.all(|one| one.losable > 0)
        };
        for flush in recording.flushes.iter().filter(|flush| losable(flush.node)) {
            self.ask(Opportunity::LosableFlush(flush));
        }
        for &(node, nth) in recording.records.iter().filter(|(node, _)| losable(*node)) {
            self.ask(Opportunity::LosableRecord { node, nth });
        }
        for node in (0..recording.count).map(NodeId).filter(|node| losable(*node)) {
            self.ask(Opportunity::LosableDisk(node));
        }
    }

    pub(crate) fn add(&mut self, deviation: Deviation) {
        self.deviations.push(deviation);
    }

    /// Delays of an event that is due then at a node.
    pub(crate) fn delays_at(&self, node: NodeId, due: Time) -> Vec<Duration> {
        let longest = (self.settings.latency * LONGEST_DELAY).min(self.heal.since(due));
        if longest.is_zero() {
            return Vec::new();
        }
        self.steps_at[node.index()].spans(due, DELAYS, longest).collect()
    }

    /// Delays of an event that is due then, up to the longest.
    pub(crate) fn delays(&self, due: Time, longest: Duration) -> impl Iterator<Item = Duration> {
        self.steps.spans(due, DELAYS, longest.min(self.heal.since(due)))
    }

    /// The times of all steps.
    pub(crate) fn times(&self) -> Vec<Duration> {
        self.steps.iter().map(|at| at.since(Time::ZERO)).collect()
    }

    /// The times of the steps of a node.
    pub(crate) fn times_at(&self, node: NodeId) -> Vec<Duration> {
        self.steps_at[node.index()].iter().map(|at| at.since(Time::ZERO)).collect()
    }

    /// The time at which a crash within a step must be armed: just past the step before it.
    pub(crate) fn armed_before(&self, node: NodeId, step: Time) -> Time {
        self.steps_at[node.index()].just_past_the_one_before(step)
    }

    /// Durations of an episode that begins then at a node.
    pub(crate) fn lengths_at(&self, node: NodeId, at: Duration) -> Vec<Duration> {
        self.lengths(&self.steps_at[node.index()], at)
    }

    /// Durations for which a node can be down from then on.
    pub(crate) fn downs(&self, at: Duration) -> Vec<Duration> {
        let mut downs = vec![Duration::ZERO];
        downs.extend(self.lengths(&self.steps, at));
        downs
    }

    /// Durations of an episode that begins then, as far as they make a difference to events at
    /// these times.
    fn lengths(&self, moments: &Moments, at: Duration) -> Vec<Duration> {
        let from = Time::ZERO + at;
        let longest = self.heal.since(from);
        if longest.is_zero() {
            Vec::new()
        } else {
            moments.spans(from, EPISODES, longest).collect()
        }
    }

    /// Every beginning with every duration.
    fn episodes(&self, moments: &Moments) -> Vec<(Duration, Duration)> {
        let beginnings = moments.iter().map(|at| at.since(Time::ZERO));
        let each = |at| self.lengths(moments, at).into_iter().map(move |lasts| (at, lasts));
        beginnings.flat_map(each).collect()
    }
}
