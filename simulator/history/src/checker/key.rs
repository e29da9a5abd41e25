//! Decides the calls of one key: by the monitor of the model, or else by the search.

use crate::call::CallId;
use crate::model::{HistoryOf, Model};
use crate::monitor::{Monitored, Span};

use super::bounds::{Bound, Bounds, Effort};
use super::partition::Partition;
use super::search::{Ended, Next, Search};

/// The calls of one key, in the order of their invocations.
pub(crate) struct KeyCalls<'a, M: Model> {
    pub(crate) model: &'a M,
    pub(crate) history: &'a HistoryOf<M>,
    pub(crate) key: &'a M::Key,
    pub(crate) calls: &'a [CallId],
}

/// The result of [`KeyCalls::decide`].
pub(crate) enum KeyDecision {
    Linearizable(Vec<CallId>),
    /// No order includes the calls of more completions than `frontier`. A monitor gives none.
    NotLinearizable {
        frontier: Option<usize>,
    },
    GaveUp {
        bound: Bound,
        placed: usize,
        completed: usize,
    },
}

impl<'a, M: Model> KeyCalls<'a, M> {
    /// Decides the prefix of the events before number `end`.
    pub(crate) fn decide(&self, end: u32, bounds: Bounds) -> (KeyDecision, Effort) {
        self.monitor(end, bounds).unwrap_or_else(|| self.search(end, bounds))
    }

    /// Asks the monitor of the model. An answer costs one step for each call.
    pub(crate) fn monitor(&self, end: u32, bounds: Bounds) -> Option<(KeyDecision, Effort)> {
        let (ids, spans): (Vec<_>, Vec<_>) = self.spans(end).unzip();
        let steps = spans.len() as u64;
        if steps > bounds.steps {
            return None;
        }
        let decided = match self.model.monitor(self.key, &spans) {
            Monitored::Linearizable(order) => {
                KeyDecision::Linearizable(order.into_iter().map(|index| ids[index]).collect())
            }
            Monitored::NotLinearizable => KeyDecision::NotLinearizable { frontier: None },
            Monitored::Undecided => return None,
        };
        Some((decided, Effort { steps, ..Effort::default() }))
    }

    /// The calls that were invoked before event `end` and have not failed.
    pub(crate) fn spans(
        &self,
        end: u32,
    ) -> impl Iterator<Item = (CallId, Span<'a, M::Operation, M::Result>)> {
        let history = self.history;
        let calls = self.calls.iter().filter(move |&&id| history.call(id).may_have_happened());
        let spans = calls.map(move |&id| (id, self.span(id, end)));
        spans.take_while(move |(_, span)| span.invoked < end)
    }

    /// The call as it is known before event `end`.
    pub(crate) fn span(&self, id: CallId, end: u32) -> Span<'a, M::Operation, M::Result> {
        let call = self.history.call(id);
        let completion = call.completion().filter(|(at, _)| at.event < end);
        Span {
            operation: &call.operation,
            result: completion.map(|(_, result)| result),
            invoked: call.invoked.event,
            completed: completion.map_or(u32::MAX, |(at, _)| at.event),
        }
    }

    /// See [`Partition::new`].
    pub(crate) fn partition(&self, end: u32, apart: Option<CallId>) -> Partition {
        Partition::new(self.model, self.history, self.calls, end, apart)
    }

    fn search(&self, end: u32, bounds: Bounds) -> (KeyDecision, Effort) {
        let partition = self.partition(end, None);
        let mut search = Search::new(self.model, self.history, &partition, bounds);
        let completed = partition.completions.len();
        let mut farthest = 0;
        let ended = search.run(self.model.initial(self.key), &mut |search| {
            farthest = farthest.max(search.current.frontier);
            if search.current.frontier == completed { Next::Stop } else { Next::Continue }
        });
        let decided = match ended {
            Ended::Stopped => KeyDecision::Linearizable(search.current.order().collect()),
            Ended::Exhausted => KeyDecision::NotLinearizable { frontier: Some(farthest) },
            Ended::OutOf(bound) => KeyDecision::GaveUp { bound, placed: farthest, completed },
        };
        (decided, search.effort)
    }
}
