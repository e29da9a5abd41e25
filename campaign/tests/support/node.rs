//! A machine whose behaviour is a function. The event loop is compiled for each type of machine, so tests share one.

use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_simulator::{Deviation, Faults, Plain, Settings};

/// The timer of nodes that need only one.
pub const TICK: &str = "Tick";

/// The behaviour of a [`Node`].
type Step = dyn Fn(&mut Node, Input<Node>, &mut Env<'_, Node>) + Send + Sync;

/// The step function gives the fields their meaning.
pub struct Node {
    /// After a restart, the last record.
    pub value: u64,
    /// After a restart, all records.
    pub list: Vec<u64>,
    pub count: u64,
    pub received: Vec<(NodeId, u64)>,
    pub step: Arc<Step>,
}

impl Node {
    pub fn new(
        step: impl Fn(&mut Node, Input<Node>, &mut Env<'_, Node>) + Send + Sync + 'static,
    ) -> Node {
        Node { value: 0, list: Vec::new(), count: 0, received: Vec::new(), step: Arc::new(step) }
    }
}

impl Machine for Node {
    type Message = u64;
    type Request = u64;
    type Response = u64;
    type Timer = &'static str;
    type Record = u64;

    fn restore(&mut self, record: u64) {
        self.value = record;
        self.list.push(record);
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        Arc::clone(&self.step)(self, input, env);
    }

    fn state(&self) -> &'static str {
        "Running"
    }
}

/// A scenario of so many nodes with this behaviour.
pub fn nodes(
    name: &'static str,
    count: u32,
    step: impl Fn(&mut Node, Input<Node>, &mut Env<'_, Node>) + Copy + Send + Sync + 'static,
) -> Plain<Node> {
    Plain::from_fn(name, count, move |_| Node::new(step))
}

/// Adds each request to the value.
pub fn adds(node: &mut Node, input: Input<Node>, _: &mut Env<'_, Node>) {
    if let Input::Request { request, .. } = input {
        node.value += request;
    }
}

/// The nth request of client 0, to node 0.
pub fn asked(nth: u32, at_ms: u64, request: u64) -> Deviation<u64> {
    let at = Duration::from_millis(at_ms);
    Deviation::Request { client: 0, nth, at, node: NodeId(0), request }
}

/// The default settings with only these faults.
pub fn only(faults: Faults) -> Settings {
    Settings { faults, ..Settings::default() }
}
