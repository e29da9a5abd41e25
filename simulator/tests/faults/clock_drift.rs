//! Clocks that run fast or slow: a lease without a margin for drift.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::{Settings, ensure};

use crate::only::only_finds;
use crate::toy::{Behaviour, Env, Input, MS, SECOND, Toy, toys, under};

const LEASE: Duration = Duration::from_secs(8);
/// By so much sooner a careful tenant leaves.
const MARGIN: Duration = Duration::from_millis(80);

/// Node 0 asks node 1 for a lease, and counts its time from the question. Node 1 counts it from the
/// answer, which is later, and then takes the place itself for a second.
#[derive(Default)]
struct Party {
    planted: bool,
    /// Of node 0: the number of its last question, and when it was asked.
    asked: Option<(u64, Time)>,
    /// Of node 0: when its lease ends.
    until: Time,
    /// Of node 1: the place is its own.
    owns: bool,
}

impl Behaviour for Party {
    fn step(&mut self, input: Input, env: &mut Env) {
        let tenant = env.node() == NodeId(0);
        match input {
            Input::Message { message: number, .. } if tenant => {
                // An answer to an earlier life is none to this one.
                if let Some((_, asked)) = self.asked.take_if(|(latest, _)| *latest == number) {
                    let margin = if self.planted { Duration::ZERO } else { MARGIN };
                    self.until = self.until.max(asked + (LEASE - margin));
                }
            }
            Input::Message { from, message: number } if !self.owns => {
                env.send(from, number);
                env.set_timer("tick", LEASE);
            }
            Input::Start | Input::Timer(_) if tenant => {
                if env.now() >= self.until {
                    let number = env.rng().next_u64();
                    self.asked = Some((number, env.now()));
                    env.send(NodeId(1), number);
                }
                env.set_timer("tick", 500 * MS);
            }
            // It may have given a lease before it crashed.
            Input::Start => env.set_timer("tick", LEASE),
            Input::Timer(_) => {
                self.owns = !self.owns;
                env.set_timer("tick", if self.owns { SECOND } else { LEASE });
            }
            _ => {}
        }
    }
}

#[test]
fn only_clock_drift_finds_a_lease_without_a_margin_for_drift() {
    only_finds("clock drift", 0..200, |faults, planted| {
        // In eight seconds, clocks drift apart by more than a message takes.
        let settings = Settings { latency: MS, ..under(faults) };
        let parties = toys(2, settings, move || Party { planted, ..Party::default() });
        parties.always("the place has one owner", |world, node| {
            let owner = node == NodeId(1) && world.machine(node).inner::<Party>().owns;
            let tenant = world.get(NodeId(0)).filter(|_| owner).map(Toy::inner::<Party>);
            let still = tenant.is_some_and(|tenant| world.clock(NodeId(0)) < tenant.until);
            ensure(!still, || format!("two at {}", world.now()))
        })
    });
}
