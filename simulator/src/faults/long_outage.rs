//! Seeds with one outage that outlasts the timers of the system, and with requests just after it.
//!
//! A system may compare an age with its clock or count ticks, so its timers do not show all its timeouts. The outage
//! therefore lasts as long as the seed can afford, up to a random bound. Only the run shows what a second costs. So the
//! plan first ends the outage with the usual fault phase, and the search lengthens both just before that time. A replay
//! gets an ordinary list.

use std::time::Duration;

use stormglass_machine::{FaultFamily, NodeId, Rng, Time};

use super::{Crash, Cut, Pause, Planner, Shape, Tuned};
use crate::any::AnyScenario;
use crate::strategy::times::{MILLISECOND, time_in, times_of_requests, whole_millis};
use crate::{Deviation, Settings};

/// The switch of long outages, as in `switch(LONG_OUTAGES.off())`.
///
/// With it, one seed in 50 has a single fault: a node is partitioned, paused or down for up to three hours, and
/// requests follow just after that. The seed lengthens its fault phase, unless the scenario has set that length.
///
/// In a [`Plain`](crate::Plain) and in programs it follows [`Faults::sites`](crate::Faults::sites). Other scenarios
/// [switch](crate::Scenario::fault_switches) it on. With `on()`, seeds also lengthen a fault phase of another length, up to three hours.
pub const LONG_OUTAGES: FaultFamily = FaultFamily::new("outages outlast timers", []);

/// One of so many seeds has a long outage. With [`LEAST_BUDGET`], all of them add less than a tenth to the events.
const PERIOD: u64 = 50;
/// State machines have none below this seed: those seeds find the common bugs. Tests of programs have too few seeds to wait.
const FIRST_SEED: u64 = 100;
/// The added time may cost so many usual fault phases. A third of the seeds doubles that, a ninth twice, and so on.
const LEAST_BUDGET: f64 = 3.0;
/// The bound of the added time is from this one to 32 times as much.
const LEAST_BOUND: Duration = Duration::from_secs(90);
/// Most time that is added to an outage.
const LONGEST: Duration = Duration::from_hours(3);
/// The requests after the outage are so many times closer to each other than they were drawn.
const HASTE: u32 = 8;

#[derive(Clone, Copy)]
enum Kind {
    Cut,
    Pause,
    Crash,
}

/// Most outages are partitions: only there does the node go on with its old state.
const KINDS: [Kind; 6] = [Kind::Cut, Kind::Cut, Kind::Cut, Kind::Cut, Kind::Pause, Kind::Crash];

/// The long outages of a scenario.
#[derive(Clone, Copy)]
pub(crate) struct LongOutages {
    first_seed: u64,
    /// A seed may lengthen its fault phase.
    lengthens: bool,
}

impl LongOutages {
    /// `None` if the scenario has none. `switch` is the position of its switch.
    pub(crate) fn of(
        scenario: &dyn AnyScenario,
        settings: &Settings,
        switch: Option<bool>,
    ) -> Option<Self> {
        let (hooks, faults) = (scenario.hooks(), &settings.faults);
        let (phase, usual) = (settings.storm - scenario.warm_up(), Settings::default().storm);
        let by_default = hooks.has_long_outages() && faults.sites && phase >= usual;
        let has_kind = faults.cut && *scenario.nodes().start() > 1 || faults.pause || faults.crash;
        let is_on = switch.unwrap_or(by_default) && has_kind && phase >= MILLISECOND * 10;
        is_on.then_some(LongOutages {
            first_seed: if hooks.strategy().is_some() { 0 } else { FIRST_SEED },
            lengthens: (phase == usual || switch.is_some())
                && phase.max(settings.restart) <= LONGEST,
        })
    }

    /// True if this seed has a long outage in place of all other faults.
    pub(crate) fn include(self, seed: u64) -> bool {
        seed >= self.first_seed && seed % PERIOD == PERIOD - 1
    }

    /// Adds the outage to a plan without faults, and moves requests behind it. Returns it if the run will lengthen it.
    pub(crate) fn draw(
        self,
        (scenario, settings): (&dyn AnyScenario, &Settings),
        seed: u64,
        planner: &mut Planner,
        plan: &mut Vec<Deviation>,
    ) -> Option<LongOutage> {
        let mut rng = Rng::new(seed, "long outage", 0);
        let count = Deviation::cluster_size(plan).unwrap_or(*scenario.nodes().start());
        let node = NodeId(rng.below(scenario.hooks().server_count(count).max(1).into()) as u32);
        let (warm, usual_end) = (scenario.warm_up(), settings.storm);
        let fifth = whole_millis((usual_end - warm) / 5);
        // The system has data before the outage, and gets requests during it.
        let at = time_in(&mut rng, &(warm + fifth..warm + fifth * 3));
        let quiet_from = usual_end - fifth;
        let lengthens = self.lengthens && !plan.iter().any(depends_on_length);
        // At a round time, the periodic timers would fire before the first request.
        let own_end = time_in(&mut rng, &(quiet_from - fifth / 8..quiet_from));
        let lasts = match scenario.hooks().strategy() {
            _ if lengthens => usual_end - at,
            Some(strategy) => (own_end - at).min(strategy.room(at, usual_end)),
            None => own_end - at,
        };
        let outage = match draw_kind(&mut rng, (scenario, settings), (node, count))? {
            Kind::Cut => Deviation::Cut(Cut { shape: Shape::Split(planner.only(node)), at, lasts }),
            Kind::Pause => Deviation::Pause(Pause { node, at, lasts }),
            Kind::Crash => {
                let nodes = planner.only(node);
                Deviation::Crash(Crash { nodes, at, after_effects: None, down: lasts, lose: 0 })
            }
        };
        plan.push(outage);
        let receiver = scenario.hooks().has_movable_requests().then_some(node);
        if !lengthens {
            gather_requests(plan, (at, at + lasts, usual_end), at + lasts, receiver);
            return None;
        }
        // No restart before the end of the outage may depend on the end of the fault phase.
        let tail = whole_millis(fifth.max(settings.restart)) + MILLISECOND;
        times_of_requests(plan).filter(|at| **at >= usual_end).for_each(|at| *at += tail);
        gather_requests(plan, (at, quiet_from, usual_end), usual_end, receiver);
        plan.push(Deviation::Knob(Tuned::extension(tail, planner)));
        Some(LongOutage::new(&mut rng, Time::ZERO + quiet_from))
    }
}

/// True for a restart, which may end with the fault phase, for a faulty node, and for a clock that drifts away.
fn depends_on_length(deviation: &Deviation) -> bool {
    match deviation {
        Deviation::Crash(_) => true,
        Deviation::Clock(clock) => clock.drift_ppm != 0,
        Deviation::Knob(knob) => knob.name == super::FAULTY_NODE,
        _ => false,
    }
}

/// Draws one of the kinds that a node of a cluster of `count` may meet.
fn draw_kind(
    rng: &mut Rng,
    (scenario, settings): (&dyn AnyScenario, &Settings),
    (node, count): (NodeId, u32),
) -> Option<Kind> {
    let limits = scenario.hooks().strategy().map(|it| &it.limits);
    let faults_of = |node| [&settings.faults].into_iter().chain(limits.map(|it| it.of(node)));
    let is_allowed = |kind: &Kind| match kind {
        Kind::Cut => count > 1 && (0..count).map(NodeId).flat_map(faults_of).all(|it| it.cut),
        Kind::Pause => {
            faults_of(node).all(|it| it.pause) && limits.is_none_or(|it| it.longest_stall.is_none())
        }
        Kind::Crash => faults_of(node).all(|it| it.crash),
    };
    let allowed = || KINDS.into_iter().filter(is_allowed);
    allowed().nth(rng.below(allowed().count().max(1) as u64) as usize)
}

/// Moves the requests from `from` up to `until` just behind the `end` of an outage, and perhaps to its node. If there
/// are none, takes the last one after its beginning.
fn gather_requests(
    plan: &mut [Deviation],
    (beginning, from, until): (Duration, Duration, Duration),
    end: Duration,
    receiver: Option<NodeId>,
) {
    let last = times_of_requests(plan).map(|at| *at).filter(|at| *at < until).max();
    let Some(last) = last.filter(|last| *last > beginning) else { return };
    let moved = from.min(last)..until;
    let first = times_of_requests(plan).map(|at| *at).filter(|at| moved.contains(at)).min();
    for deviation in plan {
        if let Deviation::Request { at, node, .. } = deviation
            && moved.contains(at)
        {
            *at = end + MILLISECOND + whole_millis((*at - first.unwrap_or(last)) / HASTE);
            *node = receiver.unwrap_or(*node);
        }
    }
}

/// An outage whose length is still open, and the steps of its run so far.
pub(crate) struct LongOutage {
    /// Its position in the plan, once it has begun.
    pub(crate) position: Option<usize>,
    /// The cost of the added time, in usual fault phases.
    budget: f64,
    /// The most added time, unless a timer is longer.
    bound: Duration,
    /// No request is planned from this time to the usual end.
    quiet_from: Time,
    steps: u64,
    steps_of_timers: u64,
    quiet_steps: u64,
}

/// The state of a run at the moment at which it lengthens its outage.
pub(crate) struct Survey {
    pub(crate) now: Time,
    /// The usual fault phase without the warm-up, and its part that has passed.
    pub(crate) phase: Duration,
    pub(crate) elapsed: Duration,
    /// Number of the requests so far, and of the starts of nodes.
    pub(crate) other_causes: u64,
    pub(crate) has_load: bool,
    /// Number of the timers that are set, and the time until the last one fires.
    pub(crate) timers: u64,
    pub(crate) longest_timer: Duration,
    /// The system gets as much time to recover as the outage has lasted.
    pub(crate) has_respite: bool,
    /// Most steps in the added time.
    pub(crate) most_steps: u64,
}

impl LongOutage {
    fn new(rng: &mut Rng, quiet_from: Time) -> Self {
        let mut budget = LEAST_BUDGET;
        while rng.below(3) == 0 {
            budget *= 2.0;
        }
        let octave = LEAST_BOUND * (1 << rng.below(5));
        let bound = time_in(rng, &(octave..octave * 2));
        let [steps, steps_of_timers, quiet_steps] = [0; 3];
        LongOutage {
            position: None,
            budget,
            bound,
            quiet_from,
            steps,
            steps_of_timers,
            quiet_steps,
        }
    }

    /// Counts a step after the warm-up.
    pub(crate) fn note(&mut self, now: Time, is_timer: bool) {
        self.steps += 1;
        self.steps_of_timers += u64::from(is_timer);
        self.quiet_steps += u64::from(now >= self.quiet_from);
    }

    /// The time by which the outage gets longer.
    pub(crate) fn added_time(&self, survey: &Survey) -> Duration {
        let per_second =
            |count: u64, span: Duration| count as f64 / span.max(MILLISECOND).as_secs_f64();
        let mean = per_second(self.steps, survey.elapsed);
        // An idle system has only its timers. Each is taken to cause as many steps as a request does.
        let causes = (self.steps_of_timers + survey.other_causes).max(1);
        let timers = per_second(self.steps_of_timers, survey.elapsed)
            .max(per_second(survey.timers, survey.longest_timer.max(survey.phase)));
        let idle = if survey.has_load { mean } else { timers * self.steps as f64 / causes as f64 };
        // A summary repeats the run without the outage, so that counts at least as much as an idle system.
        let in_outage = match survey.now.since(self.quiet_from) {
            Duration::ZERO => mean.max(idle),
            quiet => per_second(self.quiet_steps, quiet).max(idle),
        };
        let rate = if survey.has_respite { in_outage + idle } else { in_outage };
        let steps = (self.budget * mean * survey.phase.as_secs_f64()).min(survey.most_steps as f64);
        let wanted = self.bound.max(survey.longest_timer * 5 / 4).min(LONGEST);
        let is_affordable = rate * wanted.as_secs_f64() <= steps;
        let seconds = if is_affordable { wanted.as_secs() } else { (steps / rate) as u64 };
        // The random fraction lets the outage end between the periodic timers.
        let fraction = if seconds > 0 { self.bound.subsec_nanos() } else { 0 };
        Duration::new(seconds, fraction)
    }
}
