//! Histories in which no value is added twice, for the tests and the benchmark of the monitors.

use stormglass_history::models::list::{List, ListOperation, ListResult};
use stormglass_history::models::map::{Map, MapOperation, MapResult};
use stormglass_history::models::queue::{Queue, QueueOperation, QueueResult};
use stormglass_history::models::register::{Register, RegisterOperation, RegisterResult};
use stormglass_history::models::set::{Set, SetOperation, SetResult};
use stormglass_history::{CallId, HistoryOf, Object};

use super::clients::Clients;
use super::large::{Planted, SEED};
use super::rng::TestRng;
use super::script::{Script, Step};

pub trait Unique: Object + Default + 'static {
    /// Observing operations per thousand in a long history.
    const OBSERVING: usize = 500;

    /// An operation that adds this value. The smaller values have been drawn before.
    fn add(value: i64, rng: &mut TestRng) -> Self::Operation;

    fn observe() -> Self::Operation;

    /// Returns true if the result shows a value.
    fn shows_value(result: &Self::Result) -> bool;

    /// Returns true for the result of a compare-and-set that found another value.
    fn is_mismatch(_: &Self::Result) -> bool {
        false
    }
}

impl Unique for Register {
    fn add(value: i64, rng: &mut TestRng) -> RegisterOperation {
        match rng.below(2) {
            0 => RegisterOperation::Write(value),
            _ => RegisterOperation::CompareAndSet(recent(value, rng), value),
        }
    }

    fn observe() -> RegisterOperation {
        RegisterOperation::Read
    }

    fn shows_value(result: &RegisterResult) -> bool {
        matches!(result, RegisterResult::Value(Some(_)))
    }

    fn is_mismatch(result: &RegisterResult) -> bool {
        *result == RegisterResult::Set(false)
    }
}

impl Unique for Map {
    fn add(value: i64, rng: &mut TestRng) -> MapOperation {
        let from = Some(recent(value, rng)).filter(|from| *from > 0);
        match rng.below(2) {
            0 => MapOperation::Put(0, value),
            _ => MapOperation::CompareAndSet(0, from, value),
        }
    }

    fn observe() -> MapOperation {
        MapOperation::Get(0)
    }

    fn shows_value(result: &MapResult) -> bool {
        matches!(result, MapResult::Value(Some(_)))
    }

    fn is_mismatch(result: &MapResult) -> bool {
        *result == MapResult::Set(false)
    }
}

/// Mostly one of the two values before this one, sometimes itself or the next.
fn recent(value: i64, rng: &mut TestRng) -> i64 {
    value + [-1, -1, -1, -1, -2, -2, 0, 1][rng.below(8)]
}

impl Unique for Queue {
    fn add(value: i64, _: &mut TestRng) -> QueueOperation {
        QueueOperation::Enqueue(value)
    }

    fn observe() -> QueueOperation {
        QueueOperation::Dequeue
    }

    fn shows_value(result: &QueueResult) -> bool {
        matches!(result, QueueResult::Item(Some(_)))
    }
}

impl Unique for Set {
    const OBSERVING: usize = 1;

    fn add(value: i64, _: &mut TestRng) -> SetOperation {
        SetOperation::Add(value)
    }

    fn observe() -> SetOperation {
        SetOperation::Read
    }

    fn shows_value(result: &SetResult) -> bool {
        matches!(result, SetResult::Items(items) if !items.is_empty())
    }
}

impl Unique for List {
    const OBSERVING: usize = 1;

    fn add(value: i64, _: &mut TestRng) -> ListOperation {
        ListOperation::Append(value)
    }

    fn observe() -> ListOperation {
        ListOperation::Read
    }

    fn shows_value(result: &ListResult) -> bool {
        matches!(result, ListResult::Items(items) if !items.is_empty())
    }
}

pub type ScriptOf<T> = Script<<T as Object>::Operation, <T as Object>::Result>;

/// A linearizable history with this many observing operations per thousand.
pub fn script<T: Unique>(clients: Clients, observing: usize, rng: &mut TestRng) -> ScriptOf<T> {
    let mut value = 0;
    clients.run(&T::default(), rng, &mut |rng| {
        if rng.per_mille(observing) {
            return T::observe();
        }
        value += 1;
        T::add(value, rng)
    })
}

/// Lets each compare-and-set that found another value fail without a result, as in Jepsen.
pub fn fail_mismatches<T: Unique>(script: &mut ScriptOf<T>) {
    for (_, step) in &mut script.steps {
        if matches!(step, Step::Complete(result) if T::is_mismatch(result)) {
            *step = Step::Fail;
        }
    }
}

/// Calls of 10 clients on one key. One call in a hundred is of unknown outcome.
pub fn long_script<T: Unique>(calls: usize) -> ScriptOf<T> {
    let clients = Clients { clients: 10, calls, unknown: 10, failing: 0 };
    script::<T>(clients, T::OBSERVING, &mut TestRng::new(SEED))
}

/// A [`long_script`] of 100,000 calls with failed mismatches, and the call of the planted violation.
pub fn long_history<T: Unique>(planted: Planted) -> (HistoryOf<T>, Option<CallId>) {
    let mut script = long_script::<T>(100_000);
    fail_mismatches::<T>(&mut script);
    with_stale_result::<T>(script, planted)
}

/// Lets a call return the result of the first call that showed a value. Returns the history and
/// that call.
pub fn with_stale_result<T: Unique>(
    mut script: ScriptOf<T>,
    planted: Planted,
) -> (HistoryOf<T>, Option<CallId>) {
    let shows_value = |place: &usize| match &script.steps[*place].1 {
        Step::Complete(result) => T::shows_value(result),
        _ => false,
    };
    let showing: Vec<usize> = (0..script.steps.len()).filter(shows_value).collect();
    let place = match planted {
        Planted::Nothing => None,
        Planted::NearTheStart => Some(showing[showing.len() / 20]),
        Planted::AtTheEnd => showing.last().copied(),
    };
    if let Some(place) = place {
        script.steps[place].1 = script.steps[showing[0]].1.clone();
    }
    let history = script.history().expect("the clients produce a well-formed history");
    let wrong = place.and_then(|place| history.events().nth(place)).map(|(_, call, _)| call);
    (history, wrong)
}
