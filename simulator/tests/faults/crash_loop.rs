//! Crash loops: a node that stays down for good after a few quick starts.

use std::time::Duration;

use stormglass_machine::Time;

use crate::only::{only_finds, with_right_wall_clocks};
use crate::toy::{Behaviour, Env, Input, SECOND, toys, under};

/// So many starts in so short a time, and it is better to wait; with the bug, for ever.
const STARTS: usize = 6;
const TOGETHER: Duration = Duration::from_millis(500);

/// Writes down when it starts, and works.
struct Worker {
    planted: bool,
    starts: Vec<Time>,
}

impl Behaviour for Worker {
    fn restore(&mut self, start: u64) {
        self.starts.push(Time::from_nanos(start));
    }

    fn step(&mut self, input: Input, env: &mut Env) {
        if let Input::Start = input {
            self.starts.push(env.wall());
            env.persist(env.wall().as_nanos());
            let before = self.starts.iter().rev().nth(STARTS - 1);
            let loops = before.is_some_and(|before| env.wall().since(*before) < TOGETHER);
            let gives_up = loops && self.planted;
            assert!(!gives_up, "no node gives up");
            env.set_timer("work", if loops { SECOND } else { Duration::ZERO });
        }
    }
}

#[test]
fn only_crash_loop_finds_a_node_that_stays_down_for_good_after_a_few_quick_starts() {
    only_finds("crash loop", 0..200, |faults, planted| {
        let faults = with_right_wall_clocks(faults);
        toys(5, under(faults), move || Worker { planted, starts: Vec::new() })
    });
}
