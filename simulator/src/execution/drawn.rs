//! A run whose decisions are recorded, since a seed or faults at steps make them.
//!
//! It pauses just before a fault at a step. The plans of runs with other schedules differ only after the requests that
//! they share, so those keep their positions.

use std::time::Duration;

use stormglass_machine::{Sites, Time};

use super::start::is_setting;
use super::underway::{Course, Underway, Watched};
use super::{Plan, RunSpec, Spec};
use crate::decisions::{Decisions as _, Layers, Recorder, Replay, Search};
use crate::faults::{Aim, Onset};
use crate::strategy::places::Aims;
use crate::{Deviation, Scenario, World};

/// Least [work](super::Observed::cost) between two snapshots of a run. A further one costs about as much.
const LEAST_WORK: u64 = 250;

pub(super) struct Drawn {
    pub(super) decisions: Recorder<Layers>,
    /// The description that it has taken last.
    pub(super) spec: RunSpec<Vec<Deviation>>,
    /// The work up to its latest pause.
    pub(super) paused_at: u64,
}

impl Drawn {
    pub(super) fn aims(&mut self) -> Option<&mut Aims> {
        self.decisions.sites().and_then(Sites::search_state_mut)
    }

    /// The list that makes the same run, with the plan of its world.
    pub(super) fn deviations(&self, plan: &[Deviation]) -> Option<Vec<Deviation>> {
        // The recording has those faults of messages, timers and calls that have occurred.
        let kept = plan.iter().filter(|it| !matches!(it.onset(), Some(Onset::Event(_))));
        let has_list = self.spec.further.is_none();
        has_list.then(|| kept.chain(&self.decisions.recorded).cloned().collect())
    }
}

impl<S: Scenario> World<'_, S> {
    pub(super) fn draw_course(&mut self, spec: &Spec<'_>) -> Drawn {
        let layers = match spec.plan {
            Plan::Listed(list, _) => {
                self.take_plan(list.iter());
                let mut listed = Replay::new(list);
                listed.sites().into_iter().for_each(|it| _ = self.begin_aims(spec, None, it));
                let aim = Aim::without_rules(spec.seed, &self.settings);
                Layers { listed: Some(listed), drawn: Search::without_faults().with_aim(Some(aim)) }
            }
            _ => {
                let drawn = self.draw(spec);
                self.cluster.requests.keep_all(&mut self.cluster.plan);
                Layers { listed: None, drawn }
            }
        };
        let (decisions, spec) = (Recorder::new(layers), spec.with_list(|it| it.to_vec()));
        Drawn { decisions, spec, paused_at: 0 }
    }

    /// Gives the world its buggify points back, which a search takes while it runs.
    pub(super) fn return_sites(&mut self, drawn: &mut Drawn) {
        if let Some(sites) = drawn.decisions.inner.drawn.sites.take() {
            self.sites = Some(sites);
        }
    }

    fn elapsed(&self) -> Duration {
        self.cluster.now.since(Time::ZERO)
    }

    pub(super) fn pause_drawn(&mut self, run: &mut Underway, spec: &Spec<'_>) -> bool {
        let last = spec.further.map_or(u64::MAX, |it| it.after).min(spec.end.most_events());
        for time in spec.faults.iter().map(|it| Time::ZERO + it.beginning()) {
            let is_due =
                |it: &Self| it.events >= last || it.cluster.queue.next_time() >= Some(time);
            if !self.run_until(run, None, &is_due) {
                return false;
            }
            if let Course::Drawn(drawn) = &mut run.course
                && self.work() >= drawn.paused_at + LEAST_WORK
            {
                drawn.paused_at = self.work();
                return true;
            }
        }
        false
    }

    pub(super) fn run_to_reaction(&mut self, run: &mut Underway, mut watch: Watched<S>) {
        while let Course::Drawn(drawn) = &mut run.course
            && let Some(tracker) = drawn.aims().and_then(|it| it.tracker.as_ref())
            && let Some(next) = self.cluster.queue.next_time()
            && !tracker.has_reacted(next.since(Time::ZERO))
        {
            let is_first = std::cell::Cell::new(true);
            if !self.run_until(run, watch.as_deref_mut(), &|_| !is_first.replace(false)) {
                return;
            }
        }
    }

    pub(super) fn drawn_continues_as(&self, drawn: &Drawn, other: &Spec<'_>) -> bool {
        let (own, now) = (drawn.spec.borrowed(), self.elapsed());
        let begun = |it: &Spec<'_>| it.faults.iter().take_while(|it| it.beginning() <= now).count();
        let past = &own.faults[..begun(&own)];
        let has_same_plan = match (&own.plan, &other.plan) {
            (one, other) if one == other => true,
            (Plan::Scheduled(one), Plan::Scheduled(other)) => {
                past.is_empty()
                    && one.agrees_with(other, now)
                    && now < self.settings.storm + other.extension
                    && self.has_only_shared_past()
            }
            _ => false,
        };
        // A list of steps begins after the last fault.
        let lists_later = other.listing.is_none() || other.faults.len() > past.len();
        (own.seed, own.counted_passes()) == (other.seed, other.counted_passes())
            && other.faults[..begun(other)] == *past
            && other.overlooked.is_empty()
            && has_same_plan
            && lists_later
    }

    /// Number of the settings and the past requests at the beginning of the plan.
    fn shared_past(&self) -> usize {
        let is_shared = |it: &&Deviation| match it {
            Deviation::Request { at, .. } => *at <= self.elapsed(),
            _ => is_setting(it),
        };
        self.cluster.plan.iter().take_while(is_shared).count()
    }

    /// False if a deviation has had an effect whose position differs between plans, such as a planned restart.
    fn has_only_shared_past(&self) -> bool {
        let is_past = |(it, applied): (&Deviation, &bool)| match it {
            Deviation::Knob(knob) if knob.changes_only_end() => false,
            _ => *applied || it.at().is_some_and(|at| at <= self.elapsed()),
        };
        !self.cluster.plan.iter().zip(&self.applied).skip(self.shared_past()).any(is_past)
    }

    pub(super) fn replace_drawn(&mut self, drawn: &mut Drawn, spec: &Spec<'_>) {
        if drawn.spec.borrowed().plan != spec.plan {
            self.applied.truncate(self.shared_past());
            // The run keeps its own decisions, which have counted the events so far.
            self.draw_course(spec);
            self.queue_drawn();
        }
        drawn.spec = spec.with_list(|it| it.to_vec());
        if let Some(aims) = drawn.aims() {
            aims.phase.end = self.cluster.heal.since(Time::ZERO);
            aims.tracker.iter_mut().for_each(|it| it.follow(&spec.faults, spec.listing));
        }
    }
}
