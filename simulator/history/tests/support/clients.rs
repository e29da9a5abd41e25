//! Simulated clients of a correct object. Their histories are linearizable by construction.

use std::collections::BTreeMap;

use stormglass_history::Object;

use super::rng::TestRng;
use super::script::{Script, Step};

#[derive(Clone, Copy, Debug)]
pub struct Clients {
    pub clients: usize,
    pub calls: usize,
    /// Calls of unknown outcome, per thousand.
    pub unknown: usize,
    /// Calls that fail, per thousand.
    pub failing: usize,
}

struct OpenCall<O, R> {
    operation: O,
    /// `None` until the call takes effect.
    result: Option<R>,
    end: End,
}

#[derive(Clone, Copy, PartialEq)]
enum End {
    Completes,
    Fails,
    Unknown,
}

impl Clients {
    /// Runs clients that invoke the operations from `draw`. A call takes effect at some instant
    /// while it is open. One of unknown outcome takes effect at any time after its invocation, or
    /// never.
    pub fn run<T: Object>(
        &self,
        object: &T,
        rng: &mut TestRng,
        draw: &mut dyn FnMut(&mut TestRng) -> T::Operation,
    ) -> Script<T::Operation, T::Result> {
        let mut server = Server { object, states: BTreeMap::new() };
        let mut steps = Vec::new();
        let mut open: Vec<Option<OpenCall<T::Operation, T::Result>>> =
            (0..self.clients).map(|_| None).collect();
        // Operations that timed out and will take effect later.
        let mut delayed: Vec<T::Operation> = Vec::new();
        let mut invoked = 0;
        while invoked < self.calls || open.iter().any(Option::is_some) {
            if !delayed.is_empty() && rng.per_mille(200) {
                let operation = delayed.swap_remove(rng.below(delayed.len()));
                server.apply(&operation);
            }
            let client = rng.below(self.clients);
            match &mut open[client] {
                None if invoked < self.calls => {
                    invoked += 1;
                    let operation = draw(rng);
                    steps.push((client as u32, Step::Invoke(operation.clone())));
                    open[client] = Some(OpenCall { operation, result: None, end: self.end(rng) });
                }
                None => {}
                Some(call) if call.result.is_none() && call.end == End::Completes => {
                    call.result = Some(server.apply(&call.operation));
                }
                Some(call) => {
                    steps.push((
                        client as u32,
                        match (call.end, call.result.take()) {
                            (_, Some(result)) => Step::Complete(result),
                            (End::Fails, None) => Step::Fail,
                            (End::Unknown | End::Completes, None) => {
                                if rng.per_mille(700) {
                                    delayed.push(call.operation.clone());
                                }
                                Step::Unknown
                            }
                        },
                    ));
                    open[client] = None;
                }
            }
        }
        // The last calls of unknown outcome stay open at the end of the history.
        while steps.last().is_some_and(|(_, step)| matches!(step, Step::Unknown)) {
            steps.pop();
        }
        Script { steps }
    }

    fn end(&self, rng: &mut TestRng) -> End {
        match rng.below(1_000) {
            chance if chance < self.unknown => End::Unknown,
            chance if chance < self.unknown + self.failing => End::Fails,
            _ => End::Completes,
        }
    }
}

struct Server<'a, T: Object> {
    object: &'a T,
    states: BTreeMap<T::Key, T::State>,
}

impl<T: Object> Server<'_, T> {
    fn apply(&mut self, operation: &T::Operation) -> T::Result {
        let key = self.object.key(operation);
        let state = self.states.entry(key.clone()).or_insert_with(|| self.object.initial(&key));
        self.object.apply_in_place(state, operation)
    }
}
