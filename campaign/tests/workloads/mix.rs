//! Seeds leave out kinds of requests, prefer few keys, and send bursts.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Env, Input, Kind, Machine, Rng, Time};
use stormglass_simulator::{Faults, Plain, Settings, World, ensure};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
enum Request {
    Push(u64),
    Pop(u64),
}

/// Keeps the extremes of its requests.
#[derive(Default)]
struct Stack {
    depth: u32,
    /// Number of pushes and of pops for each key.
    uses: BTreeMap<u64, [u32; 2]>,
    arrivals: Vec<Time>,
}

impl Machine for Stack {
    type Message = ();
    type Request = Request;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> &'static str {
        "Serving"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let Input::Request { request, .. } = input else { return };
        let (key, side, depth) = match request {
            Request::Push(key) => (key, 0, self.depth + 1),
            Request::Pop(key) => (key, 1, self.depth.saturating_sub(1)),
        };
        self.depth = depth;
        self.uses.entry(key).or_default()[side] += 1;
        self.arrivals.push(env.now());
    }
}

/// Number of seeds of 200 in which a stack reaches a state.
fn reached(draw: fn(&mut Rng) -> Request, is_reached: fn(&Stack) -> bool) -> usize {
    let stack = Plain::new("stack", 1, |_| Stack::default())
        .settings(Settings { faults: Faults::NONE, ..Settings::default() })
        .ask(100, draw)
        .always_fn("it is not reached", move |world, node| {
            ensure(!is_reached(world.machine(node)), String::new)
        });
    let mut world = World::new(&stack);
    (0..200).filter(|seed| world.search(*seed).failure.is_some()).count()
}

fn any(rng: &mut Rng) -> Request {
    rng.pick(&[Request::Push, Request::Pop])(rng.below(10_000))
}

#[test]
fn some_seeds_leave_out_a_kind() {
    assert!((5..40).contains(&reached(any, |stack| stack.depth > 90)));
}

#[test]
fn some_seeds_use_one_key_for_all_kinds() {
    let has_hot_key = |stack: &Stack| stack.uses.values().any(|uses| uses[0].min(uses[1]) > 8);
    assert!((10..80).contains(&reached(any, has_hot_key)));
}

#[test]
fn some_seeds_send_bursts() {
    let has_burst = |stack: &Stack| {
        let last = stack.arrivals.last_chunk::<9>();
        last.is_some_and(|last| last[8].since(last[0]) < Duration::from_millis(45))
    };
    assert!((3..50).contains(&reached(any, has_burst)));
}

/// Workloads draw such numbers as values that differ.
#[test]
fn numbers_of_large_ranges_are_never_preferred() {
    let unique = |rng: &mut Rng| Request::Push(rng.below(1 << 40));
    assert_eq!(reached(unique, |stack| stack.uses.len() < stack.arrivals.len()), 0);
}
