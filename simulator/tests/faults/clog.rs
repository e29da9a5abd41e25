//! Clogged links: an order of a former leader that comes after those of its successor.

use stormglass_machine::NodeId;

use crate::only::{only_finds, with_right_wall_clocks};
use crate::toy::{Behaviour, Input, MS, from_fn, toys, under};

/// Nodes 0 and 1 lead in turn, for a term of three seconds each, and give orders to node 2 in the
/// first second of theirs. So a single late order never meets the next term. Node 2 obeys the
/// latest term; with the bug, the last order.
fn soldier(planted: bool) -> impl Behaviour {
    from_fn(move |obeyed, input, env| match input {
        Input::Message { message: term, .. } if term > *obeyed || planted => {
            assert!(term >= *obeyed, "no node obeys a former leader");
            *obeyed = term;
        }
        Input::Start | Input::Timer(_) if env.node() != NodeId(2) => {
            let millis = env.wall().as_nanos() / 1_000_000;
            let (term, passed) = (millis / 3_000, millis % 3_000);
            if passed < 1_000 && term % 2 == u64::from(env.node().0) {
                env.send(NodeId(2), term);
            }
            env.set_timer("tick", 250 * MS);
        }
        _ => {}
    })
}

#[test]
fn only_clog_finds_an_order_of_a_former_leader_that_comes_after_those_of_its_successor() {
    only_finds("clog", 0..200, |faults, planted| {
        // The terms go by the wall clock.
        toys(3, under(with_right_wall_clocks(faults)), move || soldier(planted))
    });
}
