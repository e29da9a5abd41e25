//! Links with little bandwidth: news taken for fresh because some has just come.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::Settings;

use crate::only::only_finds;
use crate::toy::{Behaviour, Input, MS, SECOND, from_fn, toys, under};

/// News is fresh up to this age.
const FRESH: Duration = Duration::from_secs(2);
/// With the bug: as long as an answer has come within this time.
const QUIET: Duration = Duration::from_millis(400);

/// Node 1 asks again and again for news, with the time of its own clock, and node 0 answers with
/// that time. So node 1 knows how old the answer is at most; with the bug it looks at when the last
/// answer came.
fn reader(planted: bool) -> impl Behaviour {
    let (mut asked, mut came) = (Time::ZERO, Time::ZERO);
    from_fn(move |mistakes_in_a_row, input, env| match input {
        Input::Message { from, message } if env.node() == NodeId(0) => env.send(from, message),
        Input::Message { message, .. } => {
            (asked, came) = (asked.max(Time::from_nanos(message)), env.now());
        }
        Input::Start | Input::Timer(_) if env.node() == NodeId(1) => {
            let stale = env.now().since(asked) > FRESH;
            let believed = if planted { env.now().since(came) <= QUIET } else { !stale };
            *mistakes_in_a_row = if believed && stale { *mistakes_in_a_row + 1 } else { 0 };
            // A burst of old answers passes. Only a mistake that lasts for seconds counts.
            assert!(*mistakes_in_a_row < 40, "what is taken for fresh is");
            env.send(NodeId(0), env.now().as_nanos());
            env.set_timer("tick", 50 * MS);
        }
        _ => {}
    })
}

#[test]
fn only_throttle_finds_news_taken_for_fresh_because_some_has_just_come() {
    only_finds("throttle", 0..150, |faults, planted| {
        toys(2, Settings { storm: 30 * SECOND, ..under(faults) }, move || reader(planted))
    });
}
