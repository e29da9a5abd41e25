//! The fault-free run of [`Programs`], from which the search learns.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use stormglass_kernel::files::Layout;
use stormglass_machine::{Effect, Kind, NodeId, Time};
use stormglass_simulator::internal::cancel::abandon;
use stormglass_simulator::internal::execution::Underway;
use stormglass_simulator::internal::strategy::{Baseline, Learner, Observations, Profile};
use stormglass_simulator::internal::{AnyHooks, BaselineCache, Sharing};
use stormglass_simulator::{Checker, Cluster, Event, LoggedRequest, Scenario, Watch, World};

use crate::cache::{Entry, Moment, Sources};
use crate::calendar::dates::Dates;
use crate::isolation::Mix;
use crate::last::{LastWorkload, successes};
use crate::preparation::{Steps, elsewhere};
use crate::servers::Derived;
use crate::{Program, Programs};

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// The profile of the parent process, or that of a new fault-free run.
    pub(crate) fn learn(&self) -> Profile {
        self.inherited_profile().cloned().unwrap_or_else(|| self.run_without_faults(false).0)
    }

    fn inherited_profile(&self) -> Option<&Profile> {
        self.inherited()?.profile.as_ref()
    }

    /// See [`AnyHooks::sharing`]. Only executables can be detached from a snapshot.
    pub(crate) fn shared_state(&self) -> Option<Sharing<'_>> {
        let Derived { profile, baseline, .. } = &self.servers.derived;
        let instance = self.unprepared().is_none().then(|| self.start_facts().instance)?;
        self.inherited_profile().inspect(|it| _ = profile.get_or_init(|| Profile::clone(it)));
        let pays = self.is_expensive() && !Scenario::warm_up(self).is_zero();
        (pays && self.mix() == Mix::Executables).then_some(Sharing {
            instance,
            profile,
            baseline,
            cache: self,
        })
    }

    /// The place of the fault-free run in the cache.
    fn place_of_baseline(&self) -> Option<Entry> {
        self.is_expensive().then(|| self.entry_of_runs("learned", ()))?
    }

    /// Makes the whole fault-free run, and keeps its profile for the seeds. Without a learned plan, there is none.
    pub(crate) fn make_baseline(&self) -> Option<Baseline> {
        self.strategy().filter(|it| it.learns)?;
        let (profile, baseline) = self.run_without_faults(true);
        self.servers.derived.profile.get_or_init(|| profile);
        baseline
    }

    /// Makes the fault-free run, whole or up to the end of its fault phase. If a function always ends its process, the
    /// seeds know nothing, and will report the step.
    fn run_without_faults(&self, is_whole: bool) -> (Profile, Option<Baseline>) {
        // This process needs the preparation, too.
        if self.prepare().is_err() {
            return Default::default();
        }
        if let Some(learned) = BaselineCache::read(self, is_whole) {
            return learned;
        }
        let run = || {
            elsewhere(self.mix(), "makes the run without faults".to_owned(), |steps| {
                // Never dropped, since programs may run long destructors.
                let world = Box::leak(Box::new(World::new(self)));
                let learned = self.observer(Some(steps)).learn(world, None, is_whole);
                stormglass_host::end_all();
                Ok(learned)
            })
        };
        match run().or_else(|first| run().map_err(|second| (first == second, second))) {
            Ok(learned) => learned,
            // The seeds must get the profile that they get in a command which checks no baseline.
            Err(_) if is_whole => (self.learn(), None),
            Err((true, _)) if self.mix() != Mix::Executables => Default::default(),
            Err((_, error)) => abandon(&format!(
                "{}: the run without faults, by which seeds plan theirs, has failed twice: {error}. Check the \
                 limits of memory and processes, or set `learned_plan` to false",
                self.setup.name
            )),
        }
    }

    /// An observer for the fault-free run. It announces the `steps` of functions, which may end their process.
    pub(crate) fn observer<'l, 's>(
        &'l self,
        steps: Option<&'l mut Steps<'s>>,
    ) -> Observer<'l, 's, Q, A> {
        let (seen, deadlines, dates, layouts) = Default::default();
        let workload = self.last.as_ref().map(|last| &*last.workload);
        let unrefused = workload.filter(|it| !it.doubtful_refusals().is_empty());
        let (limit, began) = (self.step_limit() / 2, Moment::now());
        Observer { seen, deadlines, dates, unrefused, steps, limit, layouts, began }
    }
}

impl<Q, A, C> BaselineCache for Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    fn read(&self, is_whole: bool) -> Option<(Profile, Option<Baseline>)> {
        let (profile, baseline): (_, Option<_>) = self.place_of_baseline()?.read()?.0;
        (!is_whole || baseline.is_some()).then_some((profile, baseline))
    }
}

/// Adds the timeouts and refusals of programs to the simulator's own observations.
pub(crate) struct Observer<'l, 's, Q, A> {
    seen: Observations,
    /// The deadlines of each node after its previous step.
    deadlines: BTreeMap<NodeId, Vec<Time>>,
    dates: Dates,
    /// The workload, until a request of it is declined.
    unrefused: Option<&'l dyn LastWorkload<Q, A>>,
    steps: Option<&'l mut Steps<'s>>,
    /// The processor time of a step. It ends before a campaign gives up on this process.
    limit: Duration,
    /// Those of all starts. They know the real files that the run has read since it `began`.
    layouts: Vec<Layout>,
    began: Moment,
}

impl<Q, A> Watch<Program<Q, A>> for Observer<'_, '_, Q, A>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
{
    fn event(&mut self, cluster: &Cluster<Program<Q, A>>, event: Event<'_, Program<Q, A>>) {
        self.seen.event(cluster, event);
        match event {
            Event::Started { node } => self.layouts.push(cluster.machine(node).layout().clone()),
            Event::Input { node, .. } => {
                self.steps.iter_mut().for_each(|it| it.begin(node.to_string(), self.limit));
                cluster.machine(node).inspection.deadlines.set(Some(Vec::new()));
                cluster.machine(node).inspection.dated_files.set(Some(Vec::new()));
            }
            Event::Effect { effect: Effect::Respond { response, .. }, .. } => {
                self.unrefused.take_if(|workload| workload.is_declined(response));
            }
            Event::Effect { node, effect: Effect::Send { to, message } } => {
                self.dates.note_packet([node, *to], message);
            }
            Event::Stepped { node, .. } => {
                self.dates.collect(cluster.machine(node));
                let Some(all) = cluster.machine(node).inspection.deadlines.take() else { return };
                let known = self.deadlines.entry(node).or_default();
                for deadline in all.iter().filter(|it| !known.contains(it)) {
                    self.seen.timeout(node, deadline.since(cluster.clock(node)));
                }
                *known = all;
            }
            _ => {}
        }
    }
}

impl<Q, A, C> Learner<Programs<Q, A, C>> for Observer<'_, '_, Q, A>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    fn learn(
        &mut self,
        world: &mut World<'_, Programs<Q, A, C>>,
        warm_up: Option<Underway>,
        is_whole: bool,
    ) -> (Profile, Option<Baseline>) {
        let (programs, paused) = (world.scenario(), world.begin_baseline(warm_up, self));
        let mut profile = std::mem::take(&mut self.seen).finish(programs.strategy(), &paused);
        let successes = self.unrefused.map(|it| successes(it, world.history()));
        let of_driver = programs.driver.as_ref().map(|it| it.bounds(world.ghost(), world));
        profile.bounds = successes.into_iter().chain(of_driver).flatten().collect();
        profile.occasions = programs.occasions(&self.dates);
        let finish =
            || world.finish_baseline(paused, self, |plan| serde_json::to_string(plan).ok());
        let mut baseline = is_whole.then(finish).flatten();
        if let Some(baseline) = &mut baseline {
            programs.note_times(baseline, &profile, &self.dates);
            // Requests may well fail while an operator restarts a server.
            if programs.driver.as_ref().is_some_and(|it| it.first_operator().is_some()) {
                baseline.unanswered = 0;
            }
        }
        // A failure may have its cause in this computer, such as a lack of memory.
        if world.outcome().failure.is_none()
            && let Some(place) = programs.place_of_baseline()
        {
            place.write(&(&profile, &baseline), &Sources::of(&self.layouts, self.began));
        }
        (profile, baseline)
    }
}
