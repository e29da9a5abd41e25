//! A state in which a call cannot return its result, and the alternatives at that point.

use std::collections::BTreeSet;

use crate::call::CallId;
use crate::model::{HistoryOf, Model};

use super::configuration::Choice;
use super::key::KeyCalls;
use super::search::Search;

/// Maximum number of dead ends that a violation lists.
pub const MAX_DEAD_ENDS: usize = 32;

/// Maximum number of earlier calls that are listed with a dead end.
const MAX_BEFORE: usize = 6;

/// Maximum number of other calls that the dead end of an order lists: those invoked last. More
/// would leave no room in the picture for the calls before it.
const MAX_OPEN: usize = 4;

/// A reachable state in which the model refuses the violating call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadEnd<S> {
    /// The last calls that led to the state, in their order.
    pub before: Vec<CallId>,
    /// The state after these calls.
    pub state: S,
    /// Calls whose results require the violating call to take effect before them. Empty in most
    /// cases.
    pub after: Vec<CallId>,
    /// The possible next calls, and why they do not help. The first one is the violating call.
    pub candidates: Vec<Candidate<S>>,
}

/// A possible next call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Candidate<S> {
    /// The call.
    pub call: CallId,
    /// The outcome of placing the call here.
    pub fate: Fate<S>,
}

/// The outcome of placing a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fate<S> {
    /// The call cannot return its result in this state.
    Refused,
    /// The call fits and leads to these states, which are dead ends as well.
    LeadsTo(Vec<S>),
}

/// The point in the current order of a search at which a call is refused.
pub(crate) struct RefusedAt {
    /// Number of calls before it.
    before: usize,
    /// Number of the state.
    state: u32,
    /// The calls after it. Empty, unless the call is already placed as one of unknown outcome,
    /// where it would return another result.
    after: Vec<CallId>,
}

impl RefusedAt {
    /// Two places are the same dead end if their keys are equal.
    pub(crate) fn key(&self) -> (u32, Vec<CallId>) {
        (self.state, self.after.clone())
    }
}

/// Finds the place at which the call is refused in the current order of the search.
pub(crate) fn place<M: Model>(search: &Search<'_, M>, refused: CallId) -> RefusedAt {
    let placed = &search.current.placed;
    match placed.iter().rposition(|placed| placed.call == refused) {
        Some(before) => RefusedAt {
            before,
            state: placed[before].state_before,
            after: placed[before + 1..].iter().map(|placed| placed.call).collect(),
        },
        None => RefusedAt { before: placed.len(), state: search.current.state, after: Vec::new() },
    }
}

/// The dead end at this place.
pub(crate) fn dead_end<M: Model>(
    model: &M,
    history: &HistoryOf<M>,
    search: &Search<'_, M>,
    refused: CallId,
    place: &RefusedAt,
) -> DeadEnd<M::State> {
    let state = search.state_of(place.state);
    let first = place.before.saturating_sub(MAX_BEFORE);
    let current = &search.current;
    let before = &current.placed[first..place.before];
    let mut candidates = vec![Candidate { call: refused, fate: Fate::Refused }];
    if place.before == current.placed.len() {
        let others = current.candidates().map(|choice| (choice, current.call_of(choice)));
        let others = others.filter(|(_, call)| *call != refused);
        candidates.extend(others.map(|(choice, id)| {
            let call = history.call(id);
            let result = call.result().filter(|_| matches!(choice, Choice::Completed(_)));
            Candidate { call: id, fate: outcome(model, state, &call.operation, result) }
        }));
    }
    DeadEnd {
        before: before.iter().map(|placed| placed.call).collect(),
        state: state.clone(),
        after: place.after.clone(),
        candidates,
    }
}

/// The dead end of an order of the calls before `event`, at which the refused call completes.
///
/// # Panics
///
/// If the model does not accept the order of its own monitor.
pub(crate) fn of_order<M: Model>(
    calls: &KeyCalls<'_, M>,
    order: &[CallId],
    refused: CallId,
    event: u32,
) -> DeadEnd<M::State> {
    let model = calls.model;
    let place = order.iter().position(|&call| call == refused).unwrap_or(order.len());
    let mut states = vec![model.initial(calls.key)];
    for span in order[..place].iter().map(|&call| calls.span(call, event)) {
        model.advance_states(&mut states, span.operation, span.result);
    }
    let Some(state) = states.pop() else {
        panic!("the model {} refuses the order that its monitor has found", model.name())
    };
    let mut candidates = vec![Candidate { call: refused, fate: Fate::Refused }];
    if place == order.len() {
        let placed: BTreeSet<_> = order.iter().copied().chain([refused]).collect();
        let open = calls.spans(event).filter(|(call, _)| !placed.contains(call));
        let open: Vec<_> = open.filter(|(_, it)| !model.reads_only(it.operation, None)).collect();
        candidates.extend(open[open.len().saturating_sub(MAX_OPEN)..].iter().map(
            |(call, span)| Candidate {
                call: *call,
                fate: outcome(model, &state, span.operation, None),
            },
        ));
    }
    DeadEnd {
        before: order[place.saturating_sub(MAX_BEFORE)..place].to_vec(),
        state,
        after: order.get(place + 1..).unwrap_or_default().to_vec(),
        candidates,
    }
}

fn outcome<M: Model>(
    model: &M,
    state: &M::State,
    operation: &M::Operation,
    result: Option<&M::Result>,
) -> Fate<M::State> {
    let mut states = vec![state.clone()];
    model.advance_states(&mut states, operation, result);
    if states.is_empty() { Fate::Refused } else { Fate::LeadsTo(states) }
}
