//! The models' hints about read-only operations.

use stormglass_history::models::counter::Counter;
use stormglass_history::models::list::List;
use stormglass_history::models::lock::Lock;
use stormglass_history::models::map::Map;
use stormglass_history::models::queue::Queue;
use stormglass_history::models::register::Register;
use stormglass_history::models::set::Set;
use stormglass_history::{Bounds, History, Object, check};

use crate::support::draw::Draw;
use crate::support::rng::TestRng;
use crate::support::script::add_call;

/// Applies random operations, and compares each hint with the change of the state.
fn check_hints<T: Draw>(object: &T) {
    let mut rng = TestRng::new(1);
    let (mut reads, mut changes) = (0, 0);
    for _ in 0..200 {
        let key = object.key(&object.draw(&mut rng));
        let mut state = object.initial(&key);
        for _ in 0..20 {
            let operation = object.draw(&mut rng);
            let (after, result) = object.apply(&state, &operation);
            let unchanged = after == state;
            if object.reads_only(&operation, Some(&result)) {
                assert!(unchanged, "{operation:?} -> {result:?} in {state:?}");
                reads += 1;
            }
            if object.reads_only(&operation, None) {
                assert!(unchanged, "{operation:?} in {state:?}");
                assert!(object.reads_only(&operation, Some(&result)), "{operation:?}");
            }
            changes += u32::from(!unchanged);
            state = after;
        }
    }
    assert!(reads > 100 && changes > 100, "{reads} reads, {changes} changes");
}

#[test]
fn read_only_operations_change_no_state() {
    check_hints(&Register::<i64>::default());
    check_hints(&Map::<i64, i64>::new());
    check_hints(&List::<i64>::new());
    check_hints(&Counter);
    check_hints(&Queue::<i64>::new());
    check_hints(&Lock);
    check_hints(&Set::<i64>::new());
}

/// Issues numbered tickets, and wrongly declares this read-only.
struct Tickets;

impl Object for Tickets {
    type Operation = ();
    type Result = u32;
    type State = u32;
    type Key = ();

    fn name(&self) -> &str {
        "tickets"
    }

    fn key(&self, _: &()) {}

    fn initial(&self, _: &()) -> u32 {
        0
    }

    fn apply(&self, next: &u32, _: &()) -> (u32, u32) {
        (next + 1, *next)
    }

    fn reads_only(&self, _: &(), _: Option<&u32>) -> bool {
        true
    }
}

#[test]
#[should_panic(
    expected = "the model tickets declares () -> 0 read-only, but it changes the state 0"
)]
fn a_wrong_hint_panics() {
    let mut history = History::new();
    add_call(&mut history, 0, (), 0);
    check(&Tickets, &history, Bounds::default());
}
