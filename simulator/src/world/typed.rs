//! Methods for lists with requests as values, as users write them.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::faults::RequestOf;
use crate::{
    Candidates, Checkpoints, Deviation, FatalStep, Outcome, Recorded, Replayed, RequestNumber,
    Scenario, Watch, World,
};

type DeviationOf<S> = Deviation<RequestOf<S>>;

impl<S: Scenario> World<'_, S> {
    /// Converts deviations to a plan of this world, which refers to requests by numbers.
    pub fn plan_of(&mut self, deviations: &[DeviationOf<S>]) -> Vec<Deviation> {
        let mut numbered = |deviation: &DeviationOf<S>| {
            deviation.clone().with_request(|request| self.cluster.requests.keep(request))
        };
        deviations.iter().map(&mut numbered).collect()
    }

    /// Converts a plan back to deviations with the requests as values.
    pub fn deviations_of(&self, plan: Vec<Deviation>) -> Vec<DeviationOf<S>> {
        let valued = |one: Deviation| one.with_request(|number| self.request(&number).clone());
        plan.into_iter().map(valued).collect()
    }

    /// The number of a request in this world.
    pub fn keep_request(&mut self, request: RequestOf<S>) -> RequestNumber {
        self.cluster.requests.keep(request)
    }

    /// The request with this number.
    pub fn request(&self, number: &RequestNumber) -> &RequestOf<S> {
        &self.cluster.requests[number]
    }

    /// See [`MachineInfo::simpler`](crate::MachineInfo::simpler).
    pub fn simpler_requests(&mut self, number: &RequestNumber) -> Vec<RequestNumber> {
        let simpler = self.scenario.simpler(self.request(number));
        simpler.into_iter().map(|request| self.cluster.requests.keep(request)).collect()
    }

    /// Runs one seed and records its deviations. The same run as that of [`search`](World::search).
    pub fn record(&mut self, seed: u64) -> Recorded<RequestOf<S>> {
        let Recorded { outcome, deviations } = self.record_plan(seed);
        Recorded { outcome, deviations: self.deviations_of(deviations) }
    }

    /// Runs one seed up to a fatal step and records its deviations.
    pub fn record_up_to(&mut self, seed: u64, fatal: &FatalStep) -> Recorded<RequestOf<S>> {
        let Recorded { outcome, deviations } = self.record_plan_up_to(seed, fatal);
        Recorded { outcome, deviations: self.deviations_of(deviations) }
    }

    /// Runs the fault-free run with these deviations. The seed determines the nodes' own random
    /// numbers and the first readings of their monotonic clocks. The run ends without a violation
    /// after `most_events`, if the scenario allows as many.
    pub fn replay(
        &mut self,
        seed: u64,
        deviations: &[DeviationOf<S>],
        most_events: u64,
    ) -> Replayed {
        let plan = self.plan_of(deviations);
        self.replay_plan(seed, &plan, most_events)
    }

    /// The same run as that of [`replay`](World::replay), with a watch.
    pub fn replay_watched(
        &mut self,
        seed: u64,
        deviations: &[DeviationOf<S>],
        most_events: u64,
        watch: &mut dyn Watch<S::Machine>,
    ) -> Replayed {
        let plan = self.plan_of(deviations);
        self.replay_plan_watched(seed, &plan, most_events, watch)
    }

    /// Replays deviations up to a fatal step.
    pub fn replay_up_to(
        &mut self,
        seed: u64,
        deviations: &[DeviationOf<S>],
        fatal: &FatalStep,
        watch: &mut dyn Watch<S::Machine>,
    ) -> Replayed {
        let plan = self.plan_of(deviations);
        self.replay_plan_up_to(seed, &plan, fatal, watch)
    }

    /// See [`candidates_of`](World::candidates_of).
    pub fn candidates(
        &mut self,
        seed: u64,
        deviations: &[DeviationOf<S>],
        most_events: u64,
    ) -> Candidates<RequestOf<S>> {
        let plan = self.plan_of(deviations);
        let Candidates { deviations, moments } = self.candidates_of(seed, &plan, most_events);
        Candidates { deviations: self.deviations_of(deviations), moments }
    }

    /// Former name of [`candidates`](World::candidates).
    #[doc(hidden)]
    pub fn menu(
        &mut self,
        seed: u64,
        deviations: &[DeviationOf<S>],
        most_events: u64,
    ) -> Candidates<RequestOf<S>> {
        self.candidates(seed, deviations, most_events)
    }

    /// The times of all [candidate moments](Candidates::moments).
    pub fn moments(
        &mut self,
        seed: u64,
        deviations: &[DeviationOf<S>],
        most_events: u64,
    ) -> BTreeSet<Duration> {
        let Candidates { moments, .. } = self.candidates(seed, deviations, most_events);
        moments.into_iter().map(|(_, at)| at).collect()
    }

    /// See [`checkpoints_of`](World::checkpoints_of).
    pub fn checkpoints(
        &mut self,
        seed: u64,
        deviations: &[DeviationOf<S>],
        most_events: u64,
    ) -> Checkpoints<S> {
        let plan = self.plan_of(deviations);
        let mut checkpoints = self.checkpoints_of(seed, &plan, most_events);
        checkpoints.deviations = deviations.to_vec();
        checkpoints
    }

    /// See [`replay_plan_with`](World::replay_plan_with).
    pub fn replay_with(
        &mut self,
        checkpoints: &Checkpoints<S>,
        deviation: &DeviationOf<S>,
        most_events: u64,
    ) -> Outcome {
        // They may have been taken in another world, where requests have other numbers.
        let mut plan = self.plan_of(&checkpoints.deviations);
        plan.extend(self.plan_of(std::slice::from_ref(deviation)));
        self.replay_from(checkpoints, &plan, most_events)
    }
}
