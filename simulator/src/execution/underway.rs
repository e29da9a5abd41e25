//! A run that has begun.

use std::ops::Range;
use std::time::Duration;

use stormglass_history::Outcome as CallOutcome;
use stormglass_machine::{Sites, Time};

use super::drawn::Drawn;
use super::listed::Listed;
use super::start::Questions;
use super::{End, Observed, Plan, Spec};
use crate::decisions::Decider;
use crate::run::Run;
use crate::strategy::places::Aims;
use crate::{Deviation, Scenario, Watch, World};

/// Most requests whose times a result has.
const MOST_REQUESTS: usize = 256;

/// The watch of a run, if it has one.
pub(crate) type Watched<'w, 'o, S> = Option<&'w mut (dyn Watch<<S as Scenario>::Machine> + 'o)>;

/// A run that has begun in a [`World`].
pub struct Underway {
    pub(super) course: Course,
    /// The bound of its events.
    pub(super) bound: u64,
    pub(super) is_over: bool,
}

/// The source of the decisions of a run.
#[expect(
    clippy::large_enum_variant,
    reason = "the replays of state machines need no allocation for it"
)]
pub(super) enum Course {
    /// Only the warm-up has run, and any run with its start can follow.
    Warm(Questions),
    /// A list, and nothing else.
    Listed(Listed),
    /// Any other source. Its decisions are recorded.
    Drawn(Box<Drawn>),
}

impl Course {
    pub(super) fn decider(&mut self) -> Decider<'_> {
        match self {
            Course::Warm(questions) => Decider::Other(questions),
            Course::Listed(listed) => Decider::Replay(&mut listed.replay),
            Course::Drawn(drawn) => Decider::Other(&mut drawn.decisions),
        }
    }
}

impl Underway {
    /// True if it has only made a warm-up, and has taken no description yet.
    pub fn is_warm_up(&self) -> bool {
        matches!(self.course, Course::Warm(_))
    }

    /// The buggify points of a run that no list decides.
    pub fn sites(&self) -> Option<&Sites> {
        let Course::Drawn(drawn) = &self.course else { return None };
        drawn.decisions.inner.drawn.sites.as_deref()
    }
}

#[doc(hidden)]
impl<S: Scenario> World<'_, S> {
    /// Makes a run from its start to its end.
    pub fn execute(&mut self, spec: &Spec<'_>, mut watch: Watched<S>) -> Observed<Vec<Deviation>> {
        if let End::Fatal(fatal) = &spec.end {
            return self.execute_up_to(spec, fatal, watch);
        }
        let run = self.begin_run(spec, watch.as_deref_mut());
        self.finish_run(run, spec, watch)
    }

    /// Begins a run at its start.
    pub fn begin_run(&mut self, spec: &Spec<'_>, watch: Watched<S>) -> Underway {
        let (mut course, bound) = (self.course_of(spec), self.bound_of(spec));
        self.guard(|world| Run::new(world, course.decider(), watch).begin(spec.seed, bound));
        self.anchor(&mut course, spec);
        Underway { course, bound, is_over: self.failure.is_some() }
    }

    /// Sets the plan of a run, and returns the source of its further decisions.
    pub(super) fn course_of(&mut self, spec: &Spec<'_>) -> Course {
        if spec.further.is_some() {
            // No run can be learned from while another one is under way.
            self.scenario.hooks().profile();
        }
        match &spec.plan {
            Plan::Listed(list, anchors) if !spec.names_steps() => {
                Course::Listed(self.take_list(list, anchors))
            }
            _ => Course::Drawn(Box::new(self.draw_course(spec))),
        }
    }

    pub(super) fn bound_of(&self, spec: &Spec<'_>) -> u64 {
        match spec.end {
            End::Within(events) => events.min(self.settings.max_events),
            End::Exactly(_) | End::Reaction | End::Fatal(_) => self.settings.max_events,
        }
    }

    /// Runs until a condition holds. False if the run is over before.
    pub fn run_until(
        &mut self,
        underway: &mut Underway,
        watch: Watched<S>,
        holds: &dyn Fn(&Self) -> bool,
    ) -> bool {
        let Underway { course, is_over, .. } = underway;
        self.guard(|world| {
            let mut run = Run::new(world, course.decider(), watch);
            while !*is_over && run.failure.is_none() && !holds(run.world) {
                *is_over = !run.next_event();
            }
        });
        *is_over |= self.failure.is_some();
        !*is_over
    }

    /// Runs to the next pause that is worth a snapshot. False if there is none. The run after it probably resembles
    /// the `previous` one.
    pub fn run_until_pause(
        &mut self,
        run: &mut Underway,
        spec: &Spec<'_>,
        previous: &Spec<'_>,
    ) -> bool {
        let is_paused = match run.course {
            _ if !spec.overlooked.is_empty() => false,
            Course::Warm(_) => true,
            Course::Listed(_) => {
                self.pause_listed(run, spec)
                    && matches!(&run.course, Course::Listed(it) if self.has_past_of(it, previous))
            }
            Course::Drawn(_) => self.pause_drawn(run, spec),
        };
        is_paused && self.can_become(run, spec)
    }

    /// True if another run with the same [start](super::Start) would have been the same up to this pause.
    pub fn can_become(&self, run: &Underway, spec: &Spec<'_>) -> bool {
        let is_in_time = self.events < spec.end.most_events()
            && spec.further.is_none_or(|it| self.events < it.after)
            && !matches!(spec.end, End::Fatal(_));
        is_in_time
            && match &run.course {
                Course::Warm(_) => true,
                Course::Listed(listed) => self.listed_continues_as(listed, spec),
                Course::Drawn(drawn) => self.drawn_continues_as(drawn, spec),
            }
    }

    /// Turns a paused run into one that it [can become](World::can_become).
    pub fn continue_as(&mut self, run: &mut Underway, spec: &Spec<'_>, watch: Watched<S>) {
        run.bound = self.bound_of(spec);
        self.set_bounds(run.bound);
        match &mut run.course {
            Course::Warm(questions) => {
                let questions = std::mem::take(questions);
                run.course = self.course_of(spec);
                self.guard(|world| world.take_over(&questions, spec.seed, &mut run.course, watch));
                run.is_over = self.failure.is_some();
                self.plan_next_pause(&mut run.course);
            }
            Course::Listed(listed) => self.replace_list(listed, spec),
            Course::Drawn(drawn) => self.replace_drawn(drawn, spec),
        }
        self.anchor(&mut run.course, spec);
    }

    /// Runs to the end of the description that a run has taken last.
    pub fn finish_run(
        &mut self,
        mut run: Underway,
        spec: &Spec<'_>,
        mut watch: Watched<S>,
    ) -> Observed<Vec<Deviation>> {
        let overlooked = (!spec.overlooked.is_empty()).then(|| self.overlooked.clone());
        overlooked.iter().for_each(|_| self.overlook(&spec.overlooked));
        if let Some(further) = spec.further
            && self.run_until(&mut run, watch.as_deref_mut(), &|it| it.events >= further.after)
        {
            self.go_further(&mut run, further);
        }
        match spec.end {
            End::Exactly(events) => _ = self.run_until(&mut run, watch, &|it| it.events >= events),
            End::Reaction => self.run_to_reaction(&mut run, watch),
            _ if run.is_over => {}
            _ => self.guard(|world| Run::new(world, run.course.decider(), watch).finish()),
        }
        if let Some(usual) = overlooked {
            self.overlooked = usual;
        }
        self.observe(run, spec)
    }

    /// The work of the run so far: see [`Observed::cost`].
    pub fn work(&self) -> u64 {
        self.scenario.hooks().program_info().map_or(self.events, |it| (it.work)(&self.cluster))
    }

    fn observe(&mut self, run: Underway, spec: &Spec<'_>) -> Observed<Vec<Deviation>> {
        let Underway { course, bound, .. } = run;
        let mut observed =
            Observed { cost: self.work(), ..Observed::of(self.outcome_within(bound)) };
        match course {
            Course::Warm(_) => {}
            Course::Listed(listed) => {
                (observed.matched, observed.anchors) = listed.end(&self.applied);
            }
            Course::Drawn(mut drawn) => {
                observed.deviations = drawn.deviations(&self.cluster.plan);
                if let Some(Aims { tracker: Some(tracker), tries, .. }) = drawn.aims() {
                    let (steps, is_whole) = tracker.take_steps();
                    (observed.steps, observed.has_further_steps) = (steps, !is_whole);
                    (observed.faults, observed.requests) = (*tries, self.times_of_requests());
                }
                if let Some(aims) = drawn.aims() {
                    observed.places = std::mem::take(&mut aims.passed).into_values().collect();
                    observed.kinds_of_calls = aims.kinds_of_calls.len() as u32;
                }
                self.return_sites(&mut drawn);
                // A probe has made no final checks.
                if spec.end != End::Reaction {
                    observed.scope = self.scope_of_run();
                }
                if let (Plan::Scheduled(schedule), Some(info)) =
                    (&spec.plan, self.scenario.hooks().program_info())
                {
                    let has_start =
                        spec.listing.is_some() && spec.faults.is_empty() || schedule.date.is_some();
                    observed.sources = (info.sources)(&self.cluster, has_start);
                }
            }
        }
        observed
    }

    fn times_of_requests(&self) -> Vec<Range<Duration>> {
        let calls = self.history().calls().iter().take(MOST_REQUESTS);
        let times = calls.map(|call| {
            let end = match call.outcome {
                CallOutcome::Completed { at, .. } | CallOutcome::Failed { at } => Some(at),
                CallOutcome::Unknown { at } => at,
            };
            let end = end.map_or(Duration::MAX, |it| Duration::from_nanos(it.nanoseconds));
            Duration::from_nanos(call.invoked.nanoseconds)..end
        });
        times.take_while(|it| Time::ZERO + it.start <= self.cluster.heal).collect()
    }

    /// The machines that are up.
    pub fn machines_mut(&mut self) -> impl Iterator<Item = &mut S::Machine> {
        self.cluster.nodes.iter_mut().filter_map(|node| node.machine.as_mut())
    }
}
