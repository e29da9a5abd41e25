//! Simulated clients of a correct object. Their histories are linearizable by construction.

use std::collections::BTreeMap;

use stormglass_history::{HistoryOf, Object};

use super::draw::Draw;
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
    /// The history of clients that invoke random operations.
    pub fn history<T: Draw>(&self, object: &T, seed: u64) -> HistoryOf<T> {
        let script = self.run(object, &mut TestRng::new(seed), &mut |rng| object.draw(rng));
        script.history().expect("the clients produce a well-formed history")
    }

    /// Runs clients that invoke the operations from `draw` on an object.
    pub fn run<T: Object>(
        &self,
        object: &T,
        rng: &mut TestRng,
        draw: &mut dyn FnMut(&mut TestRng) -> T::Operation,
    ) -> Script<T::Operation, T::Result> {
        let mut states = BTreeMap::new();
        self.run_on(rng, draw, &mut |operation| {
            let state = states.entry(object.key(operation));
            object.apply_in_place(state.or_insert_with_key(|key| object.initial(key)), operation)
        })
    }

    /// Runs clients of the server `apply`. A call takes effect at some instant while it is open. One
    /// of unknown outcome takes effect at any time after its invocation, or never.
    pub fn run_on<O: Clone, R>(
        &self,
        rng: &mut TestRng,
        draw: &mut dyn FnMut(&mut TestRng) -> O,
        apply: &mut dyn FnMut(&O) -> R,
    ) -> Script<O, R> {
        let mut steps = Vec::new();
        let mut open: Vec<Option<OpenCall<O, R>>> = (0..self.clients).map(|_| None).collect();
        // Operations that timed out and will take effect later.
        let mut delayed: Vec<O> = Vec::new();
        let mut invoked = 0;
        while invoked < self.calls || open.iter().any(Option::is_some) {
            if !delayed.is_empty() && rng.per_mille(200) {
                apply(&delayed.swap_remove(rng.below(delayed.len())));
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
                    call.result = Some(apply(&call.operation));
                }
                Some(call) => {
                    if call.end == End::Unknown && rng.per_mille(700) {
                        delayed.push(call.operation.clone());
                    }
                    let step = match call.result.take() {
                        Some(result) => Step::Complete(result),
                        None if call.end == End::Fails => Step::Fail,
                        None => Step::Unknown,
                    };
                    steps.push((client as u32, step));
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
