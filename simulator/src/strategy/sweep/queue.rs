//! The runs of a sweep, in their order.
//!
//! They come in three waves, each of which needs all results of the one before:
//!
//! 1. One run without faults for the idle system, and one for each type of request. They list the steps.
//! 2. The runs with one broken step, in the order of [`Stage`].
//! 3. A second error or crash at each new step of a recovery, and at the retry of a step that has failed.
//!
//! So the runs do not depend on the number of threads that make them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::order::{Stage, distance, in_order};
use super::requests::INTERVAL;
use super::{Break, Procedure, Sequel, Step, Swept, SweptRun, Way, Workload};
use crate::Settings;
use crate::any::AnyScenario;
use crate::faults::LONGEST_DELAY;
use crate::strategy::times::{MILLISECOND, whole_millis};
use crate::strategy::{Profile, Strategy, affordable_extension};

/// The time for which a crashed node stays down. Longer outages are those of [`Way::Silence`] and of seeds.
const DOWN: Duration = Duration::from_millis(100);
/// The length of a silence. It outlasts the usual limits of 30 s, also if a program only polls for them.
const SILENCE: Duration = Duration::from_secs(35);
/// The longest hold of a thread that a log can name.
const LONGEST_HOLD: Duration = Duration::from_secs(1);
/// Number of the timeouts that a late message exceeds, each in a run of its own. The longest ones count, since most of
/// the short ones are ticks.
const TIMEOUTS: usize = 2;
/// Number of the repetitions of a fault: twice the usual size of a pool.
const REPETITIONS: u32 = 20;
/// Fewer repetitions are not worth a run.
const FEWEST_REPETITIONS: u32 = 5;
/// The time after a restart in which the steps of the recovery are listed.
const RECOVERY: Duration = Duration::from_secs(2);
/// The time after the fault phase in which the steps of flows are still listed. It covers a job that runs once a minute.
const LATE_WORK: Duration = Duration::from_secs(65);

/// The runs that a sweep has yet to make, and the knowledge from those that it has made.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Sweep {
    wave: Wave,
    waiting: VecDeque<Turn>,
    /// Number of the runs that were taken, and have not ended.
    #[serde(skip)]
    under_way: usize,
    /// The results of the first wave: those of the idle system, and then those of each type of request.
    listed: Vec<Swept>,
    /// The keys of their steps.
    known: BTreeSet<u64>,
    /// The steps of recoveries, each with the earliest run that has shown it. A retry has the key of the broken step.
    recoveries: BTreeMap<u64, (Turn, Step)>,
    /// The steps that get faults.
    targets: Vec<Target>,
    made: u64,
    idle: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Wave {
    Lists,
    FirstFaults,
    SecondFaults,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Target {
    name: String,
    key: u64,
    /// Number of its runs that have not ended.
    left: u32,
}

/// A run that is taken from a [`Sweep`].
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Turn {
    /// Number of the runs before it.
    pub position: u64,
    /// The run.
    pub run: SweptRun,
    /// The position of the step that it breaks last.
    target: Option<usize>,
}

/// The progress of a sweep.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Completeness {
    /// Number of the types of requests.
    pub requests: u64,
    /// Number of the runs without faults that have not listed all their steps, for example since they have failed.
    pub unlisted: u64,
    /// Number of the steps that are known so far.
    pub steps: u64,
    /// Number of those that have had all their faults.
    pub broken: u64,
    /// Number of the runs that have ended.
    pub made: u64,
    /// Number of those whose fault has had no effect, such as a torn write within one sector.
    pub idle: u64,
    /// Number of the runs that are known to be left.
    pub left: u64,
}

impl Sweep {
    /// The sweep of a scenario, if it can have one.
    pub fn new(scenario: &dyn AnyScenario) -> Option<Sweep> {
        let bounds = Bounds::of(scenario)?;
        let requests = (0..bounds.workload.requests.len() as u32).map(Some);
        let mut sweep = Sweep {
            wave: Wave::Lists,
            waiting: VecDeque::new(),
            under_way: 0,
            listed: vec![Swept::default(); requests.len() + 1],
            known: BTreeSet::new(),
            recoveries: BTreeMap::new(),
            targets: Vec::new(),
            made: 0,
            idle: 0,
        };
        for request in [None].into_iter().chain(requests) {
            sweep.push(bounds.listing(request), None);
        }
        Some(sweep)
    }

    fn push(&mut self, run: SweptRun, target: Option<usize>) {
        target.into_iter().for_each(|target| self.targets[target].left += 1);
        let position = self.made + self.waiting.len() as u64;
        self.waiting.push_back(Turn { position, run, target });
    }

    /// Takes the next run, unless it would be beyond the `most` runs. While others are under way, more may follow.
    pub fn take(&mut self, most: u64) -> Option<Turn> {
        let turn = self.waiting.pop_front_if(|turn| turn.position < most)?;
        self.under_way += 1;
        Some(turn)
    }

    /// True if none of the first `most` runs is left.
    pub fn is_done(&self, most: u64) -> bool {
        self.under_way == 0 && self.waiting.front().is_none_or(|turn| turn.position >= most)
    }

    /// Returns a run that was cancelled.
    pub fn put_back(&mut self, turn: Turn) {
        let place = self.waiting.partition_point(|it| it.position < turn.position);
        self.waiting.insert(place, turn);
        self.under_way -= 1;
    }

    /// Ends a run. No further run builds on one that `has_failed`, other than by a known defect.
    pub fn add(&mut self, scenario: &dyn AnyScenario, turn: Turn, swept: Swept, has_failed: bool) {
        let Turn { run, target, .. } = turn;
        (self.under_way, self.made) = (self.under_way - 1, self.made + 1);
        let faults = u32::from(run.fault.is_some()) + u32::from(self.wave == Wave::SecondFaults);
        self.idle += u64::from(!has_failed && swept.faults < faults);
        target.into_iter().for_each(|target| self.targets[target].left -= 1);
        match target {
            _ if has_failed => {}
            None => self.listed[turn.position as usize] = swept,
            Some(_) if run.procedure.is_some() => {}
            // A second fault could double the back-off from so long an outage.
            Some(_) if run.fault.is_some_and(|it| it.way == Way::Silence) => {}
            Some(target) => self.note_recovery(turn, self.targets[target].key, swept.steps),
        }
        if let Some(bounds) = Bounds::of(scenario).filter(|_| self.is_done(u64::MAX)) {
            match self.wave {
                Wave::Lists => self.plan_first_faults(&bounds),
                Wave::FirstFaults => self.plan_second_faults(&bounds),
                Wave::SecondFaults => {}
            }
        }
    }

    fn note_recovery(&mut self, turn: Turn, broken: u64, steps: Vec<Step>) {
        let may_retry = turn.run.fault.is_some_and(|it| it.way == Way::Error);
        for step in steps {
            let is_new = !self.known.contains(&step.key) || may_retry && step.key == broken;
            let earlier = self.recoveries.get(&step.key);
            if is_new && earlier.is_none_or(|(other, _)| turn.position < other.position) {
                self.recoveries.insert(step.key, (turn, step));
            }
        }
    }

    fn add_target(&mut self, step: &Step) -> usize {
        self.targets.push(Target { name: step.name.clone(), key: step.key, left: 0 });
        self.targets.len() - 1
    }

    /// Plans the procedures that share the start of the sweep, or the others, which cost more than any step.
    fn plan_procedures(&mut self, bounds: &Bounds<'_>, share_start: bool) {
        let last = (bounds.workload.requests.len() as u32).checked_sub(1);
        for (name, procedure) in Procedure::all(bounds.strategy, bounds.profile) {
            let run =
                SweptRun { procedure: Some(procedure), ..bounds.run(last, None, Sequel::Nothing) };
            if run.shares_start() == share_start {
                self.targets.push(Target { name, key: 0, left: 0 });
                self.push(run, Some(self.targets.len() - 1));
            }
        }
    }

    fn plan_first_faults(&mut self, bounds: &Bounds<'_>) {
        self.plan_procedures(bounds, true);
        let listed = std::mem::take(&mut self.listed);
        let keys = |swept: &Swept| BTreeSet::from_iter(swept.steps.iter().map(|step| step.key));
        let has_flows = bounds.workload.is_self_contained;
        let is_late = |step: &Step| has_flows && step.at > bounds.settings.storm;
        let background =
            BTreeSet::from_iter(listed[0].steps.iter().filter(|it| !is_late(it)).map(|it| it.key));
        let mut runs = Vec::new();
        // The requests come before the idle system.
        for (position, swept) in listed.iter().enumerate().cycle().skip(1).take(listed.len()) {
            let request = (position as u32).checked_sub(1);
            let mut silenced = BTreeSet::new();
            for (nth, step) in swept.steps.iter().enumerate() {
                let is_awaited = swept.request.is_some_and(|(_, end)| step.at <= end);
                let late_passes = |it: &Swept| {
                    it.steps.iter().filter(|it| it.key == step.key && is_late(it)).count()
                };
                let is_housekeeping = match request {
                    Some(_) if is_late(step) && !is_awaited => {
                        late_passes(swept) <= late_passes(&listed[0])
                    }
                    Some(_) => !is_awaited && background.contains(&step.key),
                    None => is_late(step),
                };
                if is_housekeeping {
                    continue;
                }
                let mut own = bounds.first_faults(step, request.filter(|_| is_awaited), &listed);
                // The moment matters little for so long a fault.
                own.retain(|(stage, ..)| *stage != Stage::Silence || silenced.insert(step.node));
                let target = (!own.is_empty()).then(|| self.add_target(step));
                runs.extend(own.into_iter().map(|(stage, fault, sequel)| {
                    let rank = (stage, distance(stage, &swept.steps, nth, has_flows));
                    (rank, (bounds.run(request, Some(fault), sequel), target))
                }));
            }
            self.known.extend(keys(swept));
        }
        let runs = in_order(runs, has_flows);
        runs.for_each(|(run, target)| self.push(run, target));
        self.plan_procedures(bounds, false);
        self.listed =
            listed.iter().map(|it| Swept { is_whole: it.is_whole, ..Swept::default() }).collect();
        self.wave = Wave::FirstFaults;
    }

    fn plan_second_faults(&mut self, bounds: &Bounds<'_>) {
        let mut steps = Vec::from_iter(std::mem::take(&mut self.recoveries).into_values());
        steps.sort_by_key(|(turn, step)| (turn.position, step.number));
        let mut runs = Vec::new();
        for (Turn { run: first, .. }, step) in steps {
            let own = breaks(&step).filter(|it| matches!(it.way, Way::Error | Way::Crash));
            let own = Vec::from_iter(own);
            let target = (!own.is_empty()).then(|| self.add_target(&step));
            runs.extend(own.into_iter().map(|second| {
                let run = bounds.run(first.request, first.fault, Sequel::Fault(second));
                (second.way == Way::Crash, run, target)
            }));
        }
        runs.sort_by_key(|(restarts, ..)| *restarts);
        runs.into_iter().for_each(|(_, run, target)| self.push(run, target));
        self.wave = Wave::SecondFaults;
    }

    /// The name of the step that a run breaks last, such as `db receives COMMIT`.
    pub fn step_of(&self, turn: &Turn) -> Option<&str> {
        Some(&self.targets[turn.target?].name)
    }

    /// Its progress.
    pub fn completeness(&self) -> Completeness {
        Completeness {
            requests: self.listed.len() as u64 - 1,
            unlisted: self.listed.iter().filter(|it| !it.is_whole).count() as u64,
            steps: self.targets.len() as u64,
            broken: self.targets.iter().filter(|it| it.left == 0).count() as u64,
            made: self.made,
            idle: self.idle,
            left: (self.waiting.len() + self.under_way) as u64,
        }
    }
}

/// The faults that fit a step. Delays and silences have no lengths yet.
fn breaks(step: &Step) -> impl Iterator<Item = Break> {
    let Step { number, at, node, ref ways, .. } = *step;
    ways.iter().enumerate().map(move |(position, &way)| {
        let nth = ways[..position].iter().filter(|it| **it == way).count();
        let lasts = if way == Way::Crash { DOWN } else { Duration::ZERO };
        Break { step: number, at, node, way, nth, lasts }
    })
}

/// The facts of a scenario that bound the lengths of faults and runs.
struct Bounds<'s> {
    strategy: &'s Strategy,
    profile: &'s Profile,
    workload: &'s Workload,
    settings: Settings,
    warm_up: Duration,
    /// The latest end of the fault phase.
    latest: Duration,
    /// The further time for which work is listed. Faults reach that work even after the `latest` end.
    late_work: Duration,
}

impl<'s> Bounds<'s> {
    fn of(scenario: &'s dyn AnyScenario) -> Option<Self> {
        let (strategy, settings) = (scenario.strategy()?, scenario.settings());
        let (workload, profile) = (strategy.swept.as_ref()?, scenario.profile()?);
        let warm_up = scenario.warm_up();
        let latest = settings.storm + strategy.longest_extension(&settings, warm_up, profile);
        let late_work = match workload.is_self_contained {
            true => LATE_WORK.min(affordable_extension(&settings, warm_up, profile)),
            false => Duration::ZERO,
        };
        Some(Bounds { strategy, profile, workload, settings, warm_up, latest, late_work })
    }

    /// The run that lists the steps of a request, or those of the idle system.
    fn listing(&self, request: Option<u32>) -> SweptRun {
        let run = self.run(request, None, Sequel::Nothing);
        let late_from = Some(self.settings.storm + run.extension);
        SweptRun { extension: run.extension + self.late_work, late_from, ..run }
    }

    /// A run whose fault phase is as long as its requests and faults need.
    fn run(&self, request: Option<u32>, fault: Option<Break>, sequel: Sequel) -> SweptRun {
        let end_of = |fault: Break| match fault.way {
            Way::Stop | Way::Crash => {
                fault.at + fault.lasts + self.strategy.time_to_start(self.warm_up) + RECOVERY
            }
            _ => fault.at + self.strategy.span_of_outage(fault.lasts),
        };
        let end = match (fault, sequel) {
            (None, _) => Duration::ZERO,
            (Some(first), Sequel::Fault(second)) => end_of(first).max(end_of(second)),
            (Some(first), Sequel::Repetition { times, interval, .. }) => {
                // The faults also hit the retries of the system, whose back-off then grows as in one long outage.
                first.at + self.strategy.span_of_outage(interval * times + first.lasts)
            }
            (Some(first), _) => end_of(first),
        };
        let usual = self.settings.storm;
        let earlier = request.filter(|_| !self.workload.is_self_contained).unwrap_or(0);
        let end = end.max(usual + INTERVAL * earlier);
        let seconds = (end - usual).as_millis().div_ceil(1_000) as u64;
        let for_late_work =
            fault.filter(|it| it.at > usual).map_or(Duration::ZERO, |_| self.late_work);
        let extension = Duration::from_secs(seconds).min(for_late_work.max(self.latest - usual));
        SweptRun { request, earlier, fault, sequel, procedure: None, extension, late_from: None }
    }

    /// The longest delay of a message of a step.
    fn longest_delay(&self, step: &Step) -> Duration {
        let room = self.strategy.room(step.at, self.latest);
        if self.settings.faults.clog {
            room
        } else {
            room.min(self.settings.latency * LONGEST_DELAY)
        }
    }

    /// The runs in which a fault holds the request that is in flight, while a second client sends one of each type.
    fn beside(
        &self,
        fault: Break,
        awaiting: Option<u32>,
        lasts: impl Fn(u32) -> Duration,
    ) -> impl Iterator<Item = (Stage, Break, Sequel)> {
        let has_pairs = awaiting.is_some() && self.workload.has_second_client;
        let double_click =
            awaiting.filter(|_| has_pairs && self.workload.is_self_contained).map(|own| {
                (Stage::DoubleClick, Break { lasts: lasts(own), ..fault }, Sequel::DoubleClick)
            });
        let others = (0..self.workload.requests.len() as u32).filter(move |_| has_pairs);
        double_click.into_iter().chain(others.map(move |other| {
            let stage =
                if Some(other) == awaiting { Stage::BesideCopy } else { Stage::BesideOther };
            (stage, Break { lasts: lasts(other), ..fault }, Sequel::Request(other))
        }))
    }

    /// The runs that break a step. `awaiting` is the type of the request that is in flight.
    fn first_faults(
        &self,
        step: &Step,
        awaiting: Option<u32>,
        listed: &[Swept],
    ) -> Vec<(Stage, Break, Sequel)> {
        let (latency, mut runs) = (self.settings.latency, Vec::new());
        let of = |request: u32| &listed[request as usize + 1];
        let took = |request| of(request).request.map_or(latency, |(begin, end)| end - begin);
        // The second request may need a new connection.
        let long_enough = |other| whole_millis(took(other) * 2 + latency * 8) + MILLISECOND;
        let repeated = |stage: Stage, fault: Break| {
            let request = awaiting?;
            let interval = whole_millis(took(request) * 2 + fault.lasts) + MILLISECOND;
            let fitting =
                self.strategy.room(step.at, self.latest).saturating_sub(fault.lasts).as_millis()
                    / interval.as_millis();
            let times = fitting.min(REPETITIONS.into()) as u32;
            let is_only_pass =
                of(request).steps.iter().filter(|it| it.place == step.place).count() == 1;
            let sequel = Sequel::Repetition { times, interval, is_only_pass };
            (times >= FEWEST_REPETITIONS).then_some((stage, fault, sequel))
        };
        for fault in breaks(step) {
            match fault.way {
                Way::Error => {
                    let [once, again] = match step.is_call {
                        true => [Stage::FailedCall, Stage::RepeatedFailedCall],
                        false => [Stage::Reset, Stage::RepeatedReset],
                    };
                    runs.push((once, fault, Sequel::Nothing));
                    runs.extend(repeated(again, fault));
                }
                Way::Delay(to) => {
                    let longest = self.longest_delay(step);
                    let lengths = self.profile.beyond_timeouts([step.node, to], latency, longest);
                    for lasts in lengths.into_iter().rev().take(TIMEOUTS) {
                        runs.push((Stage::Delay, Break { lasts, ..fault }, Sequel::Nothing));
                        runs.extend(repeated(Stage::RepeatedDelay, Break { lasts, ..fault }));
                    }
                    runs.extend(self.beside(fault, awaiting, |it| long_enough(it).min(longest)));
                }
                Way::Hold(lasts) => runs.extend(self.beside(fault, awaiting, |_| lasts)),
                Way::HoldBefore { .. } => {
                    runs.extend(
                        self.beside(fault, awaiting, |it| long_enough(it).min(LONGEST_HOLD)),
                    );
                }
                Way::Silence => {
                    let lasts = whole_millis(SILENCE.min(self.strategy.room(step.at, self.latest)));
                    runs.push((Stage::Silence, Break { lasts, ..fault }, Sequel::Nothing));
                }
                Way::Stop if awaiting.is_none() => {}
                Way::Stop | Way::Crash => runs.push((Stage::Restart, fault, Sequel::Nothing)),
            }
        }
        runs
    }
}
