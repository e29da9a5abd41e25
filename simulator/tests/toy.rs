//! One machine for most tests. Each test supplies only its behaviour.
//!
//! The event loop is compiled once for each type of scenario. Toys hide their behaviour behind a
//! pointer, so that all tests with the same type of message share one loop.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use stormglass_machine::{AfterFlush, AfterGap, FlushError, Gap, Kind, Machine, NodeId};
use stormglass_simulator::{Faults, Plain, Settings};

pub const MS: Duration = Duration::from_millis(1);
pub const SECOND: Duration = Duration::from_secs(1);

pub type Input<M = u64> = stormglass_machine::Input<Toy<M>>;
pub type Env<'a, M = u64> = stormglass_machine::Env<'a, Toy<M>>;
pub type Toys<M = u64> = Plain<Toy<M>>;

/// The message of a toy. Each further type costs an event loop: prefer `u64` and [`Named`].
pub trait Message: Kind + Clone + Hash + Debug + 'static {}

impl<M: Kind + Clone + Hash + Debug + 'static> Message for M {}

/// A number with a name: `"Kind"` or `"plane/Kind"`.
#[derive(Clone, Copy, Debug, Hash)]
pub struct Named(pub &'static str, pub u64);

impl Kind for Named {
    fn kind(&self) -> &'static str {
        self.0.split_once('/').map_or(self.0, |(_, kind)| kind)
    }

    fn plane(&self) -> &'static str {
        self.0.split_once('/').map_or("", |(plane, _)| plane)
    }
}

/// The methods of [`Machine`] in which toys differ. [`from_fn`] is shorter where one number is all
/// that properties and the disk need.
pub trait Behaviour<M: Message = u64>: Any {
    fn step(&mut self, input: Input<M>, env: &mut Env<M>);

    fn restore(&mut self, _record: u64) {}

    fn restore_gap(&mut self, gap: Gap) -> AfterGap {
        if gap.at_end { AfterGap::Continue } else { AfterGap::Refuse }
    }

    fn flush_failed(&mut self, _: FlushError) -> AfterFlush {
        AfterFlush::Stop
    }
}

/// A behaviour that is one function. Its first argument is the [number](Toy::number) of the toy,
/// which begins as the last record, or as 0. A crash loses the variables that it captures.
pub fn from_fn<M: Message>(
    step: impl FnMut(&mut u64, Input<M>, &mut Env<M>) + 'static,
) -> impl Behaviour<M> {
    Function { number: 0, step: Box::new(step) }
}

type Step<M> = dyn FnMut(&mut u64, Input<M>, &mut Env<M>);

struct Function<M: Message> {
    number: u64,
    step: Box<Step<M>>,
}

impl<M: Message> Behaviour<M> for Function<M> {
    fn step(&mut self, input: Input<M>, env: &mut Env<M>) {
        (self.step)(&mut self.number, input, env);
    }

    fn restore(&mut self, record: u64) {
        self.number = record;
    }
}

/// A machine with any behaviour. Its requests, responses and records are numbers.
pub struct Toy<M: Message = u64>(Box<dyn Behaviour<M>>);

impl<M: Message> Toy<M> {
    pub fn new(behaviour: impl Behaviour<M>) -> Self {
        Toy(Box::new(behaviour))
    }

    /// The behaviour with its state.
    pub fn inner<B: Behaviour<M>>(&self) -> &B {
        let behaviour: &dyn Any = &*self.0;
        behaviour.downcast_ref().expect("the toy has this behaviour")
    }

    /// The number of a behaviour that [`from_fn`] has created.
    pub fn number(&self) -> u64 {
        self.inner::<Function<M>>().number
    }
}

impl<M: Message> Machine for Toy<M> {
    type Message = M;
    type Request = u64;
    type Response = u64;
    type Timer = &'static str;
    type Record = u64;

    fn restore(&mut self, record: u64) {
        self.0.restore(record);
    }

    fn restore_gap(&mut self, gap: Gap) -> AfterGap {
        self.0.restore_gap(gap)
    }

    fn flush_failed(&mut self, error: FlushError) -> AfterFlush {
        self.0.flush_failed(error)
    }

    fn step(&mut self, input: Input<M>, env: &mut Env<M>) {
        self.0.step(input, env);
    }

    fn state(&self) -> &'static str {
        "Playing"
    }
}

/// A cluster of toys with the same behaviour.
pub fn toys<M: Message, B: Behaviour<M>>(
    nodes: u32,
    settings: Settings,
    behaviour: impl Fn() -> B + Send + Sync + 'static,
) -> Toys<M> {
    Plain::from_fn("toys", nodes, move |_| Toy::new(behaviour())).settings(settings)
}

/// The default settings with these faults.
pub fn under(faults: Faults) -> Settings {
    Settings { faults, ..Settings::default() }
}

/// The other node of a cluster of two.
pub fn peer(node: NodeId) -> NodeId {
    NodeId(1 - node.0)
}
