//! Linearizability checks of the operations of clients.

use std::cell::Cell;
use std::time::Duration;

use stormglass_history::{
    Bounds, CallId, History, Model, Moment, Outcome, Verdict as Answer, check,
};
use stormglass_machine::Machine;

use crate::checks::counter_kind::CounterKind;
use crate::checks::property::{Verdict, Violation};
use crate::faults::{RequestOf, span_in_words};
use crate::{Counters, GapKind, Scenario, World};

/// Counter of histories that could not be checked within the bounds.
pub const UNDECIDED: &str = "histories too hard to judge within the bounds";

/// The reason why the clients of a campaign are [not judged](CounterKind::Unjudged).
pub const NO_SUCCESS: &str = "no request of a client has succeeded";

/// Counts the operations that have succeeded.
pub const COMPLETED: &str = "operations of clients: completed";
/// Counts those without an effect.
pub const FAILED: &str = "operations of clients: failed";
/// Counts the others.
pub const UNKNOWN: &str = "operations of clients: of unknown outcome";

impl<S: Scenario> World<'_, S> {
    /// Holds if the [history](crate::Cluster::history) of this run is linearizable: a sequential
    /// object that follows the model could have given the same answers. For a property that is
    /// checked once, [at the end](crate::Property::finally). Several properties can judge one
    /// history by different models.
    ///
    /// `operation` converts a request for the model, or returns `None` to leave it out. `result`
    /// converts an answer; it is called only for operations that are [done](crate::Reply::Done).
    ///
    /// A history that cannot be checked within the bounds passes. The counter [`UNDECIDED`] appears
    /// in the reports of campaigns.
    ///
    /// `Bounds::default()` stands for [`Bounds::PER_RUN`] here: its own values are meant for a single
    /// long history, and would hold up a seed for many seconds. Other bounds apply as they are. A
    /// check counts as one step of the run, so much larger ones need a larger `STORMGLASS_STEP_LIMIT`.
    ///
    /// # Errors
    ///
    /// If it is not linearizable. The violation shows the longest linearizable beginning, and the
    /// call that cannot follow it.
    pub fn linearizable<M: Model>(
        &self,
        model: &M,
        bounds: Bounds,
        operation: impl FnMut(&RequestOf<S>) -> Option<M::Operation>,
        result: impl FnMut(&RequestOf<S>, &<S::Machine as Machine>::Response) -> M::Result,
    ) -> Verdict {
        self.judged().linearizable(model, bounds, operation, result)
    }

    /// The history of this run, for verdicts that do not depend on the scenario.
    #[doc(hidden)]
    pub fn judged(&self) -> Judged<'_, RequestOf<S>, <S::Machine as Machine>::Response> {
        Judged { history: self.history(), undecided: &self.undecided }
    }

    /// Raises the gap of a run whose history could not be checked.
    pub(crate) fn count_undecided(&self, counters: &mut Counters) {
        if self.undecided.get() > 0 {
            let text = "the history of the clients could not be checked in some runs";
            counters.raise(GapKind::Undecided.of(text, "let the clients send fewer requests"));
        }
    }

    /// Counts the operations of clients by outcome, and the histories that could not be checked.
    pub(crate) fn count_operations(&self, counters: &mut Counters) {
        counters.add(UNDECIDED, self.undecided.get());
        let names = self.scenario.hooks().node_names();
        let count = |like: fn(&Outcome<_>) -> bool| {
            let calls = self.history().calls().iter().filter(|call| like(&call.outcome));
            // An operator is no client, and its failures have counters of their own.
            calls.filter(|it| it.result().is_some() || !names.is_operator(it.client.0)).count()
                as u64
        };
        counters.add(COMPLETED, count(|outcome| matches!(outcome, Outcome::Completed { .. })));
        counters.add(FAILED, count(|outcome| matches!(outcome, Outcome::Failed { .. })));
        counters.add(UNKNOWN, count(|outcome| matches!(outcome, Outcome::Unknown { .. })));
    }
}

/// The history of a run, with the run's counter [`UNDECIDED`].
#[derive(Debug)]
pub struct Judged<'w, Q, A> {
    /// The calls of all clients.
    pub history: &'w History<Q, A>,
    undecided: &'w Cell<u64>,
}

impl<Q, A> Judged<'_, Q, A> {
    /// See [`World::linearizable`].
    ///
    /// # Errors
    ///
    /// The same.
    pub fn linearizable<M: Model>(
        &self,
        model: &M,
        bounds: Bounds,
        mut operation: impl FnMut(&Q) -> Option<M::Operation>,
        result: impl FnMut(&Q, &A) -> M::Result,
    ) -> Verdict {
        // Calls that are left out have numbers, too.
        let (mut numbers, mut judged) = ((0..).map(CallId), Vec::new());
        let judge = |request: &Q| {
            let number = numbers.next().expect("calls have numbers");
            let operation = operation(request)?;
            judged.push(number);
            Some(operation)
        };
        let history = self.history.map(judge, result);
        let bounds = if bounds == Bounds::default() { Bounds::PER_RUN } else { bounds };
        match check(model, &history, bounds).verdict {
            Answer::Linearizable(_) => Ok(()),
            Answer::NotLinearizable(violation) => {
                let clock = |at: Moment| span_in_words(Duration::from_nanos(at.nanoseconds));
                let detail = violation.describe_timed(model, &history, clock);
                let others =
                    violation.concerned().into_iter().filter(|call| *call != violation.call);
                let calls = std::iter::once(violation.call).chain(others);
                Err(Violation::new(detail.trim_end())
                    .shown_by(calls.map(|call| judged[call.index()])))
            }
            Answer::GaveUp(_) => {
                self.give_up();
                Ok(())
            }
        }
    }

    /// Notes that a checker has used up its budget without a verdict on this history.
    pub fn give_up(&self) {
        self.undecided.set(self.undecided.get() + 1);
    }
}

impl Counters {
    /// The names of the counters of checkers that have seen nothing in any of so many seeds.
    #[doc(hidden)]
    pub fn unjudged(&self, seeds: u64) -> Vec<String> {
        let is_raised = |name| self.get(name).runs > 0;
        let lacks_success = !is_raised(COMPLETED) && (is_raised(FAILED) || is_raised(UNKNOWN));
        let of_clients = lacks_success.then(|| CounterKind::Unjudged(NO_SUCCESS).to_string());
        let raised = self
            .iter()
            .filter(|(name, it)| CounterKind::of(name).unjudged().is_some() && it.runs >= seeds);
        raised.map(|(name, _)| name.to_owned()).chain(of_clients).collect()
    }
}
