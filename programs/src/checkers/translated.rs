//! Gives the requests of a checker's definition to clients that are functions.

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use stormglass_checkers::internal::{Answer, Definition, Draw, Keys, Request};
use stormglass_history::History;
use stormglass_machine::Kind;
use stormglass_simulator::internal::CounterKind;
use stormglass_simulator::{Checker, LoggedRequest, Verdict};

use crate::internal::{Last, LastWorkload, Tries};
use crate::{Program, Programs};

/// The last requests follow those of `ask_later`, which are planned within a second.
const BEGIN: Duration = Duration::from_millis(1_001);

/// Time after the faults from which changes must succeed.
const RECOVERY: Duration = Duration::from_secs(8);

/// A type for the requests of one checker, whose answers have the type `A`.
pub trait Translated<A> {
    /// Translates a request of that checker.
    fn of(request: Request) -> Self;

    /// Translates it back.
    fn request(&self) -> Request;

    /// Translates a successful answer. Only a checker that allows stale reads needs the content.
    fn answer(_answer: &A) -> Answer {
        Answer::Done
    }
}

impl Translated<Answer> for Request {
    fn of(request: Request) -> Self {
        request
    }

    fn request(&self) -> Request {
        self.clone()
    }

    fn answer(answer: &Answer) -> Answer {
        answer.clone()
    }
}

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// Adds `times` requests of a checker, and its last ones. `progress` names its property for reads.
    #[track_caller]
    pub(super) fn ask_as(
        self,
        checker: impl Definition + Copy + 'static,
        times: u32,
        progress: &'static str,
    ) -> Self
    where
        Q: Translated<A>,
    {
        let keys = Keys::fixed(checker.keys());
        self.ask_numbered(times, move |number, rng| {
            Q::of(checker.draw(&Draw { number, times, keys, earlier: &[] }, rng))
        })
        .with_last(Last {
            workload: Box::new(Defined(checker)),
            progress,
            readable: Duration::ZERO,
            reads: BEGIN,
            changes: BEGIN,
            recovery: RECOVERY,
            driven: 0,
            swept_clients: None,
            particulars: Box::new(|_, _| None),
        })
    }
}

/// The last requests of a definition.
struct Defined<D>(D);

impl<D: Definition, Q: Translated<A> + Kind, A> LastWorkload<Q, A> for Defined<D> {
    fn reads(&self) -> Vec<Q> {
        self.0.reads().into_iter().map(Q::of).collect()
    }

    fn changes(&self, number: &mut dyn FnMut() -> u64) -> Vec<Q> {
        self.0.changes(number).into_iter().map(Q::of).collect()
    }

    fn is_read(&self, request: &Q) -> bool {
        request.request().is_repeatable()
    }

    fn next(&self, tries: &Tries<'_, Q, A>, number: u64) -> Option<Q> {
        Some(Q::of(tries.retry(&self.0, number)))
    }

    fn shows_changes(&self, tries: &Tries<'_, Q, A>) -> Verdict {
        tries.show_changes(&self.0)
    }

    fn gap(&self, history: &History<Q, A>) -> Option<CounterKind<'static>> {
        // Only a checker that allows stale reads judges the last ones by itself.
        let checker = Some(&self.0).filter(|it| it.allows_stale_reads())?;
        checker.gap(&history.map(|it| Some(it.request()), |_, it| Q::answer(it)))
    }

    fn further_tries(&self) -> usize {
        self.0.further_tries()
    }
}
