//! Events without the types of their machine.
//!
//! Stories, pictures and comparisons need much code for each event. [`Untyped`] hides the values of
//! a machine behind trait objects, so that all of this code is compiled once. Only the conversion
//! of events, [`Observing`], is compiled again for each scenario.

use std::convert::Infallible;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::time::Duration;

use stormglass_machine::internal::hash_of;
use stormglass_machine::{Effect, Env, Input, Kind, Machine, NodeId, Time};
use stormglass_simulator::internal::steps::Operation;
use stormglass_simulator::internal::{Activity, Payload};
use stormglass_simulator::{ClientEvent, Cluster, Event, Fate, Scenario, Watch};

/// Machine type whose messages, requests, responses, timers and records are [`Value`]s. No such
/// machine exists.
pub(crate) struct Untyped<'v>(Infallible, PhantomData<&'v ()>);

impl<'v> Machine for Untyped<'v> {
    type Message = Value<'v>;
    type Request = Value<'v>;
    type Response = Value<'v>;
    type Timer = Value<'v>;
    type Record = Value<'v>;

    fn restore(&mut self, _: Value<'v>) {
        match self.0 {}
    }

    fn step(&mut self, _: Input<Self>, _: &mut Env<'_, Self>) {
        match self.0 {}
    }

    fn state(&self) -> &'static str {
        match self.0 {}
    }
}

/// A value of unknown type.
#[derive(Clone, Copy)]
pub(crate) struct Value<'v> {
    /// Empty for responses and records, which have none.
    kind: &'static str,
    plane: &'static str,
    is_retransmitted: bool,
    pub(super) local_latency: Option<Duration>,
    value: &'v dyn AnyValue,
}

trait AnyValue: fmt::Debug {
    fn hash_into(&self, hasher: &mut dyn Hasher);
}

impl<T: Hash + fmt::Debug> AnyValue for T {
    fn hash_into(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

impl<'v> Value<'v> {
    fn new(value: &'v (impl Hash + fmt::Debug)) -> Self {
        Value { kind: "", plane: "", is_retransmitted: false, local_latency: None, value }
    }

    fn with_kind(value: &'v (impl Kind + Hash + fmt::Debug)) -> Self {
        Value {
            kind: value.kind(),
            plane: value.plane(),
            is_retransmitted: value.is_retransmitted(),
            local_latency: value.local_latency(),
            value,
        }
    }

    /// Identifies the value within a run.
    pub(crate) fn digest(&self) -> u64 {
        hash_of(self)
    }
}

impl Kind for Value<'_> {
    fn kind(&self) -> &'static str {
        self.kind
    }

    fn plane(&self) -> &'static str {
        self.plane
    }

    fn is_retransmitted(&self) -> bool {
        self.is_retransmitted
    }
}

impl fmt::Debug for Value<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self.value, formatter)
    }
}

/// Feeds the hasher the same bytes as the value itself.
impl Hash for Value<'_> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.value.hash_into(hasher);
    }
}

/// Required of timers. Digests are compared, because the types may differ.
impl PartialEq for Value<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.digest() == other.digest()
    }
}

impl Eq for Value<'_> {}

/// The cluster at the time of an event.
pub(crate) struct Moment<'a> {
    pub(crate) now: Time,
    /// Number of nodes, up or down.
    pub(crate) nodes: u32,
    /// True if the fault phase has ended.
    pub(crate) is_healed: bool,
    /// The message that arrives in place of the one that is being corrupted.
    pub(crate) corrupted: Option<Value<'a>>,
    /// Description of the fault that a buggify point of a declared family has caused.
    pub(crate) fault: &'a dyn Fn() -> Option<String>,
    /// True if the computer of a node runs.
    pub(crate) has_power: &'a dyn Fn(NodeId) -> bool,
    /// True if the machine of a node is up, and [has stopped](Machine::has_stopped).
    pub(crate) has_stopped: &'a dyn Fn(NodeId) -> bool,
    /// Number of readable durable records of a node.
    pub(crate) records: &'a dyn Fn(NodeId) -> usize,
    /// State of a node's machine, if the node is up.
    pub(crate) state: &'a dyn Fn(NodeId) -> Option<&'static str>,
    /// State and description of a node's machine, if the node is up.
    pub(crate) describe: &'a dyn Fn(NodeId) -> Option<(&'static str, String)>,
    /// See [`Cluster::listed_calls`]. `None` unless the scenario has a learned plan.
    pub(crate) listed_calls: Option<&'a [(&'static str, u32)]>,
    /// The activity of a program in its last step.
    pub(crate) activity: &'a dyn Fn(NodeId) -> Activity,
    /// The payload of the packet that a program receives, or sends with the effect at this position.
    pub(crate) payload: &'a dyn Fn(usize) -> Option<Payload>,
    /// The operation of the packet that a program receives.
    pub(crate) operation: &'a dyn Fn() -> Option<Operation>,
}

/// Gets every event of a run, in order.
pub(crate) trait Observer {
    /// Handles one event.
    fn event(&mut self, moment: &Moment<'_>, event: Event<'_, Untyped<'_>>);
}

/// Hands each event to two observers.
impl<A: Observer, B: Observer> Observer for (A, B) {
    fn event(&mut self, moment: &Moment<'_>, event: Event<'_, Untyped<'_>>) {
        self.0.event(moment, event);
        self.1.event(moment, event);
    }
}

/// Converts the events of a scenario's run for an observer.
pub(crate) struct Observing<'o, S> {
    pub(crate) scenario: &'o S,
    pub(crate) observer: &'o mut dyn Observer,
}

impl<S: Scenario> Watch<S::Machine> for Observing<'_, S> {
    fn event(&mut self, cluster: &Cluster<S::Machine>, event: Event<'_, S::Machine>) {
        let scenario = self.scenario;
        let corrupted = match event {
            Event::Fated { message, fate: Fate::Corrupted { value }, .. } => {
                scenario.corrupt(message, value)
            }
            _ => None,
        };
        let moment = Moment {
            now: cluster.now(),
            nodes: cluster.count(),
            is_healed: cluster.calm().is_some(),
            corrupted: corrupted.as_ref().map(Value::with_kind),
            fault: &|| cluster.fault_in_words(),
            has_power: &|node| cluster.has_power(node),
            has_stopped: &|node| cluster.get(node).is_some_and(Machine::has_stopped),
            records: &|node| cluster.records(node).len(),
            state: &|node| cluster.get(node).map(Machine::state),
            describe: &|node| {
                let machine = cluster.get(node)?;
                Some((machine.state(), scenario.describe(machine)))
            },
            listed_calls: scenario
                .hooks()
                .strategy()
                .filter(|it| it.learns)
                .map(|_| cluster.listed_calls()),
            activity: &|node| match (scenario.hooks().program_info(), cluster.get(node)) {
                (Some(info), Some(program)) => (info.activity)(program),
                _ => Activity::default(),
            },
            operation: &|| match event {
                Event::Input { input: Input::Message { message, .. }, .. } => {
                    (scenario.hooks().program_info()?.operation)(cluster, message)
                }
                _ => None,
            },
            payload: &|position| {
                let packet = match event {
                    Event::Input { input: Input::Message { message, .. }, .. } => message,
                    Event::Stepped { effects, .. }
                        if let Effect::Send { message, .. } = &effects[position] =>
                    {
                        message
                    }
                    _ => return None,
                };
                Some((scenario.hooks().program_info()?.payload)(packet))
            },
        };
        if let Event::Input { node, .. } = event
            && let Some((info, program)) = scenario.hooks().program_info().zip(cluster.get(node))
        {
            (info.note_activity)(program);
        }
        pass_on(event, &moment, self.observer);
    }
}

/// Hands an event to an observer, without the types of its machine.
fn pass_on<M: Machine>(event: Event<'_, M>, moment: &Moment<'_>, observer: &mut dyn Observer) {
    let mut observe = |event: Event<'_, Untyped<'_>>| observer.event(moment, event);
    match event {
        Event::Started { node } => observe(Event::Started { node }),
        Event::Input { node, input } => {
            observe(Event::Input { node, input: &untyped_input(input) });
        }
        Event::Stepped { node, effects } => {
            let mut untyped = Vec::with_capacity(effects.len());
            for effect in effects {
                untyped.push(untyped_effect(effect));
            }
            observe(Event::Stepped { node, effects: &untyped });
        }
        Event::Effect { node, effect } => {
            observe(Event::Effect { node, effect: &untyped_effect(effect) });
        }
        Event::Fated { from, to, message, fate } => {
            let message = &Value::with_kind(message);
            observe(Event::Fated { from, to, message, fate });
        }
        Event::CutOff { from, to, message } => {
            observe(Event::CutOff { from, to, message: &Value::with_kind(message) });
        }
        Event::HeldUp { from, to, message, by } => {
            observe(Event::HeldUp { from, to, message: &Value::with_kind(message), by });
        }
        Event::Late { node, timer, by } => {
            observe(Event::Late { node, timer: Value::with_kind(&timer), by });
        }
        Event::Client { client, nth, what } => {
            with_untyped_client(what, |what| observe(Event::Client { client, nth, what }));
        }
        Event::Slow { node, by } => observe(Event::Slow { node, by }),
        Event::Misbehaved { node, site } => observe(Event::Misbehaved { node, site }),
        Event::Disk { node, fault } => observe(Event::Disk { node, fault }),
        Event::Gap { node, gap, after } => observe(Event::Gap { node, gap, after }),
        Event::Replaced { node, lost } => observe(Event::Replaced { node, lost }),
        Event::Struck(position) => observe(Event::Struck(position)),
        Event::Ended(position) => observe(Event::Ended(position)),
        Event::Crashed { node, lost } => observe(Event::Crashed { node, lost }),
        Event::Healed => observe(Event::Healed),
    }
}

fn with_untyped_client<M: Machine>(
    what: ClientEvent<'_, M>,
    observe: impl FnOnce(ClientEvent<'_, Untyped<'_>>),
) {
    match what {
        ClientEvent::Invoked { request } => {
            observe(ClientEvent::Invoked { request: &Value::with_kind(request) });
        }
        ClientEvent::Answered { attempt, response } => {
            observe(ClientEvent::Answered { attempt, response: &Value::new(response) });
        }
        ClientEvent::Completed { response } => {
            observe(ClientEvent::Completed { response: &Value::new(response) });
        }
        ClientEvent::AskedAgain { node } => observe(ClientEvent::AskedAgain { node }),
        ClientEvent::Fated { way, fate } => observe(ClientEvent::Fated { way, fate }),
        ClientEvent::Failed => observe(ClientEvent::Failed),
        ClientEvent::GaveUp => observe(ClientEvent::GaveUp),
    }
}

fn untyped_input<M: Machine>(input: &Input<M>) -> Input<Untyped<'_>> {
    match input {
        Input::Start => Input::Start,
        Input::Message { from, message } => {
            Input::Message { from: *from, message: Value::with_kind(message) }
        }
        Input::Timer(timer) => Input::Timer(Value::with_kind(timer)),
        Input::Request { id, request } => {
            Input::Request { id: *id, request: Value::with_kind(request) }
        }
    }
}

fn untyped_effect<M: Machine>(effect: &Effect<M>) -> Effect<Untyped<'_>> {
    match effect {
        Effect::Send { to, message } => {
            Effect::Send { to: *to, message: Value::with_kind(message) }
        }
        Effect::SetTimer { timer, after } => {
            Effect::SetTimer { timer: Value::with_kind(timer), after: *after }
        }
        Effect::CancelTimer { timer } => Effect::CancelTimer { timer: Value::with_kind(timer) },
        Effect::Write(record) => Effect::Write(Value::new(record)),
        Effect::Checkpoint(record) => Effect::Checkpoint(Value::new(record)),
        Effect::Flush => Effect::Flush,
        Effect::Respond { id, response } => {
            Effect::Respond { id: *id, response: Value::new(response) }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use stormglass_machine::RequestId;

    use super::*;

    #[derive(Clone, Hash, Debug)]
    struct Message(&'static str, Vec<u8>);

    impl Kind for Message {
        fn kind(&self) -> &'static str {
            "Message"
        }
    }

    struct Typed;

    impl Machine for Typed {
        type Message = Message;
        type Request = u64;
        type Response = Option<bool>;
        type Timer = u16;
        type Record = String;

        fn restore(&mut self, _: String) {}

        fn step(&mut self, _: Input<Self>, _: &mut Env<'_, Self>) {}

        fn state(&self) -> &'static str {
            ""
        }
    }

    /// Keeps the bytes.
    #[derive(Default)]
    struct Bytes(Vec<u8>);

    impl Hasher for Bytes {
        fn finish(&self) -> u64 {
            0
        }

        fn write(&mut self, bytes: &[u8]) {
            self.0.extend(bytes);
        }
    }

    fn hashed(value: &impl Hash) -> Vec<u8> {
        let mut bytes = Bytes::default();
        value.hash(&mut bytes);
        bytes.0
    }

    #[test]
    fn untyped_inputs_and_effects_are_hashed_and_printed_like_typed_ones() {
        let to = NodeId(3);
        let message = Message("words", vec![1, 2, 3]);
        let inputs = [
            Input::<Typed>::Start,
            Input::Message { from: to, message: message.clone() },
            Input::Timer(7),
            Input::Request { id: RequestId(9), request: 1 },
        ];
        for input in &inputs {
            let untyped = untyped_input(input);
            assert_eq!(hashed(input), hashed(&untyped));
            assert_eq!(format!("{input:?}"), format!("{untyped:?}"));
            assert_eq!(input.kind(), untyped.kind());
        }
        let effects = [
            Effect::<Typed>::Send { to, message },
            Effect::SetTimer { timer: 7, after: Duration::from_secs(1) },
            Effect::CancelTimer { timer: 7 },
            Effect::Write("record".to_owned()),
            Effect::Checkpoint("record".to_owned()),
            Effect::Flush,
            Effect::Respond { id: RequestId(9), response: Some(true) },
        ];
        let untyped: Vec<_> = effects.iter().map(untyped_effect).collect();
        assert_eq!(hashed(&effects.as_slice()), hashed(&untyped.as_slice()));
        assert_eq!(format!("{effects:?}"), format!("{untyped:?}"));
    }
}
