//! Stories of runs that are watched, and of scripts.

use stormglass_machine::Time;
use stormglass_simulator::{
    Cluster, Deviation, Event, Failure, RequestOf, Scenario, Script, Watch,
};

use crate::story::lines::{Form, render, so_far};
use crate::story::timeline::Timeline;
use crate::trace::recorder::Recorder;
use crate::trace::untyped::Observing;

/// Describes a run as text: the inputs, state changes and effects of each node, the final state of
/// all nodes, and the causal chain of the violation.
///
/// Entries are numbered, and each names its cause. Deviations, requests, state changes and the
/// causal chain are listed. Other entries and repetitions are only counted, so that a run of
/// hundreds of steps takes a few lines.
pub struct Story<'s, S: Scenario> {
    scenario: &'s S,
    recorder: Recorder,
}

impl<'s, S: Scenario> Story<'s, S> {
    /// Starts the story of the run that these deviations make. Watch that run with it.
    pub fn new(scenario: &'s S, deviations: &[Deviation<RequestOf<S>>]) -> Self {
        Story { scenario, recorder: Recorder::new(scenario, deviations) }
    }

    /// Starts the story of events outside of the simulator, where messages take any time. See
    /// [`World::follow`](stormglass_simulator::World::follow).
    pub fn of_recording(scenario: &'s S) -> Self {
        let mut story = Story::new(scenario, &[]);
        story.recorder.expect_any_latency();
        story
    }

    /// The steps of a run that has ended.
    pub fn timeline(self, failure: Option<&Failure>, time: Time) -> Timeline {
        Timeline::new(self.recorder.end(failure, time))
    }

    /// The story of a run that has not ended, up to this time.
    pub fn so_far(self, time: Time) -> Vec<String> {
        so_far(&self.recorder.end(None, time))
    }

    /// The lines of the story of a run that has ended.
    pub fn render(self, failure: Option<&Failure>, time: Time) -> Vec<String> {
        self.render_in(failure, time, Form::default())
    }

    /// The same in another form, such as in full.
    pub fn render_in(self, failure: Option<&Failure>, time: Time, form: Form) -> Vec<String> {
        render(&self.recorder.end(failure, time), form)
    }

    /// See [`render`](Story::render).
    #[doc(hidden)]
    pub fn tell(self, failure: Option<&Failure>, time: Time) -> Vec<String> {
        self.render(failure, time)
    }
}

impl<S: Scenario> Watch<S::Machine> for Story<'_, S> {
    fn event(&mut self, cluster: &Cluster<S::Machine>, event: Event<'_, S::Machine>) {
        let Story { scenario, recorder } = self;
        Observing { scenario: *scenario, observer: recorder }.event(cluster, event);
    }
}

/// Starts a handwritten run; see [`Script`]. If a property is violated or a condition is not
/// reached, the test fails and prints the story so far.
///
/// ```
/// # use stormglass_replay::script;
/// # use stormglass_simulator::Plain;
/// # use stormglass_machine::{Env, Input, Machine, NodeId};
/// # struct Sum { total: u64 }
/// # impl Machine for Sum {
/// #     type Message = ();
/// #     type Request = u64;
/// #     type Response = ();
/// #     type Timer = ();
/// #     type Record = ();
/// #     fn restore(&mut self, (): ()) {}
/// #     fn state(&self) -> &'static str { "Adding" }
/// #     fn step(&mut self, input: Input<Self>, _: &mut Env<'_, Self>) {
/// #         if let Input::Request { request, .. } = input { self.total += request }
/// #     }
/// # }
/// // The machine `Sum` adds the number of each request to its `total`.
/// let sums = Plain::new("sums", 1, |_| Sum { total: 0 });
/// let (mut cluster, node) = (script(&sums, 1), NodeId(0));
/// cluster.ask(node, 7);
/// cluster.run_until(|world| world.machine(node).total == 7);
/// cluster.crash(node);
/// cluster.restart(node);
/// assert_eq!(cluster.machine(node).total, 0, "it has persisted nothing");
/// ```
///
/// # Panics
///
/// If the scenario has no cluster of this size.
#[track_caller]
pub fn script<S: Scenario>(scenario: &S, nodes: u32) -> Script<'_, S> {
    Script::told_by(scenario, nodes, |script| {
        let deviations = script.deviations();
        let mut story = Story::new(script.scenario(), &deviations);
        script.again(&mut story);
        let outcome = script.outcome();
        match &outcome.failure {
            Some(failure) => story.render(Some(failure), outcome.time),
            None => story.so_far(outcome.time),
        }
    })
}
