//! Compares the checker with a brute-force reference on random histories. Another test makes sure
//! that these histories would reveal the typical mistakes of a checker.

use stormglass_history::models::counter::Counter;
use stormglass_history::models::keyed::Keyed;
use stormglass_history::models::list::List;
use stormglass_history::models::lock::Lock;
use stormglass_history::models::map::Map;
use stormglass_history::models::queue::Queue;
use stormglass_history::models::register::Register;
use stormglass_history::models::set::Set;
use stormglass_history::{Bounds, HistoryOf, MAX_DEAD_ENDS, Model, Object, Verdict, check, verify};

use crate::support::clients::Clients;
use crate::support::draw::Draw;
use crate::support::mutate::mutate;
use crate::support::reference::{Rules, is_linearizable};
use crate::support::rng::TestRng;
use crate::support::script::{Script, Step};

/// Histories for each of ten models, more than a hundred thousand in total.
const HISTORIES: u64 = 11_500;

/// A random history of up to eight calls. At least one in three is linearizable by construction,
/// and marked with `true`. The others have up to four changes.
fn history<T: Draw>(object: &T, seed: u64) -> (HistoryOf<T>, bool) {
    let mut rng = TestRng::new(seed);
    let clients = Clients {
        clients: 1 + rng.below(4),
        calls: 8 - rng.below(8) * rng.below(8) / 7,
        unknown: [0, 200, 400][rng.below(3)],
        failing: [0, 150][rng.below(2)],
    };
    let mut script = clients.run(object, &mut rng, &mut |rng| object.draw(rng));
    let original = script.history().expect("the clients produce a well-formed history");
    let changes = [0, 2, 4][rng.below(3)];
    for _ in 0..changes {
        mutate(object, &mut rng, &mut script);
    }
    // Changes that make the history malformed are dropped.
    match script.history() {
        Ok(changed) if changes > 0 => (changed, false),
        _ => (original, true),
    }
}

/// Compares checker and reference on histories of the object. Both answers must be frequent.
fn agree<T: Draw>(object: &T) {
    let mut linearizable = 0;
    for seed in 0..HISTORIES {
        let (history, unchanged) = history(object, seed);
        let expected = agree_on(object, &history, seed);
        assert!(expected || !unchanged, "seed {seed}: not linearizable by construction");
        linearizable += u64::from(expected);
    }
    let violations = HISTORIES - linearizable;
    assert!(linearizable > HISTORIES / 3, "only {linearizable} linearizable");
    assert!(violations > HISTORIES / 12, "only {violations} violations");
}

/// Compares checker and reference on a history. Returns true if it is linearizable.
pub fn agree_on<M: Model>(model: &M, history: &HistoryOf<M>, seed: u64) -> bool {
    let expected = is_linearizable(model, history, Rules::Correct);
    let checked = check(model, history, Bounds::default());
    match &checked.verdict {
        Verdict::Linearizable(witness) => {
            assert!(expected, "seed {seed}: the reference finds no order: {history:?}");
            assert_eq!(verify(model, history, witness), Ok(()), "seed {seed}: {history:?}");
        }
        Verdict::NotLinearizable(violation) => {
            assert!(!expected, "seed {seed}: the reference finds an order: {history:?}");
            let at = history.call(violation.call).completion().expect("it completed").0.event;
            let (key, ends) = (&violation.key, &violation.dead_ends);
            let has_order = |end| prefix_is_linearizable(model, history, key, end);
            assert!(has_order(at), "seed {seed}: there is an earlier violation");
            assert!(!has_order(at + 1), "seed {seed}: the call is no violation");
            assert!(violation.shortest, "seed {seed}");
            assert!(violation.all_dead_ends || ends.len() == MAX_DEAD_ENDS, "seed {seed}");
            assert!(!ends.is_empty(), "seed {seed}: {history:?}");
            assert!(violation.describe(model, history).contains("fits nowhere"));
        }
        Verdict::GaveUp(gave_up) => panic!("seed {seed}: {gave_up}"),
    }
    expected
}

/// Lets the reference check the calls of a key in the first `end` events. Omits calls that fail
/// later.
fn prefix_is_linearizable<M: Model>(
    model: &M,
    history: &HistoryOf<M>,
    key: &M::Key,
    end: u32,
) -> bool {
    let script = Script::of(history);
    let events = script.steps.into_iter().zip(history.events()).take(end as usize);
    let events = events.filter(|(_, (_, id, _))| {
        let call = history.call(*id);
        call.may_have_happened() && model.key(&call.operation) == *key
    });
    let steps = events.map(|(step, _)| step).collect();
    let prefix = Script { steps }.history().expect("a prefix is well formed");
    is_linearizable(model, &prefix, Rules::Correct)
}

macro_rules! agreements {
    ($($name:ident: $object:expr,)*) => {$(
        #[test]
        #[ignore = "slow"]
        fn $name() {
            agree(&$object);
        }
    )*};
}

agreements! {
    checker_and_reference_agree_on_registers: Register::<i64>::default(),
    checker_and_reference_agree_on_maps: Map::<i64, i64>::new(),
    checker_and_reference_agree_on_lists: List::<i64>::new(),
    checker_and_reference_agree_on_counters: Counter,
    checker_and_reference_agree_on_queues: Queue::<i64>::new(),
    checker_and_reference_agree_on_sets: Set::<i64>::new(),
    checker_and_reference_agree_on_locks: Lock,
    checker_and_reference_agree_without_hints: NoHints(Register::<i64>::default()),
}

#[test]
#[ignore = "slow"]
fn checker_and_reference_agree_on_many_queues_at_once() {
    let model = Keyed::<_, i64>::new(Queue::<i64>::new());
    let mut linearizable = 0;
    for seed in 0..HISTORIES {
        let mut rng = TestRng::new(seed);
        let (one, _) = history(&Queue::<i64>::new(), seed);
        // Each operation gets a random queue.
        let keyed = one.map(|it| Some((rng.below(2) as i64, it.clone())), |_, it| it.clone());
        linearizable += u64::from(agree_on(&model, &keyed, seed));
    }
    assert!(linearizable > HISTORIES / 10, "only {linearizable} linearizable");
    assert!(HISTORIES - linearizable > HISTORIES / 10, "{linearizable} linearizable");
}

/// Number of histories on which a checker with these rules gives a wrong answer.
fn wrong_answers<T: Draw>(object: &T, rules: Rules) -> usize {
    let differs = |seed: &u64| {
        let (history, _) = history(object, *seed);
        let right = is_linearizable(object, &history, Rules::Correct);
        right != is_linearizable(object, &history, rules)
    };
    (0..2_000).filter(differs).count()
}

#[test]
#[ignore = "slow"]
fn the_histories_reveal_typical_mistakes() {
    for rules in [
        Rules::NoRealTime,
        Rules::ProgramOrder,
        Rules::UnknownFailed,
        Rules::UnknownCompleted,
        Rules::UnknownUntilTimeout,
        Rules::FailedUnknown,
        Rules::OffByOne,
    ] {
        let wrong = [
            wrong_answers(&Register::<i64>::default(), rules),
            wrong_answers(&Map::<i64, i64>::new(), rules),
            wrong_answers(&List::<i64>::new(), rules),
            wrong_answers(&Counter, rules),
            wrong_answers(&Queue::<i64>::new(), rules),
            wrong_answers(&Lock, rules),
        ];
        assert!(wrong.iter().all(|&wrong| wrong >= 5), "{rules:?}: {wrong:?} of 2000");
    }
}

/// Hides the hints and the monitor of an object.
pub struct NoHints<T>(pub T);

impl<T: Object> Object for NoHints<T> {
    type Operation = T::Operation;
    type Result = T::Result;
    type State = T::State;
    type Key = T::Key;

    fn name(&self) -> &str {
        Object::name(&self.0)
    }

    fn key(&self, operation: &T::Operation) -> T::Key {
        Object::key(&self.0, operation)
    }

    fn initial(&self, key: &T::Key) -> T::State {
        Object::initial(&self.0, key)
    }

    fn apply(&self, state: &T::State, operation: &T::Operation) -> (T::State, T::Result) {
        self.0.apply(state, operation)
    }
}

impl<T: Draw> Draw for NoHints<T> {
    fn draw(&self, rng: &mut TestRng) -> T::Operation {
        self.0.draw(rng)
    }
}

/// A nondeterministic object: a die on a table.
struct Die;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Throw {
    /// Changes the value to any other.
    Any,
    /// Adds one or two to a value below four.
    Nudge,
    /// Returns the value.
    Look,
}

impl Model for Die {
    type Operation = Throw;
    type Result = u8;
    type State = u8;
    type Key = ();

    fn name(&self) -> &str {
        "die"
    }

    fn key(&self, _: &Throw) {}

    fn initial(&self, _: &()) -> u8 {
        1
    }

    fn step(&self, state: &u8, operation: &Throw, shows: &u8) -> Option<u8> {
        let mut after = Vec::new();
        self.step_unknown(state, operation, &mut after);
        after.contains(shows).then_some(*shows)
    }

    fn step_unknown(&self, state: &u8, operation: &Throw, after: &mut Vec<u8>) {
        match operation {
            Throw::Any => after.extend((1..=6).filter(|shows| shows != state)),
            Throw::Nudge if *state < 4 => after.extend([state + 1, state + 2]),
            Throw::Nudge => {}
            Throw::Look => after.push(*state),
        }
    }

    fn reads_only(&self, operation: &Throw, _: Option<&u8>) -> bool {
        *operation == Throw::Look
    }
}

/// Calls of up to four clients with random results, a third of them of unknown outcome.
fn throws(seed: u64) -> HistoryOf<Die> {
    let mut rng = TestRng::new(seed);
    let mut open = [false; 4];
    let mut steps = Vec::new();
    for _ in 0..4 + rng.below(12) {
        let client = rng.below(4);
        let step = match (open[client], rng.below(3)) {
            (false, 0) => Step::Invoke(Throw::Any),
            (false, 1) => Step::Invoke(Throw::Nudge),
            (false, _) => Step::Invoke(Throw::Look),
            (true, 0) => Step::Unknown,
            (true, _) => Step::Complete(1 + rng.below(4) as u8),
        };
        open[client] = !open[client];
        steps.push((client as u32, step));
    }
    Script { steps }.history().expect("calls are opened and ended in turn")
}

#[test]
#[ignore = "slow"]
fn checker_and_reference_agree_on_a_nondeterministic_object() {
    let linearizable = (0..HISTORIES).filter(|&it| agree_on(&Die, &throws(it), it)).count() as u64;
    assert!(linearizable > HISTORIES / 3, "only {linearizable} linearizable");
    assert!(HISTORIES - linearizable > HISTORIES / 5, "{linearizable} linearizable");
}
