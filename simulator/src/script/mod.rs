//! Scripted runs for tests: ask this node, cut that link, crash the leader, wait until another
//! leads.
//!
//! Nothing is drawn. A script is the fault-free run of the scenario with a growing list of
//! deviations. Some values are not known in advance, such as the end of a cut or the restart of a
//! node. The script adds them to the list when they come, and runs the world again from the start
//! to the same point. So a script is always the same run as the replay of its list, and it detects
//! machines that are not deterministic.
//!
//! Each act runs the world again, which is quadratic in a small number. Liveness is checked when
//! the script is complete, in one more run: before that, a cluster in a loop may only wait for the
//! next act.

mod acts;
mod disks;
mod driver;
mod notes;

use std::fmt::Write as _;
use std::ops::Deref;
use std::time::Duration;

use stormglass_machine::{NodeId, RequestId, Time};

use self::driver::Scripted;
use self::notes::Notes;
use crate::checks::property::Failure;
use crate::decisions::Decider;
use crate::decisions::deviation::Deviation;
use crate::faults::{Breakage, Broken, Degraded, GrayFailure, RequestOf, Tuned, WrongClock};
use crate::run::Run;
use crate::{Outcome, Scenario, Watch, World};

/// Describes the events of a script so far, one in each line.
pub type StoryOf<S> = fn(&mut Script<'_, S>) -> Vec<String>;

const ANOTHER_RUN: &str = "not deterministic: run again, the same script is another run; look for hash maps, clocks, \
     threads and shared state in the machine";

/// A scripted run.
///
/// Dereferences to its [`World`], so that a test reads `cluster.machine(node)`. All events of one
/// moment happen before the next call of the test, and each act comes a nanosecond later. The
/// properties of the scenario are checked as in any run, and a violation panics with the story.
///
/// ```
/// # use stormglass_machine::{Env, Input, Machine, NodeId};
/// # use stormglass_simulator::{Plain, Script};
/// # use std::time::Duration;
/// # struct Relay(u64);
/// # impl Machine for Relay {
/// #     type Message = u64;
/// #     type Request = u64;
/// #     type Response = ();
/// #     type Timer = ();
/// #     type Record = u64;
/// #     fn restore(&mut self, record: u64) { self.0 = record }
/// #     fn state(&self) -> &'static str { "Relaying" }
/// #     fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
/// #         match input {
/// #             Input::Message { message: news, .. } | Input::Request { request: news, .. } => {
/// #                 self.0 = self.0.max(news);
/// #                 env.persist(self.0);
/// #             }
/// #             Input::Start | Input::Timer(()) => {
/// #                 env.send(NodeId(1 - env.node().0), self.0);
/// #                 env.set_timer((), Duration::from_millis(100));
/// #             }
/// #         }
/// #     }
/// # }
/// let scenario = Plain::new("relay", 2, |_| Relay(0));
/// let mut cluster = Script::new(&scenario, 2);
/// cluster.isolate(NodeId(0));
/// cluster.ask(NodeId(0), 7);
/// cluster.run_for(Duration::from_secs(1));
/// assert_eq!(cluster.machine(NodeId(1)).0, 0);
/// cluster.heal();
/// cluster.run_until(|world| world.machine(NodeId(1)).0 == 7);
/// cluster.finish();
/// ```
pub struct Script<'s, S: Scenario> {
    world: World<'s, S>,
    /// The deviations so far, except for messages that are being held.
    list: Vec<Deviation<RequestOf<S>>>,
    driver: Scripted,
    notes: Notes<S::Machine>,
    /// Number of events taken from the queue.
    handled: u64,
    asked: u32,
    /// No deviation is added any more.
    complete: bool,
    ended: bool,
    story: StoryOf<S>,
}

impl<'s, S: Scenario> Deref for Script<'s, S> {
    type Target = World<'s, S>;

    fn deref(&self) -> &Self::Target {
        &self.world
    }
}

impl<'s, S: Scenario> Script<'s, S> {
    /// The seed of the nodes' own random numbers in every script.
    pub const SEED: u64 = 0;

    /// Starts a cluster with this number of nodes. Its story is the list of deviations;
    /// [`described_by`](Script::described_by) takes a better one.
    ///
    /// # Panics
    ///
    /// If the scenario has no cluster of this size.
    #[track_caller]
    pub fn new(scenario: &'s S, nodes: u32) -> Self {
        Script::described_by(scenario, nodes, |script| {
            script.deviations().iter().map(|deviation| format!("{deviation:?}")).collect()
        })
    }

    /// Former name of [`described_by`](Script::described_by).
    #[doc(hidden)]
    #[track_caller]
    pub fn told_by(scenario: &'s S, nodes: u32, story: StoryOf<S>) -> Self {
        Script::described_by(scenario, nodes, story)
    }

    /// Starts a cluster with a function that describes its events when a test fails.
    ///
    /// # Panics
    ///
    /// If the scenario has no cluster of this size.
    #[track_caller]
    pub fn described_by(scenario: &'s S, nodes: u32, story: StoryOf<S>) -> Self {
        let sizes = scenario.nodes();
        assert!(sizes.contains(&nodes), "{nodes} nodes; the scenario has {sizes:?}");
        let larger = nodes > *sizes.start();
        let list = if larger { vec![Deviation::Nodes { count: nodes }] } else { Vec::new() };
        let world = World::new(scenario);
        let heal = Time::ZERO + world.settings.storm;
        let driver = Scripted::new(world.settings.latency, heal);
        let mut script = Script {
            world,
            list,
            driver,
            notes: Notes::default(),
            handled: 0,
            asked: 0,
            complete: false,
            ended: false,
            story,
        };
        script.start();
        script
    }

    /// Sets a knob to another value. Must come before all other acts.
    ///
    /// # Panics
    ///
    /// If the scenario does not allow this value, or the run has begun.
    #[track_caller]
    #[must_use]
    pub fn knob(self, name: &str, value: u64) -> Self {
        let allowed = self.knobs().declared().any(|knob| knob.name() == name && knob.allows(value));
        assert!(allowed, "the scenario has no knob {name:?} that allows the value {value}");
        self.with_initial(Deviation::Knob(Tuned { name: name.to_owned(), value }))
    }

    /// Makes the clocks of a node wrong: the wall clock is ahead by `ahead_ns` nanoseconds at the
    /// start, and both run fast by `drift_ppm` parts per million. Must come before all other acts.
    ///
    /// # Panics
    ///
    /// If there is no such node, or the run has begun.
    #[track_caller]
    #[must_use]
    pub fn wrong_clock(self, node: NodeId, ahead_ns: i64, drift_ppm: i32) -> Self {
        self.with_initial(Deviation::Clock(WrongClock { node, ahead_ns, drift_ppm }))
    }

    /// Keeps these nodes broken after the fault phase. Must come before all other acts.
    ///
    /// # Panics
    ///
    /// If [`Deviation::check`] fails, or the run has begun.
    #[track_caller]
    #[must_use]
    pub fn broken(self, nodes: Vec<NodeId>, how: Breakage) -> Self {
        self.with_initial(Deviation::Broken(Broken { nodes, how }))
    }

    /// Keeps this node partly broken after the fault phase. Must come before all other acts.
    ///
    /// # Panics
    ///
    /// If [`Deviation::check`] fails, or the run has begun.
    #[track_caller]
    #[must_use]
    pub fn gray_failure(self, node: NodeId, degraded: Degraded) -> Self {
        self.with_initial(Deviation::GrayFailure(GrayFailure { node, degraded }))
    }

    #[track_caller]
    fn with_initial(mut self, deviation: Deviation<RequestOf<S>>) -> Self {
        assert!(self.now() == Time::ZERO, "the run has begun: set this before its first event");
        self.put(deviation);
        self.start();
        self
    }

    /// The deviations so far. Their [replay](World::replay) with [`SEED`](Script::SEED) is the same
    /// run. Episodes without an end yet last until the end of the fault phase.
    pub fn deviations(&self) -> Vec<Deviation<RequestOf<S>>> {
        self.list.iter().cloned().chain(self.driver.held().map(Deviation::Message)).collect()
    }

    /// The end of the run, or its current state.
    pub fn outcome(&self) -> Outcome {
        self.world.outcome()
    }

    /// The latest answer to a request, if there is one.
    pub fn answer(
        &self,
        id: RequestId,
    ) -> Option<&<S::Machine as stormglass_machine::Machine>::Response> {
        self.answers(id).last()
    }

    /// All answers to a request so far: a watch or a stream has many.
    pub fn answers(
        &self,
        id: RequestId,
    ) -> &[<S::Machine as stormglass_machine::Machine>::Response] {
        self.notes.answers.get(&id).map_or(&[], Vec::as_slice)
    }

    /// The events so far, in words.
    pub fn story(&mut self) -> Vec<String> {
        (self.story)(self)
    }

    /// Repeats the run so far with a watch.
    ///
    /// # Panics
    ///
    /// If it is not the same run.
    #[track_caller]
    pub fn again(&mut self, watch: &mut impl Watch<S::Machine>) {
        let then = self.world.outcome();
        self.repeat(watch);
        self.world.cluster.now = then.time;
        assert!(self.world.outcome() == then, "{ANOTHER_RUN}");
    }

    /// Repeats the run so far, or up to a violation.
    fn repeat(&mut self, watch: &mut dyn Watch<S::Machine>) {
        let handled = std::mem::take(&mut self.handled);
        // The list has the messages that they have held.
        let holds = self.driver.take_holds();
        let mut both = (Notes::default(), watch);
        self.begin(&mut both);
        while self.handled < handled && self.world.failure.is_none() {
            self.handle_with(&mut both);
        }
        self.notes = both.0;
        self.driver.put_holds(holds);
    }

    /// Completes the list, so that liveness properties can be checked.
    #[track_caller]
    fn complete(&mut self) {
        if std::mem::replace(&mut self.complete, true) {
            return;
        }
        let then = self.world.outcome();
        self.repeat(&mut ());
        if self.world.failure.is_none() {
            let same = Outcome { time: then.time, ..self.world.outcome() } == then;
            assert!(same, "{ANOTHER_RUN}");
        }
    }

    /// Runs until one more event has happened: an input, a crash, or the end of a flush.
    ///
    /// # Panics
    ///
    /// If a property is violated, or there are no more events.
    #[track_caller]
    pub fn step(&mut self) {
        let before = self.events();
        while self.events() == before {
            assert!(self.next_time() < self.end(), "nothing happens any more in this run");
            self.handle_next();
        }
    }

    /// Runs for a duration.
    ///
    /// # Panics
    ///
    /// If a property is violated, or the run ends before.
    #[track_caller]
    pub fn run_for(&mut self, span: Duration) {
        let until = self.now() + span;
        assert!(
            until < self.end(),
            "the run ends at {}, which `Settings` says, and this is to last until {until}; \
             `finish` runs to the end",
            self.end()
        );
        self.run_to(until);
    }

    /// Runs until the world is in a state. Checks it after each moment.
    ///
    /// # Panics
    ///
    /// If a property is violated, or the run ends before.
    #[track_caller]
    pub fn run_until(&mut self, reached: impl FnMut(&World<'s, S>) -> bool) {
        self.run_until_or(Time::MAX, reached);
    }

    /// Runs until the world is in a state, for at most this duration.
    ///
    /// # Panics
    ///
    /// If a property is violated, or the state is not reached in time.
    #[track_caller]
    pub fn run_until_within(&mut self, span: Duration, reached: impl FnMut(&World<'s, S>) -> bool) {
        self.run_until_or(self.now() + span, reached);
    }

    #[track_caller]
    fn run_until_or(&mut self, limit: Time, mut reached: impl FnMut(&World<'s, S>) -> bool) {
        self.run_to(self.now());
        while !reached(&self.world) {
            let next = self.next_time();
            if next > limit || next >= self.end() {
                self.stop(&format!("not reached by {}", limit.min(self.end())));
            }
            self.run_to(next);
        }
    }

    /// Runs to the end of the recovery phase. All properties must hold.
    ///
    /// # Panics
    ///
    /// If a property is violated, or if a fault of the script had no effect: then the script does
    /// not describe the run.
    #[track_caller]
    pub fn finish(&mut self) -> Outcome {
        assert!(!self.ended, "the run is over");
        self.complete();
        self.assert_no_violation();
        while !self.ended {
            self.handle_next();
        }
        let met = self.world.applied.iter().zip(&self.driver.list.matched);
        let met = met.map(|(applied, matched)| *applied || *matched);
        let is_request = |asked: &&Deviation<_>| matches!(asked, Deviation::Request { .. });
        let plan = self.world.plan.iter().zip(met).filter(|(_, met)| !met);
        let idle: Vec<_> = plan.map(|(idle, _)| idle).filter(|idle| !is_request(idle)).collect();
        if !idle.is_empty() {
            let text = format!("these were asked for and have met nothing: {idle:?}");
            self.stop(&text);
        }
        self.outcome()
    }

    /// Runs until a property is violated. The script must not continue after that.
    ///
    /// # Panics
    ///
    /// If none is.
    #[track_caller]
    pub fn run_to_violation(&mut self) -> Failure {
        assert!(!self.ended, "the run is over");
        self.complete();
        loop {
            if let Some(failure) = self.world.failure.clone() {
                self.ended = true;
                return failure;
            }
            if self.ended {
                self.stop("nothing was violated");
            }
            self.handle_with_notes();
        }
    }

    /// Starts all nodes with the current list.
    #[track_caller]
    fn start(&mut self) {
        self.handled = 0;
        let mut notes = Notes::default();
        self.begin(&mut notes);
        self.notes = notes;
        self.run_to(Time::ZERO);
    }

    /// Begins a run of the list.
    fn begin(&mut self, watch: &mut dyn Watch<S::Machine>) {
        let list = self.deviations();
        let world = &mut self.world;
        let plan = world.plan_of(&list);
        self.driver.follow(&plan);
        world.take_plan(plan.iter());
        let most_events = world.settings.max_events;
        let decisions = Decider::Other(&mut self.driver);
        world.guard(|world| Run::new(world, decisions, Some(watch)).begin(Self::SEED, most_events));
        if !self.complete {
            self.world.liveness.check_from = Time::MAX;
        }
    }

    /// Time of the next event.
    fn next_time(&self) -> Time {
        self.world.queue.next_time().unwrap_or(Time::MAX)
    }

    /// End of the run.
    fn end(&self) -> Time {
        Time::ZERO + self.world.settings.whole()
    }

    /// Handles all events up to a time.
    #[track_caller]
    fn run_to(&mut self, until: Time) {
        while self.next_time() <= until {
            self.handle_next();
        }
        self.world.cluster.now = until;
    }

    /// Handles the next event. The last one is the end.
    #[track_caller]
    fn handle_next(&mut self) {
        assert!(!self.ended, "the run is over");
        self.handle_with_notes();
        self.assert_no_violation();
    }

    #[track_caller]
    fn assert_no_violation(&mut self) {
        if self.world.failure.is_none() {
            return;
        }
        // A liveness property may have been violated before.
        self.complete();
        if let Some(failure) = &self.world.failure {
            let text = format!("VIOLATED: {}: {}", failure.signature(), failure.violation.detail);
            self.stop(&text);
        }
    }

    fn handle_with_notes(&mut self) {
        let mut notes = std::mem::take(&mut self.notes);
        self.ended = !self.handle_with(&mut notes);
        self.notes = notes;
    }

    /// Handles the next event with a watch. False if the run is over.
    fn handle_with(&mut self, watch: &mut dyn Watch<S::Machine>) -> bool {
        self.driver.now = self.next_time();
        self.handled += 1;
        let decisions = Decider::Other(&mut self.driver);
        let mut goes_on = false;
        self.world.guard(|world| goes_on = Run::new(world, decisions, Some(watch)).next_event());
        goes_on
    }

    /// Panics with the story.
    #[track_caller]
    fn stop(&mut self, why: &str) -> ! {
        self.ended = true;
        let mut text = format!("{why}\n\n");
        for line in self.story() {
            let _ = writeln!(text, "{line}");
        }
        panic!("{text}")
    }
}
